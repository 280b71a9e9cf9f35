//! Finds the users whose leaving is unfinished, and the refused requests of directories. These findings have a list of
//! their own.

use charter_api_types::{self as dto, LeaverFindingKind as Kind, RefusalStake as Stake};
use charter_commands::Code;
use charter_events::{GroupId, Timestamp, UserId, UserKind};
use charter_http_core::{
    directory_refusals::{self, DirectoryRefusal, Target},
    problem::Problem,
    request_context::AuthenticatedRequest,
    views::{UserNames, group_ref},
};
use charter_policy::{Policy, UserStatus};
use std::collections::BTreeMap;

const FINDINGS_LISTED_MAX: usize = 500;
const ACCOUNTS_LISTED_MAX: usize = 20;

struct Found {
    kind: Kind,
    user: Option<UserId>,
    group: Option<GroupId>,
    count: usize,
    accounts: Vec<UserId>,
    refusal: Option<DirectoryRefusal>,
    at_stake: Option<Stake>,
}

impl Found {
    const fn new(kind: Kind, count: usize) -> Self {
        Self { kind, user: None, group: None, count, accounts: Vec::new(), refusal: None, at_stake: None }
    }

    fn listed_accounts(&self) -> impl Iterator<Item = UserId> {
        self.accounts.iter().copied().take(ACCOUNTS_LISTED_MAX)
    }

    const fn next_step(&self) -> &'static str {
        match self.kind {
            Kind::AccessKept if self.group.is_some() => "Remove these members from the group yourself.",
            Kind::AccessKept => "Suspend or offboard this user yourself.",
            Kind::WorkingTokens => {
                "Give these accounts new tokens, and revoke the old tokens. Unless they were kept, they end when this \
                 user has been inactive for 30 days."
            }
            Kind::OwnedObjects => "If this user has left, offboard them and name a successor.",
            Kind::Namesake => {
                "If both accounts are the same person's, copy the deleted account's access to the new account."
            }
            _ if matches!(self.at_stake, Some(Stake::LimitsNotApplied)) => {
                "The group's ceiling or deny does not limit these users. Add them to the group yourself."
            }
            _ if matches!(self.at_stake, Some(Stake::UserLockedOut)) => {
                "This user stays locked out, because another caller suspended or deleted them. If they have returned, \
                 reactivate or restore them yourself."
            }
            _ => "Correct the value in the directory, or make the change yourself.",
        }
    }
}

pub(super) async fn find(request: &AuthenticatedRequest) -> Result<Option<dto::LeaverFindings>, Problem> {
    let policy = &request.policy;
    let refusals = directory_refusals::all(request).await?;
    let mut found: Vec<Found> =
        refusals.into_iter().filter_map(|refusal| of_refusal(policy, refusal)).collect();
    found.extend(working_tokens(policy, request.now));
    found.extend(owned_objects(policy));
    if found.is_empty() {
        return Ok(None);
    }
    let count = found.len() as u64;
    found.sort_by_key(|finding| (finding.kind, finding.at_stake.is_none(), finding.at_stake));
    found.truncate(FINDINGS_LISTED_MAX);
    let mut users = Vec::new();
    for finding in &found {
        users.extend(finding.listed_accounts().chain(finding.user));
        users.extend(finding.refusal.as_ref().map(|refusal| refusal.directory));
    }
    let names = UserNames::of(request, users).await;
    let items = found.into_iter().map(|finding| describe(request, &names, finding)).collect();
    Ok(Some(dto::LeaverFindings { count, items }))
}

/// Returns `None` if nothing is left to do.
fn of_refusal(policy: &Policy, refusal: DirectoryRefusal) -> Option<Found> {
    if let (Target::User(deleted), Some(new)) = (refusal.target, refusal.namesake) {
        let found = Found { user: Some(deleted), accounts: vec![new], ..Found::new(Kind::Namesake, 0) };
        return policy.user(deleted)?.erase_at.is_some().then_some(found);
    }
    let leavers = refusal.remaining_leavers(policy);
    let joiners = refusal.remaining_joiners(policy);
    let keeps_user_out = refusal.keeps_user_out(policy);
    let had_stake = !refusal.leavers.is_empty() || !refusal.joiners.is_empty() || refusal.is_rehire;
    let is_settled = had_stake && leavers.is_empty() && joiners.is_empty() && !keeps_user_out;
    if is_settled || !refusal.target.exists(policy) {
        return None;
    }
    let kind = if leavers.is_empty() { Kind::RefusedRequest } else { Kind::AccessKept };
    let target = refusal.target;
    // An offboarding settles every refusal but one that is about the inactive account itself.
    let is_offboarded = |user| policy.has_left(user) && refusal.code != Code::InvalidState.as_str();
    if matches!(target, Target::User(user) if !keeps_user_out && is_offboarded(user)) {
        return None;
    }
    let found = Found { refusal: Some(refusal), ..Found::new(kind, leavers.len()) };
    match target {
        Target::User(user) if keeps_user_out => {
            Some(Found { user: Some(user), at_stake: Some(Stake::UserLockedOut), ..found })
        }
        Target::User(user) if policy.user(user)?.erase_at.is_some() => None,
        Target::User(user) => Some(Found { user: Some(user), ..found }),
        Target::Group(group) if leavers.is_empty() && !joiners.is_empty() => {
            let at_stake = Some(Stake::LimitsNotApplied);
            Some(Found { group: Some(group), count: joiners.len(), accounts: joiners, at_stake, ..found })
        }
        Target::Group(group) => Some(Found { group: Some(group), accounts: leavers, ..found }),
        Target::CreationBy(_) => Some(found),
    }
}

fn working_tokens(policy: &Policy, now: Timestamp) -> Vec<Found> {
    let mut accounts_by_issuer: BTreeMap<UserId, Vec<UserId>> = BTreeMap::new();
    for (issuer, token) in policy.tokens_of_inactive_issuers(now) {
        if policy.user(token.user).is_some_and(|account| account.is_active()) {
            accounts_by_issuer.entry(issuer).or_default().push(token.user);
        }
    }
    let mut found = Vec::new();
    for (issuer, mut accounts) in accounts_by_issuer {
        let token_count = accounts.len();
        accounts.dedup();
        found.push(Found { user: Some(issuer), accounts, ..Found::new(Kind::WorkingTokens, token_count) });
    }
    found
}

/// An application looks after the objects of its own users.
fn owned_objects(policy: &Policy) -> impl Iterator<Item = Found> {
    let suspended =
        policy.users().filter(|user| user.status == UserStatus::Suspended && user.kind == UserKind::Person);
    suspended.filter(|user| policy.integration_of_user(user.id).is_none()).filter_map(|user| {
        let count = policy.owned_objects(user.id).count();
        (count > 0).then(|| Found { user: Some(user.id), ..Found::new(Kind::OwnedObjects, count) })
    })
}

fn describe(request: &AuthenticatedRequest, names: &UserNames, found: Found) -> dto::LeaverFinding {
    dto::LeaverFinding {
        kind: found.kind,
        user: found.user.map(|user| names.user(user)),
        group: found.group.and_then(|id| request.policy.group(id)).map(|group| group_ref(request, &group)),
        count: (found.count > 0).then_some(found.count as u64),
        accounts: found.listed_accounts().map(|user| names.user(user)).collect(),
        next_step: found.next_step().to_owned(),
        at_stake: found.at_stake,
        refusal: found.refusal.map(|refusal| dto::DirectoryRefusal {
            directory: names.user(refusal.directory),
            at: refusal.at,
            route: refusal.route,
            code: refusal.code,
            detail: refusal.detail,
        }),
    }
}
