//! Finds the shares that an application would not honour. An application gets a no for every user whom it does not
//! serve, although Charter's own answer for that user is yes.

use crate::views::{UserNames, as_user, subject_ref};
use charter_api_types as dto;
use charter_events::{
    CorePermission, Effect, GrantId, GroupId, PermissionKey, Scope, Subject, UserId, UserKind,
    suggested_command,
};
use charter_http_core::{budget::run_part, request_context::AuthenticatedRequest};
use charter_policy::{ContentView, GrantView, Integration, Policy};
use std::collections::HashSet;

/// How many members of a group are examined. A larger group counts as not served, unless all people are served.
const MEMBERS_CHECKED_MAX: usize = 1_000;
/// The most warnings in the response to many changes.
const LISTED_MAX: usize = 5;

/// A user or a group that is given permissions of an application which does not serve them.
#[derive(Debug, serde::Serialize, utoipa::ToSchema)]
pub struct UnservedSubject {
    /// The name of the application.
    application: String,
    /// The user or the group.
    subject: dto::SubjectRef,
    /// A group that the application could act for, so that it serves the subject. Absent if no group is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    cure: Option<dto::GroupRef>,
    /// The same in a sentence, which is also among the `warnings`.
    pub warning: String,
}

/// Returns each subject of these grants that an application does not serve, once. Other ids are passed over.
pub async fn among(request: &AuthenticatedRequest, ids: &[GrantId]) -> Vec<UnservedSubject> {
    // An application can only name the subjects that it serves.
    if request.integration().is_some() {
        return Vec::new();
    }
    let policy = &request.policy;
    let mut found: Vec<(&Integration, Subject)> = Vec::new();
    let mut examined = HashSet::new();
    for grant in ids.iter().filter_map(|id| policy.grant(*id)) {
        let Some(application) = application_of(policy, &grant) else { continue };
        if examined.insert((application.service, grant.subject))
            && !serves(request, application, grant.subject)
        {
            found.push((application, grant.subject));
        }
    }
    if found.is_empty() {
        return Vec::new();
    }
    let users: Vec<UserId> = found.iter().filter_map(|(_, subject)| as_user(*subject)).collect();
    let names = UserNames::of(request, users).await;
    found.into_iter().map(|(application, subject)| describe(request, application, subject, &names)).collect()
}

/// Returns the warning for an explanation in which a grant gives a user a permission.
pub(crate) async fn for_allowed_user(
    request: &AuthenticatedRequest,
    user: UserId,
    permission: &PermissionKey,
) -> Option<String> {
    let application = request.policy.integration(permission.namespace())?;
    let subject = Subject::User(user);
    if request.integration().is_some() || serves(request, application, subject) {
        return None;
    }
    Some(describe(request, application, subject, &UserNames::of(request, [user]).await).warning)
}

/// Returns the warnings for a command that makes many changes.
pub(crate) async fn warnings(after: &AuthenticatedRequest, issued: &[GrantId]) -> Vec<String> {
    if after.integration().is_some() || !after.policy.has_integrations() {
        return Vec::new();
    }
    let find = |after: AuthenticatedRequest| {
        let issued = issued.to_vec();
        async move { among(&after, &issued).await }
    };
    let Ok(found) = run_part(after, find).await else {
        return vec![
            "it takes too much work to find out whether the applications serve these users".to_owned(),
        ];
    };
    let count = found.len();
    let mut warnings: Vec<String> = found.into_iter().take(LISTED_MAX).map(|it| it.warning).collect();
    if count > LISTED_MAX {
        warnings.push(format!("in all, {count} of these users and groups are not served"));
    }
    warnings
}

/// Returns the application whose permissions an allow gives. Outside of an application's folder, only its own roles and
/// keys count, so that the grant of an administrator's wildcard has no warning.
fn application_of<'a>(policy: &'a Policy, grant: &GrantView<'_>) -> Option<&'a Integration> {
    if grant.effect != Effect::Allow || grant.is_owner_grant || !policy.has_integrations() {
        return None;
    }
    let around = policy.integration_of_scope(grant.scope);
    match &grant.content {
        ContentView::Keys(keys) => {
            let mut namespaces = keys.iter().filter_map(|key| key.as_str().split('.').next());
            namespaces.find_map(|namespace| policy.integration(namespace))
        }
        ContentView::Role(id) => {
            let application = around.or_else(|| policy.integration_of_role(*id))?;
            let role = policy.role(*id)?;
            let mut own_keys = policy.permissions_in(&application.name);
            own_keys
                .any(|known| role.permissions.iter().any(|item| item.matches(known.key)))
                .then_some(application)
        }
    }
}

