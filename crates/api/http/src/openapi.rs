//! The OpenAPI 3.1 document. Bodies and responses come from the handlers. Query parameters, headers, security and
//! problems come from the access table. So the document matches what the server does.

pub(crate) mod for_applications;
mod generators;
mod schema_names;

use crate::middleware::ACTING_FOR;
use charter_api_types::{ProblemBody, ScimError, UndoBlocker};
use charter_events::envelope::REASON_BYTES_MAX;
use charter_http_core::{
    codes::CodeTable,
    parameter::{AS_OF, OTHERS, Parameter as DeclaredParameter, Values},
    request_context::IDEMPOTENCY_KEY_BYTES_MAX,
    rule::{Gate, Mark, RouteRule, TypeKey},
};
use charter_scim as scim;
use std::collections::BTreeSet;
use utoipa::{
    OpenApi, PartialSchema, ToSchema,
    openapi::{
        ComponentsBuilder, ContentBuilder, Info, License, OpenApi as Document, OpenApiBuilder, Ref, RefOr,
        Required, Response, ResponseBuilder,
        header::{Header, HeaderBuilder},
        path::{HttpMethod, Operation, Parameter, ParameterBuilder, ParameterIn},
        schema::{ObjectBuilder, Schema, SchemaType, Type},
        security::{ApiKey, ApiKeyValue, HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme},
        tag::Tag,
    },
};

const BEARER: &str = "bearer";
const COOKIE: &str = "cookie";
const PROBLEM: &str = "Problem";
const SCIM_ERROR: &str = "ScimError";
/// The pattern of `If-Match`.
const ETAG: &str = r#"^(\*|(W/)?"[0-9]+")$"#;

#[derive(OpenApi)]
#[openapi()]
struct EmptyDocument;

/// Returns the document before any route is added.
pub(crate) fn base_document() -> Document {
    let mut info = Info::new("Charter", env!("CARGO_PKG_VERSION"));
    info.description = Some(INTRO.to_owned());
    let mut license = License::new("Apache-2.0");
    license.identifier = Some("Apache-2.0".to_owned());
    info.license = Some(license);
    let bearer = HttpBuilder::new()
        .scheme(HttpAuthScheme::Bearer)
        .description(Some("The secret of a session (`chs_…`) or of an API token (`cht_…`)."))
        .build();
    let note = "The session of a browser, for pages of this installation. Requests that change something also need the \
                header `X-Charter-Request`. Without TLS, the name of the cookie is `charter`.";
    let cookie = ApiKey::Cookie(ApiKeyValue::with_description("__Host-charter", note));
    let mut problem = ResponseBuilder::new()
        .description("An error")
        .content(
            "application/problem+json",
            ContentBuilder::new().schema(Some(Ref::from_schema_name("ProblemBody"))).build(),
        )
        .build();
    let mut scim_error = ResponseBuilder::new()
        .description("An error")
        .content(
            "application/scim+json",
            ContentBuilder::new().schema(Some(Ref::from_schema_name("ScimError"))).build(),
        )
        .build();
    for response in [&mut problem, &mut scim_error] {
        add_header_refs(
            response,
            &[POLICY_VERSION, POLICY_STALE, RATE_LIMIT, RATE_LIMIT_POLICY, RETRY_AFTER],
        );
    }
    let mut components = ComponentsBuilder::new()
        .security_scheme(BEARER, SecurityScheme::Http(bearer))
        .security_scheme(COOKIE, SecurityScheme::ApiKey(cookie))
        .schema(ProblemBody::name(), ProblemBody::schema())
        .schema(UndoBlocker::name(), UndoBlocker::schema())
        .response(PROBLEM, problem)
        .schema(ScimError::name(), ScimError::schema())
        .response(SCIM_ERROR, scim_error)
        .build();
    components.headers.extend(common_headers().map(|(name, header)| (name.to_owned(), header.into())));
    OpenApiBuilder::from(EmptyDocument::openapi()).info(info).components(Some(components)).build()
}

const INTRO: &str = "Charter decides who may do what. Every change is an event in a log, every decision follows from \
these events, and every decision can be explained.

Errors are RFC 9457 problems with a stable `code`. Every response has the policy version that it is based on in \
`Policy-Version`. A request can require a minimum version with `Policy-Version-Min`. A server that can't reach its \
database continues to answer for a short time, and adds `Policy-Stale` to its responses. After that, it responds with \
503 `unavailable`.

Some schemas and members have an old and a new name. Both are valid: responses contain both, and requests can use \
either. The old names are marked as deprecated.";

/// Adds a route to the document, from its rule and from what its handler declares.
pub(crate) fn add_operation(document: &mut Document, route: &RouteRule, mut declared: Operation) {
    complete_operation(&mut declared, route);
    let tags = document.tags.get_or_insert_default();
    tags.extend(declared.tags.iter().flatten().map(Tag::new));
    let method = match route.method {
        "POST" => HttpMethod::Post,
        "PUT" => HttpMethod::Put,
        "PATCH" => HttpMethod::Patch,
        "DELETE" => HttpMethod::Delete,
        _ => HttpMethod::Get,
    };
    document.paths.add_path_operation(openapi_path(route.path), vec![method], declared);
}

