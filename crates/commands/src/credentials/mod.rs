//! Credentials: passwords, tokens and sessions. Each command has its own file.

mod change_password;
mod end_listed_sessions;
mod end_session;
mod end_sessions;
mod issue_token;
mod keep_token;
mod renew_token;
mod revoke_token;
mod send_reset_link;
mod use_reset_link;

pub use change_password::ChangePassword;
pub use end_listed_sessions::EndListedSessions;
pub use end_session::EndSession;
pub use end_sessions::EndSessions;
pub use issue_token::IssueToken;
pub use keep_token::KeepToken;
pub use renew_token::RenewToken;
pub use revoke_token::RevokeToken;
pub use send_reset_link::SendResetLink;
pub use use_reset_link::UseResetLink;

use crate::{
    Context,
    authorize::{require_global, require_unrestricted_token},
    refusal::Refusal,
    users::require_may_change,
};
use charter_events::{CorePermission, UserId};
use charter_policy::Policy;

/// Requires that the caller may end credentials of a user: their own, or as an editor of users. Only an administrator
/// ends those of an administrator.
fn require_may_end_credentials(policy: &Policy, ctx: &Context<'_>, user: UserId) -> Result<(), Refusal> {
    if ctx.caller.user() == Some(user) {
        return require_unrestricted_token(ctx);
    }
    require_global(policy, ctx, CorePermission::UserEdit)?;
    crate::users::find_existing_user(policy, user)?;
    require_may_change(policy, ctx, user)
}
