//! Keeps a guarded change in the nearest home of the checked object, or outside all homes if that object lies in none.
//!
//! The names of an item are judged before the item is decided. What lies outside is refused like what is missing, so
//! that not even the outcome `unchanged` tells a user anything about another customer.

use crate::{
    Code, Refusal,
    goals::{ContentName, Goal, GrantGoal, ObjectGoal, ObjectName, RoleName, SubjectName, names::Names},
};
use charter_events::{ObjectId, QualifiedSlug, Scope, SlugInHome};
use charter_policy::{Integration, Policy};

pub(super) struct Boundary {
    checked: ObjectId,
    container: ObjectId,
    /// Whether the container is the application's folder. Only then may items change the groups and roles outside
    /// homes.
    is_whole_application: bool,
}

impl Boundary {
    pub(super) fn around(policy: &Policy, integration: &Integration, object: ObjectId) -> Self {
        let home = policy.homes_around(object).next().filter(|home| policy.lies_in(integration, *home));
        let container = home.unwrap_or(integration.folder);
        Self { checked: object, container, is_whole_application: container == integration.folder }
    }

    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn require_inside(&self, names: Names<'_>, goal: &Goal) -> Result<(), Refusal> {
        let policy = names.policy;
        match goal {
            Goal::Object(object) => self.object(names, object),
            Goal::NoObject(name) => match names.find_object(name) {
                Some(object) if !self.contains(policy, Scope::Object(object.id)) => {
                    Err(Refusal::not_found("object"))
                }
                Some(object) if policy.is_home(object.id) => Err(untouchable("a home")),
                Some(_) | None => Ok(()),
            },
            Goal::Grant(grant) | Goal::NoGrant(grant) => self.grant(names, grant),
            Goal::Access(access) => self.grant(names, &access.to_grant()),
            Goal::Group { slug, .. } | Goal::NoGroup(slug) => self.slug(names, slug),
            Goal::Role(role) if role.revision.is_some() => Err(untouchable("the application's revision")),
            Goal::Role(role) => self.slug(names, &role.slug),
            Goal::NoRole(name) => {
                let role = policy.role(names.role_id(name));
                self.changeable(policy, "role", role.map(|role| policy.scope_of_role(role.id)))
            }
            Goal::Member(member) | Goal::NoMember(member) => {
                let group = policy.group(names.group_id(&member.group));
                self.changeable(policy, "group", group.map(|group| policy.scope_of_group(group.id)))
            }
            Goal::CustomerMember(member) | Goal::NoCustomerMember { member, .. } => {
                found("customer", self.contains(policy, Scope::Object(names.customer_id(&member.home))))
            }
            Goal::Ceiling(_) | Goal::NoCeiling(_) => Err(untouchable("a ceiling")),
            Goal::Customer(_) | Goal::NoCustomer(_) | Goal::Leaver(_) => Err(untouchable("a home")),
            Goal::User { .. } | Goal::NoUser(_) | Goal::Absent { .. } => Err(untouchable("an account")),
            Goal::UnownedObject { .. } => Err(untouchable("a creator's role")),
        }
    }

    fn contains(&self, policy: &Policy, scope: Scope) -> bool {
        let is_in_another_home = || {
            let nearest = scope.object().and_then(|object| policy.homes_around(object).next());
            nearest.is_some_and(|home| policy.is_below(home, self.container))
        };
        policy.is_within(scope, Scope::Object(self.container))
            && !(self.is_whole_application && is_in_another_home())
    }

    /// Whether a change of a container would reach into homes, although the check lies neither on it nor above it.
    fn reaches_into_homes(&self, policy: &Policy, object: ObjectId) -> bool {
        self.is_whole_application
            && !policy.is_within(Scope::Object(object), Scope::Object(self.checked))
            && policy.homes_within(object).any(|home| home != self.container)
    }

    fn named_object(&self, names: Names<'_>, field: &str, name: &ObjectName) -> Result<Scope, Refusal> {
        let scope = Scope::Object(names.object_id(name));
        found(field, self.contains(names.policy, scope)).map(|()| scope)
    }

