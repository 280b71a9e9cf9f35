//! Finds where decisions may begin to differ, without any evaluation.
//!
//! A decision depends only on whether the user is active, their groups, the key's row, the scope chain, the entries on
//! it, and the ceilings above. For each difference in these, the grants behind it are followed in the state in which
//! they count.

mod ceilings;

use super::{
    budget::Budget,
    changed::by_role,
    key_set::KeySet,
    pair::{PolicyPair, Side},
    states::{IndexMap, States},
    tree::Tree,
};
use crate::{
    DiffBound,
    containers::{
        index::{GrantIx, GroupIx, ObjectIx, SubjectIx, UserIx, UserOrGroup},
        persistent_set::PersistentSet,
    },
    state::entries::Entries,
};
use std::collections::BTreeSet;

/// One user, or the members that a group has in a state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Audience {
    User(UserIx),
    Members(Side, GroupIx),
}

impl Audience {
    pub(super) const fn of(side: Side, subject: SubjectIx) -> Self {
        match subject.unpack() {
            UserOrGroup::User(user) => Self::User(user),
            UserOrGroup::Group(group) => Self::Members(side, group),
        }
    }

    pub(super) fn includes(self, states: &States<'_>, user: UserIx) -> bool {
        match self {
            Self::User(named) => named == user,
            Self::Members(side, group) => {
                states.policy(side).users.node(user).is_some_and(|node| node.groups.contains(&group))
            }
        }
    }
}

/// Decisions that may differ at a scope.
#[derive(Debug, Clone)]
pub(super) struct Candidates {
    pub(super) audience: Audience,
    pub(super) keys: KeySet,
}

/// The candidates at each scope.
pub(super) type Sources = IndexMap<ObjectIx, Vec<Candidates>>;

type Searched = Result<(), DiffBound>;

pub(super) fn find(
    states: &States<'_>,
    tree: &Tree<'_, '_>,
    budget: &mut Budget,
) -> Result<Sources, DiffBound> {
    let mut search = Search { states, budget, sources: Sources::default() };
    search.add_changed_users()?;
    search.add_changed_grants()?;
    search.add_changed_keys()?;
    search.add_changed_exemptions()?;
    search.add_changed_ceilings()?;
    for object in &tree.displaced {
        let is_compared =
            states.filter.scope.is_none_or(|only| tree.path(only).any(|above| above == *object));
        if is_compared {
            search.add_displaced(*object)?;
            search.add_moved_between_ceilings(*object)?;
        }
    }
    Ok(search.sources)
}

/// Returns the users who count in only one state, or whose groups differ.
pub(super) fn changed_users<'s>(states: &'s States<'_>) -> impl Iterator<Item = UserIx> + 's {
    let [before, after] = PolicyPair::BOTH.map(|side| &states.policy(side).users.nodes);
    // The status of an invited user can change while their node stays the same.
    let [facts_before, facts_after] = PolicyPair::BOTH.map(|side| &states.policy(side).users.facts);
    let accounts = facts_before.unshared_indexes(facts_after).take_while(|_| states.looks_ahead);
    let suspects: BTreeSet<usize> = before.unshared_indexes(after).chain(accounts).collect();
    suspects.into_iter().map(|at| UserIx(at as u32)).filter(move |user| {
        let groups = |side: Side| states.principal(side, *user).map(|principal| principal.groups);
        states.filter.user.is_none_or(|only| only == *user) && groups(Side::Before) != groups(Side::After)
    })
}

struct Search<'s, 'p> {
    states: &'s States<'p>,
    budget: &'s mut Budget,
    sources: Sources,
}

impl Search<'_, '_> {
    fn add_changed_users(&mut self) -> Searched {
        let states = self.states;
        for user in changed_users(states) {
            self.add_changed_caps_of(user)?;
            for side in PolicyPair::BOTH {
                let Some(own) = states.principal(side, user) else { continue };
                let other = states.principal(side.other(), user);
                let kept_groups = other.map_or(&[][..], |other| other.groups);
                let groups = own.groups.iter().filter(|group| !kept_groups.contains(group));
                let subjects = groups.map(|group| SubjectIx::group(*group));
                for subject in subjects.chain(other.is_none().then_some(SubjectIx::user(user))) {
                    self.add_grants_of(side, subject, user)?;
                }
            }
        }
        Ok(())
    }

