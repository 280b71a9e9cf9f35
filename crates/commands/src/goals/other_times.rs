//! A grant's goal replaces the grants that differ from it only in their times, unless its request states those too.

use super::{
    goal::{Goal, GrantGoal, OtherTimes},
    names::Names,
};
use crate::IssueGrant;
use charter_events::Timestamp;
use charter_policy::{Caller, Policy};
use std::{collections::HashMap, sync::Arc};

/// Gives each goal of a grant all times with which its request states that grant.
pub fn note_other_times<'a>(
    policy: &Policy,
    caller: &Caller,
    now: Timestamp,
    request: impl Iterator<Item = &'a mut Goal>,
) {
    let grants: Vec<&mut GrantGoal> =
        request.filter_map(|goal| if let Goal::Grant(grant) = goal { Some(grant) } else { None }).collect();
    if grants.len() < 2 || grants.iter().all(|it| it.not_before.is_none() && it.expires_at.is_none()) {
        return;
    }
    let names = Names { policy, caller, now };
    let mut by_terms: HashMap<_, Vec<&mut GrantGoal>> = HashMap::new();
    for grant in grants {
        // Objects and groups that the request creates all count as one. They have no grant that it does not state.
        let IssueGrant { subject, scope, content, effect, .. } = names.issue_of(grant);
        by_terms.entry((subject, scope, content, effect, grant.reach)).or_default().push(grant);
    }
    for alike in by_terms.into_values().filter(|alike| alike.len() > 1) {
        let times =
            OtherTimes(Some(Arc::new(alike.iter().map(|it| (it.not_before, it.expires_at)).collect())));
        alike.into_iter().for_each(|grant| grant.other_times = times.clone());
    }
}
