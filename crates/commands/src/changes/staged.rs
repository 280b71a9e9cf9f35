//! The state after the items so far, and the look-ups in it.

use super::{FOLLOWING_CHANGES_MAX, goals::ObjectName};
use crate::{
    Command, Context,
    authorize::has_permission,
    batch::StagedPolicy,
    refusal::{Code, Refusal},
};
use charter_events::{Event, GroupId, ObjectId, ObjectType, Scope, Slug, SlugInHome};
use charter_policy::{ObjectView, Policy};
use uuid::Uuid;

pub(super) struct StagedChanges<'a, 'c> {
    pub(super) staged: StagedPolicy,
    pub(super) ctx: &'a mut Context<'c>,
    following_changes: usize,
}

impl<'a, 'c> StagedChanges<'a, 'c> {
    pub(super) fn new(policy: &Policy, ctx: &'a mut Context<'c>) -> Self {
        Self { staged: StagedPolicy::new(policy), ctx, following_changes: 0 }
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

    /// Finds an object by the caller's name for it, whether or not they may see it. Its own id comes first.
    pub(super) fn find_object(&self, name: &ObjectName) -> Option<ObjectView<'_>> {
        let policy = self.policy();
        policy.object(policy.object_by_key(self.ctx.caller, name.object_type.as_str(), name.key.as_str())?)
    }

    /// Returns the id of an object. For a missing one it is an id that commands report as a hidden one is.
    pub(super) fn object_id(&self, name: &ObjectName) -> ObjectId {
        self.find_object(name).map_or(ObjectId::UNKNOWN, |object| object.id)
    }

    /// Returns the id of a group, as [`Self::object_id`] does.
    pub(super) fn group_id(&self, name: &str) -> GroupId {
        let found = self.policy().group_by_name(self.ctx.caller, name);
        let is_shown =
            |group: &GroupId| !self.policy().is_group_hidden(self.ctx.caller, *group, self.ctx.now);
        found.filter(is_shown).unwrap_or(GroupId::UNKNOWN)
    }

    /// Returns the id of the group that the caller would create with this slug. An integration can name others too.
    pub(super) fn own_group_id(&self, slug: &Slug) -> GroupId {
        match self.policy().integration_of_caller(self.ctx.caller) {
            Some(integration) if SlugInHome::parse(slug.as_str()).is_none() => {
                self.group_id(&integration.stored_slug(slug.as_str()))
            }
            _ => self.group_id(slug.as_str()),
        }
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
