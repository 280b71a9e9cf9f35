//! Which decisions a reader follows, and which events and grants can't affect those decisions.

use crate::{
    Policy,
    containers::index::{ContentIx, GrantIx, KeyIx, ObjectIx, RoleOrKeys, SubjectIx},
    questions::evaluator::{Evaluator, Principal, subjects_of},
    state::{ancestry::Ancestry, entries::Entries, grants::Grant},
    work,
};
use charter_events::{
    Area, CatalogEvent, CeilingEvent, ContainerTypesRegistered, Content, Event, GrantEvent, GrantId,
    GrantIssued, GroupEvent, GroupId, ObjectEvent, ObjectId, ObjectType, OperationsEvent, Pattern,
    PermissionKey, RoleEvent, Scope, Timestamp, UserId,
};
use std::sync::Arc;

/// The scopes on which access is followed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Places {
    /// Every object, and the global scope.
    #[default]
    All,
    /// One scope, without its contents.
    One(Scope),
    /// A folder and everything in it. Access to an object that leaves the folder counts as lost.
    Within(ObjectId),
}

/// The decisions that a reader follows. What the filter names need not exist in every state.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AccessFilter {
    /// Only this permission.
    pub permission: Option<PermissionKey>,
    /// Only the permissions that one of these patterns matches.
    pub patterns: Option<Arc<[Pattern]>>,
    /// Only this user.
    pub user: Option<UserId>,
    /// Only these scopes.
    pub places: Places,
    /// Only objects of this type.
    pub object_type: Option<ObjectType>,
    /// Whether a permission is left out on objects whose type the catalog does not list for it. The object that
    /// `places` names is never left out.
    pub applicable_only: bool,
}

impl AccessFilter {
    /// Whether an event may affect the decisions, given the policy before the event's command. If no event of a command
    /// does, the command changes neither a decision nor [`Self::next_boundary`].
    pub fn is_affected_by(&self, policy: &Policy, event: &Event) -> bool {
        match self.resolve(policy) {
            Some(resolved) => resolved.is_affected_by(event),
            None => self.may_be_completed_by(event),
        }
    }

    /// Returns the first time after `after` at which a grant begins or ends that may affect the decisions.
    pub fn next_boundary(&self, policy: &Policy, after: Timestamp) -> Option<Timestamp> {
        let resolved = self.resolve(policy)?;
        let mut next = None;
        for (_, grant) in resolved.timed_grants() {
            let mut boundaries = [Some(grant.not_before), grant.expires_at.time()].into_iter().flatten();
            if let Some(time) = boundaries.find(|time| *time > after)
                && next.is_none_or(|next| time < next)
                && resolved.depends_on(grant)
            {
                next = Some(time);
            }
        }
        next
    }

    pub(crate) fn follows_key(&self, key: &PermissionKey) -> bool {
        self.permission.as_ref().is_none_or(|followed| followed == key)
            && self.patterns.as_ref().is_none_or(|patterns| patterns.iter().any(|it| it.matches(key)))
    }

    /// Returns the object that `places` names.
    pub(crate) const fn object(&self) -> Option<ObjectId> {
        match self.places {
            Places::One(Scope::Object(object)) | Places::Within(object) => Some(object),
            Places::One(Scope::Global) | Places::All => None,
        }
    }

    /// Whether an event may create the permission, the user or the object that a policy lacks.
    fn may_be_completed_by(&self, event: &Event) -> bool {
        match event.area() {
            Area::Catalog(CatalogEvent::PermissionsRegistered(_)) => true,
            Area::Object(ObjectEvent::Created(e)) => self.object() == Some(e.object),
            Area::User(event) => self.user == Some(event.user()),
            _ => false,
        }
    }

