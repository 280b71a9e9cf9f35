//! The initial commands of a random history: catalog, users, roles, objects and grants. The later commands are in
//! `edits`.

use super::{History, StateKey, StateKind, Step};
use crate::{
    Rng,
    clock::{START, at, plus_micros},
    history::{parsed, type_definition},
    ids::{self, shaped},
    model::World,
};
use charter_events::{
    Affects, ChildTypes, ContainerTypesRegistered, Content, Effect, Event, GrantId, GrantIssued,
    InstallationCreated, ObjectId, ObjectTypesRegistered, Pattern, PermissionDefinition, PermissionKey,
    PermissionsRegistered, RoleCreated, RoleId, RoleScope, Scope, SeededRole, Subject, Timestamp, UserId,
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Every possible key. Some names are prefixes of others, and there are two namespaces.
pub(super) const KEYS: [&str; 8] =
    ["a.s.x", "a.s.y", "a.st.x", "a.st.y", "ab.s.x", "ab.s.y", "ab.st.x", "ab.st.y"];
/// Every possible wildcard.
pub(super) const WILDCARDS: [&str; 7] = ["*", "a.*", "ab.*", "a.s.*", "a.st.*", "ab.s.*", "ab.st.*"];
pub(super) const HOUR_MICROS: i64 = 3_600_000_000;

pub(super) fn history(seed: u64, size: Size) -> History {
    let builder = initial_builder(seed, size);
    History { seed, steps: builder.steps, now: builder.now }
}

/// Returns the builder after the grants and edits of a history of this size.
pub(super) fn initial_builder(seed: u64, size: Size) -> HistoryBuilder {
    let mut builder = HistoryBuilder::with_initial_state(seed, size);
    let (grants, edits) = match size {
        Size::Small => (builder.rng.between(3, 16), builder.rng.below(9)),
        Size::Crowded => (builder.rng.between(200, 700), builder.rng.below(60)),
        Size::Long => (0, 0),
    };
    for _ in 0..grants {
        builder.grant();
    }
    for _ in 0..edits {
        builder.edit();
    }
    builder
}

/// The size of a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Size {
    Small,
    /// Hundreds of grants, most of them global or on one object, and dozens of users.
    Crowded,
    /// A small start with many later commands.
    Long,
}

/// Builds a history. The model contains the current state.
pub(super) struct HistoryBuilder {
    pub(super) rng: Rng,
    size: Size,
    pub(super) now: Timestamp,
    pub(super) steps: Vec<Step>,
    pub(super) world: World,
    pub(super) owner_role: RoleId,
    /// The scopes on which each role can be assigned.
    pub(super) scopes: Vec<(RoleId, RoleScope)>,
    erased: BTreeSet<UserId>,
    ids: u128,
}

pub(super) const fn exists(id: Uuid) -> StateKey {
    (StateKind::Exists, id.as_u128())
}

pub(super) fn key_state(key: &PermissionKey) -> StateKey {
    (StateKind::Key, u128::from(ids::hashed(key.as_str(), 77)))
}

pub(super) fn subject_id(subject: Subject) -> Uuid {
    match subject {
        Subject::User(user) => user.as_uuid(),
        Subject::Group(group) => group.as_uuid(),
    }
}

impl HistoryBuilder {
    /// Creates a history with a catalog, users, roles and objects.
    pub(super) fn with_initial_state(seed: u64, size: Size) -> Self {
        let mut builder = Self::new(seed, size);
        builder.create_installation();
        builder.catalog();
        builder.users_and_groups();
        builder.roles();
        builder.objects();
        builder
    }

    fn new(seed: u64, size: Size) -> Self {
        Self {
            size,
            rng: Rng::part(seed, 20, 0),
            now: plus_micros(at(START), HOUR_MICROS * 24),
            steps: Vec::new(),
            world: World::default(),
            owner_role: RoleId::new(shaped(3, 0)),
            scopes: Vec::new(),
            erased: BTreeSet::new(),
            ids: 0,
        }
    }

    pub(super) fn id(&mut self, kind: u16) -> Uuid {
        self.ids += 1;
        shaped(kind, self.ids)
    }

