//! The state after the items so far.

use super::{FOLLOWING_CHANGES_MAX, names::Names};
use crate::{
    Command, Context,
    allowance::{Allowance, SharedSteps},
    authorize::has_permission,
    batch::StagedPolicy,
    refusal::{Code, Refusal},
};
use charter_events::{Event, ObjectType, Scope};
use charter_policy::{Caller, Policy};
use uuid::Uuid;

pub(super) struct StagedChanges<'a, 'c> {
    pub(super) staged: StagedPolicy,
    pub(super) ctx: &'a mut Context<'c>,
    following_changes: usize,
    /// What the clean-ups after removed members may still take.
    pub(super) clean_up_steps: SharedSteps,
}

impl<'a, 'c> StagedChanges<'a, 'c> {
    pub(super) fn new(policy: &Policy, ctx: &'a mut Context<'c>) -> Self {
        Self {
            staged: StagedPolicy::new(policy),
            ctx,
            following_changes: 0,
            clean_up_steps: SharedSteps::quarter_of(Allowance::Ordinary),
        }
    }

    pub(super) fn into_events(self) -> Vec<Event> {
        self.staged.events
    }

    pub(super) const fn policy(&self) -> &Policy {
        self.staged.policy()
    }

    /// Decides a command and applies its events. Returns the id of what it created.
    pub(super) fn send(&mut self, command: impl Into<Command>) -> Result<Option<Uuid>, Refusal> {
        self.staged.decide_next(&command.into(), self.ctx)
    }

    /// Sends a command that changes one member of an item, which a refusal then names.
    pub(super) fn send_for(&mut self, member: &str, command: impl Into<Command>) -> Result<(), Refusal> {
        let named = |refusal| Refusal { field: Some(member.to_owned()), ..refusal };
        self.send(command).map(drop).map_err(named)
    }

    /// Counts the changes that follow from one member of an item, before they are made.
    pub(super) fn count_following_changes(&mut self, member: &str, changes: usize) -> Result<(), Refusal> {
        self.following_changes = self.following_changes.saturating_add(changes);
        if self.following_changes > FOLLOWING_CHANGES_MAX {
            let what = "memberships and owned objects that one request changes";
            return Err(Refusal::limit(member, what, FOLLOWING_CHANGES_MAX));
        }
        Ok(())
    }

    pub(super) const fn names(&self) -> Names<'_> {
        Names { policy: self.policy(), caller: self.ctx.caller, now: self.ctx.now }
    }

    /// Returns how many more changes may follow from the items of this request.
    pub(super) const fn following_changes_left(&self, maximum: usize) -> usize {
        maximum.saturating_sub(self.following_changes)
    }

    /// Makes changes with the permissions of the integration that sent the request, also if it acts for a user. If
    /// `change` fails or is stopped, none of its changes count.
    pub(super) fn as_application<T>(
        &mut self,
        change: impl FnOnce(&mut StagedChanges<'_, '_>) -> Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        self.as_caller(&self.ctx.caller.as_itself(), change)
    }

    /// Makes changes that the guards have accepted for the caller, and that need more than the caller's permissions.
    /// They are the application's if an application sent the request, and otherwise the server's.
    pub(super) fn on_callers_behalf<T>(
        &mut self,
        change: impl FnOnce(&mut StagedChanges<'_, '_>) -> Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        match self.policy().integration_of_caller(self.ctx.caller) {
            Some(_) => self.as_application(change),
            None => self.as_caller(&Caller::System, change),
        }
    }

    fn as_caller<T>(
        &mut self,
        caller: &Caller,
        change: impl FnOnce(&mut StagedChanges<'_, '_>) -> Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        let mut ctx = self.ctx.for_next_command();
        ctx.caller = caller;
        let mut own = StagedChanges::new(self.staged.policy(), &mut ctx);
        own.following_changes = self.following_changes;
        let result = change(&mut own)?;
        self.following_changes = own.following_changes;
        self.staged.adopt(own.staged);
        Ok(result)
    }

    /// Requires that the caller may learn that no object has a key. Those who choose the keys of a type learn that
    /// anyway. For others a missing object and a hidden one look alike, so neither may be reported as removed.
    pub(super) fn require_may_know_missing(
        &self,
        object_type: &ObjectType,
        field: &str,
    ) -> Result<(), Refusal> {
        let known = self.policy().object_type(object_type.as_str()).ok_or_else(|| {
            let detail = format!("the catalog has no object type `{object_type}`");
            Refusal::for_field(Code::UnknownObjectType, field, detail)
        })?;
        let chooses_keys = match self.policy().integration_of_caller(self.ctx.caller) {
            Some(integration) => object_type.is_folder() || *known.namespace == integration.name,
            None => has_permission(self.policy(), self.ctx, &known.definition.create, Scope::Global),
        };
        if chooses_keys { Ok(()) } else { Err(Refusal::not_found(field)) }
    }
}
