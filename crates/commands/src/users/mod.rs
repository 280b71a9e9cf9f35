//! Users and their lifecycle. Each command has its own file.

mod accept_invitation;
mod cancel_deletion;
mod edit;
mod erase;
mod invite;
mod keys_first;
mod reactivate;
mod register;
mod renew_invitation;
mod schedule_deletion;
mod suspend;
mod withdraw_invitation;

pub use accept_invitation::AcceptInvitation;
pub use cancel_deletion::CancelDeletion;
pub use edit::EditUser;
pub use erase::EraseUser;
pub use invite::InviteUser;
pub(crate) use keys_first::{has_released_names, with_released_names};
pub use reactivate::{ReactivateUser, suspended_by_another};
pub use register::RegisterUser;
pub use renew_invitation::RenewInvitation;
pub use schedule_deletion::ScheduleDeletion;
pub(crate) use schedule_deletion::require_owns_nothing;
pub use suspend::SuspendUser;
pub use withdraw_invitation::WithdrawInvitation;

use crate::{
    Context, Guard,
    authorize::{has_global, require_global},
    delegation::require_administrator,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, SealedProfile, UserId, UserKind, users::SEALED_BYTES_MAX};
use charter_policy::{Policy, RequiredDuration, UserStatus, UserView};

/// Returns the user, even if erased.
pub(crate) fn find_user(policy: &Policy, user: UserId) -> Result<UserView<'_>, Refusal> {
    policy.user(user).ok_or_else(|| Refusal::not_found("user"))
}

/// Returns the user, unless erased.
pub(crate) fn find_existing_user(policy: &Policy, user: UserId) -> Result<UserView<'_>, Refusal> {
    let known = find_user(policy, user)?;
    if known.status == UserStatus::Erased {
        return Err(invalid_state(&known));
    }
    Ok(known)
}

pub(crate) fn invalid_state(user: &UserView<'_>) -> Refusal {
    let detail = match user.status {
        UserStatus::Active => "this user is already active",
        UserStatus::Invited => "this user has not accepted their invitation yet",
        UserStatus::Suspended => "this user is suspended",
        UserStatus::AwaitingDeletion => "this user awaits deletion: restore them first",
        UserStatus::Erased => "this user was deleted",
    };
    Refusal::for_field(Code::InvalidState, "user", detail)
}

/// Requires an id that was never used for a user.
pub(crate) fn require_new_user(policy: &Policy, user: UserId) -> Result<(), Refusal> {
    match policy.user(user) {
        Some(_) => Err(Refusal::for_field(Code::NameTaken, "user", "another user has this id")),
        None => Ok(()),
    }
}

/// Requires names that no other user has. Usernames, login names and external ids must differ from each other.
pub(crate) fn require_names_free(
    policy: &Policy,
    ctx: &Context<'_>,
    user: UserId,
    profile: &SealedProfile,
) -> Result<(), Refusal> {
    require_names_free_but_for(policy, ctx, user, profile, None)
}

/// Like [`require_names_free`], when another user gives up their name in the same command.
fn require_names_free_but_for(
    policy: &Policy,
    ctx: &Context<'_>,
    user: UserId,
    profile: &SealedProfile,
    yielding_user: Option<UserId>,
) -> Result<(), Refusal> {
    if profile.sealed.as_bytes().len() > SEALED_BYTES_MAX {
        return Err(Refusal::limit("profile", "bytes of names", SEALED_BYTES_MAX));
    }
    let names = [
        ("username", Some(profile.username)),
        ("login_name", profile.login_name),
        ("external_id", profile.external_id),
        ("identity", profile.identity),
    ];
    for (field, tag) in names {
        let Some(tag) = tag else { continue };
        if yielding_user.is_some() && Some(tag) == profile.external_id {
            continue;
        }
        ctx.guard(Guard::NamesUnique, || match policy.user_by_tag(&tag) {
            Some(other) if other != user => {
                Err(Refusal::for_field(Code::NameTaken, field, name_taken_detail(policy, ctx, field, other)))
            }
            _ => Ok(()),
        })?;
    }
    Ok(())
}

/// Callers who may read users also learn that a deleted account still has the name, and until when.
fn name_taken_detail(policy: &Policy, ctx: &Context<'_>, field: &str, other: UserId) -> String {
    let taken = if field == "identity" {
        "another user is already linked to this identity"
    } else {
        "another user already has this name"
    };
    let erase_at = policy.user(other).and_then(|user| user.erase_at);
    match erase_at.filter(|_| has_global(policy, ctx, CorePermission::UserRead)) {
        Some(time) => format!("{taken}, and awaits deletion until {time}: restore that user instead"),
        None => taken.to_owned(),
    }
}

/// Requires that only a person begins with an identity at a provider. A service is linked later, by an edit.
fn require_identity_fits(kind: UserKind, profile: &SealedProfile) -> Result<(), Refusal> {
    if kind == UserKind::Service && profile.identity.is_some() {
        return Err(Refusal::for_field(
            Code::InvalidCredential,
            "identity",
            "a new service can't have an identity at a provider: link the service afterwards",
        ));
    }
    Ok(())
}

/// Requires that only persons have a password.
fn require_password_fits(kind: UserKind, has_password: bool) -> Result<(), Refusal> {
    if has_password && kind == UserKind::Service {
        return Err(Refusal::for_field(
            Code::InvalidCredential,
            "password",
            "a service can't have a password: issue a token for it",
        ));
    }
    Ok(())
}

/// Requires an administrator, or the user's own directory, to suspend a user who has or will have an administrator's
/// grant. An eligibility does not protect an account, because every directory must be able to stop a leaver who could
/// still make themselves administrator.
pub(crate) fn require_may_suspend(policy: &Policy, ctx: &Context<'_>, user: UserId) -> Result<(), Refusal> {
    require_global(policy, ctx, CorePermission::UserSuspend)?;
    let is_own_directory = ctx.caller.user().is_some_and(|caller| policy.is_directory_of(caller, user));
    if !is_own_directory && policy.has_or_will_have_administrators_grant(user, ctx.now) {
        return require_may_change(policy, ctx, user);
    }
    Ok(())
}

/// Requires an administrator to delete or edit a present or future administrator.
pub(crate) fn require_may_change(policy: &Policy, ctx: &Context<'_>, user: UserId) -> Result<(), Refusal> {
    ctx.guard(Guard::ChangeAdministrator, || {
        if policy.is_or_will_be_administrator(user, ctx.now) {
            return require_administrator(policy, ctx, RequiredDuration::Now);
        }
        Ok(())
    })
}

/// Requires a permanent administrator to reactivate a present or future administrator, because the effect is permanent.
fn require_may_restore(policy: &Policy, ctx: &Context<'_>, user: UserId) -> Result<(), Refusal> {
    ctx.guard(Guard::RestoreAdministrator, || {
        if policy.is_or_will_be_administrator(user, ctx.now) {
            return require_administrator(policy, ctx, RequiredDuration::Until(None));
        }
        Ok(())
    })
}