    /// Returns `None` if the policy lacks something that the filter names. No decision allows anything then.
    pub(super) fn resolve<'p>(&'p self, policy: &'p Policy) -> Option<Resolved<'p>> {
        let mut resolved = Resolved { filter: self, policy, key: None, principal: None, top: ObjectIx::NONE };
        if let Some(object) = self.object() {
            resolved.top = policy.objects.find(object)?;
        }
        if let Some(permission) = &self.permission {
            resolved.key = Some(policy.catalog.registered_key(permission.as_str())?);
        }
        if let Some(user) = self.user {
            resolved.principal = Some(policy.known_principal(user)?);
        }
        Some(resolved)
    }
}

/// A filter in the dense indexes of one policy.
#[derive(Debug, Clone, Copy)]
pub(super) struct Resolved<'p> {
    filter: &'p AccessFilter,
    pub(super) policy: &'p Policy,
    pub(super) key: Option<KeyIx>,
    pub(super) principal: Option<Principal<'p>>,
    /// The scope that `places` names. It is the global scope for [`Places::All`].
    pub(super) top: ObjectIx,
}

impl<'p> Resolved<'p> {
    /// An id that the policy lacks was created earlier in the same command. If that creation affected no decision, a
    /// later event about the id affects no decision either.
    fn is_affected_by(self, event: &Event) -> bool {
        match event.area() {
            Area::Catalog(CatalogEvent::PermissionsRegistered(e)) => {
                e.permissions.iter().any(|definition| self.follows_key(&definition.key))
            }
            Area::Catalog(CatalogEvent::PermissionsRemoved(e)) => {
                e.keys.iter().any(|key| self.follows_key(key))
            }
            Area::Catalog(CatalogEvent::ContainerTypesRegistered(e)) => self.follows_more_keys_after(e),
            Area::Role(RoleEvent::PermissionsChanged(e)) => {
                let mut changed = e.added.iter().chain(&e.removed);
                self.filter.permission.as_ref().is_none_or(|key| changed.any(|pattern| pattern.matches(key)))
            }
            Area::Group(GroupEvent::MemberAdded(e)) => self.depends_on_membership(e.group, e.user),
            Area::Group(GroupEvent::MemberRemoved(e)) => self.depends_on_membership(e.group, e.user),
            Area::Grant(GrantEvent::Issued(e)) => self.depends_on_new_grant(e),
            Area::Grant(event) => {
                find_grant(self.policy, grant_of(event)).is_some_and(|(_, grant)| self.depends_on(grant))
            }
            Area::Object(ObjectEvent::Created(e)) => self.follows_contents_of(e.parent),
            Area::Object(ObjectEvent::Moved(e)) => {
                self.is_related_to(Scope::Object(e.object)) || self.follows_contents_of(e.parent)
            }
            Area::Object(ObjectEvent::InheritanceChanged(e)) => self.is_related_to(Scope::Object(e.object)),
            Area::Object(ObjectEvent::Deleted(e)) => self.is_related_to(Scope::Object(e.object)),
            Area::User(event) => self.filter.user.is_none_or(|user| user == event.user()),
            Area::Ceiling(CeilingEvent::Set(e)) => self.is_related_to(e.scope),
            Area::Ceiling(CeilingEvent::Removed(e)) => {
                self.policy.ceilings.get(e.ceiling).is_some_and(|ceiling| self.is_reached_from(ceiling.scope))
            }
            Area::Group(GroupEvent::BuiltInCreated(_)) => true,
            Area::Operations(event) => matches!(event, OperationsEvent::ClockCorrected(_)),
            Area::Catalog(
                CatalogEvent::PermissionsDeprecated(_)
                | CatalogEvent::ObjectTypesRegistered(_)
                | CatalogEvent::ObjectTypesRemoved(_),
            )
            | Area::Role(RoleEvent::Created(_) | RoleEvent::Renamed(_) | RoleEvent::Deleted(_))
            | Area::Group(
                GroupEvent::Created(_)
                | GroupEvent::Renamed(_)
                | GroupEvent::SlugChanged(_)
                | GroupEvent::ExternalIdChanged(_)
                | GroupEvent::Deleted(_),
            )
            | Area::Object(ObjectEvent::Renamed(_) | ObjectEvent::Transferred(_))
            | Area::Installation(_)
            | Area::Credential(_)
            | Area::History(_)
            | Area::Escalation(_)
            | Area::Feature(_) => false,
        }
    }

