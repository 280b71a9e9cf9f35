//! The route that deletes a user, and settles the tokens that they issued.

use super::users::{path_user, respond_with_user};
use charter_api_types as dto;
use charter_commands::{
    Code, Command, CommandBatch, KeepToken, LockOut, RevokeToken, ScheduleDeletion, offboarding::Belongings,
};
use charter_control::Receipt;
use charter_events::{CorePermission, Scope, Timestamp, TokenId, UserId};
use charter_http_core::{
    body::Body, config::DELETION_GRACE_MICROSECONDS, describe, lock_out, problem::Problem,
    request_context::AuthenticatedRequest, response::ApiResult,
};
use charter_policy::UserStatus;

/// Suspends an account and schedules its deletion.
///
/// Until the account is erased, it can be restored. If the user issued API tokens for services, the request has to say
/// whether these are kept. Otherwise the user is only suspended.
///
/// If the installation keeps the names of deleted users, an erasure within the usual 30 days keeps none. For an account
/// that is already deleted, a permanent administrator's request with `erase_at` erases the kept names.
#[describe(operation_id = "schedule_user_deletion", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body = dto::ScheduleDeletionRequest,
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn schedule_deletion(
    request: AuthenticatedRequest,
    body: Body<dto::ScheduleDeletionRequest>,
) -> ApiResult<dto::User> {
    let user = path_user(&request, CorePermission::UserDelete)?;
    if body.value.erase_at.is_some_and(|erase_at| erases_kept_names(&request, user, erase_at)) {
        let control = &request.app.control;
        let meta = request.begin_command(body.hash).await?;
        let receipt = control.acknowledge_unchanged(request.caller.clone(), meta).await?;
        if request.preview.is_none() {
            control.accounts().erase_kept_names(user).await?;
            tracing::info!(%user, by = %request.user, "the kept names of a deleted user were erased");
        }
        return respond_with_user(&request, receipt.last, user).await;
    }
    let erase_at =
        body.value.erase_at.unwrap_or_else(|| request.now.saturating_add_micros(DELETION_GRACE_MICROSECONDS));
    let deletion = ScheduleDeletion { user, erase_at };
    let tokens = undecided_tokens(&request, user);
    let receipt = if tokens.is_empty() {
        request.submit(deletion, body.hash).await?
    } else {
        delete_issuer(&request, deletion, tokens, &body).await?
    };
    respond_with_user(&request, receipt.last, user).await
}

/// Returns the tokens whose fate the caller has to choose. A caller who can't suspend the user or end the tokens is not
/// asked, so that the deletion still takes the user's access away. The tokens then end after 30 days.
fn undecided_tokens(request: &AuthenticatedRequest, user: UserId) -> Vec<TokenId> {
    let policy = &request.policy;
    let may = |permission| request.has_core_permission(permission, Scope::Global);
    let is_new_deletion =
        policy.user(user).is_some_and(|account| account.erase_at.is_none() && account.profile.is_some());
    if !is_new_deletion || !may(CorePermission::UserSuspend) || !may(CorePermission::UserEdit) {
        return Vec::new();
    }
    let mut tokens = Belongings::of(policy, user, request.now).issued_tokens;
    tokens.retain(|token| policy.token(*token).is_some_and(|token| !token.is_kept));
    tokens
}

/// Deletes a user and keeps or revokes the tokens that they issued. After a refusal, the user is suspended.
async fn delete_issuer(
    request: &AuthenticatedRequest,
    deletion: ScheduleDeletion,
    tokens: Vec<TokenId>,
    body: &Body<dto::ScheduleDeletionRequest>,
) -> Result<Receipt, Problem> {
    let user = deletion.user;
    let refusal = match body.value.keep_issued_tokens {
        Some(keeps) => {
            let settle =
                |token| if keeps { KeepToken { token }.into() } else { RevokeToken { token }.into() };
            let commands = [Command::from(deletion)].into_iter().chain(tokens.into_iter().map(settle));
            match request.submit(CommandBatch::of(commands), body.hash).await {
                Ok(receipt) => return Ok(receipt),
                Err(refusal) => refusal,
            }
        }
        None => {
            let detail = "the user issued API tokens for services, and may still know them: choose whether these \
                          tokens are revoked or kept";
            Problem::new(Code::InUse, detail).with_field("keep_issued_tokens")
        }
    };
    Err(lock_out::after_refusal(request, refusal, LockOut::Account(user), body.hash).await.problem)
}

/// A request that repeats the scheduled time is a retry, and erases nothing.
fn erases_kept_names(request: &AuthenticatedRequest, user: UserId, erase_at: Timestamp) -> bool {
    let is_deleted = request.policy.user(user).is_some_and(|account| {
        account.status == UserStatus::Erased || account.erase_at.is_some_and(|time| time != erase_at)
    });
    is_deleted
        && request.app.control.accounts().keeps_names()
        && request.integration().is_none()
        && request.policy.permanent_administrators(request.now).contains(&request.user)
}
