//! Runs after every command: ends the eligibilities and escalations whose basis it removes, with all that rests on
//! them. So no other command has to know of escalations.

use crate::{Context, Refusal, authorize::core_key, delegation::content, last_administrator::apply_events};
use charter_events::{
    Actor, CredentialTokenRevoked, EligibilityWithdrawn, EscalationCancelled, EscalationRevoked, Event,
    GrantId, GrantRevoked, Scope, TokenId,
};
use charter_policy::{Caller, Escalation, EscalationState, GrantView, Policy, RequiredDuration};
use std::collections::BTreeSet;
use uuid::Uuid;

const DERIVED_MAX: usize = 2_000;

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
    if before.eligibilities().next().is_none() || !events.iter().any(|event| may_remove_basis(before, event))
    {
        return Ok(());
    }
    let (decided, mut outcome) = (std::mem::take(events), Outcome { after: before.clone(), events });
    outcome.add(decided, ctx)?;
    let dangling: BTreeSet<_> = outcome
        .events
        .iter()
        .filter_map(deleted)
        .flat_map(|id| outcome.after.eligibilities_naming(id))
        .map(|it| it.id)
        .collect();
    outcome.add(
        dangling.into_iter().map(|eligibility| EligibilityWithdrawn { eligibility }.into()).collect(),
        ctx,
    )?;
    // The second round finds the extensions of what the first one ended.
    for _ in 0..2 {
        let open = outcome.after.unfinished_escalations().filter(|it| it.state(ctx.now).is_open());
        let ended = open
            .filter_map(|it| Some(early_end(it, ctx, lost_basis(&outcome, it, ctx)?.to_owned())))
            .collect();
        outcome.add(ended, ctx)?;
    }
    for it in before.unfinished_escalations() {
        if outcome.after.escalation(it.id).is_some_and(|it| it.state(ctx.now) == EscalationState::Revoked) {
            let grants =
                resting_grants(before, it, ctx)?.into_iter().filter(|id| outcome.after.grant(*id).is_some());
            let tokens =
                before.derived_from(it.id).map(TokenId::new).filter(|id| outcome.after.token(*id).is_some());
            let ended = grants
                .map(|grant| GrantRevoked { grant }.into())
                .chain(tokens.map(|token| CredentialTokenRevoked { token }.into()))
                .collect();
            outcome.add(ended, ctx)?;
        }
    }
    Ok(())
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

pub(super) fn early_end(it: &Escalation, ctx: &Context<'_>, reason: String) -> Event {
    let (escalation, by) = (it.id, ctx.caller.user());
    match it.activation {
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

fn may_remove_basis(before: &Policy, event: &Event) -> bool {
    match event {
        Event::GrantRevoked(e) => before.is_escalation_grant(e.grant),
        Event::GrantEnded(_)
        | Event::UserSuspended(_)
        | Event::UserDeletionScheduled(_)
        | Event::GroupMemberRemoved(_)
        | Event::RolePermissionsChanged(_)
        | Event::EligibilityWithdrawn(_)
        | Event::EscalationRevoked(_) => true,
        event => deleted(event).is_some(),
    }
}

fn lost_basis(
    Outcome { after, events }: &Outcome<'_>,
    it: &Escalation,
    ctx: &Context<'_>,
) -> Option<&'static str> {
    let request = &it.request;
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
    } else if let Some(grant) = it.grant() {
        after.grant(grant).is_none().then_some("its grant was revoked")
    } else if events.iter().any(widens_role) {
        Some("the role got more permissions than were asked for")
    } else {
        (after.escalation(request.extends?)?.state(ctx.now) == EscalationState::Revoked)
            .then_some("the escalation that it extends was revoked")
    }
}

/// Returns the grant of an escalation, and those that their issuers could not have issued without an escalation.
/// Otherwise a user could outlast a revocation with a grant to themselves or to a friend.
fn resting_grants(before: &Policy, it: &Escalation, ctx: &Context<'_>) -> Result<Vec<GrantId>, Refusal> {
    let grants_from =
        |source: &Escalation| before.derived_from(source.id).filter_map(|id| before.grant(id.into()));
    let mut suspects: Vec<_> = grants_from(it)
        .filter(|grant| !grant.has_ended(ctx.now) && !before.is_escalation_grant(grant.id))
        .collect();
    if !suspects.is_empty() {
        let temporary: BTreeSet<_> = before
            .unfinished_escalations()
            .flat_map(|source| grants_from(source).map(|grant| grant.id).chain(source.grant()))
            .collect();
        let revoked: Vec<Event> = temporary
            .into_iter()
            .filter(|id| before.grant(*id).is_some())
            .map(|grant| GrantRevoked { grant }.into())
            .collect();
        let (mut standing, manage) = (before.clone(), core_key("core.grant.manage")?);
        apply_events(&mut standing, &revoked, ctx)?;
        suspects.retain(|grant: &GrantView<'_>| {
            let (Actor::User(issuer) | Actor::Service(issuer)) = grant.issued_by else { return false };
            let (needed, duration) = (
                [content(before, grant), vec![manage.clone().into()]].concat(),
                RequiredDuration::Until(grant.expires_at),
            );
            standing
                .require_held(&Caller::of(*issuer), &needed, grant.scope, grant.reach, duration, ctx.now)
                .is_err()
        });
    }
    Ok(it.grant().into_iter().chain(suspects.iter().map(|grant| grant.id)).collect())
}
