//! Finds the users and keys whose decisions at a scope may not be what its folder says.

use super::Walk;
use crate::{
    DiffBound,
    containers::index::{ObjectIx, UserIx},
    summary::{
        classes::Candidate,
        key_set::KeySet,
        pair::{PolicyPair, Side},
        sources::{Audience, Candidates},
    },
};

#[derive(Default)]
pub(super) struct Found {
    pub(super) candidates: Vec<Candidate>,
    pub(super) key_sets: Vec<KeySet>,
}

impl Found {
    fn add(&mut self, users: impl Iterator<Item = UserIx>, keys: KeySet) {
        let known = self.key_sets.iter().rev().take(8).position(|known| *known == keys);
        let index = known.map_or(self.key_sets.len(), |from_end| self.key_sets.len() - 1 - from_end);
        let before = self.candidates.len();
        self.candidates.extend(users.map(|user| Candidate { user, keys: index as u32 }));
        if known.is_none() && self.candidates.len() > before {
            self.key_sets.push(keys);
        }
    }
}

impl Walk<'_, '_> {
    /// Returns those of the scope's sources, and of the users with a difference above those whom an entry, a seal or a
    /// ceiling of the scope concerns. An entry that only the first state has is a source, so those of the second are
    /// enough.
    pub(super) fn candidates(&mut self, object: ObjectIx) -> Result<Found, DiffBound> {
        let mut found = Found::default();
        let sources = self.sources.remove(&object).unwrap_or_default();
        if sources.is_empty() && self.inheritances.watching == 0 {
            return Ok(found);
        }
        let compared = self.states.keys_at(object);
        for Candidates { audience, keys } in sources {
            let keys = keys.intersection(&compared);
            if !keys.is_empty() {
                let users = self.users_of(audience)?;
                found.add(users.into_iter(), keys);
            }
        }
        let watched = self.inheritances.watched.intersection(&compared);
        let Some(node) = self.states.node(object).filter(|_| !watched.is_empty()) else { return Ok(found) };
        let has_ceiling = node.is_container()
            && PolicyPair::BOTH.iter().any(|side| self.states.policy(*side).ceilings.has_any_at(object));
        if !node.inherits || has_ceiling || self.tree.displaced.contains(&object) {
            self.budget.spend(self.inheritances.users.len())?;
            let users = self.inheritances.users.iter().copied();
            found.add(users.filter(|user| self.inheritances.watches(*user, &watched)), watched.clone());
            return Ok(found);
        }
        let Some(node) = self.states.policy(Side::After).objects.node(object) else { return Ok(found) };
        self.budget.spend(node.entries.len() / 2)?;
        for entry in node.entries.iter() {
            let keys = self.states.keys_of(Side::After, entry.content).intersection(&watched);
            if !keys.is_empty() {
                let users = self.watching_users_of(Audience::of(Side::After, entry.subject), &keys)?;
                found.add(users.into_iter(), keys);
            }
        }
        Ok(found)
    }

    pub(super) fn users_of(&mut self, audience: Audience) -> Result<Vec<UserIx>, DiffBound> {
        let only = self.states.filter.user;
        let users: Vec<UserIx> = match (audience, only) {
            (_, Some(only)) => audience.includes(self.states, only).then_some(only).into_iter().collect(),
            (Audience::User(user), None) => vec![user],
            (Audience::Members(side, group), None) => self
                .states
                .policy(side)
                .groups
                .members(group)
                .into_iter()
                .flat_map(|all| all.iter())
                .collect(),
        };
        self.budget.spend(users.len())?;
        Ok(users)
    }

    /// Reads the members of the group or the users with a difference, whichever are fewer.
    fn watching_users_of(&mut self, audience: Audience, keys: &KeySet) -> Result<Vec<UserIx>, DiffBound> {
        let size = match audience {
            Audience::User(_) => 1,
            Audience::Members(side, group) => {
                self.states.policy(side).groups.members(group).map_or(0, |all| all.len())
            }
        };
        let mut users = if size <= self.inheritances.users.len() {
            self.users_of(audience)?
        } else {
            self.budget.spend(self.inheritances.users.len())?;
            self.inheritances
                .users
                .iter()
                .copied()
                .filter(|user| audience.includes(self.states, *user))
                .collect()
        };
        users.retain(|user| self.inheritances.watches(*user, keys));
        Ok(users)
    }
}
