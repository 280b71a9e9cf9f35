//! Warns that a keeper shares what an account gains, and that a user who loses trust still keeps accounts.

use crate::views::{BeforeAndAfter, UserNames};
use charter_events::{CorePermission, Effect, Event, Scope, Subject, UserId, UserKind};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::Policy;
use std::collections::BTreeSet;

/// The most users that one warning names, and the most warnings of one kind.
const NAMED_MAX: usize = 5;

/// Warns about an allow for a service of which an untrusted user holds a token.
pub(super) async fn for_service(request: &AuthenticatedRequest, service: UserId) -> Option<String> {
    if !is_service(&request.policy, service) || request.policy.is_confirmed(service, request.now) {
        return None;
    }
    if !may_read_users(request) {
        return Some(
            "a user who is not an administrator may hold a token of this service, and gets this access too"
                .to_owned(),
        );
    }
    Some(shared_with_keepers(request, service).await)
}

/// Warns about the events of a preview. Only callers who may read users learn who keeps whom.
pub async fn for_preview(sides: &BeforeAndAfter, events: &[Event]) -> Vec<String> {
    let BeforeAndAfter { before, after } = sides;
    if !may_read_users(before) {
        return Vec::new();
    }
    let policy = &after.policy;
    let is_kept =
        |user: &UserId| policy.integration_of_user(*user).is_none() && !policy.is_confirmed(*user, after.now);
    let kept: BTreeSet<UserId> = events
        .iter()
        .filter_map(|event| gainer(policy, event))
        .flat_map(|subject| policy.users_of(subject))
        .filter(is_kept)
        .collect();
    let loses_trust =
        |user: &UserId| before.policy.is_trusted(*user, before.now) && !policy.is_trusted(*user, after.now);
    let losers: BTreeSet<Subject> = events.iter().filter_map(|event| loser(&before.policy, event)).collect();
    let demoted: BTreeSet<UserId> =
        losers.into_iter().flat_map(|subject| before.policy.users_of(subject)).filter(loses_trust).collect();

    let mut warnings = Vec::new();
    if kept.len().max(demoted.len()) > NAMED_MAX {
        warnings.push(format!(
            "the warnings about keepers cover only {NAMED_MAX} of the users that this changes"
        ));
    }
    for user in kept.into_iter().take(NAMED_MAX) {
        warnings.push(shared_with_keepers(after, user).await);
    }
    for user in demoted.into_iter().take(NAMED_MAX) {
        warnings.extend(still_keeps(after, user).await);
    }
    warnings
}

/// A grant to a service has a warning of its own. A grant to a group counts if it protects the members, because their
/// present keepers stay.
fn gainer(policy: &Policy, event: &Event) -> Option<Subject> {
    match event {
        Event::GroupMemberAdded(e) => Some(Subject::User(e.user)),
        Event::GrantIssued(e) if e.effect == Effect::Allow => match e.subject {
            Subject::User(user) if !is_service(policy, user) => Some(e.subject),
            Subject::Group(_) if !policy.privileged_keys_of(&policy.grant(e.grant)?).is_empty() => {
                Some(e.subject)
            }
            _ => None,
        },
        _ => None,
    }
}

fn loser(before: &Policy, event: &Event) -> Option<Subject> {
    let subject_of =
        |id| before.grant(id).filter(|grant| grant.scope == Scope::Global).map(|grant| grant.subject);
    match event {
        Event::UserSuspended(e) => Some(Subject::User(e.user)),
        Event::UserDeletionScheduled(e) => Some(Subject::User(e.user)),
        Event::GroupMemberRemoved(e) => Some(Subject::User(e.user)),
        Event::GrantRevoked(e) => subject_of(e.grant),
        Event::GrantEnded(e) => subject_of(e.grant),
        _ => None,
    }
}

async fn shared_with_keepers(request: &AuthenticatedRequest, user: UserId) -> String {
    let keepers: Vec<UserId> = request.policy.untrusted_keepers(user, request.now).collect();
    let keepers = listed(request, &keepers).await;
    let account = listed(request, &[user]).await;
    format!("{keepers} opened the account of {account}, and may be able to use this access too")
}

async fn still_keeps(request: &AuthenticatedRequest, keeper: UserId) -> Option<String> {
    let policy = &request.policy;
    let kept = policy.accounts_kept_by(keeper, request.now);
    let privileged: Vec<UserId> = kept.filter(|user| policy.is_privileged(*user, request.now)).collect();
    if privileged.is_empty() {
        return None;
    }
    let keeper = listed(request, &[keeper]).await;
    let accounts = listed(request, &privileged).await;
    Some(format!(
        "{keeper} may be able to use these privileged accounts until they are accepted or handed over: {accounts}"
    ))
}

async fn listed(request: &AuthenticatedRequest, users: &[UserId]) -> String {
    let named: Vec<UserId> = users.iter().copied().take(NAMED_MAX).collect();
    let names = UserNames::of(request, named.clone()).await;
    let texts: Vec<String> = named.iter().map(|user| names.user(*user).to_string()).collect();
    match users.len() - named.len() {
        0 => texts.join(", "),
        more => format!("{} and {more} more", texts.join(", ")),
    }
}

fn is_service(policy: &Policy, user: UserId) -> bool {
    policy.user(user).is_some_and(|user| user.kind == UserKind::Service)
}

fn may_read_users(request: &AuthenticatedRequest) -> bool {
    request.has_core_permission(CorePermission::UserRead, Scope::Global)
}