    fn add_grants_of(&mut self, side: Side, subject: SubjectIx, user: UserIx) -> Searched {
        let grants = self.states.policy(side).grant_list_of(subject);
        for grant in grants.into_iter().flat_map(PersistentSet::iter) {
            self.add(grant.scope, Audience::User(user), self.states.keys_of(side, grant.content))?;
        }
        Ok(())
    }

    fn add_changed_grants(&mut self) -> Searched {
        let states = self.states;
        let [before, after] = PolicyPair::BOTH.map(|side| &states.policy(side).grants);
        let stored = before.hot.unshared_indexes(&after.hot).map(|at| GrantIx(at as u32));
        let has_two_times = states.pair.before.now != states.pair.after.now;
        let timed = before.timed.iter().chain(after.timed.iter()).take_while(|_| has_two_times);
        let differs = |ix: &GrantIx| states.grant(Side::Before, *ix) != states.grant(Side::After, *ix);
        let changed: BTreeSet<GrantIx> = stored.chain(timed.map(|(_, ix)| ix)).filter(differs).collect();
        for ix in changed {
            for side in PolicyPair::BOTH {
                self.add_grant(side, ix, None)?;
            }
        }
        Ok(())
    }

    /// Adds the grants of a role for the keys that it gained or lost, and all grants for a key that one catalog lacks.
    fn add_changed_keys(&mut self) -> Searched {
        let (of_roles, registrations) = by_role(self.states.pair.changed_keys());
        let registrations: KeySet = registrations.into_iter().collect();
        for side in PolicyPair::BOTH {
            let policy = self.states.policy(side);
            for (role, keys) in &of_roles {
                let keys: KeySet = keys.iter().copied().collect();
                for ix in policy.roles.grants(*role).into_iter().flat_map(PersistentSet::iter) {
                    self.add_grant(side, ix, Some(&keys))?;
                }
            }
            if !registrations.is_empty() {
                for ix in policy.grants.ids.indexes_from(0).map(GrantIx) {
                    self.add_grant(side, ix, Some(&registrations))?;
                }
            }
        }
        Ok(())
    }

    fn add_grant(&mut self, side: Side, ix: GrantIx, only: Option<&KeySet>) -> Searched {
        let Some(grant) = self.states.grant(side, ix) else { return Ok(()) };
        let keys = self.states.keys_of(side, grant.content);
        let keys = only.map_or_else(|| keys.clone(), |only| keys.intersection(only));
        self.add(grant.scope, Audience::of(side, grant.subject), keys)
    }

    /// Adds all that an object inherits in either state. If one state lacks it, also the entries of
    /// administrators, who need no inheritance.
    fn add_displaced(&mut self, object: ObjectIx) -> Searched {
        for side in PolicyPair::BOTH {
            let policy = self.states.policy(side);
            let Some(target) = policy.target_of_object(object) else { continue };
            for scope in policy.scope_chain(target).skip(1) {
                self.add_entries(side, scope.entries, object)?;
            }
            if self.states.policy(side.other()).objects.node(object).is_none() {
                self.add_entries(side, &policy.administrators, object)?;
            }
        }
        Ok(())
    }

    fn add_entries(&mut self, side: Side, entries: &Entries, object: ObjectIx) -> Searched {
        for entry in entries.iter() {
            self.add(object, Audience::of(side, entry.subject), self.states.keys_of(side, entry.content))?;
        }
        Ok(())
    }

    fn add(&mut self, scope: ObjectIx, audience: Audience, keys: KeySet) -> Searched {
        self.budget.spend(1)?;
        let is_compared = self.states.filter.user.is_none_or(|only| audience.includes(self.states, only));
        if is_compared && !keys.is_empty() {
            self.sources.entry(scope).or_default().push(Candidates { audience, keys });
        }
        Ok(())
    }
}
