//! The users who have a permission on a scope. Candidates come from the reverse index, and each is then evaluated.
//!
//! A user who has the permission is the subject of an allow entry on the chain, directly or through a group, or is an
//! administrator. Both kinds of list are in order of users, so a page is merged from them and costs only what it
//! returns.

use super::evaluator::{Evaluation, Evaluator, RequestedPermission, Target, is_active};
use crate::{
    AllowedUser, Page, Policy, Position, WhoCan,
    containers::{
        index::{GroupIx, ObjectIx, RoleOrKeys, SubjectIx, UserIx, UserOrGroup},
        persistent_set::{PersistentSet, Values},
    },
    state::entries::{Entries, Entry},
};
use charter_events::{GroupId, PermissionKey, Scope, Timestamp};
use std::{cmp::Reverse, collections::BinaryHeap};

/// Merges ascending streams of users; each user occurs once.
struct Candidates<'p> {
    heads: BinaryHeap<Reverse<(UserIx, usize)>>,
    streams: Vec<Stream<'p>>,
}

enum Stream<'p> {
    Direct(std::vec::IntoIter<UserIx>),
    Members(Values<'p, UserIx>),
}

impl Iterator for Stream<'_> {
    type Item = UserIx;

    fn next(&mut self) -> Option<UserIx> {
        match self {
            Self::Direct(users) => users.next(),
            Self::Members(users) => users.next(),
        }
    }
}

impl<'p> Candidates<'p> {
    fn new(streams: Vec<Stream<'p>>) -> Self {
        let mut candidates = Self { heads: BinaryHeap::new(), streams };
        for stream in 0..candidates.streams.len() {
            candidates.advance(stream);
        }
        candidates
    }

    fn advance(&mut self, stream: usize) {
        if let Some(user) = self.streams.get_mut(stream).and_then(Iterator::next) {
            self.heads.push(Reverse((user, stream)));
        }
    }
}

impl Iterator for Candidates<'_> {
    type Item = UserIx;

    fn next(&mut self) -> Option<UserIx> {
        let Reverse((user, stream)) = self.heads.pop()?;
        self.advance(stream);
        while let Some(Reverse((same, stream))) = self.heads.peek().copied()
            && same == user
        {
            self.heads.pop();
            self.advance(stream);
        }
        Some(user)
    }
}

impl Policy {
    /// Returns every active user who has a permission on a scope, and why. The cost depends on the entries on the
    /// chain, the members of their groups and the page, not on the total number of users.
    pub fn who_can(&self, key: &PermissionKey, scope: Scope, now: Timestamp, page: Page) -> WhoCan {
        self.who_can_counted(key, scope, now, page).0
    }

    /// Does the same as [`Policy::who_can`] and counts the entries and candidates visited.
    pub fn who_can_counted(
        &self,
        key: &PermissionKey,
        scope: Scope,
        now: Timestamp,
        page: Page,
    ) -> (WhoCan, u64) {
        let mut evaluator = Evaluator::new(self, now);
        let mut result = WhoCan::default();
        let (Some(requested), Some(target)) = (self.registered_permission(key), self.target(scope)) else {
            return (result, evaluator.visited);
        };
        let from = UserIx(first_index_after(page.after));
        let streams = self.candidate_users(&mut evaluator, requested, target, from);
        for user in Candidates::new(streams) {
            evaluator.visited += 1;
            let Some(principal) = self.active_principal_by_ix(user) else { continue };
            let evaluation = evaluator.evaluate(principal, requested, target);
            if !evaluation.allowed() {
                continue;
            }
            if result.users.len() >= page.limit {
                result.next = result.users.last().and_then(|last| self.user_ix(last.user)).map(user_position);
                break;
            }
            result.users.push(AllowedUser {
                user: self.user_id(user),
                through: self.deciding_groups(&evaluation),
                how: self.to_decision(&evaluation, now),
            });
        }
        (result, evaluator.visited)
    }