/// Adds what depends on all routes.
pub(crate) fn complete_document(mut document: Document, code_tables: &[CodeTable]) -> Document {
    let tags: BTreeSet<String> = document.tags.take().into_iter().flatten().map(|tag| tag.name).collect();
    document.tags = Some(tags.into_iter().map(Tag::new).collect());
    if let Some(components) = &mut document.components {
        schema_names::rename_all(components);
        generators::list_problem_codes(components, code_tables);
        generators::name_constants(components);
    }
    document
}

/// Converts a path to OpenAPI, which has no syntax for a variable that contains slashes.
fn openapi_path(path: &str) -> String {
    path.replace("{*", "{")
}

/// Returns the parameters that the access table defines.
fn table_parameters(route: &RouteRule) -> Vec<RefOr<Parameter>> {
    let named = route.query.iter().filter(|parameter| **parameter != OTHERS);
    let mut parameters: Vec<_> = named.map(query_parameter).collect();
    // Only signed-in callers may wait for a version.
    if route.gate != Gate::Public {
        let description = "The minimum policy version of the response. If the server does not reach it in time, it \
                           responds with 503 `version_not_reached`";
        parameters.push(header("Policy-Version-Min", description, number(0, None), false));
    }
    if route.has(Mark::ForUsers) {
        let description = "For integrations: the id, username or external id of the user to act for. The request is \
                           then decided as that user's, within the integration's folder";
        parameters.push(header(ACTING_FOR, description, text_within(256), false));
    }
    if route.if_match {
        let etag = ObjectBuilder::new().schema_type(SchemaType::Type(Type::String)).pattern(Some(ETAG));
        let description = "The `ETag` of the version to change, or `*` for any version";
        parameters.push(header("If-Match", description, etag.build().into(), true));
    }
    if route.writes {
        let description = "The reason for the change, which is recorded with it: at most 1,024 bytes";
        parameters.push(header("X-Reason", description, text_within(REASON_BYTES_MAX), false));
        let description = "With the same key, a repeated request is carried out only once. Keys are stored for at \
                           least 24 hours";
        parameters.push(header(
            "Idempotency-Key",
            description,
            text_within(IDEMPOTENCY_KEY_BYTES_MAX),
            false,
        ));
    }
    parameters
}

fn complete_operation(operation: &mut Operation, route: &RouteRule) {
    operation.parameters.get_or_insert_default().extend(table_parameters(route));
    let of_type =
        |action: &str| format!("Required permission: the `{action}` permission of the object type.");
    let (security, needs) = match route.gate {
        Gate::Public => (vec![SecurityRequirement::default()], "No sign-in is needed.".to_owned()),
        Gate::SignedIn => (signed_in(), "The caller must be signed in.".to_owned()),
        Gate::Key(key) => (signed_in(), format!("Required permission: `{key}`.")),
        Gate::TypeKey(TypeKey::Read) => (signed_in(), of_type("read")),
        Gate::TypeKey(TypeKey::Create) => (signed_in(), of_type("create")),
        Gate::TypeKey(TypeKey::Manage) => (signed_in(), of_type("manage")),
    };
    operation.security = Some(security);
    let handler_description = operation.description.take().filter(|text| !text.is_empty());
    operation.description =
        Some(handler_description.map_or(needs.clone(), |text| format!("{text}\n\n{needs}")));
    for response in operation.responses.responses.values_mut() {
        if let RefOr::T(response) = response {
            rename_schemas(response);
            add_header_refs(response, &[POLICY_VERSION, POLICY_STALE]);
            if route.gate != Gate::Public && !route.is_decision && !route.writes {
                add_header_refs(response, &[SYNC_STALE]);
            }
            // Probes have no rate limit.
            if !route.has(Mark::Probe) {
                add_header_refs(response, &[RATE_LIMIT, RATE_LIMIT_POLICY]);
            }
            if route.query.contains(&AS_OF) {
                add_as_of_headers(response);
            }
            if route.writes && route.gate != Gate::Public {
                add_header_refs(response, &[CREDENTIALS_ENDED]);
            }
        }
    }
    let form = if scim::is_path(route.path) { SCIM_ERROR } else { PROBLEM };
    let problem = RefOr::Ref(Ref::new(format!("#/components/responses/{form}")));
    operation.responses.responses.insert("default".to_owned(), problem);
}

/// Refers to the schemas of a response by their names in the document.
fn rename_schemas(response: &mut Response) {
    for content in response.content.values_mut() {
        if let RefOr::T(content) = content
            && let Some(RefOr::Ref(schema)) = &mut content.schema
            && let Some(generated) = schema.ref_location.strip_prefix("#/components/schemas/")
        {
            *schema = Ref::from_schema_name(schema_names::name_in_document(generated));
        }
    }
}