    fn object(&self, names: Names<'_>, goal: &ObjectGoal) -> Result<(), Refusal> {
        let policy = names.policy;
        if goal.is_home {
            return Err(untouchable("a home"));
        }
        let parent = goal.parent.as_ref().and_then(Option::as_ref);
        let destination = parent.map(|name| self.named_object(names, "parent", name)).transpose()?;
        let Some(object) = names.find_object(&goal.object) else { return Ok(()) };
        if !self.contains(policy, Scope::Object(object.id)) {
            let detail = "an object of this type in another home already has this id";
            return Err(Refusal::for_field(Code::NameTaken, "external_id", detail));
        }
        let gets_owner = goal.owner.is_some_and(|owner| object.owner != Some(owner));
        let is_renamed = goal.name.as_ref().is_some_and(|name| name != object.name);
        if (policy.is_home(object.id) && (gets_owner || is_renamed))
            || (gets_owner && self.reaches_into_homes(policy, object.id))
        {
            return Err(untouchable("a home"));
        }
        let origin = object.parent.map_or(Scope::Global, Scope::Object);
        let Some(destination) = destination.filter(|destination| *destination != origin) else {
            return Ok(());
        };
        if policy.homes_within(object.id).next().is_some() {
            return Err(untouchable("a home"));
        }
        if policy.ceilings_reaching(origin).any(|ceiling| !policy.is_within(destination, ceiling.scope)) {
            return Err(untouchable("what lies under a ceiling"));
        }
        Ok(())
    }

    fn grant(&self, names: Names<'_>, goal: &GrantGoal) -> Result<(), Refusal> {
        let policy = names.policy;
        let name = goal.scope.as_ref().ok_or_else(|| Refusal::not_found("scope"))?;
        self.named_object(names, "scope", name)?;
        if self.reaches_into_homes(policy, names.object_id(name)) {
            return Err(untouchable("the grants above a home"));
        }
        if let SubjectName::Group(name) = &goal.subject {
            let group = names.group_id(name);
            let exists = policy.group(group).is_some() || policy.built_in_group(group).is_some();
            found("subject", exists && self.may_use(policy, policy.scope_of_group(group)))?;
        }
        match &goal.content {
            ContentName::Role(role) => self.role(names, role),
            ContentName::Keys(_) => Ok(()),
        }
    }

    fn role(&self, names: Names<'_>, name: &RoleName) -> Result<(), Refusal> {
        let policy = names.policy;
        let role = policy.role(names.role_id(name));
        found("role", role.is_some_and(|role| self.may_use(policy, policy.scope_of_role(role.id))))
    }

    /// A grant may also name the groups and roles of the homes further up, and those without a home.
    fn may_use(&self, policy: &Policy, own_scope: Scope) -> bool {
        self.contains(policy, own_scope) || policy.is_within(Scope::Object(self.container), own_scope)
    }

    /// Judges a group or role that an item creates or changes, by the home in its name.
    fn slug(&self, names: Names<'_>, slug: &QualifiedSlug) -> Result<(), Refusal> {
        let policy = names.policy;
        let home = names.stored_slug(slug).and_then(|stored| Some(SlugInHome::parse(&stored)?.home));
        match home {
            Some(home) => found("home", self.contains(policy, Scope::Object(home))),
            None if self.is_whole_application => Ok(()),
            None => Err(untouchable("a group or role outside the home")),
        }
    }

    /// Judges an existing group or role that an item changes, by its own scope.
    fn changeable(&self, policy: &Policy, field: &str, own_scope: Option<Scope>) -> Result<(), Refusal> {
        let is_inside =
            |scope| self.contains(policy, scope) || (self.is_whole_application && scope == Scope::Global);
        found(field, own_scope.is_some_and(is_inside))
    }
}

fn found(field: &str, is_found: bool) -> Result<(), Refusal> {
    if is_found { Ok(()) } else { Err(Refusal::not_found(field)) }
}

fn untouchable(what: &str) -> Refusal {
    Refusal::new(Code::IntegrationBoundary, format!("a request with a `check` can't change {what}"))
}
