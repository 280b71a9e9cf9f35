//! Admitting a user to a customer clears what they had there before. That includes what the statement itself says they
//! should have, so a repair that admits a user also restates those items.

use super::Comparison;
use crate::goals::{AccessGoal, Goal, GrantGoal, SubjectName};
use charter_events::{GroupId, UserId};
use std::collections::BTreeSet;

impl Comparison<'_> {
    /// Returns the users whom the repair of an item may admit to a customer.
    pub fn admitted_by(&self, goal: &Goal) -> Vec<UserId> {
        let names = self.names;
        match goal {
            Goal::CustomerMember(member) => vec![member.user],
            Goal::Member(member) => self.admitted_through(names.group_id(&member.group), &[member.user]),
            Goal::Group { slug, members: Some(members), .. } => {
                self.admitted_through(names.group_id(&names.stored_slug(slug).unwrap_or_default()), members)
            }
            _ => Vec::new(),
        }
    }

    fn admitted_through(&self, group: GroupId, users: &[UserId]) -> Vec<UserId> {
        let policy = self.names.policy;
        let admits = policy.ceilings_excepting(group).next().is_some();
        users.iter().copied().filter(|user| admits && !policy.is_member(group, *user)).collect()
    }
}

impl Goal {
    /// Whether the goal gives one of these users a group, a grant or an object.
    pub fn gives_to_any_of(&self, users: &BTreeSet<UserId>) -> bool {
        match self {
            Self::Member(membership) => users.contains(&membership.user),
            Self::Group { members, .. } => members.iter().flatten().any(|user| users.contains(user)),
            Self::Grant(GrantGoal { subject: SubjectName::User(user), .. })
            | Self::Access(AccessGoal { subject: SubjectName::User(user), .. }) => users.contains(user),
            Self::Object(object) => object.owner.is_some_and(|owner| users.contains(&owner)),
            _ => false,
        }
    }
}
