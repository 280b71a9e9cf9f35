//! What previews and responses say about the commands of access reviews.

use super::eligible_access;
use crate::views::{UserNames, can_see_grant};
use charter_api_types as dto;
use charter_commands::access_reviews::Assignment;
use charter_events::{AccessReviewId, AccessSource, CorePermission, Event, Scope, Subject, UserId};
use charter_http_core::{budget::run_part, request_context::AuthenticatedRequest};
use charter_policy::{ContentView, GrantView, RemainingAccess};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

const WARNINGS_MAX: usize = 10;

/// Adds to a preview whom a new review would wait for, and which revoked access would remain.
pub async fn add_to_preview(
    after: &AuthenticatedRequest,
    events: &[Event],
    preview: &mut dto::PreviewResponse,
) {
    let mut started = Vec::new();
    for event in events {
        match event {
            Event::AccessReviewStarted(e) => started.push(e.review),
            Event::AccessReviewAnswered(e) => {
                preview.warnings.extend(warnings(after, e.review, &e.revoked).await)
            }
            _ => {}
        }
    }
    if !started.is_empty() {
        preview.reviewers = Some(loads(after, &started).await);
    }
}

async fn loads(after: &AuthenticatedRequest, started: &[AccessReviewId]) -> Vec<dto::ReviewerLoad> {
    let mut counts: BTreeMap<Option<UserId>, usize> = BTreeMap::new();
    for review in started.iter().filter_map(|id| after.policy.access_review(*id)) {
        // A chosen reviewer who can answer nothing is listed too, so that the starter notices.
        for chosen in review.terms.iter().flat_map(|terms| &terms.reviewers) {
            counts.entry(Some(*chosen)).or_default();
        }
        for (reviewer, items) in Assignment::new(&after.policy, review, after.now).open_items() {
            *counts.entry(reviewer).or_default() += items;
        }
    }
    let users: Vec<UserId> = counts.keys().flatten().copied().collect();
    let names = UserNames::of(after, users).await;
    let mut loads = Vec::new();
    for (reviewer, items) in counts {
        loads
            .push(dto::ReviewerLoad { reviewer: reviewer.map(|user| names.user(user)), items: items as u64 });
    }
    loads.sort_by_key(|load| Reverse(load.items));
    loads
}

/// Warns of the revoked items whose subject still has some of their access.
pub async fn warnings(after: &AuthenticatedRequest, review: AccessReviewId, revoked: &[u32]) -> Vec<String> {
    let warn = |after: AuthenticatedRequest| {
        let revoked = revoked.to_vec();
        async move {
            let mut all = Vec::new();
            for number in revoked {
                all.extend(remainder(&after, review, number).await);
            }
            all
        }
    };
    let Ok(all) = run_part(after, warn).await else {
        return vec!["it takes too much work to check whether the revoked access remains".to_owned()];
    };
    let mut sentences = Vec::new();
    if all.len() > WARNINGS_MAX {
        sentences
            .push(format!("the access of {} items remains; these are the first {WARNINGS_MAX}", all.len()));
    }
    let mut by_source: BTreeMap<Option<&str>, Vec<&Remainder>> = BTreeMap::new();
    for remainder in all.iter().take(WARNINGS_MAX) {
        by_source.entry(remainder.through.as_deref()).or_default().push(remainder);
    }
    sentences.extend(by_source.into_iter().map(|(through, alike)| sentence(through, &alike)));
    sentences
}

/// A subject who still has some of a revoked item's access, or may have.
struct Remainder {
    who: String,
    is_plural: bool,
    /// What gives the access. It is absent if that is not known.
    through: Option<String>,
}

/// Names in one sentence all who keep access in the same way.
fn sentence(through: Option<&str>, alike: &[&Remainder]) -> String {
    let names: BTreeSet<&str> = alike.iter().map(|it| it.who.as_str()).collect();
    let keep = if names.len() > 1 || alike.iter().any(|it| it.is_plural) { "keep" } else { "keeps" };
    let who = Vec::from_iter(names).join(", ");
    match through {
        Some(through) => format!("{who} {keep} some of this access, through {through}"),
        None => format!("it is not known whether {who} {keep} this access in another way"),
    }
}

async fn remainder(after: &AuthenticatedRequest, review: AccessReviewId, number: u32) -> Option<Remainder> {
    let review = after.policy.access_review(review)?;
    let access = &review.item(number)?.access;
    let remaining =
        describe(after, access.subject(), &after.policy.remaining_access(review, access, after.now)?);
    let holder = match access.subject() {
        Subject::User(user) => {
            let named = UserNames::of(after, [user]).await.user(user);
            named.display_name.or(named.username)
        }
        Subject::Group(group) => after.policy.group(group).map(|group| group.name.to_string()),
    };
    let holder = holder.unwrap_or_else(|| "an erased user".to_owned());
    let members = remaining.members.filter(|_| remaining.known).unwrap_or(0);
    let who = match members {
        0 => holder,
        1 => format!("1 member of {holder}"),
        count => format!("{count} members of {holder}"),
    };
    Some(Remainder {
        who,
        is_plural: members > 1,
        through: remaining.known.then(|| remaining.through.join("; ")),
    })
}

/// Names the sources of some access, as far as the caller may see them.
pub fn describe(
    request: &AuthenticatedRequest,
    holder: Subject,
    remaining: &RemainingAccess,
) -> dto::RemainingAccess {
    let policy = &request.policy;
    let sees_all = request.has_core_permission(CorePermission::AuditRead, Scope::Global);
    // What the members of a group keep would reveal who they are.
    let hides_members = matches!(holder, Subject::Group(id) if !sees_all && !request.reads_group(id));
    let to_group = |subject: Subject| match subject {
        _ if hides_members => None,
        Subject::User(_) if subject == holder => Some(String::new()),
        Subject::User(_) => Some(" to a member".to_owned()),
        Subject::Group(id) => {
            let group = policy.group(id).filter(|_| sees_all || request.reads_group(id));
            group.map(|it| format!(" to the group {}", it.name))
        }
    };
    let in_words = |source: &AccessSource| match *source {
        AccessSource::Grant(id) => {
            let grant = policy.grant(id).filter(|it| sees_all || can_see_grant(request, it))?;
            let scope = policy.scope_name(grant.scope);
            Some(format!("a grant of {} on {scope}{}", content_of(request, &grant), to_group(grant.subject)?))
        }
        AccessSource::Eligibility(id) => {
            let it = policy.eligibility(id).filter(|it| sees_all || eligible_access::can_see(request, it))?;
            let scope = policy.scope_name(it.scope);
            Some(format!(
                "an eligibility for {} on {scope}{}",
                policy.role_name(it.role),
                to_group(it.subject)?
            ))
        }
        AccessSource::Membership(_) => Some("a new membership of the same group".to_owned()),
    };
    let unnamed = |source: &AccessSource| match sees_all {
        true => format!("{source}, which has ended since"),
        false => "other access that you may not see".to_owned(),
    };
    let mut through: Vec<_> =
        remaining.sources.iter().map(|it| in_words(it).unwrap_or_else(|| unnamed(it))).collect();
    through.sort();
    through.dedup();
    dto::RemainingAccess {
        known: !through.is_empty(),
        through,
        members: remaining.members.filter(|_| !hides_members),
    }
}

fn content_of(request: &AuthenticatedRequest, grant: &GrantView<'_>) -> String {
    match &grant.content {
        ContentView::Role(role) => request.policy.role_name(*role),
        ContentView::Keys(keys) => keys.iter().map(|key| key.as_str()).collect::<Vec<_>>().join(", "),
    }
}