    pub(super) fn follows_key(self, key: &PermissionKey) -> bool {
        self.filter.follows_key(key)
    }

    fn follows_content(self, content: ContentIx) -> bool {
        self.key.is_none_or(|key| includes_key(self.policy, content, key))
    }

    fn follows_contents_of(self, folder: Option<ObjectId>) -> bool {
        match self.filter.places {
            Places::All => true,
            Places::One(_) => false,
            Places::Within(_) => folder
                .and_then(|id| self.policy.objects.find(id))
                .is_some_and(|folder| self.has_place(folder)),
        }
    }

    fn depends_on_new_grant(self, grant: &GrantIssued) -> bool {
        let has_subject = |principal: Principal<'_>| {
            self.policy.subject_ix(grant.subject).is_some_and(|subject| principal.includes(subject))
        };
        let has_content = match &grant.content {
            Content::Keys(keys) => keys.iter().any(|key| self.follows_key(key)),
            Content::Role(role) => {
                let known = self.policy.role_ix(*role);
                known.is_none_or(|role| self.follows_content(ContentIx::new(RoleOrKeys::Role(role))))
            }
        };
        has_content && self.principal.is_none_or(has_subject) && self.is_related_to(grant.scope)
    }

    fn depends_on_membership(self, group: GroupId, user: UserId) -> bool {
        if let Some(followed) = self.filter.user {
            return followed == user;
        }
        let Some(group) = self.policy.group_ix(group) else { return false };
        self.policy.ceilings.naming(group).any(|ceiling| self.is_reached_from(ceiling.scope))
            || self.grants_to(SubjectIx::group(group)).next().is_some()
    }

    /// Whether a grant may take part in a decision that is followed.
    pub(super) fn depends_on(self, grant: &Grant) -> bool {
        self.follows_content(grant.content)
            && self.principal.is_none_or(|principal| principal.includes(grant.subject))
            && self.is_reached_from(grant.scope)
    }

    fn is_related_to(self, scope: Scope) -> bool {
        self.policy.target(scope).is_some_and(|target| self.is_reached_from(target.object))
    }

    /// Whether a scope is one of the places, or lies above them. Seals don't count, because ceilings ignore them.
    pub(super) fn is_reached_from(self, scope: ObjectIx) -> bool {
        self.has_place(scope) || self.lies_below(scope)
    }

    /// Whether all places lie at or below a scope.
    pub(super) fn lies_below(self, scope: ObjectIx) -> bool {
        scopes_above(self.policy, self.top).any(|above| above == scope)
    }

    fn has_place(self, scope: ObjectIx) -> bool {
        match self.filter.places {
            Places::All => true,
            Places::One(_) => scope == self.top,
            Places::Within(_) => scope == self.top || self.policy.objects.is_below(scope, self.top),
        }
    }

    /// Whether a scope exists, and decisions on the scope are followed.
    pub(super) fn covers(self, scope: ObjectIx) -> bool {
        let objects = &self.policy.objects;
        let node = objects.node(scope);
        let has_type = |name: &ObjectType| {
            node.is_some_and(|node| self.policy.catalog.type_ix(name.as_str()) == Some(node.object_type()))
        };
        (node.is_some() || scope == ObjectIx::NONE)
            && self.filter.object_type.as_ref().is_none_or(has_type)
            && self.has_place(scope)
    }

    /// Whether existing objects become containers. That changes no decision, but more permissions apply to them.
    pub(super) fn follows_more_keys_after(self, event: &ContainerTypesRegistered) -> bool {
        let has_leaves =
            |name: &str| !self.policy.is_container_type(name) && self.policy.object_count_of_type(name) > 0;
        self.filter.applicable_only
            && event.types.iter().any(|definition| has_leaves(definition.name.as_str()))
    }

    /// Whether a key is followed on a scope that the filter covers.
    pub(super) fn applies(self, key: KeyIx, scope: ObjectIx) -> bool {
        let is_listed =
            |key: &PermissionKey| self.policy.permission_applies(key, self.policy.scope_of(scope));
        !self.filter.applicable_only
            || scope == self.top
            || self.policy.catalog.key_text(key).is_some_and(is_listed)
    }

    /// Returns the grants to a subject on which the decisions may depend.
    pub(super) fn grants_to(self, subject: SubjectIx) -> impl Iterator<Item = (GrantIx, &'p Grant)> {
        let grants: Box<dyn Iterator<Item = GrantIx> + 'p> = if matches!(self.filter.places, Places::One(_)) {
            let above = entries_above(self.policy, self.top);
            Box::new(above.flat_map(move |entries| entries.addressed_to(subject)).map(|entry| entry.grant))
        } else {
            let all = self.policy.grant_list_of(subject).into_iter().flat_map(|list| list.iter());
            Box::new(all.filter(move |grant| self.follows_content(grant.content)).map(|grant| grant.grant))
        };
        self.look_up(grants).filter(move |(_, grant)| self.depends_on(grant))
    }

    /// Returns grants with a start or an end, among them all on which the decisions may depend.
    pub(super) fn timed_grants(self) -> impl Iterator<Item = (GrantIx, &'p Grant)> {
        let timed = &self.policy.grants.timed;
        let above = || entries_above(self.policy, self.top);
        let grants: Box<dyn Iterator<Item = GrantIx> + 'p> = if let Some(principal) = self.principal {
            let of_subject = move |subject: SubjectIx| {
                timed.range_from(&(subject, GrantIx(0))).take_while(move |(other, _)| *other == subject)
            };
            Box::new(subjects_of(principal).flat_map(of_subject).map(|(_, grant)| grant))
        } else if matches!(self.filter.places, Places::One(_))
            && above().map(Entries::len).sum::<usize>() < timed.len()
        {
            Box::new(
                above()
                    .flat_map(Entries::iter)
                    .filter(|entry| entry.flags.is_timed())
                    .map(|entry| entry.grant),
            )
        } else {
            Box::new(timed.iter().map(|(_, grant)| grant))
        };
        self.look_up(grants)
    }

    pub(super) fn look_up(
        self,
        grants: impl Iterator<Item = GrantIx>,
    ) -> impl Iterator<Item = (GrantIx, &'p Grant)> {
        grants.inspect(|_| work::count(2)).filter_map(move |ix| Some((ix, self.policy.grants.get(ix)?)))
    }
}

