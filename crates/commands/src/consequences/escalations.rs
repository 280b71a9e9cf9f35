//! Runs after every command: ends the eligibilities and escalations whose basis it removes, with all that rests on
//! them. So no other command has to know of escalations.

use super::concerned_escalations::Concerned;
use crate::{
    Context, Guard, Refusal,
    delegation::content,
    eligibility_reach::levels_below,
    meaning::{Definition, End, Meaning, Start, meaning_of},
    staging::apply_events,
    user_budgets::UserBudgets,
};
use charter_events::{
    Actor, CorePermission, Effect, EligibilityWithdrawn, EscalationCancelled, EscalationRevoked, Event,
    GrantId, GrantRevoked, Scope, UserId,
};
use charter_policy::{Caller, Escalation, EscalationState, GrantView, Policy, RequiredDuration};
use std::collections::BTreeSet;
use uuid::Uuid;

const DERIVED_MAX: usize = 2_000;
/// What a user can't be shown to keep within these steps ends, so that they can't delay their own suspension.
const STEPS_PER_USER: u64 = 10_000_000;

/// The events of a command so far, and the policy after them.
struct Outcome<'a> {
    after: Policy,
    events: &'a mut Vec<Event>,
}

impl Outcome<'_> {
    fn add(&mut self, events: Vec<Event>, ctx: &Context<'_>) -> Result<(), Refusal> {
        apply_events(&mut self.after, &events, ctx)?;
        self.events.extend(events);
        Ok(())
    }
}

pub(crate) fn end_dependent_escalations(
    before: &Policy,
    events: &mut Vec<Event>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if before.eligibilities().next().is_none() || !may_remove_basis(before, events) {
        return Ok(());
    }
    let decided = std::mem::take(events);
    let mut outcome = Outcome { after: before.clone(), events };
    outcome.add(decided, ctx)?;
    let dangling: BTreeSet<_> = outcome
        .events
        .iter()
        .filter_map(deleted)
        .flat_map(|id| outcome.after.eligibilities_naming(id))
        .map(|eligibility| eligibility.id)
        .collect();
    outcome.add(
        dangling.into_iter().map(|eligibility| EligibilityWithdrawn { eligibility }.into()).collect(),
        ctx,
    )?;
    // Run two passes. Ending an escalation in the first pass invalidates the requests to extend it, and the second pass
    // ends those requests.
    for _ in 0..2 {
        let ended = ends_without_basis(before, &outcome, ctx);
        if ended.is_empty() {
            break;
        }
        outcome.add(ended, ctx)?;
    }
    let is_revoked = |escalation: &&Escalation| {
        outcome
            .after
            .escalation(escalation.id)
            .is_some_and(|escalation| escalation.state(ctx.now) == EscalationState::Revoked)
    };
    let revoked: Vec<&Escalation> = before.unfinished_escalations().filter(is_revoked).collect();
    let grants =
        resting_grants(before, &revoked, ctx)?.into_iter().filter(|id| outcome.after.grant(*id).is_some());
    let ended = grants.map(|grant| GrantRevoked { grant }.into()).collect();
    outcome.add(ended, ctx)
}

/// Returns the events that end all open escalations of a user, and all that rests on those escalations.
pub(crate) fn end_escalations_of(
    policy: &Policy,
    user: UserId,
    reason: &str,
    ctx: &Context<'_>,
) -> Result<Vec<Event>, Refusal> {
    let mut events = early_ends_of(policy, user, reason, ctx);
    end_dependent_escalations(policy, &mut events, ctx)?;
    Ok(events)
}

/// Returns the events that end all open escalations of a user.
pub(crate) fn early_ends_of(policy: &Policy, user: UserId, reason: &str, ctx: &Context<'_>) -> Vec<Event> {
    let unfinished = policy.unfinished_escalations().filter(|escalation| escalation.request.user == user);
    let open = unfinished.filter(|escalation| escalation.state(ctx.now).is_open());
    open.map(|escalation| early_end(escalation, ctx, reason.to_owned())).collect()
}

