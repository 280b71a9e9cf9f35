//! Runs around every command, and keeps each integration within its boundary.
//!
//! [`senders`] limits what the callers of an integration send, before the command is decided. [`boundary`] judges the
//! events of every caller afterwards. Each subcommand is judged separately.

mod boundary;
mod folders;
mod grant_quota;
mod names;
mod senders;

pub(crate) use folders::require_content_fits;
pub(crate) use grant_quota::require_within_grant_quota;

use crate::{Code, Command, CommandEvents, Context, Guard, Refusal};
use charter_events::{Event, IntegrationActed, IntegrationResource, IntegrationResourceAdded, SlugInHome};
use charter_policy::{Caller, Integration, Policy};

/// Decides a command, with the rules of integrations.
pub(crate) fn decide_confined(
    policy: &Policy,
    command: &Command,
    ctx: &mut Context<'_>,
) -> Result<CommandEvents, Refusal> {
    if !policy.is_in_service(ctx.caller) {
        let detail = "the integration is suspended or removed, or may no longer act for this user";
        return Err(Refusal::new(Code::InactiveCaller, detail));
    }
    if !policy.has_integrations() || command.consists_of_subcommands() {
        return command.decide(policy, ctx);
    }
    let decided = match policy.integration_of_caller(ctx.caller) {
        Some(integration) => decide_for(policy, integration, command, ctx)?,
        None => command.decide(policy, ctx)?,
    };
    boundary::require_respected(policy, &decided.events, ctx)?;
    boundary::require_credentials_respected(policy, command, ctx)?;
    Ok(decided)
}

/// Returns the event that begins a command which an integration sends for a user.
pub(crate) fn record_of_acting(ctx: &Context<'_>) -> Option<Event> {
    match ctx.caller {
        Caller::ActingFor { service, .. } if !ctx.is_subcommand => {
            Some(IntegrationActed { integration: *service }.into())
        }
        _ => None,
    }
}

fn decide_for(
    policy: &Policy,
    integration: &Integration,
    command: &Command,
    ctx: &mut Context<'_>,
) -> Result<CommandEvents, Refusal> {
    ctx.guard(Guard::IntegrationCommands, || senders::require_may_send(policy, integration, command, ctx))?;
    let renamed = names::with_stored_names(policy, integration, command, ctx.caller)?;
    let mut decided = renamed.as_ref().unwrap_or(command).decide(policy, ctx)?;
    ctx.guard(Guard::IntegrationCommands, || senders::require_known_member(policy, integration, command))?;
    ctx.guard(Guard::IntegrationCommands, || senders::require_within_quota(policy, integration, command))?;
    let added =
        |resource| Event::from(IntegrationResourceAdded { integration: integration.service, resource });
    let created: Vec<Event> = decided.events.iter().filter_map(created_resource).map(added).collect();
    // Put the events that assign the new resources to the integration first. Otherwise a new user of the integration
    // would briefly count as a member of the built-in group `@people`.
    decided.events.splice(0..0, created);
    Ok(decided)
}

/// A home's group or role needs no record, because it belongs to the integration by the place of its home.
fn created_resource(event: &Event) -> Option<IntegrationResource> {
    match event {
        Event::UserRegistered(e) => Some(IntegrationResource::User(e.user)),
        Event::GroupCreated(e) if e.home.is_none() => Some(IntegrationResource::Group(e.group)),
        Event::RoleCreated(e) if SlugInHome::parse(e.slug.as_str()).is_none() => {
            Some(IntegrationResource::Role(e.role))
        }
        _ => None,
    }
}
