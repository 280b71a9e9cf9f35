//! The caller of a command or query. It is always passed explicitly, never ambient.

use crate::Policy;
use charter_events::{Actor, Namespace, Pattern, PermissionKey, TokenId, UserId, UserKind};
use std::sync::Arc;

/// The caller of a command or query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Caller {
    /// A user. With an API token, the token permissions limit what the caller may do and what they count as holding.
    User {
        /// The user's id.
        id: UserId,
        /// The token permissions; `None` if they are not limited.
        ceiling: Option<Arc<[Pattern]>>,
        /// The API token in use; `None` in a session.
        token: Option<TokenId>,
    },
    /// A user for whom an integration acts. It is decided as that user, but only in the integration's folder, and never
    /// as an administrator.
    ActingFor {
        /// The user's id.
        user: UserId,
        /// The integration's service.
        service: UserId,
        /// The permissions of the service's token; `None` if they are not limited.
        ceiling: Option<Arc<[Pattern]>>,
        /// The service's token.
        token: Option<TokenId>,
    },
    /// A module that acts on its own initiative. It is trusted like installed software, so its permissions are not
    /// checked.
    Module(Namespace),
    /// The control plane itself, or an operator on the host. Its permissions are not checked.
    System,
}

impl Caller {
    /// Returns a user in a session, without limited token permissions.
    pub const fn of(id: UserId) -> Self {
        Self::User { id, ceiling: None, token: None }
    }

    /// Returns the caller that this service is when it acts for a user; `None` if it is no user, or acts for one
    /// already.
    pub fn acting_for(&self, user: UserId) -> Option<Self> {
        let Self::User { id, ceiling, token } = self else { return None };
        Some(Self::ActingFor { user, service: *id, ceiling: ceiling.clone(), token: *token })
    }

    /// Returns the service that acts for this caller, with the same token. Any other caller stays as they are.
    #[must_use]
    pub fn as_itself(&self) -> Self {
        match self {
            Self::ActingFor { service, ceiling, token, .. } => {
                Self::User { id: *service, ceiling: ceiling.clone(), token: *token }
            }
            Self::User { .. } | Self::Module(_) | Self::System => self.clone(),
        }
    }

    /// Returns how the caller is recorded in an event's envelope.
    pub fn attribution(&self, policy: &Policy) -> Actor {
        match self {
            Self::User { id, .. } | Self::ActingFor { user: id, .. } => {
                match policy.user(*id).map(|user| user.kind) {
                    Some(UserKind::Service) => Actor::Service(*id),
                    Some(UserKind::Person) | None => Actor::User(*id),
                }
            }
            Self::Module(namespace) => Actor::Module(namespace.clone()),
            Self::System => Actor::System,
        }
    }

    /// Returns the user, if the caller is one.
    pub const fn user(&self) -> Option<UserId> {
        match self {
            Self::User { id, .. } | Self::ActingFor { user: id, .. } => Some(*id),
            Self::Module(_) | Self::System => None,
        }
    }

    /// Returns the API token in use, if there is one.
    pub const fn token(&self) -> Option<TokenId> {
        match self {
            Self::User { token, .. } | Self::ActingFor { token, .. } => *token,
            Self::Module(_) | Self::System => None,
        }
    }

    /// Returns the token permissions, if they are limited.
    pub fn token_permissions(&self) -> Option<&[Pattern]> {
        match self {
            Self::User { ceiling, .. } | Self::ActingFor { ceiling, .. } => ceiling.as_deref(),
            Self::Module(_) | Self::System => None,
        }
    }

    /// Whether the token permissions include a key. Without a limit they include every key.
    pub fn token_allows(&self, key: &PermissionKey) -> bool {
        self.token_permissions().is_none_or(|patterns| patterns.iter().any(|pattern| pattern.matches(key)))
    }
}