fn ends_without_basis(before: &Policy, outcome: &Outcome<'_>, ctx: &Context<'_>) -> Vec<Event> {
    let concerned = Concerned::by(before, outcome.events);
    let mut budgets = UserBudgets::new(STEPS_PER_USER);
    let mut ended = Vec::new();
    for escalation in outcome.after.unfinished_escalations() {
        if !escalation.state(ctx.now).is_open() || !concerned.includes(before, &escalation.request) {
            continue;
        }
        let checked = budgets.check(escalation.request.user, || lost_basis(outcome, escalation, ctx));
        let reason =
            checked.unwrap_or(Some("it took too much work to check that its requester is still eligible"));
        ended.extend(reason.map(|reason| early_end(escalation, ctx, reason.to_owned())));
    }
    ended
}

/// One command has to end all that rests on an escalation, so its holder must not be able to make that too much.
pub(crate) fn require_few_derived(policy: &Policy, ctx: &Context<'_>, scope: Scope) -> Result<(), Refusal> {
    let mut sources =
        ctx.caller.user().into_iter().flat_map(|user| policy.escalations_behind_grant(user, scope, ctx.now));
    if sources.any(|source| policy.derived_from(source.id).count() >= DERIVED_MAX) {
        return Err(Refusal::limit("scope", "grants and their subjects from one escalation", DERIVED_MAX));
    }
    Ok(())
}

pub(crate) fn early_end(known: &Escalation, ctx: &Context<'_>, reason: String) -> Event {
    let escalation = known.id;
    let by = ctx.caller.user();
    match known.began_at() {
        Some(_) => EscalationRevoked { escalation, by, reason }.into(),
        None => EscalationCancelled { escalation, by, reason }.into(),
    }
}

const fn deleted(event: &Event) -> Option<Uuid> {
    match event {
        Event::RoleDeleted(e) => Some(e.role.as_uuid()),
        Event::GroupDeleted(e) => Some(e.group.as_uuid()),
        Event::ObjectDeleted(e) => Some(e.object.as_uuid()),
        Event::UserErased(e) => Some(e.user.as_uuid()),
        _ => None,
    }
}

#[deny(clippy::wildcard_enum_match_arm)]
fn may_remove_basis(before: &Policy, events: &[Event]) -> bool {
    // A user who made themselves eligible keeps the escalation only while other grants give them its role. So while
    // such an escalation is open, every event that could take a role away needs a check.
    let has_self_given =
        || before.unfinished_escalations().any(|escalation| is_self_given(before, escalation));
    let has_one_below_folder = || {
        before.unfinished_escalations().any(|escalation| escalation.eligible_on != escalation.request.scope)
    };
    events.iter().any(|event| match meaning_of(event) {
        Meaning::Ends(End::Grant(grant)) => before.is_escalation_grant(grant) || has_self_given(),
        Meaning::Starts(Start::Grant(e)) if e.effect == Effect::Allow => false,
        Meaning::Starts(Start::Grant(_) | Start::Membership(_)) | Meaning::Places(_) => {
            has_self_given() || has_one_below_folder()
        }
        Meaning::Starts(Start::Ceiling(_)) => has_self_given(),
        Meaning::Changes(_, change) => change.stops_account(),
        Meaning::Ends(End::Membership(..) | End::Escalation | End::Role(_) | End::Group | End::Object(_))
        | Meaning::Redefines(Definition::Role(_)) => true,
        Meaning::Starts(Start::Eligibility(_))
        | Meaning::Ends(End::Ceiling(_))
        | Meaning::Redefines(Definition::Catalog(_))
        | Meaning::Nothing => false,
    })
}

fn is_self_given(policy: &Policy, escalation: &Escalation) -> bool {
    policy.eligibility_givers(escalation.request.eligibility).any(|giver| giver == escalation.request.user)
}

