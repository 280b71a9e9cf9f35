//! Demands a fresh proof of who the caller is, by the effect of a command. So it does not matter which command has the
//! effect: a group, a role, an undo or a plan is no way round.

use crate::{
    Context, Guard, Refusal,
    delegation::items,
    meaning::{AccountChange, End, Meaning, Start, meaning_of},
    proof_demand::{ProofDemand, needs_proof, own_factors_refusal},
    rules::privilege::{opened_accounts, subjects_given_privileges},
};
use charter_events::{
    AgentEvent, Area, CeilingSet, Content, Effect, Eligibility, EscalationEvent, EscalationId, Event,
    FactorEvent, FeatureEvent, ModuleEvent, Pattern, Scope, Subject, Timestamp,
};
use charter_policy::{Caller, GrantView, Policy, UserStatus, privileged_keys_in};
use std::collections::BTreeSet;

/// Refuses a command whose effect demands a fresh proof that the caller does not have.
pub(crate) fn require_demanded_proof(
    policy: &Policy,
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
        if !demands.is_empty() && passes_privilege_on(policy, events, ctx) {
            return Err(ProofDemand::Administrator.refusal());
        }
        Ok(())
    })
}

#[deny(clippy::wildcard_enum_match_arm)]
fn refusal_for_event(
    policy: &Policy,
    event: &Event,
    caller: &Caller,
    demands: &BTreeSet<ProofDemand>,
) -> Option<Refusal> {
    match event.area() {
        Area::Escalation(event) => refusal_for_escalation(policy, event, demands),
        Area::Feature(event) => refusal_for_feature(event, caller, demands),
        // Demand no proof for these events here. They need a proof only if the command gives a privileged permission or
        // opens a privileged account, which `passes_privilege_on` checks for the whole command.
        Area::Installation(_)
        | Area::Catalog(_)
        | Area::Role(_)
        | Area::Group(_)
        | Area::Grant(_)
        | Area::Object(_)
        | Area::User(_)
        | Area::Credential(_)
        | Area::Operations(_)
        | Area::History(_)
        | Area::Ceiling(_) => None,
    }
}

#[deny(clippy::wildcard_enum_match_arm)]
fn refusal_for_escalation(
    policy: &Policy,
    event: EscalationEvent<'_>,
    demands: &BTreeSet<ProofDemand>,
) -> Option<Refusal> {
    let demanded = |demand: ProofDemand| demands.contains(&demand).then(|| demand.refusal());
    let demands_proof =
        |id: EscalationId| policy.escalation(id).is_some_and(|known| known.request.rules.requires_proof);
    match event {
        EscalationEvent::Requested(e) if e.request.rules.requires_proof => {
            Some(needs_proof("to ask for this role"))
        }
        EscalationEvent::Approved(e) if demands_proof(e.escalation) => {
            Some(needs_proof("to approve this request"))
        }
        EscalationEvent::Activated(e) if demands_proof(e.escalation) => {
            Some(needs_proof("to activate this role"))
        }
        EscalationEvent::EligibilityGiven(e) => {
            demanded(ProofDemand::Weakening).filter(|_| avoids_a_demand(policy, &e.eligibility))
        }
        EscalationEvent::EligibilityWithdrawn(e)
            if policy.eligibility(e.eligibility)?.rules.requires_proof =>
        {
            demanded(ProofDemand::Weakening)
        }
        EscalationEvent::Requested(_)
        | EscalationEvent::Clamped(_)
        | EscalationEvent::Denied(_)
        | EscalationEvent::Approved(_)
        | EscalationEvent::Activated(_)
        | EscalationEvent::AlarmRaised(_)
        | EscalationEvent::Extended(_)
        | EscalationEvent::Revoked(_)
        | EscalationEvent::Cancelled(_)
        | EscalationEvent::Expired(_)
        | EscalationEvent::Reviewed(_)
        | EscalationEvent::EligibilityWithdrawn(_)
        | EscalationEvent::Notified(_)
        | EscalationEvent::DirectReported(_)
        | EscalationEvent::DirectEnded(_)
        | EscalationEvent::EndConfirmed(_)
        | EscalationEvent::ClusterLinked(_) => None,
    }
}

#[deny(clippy::wildcard_enum_match_arm)]
fn refusal_for_feature(
    event: FeatureEvent<'_>,
    caller: &Caller,
    demands: &BTreeSet<ProofDemand>,
) -> Option<Refusal> {
    let demanded = |demand: ProofDemand| demands.contains(&demand).then(|| demand.refusal());
    match event {
        FeatureEvent::Factor(FactorEvent::Added(_)) => Some(own_factors_refusal()),
        FeatureEvent::Factor(FactorEvent::Removed(e)) if caller.user() == Some(e.user) => {
            Some(own_factors_refusal())
        }
        FeatureEvent::Factor(FactorEvent::Removed(_)) => demanded(ProofDemand::Weakening),
        FeatureEvent::Module(ModuleEvent::Installed(_)) | FeatureEvent::Module(ModuleEvent::Upgraded(_)) => {
            demanded(ProofDemand::Module)
        }
        FeatureEvent::Agent(AgentEvent::BootstrapIssued(_)) => demanded(ProofDemand::Node),
        FeatureEvent::Module(
            ModuleEvent::Assigned(_)
            | ModuleEvent::Connected(_)
            | ModuleEvent::Disconnected(_)
            | ModuleEvent::Acted(_)
            | ModuleEvent::UninstallRequested(_)
            | ModuleEvent::UninstallRefused(_)
            | ModuleEvent::UninstallAbandoned(_)
            | ModuleEvent::DataDeleted(_)
            | ModuleEvent::Uninstalled(_),
        )
        | FeatureEvent::Agent(
            AgentEvent::Enrolled(_)
            | AgentEvent::RotationRequested(_)
            | AgentEvent::CredentialRotated(_)
            | AgentEvent::SupersededCredentialUsed(_)
            | AgentEvent::Connected(_)
            | AgentEvent::JobQueued(_)
            | AgentEvent::JobStarted(_)
            | AgentEvent::JobProgressed(_)
            | AgentEvent::JobFinished(_)
            | AgentEvent::Disconnected(_)
            | AgentEvent::FleetSuspended(_)
            | AgentEvent::BootstrapRevoked(_)
            | AgentEvent::CredentialRevoked(_)
            | AgentEvent::Removed(_),
        )
        | FeatureEvent::App(_)
        | FeatureEvent::Integration(_)
        | FeatureEvent::AccessRequest(_)
        | FeatureEvent::AccessReview(_)
        | FeatureEvent::Home(_)
        | FeatureEvent::Keeper(_)
        | FeatureEvent::Customer(_) => None,
    }
}