    pub(super) fn step(&mut self, events: Vec<Event>, reads: Vec<StateKey>, writes: Vec<StateKey>) {
        for event in &events {
            self.world.apply(event);
            if let Event::UserErased(erased) = event {
                self.erased.insert(erased.user);
            }
        }
        self.steps.push(Step { events, at: self.now, reads, writes });
    }

    fn create_installation(&mut self) {
        let types = |namespace: &str, name: &str| {
            let types = vec![type_definition(namespace, name)];
            Event::from(ObjectTypesRegistered { namespace: parsed(namespace), types })
        };
        let owner = RoleCreated {
            role: self.owner_role,
            slug: parsed("owner"),
            name: ids::shown("Owner"),
            scope: RoleScope::Object,
            permissions: vec![Pattern::all()],
            seeded: Some(SeededRole::Owner),
        };
        let events = vec![
            InstallationCreated { name: ids::shown("Random") }.into(),
            types("core", "folder"),
            types("a", "server"),
            types("ab", "world"),
            ContainerTypesRegistered { namespace: parsed("a"), types: vec![type_definition("a", "project")] }
                .into(),
            owner.into(),
        ];
        self.step(events, Vec::new(), Vec::new());
    }

    fn catalog(&mut self) {
        for text in KEYS {
            if self.rng.percent(65) {
                self.register(&parsed(text));
            }
        }
        if self.world.keys.is_empty() {
            self.register(&parsed(KEYS[0]));
        }
    }

    pub(super) fn register(&mut self, key: &PermissionKey) {
        let definition = PermissionDefinition {
            key: key.clone(),
            description: ids::shown(key.as_str()),
            object_types: vec![parsed("any")],
        };
        let namespace = parsed(key.namespace());
        let event = PermissionsRegistered { namespace, revision: None, permissions: vec![definition] };
        self.step(vec![event.into()], Vec::new(), vec![key_state(key)]);
    }

    fn users_and_groups(&mut self) {
        let users =
            if self.size == Size::Crowded { self.rng.between(60, 120) } else { self.rng.between(2, 4) };
        for number in 0..users {
            self.user(&format!("u{number}"));
        }
        for number in 0..self.rng.between(0, 3) {
            self.group(&format!("g{number}"));
        }
    }

    fn roles(&mut self) {
        for number in 0..self.rng.between(1, 4) {
            self.role(&format!("r{number}"));
        }
    }

    /// Returns a registered key or a wildcard for a role.
    pub(super) fn pattern(&mut self) -> Pattern {
        if self.rng.percent(40) {
            let wide = self.rng.percent(15);
            return parsed(WILDCARDS[if wide { 0 } else { self.rng.between(1, WILDCARDS.len() - 1) }]);
        }
        let keys = self.world.keys.clone();
        self.rng.pick(&keys).clone().into()
    }

    fn objects(&mut self) {
        for number in 0..self.rng.between(2, 7) {
            self.object(&format!("o{number}"));
        }
    }

    pub(super) fn folders(&self) -> Vec<ObjectId> {
        self.world.containers().map(|object| object.id).collect()
    }

    /// Issues a random grant. One third of the grants deny.
    pub(super) fn grant(&mut self) {
        let users: Vec<Subject> = self.existing_users().into_iter().map(Subject::User).collect();
        let groups: Vec<Subject> = self.world.groups.iter().map(|group| Subject::Group(group.id)).collect();
        let subjects = if groups.is_empty() || self.rng.percent(50) { users } else { groups };
        let Some(subject) = self.rng.any(&subjects) else { return };
        let objects: Vec<ObjectId> = self.world.objects.iter().map(|object| object.id).collect();
        let crowded_here = self.size == Size::Crowded && self.rng.percent(45);
        let scope = match self.rng.any(&objects) {
            Some(_) if crowded_here => Scope::Object(objects[0]),
            _ if self.size == Size::Crowded && self.rng.percent(45) => Scope::Global,
            Some(object) if self.rng.percent(82) => Scope::Object(object),
            _ => Scope::Global,
        };
        let effect = if self.rng.percent(34) { Effect::Deny } else { Effect::Allow };
        self.issue(subject, scope, effect);
    }