fn lost_basis(
    Outcome { after, events }: &Outcome<'_>,
    escalation: &Escalation,
    ctx: &Context<'_>,
) -> Option<&'static str> {
    let request = &escalation.request;
    let Some(eligibility) = after.eligibility(request.eligibility) else {
        return Some("its eligibility was withdrawn");
    };
    let widens_role = |event: &Event| match event {
        Event::RolePermissionsChanged(e) => e.role == request.role && !e.added.is_empty(),
        _ => false,
    };
    if !after.user(request.user).is_some_and(|user| user.is_active()) {
        Some("its requester was suspended or deleted")
    } else if !after.subjects_of(request.user).any(|subject| subject == eligibility.subject) {
        Some("its requester left the eligible group")
    } else if ctx.is_guard_enabled(Guard::EligibilityEndsForItsGiver)
        && after.has_ended_for_giver(eligibility, request.user, ctx.now)
    {
        Some("its requester gave the eligibility, and no longer has its role")
    } else if levels_below(after, ctx, eligibility, request.user, request.scope).is_none() {
        Some("the eligibility on the folder no longer reaches its namespace")
    } else if let Some(grant) = escalation.grant() {
        after.grant(grant).is_none().then_some("its grant was revoked")
    } else if events.iter().any(widens_role) {
        Some("the role got more permissions than were asked for")
    } else {
        (after.escalation(request.extends?)?.state(ctx.now) == EscalationState::Revoked)
            .then_some("the escalation that it extends was revoked")
    }
}

/// Returns the grants of some escalations, and those that their issuers could not have issued without an escalation.
/// Otherwise a user could outlast a revocation with a grant to themselves or to a friend.
fn resting_grants(
    before: &Policy,
    sources: &[&Escalation],
    ctx: &Context<'_>,
) -> Result<Vec<GrantId>, Refusal> {
    let of_escalations: BTreeSet<GrantId> =
        before.unfinished_escalations().filter_map(Escalation::grant).collect();
    let derived: BTreeSet<Uuid> = sources.iter().flat_map(|source| before.derived_from(source.id)).collect();
    let mut suspects: Vec<GrantView<'_>> = derived
        .into_iter()
        .filter_map(|id| before.grant(id.into()))
        .filter(|grant| !grant.has_ended(ctx.now) && !of_escalations.contains(&grant.id))
        .collect();
    if !suspects.is_empty() {
        let standing = without_escalations(before, ctx)?;
        let manage = [CorePermission::GrantManage.into()];
        let mut budgets = UserBudgets::new(STEPS_PER_USER);
        suspects.retain(|grant| {
            let (Actor::User(issuer) | Actor::Service(issuer)) = grant.issued_by else { return false };
            let given = content(before, grant);
            let duration = RequiredDuration::Until(grant.expires_at);
            let caller = Caller::of(*issuer);
            let check = || {
                standing.require_held(&caller, &manage, grant.scope, grant.reach, duration, ctx.now)?;
                standing.require_content_held(&caller, &given, grant.scope, grant.reach, duration, ctx.now)
            };
            !matches!(budgets.check(*issuer, check), Ok(Ok(())))
        });
    }
    Ok(sources
        .iter()
        .filter_map(|source| source.grant())
        .chain(suspects.iter().map(|grant| grant.id))
        .collect())
}

/// Returns the policy without the grants of escalations, and without all that may rest on one. It is costly, so a
/// command builds it once.
fn without_escalations(policy: &Policy, ctx: &Context<'_>) -> Result<Policy, Refusal> {
    let temporary: BTreeSet<GrantId> = policy
        .unfinished_escalations()
        .flat_map(|source| policy.derived_from(source.id).map(GrantId::from).chain(source.grant()))
        .filter(|id| policy.grant(*id).is_some())
        .collect();
    let revoked: Vec<Event> = temporary.into_iter().map(|grant| GrantRevoked { grant }.into()).collect();
    let mut standing = policy.clone();
    apply_events(&mut standing, &revoked, ctx)?;
    Ok(standing)
}
