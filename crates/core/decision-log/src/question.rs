//! A question as it is recorded, and how it is asked again of another policy.

use charter_events::{CorePermission, PermissionKey, Scope, Timestamp, UserId};
use charter_policy::{AccessControl, Caller, Decision, ObjectInParent, Policy};
use serde::{Deserialize, Serialize};

const READ_DECISIONS: &str = CorePermission::DecisionRead.as_str();

/// Where a question was asked. Blocks store the position of a variant, so a new one goes to the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    Api,
    Gateway,
    Module,
}

/// Who asked, and where.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Asker {
    pub source: Source,
    /// The user of the credential; [`UserId::UNKNOWN`] once they are erased.
    pub caller: UserId,
    pub acting_for: Option<UserId>,
}

impl Asker {
    /// Returns `None` for the system and for a module by itself, whose permissions are not checked.
    pub const fn new(source: Source, caller: &Caller) -> Option<Self> {
        match caller {
            Caller::User { id, .. } => Some(Self { source, caller: *id, acting_for: None }),
            Caller::ActingFor { user, service, .. } => {
                Some(Self { source, caller: *service, acting_for: Some(*user) })
            }
            Caller::Module(_) | Caller::System => None,
        }
    }

    /// Returns the user whose permissions the request had.
    pub fn user(self) -> UserId {
        self.acting_for.unwrap_or(self.caller)
    }

    fn without_token(self) -> Caller {
        match self.acting_for {
            None => Caller::of(self.caller),
            Some(user) => Caller::ActingFor { user, service: self.caller, ceiling: None, token: None },
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Asked {
    Check {
        permission: PermissionKey,
        scope: Scope,
    },
    /// A check that the caller's description of the row has decided. Its scope is the parent.
    CheckInParent {
        permission: PermissionKey,
        object: Box<ObjectInParent>,
    },
    /// A filter, or a list of allowed objects.
    List {
        permission: PermissionKey,
    },
    /// All permissions on a scope.
    Effective {
        scope: Scope,
    },
    /// Any other request to Charter. The checks that Charter makes for itself are too many to be recorded.
    Visit,
    /// A read of the event log with a token, as a follower makes it.
    LogRead,
}

impl Asked {
    pub const fn permission(&self) -> Option<&PermissionKey> {
        match self {
            Self::Check { permission, .. }
            | Self::CheckInParent { permission, .. }
            | Self::List { permission } => Some(permission),
            Self::Effective { .. } | Self::Visit | Self::LogRead => None,
        }
    }

    pub fn scope(&self) -> Option<Scope> {
        match self {
            Self::Check { scope, .. } | Self::Effective { scope } => Some(*scope),
            Self::CheckInParent { object, .. } => Some(Scope::Object(object.parent)),
            Self::List { .. } | Self::Visit | Self::LogRead => None,
        }
    }

    pub fn unregistered_object(&self) -> Option<&ObjectInParent> {
        if let Self::CheckInParent { object, .. } = self { Some(object) } else { None }
    }

    /// The other rows only say what can't be called unused.
    pub const fn is_decision(&self) -> bool {
        !matches!(self, Self::Visit | Self::LogRead)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Question {
    pub asker: Asker,
    /// The user that it is about.
    pub user: UserId,
    pub asked: Asked,
}

impl Question {
    pub(crate) fn is_about_asker(&self) -> bool {
        self.asker.user() == self.user
    }

    pub(crate) fn is_sent_by_its_user(&self) -> bool {
        self.asker.source == Source::Api && self.asker.caller == self.user && self.asked.is_decision()
    }

    /// Evaluates a permission in the way in which this question was evaluated, but without the limits of a token.
    pub fn evaluate(
        &self,
        policy: &Policy,
        permission: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Decision {
        if let Some(object) = self.asked.unregistered_object() {
            let viewer = if self.is_about_asker() { self.asker.without_token() } else { Caller::System };
            return policy.as_seen_by(&viewer).check_with_parent(self.user, permission, object, now).decision;
        }
        if !self.is_about_asker() {
            return policy.check(self.user, permission, scope, now);
        }
        let caller = self.asker.without_token();
        let by_grants = || policy.as_seen_by(&caller).check(self.user, permission, scope, now);
        match self.asker.source {
            Source::Api => by_grants(),
            // It fails only for a key that the catalog lacks, which a check says too.
            Source::Gateway | Source::Module => {
                policy.at(now).is_allowed(&caller, permission, scope).unwrap_or_else(|_| by_grants())
            }
        }
    }

    /// Whether the asker may ask about this user on a scope.
    pub(crate) fn may_be_asked(&self, policy: &Policy, scope: Scope, now: Timestamp) -> bool {
        let caller = self.asker.without_token();
        if self.is_about_asker() {
            return policy.is_in_service(&caller);
        }
        policy.permission(READ_DECISIONS).is_some_and(|known| {
            policy.at(now).is_allowed(&caller, known.key, scope).is_ok_and(|decision| decision.allowed())
        })
    }
}
