//! Many changes for one user at once: the access of a colleague, and the end of all access.

use super::copied_access::{Access, copy_of};
use super::users::{path_user, respond_with_user};
use charter_api_types as dto;
use charter_commands::{
    Code, CommandBatch, LockOut, OffboardUser,
    acceptance::is_acceptable,
    offboarding::{AccountEnd, Belongings},
};
use charter_events::{CorePermission, Scope, Subject, TokenId, UserId};
use charter_http::views::access::eligible_access;
use charter_http_core::{
    body::Body,
    config::DELETION_GRACE_MICROSECONDS,
    describe, lock_out,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::{self, UserNames},
};
use charter_policy::UserStatus;

const LISTED_OBJECTS_MAX: usize = 20;
const LISTED_ACCOUNTS_MAX: usize = 100;

/// Gives a user the groups and the grants of another.
///
/// The user keeps what they have. Ownership, eligibilities, and grants that answer an escalation or an access request
/// are not copied; denies and ends are. Each step needs its usual permissions, and all are made or none.
#[describe(operation_id = "copy_access", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body = dto::CopyAccessRequest,
    responses((status = 200, description = "What the user got", body = dto::CopiedAccess)))]
pub(crate) async fn copy_access(
    request: AuthenticatedRequest,
    body: Body<dto::CopyAccessRequest>,
) -> ApiResult<dto::CopiedAccess> {
    let user = path_user(&request, CorePermission::UserRead)?;
    let mut access = Access::of_colleague(&request, &body.value.from, "from", &[])?;
    let policy = &request.policy;
    access.groups.retain(|group| !policy.is_member(*group, user));
    access.grants.retain(|new| {
        !policy
            .grants_at_for(new.scope, Subject::User(user))
            .any(|old| copy_of(&old, UserId::UNKNOWN) == *new)
    });
    let copied = dto::CopiedAccess { groups: access.groups.len() as u64, grants: access.grants.len() as u64 };
    let commands = access.commands_for(user);
    if commands.is_empty() {
        let meta = request.begin_command(body.hash).await?;
        let receipt = request.app.control.acknowledge_unchanged(request.caller.clone(), meta).await?;
        return Ok(ApiResponse::ok(receipt.last, copied));
    }
    let receipt = request.submit(CommandBatch::of(commands), body.hash).await?;
    Ok(ApiResponse::ok(receipt.last, copied))
}

/// Lists what an offboarding would take from a user.
#[describe(operation_id = "user_belongings", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "What the user has", body = dto::Belongings)))]
pub(crate) async fn belongings(request: AuthenticatedRequest) -> ApiResult<dto::Belongings> {
    let user = path_user(&request, CorePermission::UserRead)?;
    let policy = &request.policy;
    let has = Belongings::of(policy, user, request.now);
    let may = |key| request.has_core_permission(key, Scope::Global);
    let objects = || has.objects.iter().filter_map(|id| policy.object(*id)).filter(|it| request.can_see(it));
    let grants = has.grants.iter().filter_map(|id| policy.grant(*id));
    let eligibilities = has.eligibilities.iter().filter_map(|id| policy.eligibility(*id));
    let groups =
        has.groups.iter().filter_map(|id| policy.group(*id)).map(|group| views::group_ref(&request, &group));
    let mut shown = dto::Belongings {
        owns_objects: !has.objects.is_empty(),
        object_count: objects().count() as u64,
        objects: objects()
            .take(LISTED_OBJECTS_MAX)
            .map(|object| views::object_ref(&request, &object))
            .collect(),
        groups: may(CorePermission::GroupRead).then(|| groups.collect()),
        grant_count: grants.filter(|grant| views::can_see_grant(&request, grant)).count() as u64,
        eligibility_count: eligibilities.filter(|it| eligible_access::can_see(&request, it)).count() as u64,
        token_count: None,
        issued_tokens: None,
        kept_accounts: None,
        kept_groups: Vec::new(),
        bootstrap_tokens: Vec::new(),
    };
    if may(CorePermission::GroupRead) {
        let bound = policy.joined_groups_of(user).filter(|group| policy.ceiling_keeps_members(*group));
        shown.kept_groups =
            bound.filter_map(|id| policy.group(id)).map(|group| views::group_ref(&request, &group)).collect();
    }
    if may(CorePermission::AgentRead) {
        let nodes = has.bootstrap_tokens.iter().filter_map(|id| policy.agent(*id));
        shown.bootstrap_tokens = nodes.map(|node| node.name.to_string()).collect();
    }
    shown.kept_accounts = Some(kept_accounts(&request, user, &has.kept_accounts).await);
    if may(CorePermission::UserEdit) {
        shown.token_count = Some(has.tokens.len() as u64);
        shown.issued_tokens = Some(issued_tokens(&request, &has.issued_tokens).await);
    }
    Ok(ApiResponse::ok(policy.version(), shown))
}

