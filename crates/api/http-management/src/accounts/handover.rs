//! Takes an account from the other users who have opened it, by a handover or by accepting it.

use super::users::{path_user, respond_with_user};
use charter_api_types as dto;
use charter_commands::{
    AcceptAccounts, Code, Refusal,
    acceptance::{ACCEPTED_ACCOUNTS_MAX, is_acceptable},
};
use charter_control::{SecretText, WaysIn};
use charter_events::{CorePermission, Scope, UserId};
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::{self, UserNames},
};
use std::collections::BTreeSet;

/// Hands an account over, so that only the caller remains its keeper.
///
/// The account's password, tokens, second factors, sessions, links, escalations and names in clusters end. Afterwards
/// it has only the address, the identity and the password of the request. The caller has to be a permanent
/// administrator, or have `core.user.vouch` and all permissions of the user.
#[describe(operation_id = "hand_over_user", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body = dto::HandoverRequest,
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn hand_over(
    request: AuthenticatedRequest,
    body: Body<dto::HandoverRequest>,
) -> ApiResult<dto::User> {
    let user = path_user(&request, CorePermission::UserEdit)?;
    let dto::HandoverRequest { email, identity, password } = body.value;
    let password = password.map(|password| SecretText::new(password.into_inner()));
    let ways = WaysIn { email, identity: identity.map(Into::into), password };
    let meta = request.begin_command(body.hash).await?;
    let receipt = request.app.control.accounts().hand_over(request.caller.clone(), user, ways, meta).await?;
    respond_with_user(&request, receipt.last, user).await
}

/// Lists the accounts that can be accepted from a former administrator.
///
/// The former administrator only created or invited these accounts, and made no password, link or token for them that
/// still works. The list is empty while the user is trusted.
#[describe(operation_id = "acceptable_accounts", tag = "users",
    params(("id" = String, Path, description = "The former administrator's id, username or external id")),
    responses((status = 200, description = "The accounts", body = dto::AcceptableAccounts)))]
pub(crate) async fn acceptable_accounts(request: AuthenticatedRequest) -> ApiResult<dto::AcceptableAccounts> {
    let keeper = path_user(&request, CorePermission::UserRead)?;
    let policy = &request.policy;
    policy.user(keeper).ok_or_else(Problem::not_found)?;
    let all = policy.users().map(|user| user.id);
    let mut accounts: Vec<UserId> =
        all.filter(|user| is_acceptable(policy, keeper, *user, request.now)).collect();
    let count = accounts.len() as u64;
    accounts.sort_by_cached_key(|user| !policy.is_privileged(*user, request.now));
    accounts.truncate(ACCEPTED_ACCOUNTS_MAX);
    let names = UserNames::of(&request, accounts.clone()).await;
    let users = accounts.into_iter().filter_map(|user| policy.user(user));
    let items = users.map(|user| views::user(&request, &user, &names)).collect();
    Ok(ApiResponse::ok(policy.version(), dto::AcceptableAccounts { count, items }))
}

/// Accepts accounts from a former administrator, so that the caller replaces them as the keeper.
///
/// No credential ends, and the caller's own account may be listed. All accounts are accepted or none: 409
/// `invalid_state` if the former administrator keeps an account that can't be accepted. The caller has to be a
/// permanent administrator, or have `core.user.vouch` and `core.user.read`.
#[describe(operation_id = "accept_accounts", tag = "users",
    params(("id" = String, Path, description = "The former administrator's id, username or external id")),
    request_body(content = dto::AcceptAccountsRequest, example = json!({"accounts": ["olga"]})),
    responses((status = 200, description = "What is left to hand over", body = dto::AcceptedAccounts)))]
pub(crate) async fn accept_accounts(
    request: AuthenticatedRequest,
    body: Body<dto::AcceptAccountsRequest>,
) -> ApiResult<dto::AcceptedAccounts> {
    let keeper = path_user(&request, CorePermission::UserEdit)?;
    request.require(CorePermission::UserRead, Scope::Global)?;
    if body.value.accounts.len() > ACCEPTED_ACCOUNTS_MAX {
        let detail = format!("at most {ACCEPTED_ACCOUNTS_MAX} accounts at once");
        return Err(Refusal::for_field(Code::LimitExceeded, "accounts", detail).into());
    }
    let mut accounts = BTreeSet::new();
    for name in &body.value.accounts {
        accounts.insert(
            request.find_user(name).ok_or_else(|| Problem::no_such("user", name).with_field("accounts"))?,
        );
    }
    let accepted = accounts.len() as u64;
    let command = AcceptAccounts { keeper, accounts: accounts.into_iter().collect() };
    let receipt = request.submit(command, body.hash).await?;

    let after = request.after_version(receipt.last).await?;
    let kept: Vec<UserId> = after.policy.accounts_kept_by(keeper, after.now).collect();
    let privileged = kept.iter().filter(|user| after.policy.is_privileged(**user, after.now));
    let result = dto::AcceptedAccounts {
        accepted,
        still_kept: kept.len() as u64,
        still_kept_privileged: privileged.count() as u64,
    };
    Ok(ApiResponse::ok(receipt.last, result))
}
