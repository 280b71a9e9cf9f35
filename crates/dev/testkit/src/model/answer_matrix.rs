//! All answers for one user at one time, with all keys of a target at once. It evaluates like [`World::check`], but
//! visits each scope once instead of once for each key. A property test can therefore check everything after every
//! command.

use super::{Grant, Target, World, evaluator::includes};
use charter_events::{Content, Effect, Pattern, PermissionKey, RoleId, Scope, Timestamp, UserId};
use std::collections::HashMap;

/// A set of keys with one bit for each key, numbered by [`Columns`].
pub type KeySet = u128;

/// The keys of an answer matrix, with a cache of the keys that each pattern matches.
#[derive(Debug)]
pub struct Columns {
    keys: Vec<PermissionKey>,
    numbers: HashMap<PermissionKey, usize>,
    matched: HashMap<Pattern, KeySet>,
}

impl Columns {
    /// Numbers these keys in the given order. The maximum is 128.
    ///
    /// # Panics
    /// Panics if there are more than 128 keys.
    pub fn new(keys: impl IntoIterator<Item = PermissionKey>) -> Self {
        let keys: Vec<_> = keys.into_iter().collect();
        assert!(keys.len() <= 128, "a matrix has at most 128 columns");
        let numbers = keys.iter().enumerate().map(|(number, key)| (key.clone(), number)).collect();
        Self { keys, numbers, matched: HashMap::new() }
    }

    /// Returns the key of a column.
    pub fn key(&self, column: usize) -> &PermissionKey {
        &self.keys[column]
    }

    /// Returns the columns of the given keys. Keys without a column are ignored.
    pub fn of<'a>(&self, keys: impl IntoIterator<Item = &'a PermissionKey>) -> KeySet {
        let columns = keys.into_iter().filter_map(|key| self.numbers.get(key));
        columns.fold(0, |all, column| all | 1 << column)
    }

    /// Returns the keys that a pattern matches.
    pub fn matched(&mut self, pattern: &Pattern) -> KeySet {
        if let Some(known) = self.matched.get(pattern) {
            return *known;
        }
        let matches = |key: &PermissionKey| includes(pattern.as_str(), key.as_str());
        let columns = (0..self.keys.len()).filter(|column| matches(&self.keys[*column]));
        let matched = columns.fold(0, |all, column| all | 1 << column);
        self.matched.insert(pattern.clone(), matched);
        matched
    }

    /// Returns the columns in a set.
    pub fn set(keys: KeySet) -> impl Iterator<Item = usize> {
        (0..128).filter(move |column| keys & (1 << column) != 0)
    }
}

/// A grant that applies to the user, with its keys.
#[derive(Debug)]
struct Entry<'w> {
    grant: &'w Grant,
    own: bool,
    keys: KeySet,
}

/// The answers for one user at one time.
#[derive(Debug)]
pub struct AnswerMatrix<'w> {
    world: &'w World,
    entries: Vec<Entry<'w>>,
    administrator: KeySet,
    known: KeySet,
}