async fn kept_accounts(request: &AuthenticatedRequest, keeper: UserId, all: &[UserId]) -> dto::KeptAccounts {
    let can_be_accepted = |user: UserId| is_acceptable(&request.policy, keeper, user, request.now);
    let is_privileged = |user: UserId| request.policy.is_privileged(user, request.now);
    let privileged_count = all.iter().filter(|user| is_privileged(**user)).count() as u64;
    let mut listed = all.to_vec();
    listed.sort_by_cached_key(|user| (!is_privileged(*user), can_be_accepted(*user)));
    listed.truncate(LISTED_ACCOUNTS_MAX);
    let names = UserNames::of(request, listed.clone()).await;
    let to_response = |user| dto::KeptAccount {
        user: names.user(user),
        privileged: is_privileged(user),
        acceptable: can_be_accepted(user),
    };
    dto::KeptAccounts {
        count: all.len() as u64,
        privileged_count,
        acceptable_count: all.iter().filter(|user| can_be_accepted(**user)).count() as u64,
        items: listed.into_iter().map(to_response).collect(),
    }
}

async fn issued_tokens(request: &AuthenticatedRequest, ids: &[TokenId]) -> Vec<dto::IssuedToken> {
    let tokens: Vec<_> = ids.iter().filter_map(|id| request.policy.token(*id)).collect();
    let names = UserNames::of(request, tokens.iter().map(|token| token.user).collect::<Vec<_>>()).await;
    let to_response = |token: &charter_policy::TokenView<'_>| dto::IssuedToken {
        user: names.user(token.user),
        name: token.name.to_string(),
        expires_at: token.expires_at,
    };
    tokens.iter().map(to_response).collect()
}

/// Takes everything from a user who leaves.
///
/// One command revokes their tokens and those that they issued, withdraws their eligibilities, transfers their objects,
/// removes them from their groups, revokes their allows, and suspends or deletes the account. Each step needs its usual
/// permissions, and all are made or none. Their password, and the passwords and invitations that they made for others,
/// end as far as the caller may end them. `belongings` lists the accounts that they still keep. Memberships that a
/// ceiling binds stay.
///
/// If the offboarding is refused, the user is still suspended and removed from their groups, as far as the caller may.
/// The error says what was done.
#[describe(operation_id = "offboard_user", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body = dto::OffboardRequest,
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn offboard(
    request: AuthenticatedRequest,
    body: Body<dto::OffboardRequest>,
) -> ApiResult<dto::User> {
    let user = path_user(&request, CorePermission::UserRead)?;
    let dto::OffboardRequest { successor, delete, keep_issued_tokens } = body.value;
    let find = |name: String| {
        request.find_user(&name).ok_or_else(|| Problem::no_such("user", &name).with_field("successor"))
    };
    let view = request.policy.user(user).ok_or_else(Problem::not_found)?;
    let account = match (view.status, view.erase_at) {
        (UserStatus::Invited, _) => AccountEnd::WithdrawInvitation,
        (UserStatus::AwaitingDeletion, Some(erase_at)) => AccountEnd::Delete(erase_at),
        _ if delete => AccountEnd::Delete(request.now.saturating_add_micros(DELETION_GRACE_MICROSECONDS)),
        _ => AccountEnd::Suspend,
    };
    let offboarding =
        OffboardUser { user, successor: None, account, keeps_issued_tokens: keep_issued_tokens };
    let whole = async {
        let command = OffboardUser { successor: successor.map(find).transpose()?, ..offboarding.clone() };
        let meta = request.begin_command(body.hash).await?;
        request
            .app
            .control
            .accounts()
            .offboard(request.caller.clone(), command, meta)
            .await
            .map_err(Problem::from)
    };
    let refusal = match whole.await {
        Ok(receipt) => return respond_with_user(&request, receipt.last, user).await,
        Err(refusal) => refusal,
    };
    // Too many belongings take long to clean up, so the credentials don't wait for the next offboarding.
    let ends_credentials = refusal.code() == Code::LimitExceeded.as_str();
    let leaver = LockOut::Leaver { offboarding, ends_credentials };
    Err(lock_out::after_refusal(&request, refusal, leaver, body.hash).await.problem)
}
