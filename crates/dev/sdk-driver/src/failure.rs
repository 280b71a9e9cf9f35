//! Why a call has no result: the client's error, or an argument that its types can't express.

use charter_client::application::{Access, Error};
use serde_json::{Value, json};

pub(crate) enum Failure {
    Client(Error),
    /// The client's types have no value for an argument.
    Inexpressible,
    /// The function that reads the items of a comparison has failed, as its case demands.
    Read,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Client(error)
    }
}

impl Failure {
    pub(crate) fn to_json(&self) -> Value {
        let error = match self {
            Self::Client(error) => error,
            Self::Inexpressible => return json!({"kind": "Invalid", "code": "invalid_argument"}),
            Self::Read => return json!({"kind": "Read", "code": "failed"}),
        };
        json!({
            "kind": format!("{:?}", error.kind()),
            "code": error.code(),
            "text": error.to_string(),
            "status": error.status().map(|status| status.as_u16()),
            "field": error.field(),
            "resource": error.resource(),
            "missing": error.missing(),
            "retry_after": error.retry_after().map(|pause| pause.as_secs()),
        })
    }
}

pub(crate) fn access_of(role: Option<&str>, permissions: Option<&[String]>) -> Result<Access, Failure> {
    match (role, permissions) {
        (Some(role), None) => Ok(Access::role(role)),
        (None, Some(permissions)) => Ok(Access::permissions(permissions)),
        _ => Err(Failure::Inexpressible),
    }
}
