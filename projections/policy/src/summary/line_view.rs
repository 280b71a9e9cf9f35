//! A line of a summary with ids in place of indexes. A line can have thousands of users and exceptions, so each part is
//! converted only when it is read.

use super::pair::PolicyAt;
use super::{
    causes::Cause,
    findings::Exception,
    key_set::KeySet,
    lines::{Line, LineKind, Place},
    pair::{PolicyPair, Side},
    timeline::Extent,
};
use crate::{
    DiffChange, Policy,
    containers::index::{GroupIx, RoleOrKeys, UserIx},
    questions::evaluator::{Evaluator, Principal},
    state::ancestry::Ancestry,
};
use charter_events::{GroupId, ObjectId, PermissionKey, RoleId, Scope, Timestamp, UserId};

/// Each of some users gains, or loses, each of some permissions on each of some places.
#[derive(Debug, Clone, Copy)]
pub struct LineView<'s> {
    pub(super) pair: PolicyPair<'s>,
    pub(super) line: &'s Line,
}

/// A scope, with as much of its contents as the line's [`Extent`] says. Its contents are those of the second state, and
/// the objects that only the first state has there.
#[derive(Debug, Clone, Copy)]
pub struct PlaceView<'s> {
    pair: PolicyPair<'s>,
    place: &'s Place,
}

/// An object on which, and in which, a line does not hold for some of its users and permissions.
#[derive(Debug, Clone, Copy)]
pub struct ExceptionView<'s> {
    pair: PolicyPair<'s>,
    exception: &'s Exception,
}

/// A group whose members are the users of a line, but for a few.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupOfLine {
    /// The group.
    pub group: GroupId,
    /// Its active members for whom the line does not hold.
    pub except: Vec<UserId>,
}

fn user_ids<'s>(policy: &'s Policy, users: &'s [UserIx]) -> impl ExactSizeIterator<Item = UserId> + 's {
    users.iter().map(|user| policy.user_id(*user))
}

fn key_texts<'s>(policy: &'s Policy, keys: &KeySet) -> Vec<&'s PermissionKey> {
    let mut texts: Vec<&PermissionKey> = keys.iter().filter_map(|key| policy.catalog.key_text(key)).collect();
    texts.sort_unstable();
    texts
}

impl<'s> LineView<'s> {
    /// Returns whether it is about access or about an eligibility.
    pub const fn kind(&self) -> LineKind {
        self.line.kind
    }

    /// Returns whether the users gain or lose.
    pub const fn change(&self) -> DiffChange {
        self.line.span.change
    }

    /// Returns when the difference begins; `None` if at once.
    pub const fn from(&self) -> Option<Timestamp> {
        self.line.span.from
    }

    /// Returns when the difference ends; `None` if it does not, or if the summary does not look ahead.
    pub const fn until(&self) -> Option<Timestamp> {
        self.line.span.until
    }

    /// Returns how much of each place it covers.
    pub const fn extent(&self) -> Extent {
        self.line.span.extent
    }

