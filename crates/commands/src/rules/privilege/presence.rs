//! A way into another person's account needs a person who is present, or a service's token. A person's token or an
//! unattended session may be in a thief's hands, and the way in would outlast it.

use super::opening::account_opened_by;
use crate::{Code, Command, Context, Guard, Refusal, proof_demand::needs_proof};
use charter_events::{Event, ProfileField, UserId, UserKind};
use charter_policy::{Caller, Policy};

/// Refuses a command that makes a lasting way in, unless the caller's sign-in shows that they are present.
pub(crate) fn require_presence(
    policy: &Policy,
    command: &Command,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let Caller::User { id: caller, token, .. } = ctx.caller else { return Ok(()) };
    if ctx.limits.proof_demands.is_empty() || ctx.has_fresh_proof || !is_person(policy, *caller) {
        return Ok(());
    }
    ctx.guard(Guard::PresentToOpen, || {
        let Some(purpose) = lasting_way_in(policy, command, events, *caller) else { return Ok(()) };
        if token.is_some() {
            let detail = format!("a person's token can't {purpose}: sign in, or use a service's token");
            return Err(Refusal::new(Code::SessionRequired, detail));
        }
        // Without the proof, a trusted caller would become an untrusted keeper of the account.
        if events.iter().any(|event| matches!(event, Event::KeeperDistrusted(_))) {
            return Err(needs_proof(&format!("to {purpose}")));
        }
        if ctx.has_recent_sign_in {
            return Ok(());
        }
        let detail =
            format!("you need a sign-in of the last ten minutes to {purpose}: step up, or sign in again");
        Err(Refusal::new(Code::RecentSignInRequired, detail))
    })
}

/// Describes the way in that a command makes. A token is not among them, because its own command needs a session.
fn lasting_way_in(
    policy: &Policy,
    command: &Command,
    events: &[Event],
    caller: UserId,
) -> Option<&'static str> {
    const SETS_WAY_IN: &str = "set another user's password, address or identity";
    let (makes_way_in, purpose) = match command {
        Command::InviteUser(_) => (true, "invite a person"),
        Command::IssueBootstrapToken(_) => (true, "enroll a node"),
        Command::SendResetLink(it) => (it.show_link && it.user != caller, "get another person's link"),
        Command::RenewInvitation(it) => (it.show_link, "get another person's link"),
        Command::RegisterUser(it) => {
            let has_address = it.has_address && it.kind == UserKind::Person;
            (has_address || it.has_password || it.profile.identity.is_some(), SETS_WAY_IN)
        }
        _ => (events.iter().any(|event| opens_account_of_other(policy, event, caller)), SETS_WAY_IN),
    };
    makes_way_in.then_some(purpose)
}

fn opens_account_of_other(policy: &Policy, event: &Event, caller: UserId) -> bool {
    let is_way_in = match event {
        Event::CredentialTokenIssued(_) => false,
        // A service gets no reset link, so its address is no way in.
        Event::UserProfileChanged(change) if change.kind == UserKind::Service => {
            change.changed.contains(&ProfileField::Identity) && change.profile.identity.is_some()
        }
        _ => true,
    };
    is_way_in && account_opened_by(policy, event).is_some_and(|account| account != caller)
}

fn is_person(policy: &Policy, user: UserId) -> bool {
    policy.user(user).is_some_and(|user| user.kind == UserKind::Person)
}
