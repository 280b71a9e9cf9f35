//! Finds the regions in which the decisions of two consecutive states may differ. A region may be too large, which only
//! costs evaluations. It must never be too small.

use super::filter::{AccessFilter, Resolved, find_grant, grant_of};
use crate::{
    Policy,
    containers::index::{ContentIx, ObjectIx, RoleOrKeys, SubjectIx, UserIx, UserOrGroup},
    questions::evaluator::subjects_of,
    state::grants::Grant,
};
use charter_events::{
    Area, CatalogEvent, CeilingEvent, CeilingId, Event, EventMeta, GroupEvent, GroupId, ObjectEvent,
    ObjectId, PermissionKey, RoleEvent, Timestamp, UserId,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// A policy, and the time at which it is evaluated.
#[derive(Debug, Clone)]
pub struct AccessState {
    /// The policy after a whole command.
    pub policy: Policy,
    /// The time of the decisions.
    pub now: Timestamp,
}

type ChangedUsers = BTreeSet<UserIx>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Users {
    Everyone,
    /// A user, or the members of a group in the later state.
    Of(SubjectIx),
    Listed(Arc<ChangedUsers>),
}

/// Decisions on a scope and on everything that lies below the scope in the later state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Region {
    pub(super) users: Users,
    /// `None` for all permissions.
    pub(super) content: Option<ContentIx>,
}

impl Region {
    const WHOLE: Self = Self { users: Users::Everyone, content: None };

    const fn of_grant(grant: &Grant) -> Self {
        Self { users: Users::Of(grant.subject), content: Some(grant.content) }
    }
}

/// The regions of each scope.
pub(super) type Regions = BTreeMap<ObjectIx, Vec<Region>>;

/// Returns regions that contain all access of a state.
pub(super) fn of_state(filter: &AccessFilter, policy: &Policy) -> Regions {
    let mut regions = Regions::new();
    let Some(side) = filter.resolve(policy) else { return regions };
    let Some(principal) = side.principal else { return Regions::from([(side.top, vec![Region::WHOLE])]) };
    for (_, grant) in subjects_of(principal).flat_map(|subject| side.grants_to(subject)) {
        add(&mut regions, side, grant.scope, Region::WHOLE);
    }
    regions
}

/// Returns the regions of a step. Both states are searched, because a grant or an object may exist in only one state.
pub(super) fn of_step(
    filter: &AccessFilter,
    before: &AccessState,
    after: &AccessState,
    events: &[(EventMeta, Event)],
) -> Regions {
    let mut regions = Regions::new();
    for side in [before, after].into_iter().filter_map(|state| filter.resolve(&state.policy)) {
        let mut search =
            Search { side, before, after, regions: &mut regions, changed_users: BTreeMap::new() };
        for (_, event) in events {
            search.add_event(event);
        }
        search.add_changed_users();
        search.add_timed_grants();
    }
    regions
}

/// A region that begins above the filter's places is stored at their top, so that no other object is visited.
fn add(regions: &mut Regions, side: Resolved<'_>, scope: ObjectIx, region: Region) {
    if side.is_reached_from(scope) {
        let list = regions.entry(if side.lies_below(scope) { side.top } else { scope }).or_default();
        if list.last() != Some(&region) {
            list.push(region);
        }
    }
}

/// The search for regions in one of the two states.
struct Search<'a> {
    side: Resolved<'a>,
    before: &'a AccessState,
    after: &'a AccessState,
    regions: &'a mut Regions,
    /// For each subject, the users for whom its grants began or ceased to count.
    changed_users: BTreeMap<SubjectIx, ChangedUsers>,
}

