//! Lists the ordinary deletions that remove a home. The caller sends them, because no command deletes a whole tree.

use charter_api_types as dto;
use charter_commands::Code;
use charter_events::{CeilingId, CorePermission, GroupId, ObjectId, RoleId, Scope};
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use charter_policy::Policy;
use serde_json::{Value, json};
use std::cmp::Reverse;

const STEPS_PER_REQUEST: usize = 500;

enum Step {
    Role(RoleId),
    Group(GroupId),
    Ceiling(CeilingId),
    Object(ObjectId),
}

/// Counts what a home holds, and returns the next deletions. It changes nothing.
///
/// The ceilings of a folder come last, when the folder is empty. The caller is an integration, or may read all grants,
/// groups and roles everywhere.
#[describe(operation_id = "plan_home_removal", tag = "objects",
    params(("id" = String, Path, description = "The id or external id of the folder, or a container as `type:id`")),
    responses((status = 200, description = "The counts, and the next items", body = dto::HomeRemoval)))]
pub(crate) async fn plan(request: AuthenticatedRequest) -> ApiResult<dto::HomeRemoval> {
    let needed = [CorePermission::GrantRead, CorePermission::GroupRead, CorePermission::RoleRead];
    if let Some(missing) = needed.into_iter().find(|key| !request.reads_everywhere(*key)) {
        return Err(Problem::forbidden(missing.as_str()));
    }
    let policy = &request.policy;
    let home =
        request.container(request.path_param("id"), &RequiredPermission::Core(CorePermission::GrantRead))?.id;
    if !policy.is_home(home) {
        return Err(Problem::new(Code::InvalidState, "this folder is not a home"));
    }
    let mut deepest_first: Vec<ObjectId> = policy.subtree(home).chain([home]).collect();
    deepest_first.sort_by_cached_key(|object| Reverse(policy.depth(*object)));
    let steps: Vec<Step> = deepest_first.iter().flat_map(|object| steps_of(policy, *object)).collect();
    // Counted from the end, the last request is full. So the home's ceiling stays unless the home goes with it.
    let next = steps.rchunks(STEPS_PER_REQUEST).next_back().unwrap_or_default();
    let removal = dto::HomeRemoval {
        objects: deepest_first.len() as u64,
        groups: steps.iter().filter(|step| matches!(step, Step::Group(_))).count() as u64,
        roles: steps.iter().filter(|step| matches!(step, Step::Role(_))).count() as u64,
        changes: next
            .iter()
            .map(|step| item(&request, step))
            .collect::<Option<_>>()
            .ok_or_else(Problem::internal)?,
        more: next.len() < steps.len(),
    };
    Ok(ApiResponse::ok(policy.version(), removal))
}

fn steps_of(policy: &Policy, object: ObjectId) -> Vec<Step> {
    let home = policy.is_home(object).then_some(object);
    let is_in_ceiling = |group: &GroupId| {
        policy.ceilings_binding(*group).chain(policy.ceilings_excepting(*group)).next().is_some()
    };
    let groups = home.into_iter().flat_map(|home| policy.groups_of_home(home));
    let (in_ceilings, others): (Vec<GroupId>, Vec<GroupId>) = groups.partition(is_in_ceiling);

    let mut steps: Vec<Step> =
        home.into_iter().flat_map(|home| policy.roles_of_home(home)).map(Step::Role).collect();
    steps.extend(others.into_iter().map(Step::Group));
    steps.extend(policy.ceilings_at(Scope::Object(object)).map(|terms| Step::Ceiling(terms.ceiling)));
    steps.extend(in_ceilings.into_iter().map(Step::Group));
    steps.push(Step::Object(object));
    steps
}

/// Names everything by id, because a key may have passed to a new object by the time that the item is sent.
fn item(request: &AuthenticatedRequest, step: &Step) -> Option<Value> {
    let policy = &request.policy;
    Some(match *step {
        Step::Role(id) => json!({"role": {"slug": id}, "remove": true}),
        Step::Group(id) => json!({"group": {"slug": policy.group(id)?.slug}, "remove": true}),
        Step::Ceiling(id) => {
            let terms = policy.ceiling(id)?;
            let container = terms.scope.object()?;
            let scope = format!("{}:{container}", request.type_name(policy.type_of_object(container)?));
            json!({"ceiling": {"slug": terms.slug, "scope": scope}, "remove": true})
        }
        Step::Object(id) => {
            let object_type = request.type_name(policy.type_of_object(id)?);
            json!({"object": {"type": object_type, "external_id": id}, "remove": true})
        }
    })
}
