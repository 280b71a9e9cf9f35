//! Makes the refused changes of a directory visible: in the server's log, in a metric, and as findings. A provider
//! shows its errors only in its own console, where Charter's administrators rarely look.

use crate::group::exact_id;
use axum::http::StatusCode;
use charter_events::{CorePermission, Effect, GroupId, Scope, Subject, UserId};
use charter_http_core::{
    directory_refusals::{self, DirectoryRefusal, Target, log_failure},
    problem::Problem,
    request_context::{AuthenticatedRequest, RequestContext},
};
use charter_policy::{AccessControl, Caller};

/// A caller without any of these permissions is no directory, and must not be able to create findings.
const DIRECTORY_PERMISSIONS: [CorePermission; 4] = [
    CorePermission::UserCreate,
    CorePermission::UserEdit,
    CorePermission::UserDelete,
    CorePermission::GroupManage,
];

/// These answers belong to an ordinary synchronization, and the directory reacts to them itself.
const ORDINARY_STATUSES: [StatusCode; 3] =
    [StatusCode::NOT_FOUND, StatusCode::PRECONDITION_FAILED, StatusCode::TOO_MANY_REQUESTS];

/// Notes how a request that changes something has ended, also if the gate of its route has refused it.
pub async fn note_outcome(request: &RequestContext, sender: UserId, problem: Option<Problem>) {
    let Some(problem) = problem else {
        if let Some(target) = target(request, sender) {
            log_failure(directory_refusals::forget(request, sender, target).await);
        }
        return;
    };
    let status = problem.status();
    if !status.is_client_error() || ORDINARY_STATUSES.contains(&status) || !is_directory(request, sender) {
        return;
    }
    let target = target(request, sender);
    let route = request.route;
    tracing::warn!(
        directory = %sender,
        method = route.method,
        route = route.path,
        about = ?target,
        code = problem.code(),
        "a directory's request was refused: see `charter audit findings leavers`"
    );
    directory_refusals::count();
    // A deletion that the gate refuses reaches no handler, so its leaver is noted here.
    let is_active = |user| request.app.control.policy().user(user).is_some_and(|user| user.is_active());
    let leavers = match target {
        Some(Target::User(user)) if route.method == "DELETE" && is_active(user) => vec![user],
        _ => Vec::new(),
    };
    store(request, sender, &problem, leavers).await;
}

pub(crate) async fn store(request: &RequestContext, sender: UserId, problem: &Problem, leavers: Vec<UserId>) {
    let Some(target) = target(request, sender) else { return };
    let refusal = DirectoryRefusal { leavers, ..DirectoryRefusal::new(request, sender, target, problem) };
    log_failure(refusal.store(request).await);
}

/// Records the users whom a refused request would have added to a group with a ceiling or a deny. They keep the access
/// that the group is meant to limit.
pub(crate) async fn store_joiners(
    request: &AuthenticatedRequest,
    group: GroupId,
    problem: &Problem,
    mut joiners: Vec<UserId>,
) {
    let policy = &request.policy;
    joiners.retain(|user| !policy.is_member(group, *user));
    let limits_members = || {
        let mut grants = policy.grants_of(Subject::Group(group));
        policy.is_bound_by_ceiling(group)
            || grants.any(|it| it.effect == Effect::Deny && !it.has_ended(request.now))
    };
    let is_refusal = problem.status().is_client_error() && !ORDINARY_STATUSES.contains(&problem.status());
    if is_refusal && request.preview.is_none() && !joiners.is_empty() && limits_members() {
        let refusal = DirectoryRefusal::new(request, request.user, Target::Group(group), problem);
        log_failure(DirectoryRefusal { joiners, ..refusal }.store(request).await);
    }
}

fn is_directory(request: &RequestContext, sender: UserId) -> bool {
    let caller = Caller::of(sender);
    let policy = request.policy.at(request.now);
    DIRECTORY_PERMISSIONS
        .iter()
        .any(|permission| policy.require(&caller, permission.key(), Scope::Global).is_ok())
}

fn target(request: &RequestContext, sender: UserId) -> Option<Target> {
    let Some(id) = request.find_path_param("id") else { return Some(Target::CreationBy(sender)) };
    let id = exact_id(id)?;
    let is_user = request.route.path.starts_with("/scim/v2/Users");
    let target = if is_user { Target::User(UserId::new(id)) } else { Target::Group(GroupId::new(id)) };
    target.exists(&request.policy).then_some(target)
}