    /// Issues a grant with random content, reach and times.
    pub(super) fn issue(&mut self, subject: Subject, scope: Scope, effect: Effect) {
        let Some(content) = self.content(scope, effect) else { return };
        let (affects, child_types) = self.reach(scope);
        let (not_before, expires_at) = self.times();
        let grant: GrantId = self.id(5).into();
        let mut reads = vec![exists(subject_id(subject))];
        if let Scope::Object(object) = scope {
            reads.push(exists(object.as_uuid()));
        }
        match &content {
            Content::Role(role) => reads.push(exists(role.as_uuid())),
            Content::Keys(keys) => reads.extend(keys.iter().map(key_state)),
        }
        let event = GrantIssued {
            grant,
            subject,
            content,
            scope,
            effect,
            not_before,
            expires_at,
            affects,
            child_types,
        };
        self.step(vec![event.into()], reads, vec![exists(grant.as_uuid())]);
    }

    fn content(&mut self, scope: Scope, effect: Effect) -> Option<Content> {
        if effect == Effect::Allow && self.rng.percent(70) {
            let roles: Vec<RoleId> =
                self.scopes.iter().filter(|(_, s)| s.allows(scope)).map(|(id, _)| *id).collect();
            let existing: Vec<RoleId> =
                roles.into_iter().filter(|id| self.world.roles.iter().any(|role| role.id == *id)).collect();
            let role = self.rng.any(&existing);
            let wild = |id: RoleId| {
                self.world
                    .roles
                    .iter()
                    .any(|role| role.id == id && role.permissions.iter().any(Pattern::is_wildcard))
            };
            // With too many administrators, too few answers would depend on other grants.
            let too_wide = scope == Scope::Global && role.is_some_and(wild) && self.rng.percent(60);
            if let Some(role) = role.filter(|_| !too_wide) {
                return Some(Content::Role(role));
            }
        }
        let keys = self.world.keys.clone();
        let mut some: Vec<PermissionKey> = Vec::new();
        for _ in 0..self.rng.between(1, 3) {
            some.extend(keys.get(self.rng.below(keys.len())).cloned());
        }
        some.sort();
        some.dedup();
        (!some.is_empty()).then_some(Content::Keys(some))
    }

    /// Returns a valid reach for a grant on this scope.
    pub(super) fn reach(&mut self, scope: Scope) -> (Affects, ChildTypes) {
        random_reach(&mut self.rng, &self.world, scope)
    }

    fn times(&mut self) -> (Option<Timestamp>, Option<Timestamp>) {
        let mut time = |offsets: &[i64]| Some(plus_micros(self.now, *self.rng.pick(offsets)));
        let begun = [-HOUR_MICROS, -1, 0];
        let ahead = [1, HOUR_MICROS, 2 * HOUR_MICROS];
        match time(&[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]).map(|m| m.as_micros() - self.now.as_micros()) {
            Some(0) => (None, time(&begun)),
            Some(1) => (None, time(&ahead)),
            Some(2) => (time(&begun), time(&ahead)),
            Some(3) => (time(&begun), None),
            Some(4) => (time(&ahead), None),
            Some(5) => (time(&ahead), time(&[3 * HOUR_MICROS, 4 * HOUR_MICROS])),
            _ => (None, None),
        }
    }

    /// Returns the users who are not erased.
    pub(super) fn existing_users(&self) -> Vec<UserId> {
        self.world.users.iter().map(|user| user.id).filter(|user| !self.erased.contains(user)).collect()
    }
}

/// Returns a valid reach for the scope. Only folders get a reach other than the default.
pub(super) fn random_reach(rng: &mut Rng, world: &World, scope: Scope) -> (Affects, ChildTypes) {
    let Scope::Object(id) = scope else { return (Affects::All, ChildTypes::All) };
    let on_folder = world.is_container(id);
    if !on_folder || rng.percent(40) {
        return (Affects::All, ChildTypes::All);
    }
    let affects = *rng.pick(&[
        Affects::All,
        Affects::SelfOnly,
        Affects::ChildrenOnly,
        Affects::SelfAndDirectChildren,
        Affects::DirectChildrenOnly,
    ]);
    let child_types = *rng.pick(&[ChildTypes::All, ChildTypes::Objects, ChildTypes::Containers]);
    (affects, if affects == Affects::SelfOnly { ChildTypes::All } else { child_types })
}
