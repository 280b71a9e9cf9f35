//! What a user gets when a session begins, at a sign-in or in place of another one.

use crate::secret::SecretText;
use charter_events::{SessionId, Timestamp, UserId};

/// A session that has just begun.
#[derive(Debug, Clone)]
pub struct SignedIn {
    /// The secret that the client sends from now on. Returned once.
    pub secret: SecretText,
    pub session: SessionId,
    pub user: UserId,
    pub expires_at: Timestamp,
    /// Another user set the password, and it was valid for this sign-in only: the user must choose a new one now.
    pub must_change_password: bool,
}
