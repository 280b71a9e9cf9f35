//! Finds the decisions to compare: from what differs between the states to the users, keys and scopes it can affect.
//!
//! The result is a superset, found without any evaluation. Nothing is missed, because a decision depends only on this:
//! whether the user is active, their groups, the key's row, the scope chain, and the entries that apply to the user and
//! give the key, on the chain and among the administrators' entries. If a decision differs, one of these differs. For
//! each difference the entries behind it are followed, in the state where they are active.

use crate::{
    containers::{
        index::{ContentIx, GrantIx, KeyIx, ObjectIx, RoleIx, RoleOrKeys, SubjectIx, UserIx, UserOrGroup},
        persistent_set::PersistentSet,
    },
    state::{
        ancestry::Ancestry,
        entries::{Entry, GrantFlags},
        grants::Grant,
    },
    summary::{Budget, ChangedObject, DiffBound, PolicyPair, ResolvedFilter, Side, by_role},
};
use charter_events::Affects;
use std::{
    collections::{BTreeMap, HashMap},
    rc::Rc,
};

/// Every key combined with every scope.
#[derive(Debug, Clone)]
pub(super) struct CandidateSet {
    pub(super) keys: Rc<[KeyIx]>,
    pub(super) scopes: Rc<[ObjectIx]>,
}

/// The decisions to compare, by user.
#[derive(Debug, Default)]
pub(super) struct Candidates {
    pub(super) sets: Vec<CandidateSet>,
    /// Indexes into `sets`.
    pub(super) by_user: BTreeMap<UserIx, Vec<usize>>,
}

type SearchResult = Result<(), DiffBound>;

/// Searches for candidates.
pub(super) struct CandidateSearch<'p, 'b> {
    states: PolicyPair<'p>,
    filter: ResolvedFilter,
    budget: &'b mut Budget,
    candidates: Candidates,
    /// Results that were computed before: the keys of contents, and the scopes that grants reach.
    keys: HashMap<(Side, ContentIx), Rc<[KeyIx]>>,
    reached_scopes: HashMap<(Side, ObjectIx, GrantFlags), Rc<[ObjectIx]>>,
}

impl<'p, 'b> CandidateSearch<'p, 'b> {
    pub(super) fn new(states: PolicyPair<'p>, filter: ResolvedFilter, budget: &'b mut Budget) -> Self {
        Self {
            states,
            filter,
            budget,
            candidates: Candidates::default(),
            keys: HashMap::new(),
            reached_scopes: HashMap::new(),
        }
    }

    pub(super) fn run(mut self) -> Result<Candidates, DiffBound> {
        self.add_changed_users()?;
        self.add_changed_grants()?;
        self.add_changed_keys()?;
        self.add_changed_objects()?;
        Ok(self.candidates)
    }

    /// Adds candidates for changed users. For a user who is active in only one state: all their grants there. For a
    /// user whose groups differ: the grants of the groups they left or joined.
    fn add_changed_users(&mut self) -> SearchResult {
        let only_user = self.filter.user;
        for user in self.states.changed_users().filter(|user| only_user.is_none_or(|only| only == *user)) {
            let [before, after] =
                PolicyPair::BOTH.map(|side| self.states.get(side).policy.active_principal_by_ix(user));
            for (side, own, other) in [(Side::Before, before, after), (Side::After, after, before)] {
                let Some(own) = own else { continue };
                if other.is_none() {
                    self.add_grants_of_subject(side, user, SubjectIx::user(user))?;
                }
                let other_groups = other.map_or(&[][..], |other| other.groups);
                for group in own.groups.iter().filter(|group| !other_groups.contains(group)) {
                    self.add_grants_of_subject(side, user, SubjectIx::group(*group))?;
                }
            }
        }
        Ok(())
    }

    /// Adds the grants of a subject in one state, for one user.
    fn add_grants_of_subject(&mut self, side: Side, user: UserIx, subject: SubjectIx) -> SearchResult {
        let policy = self.states.get(side).policy;
        for subject_grant in policy.grant_list_of(subject).into_iter().flat_map(PersistentSet::iter) {
            if let Some(grant) = self.states.active_grant(side, subject_grant.grant) {
                self.add_grant(side, grant, SubjectIx::user(user), None)?;
            }
        }
        Ok(())
    }

    fn add_changed_grants(&mut self) -> SearchResult {
        for ix in self.states.changed_grants() {
            for side in PolicyPair::BOTH {
                if let Some(grant) = self.states.active_grant(side, ix) {
                    self.add_grant(side, grant, grant.subject, None)?;
                }
            }
        }
        Ok(())
    }

