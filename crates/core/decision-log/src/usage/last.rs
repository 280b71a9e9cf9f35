//! The last use of each grant and membership. Unlike the search for unused access, which must never call needed access
//! unused, it counts only what really decided a question when that was asked.

use super::HashMap;
use crate::{
    question::Asked,
    row::{Answer, Row},
};
use charter_events::{Effect, GrantId, GroupId, PermissionKey, Subject, Timestamp, UserId};
use charter_policy::{GrantView, Policy};

/// A grant's subject, or one member of it.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Holder {
    Subject(Subject),
    Member { group: GroupId, user: UserId },
}

#[derive(Default)]
pub(super) struct LastUses {
    pub(super) grants: HashMap<GrantId, Timestamp>,
    pub(super) members: HashMap<Holder, Timestamp>,
    lists: HashMap<Holder, HashMap<PermissionKey, Timestamp>>,
}

impl LastUses {
    pub(super) fn count(&mut self, policy: &Policy, row: &Row) {
        let at = row.tally.last_at;
        let user = row.question.user;
        let advance = |last: &mut Timestamp| *last = at.max(*last);
        for grant in row.answer.grants().iter().filter_map(|id| policy.grant(*id)) {
            let allows = grant.effect == Effect::Allow;
            if row.answer.allowed().is_some_and(|allowed| allowed != allows) {
                continue;
            }
            advance(self.grants.entry(grant.id).or_insert(at));
            if allows && let Subject::Group(group) = grant.subject {
                advance(self.members.entry(Holder::Member { group, user }).or_insert(at));
            }
        }
        if let Asked::List { permission } = &row.question.asked
            && let Answer::AsMemberOf(groups) = &row.answer
        {
            let of_group =
                |&group: &GroupId| [Holder::Subject(Subject::Group(group)), Holder::Member { group, user }];
            for holder in groups.iter().flat_map(of_group).chain([Holder::Subject(Subject::User(user))]) {
                advance(self.lists.entry(holder).or_default().entry(permission.clone()).or_insert(at));
            }
        }
    }

    /// Returns the last list of all objects that asked for one of a grant's permissions after the grant began.
    pub(super) fn by_lists(
        &self,
        holder: Holder,
        grant: &GrantView<'_>,
        keys: &[PermissionKey],
    ) -> Option<Timestamp> {
        let lists = self.lists.get(&holder)?;
        let last = keys.iter().filter_map(|key| lists.get(key)).max().copied();
        last.filter(|last| *last >= start_of(grant))
    }
}

pub(super) fn start_of(grant: &GrantView<'_>) -> Timestamp {
    grant.not_before.map_or(grant.issued_at, |start| start.max(grant.issued_at))
}