impl Search<'_> {
    fn add_event(&mut self, event: &Event) {
        let policy = self.side.policy;
        match event.area() {
            Area::Catalog(CatalogEvent::PermissionsRegistered(e)) => {
                e.permissions.iter().for_each(|definition| self.add_key(&definition.key));
            }
            Area::Catalog(CatalogEvent::PermissionsRemoved(e)) => {
                e.keys.iter().for_each(|key| self.add_key(key));
            }
            Area::Catalog(CatalogEvent::ContainerTypesRegistered(e))
                if self.side.follows_more_keys_after(e) =>
            {
                add(self.regions, self.side, ObjectIx::NONE, Region::WHOLE);
            }
            Area::Role(RoleEvent::PermissionsChanged(e)) => {
                let grants = policy.role_ix(e.role).and_then(|role| policy.roles.grants(role));
                for (_, grant) in self.side.look_up(grants.into_iter().flat_map(|grants| grants.iter())) {
                    self.add_grant(grant);
                }
            }
            Area::Grant(event) => {
                if let Some((_, grant)) = find_grant(policy, grant_of(event)) {
                    self.add_grant(grant);
                }
            }
            Area::Group(GroupEvent::MemberAdded(e)) => self.note_membership(e.group, e.user),
            Area::Group(GroupEvent::MemberRemoved(e)) => self.note_membership(e.group, e.user),
            Area::User(event) => self.note_account(event.user()),
            Area::Object(ObjectEvent::Created(e)) => self.add_object(e.object),
            Area::Object(ObjectEvent::Moved(e)) => self.add_object(e.object),
            Area::Object(ObjectEvent::InheritanceChanged(e)) => self.add_object(e.object),
            Area::Object(ObjectEvent::Deleted(e)) => self.add_object(e.object),
            Area::Ceiling(CeilingEvent::Set(e)) => self.add_ceiling(e.ceiling),
            Area::Ceiling(CeilingEvent::Removed(e)) => self.add_ceiling(e.ceiling),
            // `AccessFilter::is_affected_by` names the other events, so the compiler asks there about a new event.
            _ => {}
        }
    }

    fn add_key(&mut self, key: &PermissionKey) {
        let Some(key) = self.side.policy.catalog.registered_key(key.as_str()) else { return };
        if self.side.key.is_none_or(|followed| followed == key) {
            let content = Some(ContentIx::new(RoleOrKeys::Key(key)));
            add(self.regions, self.side, ObjectIx::NONE, Region { content, ..Region::WHOLE });
        }
    }

    fn add_grant(&mut self, grant: &Grant) {
        if self.side.depends_on(grant) {
            add(self.regions, self.side, grant.scope, Region::of_grant(grant));
        }
    }

    fn add_object(&mut self, object: ObjectId) {
        if let Some(object) = self.side.policy.objects.find(object) {
            add(self.regions, self.side, object, Region::WHOLE);
        }
    }

    fn add_ceiling(&mut self, ceiling: CeilingId) {
        if let Some(ceiling) = self.side.policy.ceilings.get(ceiling) {
            add(self.regions, self.side, ceiling.scope, Region::WHOLE);
        }
    }

    fn note_membership(&mut self, group: GroupId, user: UserId) {
        let policy = self.side.policy;
        if let Some((group, user)) = policy.group_ix(group).zip(policy.user_ix(user)) {
            self.note_user(SubjectIx::group(group), user);
        }
    }

    fn note_account(&mut self, user: UserId) {
        let Some(principal) = self.side.policy.active_principal(user) else { return };
        let is_same = |state: &AccessState| {
            state.policy.active_principal(user).is_some_and(|other| other.groups == principal.groups)
        };
        if !(is_same(self.before) && is_same(self.after)) {
            subjects_of(principal).for_each(|subject| self.note_user(subject, principal.user));
        }
    }

    fn note_user(&mut self, subject: SubjectIx, user: UserIx) {
        if self.side.principal.is_none_or(|followed| followed.user == user) {
            self.changed_users.entry(subject).or_default().insert(user);
        }
    }

    /// The regions of a group share one list of users, because an import may add thousands of members to a group that
    /// has thousands of grants.
    fn add_changed_users(&mut self) {
        for (subject, users) in std::mem::take(&mut self.changed_users) {
            let users = Users::Listed(Arc::new(users));
            for (_, grant) in self.side.grants_to(subject) {
                let region = Region { users: users.clone(), ..Region::of_grant(grant) };
                add(self.regions, self.side, grant.scope, region);
            }
            let UserOrGroup::Group(group) = subject.unpack() else { continue };
            for ceiling in self.side.policy.ceilings.naming(group) {
                add(self.regions, self.side, ceiling.scope, Region { users: users.clone(), ..Region::WHOLE });
            }
        }
    }

    fn add_timed_grants(&mut self) {
        if self.before.now == self.after.now {
            return;
        }
        for (_, grant) in self.side.timed_grants() {
            if grant.is_active(self.before.now) != grant.is_active(self.after.now) {
                self.add_grant(grant);
            }
        }
    }
}