    /// Adds candidates for changed keys. For keys that a role gained or lost: all grants of the role. For a key that
    /// was registered or removed: all grants that give it.
    fn add_changed_keys(&mut self) -> SearchResult {
        let (of_roles, registrations) = by_role(self.states.changed_keys());
        for (role, mut keys) in of_roles {
            keys.retain(|key| self.filter.key.is_none_or(|only| only == *key));
            let keys: Rc<[KeyIx]> = keys.into();
            for side in PolicyPair::BOTH {
                let grants = self.states.get(side).policy.roles.grants(role);
                for ix in grants.into_iter().flat_map(PersistentSet::iter) {
                    self.add_grant_if_active(side, ix, &keys)?;
                }
            }
        }
        if registrations.is_empty() {
            return Ok(());
        }
        for side in PolicyPair::BOTH {
            for at in 0..self.states.get(side).policy.grants.hot.len() {
                let ix = GrantIx(at as u32);
                let Some(grant) = self.states.active_grant(side, ix) else { continue };
                let all = self.keys_of(side, grant.content)?;
                let keys: Rc<[KeyIx]> =
                    all.iter().copied().filter(|key| registrations.contains(key)).collect();
                self.add_grant(side, grant, grant.subject, Some(&keys))?;
            }
        }
        Ok(())
    }

    fn add_grant_if_active(&mut self, side: Side, ix: GrantIx, keys: &Rc<[KeyIx]>) -> SearchResult {
        match self.states.active_grant(side, ix) {
            Some(grant) => self.add_grant(side, grant, grant.subject, Some(keys)),
            None => Ok(()),
        }
    }

    /// Adds candidates for changed objects: the entries above an object whose chain differs, for the object and
    /// everything below that inherits from it.
    fn add_changed_objects(&mut self) -> SearchResult {
        for changed in self.states.changed_objects() {
            let Some(scopes) = self.affected_scopes(changed.object)? else { continue };
            for side in PolicyPair::BOTH {
                self.add_inherited(side, changed, &scopes)?;
            }
        }
        Ok(())
    }

    fn add_inherited(&mut self, side: Side, changed: ChangedObject, scopes: &Rc<[ObjectIx]>) -> SearchResult {
        let policy = self.states.get(side).policy;
        let Some(target) = policy.target_of_object(changed.object) else { return Ok(()) };
        for scope in policy.scope_chain(target).skip(1) {
            for entry in scope.entries.iter() {
                self.add_entry(side, entry, scopes)?;
            }
        }
        if changed.created_or_deleted && !self.filter.merges_administrators {
            // Administrators have their permissions there too, whatever the entries above.
            for entry in policy.administrators.iter() {
                self.add_entry(side, entry, scopes)?;
            }
        }
        Ok(())
    }

    fn add_entry(&mut self, side: Side, entry: Entry, scopes: &Rc<[ObjectIx]>) -> SearchResult {
        self.budget.spend(1)?;
        let Some(grant) = self.states.active_grant(side, entry.grant) else { return Ok(()) };
        let keys = self.keys_of(side, grant.content)?;
        self.add(side, entry.subject, keys, Rc::clone(scopes))
    }

    /// Adds the keys of a grant in one state, or some of them, for a subject, on every scope that the grant reaches.
    fn add_grant(
        &mut self,
        side: Side,
        grant: &Grant,
        subject: SubjectIx,
        keys: Option<&Rc<[KeyIx]>>,
    ) -> SearchResult {
        self.budget.spend(1)?;
        let keys = match keys {
            Some(keys) => Rc::clone(keys),
            None => self.keys_of(side, grant.content)?,
        };
        if keys.is_empty() {
            return Ok(());
        }
        let scopes = self.scopes_reached(side, grant)?;
        self.add(side, subject, keys, scopes)
    }

