//! The two states as a summary reads them: who counts as a user, which grants matter, and sets of keys.

use super::{
    SummaryOptions,
    key_set::KeySet,
    pair::{PolicyPair, ResolvedFilter, Side},
};
use crate::{
    Policy, UserStatus,
    containers::index::{ContentIx, GrantIx, KeyIx, ObjectIx, RoleIx, RoleOrKeys, TypeIx, UserIx},
    questions::evaluator::{Evaluator, Principal},
    state::{
        ceilings::Ceiling,
        grants::Grant,
        keys::{KeyHasher, KeyRow},
        objects::Node,
    },
};
use std::{cell::RefCell, collections::BTreeSet, collections::HashMap, hash::BuildHasherDefault};

/// A map whose keys are made of dense indexes, which clients can't choose.
pub(crate) type IndexMap<K, V> = HashMap<K, V, BuildHasherDefault<KeyHasher>>;

/// What a set of keys is looked up by.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum KeysOf {
    Content(Side, ContentIx),
    Wildcards(Side, RoleIx),
    Type(TypeIx),
}

pub(super) struct States<'p> {
    pub(super) pair: PolicyPair<'p>,
    pub(super) filter: ResolvedFilter,
    pub(super) looks_ahead: bool,
    /// Whether administrators of both states are compared on objects that only one of them has.
    pub(super) every_place: bool,
    /// The keys that are compared and are in the catalog of both states.
    pub(super) lasting_keys: KeySet,
    /// The keys that are compared.
    all_keys: KeySet,
    applicable_only: bool,
    known_keys: RefCell<IndexMap<KeysOf, KeySet>>,
    /// The denies that an allow beats only in the second state, among the decisions that were compared so far.
    pub(super) overruled_denies: RefCell<BTreeSet<GrantIx>>,
}

impl<'p> States<'p> {
    /// Returns `None` if the filter names something that never existed.
    pub(super) fn new(pair: PolicyPair<'p>, options: &SummaryOptions) -> Option<Self> {
        let filter = pair.resolve(&options.filter)?;
        let registered = |side: Side| -> KeySet {
            let keys = pair.get(side).policy.catalog.registered.values().copied();
            keys.filter(|key| filter.key.is_none_or(|only| only == *key)).collect()
        };
        let mut all_keys = registered(Side::Before);
        let keys_after = registered(Side::After);
        let lasting_keys = all_keys.intersection(&keys_after);
        all_keys.add(&keys_after);
        Some(Self {
            overruled_denies: RefCell::default(),
            pair,
            filter,
            looks_ahead: options.looks_ahead,
            every_place: options.filter.every_place,
            lasting_keys,
            all_keys,
            applicable_only: options.applicable_only,
            known_keys: RefCell::default(),
        })
    }

    pub(super) const fn policy(&self, side: Side) -> &'p Policy {
        self.pair.get(side).policy
    }

    /// Returns a user who is active in a state, or who will be once they accept their invitation.
    pub(super) fn principal(&self, side: Side, user: UserIx) -> Option<Principal<'p>> {
        let node = self.policy(side).users.node(user)?;
        (node.active || self.is_invited_in(side, user)).then(|| Principal::new(user, node))
    }

    /// Whether the summary looks ahead, and the user is invited in a state and active in neither. What such a user
    /// gains or loses counts once they accept. An invitation that is made or withdrawn has only one such state.
    pub(super) fn is_invited(&self, user: UserIx) -> bool {
        PolicyPair::BOTH.into_iter().any(|side| self.is_invited_in(side, user))
    }

    pub(super) fn is_invited_in(&self, side: Side, user: UserIx) -> bool {
        let status = |side: Side| self.policy(side).users.get(user).map(|facts| facts.status);
        self.looks_ahead
            && status(side) == Some(UserStatus::Invited)
            && status(side.other()) != Some(UserStatus::Active)
    }

    /// Returns a grant that counts in a state at one of the times that are compared.
    pub(super) fn grant(&self, side: Side, ix: GrantIx) -> Option<&'p Grant> {
        let state = self.pair.get(side);
        let grant = state.policy.grants.get(ix)?;
        let counts =
            if self.looks_ahead { grant.expires_at.is_after(state.now) } else { grant.is_active(state.now) };
        counts.then_some(grant)
    }

    /// Returns an object as the second state has it, or else the first.
    pub(super) fn node(&self, object: ObjectIx) -> Option<&'p Node> {
        let node = |side: Side| self.policy(side).objects.node(object);
        node(Side::After).or_else(|| node(Side::Before))
    }

    /// Returns the compared keys of a content that are in the catalog of a state.
    pub(super) fn keys_of(&self, side: Side, content: ContentIx) -> KeySet {
        self.remembered(KeysOf::Content(side, content), || {
            let policy = self.policy(side);
            let evaluator = Evaluator::new(policy, self.pair.get(side).now);
            let candidates: Vec<KeyIx> = match content.unpack() {
                RoleOrKeys::Role(_) => self.all_keys.iter().collect(),
                RoleOrKeys::Key(_) | RoleOrKeys::Keys(_) => policy.keys_of(content),
            };
            let is_included = |key: &KeyIx| {
                let requested = policy.registered_permission_by_ix(*key);
                requested.is_some_and(|requested| evaluator.content_includes(content, requested))
            };
            candidates.into_iter().filter(|key| self.all_keys.contains(*key)).filter(is_included).collect()
        })
    }

    /// Returns the compared keys that a role has by a wildcard.
    pub(super) fn wildcard_keys_of(&self, side: Side, role: RoleIx) -> KeySet {
        self.remembered(KeysOf::Wildcards(side, role), || {
            let rows = &self.policy(side).catalog.rows;
            let matches = |row: &KeyRow| row.wildcard_roles.contains(role);
            self.all_keys.iter().filter(|key| rows.get(key.as_usize()).is_some_and(matches)).collect()
        })
    }

    /// Returns the compared keys that a ceiling caps.
    pub(super) fn keys_of_ceiling(&self, ceiling: &Ceiling) -> KeySet {
        match &ceiling.keys {
            None => self.all_keys.clone(),
            Some(keys) => keys.iter().copied().filter(|key| self.all_keys.contains(*key)).collect(),
        }
    }

    /// Returns the keys that are compared on a scope.
    pub(super) fn keys_at(&self, object: ObjectIx) -> KeySet {
        let Some(node) = self.node(object).filter(|_| self.applicable_only) else {
            return self.all_keys.clone();
        };
        self.remembered(KeysOf::Type(node.object_type()), || {
            let later = self.pair.later();
            let Some(facts) = later.catalog.type_facts(node.object_type()) else { return KeySet::default() };
            let applies = |key: &KeyIx| {
                let text = later.catalog.key_text(*key);
                let in_state = |side: Side| self.policy(side).permission(text?.as_str());
                PolicyPair::BOTH
                    .into_iter()
                    .filter_map(in_state)
                    .any(|permission| permission.applies_to_type(&facts.name))
            };
            self.all_keys.iter().filter(applies).collect()
        })
    }

    fn remembered(&self, of: KeysOf, compute: impl FnOnce() -> KeySet) -> KeySet {
        if let Some(keys) = self.known_keys.borrow().get(&of) {
            return keys.clone();
        }
        let keys = compute();
        self.known_keys.borrow_mut().insert(of, keys.clone());
        keys
    }
}
