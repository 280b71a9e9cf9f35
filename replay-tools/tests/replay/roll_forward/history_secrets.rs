//! The secrets that a server stores together with the events of a random history.

use charter_events::{
    CredentialPasswordChanged, CredentialTokenIssued, CredentialTokenRevoked, Event, TokenId, UserId,
};
use charter_policy::Policy;
use charter_store::{
    CredentialKind, CredentialRef, CredentialRow, PasswordHash, Record, RecordKind, RecordValue, SecretHash,
    SecretWrite, UserKey,
};
use charter_testkit::{Rng, ids};
use uuid::Uuid;

fn bytes_of(id: Uuid) -> [u8; 32] {
    id.as_bytes().repeat(2).try_into().unwrap()
}

/// Sometimes returns an event that sets a password, or issues or revokes a token.
pub(super) fn random_credential(policy: &Policy, rng: &mut Rng) -> Option<Event> {
    let users: Vec<UserId> = policy.users().filter(|user| user.is_active()).map(|user| user.id).collect();
    let user = *users.get(rng.below(users.len().max(1)))?;
    match rng.below(10) {
        0 => Some(CredentialPasswordChanged { user, has_password: true }.into()),
        1 | 2 => {
            let token = TokenId::new(Uuid::now_v7());
            Some(
                CredentialTokenIssued {
                    token,
                    user,
                    name: ids::shown("script"),
                    expires_at: None,
                    mask: None,
                }
                .into(),
            )
        }
        3 => policy.tokens_of(user).next().map(|token| CredentialTokenRevoked { token: token.id }.into()),
        _ => None,
    }
}

/// The history knows nothing of the tokens that this module adds, and an erasure must revoke them first.
pub(super) fn with_revoked_tokens(events: &[Event], policy: &Policy) -> Vec<Event> {
    let erased = events.iter().filter_map(|event| match event {
        Event::UserErased(it) => Some(it.user),
        _ => None,
    });
    let tokens = erased.flat_map(|user| policy.tokens_of(user));
    let revocations = tokens.map(|token| Event::from(CredentialTokenRevoked { token: token.id }));
    revocations.filter(|it| !events.contains(it)).chain(events.iter().cloned()).collect()
}

/// `policy` is the state before the events.
pub(super) fn secrets_of(events: &[Event], policy: &Policy) -> Vec<SecretWrite> {
    let created_at = policy.recorded_at();
    let key = |user: UserId| {
        let is_new = policy.user(user).is_none();
        is_new.then(|| SecretWrite::PutUserKey { user, key: UserKey::new(bytes_of(user.as_uuid())) })
    };
    let of_event = |event: &Event| match event {
        Event::UserInvited(it) => key(it.user),
        Event::UserRegistered(it) => key(it.user),
        Event::UserErased(it) => Some(SecretWrite::DestroyUserKey { user: it.user }),
        Event::CredentialPasswordChanged(it) if it.has_password => Some(SecretWrite::PutPassword {
            user: it.user,
            hash: PasswordHash::new(format!("at {created_at}")),
        }),
        Event::CredentialPasswordChanged(it) => Some(SecretWrite::RemovePassword { user: it.user }),
        Event::CredentialTokenIssued(it) => Some(SecretWrite::PutCredential {
            hash: SecretHash::new(bytes_of(it.token.as_uuid())),
            row: CredentialRow {
                kind: CredentialKind::Token,
                id: it.token.as_uuid(),
                user: it.user,
                created_at,
                expires_at: None,
                created_at_version: policy.version(),
                last_used: None,
                origin: None,
                recipient_tag: None,
            },
        }),
        Event::CredentialTokenRevoked(it) => {
            Some(SecretWrite::RemoveCredential(CredentialRef::Id(it.token.as_uuid())))
        }
        Event::FactorAdded(it) => Some(SecretWrite::PutRecord(Record {
            kind: RecordKind::Factor,
            id: it.factor.as_uuid(),
            user: Some(it.user),
            created_at,
            expires_at: None,
            value: RecordValue::new(vec![1]),
        })),
        _ => None,
    };
    events.iter().filter_map(of_event).collect()
}
