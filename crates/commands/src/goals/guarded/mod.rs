//! Changes that an application guards by a check of its own, such as "the user leads this team".
//!
//! The check is decided first, for the user. The items are then decided with the application's permissions, so the
//! application gains no power, and the log names the user and the check.
//!
//! Refusals: `integration_boundary` unless an integration acts for a user, and for an item that touches a ceiling, a
//! home or an account; `unknown_permission`, `forbidden` or `not_found` for the check; `not_found` for a name outside
//! the nearest home; `outlives_holder` if the check ends before the access that the items give; those of the items.

mod boundary;

use super::{Goal, ObjectName, reach, require_item_count, staged::StagedChanges};
use crate::{Code, CommandEvents, Context, Guard, Refusal, authorize::require_on_object, command::Decide};
use boundary::Boundary;
use charter_events::{
    Effect, EndedBy, Event, GrantId, IntegrationChecked, PermissionKey, Scope, Subject, Timestamp,
};
use charter_policy::{Caller, Policy};

/// Makes every goal hold, in order, if the user who is acted for has a permission on an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplyGuardedChanges {
    /// The permission that the user must have.
    pub permission: PermissionKey,
    /// The object on which they must have the permission.
    pub object: ObjectName,
    /// What should hold afterwards.
    pub items: Vec<Goal>,
}

impl Decide for ApplyGuardedChanges {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_item_count(&self.items)?;
        let acting = policy
            .integration_of_caller(ctx.caller)
            .filter(|_| matches!(ctx.caller, Caller::ActingFor { .. }));
        let integration = acting.ok_or_else(|| {
            let detail = "`check` is for an integration that acts for a user";
            Refusal::for_field(Code::IntegrationBoundary, "check", detail)
        })?;
        let permission = policy.permission(self.permission.as_str());
        if !permission.is_some_and(|known| policy.is_permission_known_to(integration, &known)) {
            let detail = format!("the catalog has no permission `{}`", self.permission);
            return Err(Refusal::for_field(Code::UnknownPermission, "check.permission", detail));
        }
        let mut staged = StagedChanges::new(policy, ctx);
        let object = policy.object(staged.names().object_id(&self.object));
        let object = object.ok_or_else(|| Refusal::not_found("check.object"))?;
        staged.ctx.guard(Guard::OwnCheckPasses, || {
            require_on_object(policy, staged.ctx, "check.object", &object, &self.permission)
        })?;

        let boundary = Boundary::around(policy, integration, object.id);
        let items = staged.as_application(|own| {
            let mut reach_inside = |goal| {
                own.ctx.guard(Guard::OwnCheckStaysInHome, || boundary.require_inside(own.names(), goal))?;
                reach(own, goal)
            };
            let results = self.items.iter().enumerate();
            let results =
                results.map(|(index, goal)| reach_inside(goal).map_err(|it| it.at_item(Some(index))));
            let mut results = results.collect::<Result<Vec<_>, _>>()?;
            own.take_from_other_shares(&self.items, &mut results)?;
            Ok(results)
        })?;
        let mut events = staged.into_events();
        ctx.guard(Guard::OwnCheckLasts, || {
            self.require_check_lasts(policy, ctx, Scope::Object(object.id), &events)
        })?;
        if !events.is_empty() {
            let permission = self.permission.clone();
            let checked =
                IntegrationChecked { integration: integration.service, permission, object: object.id };
            events.insert(0, checked.into());
        }
        Ok(CommandEvents { events, items, ..CommandEvents::default() })
    }
}

impl ApplyGuardedChanges {
    fn require_check_lasts(
        &self,
        before: &Policy,
        ctx: &Context<'_>,
        scope: Scope,
        events: &[Event],
    ) -> Result<(), Refusal> {
        let Some(end) = before.permission_ends_at(ctx.caller, &self.permission, scope, ctx.now) else {
            return Ok(());
        };
        if !events.iter().any(|event| gives_access_after(before, event, end)) {
            return Ok(());
        }
        let detail =
            format!("you have this permission until {end}, and the access that you give would last longer");
        Err(Refusal::for_field(Code::OutlivesHolder, "check", detail).missing(self.permission.as_str()))
    }
}

/// Whether an event may give access that lasts beyond a time. Only a grant has an end, so lifting a deny, joining a
/// group, adding to a role and moving an object all last for good.
fn gives_access_after(before: &Policy, event: &Event, end: Timestamp) -> bool {
    let lifts_deny = |grant: GrantId| {
        before.grant(grant).is_some_and(|it| it.effect == Effect::Deny && !it.has_ended(end))
    };
    match event {
        Event::GrantIssued(e) => e.effect == Effect::Allow && e.expires_at.is_none_or(|expiry| expiry > end),
        Event::GrantRevoked(e) => lifts_deny(e.grant),
        Event::GrantEnded(e) => !matches!(e.by, EndedBy::Object(_)) && lifts_deny(e.grant),
        Event::GroupMemberRemoved(e) => {
            before.is_bound_by_ceiling(e.group)
                || before.grants_of(Subject::Group(e.group)).any(|grant| grant.effect == Effect::Deny)
        }
        Event::RolePermissionsChanged(e) => !e.added.is_empty(),
        Event::ObjectInheritanceChanged(e) => e.inherits,
        Event::GroupMemberAdded(_) | Event::ObjectMoved(_) => true,
        _ => false,
    }
}
