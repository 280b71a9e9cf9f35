//! Whether a session or token is valid under a policy. This is checked when a request arrives, and again by the writer.

use charter_commands::FRESH_PROOF_SECONDS;
use charter_events::{Pattern, SessionId, Timestamp, TokenId};
use charter_policy::Policy;
use charter_store::{CredentialKind, CredentialRow};
use std::sync::Arc;

/// For how long a sign-in counts as recent.
const RECENT_SECONDS: u32 = 600;

/// The credential that a caller authenticated with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Credential {
    /// A session of a browser or a command line.
    Session(SessionId),
    Token(TokenId),
}

/// Checks whether a credential is still valid. Holds nothing of its secret.
#[derive(Debug, Clone)]
pub struct CredentialCheck(pub Arc<CredentialRow>);

impl CredentialCheck {
    /// Whether the user has just proved who they are. Only a session can say so.
    pub fn has_fresh_proof(&self, now: Timestamp) -> bool {
        self.is_session() && self.proved_at().is_some_and(|at| is_within(FRESH_PROOF_SECONDS, at, now))
    }

    /// Whether this is a session whose user proved who they are in the last ten minutes. If the identity provider
    /// stated no time, the beginning of the session is all that is known, and counts instead.
    pub fn has_recent_sign_in(&self, now: Timestamp) -> bool {
        self.is_session() && is_within(RECENT_SECONDS, self.proved_at().unwrap_or(self.0.created_at), now)
    }

    /// Whether this is a session without a recent sign-in. A token is no session, so it is never old.
    pub fn is_old_session(&self, now: Timestamp) -> bool {
        self.is_session() && !self.has_recent_sign_in(now)
    }

    fn is_session(&self) -> bool {
        self.0.kind == CredentialKind::Session
    }

    fn proved_at(&self) -> Option<Timestamp> {
        self.0.origin.as_ref()?.proved_at
    }

    /// Whether the credential is valid under a policy at a given time.
    pub(crate) fn is_valid(&self, policy: &Policy, now: Timestamp) -> bool {
        validate_credential(policy, &self.0, now).is_some()
    }
}

/// Also rejects a proof dated far in the future. Its time came from a wrong clock that has since been corrected.
fn is_within(seconds: u32, proved_at: Timestamp, now: Timestamp) -> bool {
    now < proved_at.plus_seconds(seconds) && proved_at < now.plus_seconds(seconds)
}

/// A session or token that is valid.
pub struct ValidCredential {
    pub credential: Credential,
    /// The token permissions. None if it has all permissions of its user.
    pub permissions: Option<Arc<[Pattern]>>,
    /// It is valid until just before this time.
    pub expires_at: Option<Timestamp>,
}

/// Whether the time of a stored credential is over, also by a correction of the clock.
pub fn has_expired(policy: &Policy, row: &CredentialRow, now: Timestamp) -> bool {
    row.expires_at.is_some_and(|end| {
        end <= now || policy.has_ended_by_correction(row.created_at_version, row.created_at, end)
    })
}

/// Checks a stored credential. Returns none if it has ended, or its user is not active.
pub fn validate_credential(policy: &Policy, row: &CredentialRow, now: Timestamp) -> Option<ValidCredential> {
    let has_ended = |end: Option<Timestamp>| end.is_some_and(|end| end <= now);
    if has_expired(policy, row, now) || !policy.user(row.user).is_some_and(|user| user.is_active()) {
        return None;
    }
    let (credential, permissions, expires_at) = match row.kind {
        CredentialKind::Session => {
            let session = SessionId::new(row.id);
            if policy.session_is_ended(session, row.user, row.created_at_version) {
                return None;
            }
            (Credential::Session(session), None, row.expires_at)
        }
        CredentialKind::Token => {
            let id = TokenId::new(row.id);
            let token = policy.token(id).filter(|token| token.user == row.user)?;
            if has_ended(token.expires_at) {
                return None;
            }
            (Credential::Token(id), token.mask.cloned(), token.expires_at)
        }
        // The secret of a one-time link never authenticates a request.
        CredentialKind::Invitation | CredentialKind::Reset => return None,
    };
    Some(ValidCredential { credential, permissions, expires_at })
}
