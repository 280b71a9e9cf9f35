//! Says which secrets an event makes, ends or replaces.

use charter_events::{AgentId, Event, FactorId, KeyPurpose, StoredEvent, TokenId, UserId, UserKind};

/// A secret, or a group of secrets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Secret {
    /// The key that decrypts a user's names. All other secrets of the user end with that key.
    UserKey(UserId),
    Password(UserId),
    Token(TokenId),
    Factor(FactorId),
    Agent(AgentId),
    InstallationKey(KeyPurpose),
    /// All passwords and tokens, which a restore may have ended.
    Credentials,
    AllAgents,
}

/// The events of these areas are decoded. Most events are of other areas.
const AREAS: [&str; 5] = ["user.", "credential.", "factor.", "agent.", "operations."];

pub(super) fn secret_ended_by(stored: &StoredEvent) -> Option<Secret> {
    if !AREAS.iter().any(|area| stored.type_name.starts_with(area)) {
        return None;
    }
    Some(match stored.decode().ok()? {
        Event::UserErased(it) => Secret::UserKey(it.user),
        Event::UserProfileChanged(it) if it.kind == UserKind::Service => Secret::Password(it.user),
        Event::CredentialPasswordChanged(it) => Secret::Password(it.user),
        // A renewed token keeps its id, so the id alone does not show that its secret has ended.
        Event::CredentialTokenRenewed(it) => Secret::Token(it.token),
        Event::CredentialTokenRevoked(it) => Secret::Token(it.token),
        Event::FactorRemoved(it) => Secret::Factor(it.factor),
        Event::AgentBootstrapIssued(it) => Secret::Agent(it.agent),
        Event::AgentBootstrapRevoked(it) => Secret::Agent(it.agent),
        Event::AgentEnrolled(it) => Secret::Agent(it.agent),
        Event::AgentCredentialRotated(it) => Secret::Agent(it.agent),
        Event::AgentCredentialRevoked(it) => Secret::Agent(it.agent),
        Event::AgentRemoved(it) => Secret::Agent(it.agent),
        Event::AgentFleetSuspended(_) => Secret::AllAgents,
        Event::KeyRotated(it) => Secret::InstallationKey(it.key),
        Event::BackupRestored(_) => Secret::Credentials,
        _ => return None,
    })
}

pub(super) fn secret_made_by(stored: &StoredEvent) -> Option<Secret> {
    if !AREAS.iter().any(|area| stored.type_name.starts_with(area)) {
        return None;
    }
    Some(match stored.decode().ok()? {
        Event::UserInvited(it) => Secret::UserKey(it.user),
        Event::UserRegistered(it) => Secret::UserKey(it.user),
        Event::CredentialPasswordChanged(it) => Secret::Password(it.user),
        Event::CredentialTokenIssued(it) => Secret::Token(it.token),
        Event::CredentialTokenRenewed(it) => Secret::Token(it.token),
        Event::FactorAdded(it) => Secret::Factor(it.factor),
        _ => return None,
    })
}

pub(super) fn concerns_secrets(stored: &StoredEvent) -> bool {
    secret_ended_by(stored).or_else(|| secret_made_by(stored)).is_some()
}