/// Returns the headers that many responses have. Each is described once, and responses refer to it.
fn common_headers() -> [(&'static str, Header); 7] {
    let header = |description: &str, schema: Schema| {
        HeaderBuilder::new().description(Some(description)).schema(Some(schema)).build()
    };
    let level = "The requests that are left in each rate limit that applies: `\"<name>\";r=<requests>`. Absent if \
                 there is none";
    let policy =
        "The rate limits that apply: `\"<name>\";q=<requests>;w=<seconds until all are available again>`";
    let ended = "The number of tokens and passwords that ended with the change, because their account was \
                 handed over or became a person. Absent if there are none";
    let retry =
        "The number of seconds to wait before the next attempt. Present with 429 and most 503 responses";
    [
        (POLICY_VERSION, header("The policy version that the response is based on", number(0, None))),
        (
            POLICY_STALE,
            header(
                "For how many seconds the server has not reached its database. Absent if it can reach it",
                integer(),
            ),
        ),
        (SYNC_STALE, header("The applications with stale data, if the response may rest on it", text())),
        (RATE_LIMIT, header(level, text())),
        (RATE_LIMIT_POLICY, header(policy, text())),
        (CREDENTIALS_ENDED, header(ended, number(1, None))),
        (RETRY_AFTER, header(retry, number(1, None))),
    ]
}

const POLICY_VERSION: &str = "Policy-Version";
const POLICY_STALE: &str = "Policy-Stale";
const SYNC_STALE: &str = "Sync-Stale";
const RATE_LIMIT: &str = "RateLimit";
const RATE_LIMIT_POLICY: &str = "RateLimit-Policy";
const RETRY_AFTER: &str = "Retry-After";
const CREDENTIALS_ENDED: &str = "Credentials-Ended";

/// Refers to common headers from a response.
fn add_header_refs(response: &mut Response, names: &[&str]) {
    for name in names {
        let reference = Ref::new(format!("#/components/headers/{name}"));
        response.headers.insert((*name).to_owned(), RefOr::Ref(reference));
    }
}

/// Adds the headers of a response for a historical state.
fn add_as_of_headers(response: &mut Response) {
    for (name, description) in [
        ("As-Of-Time", "With `as_of`: the time at which the policy was evaluated"),
        ("As-Of-Hash", "With `as_of`: the hash of the last event of the policy version"),
    ] {
        let header = HeaderBuilder::new().description(Some(description)).schema(Some(text())).build();
        response.headers.insert(name.to_owned(), header.into());
    }
}

fn signed_in() -> Vec<SecurityRequirement> {
    [BEARER, COOKIE].map(|scheme| SecurityRequirement::new(scheme, Vec::<String>::new())).into()
}

fn query_parameter(declared: &DeclaredParameter) -> RefOr<Parameter> {
    let schema = match declared.values {
        Values::Text => text(),
        Values::Integer => integer(),
        Values::Number { minimum, maximum } => number(minimum, maximum),
        Values::OneOf(values) => one_of(values),
    };
    ParameterBuilder::new()
        .name(declared.name)
        .parameter_in(ParameterIn::Query)
        .required(if declared.is_required { Required::True } else { Required::False })
        .description(Some(declared.description))
        .schema(Some(schema))
        .build()
        .into()
}

fn header(name: &str, description: &str, schema: Schema, required: bool) -> RefOr<Parameter> {
    ParameterBuilder::new()
        .name(name)
        .parameter_in(ParameterIn::Header)
        .required(if required { Required::True } else { Required::False })
        .description(Some(description))
        .schema(Some(schema))
        .build()
        .into()
}

fn text() -> Schema {
    ObjectBuilder::new().schema_type(SchemaType::Type(Type::String)).build().into()
}

/// Returns the schema of a text that is not empty. OpenAPI limits characters, of which none is shorter than a byte.
fn text_within(bytes_max: usize) -> Schema {
    let text = ObjectBuilder::new().schema_type(SchemaType::Type(Type::String));
    text.min_length(Some(1)).max_length(Some(bytes_max)).build().into()
}

fn one_of(values: &[&str]) -> Schema {
    let text = ObjectBuilder::new().schema_type(SchemaType::Type(Type::String));
    text.enum_values(Some(values.iter().map(|value| (*value).to_owned()))).build().into()
}

fn number(minimum: i64, maximum: Option<i64>) -> Schema {
    let number = ObjectBuilder::new().schema_type(SchemaType::Type(Type::Integer)).minimum(Some(minimum));
    number.maximum(maximum).build().into()
}

fn integer() -> Schema {
    ObjectBuilder::new().schema_type(SchemaType::Type(Type::Integer)).build().into()
}
