//! Finds where a keeper who is not trusted matters. That comes about by an upgrade, or when a keeper loses trust.
//! Names are encrypted in the log, so users appear by their ids.

use super::protection::Protection;
use crate::cmd::shared::{times::now, values::counted};
use charter_events::{Eligibility, Timestamp, UserId};
use charter_policy::Policy;
use std::{collections::BTreeSet, fmt::Display};

const LISTED_MAX: usize = 20;

pub(super) fn examine(policy: &Policy) -> Vec<Protection> {
    let at = now();
    let users = policy.users().map(|user| user.id);
    let unconfirmed = users.filter(|user| policy.is_privileged(*user, at) && !policy.is_confirmed(*user, at));
    let approvers =
        policy.eligibilities().flat_map(|eligibility| dependent_approvers(policy, eligibility, at));
    let ways_back = policy.eligibilities().filter(|eligibility| may_be_way_back(policy, eligibility, at));
    let found = [
        recommendation(
            unconfirmed.collect(),
            "privileged account",
            "opened by a user who is not trusted; run `charter user accept --from NAME` if a former administrator \
             created them, or else `charter user hand-over ID` for each",
        ),
        recommendation(
            approvers.collect(),
            "account",
            "kept by a user with whom they request or approve, so the two count as one; `charter user hand-over ID` \
             separates them",
        ),
        recommendation(
            ways_back.map(|eligibility| eligibility.id).collect(),
            "offer",
            "to escalate without approval, given by an account that an eligible user keeps; withdraw each \
             eligibility that is not meant",
        ),
    ];
    let mut found: Vec<Protection> = found.into_iter().flatten().collect();
    if found.is_empty() {
        found.push(Protection::InPlace("only trusted users keep privileged accounts".to_owned()));
    }
    found
}

/// Returns the accounts that count as one with their keeper, where one of the two approves.
fn dependent_approvers(policy: &Policy, eligibility: &Eligibility, at: Timestamp) -> Vec<UserId> {
    let approvers: BTreeSet<UserId> =
        eligibility.rules.approvers.into_iter().flat_map(|group| policy.members(group)).collect();
    let involved: BTreeSet<UserId> =
        policy.users_of(eligibility.subject).into_iter().chain(approvers.clone()).collect();
    let is_dependent = |user: &UserId| {
        let counterparts = if approvers.contains(user) { &involved } else { &approvers };
        policy
            .untrusted_keepers(*user, at)
            .any(|keeper| counterparts.contains(&keeper) && policy.may_be_behind(keeper, *user, at))
    };
    involved.iter().copied().filter(is_dependent).collect()
}

/// An eligibility from before release 0.4.0 still works for a keeper of its giver.
fn may_be_way_back(policy: &Policy, eligibility: &Eligibility, at: Timestamp) -> bool {
    let Some(giver) = policy.eligibility_giver(eligibility.id) else { return false };
    let is_unbound_user = |keeper: UserId| {
        policy.subjects_of(keeper).any(|subject| subject == eligibility.subject)
            && policy.eligibility_givers(eligibility.id).all(|bound| bound != keeper)
    };
    eligibility.rules.approvals == 0 && policy.untrusted_keepers(giver, at).any(is_unbound_user)
}

fn recommendation(ids: BTreeSet<impl Display>, noun: &str, advice: &str) -> Option<Protection> {
    let count = ids.len();
    let listed: Vec<String> = ids.into_iter().take(LISTED_MAX).map(|id| id.to_string()).collect();
    let part = if count > LISTED_MAX { format!(" (the first {LISTED_MAX})") } else { String::new() };
    (count > 0).then(|| {
        Protection::Recommended(format!("{} {advice}{part}: {}", counted(count, noun), listed.join(", ")))
    })
}