impl World {
    /// Returns the answers for a user, **whatever the status of the account**. For a suspended user these are the
    /// permissions after a reactivation.
    ///
    /// A matrix reads only grants. [`World::ceilings_capping`] says what ceilings take from them.
    pub fn answer_matrix<'w>(
        &'w self,
        columns: &mut Columns,
        user: UserId,
        now: Timestamp,
    ) -> AnswerMatrix<'w> {
        let known = columns.of(&self.keys);
        let mut matrix = AnswerMatrix { world: self, entries: Vec::new(), administrator: 0, known };
        for grant in self.grants.iter().filter(|grant| self.is_grant_active(grant, now)) {
            let own = self.addressed_to_user(grant, user);
            if !own && !self.addressed_to_group_of(grant, user) {
                continue;
            }
            let mut keys = 0;
            match &grant.content {
                Content::Keys(literal) => keys |= columns.of(literal),
                Content::Role(role) => {
                    for pattern in self.role_content(*role) {
                        let matched = columns.matched(pattern);
                        keys |= matched;
                        if grant.scope == Scope::Global && pattern.as_str().ends_with('*') {
                            matrix.administrator |= matched;
                        }
                    }
                }
            }
            matrix.entries.push(Entry { grant, own, keys });
        }
        matrix
    }

    fn role_content(&self, id: RoleId) -> impl Iterator<Item = &Pattern> {
        self.roles.iter().filter(move |role| role.id == id).flat_map(|role| &role.permissions)
    }

    /// Whether the account is active.
    pub fn is_active(&self, user: UserId) -> bool {
        self.users.iter().any(|known| known.id == user && known.active)
    }

    /// Returns every target: the platform, each object, and the hypothetical content of each folder.
    pub fn all_targets(&self) -> Vec<Target> {
        let mut targets = vec![Target::Global];
        for object in &self.objects {
            targets.push(Target::At(object.id));
            if self.is_container_type(object.object_type.as_str()) {
                for (levels, is_container) in [(1, false), (1, true), (2, false), (2, true)] {
                    targets.push(Target::Below { folder: object.id, levels, is_container });
                }
            }
        }
        targets
    }

    /// Returns the scopes from a target upwards, each with the target as seen from that scope.
    pub fn scopes_above(&self, target: Target) -> Vec<(Scope, Target)> {
        let is_container = self.is_container_target(target);
        let seen = |(scope, distance): (Scope, usize)| match scope {
            Scope::Global => (scope, Target::Global),
            Scope::Object(id) if distance == 0 => (scope, Target::At(id)),
            Scope::Object(folder) => (scope, Target::Below { folder, levels: distance.min(2), is_container }),
        };
        self.scope_chain(target).into_iter().map(seen).collect()
    }
}

impl AnswerMatrix<'_> {
    /// Returns the allowed keys on a target.
    pub fn at(&self, target: Target) -> KeySet {
        let mut allowed = self.administrator;
        self.visit_scopes(target, |_, allows, _| allowed |= allows);
        allowed & self.known
    }

    /// Returns the scope whose grants decide about a column on a target. Returns `None` if no grant applies, and for an
    /// administrator.
    pub fn deciding_scope(&self, target: Target, column: usize) -> Option<Scope> {
        let mut decided = None;
        self.visit_scopes(target, |scope, allows, denies| {
            if (allows | denies) & (1 << column) != 0 {
                decided = Some(scope);
            }
        });
        decided
    }

    /// Visits the scopes from a target upwards. Reports which keys each of them allows and denies.
    fn visit_scopes(&self, target: Target, mut decides: impl FnMut(Scope, KeySet, KeySet)) {
        let world = self.world;
        let is_container = self.world.is_container_target(target);
        let mut open = !self.administrator;
        for (scope, distance) in world.scope_chain(target) {
            for own in [true, false] {
                let mut allows = 0;
                let mut denies = 0;
                for entry in self.entries.iter().filter(|entry| entry.own == own) {
                    if entry.grant.scope == scope && world.reaches(entry.grant, distance, is_container) {
                        match entry.grant.effect {
                            Effect::Allow => allows |= entry.keys,
                            Effect::Deny => denies |= entry.keys,
                        }
                    }
                }
                decides(scope, open & allows & !denies, open & denies);
                open &= !(allows | denies);
            }
        }
    }

    /// Returns the keys that are allowed everywhere, because the user is an administrator.
    pub const fn administrator_keys(&self) -> KeySet {
        self.administrator & self.known
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::History;

    #[test]
    fn answer_matrix_equals_single_checks() {
        for seed in 0..150 {
            let history = History::of(seed);
            let mut world = World::of(history.steps.iter().flat_map(|step| &step.events));
            let mut columns = Columns::new(world.keys.clone());
            // The matrix ignores the status of accounts, so all accounts are active for this comparison.
            world.users.iter_mut().for_each(|user| user.active = true);
            for user in &world.users {
                let matrix = world.answer_matrix(&mut columns, user.id, history.now);
                for target in world.all_targets() {
                    let allowed = matrix.at(target);
                    for (column, key) in world.keys.iter().enumerate() {
                        let expected = world.check(user.id, key, target, history.now).allowed;
                        assert_eq!(
                            allowed & (1 << column) != 0,
                            expected,
                            "{seed}: {} {key} {target:?}",
                            user.id
                        );
                    }
                }
            }
        }
    }
}
