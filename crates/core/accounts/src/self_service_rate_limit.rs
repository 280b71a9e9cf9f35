//! Limits how often users change their own accounts: that takes no permission, and the log stores every change forever.

use crate::accounts::Accounts;
use charter_commands::Command;
use charter_engine::{CommandError, Request};
use charter_events::{Subject, Timestamp, UserId};
use charter_policy::Policy;

/// Counts a change that users make to their own account, credentials, memberships or grants, or to an
/// eligibility, and refuses it when they have made too many.
pub(crate) fn limit_own_changes(
    accounts: &Accounts,
    policy: &Policy,
    request: &Request,
) -> Result<(), CommandError> {
    let now = accounts.engine.now();
    let Some(user) = request.caller.user().filter(|user| is_own(policy, &request.command, *user, now)) else {
        return Ok(());
    };
    let mut key = [0; 32];
    key[..16].copy_from_slice(user.as_uuid().as_bytes());
    let counted = accounts.own_change_limiter.attempt_by_identified(&key, accounts.engine.time());
    counted.map_err(|retry_after_seconds| CommandError::TooManyOwnChanges { retry_after_seconds })
}

fn is_own(policy: &Policy, command: &Command, caller: UserId, now: Timestamp) -> bool {
    match command {
        Command::EditUser(command) => command.user == caller,
        Command::ChangePassword(command) => command.user == caller,
        Command::UseResetLink(command) => command.user == caller,
        Command::IssueToken(command) => command.user == caller,
        Command::RenewToken(_) | Command::AddFactor(_) => true,
        Command::RemoveFactors(command) => command.user == caller,
        Command::RevokeToken(command) => {
            policy.token(command.token).is_some_and(|token| token.user == caller)
        }
        Command::EndSession(command) => command.user == caller,
        Command::EndSessions(command) => command.user == caller,
        Command::EndListedSessions(command) => command.user == Some(caller),
        Command::SendResetLink(command) => command.user == caller,
        Command::RemoveMember(command) => command.user == caller,
        Command::RevokeGrant(command) => {
            policy.grant(command.grant).is_some_and(|grant| grant.subject == Subject::User(caller))
        }
        // The plug-in sends it with every request, so only a new name counts.
        Command::LinkCluster(command) => command.is_new(policy, caller),
        // Any owner of an object may, and each such change is sent to the webhook.
        Command::GiveEligibility(_) | Command::WithdrawEligibility(_) => {
            !policy.holds_everything(caller, now)
        }
        _ => false,
    }
}
