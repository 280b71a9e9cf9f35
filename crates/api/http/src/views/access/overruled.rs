//! Says which denies a change overrules, as far as the caller may know them.

use crate::views::{self, can_see_grant};
use charter_api_types as dto;
use charter_control::SUMMARY_STEPS_MAX;
use charter_events::{GrantId, Subject};
use charter_http_core::{budget::run_part, request_context::AuthenticatedRequest};
use charter_policy::GrantView;
use std::{collections::BTreeSet, sync::Arc};

const NAMED_MAX: usize = 5;
pub const NOT_CHECKED: &str = "this may overrule a deny: it takes too much work to find that out";

/// Returns `None` if there are no denies. With `hides_users`, a user's own deny is only counted, because it would show
/// that the user is in a group.
pub async fn describe(
    request: &AuthenticatedRequest,
    ids: &[GrantId],
    hides_users: bool,
) -> Option<dto::OverruledDenies> {
    let all: Vec<GrantView<'_>> = ids.iter().filter_map(|id| request.policy.grant(*id)).collect();
    let count = Some(all.len()).filter(|count| *count > 0)?;
    let may_name = |deny: &GrantView<'_>| {
        can_see_grant(request, deny) && !(hides_users && matches!(deny.subject, Subject::User(_)))
    };
    let named: Vec<_> = all.into_iter().filter(may_name).take(NAMED_MAX).collect();
    let denies = views::grants(request, &named).await;
    let mut parts: Vec<String> = denies.iter().map(deny_in_words).collect();
    match (count - denies.len(), denies.len()) {
        (0, _) => {}
        (others, NAMED_MAX) => parts.push(format!("{others} more")),
        (1, _) => parts.push("a deny that you may not see".to_owned()),
        (others, _) => parts.push(format!("{others} denies that you may not see")),
    }
    let warning = format!("this overrules {}", parts.join(", and "));
    Some(dto::OverruledDenies { count: count as u64, denies, warning })
}

fn deny_in_words(deny: &dto::Grant) -> String {
    let group = deny.subject.group.as_ref().map(|group| group.name.as_str());
    let user = deny.subject.user.as_ref().and_then(|user| user.username.as_deref());
    let place = match &deny.scope {
        dto::ScopeRef::Object { object } => object.name.as_str(),
        dto::ScopeRef::Global => "the platform",
        dto::ScopeRef::Hidden => "an object that you may not see",
    };
    format!("the deny for {} on {place}", group.or(user).unwrap_or("a user"))
}

/// Returns the denies that new grants overrule together; `None` if that is not known. Other ids are passed over.
pub async fn by_grants(after: &AuthenticatedRequest, issued: &[GrantId]) -> Option<Vec<GrantId>> {
    let select = |after: AuthenticatedRequest| {
        let issued: BTreeSet<GrantId> = issued.iter().copied().collect();
        async move { issued.into_iter().filter(|id| after.policy.may_overrule_deny(*id)).collect::<Vec<_>>() }
    };
    // The command has been made, so a search that is too costly must not fail its response.
    let Ok(suspects) = run_part(after, select).await else { return None };
    if suspects.is_empty() {
        return Some(Vec::new());
    }
    let policy = Arc::clone(&after.policy);
    let now = after.now;
    let compare = move || policy.denies_overruled_by(&suspects, now, SUMMARY_STEPS_MAX);
    let mut denies = match after.app.control.run_comparison(after.share, compare).await {
        Ok(denies_within_limit) => denies_within_limit?,
        Err(error) => {
            tracing::debug!(?error, "the denies that new grants overrule are not known");
            return None;
        }
    };
    denies.retain(|deny| !issued.contains(deny));
    Some(denies)
}

/// Returns the warning for the response to a command that has issued these grants.
pub async fn warning(after: &AuthenticatedRequest, issued: &[GrantId]) -> Option<String> {
    let Some(denies) = by_grants(after, issued).await else { return Some(NOT_CHECKED.to_owned()) };
    if denies.is_empty() {
        return None;
    }
    let is_to_unread_group = |id: &GrantId| {
        after
            .policy
            .grant(*id)
            .is_some_and(|it| matches!(it.subject, Subject::Group(group) if !after.reads_group(group)))
    };
    let hides_users = issued.iter().any(is_to_unread_group);
    let in_words = |after| {
        let denies = denies.clone();
        async move { describe(&after, &denies, hides_users).await.map(|it| it.warning) }
    };
    run_part(after, in_words).await.unwrap_or_else(|_| Some("this overrules a deny".to_owned()))
}
