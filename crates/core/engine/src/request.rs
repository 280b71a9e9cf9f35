//! The input and the result of the writer.

use crate::{credential::CredentialCheck, preview::PreviewSlot};
use charter_commands::{Command, goals::ItemResult, is_link_usable};
use charter_events::{
    CommandId, ExternalId, GroupId, Hash, ObjectId, Offset, Scope, Sealed, Timestamp, TokenId, UserId, Via,
};
use charter_policy::{Caller, Policy};
use charter_store::{CredentialRow, SecretHash, SecretWrite};
use std::sync::{Arc, OnceLock, atomic::AtomicUsize};
use uuid::Uuid;

#[derive(Debug, Clone)]
pub struct RequestMeta {
    /// The interface that the command came through.
    pub via: Via,
    /// The id of the request that contained the command; at most 128 bytes.
    pub request_id: Option<String>,
    /// The reason that the caller gave; at most 1,024 bytes.
    pub reason: Option<String>,
    /// The set of access control lists that the command applies.
    pub applied_set: Option<ExternalId>,
    /// The caller's idempotency key (at most 255 bytes) and the hash of the whole request.
    pub idempotency: Option<(String, Hash)>,
    /// The version of the resource that the caller has seen. The command is refused when the resource changed since.
    pub if_match: Option<Offset>,
    /// The caller's credential, if it must still be valid when the command is decided.
    pub credential: Option<CredentialCheck>,
    /// When present, the command is only previewed: nothing is written, and its effects are stored here.
    pub preview: Option<PreviewSlot>,
    /// Receives the number of credentials that end with the command because their account passes into other hands.
    pub ended_credentials: Option<Arc<AtomicUsize>>,
    /// Receives what becomes of each item of a command that states goals. It stays empty for a repeated request.
    pub item_results: Option<Arc<OnceLock<Vec<ItemResult>>>>,
}

impl RequestMeta {
    /// Metadata with only the interface that the command came through.
    pub const fn new(via: Via) -> Self {
        Self {
            via,
            request_id: None,
            reason: None,
            applied_set: None,
            idempotency: None,
            if_match: None,
            credential: None,
            preview: None,
            ended_credentials: None,
            item_results: None,
        }
    }

    /// Makes the writer refuse the command (`inactive_caller`) if the credential is no longer valid when it is decided.
    #[must_use]
    pub fn with_credential_check(self, credential: impl Into<CredentialCheck>) -> Self {
        Self { credential: Some(credential.into()), ..self }
    }
}

/// A credential that is not stored yet.
#[derive(Debug, Clone)]
pub struct NewCredential {
    /// The hash of its secret.
    pub hash: SecretHash,
    /// What is stored about it, apart from the version at which it begins.
    pub row: CredentialRow,
}

impl NewCredential {
    /// Returns the write that stores the credential. A server that has not reached the version does not know it yet.
    pub fn beginning_at(self, version: Offset) -> SecretWrite {
        SecretWrite::PutCredential {
            hash: self.hash,
            row: CredentialRow { created_at_version: version, ..self.row },
        }
    }
}

/// State that a command was built from and that must not have changed when it is decided. Another server may change it
/// meanwhile.
#[derive(Debug, Clone)]
pub enum Precondition {
    Profile {
        user: UserId,
        /// The encrypted profile that was read.
        encrypted: Sealed,
    },
    /// A user's password. Whenever it changes, the user's sessions end.
    Password {
        user: UserId,
        /// When the user's sessions had last ended.
        sessions_ended_at: Option<Offset>,
    },
    Account {
        user: UserId,
        /// The last event that had changed it.
        changed_at: Offset,
    },
    /// A group and its members.
    Group {
        group: GroupId,
        /// The last event that had changed it.
        changed_at: Offset,
    },
    /// A user's one-time link. It is invalid once the user's sessions have ended or their profile has changed, or once
    /// it would give the user who created it more permissions than they have.
    Link {
        user: UserId,
        /// When the user's sessions had last ended.
        sessions_ended_at: Option<Offset>,
        /// Whether the link was returned to the user who created it.
        shown: bool,
        /// The encrypted profile that was read.
        encrypted: Sealed,
    },
    Token {
        token: TokenId,
        /// When the secret had last been renewed.
        renewed_at: Option<Offset>,
    },
    /// Objects with their grants: each object, a version after which neither it nor a grant on it has changed, and the
    /// number of those grants.
    Objects(Vec<(ObjectId, Offset, usize)>),
    /// Who has suspended or deleted an account.
    Suspension {
        user: UserId,
        suspended_only_by: Option<UserId>,
        deleted_only_by: Option<UserId>,
    },
    All(Vec<Self>),
}

