//! The gRPC services between Charter and its modules, generated from the files in `proto`. Must not know either end.

mod generated {
    #![expect(
        clippy::allow_attributes,
        clippy::too_many_lines,
        clippy::allow_attributes_without_reason,
        reason = "generated code"
    )]
    tonic::include_proto!("charter.module.v1");
}

pub use generated::*;

/// The handshake of modules.
pub const PROTOCOL: charter_plugin::Protocol = charter_plugin::Protocol {
    version: 1,
    cookie_key: "CHARTER_MODULE",
    cookie_value: "5c1d7e0a-charter-module",
};

/// The handshake of runtimes.
pub const RUNTIME_PROTOCOL: charter_plugin::Protocol = charter_plugin::Protocol {
    version: 1,
    cookie_key: "CHARTER_RUNTIME",
    cookie_value: "9b3e41c7-charter-runtime",
};

/// The size of the largest message that a module may send.
pub const MESSAGE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The scope of the whole platform.
pub const GLOBAL: &str = "global";

impl Object {
    /// Returns the text that names this object in calls, whatever it is renamed to.
    pub fn reference(&self) -> String {
        format!("{}:{}", self.object_type, self.id)
    }
}

impl Permission {
    /// Creates a permission that can be granted on some types.
    pub fn new(key: &str, description: &str, object_types: &[&str]) -> Self {
        let object_types = object_types.iter().map(ToString::to_string).collect();
        Self { key: key.to_owned(), description: description.to_owned(), object_types }
    }
}

impl ObjectType {
    /// Creates a type whose keys are `read`, `create` and `manage` of a resource such as `minetest.server`.
    pub fn new(name: &str, resource: &str) -> Self {
        let [read, create, manage] =
            ["read", "create", "manage"].map(|action| format!("{resource}.{action}"));
        Self { name: name.to_owned(), read, create, manage, ..Self::default() }
    }
}

impl Problem {
    /// Creates a refusal with an HTTP status, a stable code, and a text for people.
    pub fn new(status: u16, code: &str, detail: impl Into<String>) -> Self {
        Self { status: status.into(), code: code.to_owned(), detail: detail.into() }
    }
}

impl HttpResponse {
    /// Creates a response with the status 200.
    pub fn ok(content_type: &str, body: impl Into<Vec<u8>>) -> Self {
        Self {
            status: 200,
            headers: [("content-type".to_owned(), content_type.to_owned())].into(),
            body: body.into(),
        }
    }

    /// Creates a response with the status 200 and JSON.
    pub fn json(body: &serde_json::Value) -> Self {
        Self::ok("application/json", format!("{body}\n"))
    }

    /// Creates a response with the status 204.
    pub fn no_content() -> Self {
        Self { status: 204, ..Self::default() }
    }
}

impl From<Problem> for HttpResponse {
    fn from(Problem { status, code, detail }: Problem) -> Self {
        let known = u16::try_from(status)
            .ok()
            .and_then(|status| tonic::codegen::http::StatusCode::from_u16(status).ok());
        let title = known.and_then(|status| status.canonical_reason()).unwrap_or("Error");
        let body = serde_json::json!({
            "type": "about:blank", "title": title, "status": status, "code": code, "detail": detail,
        });
        Self { status, ..Self::ok("application/problem+json", body.to_string()) }
    }
}

impl Task {
    /// Creates a task without arguments and input, for the object with an id.
    pub fn new(action: &str, object: &str) -> Self {
        Self { action: action.to_owned(), object: object.to_owned(), ..Self::default() }
    }
}

impl Job {
    /// Whether it has not ended yet.
    pub fn is_open(&self) -> bool {
        matches!(self.state.as_str(), "queued" | "running")
    }
}

impl From<Problem> for TaskResult {
    fn from(problem: Problem) -> Self {
        Self { problem: Some(problem), output: Vec::new() }
    }
}
