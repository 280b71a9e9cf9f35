//! Removes the stored secrets of credentials that an event ends, whichever command caused it.

use charter_events::{CredentialPasswordChanged, CredentialTokenRevoked, Event};
use charter_store::{CredentialRef, RecordKind, SecretWrite};

/// The writes that remove the secrets of credentials that these events end. Sessions stay stored: they are invalid by
/// the version they began at.
pub(crate) fn obsolete_secrets(events: &[Event]) -> Vec<SecretWrite> {
    let removals = events.iter().filter_map(|event| match event {
        Event::CredentialTokenRevoked(CredentialTokenRevoked { token }) => {
            Some(SecretWrite::RemoveCredential(CredentialRef::Id(token.as_uuid())))
        }
        Event::CredentialPasswordChanged(CredentialPasswordChanged { user, has_password: false }) => {
            Some(SecretWrite::RemovePassword { user: *user })
        }
        Event::FactorRemoved(removed) => {
            Some(SecretWrite::RemoveRecord { kind: RecordKind::Factor, id: removed.factor.as_uuid() })
        }
        _ => None,
    });
    removals.collect()
}
