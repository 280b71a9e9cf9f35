//! The only entry point: decides a command, then applies the rules for all commands to its events.
//!
//! A batch, a list of goals and an undo consist of subcommands. Each subcommand passes through all phases, on the
//! policy that the earlier subcommands left. The outer command then skips the rules that need that policy.

use crate::{
    Command, CommandEvents, Context, Guard, Refusal,
    allowance::{steps_for, too_costly},
    consequences::{
        access_requests::lapse_dependent_requests, agent_work::end_work_of_revoked_tokens,
        customers::record_customers, escalations::end_dependent_escalations,
    },
    rules::{
        active_caller::require_active_caller,
        capped_allows::require_uncapped_allows,
        confinement::{decide_confined, record_of_acting, require_within_grant_quota},
        customer_administrator::require_administrators_kept,
        customer_denies::require_no_stronger_user_denied,
        factor_protection::require_no_way_past_factors,
        home_boundary::require_homes_respected,
        last_administrator::require_lasting_administrator,
        privilege::{
            mark_unvouched_openings, require_confirmed_gainers, require_presence, require_trusted_opener,
        },
        purpose::require_purpose,
        size_limits::require_within_limits,
        step_up::require_demanded_proof,
        taken_folders::require_no_folder_taken,
    },
};
use charter_events::Event;
use charter_policy::{
    Policy,
    work::{self, OutOfSteps},
};

/// The steps of work that each command and each subcommand costs besides its reads of the policy.
const BASE_WORK_STEPS: u64 = 200;

/// Decides a command against a policy.
///
/// The same policy, command, context and ids always give the same result. Nothing is written. An accepted command
/// without events means that the state already is as requested.
///
/// # Errors
/// Returns a [`Refusal`] with a stable code. The file of each command lists its codes.
pub fn decide(policy: &Policy, command: &Command, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
    work::count(BASE_WORK_STEPS);
    // A subcommand gets no budget of its own, because it spends the budget of the outer command.
    if ctx.is_subcommand {
        return decide_in_phases(policy, command, ctx);
    }
    let steps = steps_for(policy, command, ctx);
    work::within(steps, || decide_in_phases(policy, command, ctx)).map_err(|OutOfSteps| too_costly())?
}

fn decide_in_phases(
    policy: &Policy,
    command: &Command,
    ctx: &mut Context<'_>,
) -> Result<CommandEvents, Refusal> {
    require_active_caller(policy, ctx)?;
    let stated_purpose = require_purpose(policy, command, ctx)?;
    let mut decided = decide_with_consequences(policy, command, ctx)?;
    // Decide the command again after the clean-up, so that the command can give back what the clean-up takes.
    if let Some(clean_up) = command.clear_before_admissions(policy, &decided.events, ctx)? {
        decided = decide_with_consequences(clean_up.policy(), command, ctx)?;
        prepend_clean_up(&mut decided, clean_up.events);
    }
    prepend_origin(&mut decided.events, stated_purpose, ctx);
    check_outcome(policy, command, &decided, ctx)?;
    check_fresh_proof(policy, command, &decided.events, ctx)?;
    Ok(decided)
}

fn decide_with_consequences(
    policy: &Policy,
    command: &Command,
    ctx: &mut Context<'_>,
) -> Result<CommandEvents, Refusal> {
    let mut decided = decide_confined(policy, command, ctx)?;
    check_own_events(policy, command, &decided.events, ctx)?;
    add_consequences(policy, &mut decided.events, ctx)?;
    mark_unvouched_openings(policy, command, &mut decided.events, ctx);
    record_customers(policy, command, &mut decided.events, ctx)?;
    Ok(decided)
}

/// The event that records an application's own check stays first.
fn prepend_clean_up(decided: &mut CommandEvents, clean_up: Vec<Event>) {
    let first = usize::from(matches!(decided.events.first(), Some(Event::IntegrationChecked(_))));
    decided.events.splice(first..first, clean_up);
}

/// Judges what the command itself changes, before its consequences are added.
fn check_own_events(
    policy: &Policy,
    command: &Command,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if command.consists_of_subcommands() {
        return Ok(());
    }
    ctx.guard(Guard::StaysInHome, || require_homes_respected(policy, events))?;
    ctx.guard(Guard::HoldToDenyInCustomer, || require_no_stronger_user_denied(policy, events, ctx))?;
    require_no_way_past_factors(policy, events, ctx)?;
    require_trusted_opener(policy, events, ctx)?;
    require_confirmed_gainers(policy, events, ctx)
}

/// Ends the escalations, access requests and work of agents whose basis the command removes.
fn add_consequences(policy: &Policy, events: &mut Vec<Event>, ctx: &Context<'_>) -> Result<(), Refusal> {
    end_dependent_escalations(policy, events, ctx)?;
    lapse_dependent_requests(policy, events, ctx);
    end_work_of_revoked_tokens(policy, events, ctx)
}

/// Records which integration sent the command and what the command is for, unless the command changes nothing.
fn prepend_origin(events: &mut Vec<Event>, stated_purpose: Option<Event>, ctx: &Context<'_>) {
    if !events.is_empty() {
        events.splice(0..0, record_of_acting(ctx).into_iter().chain(stated_purpose));
    }
}

/// Judges all events together, including the consequences.
fn check_outcome(
    policy: &Policy,
    command: &Command,
    decided: &CommandEvents,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    require_within_limits(&decided.events, ctx)?;
    require_lasting_administrator(policy, &decided.events, ctx)?;
    // Check ceilings only for the outer command, because a later subcommand may put the user into an excepted group.
    // A repair has already applied these rules to each difference, so that a refused difference holds up no other.
    if ctx.is_subcommand || matches!(command, Command::RepairDifferences(_)) {
        return Ok(());
    }
    ctx.guard(Guard::IntegrationCommands, || require_within_grant_quota(policy, decided, ctx))?;
    ctx.guard(Guard::CustomerKeepsAdministrator, || {
        require_administrators_kept(policy, &decided.events, ctx)
    })?;
    ctx.guard(Guard::NoFolderTakenFromHome, || require_no_folder_taken(policy, decided, ctx))?;
    require_uncapped_allows(policy, command, decided, ctx)
}

/// Runs last, so that a caller is not asked for a proof when another rule refuses the command anyway.
fn check_fresh_proof(
    policy: &Policy,
    command: &Command,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if command.consists_of_subcommands() {
        return Ok(());
    }
    require_demanded_proof(policy, events, ctx)?;
    require_presence(policy, command, events, ctx)
}
