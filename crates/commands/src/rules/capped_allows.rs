//! Refuses an allow, a request, an escalation or a transfer that would give a user nothing because of a ceiling.
//!
//! Refusals: `above_ceiling`.

use crate::{Code, Command, CommandEvents, Context, Guard, Refusal, staging::policy_after};
use charter_events::{Content, Effect, EscalationRequest, Event, Scope, Subject, UserId};
use charter_policy::Policy;

/// What an event gives to one user, or asks for.
struct Allow {
    user: UserId,
    content: Content,
    scope: Scope,
}

impl Allow {
    const fn of_escalation(request: &EscalationRequest) -> Self {
        Self { user: request.user, content: Content::Role(request.role), scope: request.scope }
    }

    fn of_event(before: &Policy, event: &Event) -> Option<Self> {
        match event {
            Event::GrantIssued(e) if e.effect == Effect::Allow => {
                let Subject::User(user) = e.subject else { return None };
                Some(Self { user, content: e.content.clone(), scope: e.scope })
            }
            Event::AccessRequestOpened(e) => {
                // If the object is hidden from the requester, check only platform-wide ceilings. A refusal caused by a
                // ceiling on the object or its folders would reveal that the object exists.
                let scope = e.object.filter(|_| !e.is_hidden).map_or(Scope::Global, Scope::Object);
                Some(Self { user: e.user, content: e.content.clone(), scope })
            }
            Event::EscalationApproved(e) => {
                Some(Self::of_escalation(&before.escalation(e.escalation)?.request))
            }
            _ => None,
        }
    }

    fn require_uncapped(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        let content = policy.content_items(&self.content);
        let is_capped = policy.is_wholly_capped(Subject::User(self.user), &content, self.scope, ctx.now);
        if !is_capped || !ctx.is_guard_enabled(Guard::NothingAboveCeiling) {
            return Ok(());
        }
        let who = if ctx.caller.user() == Some(self.user) { "you" } else { "the user" };
        let detail = format!(
            "this would give {who} nothing, because a ceiling caps all of these permissions there. No grant or \
             approval gets past a ceiling"
        );
        Err(Refusal::new(Code::AboveCeiling, detail))
    }

    /// The caller of an undo has named no user, and may read the history, which has the grant.
    fn refusal_of_undo(&self) -> Refusal {
        let place = match self.scope {
            Scope::Global => "the platform".to_owned(),
            Scope::Object(object) => format!("object {object}"),
        };
        let detail = format!(
            "can't restore the grant of user {} on {place}, because a ceiling caps all of its permissions there. \
             Except the user from the ceiling first, or make the other changes without an undo",
            self.user
        );
        Refusal::new(Code::AboveCeiling, detail)
    }
}

pub(crate) fn require_uncapped_escalation(
    policy: &Policy,
    ctx: &Context<'_>,
    request: &EscalationRequest,
) -> Result<(), Refusal> {
    Allow::of_escalation(request).require_uncapped(policy, ctx)
}

/// Judges a whole command, because a later subcommand may put the user into an excepted group.
pub(crate) fn require_uncapped_allows(
    before: &Policy,
    command: &Command,
    decided: &CommandEvents,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let events = &decided.events;
    let may_have_ceilings =
        before.has_ceilings() || events.iter().any(|event| matches!(event, Event::CeilingSet(_)));
    if !may_have_ceilings || events.iter().all(|event| Allow::of_event(before, event).is_none()) {
        return Ok(());
    }
    let after = policy_after(before, events, ctx)?;
    let has_ended = |event: &Event| matches!(event, Event::GrantIssued(e) if after.grant(e.grant).is_none());
    for event in events.iter().filter(|event| !has_ended(event)) {
        let Some(allow) = Allow::of_event(before, event) else { continue };
        allow.require_uncapped(&after, ctx).map_err(|refusal| match command {
            Command::Undo(_) => allow.refusal_of_undo(),
            _ => refusal.at_item(item_of(decided, event)),
        })?;
    }
    Ok(())
}

/// Finds the item of a request that led to a grant. The grant of an owner belongs to the item of its object.
pub(super) fn item_of(decided: &CommandEvents, event: &Event) -> Option<usize> {
    let Event::GrantIssued(issued) = event else { return None };
    let item_with = |id| decided.items.iter().rposition(|item| item.id == Some(id));
    item_with(issued.grant.as_uuid()).or_else(|| item_with(issued.scope.object()?.as_uuid()))
}