fn serves(request: &AuthenticatedRequest, application: &Integration, subject: Subject) -> bool {
    let policy = &request.policy;
    let serves_people = application.acts_for.contains(&GroupId::ALL_PEOPLE);
    // An invited or suspended person counts too, because they are among all people once their account is active.
    let serves_user = |user: UserId| {
        user == application.service
            || policy.may_act_for(application, user)
            || (serves_people && is_person_of_company(policy, user))
    };
    let group = match subject {
        Subject::User(user) => return serves_user(user),
        Subject::Group(_) if policy.is_known_to(application, subject) => return true,
        Subject::Group(group) => group,
    };
    // Don't examine the members for a caller who may not read them, because the warning would reveal something of them.
    if !request.reads_group(group) {
        return serves_people;
    }
    let members: Vec<UserId> = policy.members(group).take(MEMBERS_CHECKED_MAX + 1).collect();
    let are_all_known = (1..=MEMBERS_CHECKED_MAX).contains(&members.len());
    members.into_iter().all(serves_user) && (are_all_known || serves_people)
}

fn is_person_of_company(policy: &Policy, user: UserId) -> bool {
    policy.user(user).is_some_and(|account| account.kind == UserKind::Person)
        && policy.built_in_group_open_to(user) == GroupId::ALL_PEOPLE
}

/// Returns the group that the application would have to act for: a group of the company itself, or else all people.
fn cure(policy: &Policy, subject: Subject) -> Option<GroupId> {
    match subject {
        Subject::User(user) => is_person_of_company(policy, user).then_some(GroupId::ALL_PEOPLE),
        Subject::Group(group) if policy.integration_of_group(group).is_some() => None,
        Subject::Group(group) if policy.home_of_group(group).is_some() => Some(GroupId::ALL_PEOPLE),
        Subject::Group(group) => Some(group),
    }
}

fn describe(
    request: &AuthenticatedRequest,
    application: &Integration,
    subject: Subject,
    names: &UserNames,
) -> UnservedSubject {
    let policy = &request.policy;
    let shown = subject_ref(request, subject, names);
    let name = &application.name;
    let problem = match subject {
        Subject::User(_) => {
            let username = shown.user.as_ref().and_then(|user| user.username.as_deref());
            let user = username.map_or_else(|| "this user".to_owned(), |username| format!("`{username}`"));
            format!(
                "the application `{name}` does not serve {user}, so its checks get a no despite this grant"
            )
        }
        Subject::Group(_) => {
            let group =
                shown.group.as_ref().map_or_else(|| "this group".to_owned(), |it| format!("\"{}\"", it.name));
            format!(
                "the application `{name}` does not serve {group}, so its checks of the members may get a no"
            )
        }
    };
    // The command replaces the application's groups, so it names them all, and only to callers who may read them.
    let reads_application = request.has_core_permission(CorePermission::ModuleRead, Scope::Global);
    let cure =
        cure(policy, subject).filter(|group| reads_application && !application.acts_for.contains(group));
    let cure = cure.and_then(|group| subject_ref(request, Subject::Group(group), names).group);
    let advice = match &cure {
        Some(cure) => {
            let present = application.acts_for.iter().filter_map(|group| policy.group(*group));
            let slugs = present.map(|group| group.reference).chain([cure.slug.as_str()]);
            let options: String = slugs.map(|slug| suggested_command!(" --acts-for {}", slug)).collect();
            let command = suggested_command!("charter application edit {}", name);
            format!("to change that, run `{command}{options}`")
        }
        None => "an administrator can change whom it serves".to_owned(),
    };
    UnservedSubject {
        application: name.to_string(),
        subject: shown,
        cure,
        warning: format!("{problem}; {advice}"),
    }
}
