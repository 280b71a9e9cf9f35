//! The only entry point: decides a command, then applies the rules for all commands to its events.

use crate::{
    Command, CommandEvents, Context, Guard,
    access_request_lapses::lapse_dependent_requests,
    agents::end_work_of_revoked_tokens,
    allowance::{steps_for, too_costly},
    ceilings::capped_allows::require_uncapped_allows,
    confinement::{decide_confined, has_steps, record_of_acting},
    context::require_event_limit,
    escalations::end_dependent_escalations,
    factors::require_no_way_past_factors,
    homes::boundary::require_homes_respected,
    last_administrator::require_lasting_administrator,
    privilege::{require_confirmed_gainers, require_trusted_opener},
    purpose::require_purpose,
    refusal::{Code, Refusal},
    step_up::require_demanded_proof,
};
use charter_events::{Area, Content, Event, GrantIssued};
use charter_policy::{
    Policy,
    work::{self, OutOfSteps},
};

/// What a command costs besides its reads of the policy, also as a step of another command.
const STEPS_OF_COMMAND: u64 = 200;

/// Decides a command against a policy.
///
/// The same policy, command, context and ids always give the same result. Nothing is written. An accepted command
/// without events means that the state already is as requested.
///
/// # Errors
/// Returns a [`Refusal`] with a stable code. The file of each command lists its codes.
pub fn decide(policy: &Policy, command: &Command, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
    work::count(STEPS_OF_COMMAND);
    if ctx.is_step {
        return decide_with_consequences(policy, command, ctx);
    }
    let steps = steps_for(policy, command, ctx);
    work::within(steps, || decide_with_consequences(policy, command, ctx))
        .map_err(|OutOfSteps| too_costly())?
}

fn decide_with_consequences(
    policy: &Policy,
    command: &Command,
    ctx: &mut Context<'_>,
) -> Result<CommandEvents, Refusal> {
    require_active_caller(policy, ctx)?;
    let stated_purpose = require_purpose(policy, command, ctx)?;
    let mut decided = decide_confined(policy, command, ctx)?;
    // Each step of a command with steps has passed here, on the policy that the steps before it left.
    let is_one_step = !has_steps(command);
    if is_one_step {
        ctx.guard(Guard::StaysInHome, || require_homes_respected(policy, &decided.events))?;
        require_no_way_past_factors(policy, &decided.events, ctx)?;
        require_trusted_opener(policy, command, &decided.events, ctx)?;
        require_confirmed_gainers(policy, &decided.events, ctx)?;
    }
    end_dependent_escalations(policy, &mut decided.events, ctx)?;
    lapse_dependent_requests(policy, &mut decided.events, ctx);
    end_work_of_revoked_tokens(policy, &mut decided.events, ctx)?;
    if !decided.events.is_empty() {
        decided.events.splice(0..0, record_of_acting(ctx).into_iter().chain(stated_purpose));
    }
    require_within_limits(&decided.events, ctx)?;
    require_lasting_administrator(policy, &decided.events, ctx)?;
    if !ctx.is_step {
        require_uncapped_allows(policy, command, &decided, ctx)?;
    }
    // Last, so that no caller is asked for a proof in vain.
    if is_one_step {
        require_demanded_proof(policy, command, &decided.events, ctx)?;
    }
    Ok(decided)
}

/// Credentials are cached for the duration of one look-up and can outlive a suspension, so the account itself is
/// checked here.
fn require_active_caller(policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
    ctx.guard(Guard::ActiveCaller, || match ctx.caller.user() {
        Some(id) if !policy.user(id).is_some_and(|user| user.is_active()) => {
            Err(Refusal::new(Code::InactiveCaller, "your account is not active"))
        }
        _ => Ok(()),
    })
}

fn require_within_limits(events: &[Event], ctx: &Context<'_>) -> Result<(), Refusal> {
    require_event_limit(ctx, events.len())?;
    for event in events.iter().filter(|event| may_be_large(event)) {
        let bytes = event.encode().map_or(usize::MAX, |payload| payload.len());
        if bytes > ctx.limits.payload_bytes {
            let what = format!("bytes in one `{}`, not {bytes}", event.type_name());
            return Err(Refusal::new(
                Code::LimitExceeded,
                format!("at most {} {what}", ctx.limits.payload_bytes),
            ));
        }
    }
    Ok(())
}

/// Events with only small, bounded members can't reach the limit. Encoding them just to measure them would make large
/// cascades slow. The events of features are always measured.
const fn may_be_large(event: &Event) -> bool {
    matches!(
        event,
        Event::RoleCreated(_)
            | Event::RolePermissionsChanged(_)
            | Event::GrantIssued(GrantIssued { content: Content::Keys(_), .. })
            | Event::GrantKeysRemoved(_)
            | Event::CeilingSet(_)
            | Event::PermissionsRegistered(_)
            | Event::PermissionsDeprecated(_)
            | Event::PermissionsRemoved(_)
            | Event::ObjectTypesRegistered(_)
            | Event::ObjectTypesRemoved(_)
            | Event::CredentialTokenIssued(_)
            | Event::UserInvited(_)
            | Event::UserRegistered(_)
            | Event::UserProfileChanged(_)
    ) || matches!(event.area(), Area::Feature(_))
}
