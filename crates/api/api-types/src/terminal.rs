//! How the command line signs in through a browser.

use crate::common::Secret;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A user's confirmation that a program on their machine may get a session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TerminalConfirmation {
    /// The SHA-256 of the program's verifier, as 43 characters of base64url.
    pub challenge: String,
    /// The port on 127.0.0.1 at which the program waits.
    #[schema(minimum = 1024, maximum = 65535)]
    pub port: u16,
    /// Whether the session is to have a fresh proof.
    #[serde(default)]
    pub needs_proof: bool,
}

/// Where the browser takes the code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TerminalRedirect {
    /// An address on 127.0.0.1, with the parameters `code` and `state`. The state is the challenge.
    pub location: Secret,
}

/// What the program exchanges for its session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TerminalSignIn {
    /// The code that the browser has brought.
    pub code: Secret,
    /// The random text of which the challenge is the hash.
    pub verifier: Secret,
}