/// Returns a scope, the folders above it and the global scope, whatever inherits.
pub(super) fn scopes_above(policy: &Policy, scope: ObjectIx) -> impl Iterator<Item = ObjectIx> {
    scope.to_option().into_iter().chain(policy.objects.ancestors(scope)).chain([ObjectIx::NONE])
}

pub(super) fn entries_above(policy: &Policy, scope: ObjectIx) -> impl Iterator<Item = &Entries> {
    let nodes = scopes_above(policy, scope).filter_map(|above| policy.objects.node(above));
    nodes.map(|node| &node.entries).chain([&policy.global])
}

pub(super) fn includes_key(policy: &Policy, content: ContentIx, key: KeyIx) -> bool {
    work::count(1);
    let evaluator = Evaluator::new(policy, Timestamp::MIN);
    policy
        .registered_permission_by_ix(key)
        .is_some_and(|requested| evaluator.content_includes(content, requested))
}

pub(crate) fn find_grant(policy: &Policy, id: GrantId) -> Option<(GrantIx, &Grant)> {
    let ix = GrantIx(policy.grants.ids.get(id.as_uuid())?);
    Some((ix, policy.grants.get(ix)?))
}

pub(crate) const fn grant_of(event: GrantEvent<'_>) -> GrantId {
    match event {
        GrantEvent::Issued(e) => e.grant,
        GrantEvent::Revoked(e) => e.grant,
        GrantEvent::Ended(e) => e.grant,
        GrantEvent::Expired(e) => e.grant,
        GrantEvent::KeysRemoved(e) => e.grant,
    }
}
