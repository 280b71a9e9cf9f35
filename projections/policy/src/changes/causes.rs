//! Finds the event of a command that decided a change of access.
//!
//! The evaluator says why the user is refused on one side of the command, and by which grants they are allowed on the
//! other side. The cause is the event that changed that reason, and not any event that concerns the user.

use super::{
    filter::{grant_of, includes_key, scopes_above},
    regions::AccessState,
};
use crate::{
    Policy,
    containers::index::{GrantIx, GroupIx, KeyIx, ObjectIx, RoleOrKeys, UserIx, UserOrGroup},
    questions::evaluator::{Evaluation, Ruling},
};
use charter_events::{
    Area, CatalogEvent, CeilingEvent, CeilingId, Event, EventMeta, GrantId, GroupEvent, GroupId, ObjectEvent,
    ObjectId, Offset, PermissionKey, RoleEvent, RoleId, UserEvent, UserId,
};
use std::collections::BTreeMap;

/// A fact that decisions depend on.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Fact {
    Activation(UserId),
    Deactivation(UserId),
    /// The kind of a user decides whether they are among all people.
    Profile(UserId),
    Membership(GroupId, UserId),
    Grant(GrantId),
    Role(RoleId),
    /// Whether an object exists, where it lies, and whether it inherits.
    Object(ObjectId),
    Ceiling(CeilingId),
    Permission(PermissionKey),
}

/// For each fact, the last event of a command that changed the fact.
#[derive(Debug, Clone, Default)]
pub(super) struct ChangedFacts(BTreeMap<Fact, Offset>);

impl ChangedFacts {
    pub(super) fn of(events: &[(EventMeta, Event)]) -> Self {
        let changes =
            events.iter().flat_map(|(meta, event)| facts_of(event).into_iter().map(|it| (it, meta.offset)));
        Self(changes.collect())
    }

    fn event(&self, fact: &Fact) -> Option<Offset> {
        self.0.get(fact).copied()
    }
}

fn facts_of(event: &Event) -> Vec<Fact> {
    vec![match event.area() {
        Area::Catalog(CatalogEvent::PermissionsRegistered(e)) => {
            return e.permissions.iter().map(|it| Fact::Permission(it.key.clone())).collect();
        }
        Area::Catalog(CatalogEvent::PermissionsRemoved(e)) => {
            return e.keys.iter().cloned().map(Fact::Permission).collect();
        }
        Area::Role(RoleEvent::PermissionsChanged(e)) => Fact::Role(e.role),
        Area::Grant(event) => Fact::Grant(grant_of(event)),
        Area::Group(GroupEvent::MemberAdded(e)) => Fact::Membership(e.group, e.user),
        Area::Group(GroupEvent::MemberRemoved(e)) => Fact::Membership(e.group, e.user),
        Area::User(UserEvent::Registered(e)) => Fact::Activation(e.user),
        Area::User(UserEvent::Reactivated(e)) => Fact::Activation(e.user),
        Area::User(UserEvent::DeletionCancelled(e)) => Fact::Activation(e.user),
        Area::User(UserEvent::Suspended(e)) => Fact::Deactivation(e.user),
        Area::User(UserEvent::DeletionScheduled(e)) => Fact::Deactivation(e.user),
        Area::User(UserEvent::ProfileChanged(e)) => Fact::Profile(e.user),
        Area::Object(ObjectEvent::Created(e)) => Fact::Object(e.object),
        Area::Object(ObjectEvent::Moved(e)) => Fact::Object(e.object),
        Area::Object(ObjectEvent::InheritanceChanged(e)) => Fact::Object(e.object),
        Area::Object(ObjectEvent::Deleted(e)) => Fact::Object(e.object),
        Area::Ceiling(CeilingEvent::Set(e)) => Fact::Ceiling(e.ceiling),
        Area::Ceiling(CeilingEvent::Removed(e)) => Fact::Ceiling(e.ceiling),
        // `AccessFilter::is_affected_by` names the other events, so the compiler asks there about a new event.
        _ => return Vec::new(),
    }]
}