/// Whether an eligibility offers a role without a proof, while another one demands a proof for it.
fn avoids_a_demand(policy: &Policy, given: &Eligibility) -> bool {
    !given.rules.requires_proof
        && policy.eligibilities().any(|known| known.role == given.role && known.rules.requires_proof)
}

/// Whether a command gives a privileged permission, or opens a privileged account. Every demand for a proof covers such
/// commands. Otherwise a caller could create an account, give it the permission, and sign in to it for a fresh proof.
fn passes_privilege_on(policy: &Policy, events: &[Event], ctx: &Context<'_>) -> bool {
    let is_privileged = |user| policy.is_privileged(user, ctx.now);
    // Replacing an account's keepers clears the account for a promotion, so it counts as well.
    let replaces_keepers =
        |event: &Event| matches!(event, Event::UserHandedOver(_) | Event::KeeperReplaced(_));
    events.iter().any(replaces_keepers)
        || events.iter().any(|event| {
            puts_privilege_in_force(policy, event, ctx.now)
                && !frees_only_inactive_user(policy, event, events)
        })
        || !subjects_given_privileges(policy, events, ctx.now).is_empty()
        || opened_accounts(policy, events, ctx.caller).into_iter().any(is_privileged)
}

/// Whether an event takes a membership or a grant from a user who is inactive after the command. So an offboarding
/// needs no proof for the leaver's denies and ceilings. Reactivating a privileged account does need a proof.
fn frees_only_inactive_user(policy: &Policy, event: &Event, events: &[Event]) -> bool {
    let freed = match meaning_of(event) {
        Meaning::Ends(End::Membership(_, user)) => Some(Subject::User(user)),
        Meaning::Ends(End::Grant(grant)) => policy.grant(grant).map(|grant| grant.subject),
        _ => None,
    };
    let Some(Subject::User(user)) = freed else { return false };
    let stops_user = |event: &Event| match meaning_of(event) {
        Meaning::Changes(changed, change) => changed == user && change.stops_account(),
        _ => false,
    };
    let is_stopped = |status| matches!(status, UserStatus::Suspended | UserStatus::AwaitingDeletion);
    policy.user(user).is_some_and(|user| is_stopped(user.status)) || events.iter().any(stops_user)
}

/// Whether an event makes a privileged permission usable, for example by lifting a suspension, a deny or a ceiling.
#[deny(clippy::wildcard_enum_match_arm)]
fn puts_privilege_in_force(policy: &Policy, event: &Event, now: Timestamp) -> bool {
    let denies_privilege = |grant: GrantView<'_>| {
        grant.effect == Effect::Deny && !grant.has_ended(now) && !policy.privileged_keys_of(&grant).is_empty()
    };
    match meaning_of(event) {
        Meaning::Changes(user, AccountChange::Return) => policy.is_privileged(user, now),
        Meaning::Ends(End::Grant(grant)) => policy.grant(grant).is_some_and(denies_privilege),
        Meaning::Ends(End::Membership(group, _)) => {
            policy.grants_at_for(Scope::Global, Subject::Group(group)).any(denies_privilege)
                || policy.ceilings_binding(group).any(caps_privilege)
        }
        Meaning::Starts(Start::Membership(e)) => policy.ceilings_excepting(e.group).any(caps_privilege),
        Meaning::Starts(Start::Ceiling(e)) => policy.ceiling(e.ceiling).is_some_and(caps_privilege),
        Meaning::Ends(End::Ceiling(ceiling)) => policy.ceiling(ceiling).is_some_and(caps_privilege),
        Meaning::Starts(Start::Grant(e)) => {
            e.scope == Scope::Global && has_privileged_wildcard(policy, &e.content)
        }
        Meaning::Starts(Start::Eligibility(_))
        | Meaning::Ends(End::Escalation | End::Role(_) | End::Group | End::Object(_))
        | Meaning::Changes(..)
        | Meaning::Redefines(_)
        | Meaning::Places(_)
        | Meaning::Nothing => false,
    }
}

fn caps_privilege(ceiling: CeilingSet) -> bool {
    let keys = items(ceiling.permissions.iter().flatten());
    ceiling.scope == Scope::Global && keys.iter().flat_map(privileged_keys_in).next().is_some()
}

/// Whether a role has a wildcard that covers a privileged permission. An escalation to such a role needs a proof,
/// although using an eligibility does not count as a gain.
fn has_privileged_wildcard(policy: &Policy, content: &Content) -> bool {
    let Content::Role(role) = content else { return false };
    let is_privileged_wildcard =
        |item: &Pattern| item.is_wildcard() && privileged_keys_in(item).next().is_some();
    policy.role(*role).is_some_and(|role| role.permissions.iter().any(is_privileged_wildcard))
}
