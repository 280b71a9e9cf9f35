//! Brings an object to its goal.

use super::{
    goal::{ObjectGoal, ObjectName},
    staged::StagedChanges,
};
use crate::{
    CreateObject, DeclareHome, DeleteObject, IssueGrant, MoveObject, RenameObject, SetInheritance,
    TransferObject,
    authorize::{can_see, has_permission, require_unchanged, type_definition},
    batch::StagedPolicy,
    item_result::ItemResult,
    refusal::{Code, Refusal},
};
use charter_events::{
    Affects, ChildTypes, Content, DisplayName, Effect, EndedBy, Event, GrantId, ObjectCreated, ObjectId,
    RoleId, Scope, Subject, Timestamp, UserId, UserReactivated,
};
use charter_policy::{Caller, ObjectView, UserStatus};
use uuid::Uuid;

/// A creation that the guards have accepted, and that is not part of the request yet.
pub(super) struct Trial {
    staged: StagedPolicy,
    object: ObjectId,
    pub(super) role_ends_at: Option<Timestamp>,
}

/// Returns the command that gives a user a role on an object and on all that the object holds.
pub(super) const fn role_on(
    object: ObjectId,
    user: UserId,
    role: RoleId,
    expires_at: Option<Timestamp>,
) -> IssueGrant {
    IssueGrant {
        subject: Subject::User(user),
        content: Content::Role(role),
        scope: Scope::Object(object),
        effect: Effect::Allow,
        not_before: None,
        expires_at,
        affects: Affects::All,
        child_types: ChildTypes::All,
    }
}

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_object(&mut self, goal: &ObjectGoal) -> Result<ItemResult, Refusal> {
        // Treat an object that the caller can't see as missing. The attempt to create it then gets the same refusal as
        // a plain `CreateObject`, and reveals nothing more.
        let found =
            self.names().find_object(&goal.object).filter(|object| can_see(self.policy(), self.ctx, object));
        let Some(object) = found else { return self.create_object(goal) };
        require_unchanged(self.ctx, object.changed_at)?;
        let id = object.id;
        let mut changed = self.update_object(id, goal)?;
        if goal.is_home && !self.policy().is_home(id) {
            self.send_for("home", DeclareHome { folder: id })?;
            changed.push("home");
        }
        Ok(ItemResult::updated(Some(id.as_uuid()), changed))
    }

    pub(super) fn remove_object(&mut self, name: &ObjectName) -> Result<ItemResult, Refusal> {
        let Some(object) = self.names().find_object(name).map(|object| object.id) else {
            self.require_may_know_missing(&name.object_type, "object")?;
            return Ok(ItemResult::gone(false));
        };
        self.send(DeleteObject { object })?;
        Ok(ItemResult::gone(true))
    }

    fn create_object(&mut self, goal: &ObjectGoal) -> Result<ItemResult, Refusal> {
        if self.ctx.if_match.is_some() {
            return Err(Refusal::new(Code::Stale, "the object does not exist, or you can't see it"));
        }
        let ObjectName { object_type, key } = &goal.object;
        let default_name = || DisplayName::of_unnamed_object(object_type, Some(key));
        let first_event = self.staged.events.len();
        let create = CreateObject {
            object_type: object_type.clone(),
            external_id: Some(key.clone()),
            name: goal.name.clone().unwrap_or_else(default_name),
            parent: goal
                .parent
                .as_ref()
                .and_then(Option::as_ref)
                .map(|folder| self.names().object_id(folder)),
        };
        let other_owner = goal.owner.filter(|owner| Some(*owner) != self.ctx.caller.user());
        let created =
            if other_owner.is_some() { self.create_for_another(create)? } else { self.send(create)? };
        let object = created.map_or(ObjectId::UNKNOWN, ObjectId::new);
        if goal.inherits == Some(false) {
            self.send_for("inherits", SetInheritance { object, inherits: false })?;
        }
        if let Some(owner) = other_owner {
            self.give_object(object, owner)?;
        }
        let events = self.staged.events.split_off(first_event);
        let merged = as_one_creation(events, &self.existing(object)?);
        self.staged.events.extend(merged);
        if goal.is_home {
            self.send_for("home", DeclareHome { folder: object })?;
        }
        Ok(ItemResult::created(created))
    }

    /// A creator with temporary access may name another owner too. So the creator's own grant gets no end, which would
    /// keep them from transferring the object. The log never gets that grant.
    fn create_for_another(&mut self, create: CreateObject) -> Result<Option<Uuid>, Refusal> {
        let mut decided =
            crate::decide(self.staged.policy(), &create.into(), &mut self.ctx.for_next_command())?;
        for event in &mut decided.events {
            if let Event::GrantIssued(owner_grant) = event {
                owner_grant.expires_at = None;
            }
        }
        self.staged.add(decided.events, self.ctx)?;
        Ok(decided.created)
    }

    /// The log gets no owner.
    pub(super) fn create_without_owner(
        &mut self,
        create: &CreateObject,
        role: RoleId,
    ) -> Result<ItemResult, Refusal> {
        let Trial { staged: trial, object, .. } = self.try_creation(create, Some(role))?;
        let owner_grant = trial.policy().object(object).and_then(|object| object.owner_grant);
        let without_owner = trial.events.into_iter().filter_map(|event| match event {
            Event::ObjectCreated(e) => Some(ObjectCreated { owner: None, ..e }.into()),
            Event::GrantIssued(e) if Some(e.grant) == owner_grant => None,
            other => Some(other),
        });
        self.staged.add(without_owner.collect(), self.ctx)?;
        Ok(ItemResult::created(Some(object.as_uuid())))
    }

    /// Lets the guards judge, on a copy, that the user who is acted for creates an object and gives themselves a role.
    /// The role ends with their right to create, so that temporary access leaves nothing behind.
    pub(super) fn try_creation(
        &mut self,
        create: &CreateObject,
        role: Option<RoleId>,
    ) -> Result<Trial, Refusal> {
        let &Caller::ActingFor { user, .. } = self.ctx.caller else {
            let detail = "`creator_role` is for an integration that acts for a user";
            return Err(Refusal::for_field(Code::IntegrationBoundary, "creator_role", detail));
        };
        let mut staged = StagedPolicy::new(self.policy());
        let created = staged.decide_next(&create.clone().into(), self.ctx)?;
        let object = created.map_or(ObjectId::UNKNOWN, ObjectId::new);
        let policy = self.policy();
        let parent = create.parent.map_or(Scope::Global, Scope::Object);
        let role_ends_at = policy.object_type(create.object_type.as_str()).and_then(|known| {
            policy.permission_ends_at(self.ctx.caller, &known.definition.create, parent, self.ctx.now)
        });
        if let Some(role) = role {
            let own_role = role_on(object, user, role, role_ends_at);
            let named = |refusal| Refusal { field: Some("creator_role".to_owned()), ..refusal };
            staged.decide_next(&own_role.into(), self.ctx).map_err(named)?;
        }
        Ok(Trial { staged, object, role_ends_at })
    }

    /// An application also mirrors the objects of its suspended users. A new owner must be active, so the transfer is
    /// judged as if the user were. The log gets no event about the account.
    fn give_object(&mut self, object: ObjectId, owner: UserId) -> Result<(), Refusal> {
        let transfer = TransferObject { object, owner };
        let is_suspended = self.policy().user(owner).is_some_and(|user| user.status == UserStatus::Suspended);
        if !(is_suspended && self.is_own_user(owner)) {
            return self.send_for("owner", transfer);
        }
        let mut as_if_active = StagedPolicy::new(self.policy());
        as_if_active.add(vec![UserReactivated { user: owner }.into()], self.ctx)?;
        let named = |refusal| Refusal { field: Some("owner".to_owned()), ..refusal };
        as_if_active.decide_next(&transfer.into(), self.ctx).map_err(named)?;
        self.staged.add(as_if_active.events.split_off(1), self.ctx)
    }

    /// Returns the members that differed. Inheritance goes off before a move and on after it, so that the object never
    /// takes grants that it has neither before nor afterwards. The transfer comes last, as it may end the caller's
    /// access.
    pub(super) fn update_object(
        &mut self,
        object: ObjectId,
        goal: &ObjectGoal,
    ) -> Result<Vec<&'static str>, Refusal> {
        let before = self.existing(object)?;
        let name = goal.name.clone().filter(|name| name != before.name);
        let inherits = goal.inherits.filter(|inherits| *inherits != before.inherits);
        let application = self.policy().integration_served_by(self.ctx.caller).map(|it| it.service);
        let owner = goal.owner.filter(|owner| Some(*owner) != before.owner.or(application));
        let parent = self.parent_of(&before, goal)?.filter(|parent| *parent != before.parent);
        let differences = [
            ("name", name.is_some()),
            ("parent", parent.is_some()),
            ("inherits", inherits.is_some()),
            ("owner", owner.is_some()),
        ];
        if name.is_some() {
            self.send_for("name", RenameObject { object, name, external_id: None })?;
        }
        if inherits == Some(false) {
            self.send_for("inherits", SetInheritance { object, inherits: false })?;
        }
        if let Some(parent) = parent {
            self.send_for("parent", MoveObject { object, parent })?;
        }
        if inherits == Some(true) {
            self.send_for("inherits", SetInheritance { object, inherits: true })?;
        }
        match owner {
            Some(_) if owner == application => self.keep_for_application(object)?,
            Some(owner) => self.give_object(object, owner)?,
            None => {}
        }
        Ok(differences.into_iter().filter(|(_, differs)| *differs).map(|(member, _)| member).collect())
    }

    /// Returns the parent that a goal names, if any. "Unchanged" would confirm a guess of a hidden folder, so the
    /// caller must see it or be allowed to create there.
    fn parent_of(
        &self,
        object: &ObjectView<'_>,
        goal: &ObjectGoal,
    ) -> Result<Option<Option<ObjectId>>, Refusal> {
        let Some(Some(name)) = &goal.parent else { return Ok(goal.parent.as_ref().map(|_| None)) };
        let policy = self.policy();
        let create = &type_definition(policy, object)?.create;
        let may_know = |folder: &ObjectView<'_>| {
            has_permission(policy, self.ctx, create, Scope::Object(folder.id))
                || can_see(policy, self.ctx, folder)
        };
        let folder =
            self.names().find_object(name).filter(may_know).ok_or_else(|| Refusal::not_found("parent"))?;
        Ok(Some(Some(folder.id)))
    }

    fn existing(&self, object: ObjectId) -> Result<ObjectView<'_>, Refusal> {
        self.policy().object(object).ok_or_else(|| Refusal::not_found("object"))
    }
}

/// Replaces the events that create an object, turn its inheritance off and transfer it by those that create it as it
/// is then. The guards have judged each subcommand. The log gets two events in place of six, and no owner who never was
/// one.
fn as_one_creation(events: Vec<Event>, object: &ObjectView<'_>) -> Vec<Event> {
    let first_owner_grant: Option<GrantId> = events.iter().find_map(|event| match event {
        Event::GrantEnded(e) if e.by == EndedBy::Transfer(object.id) => Some(e.grant),
        _ => None,
    });
    let merged = events.into_iter().filter_map(|event| match event {
        Event::ObjectCreated(e) => {
            Some(ObjectCreated { owner: object.owner, inherits: object.inherits, ..e }.into())
        }
        Event::ObjectInheritanceChanged(_) | Event::ObjectTransferred(_) => None,
        Event::GrantIssued(e) if Some(e.grant) == first_owner_grant => None,
        Event::GrantEnded(e) if Some(e.grant) == first_owner_grant => None,
        other => Some(other),
    });
    merged.collect()
}
