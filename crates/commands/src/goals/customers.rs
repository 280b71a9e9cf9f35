//! Creates, changes and deletes a customer: a home, its group of members, and the ceiling that shuts out everyone else.
//!
//! Refusals: `integration_boundary` unless an integration sends the item, and for a user who would delete a customer or
//! change its rule; `name_taken` for a container that is not this customer; those of the ordinary commands.

use super::{
    CustomerGoal, FOLLOWING_CHANGES_MAX, ItemResult, ObjectGoal, ObjectName, absence::ABSENT,
    objects::role_on, staged::StagedChanges,
};
use crate::{
    AddMember, Code, CreateGroup, CreateObject, DeclareHome, Refusal, SetCeiling,
    authorize::{can_see, require_unrestricted_token},
    core_catalog::parse_constant,
    homes::removal_steps,
};
use charter_events::{
    DisplayName, GroupId, HomeRuleSet, IntegrationRow, ObjectId, RoleId, Scope, SlugInHome, Timestamp,
};
use charter_policy::{CUSTOMER_CEILING, CUSTOMER_MEMBERS, Caller, ObjectView};

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_customer(&mut self, goal: &CustomerGoal) -> Result<ItemResult, Refusal> {
        self.require_integration()?;
        // Treat a container that the caller can't see as missing. The attempt to create it reveals nothing more.
        let found =
            self.names().find_object(&goal.home).filter(|home| can_see(self.policy(), self.ctx, home));
        let Some(home) = found else { return self.create_customer(goal) };
        self.require_same_customer(&home, goal)?;
        let home = home.id;
        let container = ObjectGoal {
            object: goal.home.clone(),
            name: goal.name.clone(),
            parent: goal.parent.clone().map(Some),
            owner: None,
            inherits: None,
            is_home: true,
        };
        let mut changed = self.update_object(home, &container)?;
        let policy = self.policy();
        if let Some(members) =
            policy.members_group_of_home(home).filter(|_| policy.members_of_customer(home).is_none())
        {
            self.shut_out_others(home, members)?;
            changed.push("ceiling");
        }
        if self.set_rule(home, goal.keeps_administrator)? {
            changed.push("keep_administrator");
        }
        if self.note_return(IntegrationRow::Customer(home))? {
            changed.push(ABSENT);
        }
        Ok(ItemResult::updated(Some(home.as_uuid()), changed))
    }

    /// Requires that an existing container is the customer that the goal means.
    fn require_same_customer(&self, home: &ObjectView<'_>, goal: &CustomerGoal) -> Result<(), Refusal> {
        let policy = self.policy();
        let taken = |detail: &str| Err(Refusal::for_field(Code::NameTaken, "external_id", detail));
        let moves =
            goal.parent.as_ref().is_some_and(|parent| Some(self.names().object_id(parent)) != home.parent);
        let Some(members) = policy.members_of_customer(home.id) else {
            // A customer that has lost only its ceiling gets the ceiling back.
            let has_lost_ceiling =
                policy.members_group_of_home(home.id).is_some() && goal.parent.is_some() && !moves;
            if has_lost_ceiling && !self.is_for_user() {
                return Ok(());
            }
            return taken("another object already has this id, and is no customer: choose another id");
        };
        let renames = goal.name.as_ref().is_some_and(|name| name != home.name);
        let is_strangers =
            goal.first_administrator.as_ref().is_some_and(|it| !policy.is_member(members, it.user));
        if is_strangers && (moves || renames) {
            return taken("another customer already has this id: choose another id");
        }
        Ok(())
    }

    /// A user who is acted for needs what it takes to create the container, and the rest is the application's work.
    fn create_customer(&mut self, goal: &CustomerGoal) -> Result<ItemResult, Refusal> {
        let ObjectName { object_type, key } = &goal.home;
        let create = CreateObject {
            object_type: object_type.clone(),
            external_id: Some(key.clone()),
            name: goal.name.clone().unwrap_or_else(|| DisplayName::of_unnamed_object(object_type, Some(key))),
            parent: goal.parent.as_ref().map(|parent| self.names().object_id(parent)),
        };
        let role = goal.first_administrator.as_ref().map(|first| self.names().role_id(&first.role));
        let role_ends_at = if self.is_for_user() { self.try_as_user(&create, role)? } else { None };
        self.as_application(|own| {
            let created = own.send(create)?;
            let home = created.map_or(ObjectId::UNKNOWN, ObjectId::new);
            own.send_for("type", DeclareHome { folder: home })?;
            let slug = parse_constant(&SlugInHome { home, local: CUSTOMER_MEMBERS }.to_string())?;
            let members = own.send(CreateGroup { slug, name: parse_constant(CUSTOMER_MEMBERS)? })?;
            let members = members.map_or(GroupId::UNKNOWN, GroupId::new);
            own.shut_out_others(home, members)?;
            if let Some((first, role)) = goal.first_administrator.as_ref().zip(role) {
                own.send_for("administrator", AddMember { group: members, user: first.user })?;
                own.send_for("role", role_on(home, first.user, role, role_ends_at))?;
            }
            own.set_rule(home, goal.keeps_administrator)?;
            Ok(ItemResult::created(created))
        })
    }

    fn try_as_user(
        &mut self,
        create: &CreateObject,
        role: Option<RoleId>,
    ) -> Result<Option<Timestamp>, Refusal> {
        let trial = self.try_creation(create, role).map_err(|refusal| match refusal.field.as_deref() {
            Some("creator_role") => Refusal { field: Some("role".to_owned()), ..refusal },
            _ => refusal,
        })?;
        Ok(trial.role_ends_at)
    }

    fn shut_out_others(&mut self, home: ObjectId, members: GroupId) -> Result<(), Refusal> {
        let slug = parse_constant(CUSTOMER_CEILING)?;
        let scope = Scope::Object(home);
        self.send(SetCeiling { scope, slug, permissions: None, binds: None, excepts: vec![members] })
            .map(drop)
    }

    /// Returns whether the rule differed.
    fn set_rule(&mut self, home: ObjectId, keeps_administrator: Option<bool>) -> Result<bool, Refusal> {
        let present = self.policy().keeps_administrator(home);
        let Some(keeps_administrator) = keeps_administrator.filter(|wanted| *wanted != present) else {
            return Ok(false);
        };
        self.require_application_itself("keep_administrator", "change this rule")?;
        self.staged.add(vec![HomeRuleSet { folder: home, keeps_administrator }.into()], self.ctx)?;
        Ok(true)
    }

    pub(super) fn remove_customer(&mut self, name: &ObjectName) -> Result<ItemResult, Refusal> {
        self.require_integration()?;
        self.require_application_itself("customer", "delete a customer")?;
        let Some(home) = self.names().find_object(name).map(|home| home.id) else {
            self.require_may_know_missing(&name.object_type, "customer")?;
            return Ok(ItemResult::gone(false));
        };
        if !self.policy().is_home(home) {
            return Err(Refusal::new(Code::InvalidState, "this object is no customer"));
        }
        let too_large = || {
            let detail = format!(
                "one request deletes at most {FOLLOWING_CHANGES_MAX} objects, groups and roles: first send the deletions \
                 that `GET /api/v1/homes/{{id}}/removal` lists"
            );
            Refusal::new(Code::LimitExceeded, detail)
        };
        if self.policy().subtree(home).nth(FOLLOWING_CHANGES_MAX).is_some() {
            return Err(too_large());
        }
        let steps = removal_steps(self.policy(), home);
        self.count_following_changes("customer", steps.len()).map_err(|_| too_large())?;
        for step in steps {
            self.send_for("customer", step)?;
        }
        Ok(ItemResult::gone(true))
    }

    pub(super) const fn is_for_user(&self) -> bool {
        matches!(self.ctx.caller, Caller::ActingFor { .. })
    }

    pub(super) fn require_integration(&self) -> Result<(), Refusal> {
        match self.policy().integration_of_caller(self.ctx.caller) {
            Some(_) => Ok(()),
            None => Err(Refusal::new(Code::IntegrationBoundary, "only an integration has customers")),
        }
    }

    fn require_application_itself(&self, field: &str, action: &str) -> Result<(), Refusal> {
        if self.is_for_user() {
            let detail = format!("an integration can {action} only as itself, not for a user");
            return Err(Refusal::for_field(Code::IntegrationBoundary, field, detail));
        }
        require_unrestricted_token(self.ctx)
    }
}
