//! The list of customers.

use crate::views::{UserNames, role_ref};
use charter_api_types::{Customer, CustomerDetails};
use charter_events::{CorePermission, ObjectId, Scope, UserId};
use charter_http_core::{
    describe, filtered_page,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::Page;

pub(super) const INTEGRATION: Parameter = Parameter::text(
    "integration",
    "Only the customers of the integration with this name. This needs `core.module.read`",
);
pub(super) const DETAILS: Parameter = Parameter::flag(
    "details",
    "Whether to return `details`. This needs the permissions to read all users, groups, roles and decisions",
);

const NEEDED_FOR_DETAILS: [CorePermission; 4] = [
    CorePermission::UserRead,
    CorePermission::GroupRead,
    CorePermission::RoleRead,
    CorePermission::DecisionRead,
];
/// The most objects that are counted of one customer.
const OBJECTS_COUNTED_MAX: usize = 10_000;
/// The most users among whom the managers of one customer are looked for.
const MANAGERS_COUNTED_MAX: usize = 1_000;
/// The most managers and the most roles that are named of one customer.
const NAMED_MAX: usize = 3;

filtered_page!(CustomerPage of Customer as List_Customer);

/// Lists customers, oldest first.
///
/// An integration gets all of its customers or, if it acts for a user, those of which the user is a member. Other
/// callers get the customers on which they have `core.grant.read`.
#[describe(operation_id = "list_customers", tag = "objects",
    responses((status = 200, description = "One page of customers", body = CustomerPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<CustomerPage> {
    let page = request.page_from_query()?;
    let last: Option<ObjectId> = page.start.key.parse().ok();
    let policy = &request.policy;
    let wants_details = request.params.is_true(DETAILS)?;
    if wants_details
        && let Some(missing) = NEEDED_FOR_DETAILS.into_iter().find(|key| !request.reads_everywhere(*key))
    {
        return Err(Problem::forbidden(missing.as_str()));
    }
    let wanted = wanted_integration(&request)?;
    let homes = visible_homes(&request)?.into_iter().filter(|home| Some(*home) > last);
    let customers = homes
        .filter(|home| {
            let integration = policy.integration_of_object(*home);
            policy.members_of_customer(*home).is_some()
                && integration.is_some_and(|it| wanted.is_none_or(|name| it.name.as_str() == name))
        })
        .filter(|home| {
            request.is_for_user()
                || request.has_core_permission(CorePermission::GrantRead, Scope::Object(*home))
        });
    let (homes, next) = page.take_page_by_key(customers, ToString::to_string);
    let mut items: Vec<Customer> = homes.into_iter().filter_map(|home| customer(&request, home)).collect();
    if wants_details {
        for item in &mut items {
            item.details = details(&request, ObjectId::new(item.id)).await;
        }
    }
    let complete = request.reads_everywhere(CorePermission::GrantRead);
    Ok(ApiResponse::ok(policy.version(), CustomerPage { items, next, complete }))
}

/// A mistyped name must not read as an integration without customers.
fn wanted_integration(request: &AuthenticatedRequest) -> Result<Option<&str>, Problem> {
    let Some(name) = request.params.text(INTEGRATION) else { return Ok(None) };
    request.require(CorePermission::ModuleRead, Scope::Global)?;
    match request.policy.integration(name) {
        Some(_) => Ok(Some(name)),
        None => Err(Problem::no_such("integration", name).with_field(INTEGRATION.name)),
    }
}

/// Returns the homes among which the caller's customers are, in the order of their ids.
fn visible_homes(request: &AuthenticatedRequest) -> Result<Vec<ObjectId>, Problem> {
    let policy = &request.policy;
    if !request.caller.token_allows(CorePermission::GrantRead.key()) {
        return Err(Problem::token_too_narrow(CorePermission::GrantRead.as_str()));
    }
    if !request.is_for_user() {
        return Ok(policy.homes().collect());
    }
    let own_customer =
        |group| policy.home_of_group(group).filter(|home| policy.members_of_customer(*home) == Some(group));
    let mut homes: Vec<ObjectId> = policy.joined_groups_of(request.user).filter_map(own_customer).collect();
    homes.retain(|home| request.reaches(Scope::Object(*home)));
    homes.sort_unstable();
    Ok(homes)
}

fn customer(request: &AuthenticatedRequest, home: ObjectId) -> Option<Customer> {
    let container = request.policy.object(home)?;
    Some(Customer {
        id: home.as_uuid(),
        container_type: request.type_name(container.object_type).to_string(),
        external_id: request.external_id(&container),
        name: container.name.to_string(),
        keep_administrator: request.policy.keeps_administrator(home),
        details: None,
    })
}

async fn details(request: &AuthenticatedRequest, home: ObjectId) -> Option<CustomerDetails> {
    let policy = &request.policy;
    let members = policy.members_of_customer(home)?;
    let page = Page::first(MANAGERS_COUNTED_MAX);
    let allowed = policy.who_can(CorePermission::GrantManage.key(), Scope::Object(home), request.now, page);
    let managers: Vec<UserId> =
        allowed.users.iter().map(|it| it.user).filter(|user| policy.is_member(members, *user)).collect();
    let named: Vec<UserId> = managers.iter().copied().take(NAMED_MAX).collect();
    let names = UserNames::of(request, named.clone()).await;
    let object_count = policy.subtree(home).take(OBJECTS_COUNTED_MAX + 1).count();
    let roles = policy.roles_of_home(home).take(NAMED_MAX).filter_map(|id| policy.role(id));
    Some(CustomerDetails {
        created_at: policy.object(home)?.created_at,
        member_count: policy.group(members)?.member_count,
        object_count: object_count.min(OBJECTS_COUNTED_MAX),
        objects_complete: object_count <= OBJECTS_COUNTED_MAX,
        managers: named.into_iter().map(|user| names.user(user)).collect(),
        manager_count: managers.len(),
        managers_complete: allowed.next.is_none(),
        roles: roles.map(|role| role_ref(request, &role)).collect(),
        role_count: policy.roles_of_home(home).count(),
    })
}