/// One of the two states of a step, with its evaluation of a row.
#[derive(Clone, Copy)]
pub(super) struct Side<'a> {
    pub(super) state: &'a AccessState,
    pub(super) evaluation: &'a Evaluation,
}

/// A decision that differs between two states.
pub(super) struct ChangedDecision<'a> {
    pub(super) facts: &'a ChangedFacts,
    pub(super) user: UserIx,
    pub(super) key: KeyIx,
    pub(super) scope: ObjectIx,
    pub(super) is_gain: bool,
    pub(super) allowing: Side<'a>,
    pub(super) refusing: Side<'a>,
}

impl ChangedDecision<'_> {
    /// Returns the deciding grants that began or ended by time, in the direction of the change.
    pub(super) fn timed_grants(&self) -> Vec<GrantIx> {
        let ends_or_begins = |own: Side<'_>, other: Side<'_>| -> Vec<GrantIx> {
            let is_inactive_there = |ix: &GrantIx| {
                other.state.policy.grants.get(*ix).is_some_and(|it| !it.is_active(other.state.now))
            };
            own.evaluation.grants.iter().copied().filter(is_inactive_there).collect()
        };
        [ends_or_begins(self.allowing, self.refusing), ends_or_begins(self.refusing, self.allowing)].concat()
    }

    /// Returns the deciding event. There is none if only the time has changed the decision.
    pub(super) fn event(&self) -> Option<Offset> {
        let refusing = &self.refusing.state.policy;
        let is_known = refusing.users.node(self.user).is_some();
        if is_known && refusing.active_principal_by_ix(self.user).is_none() {
            return self.status_event();
        }
        // The grants of a deleted object or a removed permission end too, but only as a consequence.
        let missing = || self.missing_permission_event().or_else(|| self.missing_object_event());
        let (earlier, later) =
            if self.is_gain { (self.refusing, self.allowing) } else { (self.allowing, self.refusing) };
        let first_reason = if self.is_gain { None } else { missing() };
        first_reason
            .or_else(|| self.ceiling_event())
            .or_else(|| self.arrival_of_grants(later))
            .or_else(|| self.departure_of_grants(earlier))
            .or_else(missing)
            .or_else(|| self.status_event().filter(|_| !is_known))
            .or_else(|| self.move_event(ObjectIx::NONE))
    }

    fn policies(&self) -> [&Policy; 2] {
        [&self.allowing.state.policy, &self.refusing.state.policy]
    }

    fn user_id(&self) -> UserId {
        self.allowing.state.policy.user_id(self.user)
    }

    fn status_event(&self) -> Option<Offset> {
        let user = self.user_id();
        self.facts.event(&if self.is_gain { Fact::Activation(user) } else { Fact::Deactivation(user) })
    }

    fn missing_permission_event(&self) -> Option<Offset> {
        let key = self.allowing.state.policy.catalog.key_text(self.key)?;
        let is_missing = self.refusing.state.policy.registered_permission_by_ix(self.key).is_none();
        self.facts.event(&Fact::Permission(key.clone())).filter(|_| is_missing)
    }

    fn missing_object_event(&self) -> Option<Offset> {
        let object =
            self.scope.to_option().filter(|it| self.refusing.state.policy.objects.node(*it).is_none())?;
        self.facts.event(&Fact::Object(self.allowing.state.policy.object_id(object)))
    }

    /// Returns the event by which a ceiling caps the user in only one state.
    fn ceiling_event(&self) -> Option<Offset> {
        if self.refusing.evaluation.ruling != Some(Ruling::Ceiling) {
            return None;
        }
        let [allowing, refusing] = self.policies();
        let groups = &refusing.users.node(self.user)?.groups;
        let capping = refusing.ceilings_over(self.scope).filter(|it| it.caps(groups, self.key));
        let events = capping.filter_map(|ceiling| {
            let moved = || self.move_event(ceiling.scope);
            let is_over = allowing.ceilings_over(self.scope).any(|it| it.id == ceiling.id);
            let terms = self.facts.event(&Fact::Ceiling(ceiling.id));
            let memberships = ceiling.named_groups().filter_map(|group| self.membership_event(group));
            memberships.chain(terms).max().or_else(|| moved().filter(|_| !is_over))
        });
        if self.is_gain { events.max() } else { events.min() }
    }

    /// Returns the event by which the first deciding grant of the later state came to apply. There is none if one of
    /// these grants applied before too, because another grant then overruled it.
    fn arrival_of_grants(&self, later: Side<'_>) -> Option<Offset> {
        let arrivals = later.evaluation.grants.iter().map(|grant| self.events_of(*grant, later).max());
        arrivals.collect::<Option<Vec<Offset>>>()?.into_iter().min()
    }

    /// Returns the event by which the last deciding grant of the earlier state ceased to apply.
    fn departure_of_grants(&self, earlier: Side<'_>) -> Option<Offset> {
        earlier.evaluation.grants.iter().filter_map(|grant| self.events_of(*grant, earlier).min()).max()
    }

    /// Returns the events by which a grant that decides on one side does not apply on the other side.
    fn events_of(&self, ix: GrantIx, side: Side<'_>) -> impl Iterator<Item = Offset> {
        let policy = &side.state.policy;
        let Some(grant) = policy.grants.get(ix) else { return Vec::new().into_iter() };
        let names_key =
            |policy: &Policy| policy.grants.get(ix).map(|it| includes_key(policy, it.content, self.key));
        let mut events = Vec::new();
        match (self.policies().map(names_key), grant.content.unpack()) {
            ([Some(true), Some(true)], _) => {}
            ([Some(_), Some(_)], RoleOrKeys::Role(role)) => {
                let role_event = || self.facts.event(&Fact::Role(policy.role_id(role)));
                events.extend(self.missing_permission_event().or_else(role_event));
            }
            _ => events.extend(self.facts.event(&Fact::Grant(policy.grant_id(ix)))),
        }
        if let UserOrGroup::Group(group) = grant.subject.unpack() {
            events.extend(self.membership_event(group));
        }
        let reaches = |policy: &Policy| {
            let Some(target) = policy.target_of_object(self.scope) else {
                return self.scope == ObjectIx::NONE;
            };
            let mut chain = policy.scope_chain(target);
            chain.any(|link| {
                link.object == grant.scope && grant.flags.reaches(link.distance, target.is_container)
            })
        };
        if side.evaluation.ruling != Some(Ruling::Administrator) && !self.policies().into_iter().all(reaches)
        {
            events.extend(self.move_event(grant.scope));
        }
        events.into_iter()
    }

    /// Returns the event by which the user is a member in only one state.
    fn membership_event(&self, group: GroupIx) -> Option<Offset> {
        let is_member =
            |policy: &&Policy| policy.users.node(self.user).is_some_and(|it| it.groups.contains(&group));
        let [with_member] = *self.policies().into_iter().filter(is_member).collect::<Vec<_>>() else {
            return None;
        };
        let user = self.user_id();
        let added_or_removed = self.facts.event(&Fact::Membership(with_member.group_id(group), user));
        // The members of a built-in group follow from the accounts.
        added_or_removed.or_else(|| self.status_event()).or_else(|| self.facts.event(&Fact::Profile(user)))
    }

    /// Returns the last event that created, moved or deleted the row's object or a folder between that object and
    /// `top`, or that changed the inheritance of one of them.
    fn move_event(&self, top: ObjectIx) -> Option<Offset> {
        let in_state = |policy: &Policy| {
            let between = scopes_above(policy, self.scope).take_while(|it| *it != top || *it == self.scope);
            let existing = between.filter(|object| policy.objects.node(*object).is_some());
            existing.filter_map(|object| self.facts.event(&Fact::Object(policy.object_id(object)))).max()
        };
        self.policies().into_iter().filter_map(in_state).max()
    }
}