    fn add(
        &mut self,
        side: Side,
        subject: SubjectIx,
        keys: Rc<[KeyIx]>,
        scopes: Rc<[ObjectIx]>,
    ) -> SearchResult {
        if keys.is_empty() || scopes.is_empty() {
            return Ok(());
        }
        let only_user = self.filter.user;
        let set = self.candidates.sets.len();
        self.candidates.sets.push(CandidateSet { keys, scopes });
        let by_user = &mut self.candidates.by_user;
        match subject.unpack() {
            UserOrGroup::User(user) if only_user.is_none_or(|only| only == user) => {
                by_user.entry(user).or_default().push(set);
            }
            UserOrGroup::User(_) => {}
            UserOrGroup::Group(group) => {
                let Some(members) = self.states.get(side).policy.groups.members(group) else { return Ok(()) };
                match only_user {
                    Some(only) if members.contains(&only) => {
                        by_user.entry(only).or_default().push(set);
                    }
                    Some(_) => {}
                    None => {
                        self.budget.spend(members.len())?;
                        members.iter().for_each(|user| by_user.entry(user).or_default().push(set));
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns the keys of a content in one state.
    fn keys_of(&mut self, side: Side, content: ContentIx) -> Result<Rc<[KeyIx]>, DiffBound> {
        if let Some(keys) = self.keys.get(&(side, content)) {
            return Ok(Rc::clone(keys));
        }
        let policy = self.states.get(side).policy;
        let mut keys = match content.unpack() {
            RoleOrKeys::Role(role) => {
                self.budget.spend(policy.catalog.rows.len())?;
                keys_of_role(policy, role)
            }
            RoleOrKeys::Key(_) | RoleOrKeys::Keys(_) => policy.keys_of(content),
        };
        keys.retain(|key| self.filter.key.is_none_or(|only| only == *key));
        let keys: Rc<[KeyIx]> = keys.into();
        self.keys.insert((side, content), Rc::clone(&keys));
        Ok(keys)
    }

    /// Returns the scopes that a grant reaches in one state. With a filter by scope it returns that scope, whether
    /// reached or not.
    fn scopes_reached(&mut self, side: Side, grant: &Grant) -> Result<Rc<[ObjectIx]>, DiffBound> {
        if let Some(scope) = self.filter.scope {
            return Ok(Rc::new([scope]));
        }
        let known = (side, grant.scope, grant.flags);
        if let Some(scopes) = self.reached_scopes.get(&known) {
            return Ok(Rc::clone(scopes));
        }
        let mut scopes = Vec::new();
        let policy = self.states.get(side).policy;
        match policy.objects.node(grant.scope) {
            None => {
                scopes.push(ObjectIx::NONE);
                self.visit_inheriting(side, grant.scope, &mut |object, _, _| scopes.push(object))?;
            }
            Some(node) => {
                if grant.flags.reaches(0, node.is_folder()) {
                    scopes.push(grant.scope);
                }
                if node.is_folder() && grant.flags.reach().affects != Affects::SelfOnly {
                    self.visit_inheriting(side, grant.scope, &mut |object, distance, is_folder| {
                        if grant.flags.reaches(distance, is_folder) {
                            scopes.push(object);
                        }
                    })?;
                }
            }
        }
        let scopes: Rc<[ObjectIx]> = scopes.into();
        self.reached_scopes.insert(known, Rc::clone(&scopes));
        Ok(scopes)
    }

    /// Returns an object and everything that inherits from it in either state; `None` if a filter by scope excludes all
    /// of it.
    fn affected_scopes(&mut self, object: ObjectIx) -> Result<Option<Rc<[ObjectIx]>>, DiffBound> {
        if let Some(scope) = self.filter.scope {
            let covered = scope == object
                || PolicyPair::BOTH.iter().any(|side| {
                    scope != ObjectIx::NONE && self.states.get(*side).policy.objects.is_below(scope, object)
                });
            return Ok(covered.then(|| Rc::from([scope])));
        }
        let mut scopes = vec![object];
        for side in PolicyPair::BOTH {
            self.visit_inheriting(side, object, &mut |object, _, _| scopes.push(object))?;
        }
        scopes.sort_unstable();
        scopes.dedup();
        Ok(Some(scopes.into()))
    }

    /// Visits every object below a folder, or below the global scope, that inherits all the way down in one state. The
    /// callback gets the object, its distance, and whether it is a folder.
    fn visit_inheriting(
        &mut self,
        side: Side,
        folder: ObjectIx,
        visit: &mut dyn FnMut(ObjectIx, usize, bool),
    ) -> SearchResult {
        let objects = &self.states.get(side).policy.objects;
        let mut pending = vec![(folder, 1)];
        while let Some((folder, distance)) = pending.pop() {
            for child in objects.contents(folder) {
                self.budget.spend(1)?;
                let Some(node) = objects.node(child).filter(|node| node.inherits) else { continue };
                visit(child, distance, node.is_folder());
                if node.is_folder() {
                    pending.push((child, distance + 1));
                }
            }
        }
        Ok(())
    }
}

/// Returns the keys that a role holds, in order of their indexes.
fn keys_of_role(policy: &crate::Policy, role: RoleIx) -> Vec<KeyIx> {
    let rows = policy.catalog.rows.iter().enumerate();
    rows.filter(|(_, row)| row.roles.contains(role)).map(|(at, _)| KeyIx(at as u32)).collect()
}
