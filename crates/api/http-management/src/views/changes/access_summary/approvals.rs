//! Who begins or ceases to approve requests, as far as the caller may know.

use crate::views::UserNames;
use charter_api_types as dto;
use charter_events::{Eligibility, UserId};
use charter_http::views::{
    BeforeAndAfter,
    access::{eligibilities::eligibilities, eligible_access::can_see},
};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{ApprovalChange, DiffChange, Summary};
use std::collections::BTreeMap;

/// Users who gain or lose the right to approve for the same eligibilities. They have no names yet.
pub(super) struct Approvers {
    change: DiffChange,
    once_accepted: bool,
    user_count: usize,
    named: Vec<UserId>,
    eligibility_count: usize,
    visible: Vec<Eligibility>,
}

impl Approvers {
    /// Joins the changes that have the same users. Losses come first.
    pub(super) fn of(
        sides: &BeforeAndAfter,
        summary: &Summary<'_>,
        hides_others: bool,
        names_max: usize,
    ) -> Vec<Self> {
        let mut by_users: BTreeMap<_, Vec<&ApprovalChange>> = BTreeMap::new();
        for it in &summary.approvals {
            by_users.entry((it.change == DiffChange::Gained, &it.users)).or_default().push(it);
        }
        let joined = by_users.into_values().filter_map(|changes| {
            let ApprovalChange { change, users, once_accepted, .. } = changes.first()?;
            let side = approving(sides, *change);
            let all = changes.iter().filter_map(|it| side.policy.eligibility(it.eligibility));
            let reads_approvers =
                |it: &Eligibility| it.rules.approvers.is_some_and(|group| side.reads_group(group));
            let may_name = !hides_others && all.clone().any(reads_approvers);
            let named = users.iter().copied().filter(|user| may_name || *user == side.user);
            Some(Self {
                change: *change,
                once_accepted: *once_accepted,
                user_count: users.len(),
                named: named.take(names_max).collect(),
                eligibility_count: changes.len(),
                visible: all.filter(|it| can_see(side, it)).take(names_max).cloned().collect(),
            })
        });
        joined.collect()
    }

    pub(super) fn named(&self) -> impl Iterator<Item = UserId> {
        self.named.iter().copied()
    }

    pub(super) async fn with_names(&self, sides: &BeforeAndAfter, names: &UserNames) -> dto::SummaryApproval {
        let named = self.named().map(|user| names.user(user)).collect();
        dto::SummaryApproval {
            change: super::change(self.change),
            users: dto::CountedUsers { count: self.user_count as u64, named },
            once_accepted: self.once_accepted,
            eligibility_count: self.eligibility_count as u64,
            eligibilities: eligibilities(approving(sides, self.change), &self.visible).await,
        }
    }
}

/// Returns the state in which the users approve.
const fn approving(sides: &BeforeAndAfter, change: DiffChange) -> &AuthenticatedRequest {
    match change {
        DiffChange::Gained => &sides.after,
        DiffChange::Lost => &sides.before,
    }
}