    /// Returns all users who might be allowed, in order, starting at a user.
    pub(crate) fn candidates<'p>(
        &'p self,
        requested: RequestedPermission<'p>,
        target: Target,
        now: Timestamp,
        from: UserIx,
    ) -> impl Iterator<Item = UserIx> {
        Candidates::new(self.candidate_users(&mut Evaluator::new(self, now), requested, target, from))
    }

    /// Returns all users who might be allowed, starting at a user, as ascending streams: the subjects of allow entries
    /// that give the key, and those of administrators' entries. Under a ceiling that binds everyone, its excepted
    /// groups take the place of the allow entries.
    fn candidate_users<'p>(
        &'p self,
        evaluator: &mut Evaluator<'p>,
        requested: RequestedPermission<'p>,
        target: Target,
        from: UserIx,
    ) -> Vec<Stream<'p>> {
        let mut streams = Vec::new();
        let mut groups: Vec<GroupIx> = Vec::new();
        let mut add_entries = |entries: &Entries, is_candidate: &dyn Fn(&Evaluator<'p>, Entry) -> bool| {
            let mut own = Vec::new();
            let first = Entry { subject: SubjectIx::user(from), ..Entry::default() };
            for entry in entries.range_from(&first) {
                evaluator.visited += 1;
                match entry.subject.unpack() {
                    UserOrGroup::User(user) if is_candidate(evaluator, entry) => own.push(user),
                    UserOrGroup::Group(group)
                        if groups.last() != Some(&group) && is_candidate(evaluator, entry) =>
                    {
                        groups.push(group)
                    }
                    UserOrGroup::User(_) | UserOrGroup::Group(_) => {}
                }
            }
            streams.push(Stream::Direct(own.into_iter()));
        };
        add_entries(&self.administrators, &|evaluator, entry| {
            matches!(entry.content.unpack(), RoleOrKeys::Role(role) if requested.row.wildcard_roles.contains(role))
                && is_active(evaluator.policy, entry, evaluator.now)
        });
        if let Some(excepted) = self.only_groups_with(requested.key, target.object) {
            groups.extend(excepted);
        } else {
            for scope in self.scope_chain(target) {
                add_entries(scope.entries, &|evaluator, entry| {
                    entry.flags.reaches(scope.distance, target.is_container)
                        && evaluator.might_allow(entry, requested)
                });
            }
        }
        groups.sort_unstable();
        groups.dedup();
        let members = groups.into_iter().filter_map(|group| self.groups.members(group));
        streams.extend(
            members.map(|members: &PersistentSet<UserIx>| Stream::Members(members.range_from(&from))),
        );
        streams
    }

    /// Returns the groups that the deciding grants were issued to.
    fn deciding_groups(&self, evaluation: &Evaluation) -> Vec<GroupId> {
        let subjects =
            evaluation.grants.iter().filter_map(|ix| self.grants.get(*ix)).map(|grant| grant.subject);
        let mut groups: Vec<GroupId> = subjects
            .filter_map(|subject| match subject.unpack() {
                UserOrGroup::Group(group) => Some(GroupId::new(self.groups.ids.id(group.0))),
                UserOrGroup::User(_) => None,
            })
            .collect();
        groups.dedup();
        groups
    }
}

/// Returns the first dense index after a position.
pub(crate) fn first_index_after(after: Option<Position>) -> u32 {
    after.map_or(0, |position| u32::try_from(position.0).map_or(u32::MAX, |ix| ix.saturating_add(1)))
}

pub(crate) fn user_position(user: UserIx) -> Position {
    Position(u64::from(user.0))
}

pub(crate) fn object_position(object: ObjectIx) -> Position {
    Position(u64::from(object.0))
}

/// Reverses [`object_position`]. A position that is too large belongs to no object.
pub(crate) fn object_at(position: Position) -> ObjectIx {
    u32::try_from(position.0).map_or(ObjectIx::DELETED, ObjectIx)
}
