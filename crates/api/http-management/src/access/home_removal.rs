//! Lists the ordinary deletions that remove a home. The caller sends them, because a home may be too large for one
//! command.

use charter_api_types::{self as dto, CeilingTerms, ChangeItem, GroupItem, ObjectItem, RoleItem};
use charter_commands::{
    Code,
    homes::{RemovalStep, removal_steps},
};
use charter_events::CorePermission;
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};

const STEPS_PER_REQUEST: usize = 500;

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
    let steps = removal_steps(policy, home);
    // Counted from the end, the last request is full. So the home's ceiling stays unless the home goes with it.
    let next = steps.rchunks(STEPS_PER_REQUEST).next_back().unwrap_or_default();
    let removal = dto::HomeRemoval {
        objects: steps.iter().filter(|step| matches!(step, RemovalStep::Object(_))).count() as u64,
        groups: steps.iter().filter(|step| matches!(step, RemovalStep::Group(_))).count() as u64,
        roles: steps.iter().filter(|step| matches!(step, RemovalStep::Role(_))).count() as u64,
        changes: next
            .iter()
            .map(|step| item(&request, step))
            .collect::<Option<_>>()
            .ok_or_else(Problem::internal)?,
        more: next.len() < steps.len(),
    };
    Ok(ApiResponse::ok(policy.version(), removal))
}

/// Names everything by id, because a key may have passed to a new object by the time that the item is sent.
fn item(request: &AuthenticatedRequest, step: &RemovalStep) -> Option<ChangeItem> {
    let policy = &request.policy;
    Some(match *step {
        RemovalStep::Role(id) => ChangeItem::removal(RoleItem::new(id.to_string())),
        RemovalStep::Group(id) => ChangeItem::removal(GroupItem::new(policy.group(id)?.slug.clone().into())),
        RemovalStep::Ceiling(id) => {
            let terms = policy.ceiling(id)?;
            let container = terms.scope.object()?;
            let scope = format!("{}:{container}", request.type_name(policy.type_of_object(container)?));
            ChangeItem::removal(CeilingTerms::new(terms.slug.clone(), scope))
        }
        RemovalStep::Object(id) => {
            let object_type = request.type_name(policy.type_of_object(id)?);
            ChangeItem::removal(ObjectItem::new(object_type, id.to_string().parse().ok()?))
        }
    })
}
