//! Demands a fresh proof of who the caller is, by the effect of a command. So it does not matter which command has the
//! effect: a group, a role, an undo or a plan is no way round.

use crate::{
    Command, Context, Guard, Refusal,
    delegation::items,
    privilege::{opened_accounts, subjects_given_privileges},
    proof_demand::{ProofDemand, needs_proof, own_factors_refusal},
};
use charter_events::{
    CeilingSet, Content, Effect, Eligibility, EscalationId, Event, Pattern, Scope, Subject,
};
use charter_policy::{Caller, GrantView, Policy, privileged_keys_in};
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
        if let Some(refusal) = events.iter().find_map(of_event) {
            return Err(refusal);
        }
        if !demands.is_empty() && passes_privilege_on(policy, command, events, ctx) {
            return Err(ProofDemand::Administrator.refusal());
        }
        Ok(())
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

/// Every demand covers this, because a caller could otherwise make an account, give it the permission for the step, and
/// sign in to it for a fresh proof.
fn passes_privilege_on(policy: &Policy, command: &Command, events: &[Event], ctx: &Context<'_>) -> bool {
    let is_privileged = |user| policy.is_privileged(user, ctx.now);
    let denies_privilege = |grant: GrantView<'_>| {
        grant.effect == Effect::Deny
            && !grant.has_ended(ctx.now)
            && !policy.privileged_keys_of(&grant).is_empty()
    };
    let caps_privilege = |ceiling: CeilingSet| {
        let keys = items(ceiling.permissions.iter().flatten());
        ceiling.scope == Scope::Global && keys.iter().flat_map(privileged_keys_in).next().is_some()
    };
    let puts_privilege_in_force = |event: &Event| match event {
        Event::UserReactivated(e) => is_privileged(e.user),
        Event::UserDeletionCancelled(e) => is_privileged(e.user),
        Event::GrantRevoked(e) => policy.grant(e.grant).is_some_and(denies_privilege),
        Event::GrantEnded(e) => policy.grant(e.grant).is_some_and(denies_privilege),
        Event::GroupMemberRemoved(e) => {
            policy.grants_at_for(Scope::Global, Subject::Group(e.group)).any(denies_privilege)
                || policy.ceilings_binding(e.group).any(caps_privilege)
        }
        Event::GroupMemberAdded(e) => policy.ceilings_excepting(e.group).any(caps_privilege),
        Event::CeilingSet(e) => policy.ceiling(e.ceiling).is_some_and(caps_privilege),
        Event::CeilingRemoved(e) => policy.ceiling(e.ceiling).is_some_and(caps_privilege),
        Event::GrantIssued(e) => e.scope == Scope::Global && has_privileged_wildcard(policy, &e.content),
        _ => false,
    };
    events.iter().any(puts_privilege_in_force)
        || !subjects_given_privileges(policy, events, ctx.now).is_empty()
        || opened_accounts(policy, command, events, ctx.caller).into_iter().any(is_privileged)
}

/// Using an eligibility is no gain, but an escalation to a role with such a wildcard still needs a proof.
fn has_privileged_wildcard(policy: &Policy, content: &Content) -> bool {
    let Content::Role(role) = content else { return false };
    let is_privileged_wildcard =
        |item: &Pattern| item.is_wildcard() && privileged_keys_in(item).next().is_some();
    policy.role(*role).is_some_and(|role| role.permissions.iter().any(is_privileged_wildcard))
}