    /// Returns the users, in the order of their creation.
    pub fn users(&self) -> impl ExactSizeIterator<Item = UserId> + use<'s> {
        user_ids(self.pair.later(), &self.line.users)
    }

    /// Returns the users for whom it also holds once they accept their invitation. Only the exceptions for all of its
    /// users count for them.
    pub fn invited(&self) -> impl ExactSizeIterator<Item = UserId> + use<'s> {
        user_ids(self.pair.later(), &self.line.invited)
    }

    /// Whether all its users are invited, so that it holds only once they accept.
    pub const fn is_once_accepted(&self) -> bool {
        self.line.is_for_invited
    }

    /// Whether an exception of this line hides nothing: on its object and on all that the object contains, its users
    /// already have what the line gives, or never had what the line takes. It is `false` also if finding that out takes
    /// more evaluations than are left.
    pub fn holds_anyway(&self, exception: &ExceptionView<'_>, evaluations_left: &mut usize) -> bool {
        let PolicyAt { policy, now } = self.pair.after;
        let Exception { object, users, keys } = exception.exception;
        let is_gain = self.change() == DiffChange::Gained;
        let mut evaluator = Evaluator::new(policy, self.from().unwrap_or(now));
        // The line also speaks for its invited users, so the exception must hide nothing about them either.
        let invited = &self.line.invited;
        let principals = users.iter().chain(invited).filter_map(|user| {
            let is_invited = || self.line.is_for_invited || invited.contains(user);
            let node = policy.users.node(*user).filter(|node| node.active || is_invited())?;
            Some(Principal::new(*user, node))
        });
        let objects = std::iter::once(*object).chain(policy.objects.below(*object).map(|(below, _)| below));
        for target in objects.filter_map(|object| policy.target_of_object(object)) {
            for principal in principals.clone() {
                for requested in keys.iter().filter_map(|key| policy.registered_permission_by_ix(key)) {
                    let Some(left) = evaluations_left.checked_sub(1) else { return false };
                    *evaluations_left = left;
                    if evaluator.evaluate(principal, requested, target).allowed() != is_gain {
                        return false;
                    }
                }
            }
        }
        true
    }

    /// Whether a user is one of its users.
    pub fn has_user(&self, user: UserId) -> bool {
        self.pair.later().user_ix(user).is_some_and(|user| self.line.users.binary_search(&user).is_ok())
    }

    /// Returns the permissions, in byte order.
    pub fn permissions(&self) -> Vec<&'s PermissionKey> {
        key_texts(self.pair.later(), &self.line.keys)
    }

    /// Returns the places.
    pub fn places(&self) -> impl ExactSizeIterator<Item = PlaceView<'s>> + use<'s> {
        let pair = self.pair;
        self.line.places.iter().map(move |place| PlaceView { pair, place })
    }

    /// Returns the grants through which access changes.
    pub fn causes(&self) -> impl ExactSizeIterator<Item = Cause> + use<'s> {
        let pair = self.pair;
        self.line.causes.iter().map(move |cause| Cause {
            kind: cause.kind,
            grant: pair.grant_id(cause.grant),
            decides_after: cause.side == Side::After,
        })
    }

    /// Returns the state in which the users have the permissions.
    pub const fn allowing_policy(&self) -> &'s Policy {
        match self.line.span.change {
            DiffChange::Gained => self.pair.after.policy,
            DiffChange::Lost => self.pair.before.policy,
        }
    }

    /// Returns the smallest group that has all of several users, if they are most of its members.
    pub fn group(&self) -> Option<GroupOfLine> {
        let policy = self.allowing_policy();
        let users = &self.line.users;
        let groups_of = |user: &UserIx| policy.users.node(*user).map_or(&[][..], |node| &node.groups);
        let mut shared: Vec<GroupIx> = groups_of(users.first().filter(|_| users.len() > 1)?).to_vec();
        for user in users {
            shared.retain(|group| groups_of(user).contains(group));
        }
        let with_members =
            shared.into_iter().filter_map(|group| Some((group, policy.groups.members(group)?)));
        let (group, members) = with_members.min_by_key(|(_, members)| members.len())?;
        let is_left_out = |user: &UserIx| {
            policy.active_principal_by_ix(*user).is_some() && users.binary_search(user).is_err()
        };
        let except: Vec<UserId> =
            members.iter().filter(is_left_out).take(users.len()).map(|user| policy.user_id(user)).collect();
        (except.len() < users.len()).then(|| GroupOfLine { group: policy.group_id(group), except })
    }

    /// Returns a role of the line's grants or of its eligibility that gives exactly its permissions there.
    pub fn role(&self) -> Option<RoleId> {
        let policy = self.allowing_policy();
        let scope = self.places().next()?.scope();
        let permissions = self.permissions();
        let of_eligibility = match self.line.kind {
            LineKind::Eligibility(id) => {
                policy.eligibility(id).and_then(|eligibility| policy.role_ix(eligibility.role))
            }
            LineKind::Access | LineKind::AccessOnceAccepted => None,
        };
        let of_grants = self.line.causes.iter().filter_map(|cause| {
            match policy.grants.get(cause.grant)?.content.unpack() {
                RoleOrKeys::Role(role) => Some(role),
                RoleOrKeys::Key(_) | RoleOrKeys::Keys(_) => None,
            }
        });
        let mut roles: Vec<_> = of_grants.chain(of_eligibility).collect();
        roles.sort_unstable();
        roles.dedup();
        let fits = |role: &_| {
            let has = |key| {
                policy
                    .registered_permission_by_ix(key)
                    .is_some_and(|permission| permission.row.roles.contains(*role))
            };
            let of_role =
                policy.catalog.registered.iter().filter(|(_, key)| has(**key)).map(|(text, _)| text);
            of_role.filter(|key| policy.permission_applies(key, scope)).eq(permissions.iter().copied())
        };
        roles.into_iter().find(fits).map(|role| policy.role_id(role))
    }
}

impl<'s> PlaceView<'s> {
    /// Returns the scope. The contents of the global scope are all objects.
    pub fn scope(&self) -> Scope {
        self.pair.scope_of(self.place.scope)
    }

    /// Returns the exceptions, those with most users first.
    pub fn exceptions(&self) -> impl ExactSizeIterator<Item = ExceptionView<'s>> + use<'s> {
        let pair = self.pair;
        self.place.exceptions.iter().map(move |exception| ExceptionView { pair, exception })
    }
}

impl<'s> ExceptionView<'s> {
    /// Returns the object.
    pub fn object(&self) -> ObjectId {
        self.pair.object_id(self.exception.object)
    }

    /// Returns the users.
    pub fn users(&self) -> impl ExactSizeIterator<Item = UserId> + use<'s> {
        user_ids(self.pair.later(), &self.exception.users)
    }

    /// Returns the permissions, in byte order.
    pub fn permissions(&self) -> Vec<&'s PermissionKey> {
        key_texts(self.pair.later(), &self.exception.keys)
    }
}
