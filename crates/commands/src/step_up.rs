//! Demands a fresh proof of who the caller is, by the effect of a command. So it does not matter which command has the
//! effect: a group, a role, an undo or a plan is no way round.

use crate::{
    Command, Context, Guard, Refusal,
    authorize::core_key,
    delegation::{content, reachable_grants},
    issuer_limit::{administers, gains_platform_wide},
    proof_demand::{ProofDemand, needs_proof, own_factors_refusal},
};
use charter_events::{Effect, Eligibility, EscalationId, Event, ProfileField, Scope, UserId};
use charter_policy::{Caller, Policy};
use std::collections::BTreeSet;

/// Refuses a command whose effect demands a fresh proof that the caller does not have.
pub(crate) fn require_demanded_proof(
    policy: &Policy,
    command: &Command,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if ctx.has_fresh_proof || *ctx.caller == Caller::System {
        return Ok(());
    }
    ctx.guard(Guard::FreshProof, || {
        let demands = &ctx.limits.proof_demands;
        let of_event = |event| refusal_for_event(policy, event, ctx.caller, demands);
        let refusal = events.iter().find_map(of_event);
        let refusal =
            refusal.or_else(|| power_passed_on(policy, command, events, ctx).map(ProofDemand::refusal));
        refusal.map_or(Ok(()), Err)
    })
}

fn refusal_for_event(
    policy: &Policy,
    event: &Event,
    caller: &Caller,
    demands: &BTreeSet<ProofDemand>,
) -> Option<Refusal> {
    let demanded = |demand: ProofDemand| demands.contains(&demand).then(|| demand.refusal());
    let demands_proof =
        |id: EscalationId| policy.escalation(id).is_some_and(|known| known.request.rules.requires_proof);
    match event {
        Event::EscalationRequested(e) if e.request.rules.requires_proof => {
            Some(needs_proof("to ask for this role"))
        }
        Event::EscalationApproved(e) if demands_proof(e.escalation) => {
            Some(needs_proof("to approve this request"))
        }
        Event::EscalationActivated(e) if demands_proof(e.escalation) => {
            Some(needs_proof("to activate this role"))
        }
        Event::FactorAdded(_) => Some(own_factors_refusal()),
        Event::FactorRemoved(e) if caller.user() == Some(e.user) => Some(own_factors_refusal()),
        Event::FactorRemoved(_) => demanded(ProofDemand::Weakening),
        Event::EligibilityGiven(e) => {
            demanded(ProofDemand::Weakening).filter(|_| avoids_a_demand(policy, &e.eligibility))
        }
        Event::EligibilityWithdrawn(e) if policy.eligibility(e.eligibility)?.rules.requires_proof => {
            demanded(ProofDemand::Weakening)
        }
        Event::ModuleInstalled(_) | Event::ModuleUpgraded(_) => demanded(ProofDemand::Module),
        Event::AgentBootstrapIssued(_) => demanded(ProofDemand::Node),
        _ => None,
    }
}

/// Whether an eligibility offers a role without a proof, while another one demands a proof for it.
fn avoids_a_demand(policy: &Policy, given: &Eligibility) -> bool {
    !given.rules.requires_proof
        && policy.eligibilities().any(|known| known.role == given.role && known.rules.requires_proof)
}

/// Returns the demand whose step the command lets another account take. A caller could otherwise make an account, give
/// it the permission, and sign in to it for a fresh proof.
fn power_passed_on(
    policy: &Policy,
    command: &Command,
    events: &[Event],
    ctx: &Context<'_>,
) -> Option<ProofDemand> {
    let demands = &ctx.limits.proof_demands;
    if demands.is_empty() {
        return None;
    }
    let gained = gains_platform_wide(policy, events, ctx.now);
    let opened: Vec<UserId> = opened_accounts(policy, command, events, ctx.caller);
    if gained.iter().any(administers)
        || opened.iter().any(|user| policy.is_or_will_be_administrator(*user, ctx.now))
    {
        return Some(ProofDemand::Administrator);
    }
    demands.iter().copied().find(|demand| {
        let Some(key) = demand.permission() else { return false };
        gained.iter().any(|item| item.as_str() == key)
            || opened.iter().any(|user| is_granted(policy, *user, key, ctx))
    })
}

/// Returns the accounts of others for which the command makes a credential, or which it brings back.
fn opened_accounts(policy: &Policy, command: &Command, events: &[Event], caller: &Caller) -> Vec<UserId> {
    // The events of a new link are those of any end of sessions.
    let with_link = match command {
        Command::SendResetLink(command) => Some(command.user),
        Command::RenewInvitation(command) => Some(command.user),
        _ => None,
    };
    let opened = events.iter().filter_map(|event| match event {
        Event::CredentialPasswordChanged(e) if e.has_password => Some(e.user),
        Event::CredentialTokenIssued(e) => Some(e.user),
        Event::UserReactivated(e) => Some(e.user),
        Event::UserDeletionCancelled(e) => Some(e.user),
        Event::UserProfileChanged(e) => {
            let before = policy.user(e.user)?.profile?.identity;
            let is_new_way_in = e.profile.identity != before || e.changed.contains(&ProfileField::Email);
            is_new_way_in.then_some(e.user)
        }
        _ => None,
    });
    opened.chain(with_link).filter(|user| caller.user() != Some(*user)).collect()
}

/// Looks at grants, not at a decision, because the account may be suspended or invited.
fn is_granted(policy: &Policy, user: UserId, key: &'static str, ctx: &Context<'_>) -> bool {
    let Ok(key) = core_key(key) else { return true };
    reachable_grants(policy, user)
        .filter(|grant| {
            grant.effect == Effect::Allow && grant.scope == Scope::Global && !grant.has_ended(ctx.now)
        })
        .any(|grant| content(policy, &grant).iter().any(|item| item.matches(&key)))
}