impl Precondition {
    /// Requires that no other caller suspends or deletes an account after this policy, beside another precondition.
    pub fn same_suspension(policy: &Policy, user: UserId, other: Option<Self>) -> Self {
        let suspension = Self::Suspension {
            user,
            suspended_only_by: policy.suspended_only_by(user),
            deleted_only_by: policy.deleted_only_by(user),
        };
        Self::All(other.into_iter().chain([suspension]).collect())
    }

    pub(crate) fn holds(&self, policy: &Policy, now: Timestamp) -> bool {
        match self {
            Self::Profile { user, encrypted } => policy
                .user(*user)
                .and_then(|user| user.profile)
                .is_some_and(|profile| profile.sealed == *encrypted),
            Self::Password { user, sessions_ended_at } => {
                policy.user(*user).is_some_and(|user| user.sessions_ended_at == *sessions_ended_at)
            }
            Self::Account { user, changed_at } => {
                policy.user(*user).is_some_and(|user| user.changed_at == *changed_at)
            }
            Self::Group { group, changed_at } => {
                policy.group(*group).is_some_and(|group| group.changed_at == *changed_at)
            }
            Self::Link { user, sessions_ended_at, shown, encrypted } => {
                policy.user(*user).is_some_and(|user| {
                    user.sessions_ended_at == *sessions_ended_at
                        && is_link_usable(policy, user.id, *shown, now)
                        && user.profile.is_some_and(|profile| profile.sealed == *encrypted)
                })
            }
            Self::Token { token, renewed_at } => {
                policy.token(*token).is_none_or(|token| token.renewed_at == *renewed_at)
            }
            Self::Suspension { user, suspended_only_by, deleted_only_by } => {
                policy.suspended_only_by(*user) == *suspended_only_by
                    && policy.deleted_only_by(*user) == *deleted_only_by
            }
            Self::All(preconditions) => {
                preconditions.iter().all(|precondition| precondition.holds(policy, now))
            }
            Self::Objects(objects) => objects.iter().all(|&(object, version, grant_count)| {
                let scope = Scope::Object(object);
                policy.object(object).is_some_and(|object| object.changed_at <= version)
                    && policy.grant_count_at(scope) == grant_count
                    && policy.grants_at(scope).all(|grant| grant.changed_at <= version)
            }),
        }
    }
}

/// A command for the writer.
#[derive(Debug, Clone)]
pub struct Request {
    pub caller: Caller,
    /// The command. Its references are resolved and its personal data is encrypted.
    pub command: Command,
    /// Changes of stored secrets. They are written in the same transaction as the command's events, and only if there
    /// are any.
    pub secrets: Vec<SecretWrite>,
    /// Whether the response contains a secret that is returned once. A repeated request is then refused.
    pub returns_secret: bool,
    /// A credential that begins at the last event of the command. It is written after `secrets`.
    pub credential: Option<NewCredential>,
    /// The state that the command was built from. The command is refused (`stale`) if it has changed by the time it is
    /// decided.
    pub precondition: Option<Precondition>,
    pub meta: RequestMeta,
}

impl Request {
    /// Creates a request of the server itself.
    pub fn by_system(command: impl Into<Command>) -> Self {
        Self::new(Caller::System, command.into(), RequestMeta::new(Via::System))
    }

    /// Creates a request that changes no stored secrets.
    pub const fn new(caller: Caller, command: Command, meta: RequestMeta) -> Self {
        Self {
            caller,
            command,
            secrets: Vec::new(),
            returns_secret: false,
            credential: None,
            precondition: None,
            meta,
        }
    }
}

/// The result of an accepted command. Its events are durable and published.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Receipt {
    pub command_id: CommandId,
    /// The first event of the command. The version it was decided at when nothing had to change.
    pub first: Offset,
    /// The last event of the command, which is the policy version to wait for. The version it was decided at when
    /// nothing had to change.
    pub last: Offset,
    /// The id of the resource that the command created.
    pub created: Option<Uuid>,
    /// Whether this is the stored result of an earlier, identical request.
    pub repeated: bool,
}

impl Receipt {
    /// The result of a command that had nothing to change at this version.
    pub(crate) fn without_events(version: Offset) -> Self {
        let command_id = CommandId::new(Uuid::now_v7());
        Self { command_id, first: version, last: version, created: None, repeated: false }
    }
}
