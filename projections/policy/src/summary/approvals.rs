//! Who can approve more requests than before, or fewer: the members of the groups that eligibilities name as approvers.
//! Users who approve by a permission are in the lines of access.

use super::{
    budget::Budget,
    pair::{PolicyPair, Side},
    sources::changed_users,
    states::States,
};
use crate::{
    DiffBound, DiffChange,
    containers::index::{GroupIx, SubjectIx, UserIx},
};
use charter_events::{EligibilityId, UserId};
use std::collections::BTreeSet;

/// Some users begin or cease to be approvers of the requests under an eligibility.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApprovalChange {
    /// The eligibility. The second state has it for a gain, and the first state for a loss.
    pub eligibility: EligibilityId,
    /// Whether the users gain or lose the right to approve.
    pub change: DiffChange,
    /// The users, in the order of their creation.
    pub users: Vec<UserId>,
    /// Whether the users are invited, so that the change holds only once they accept.
    pub once_accepted: bool,
}

/// Returns the losses before the gains. A summary of one permission or one scope has none.
pub(super) fn changes(states: &States<'_>, budget: &mut Budget) -> Result<Vec<ApprovalChange>, DiffBound> {
    let ids = PolicyPair::BOTH.into_iter().flat_map(|side| states.policy(side).eligibilities());
    let ids: BTreeSet<EligibilityId> = ids.map(|eligibility| eligibility.id).collect();
    if ids.is_empty() || states.filter.key.is_some() || states.filter.scope.is_some() {
        return Ok(Vec::new());
    }
    let changed: Vec<UserIx> = changed_users(states).collect();
    let mut found = Vec::new();
    for (side, change) in [(Side::Before, DiffChange::Lost), (Side::After, DiffChange::Gained)] {
        for eligibility in ids.iter().copied() {
            let Some(group) = approvers(states, side, eligibility) else { continue };
            let other_group = approvers(states, side.other(), eligibility);
            let members = states.policy(side).groups.members(group).into_iter().flat_map(|it| it.iter());
            let suspects: Vec<UserIx> =
                if other_group == Some(group) { changed.clone() } else { members.collect() };
            budget.spend(1 + suspects.len())?;
            let approves_only_here = |user: &UserIx| {
                states.filter.user.is_none_or(|only| only == *user)
                    && is_member(states, side, group, *user)
                    && !other_group.is_some_and(|group| is_member(states, side.other(), group, *user))
            };
            for once_accepted in [false, true] {
                let users = suspects.iter().filter(|user| states.is_invited(**user) == once_accepted);
                let users =
                    users.copied().filter(approves_only_here).map(|user| states.policy(side).user_id(user));
                let users: Vec<UserId> = users.collect();
                if !users.is_empty() {
                    found.push(ApprovalChange { eligibility, change, users, once_accepted });
                }
            }
        }
    }
    Ok(found)
}

/// Returns `None` also if the eligibility's requests need no approval.
fn approvers(states: &States<'_>, side: Side, eligibility: EligibilityId) -> Option<GroupIx> {
    let policy = states.policy(side);
    let rules = &policy.eligibility(eligibility)?.rules;
    policy.group_ix(rules.approvers.filter(|_| rules.approvals > 0)?)
}

fn is_member(states: &States<'_>, side: Side, group: GroupIx, user: UserIx) -> bool {
    states.principal(side, user).is_some_and(|principal| principal.includes(SubjectIx::group(group)))
}
