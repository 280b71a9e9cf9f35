//! The permissions of a question as people name them, and the rules by which the parts of a question fit together.

use super::question::{PeriodQuestion, Permissions, Ways};
use crate::{PRIVILEGED_KEYS, Policy, containers::index::KeyIx};
use charter_events::{InvalidName, Pattern, PermissionKey, Scope, UserId};
use std::{fmt, str::FromStr};

const PRIVILEGED: &str = "privileged";
const ROLE_PREFIX: &str = "role:";

/// What stands for the permission in a question.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PermissionSelection {
    /// One permission.
    Key(PermissionKey),
    /// Each permission that a wildcard matches.
    Wildcard(Pattern),
    /// Each permission of the role with this slug or id.
    Role(String),
    /// Each privileged permission, whether a user has it or can get it by an escalation.
    Privileged,
}

impl FromStr for PermissionSelection {
    type Err = InvalidName;

    fn from_str(text: &str) -> Result<Self, InvalidName> {
        match text.strip_prefix(ROLE_PREFIX) {
            Some(role) => Ok(Self::Role(role.to_owned())),
            None if text == PRIVILEGED => Ok(Self::Privileged),
            None if text.ends_with('*') => text.parse().map(Self::Wildcard),
            None => text.parse().map(Self::Key),
        }
    }
}

impl fmt::Display for PermissionSelection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(key) => f.write_str(key.as_str()),
            Self::Wildcard(pattern) => f.write_str(pattern.as_str()),
            Self::Role(role) => write!(f, "{ROLE_PREFIX}{role}"),
            Self::Privileged => f.write_str(PRIVILEGED),
        }
    }
}

/// Why the parts of a question make no question.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidQuestion {
    /// Neither a user nor a permission is named.
    #[error("a question without a user needs a permission")]
    NoPermission,
    /// No permission that the catalog ever had matches.
    #[error("the catalog never had a permission `{0}`")]
    UnknownPermission(Pattern),
    /// The role exists neither at the end of the span nor today.
    #[error("there is no role `{0}`, today or at the end of the span")]
    UnknownRole(String),
    /// A privileged permission counts only platform-wide.
    #[error("privileged permissions count platform-wide, so the question takes no object")]
    PrivilegedOnObject,
    /// The second permission does not fit the rest of the question.
    #[error("a second permission needs one other permission, and no user or eligibilities in the question")]
    SecondPermission,
}

/// The parts of a question, with the user and the scope resolved.
#[derive(Debug, Clone, Default)]
pub struct QuestionParts {
    /// Only this user.
    pub user: Option<UserId>,
    /// Only these permissions.
    pub permissions: Option<PermissionSelection>,
    /// Only the times in which a user had this permission too.
    pub with: Option<PermissionKey>,
    /// The scope. Without it, a question about a user is about every scope, and another question about the platform.
    pub scope: Option<Scope>,
    /// Whether access to anything in the scope counts too.
    pub contents: bool,
    /// Whether each object has its own periods.
    pub every_place: bool,
    /// Whether the periods are those in which a user could escalate, instead of those of access.
    pub eligible: bool,
}

impl QuestionParts {
    /// Whether the question depends on the policy at the end of its span.
    pub const fn names_role(&self) -> bool {
        matches!(self.permissions, Some(PermissionSelection::Role(_)))
    }

    /// Builds the question. A role has its permissions of the policy `at_end`. If the role is newer than that policy,
    /// it has those of the newest policy.
    ///
    /// # Errors
    /// [`InvalidQuestion`].
    pub fn question(&self, newest: &Policy, at_end: &Policy) -> Result<PeriodQuestion, InvalidQuestion> {
        let is_privileged = self.permissions == Some(PermissionSelection::Privileged);
        if is_privileged && (self.contents || self.scope.is_some_and(|scope| scope != Scope::Global)) {
            return Err(InvalidQuestion::PrivilegedOnObject);
        }
        let ways = match (self.eligible, is_privileged) {
            (true, _) => Ways::Eligible,
            (false, true) => Ways::HeldOrEligible,
            (false, false) => Ways::Held,
        };
        let scope = if is_privileged { Some(Scope::Global) } else { self.scope };
        let question = PeriodQuestion::new(self.user, self.resolve(newest, at_end)?, scope, self.contents);
        Ok(PeriodQuestion { ways, ..question }.with_every_place(self.every_place))
    }

    fn resolve(&self, newest: &Policy, at_end: &Policy) -> Result<Permissions, InvalidQuestion> {
        let known = |key: &PermissionKey| require_match(newest, &key.clone().into()).map(|()| key.clone());
        match (&self.permissions, &self.with) {
            (Some(PermissionSelection::Key(first)), Some(second))
                if first != second && self.user.is_none() && !self.eligible =>
            {
                Ok(Permissions::Both([known(first)?, known(second)?]))
            }
            (_, Some(_)) => Err(InvalidQuestion::SecondPermission),
            (None, None) if self.user.is_some() => Ok(Permissions::All),
            (None, None) => Err(InvalidQuestion::NoPermission),
            (Some(PermissionSelection::Key(key)), None) => known(key).map(Permissions::One),
            (Some(PermissionSelection::Wildcard(pattern)), None) => {
                require_match(newest, pattern).map(|()| Permissions::AnyOf(vec![pattern.clone()]))
            }
            (Some(PermissionSelection::Role(name)), None) => {
                let patterns =
                    |policy: &Policy| Some(policy.role(policy.resolve_role(name)?)?.permissions.to_vec());
                let found = patterns(at_end).or_else(|| patterns(newest));
                found.map(Permissions::AnyOf).ok_or_else(|| InvalidQuestion::UnknownRole(name.clone()))
            }
            (Some(PermissionSelection::Privileged), None) => {
                Ok(Permissions::AnyOf(PRIVILEGED_KEYS.iter().filter_map(|key| key.parse().ok()).collect()))
            }
        }
    }
}

/// A mistyped name must not give an empty answer.
fn require_match(policy: &Policy, pattern: &Pattern) -> Result<(), InvalidQuestion> {
    let mut keys = (0..u32::MAX).map_while(|number| policy.catalog.key_text(KeyIx(number)));
    if keys.any(|key| pattern.matches(key)) {
        Ok(())
    } else {
        Err(InvalidQuestion::UnknownPermission(pattern.clone()))
    }
}
