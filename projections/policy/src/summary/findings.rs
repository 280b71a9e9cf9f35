//! What the walk has found, and which of it holds for each user at the scope that it is at.

use super::{
    causes::CauseIx,
    key_set::KeySet,
    timeline::{Extent, Span, Timeline},
};
use crate::containers::index::{KeyIx, ObjectIx, UserIx};

/// A difference for some users and keys that begins at a scope, and holds below it but for its exceptions.
#[derive(Debug)]
pub(super) struct Finding {
    pub(super) scope: ObjectIx,
    /// How many levels the scope is below the root.
    pub(super) depth: usize,
    pub(super) timeline: Timeline,
    pub(super) keys: KeySet,
    pub(super) users: Vec<UserIx>,
    pub(super) is_for_invited: bool,
    pub(super) causes: Vec<CauseIx>,
    pub(super) exceptions: Vec<Exception>,
    /// The spans that leave out the scope itself. A folder may be empty, or all in it may be an exception.
    pub(super) unproven: Vec<Unproven>,
}

/// The decisions of some users for some keys may differ on a scope, or below it.
///
/// A user who is an administrator for a key in only one state is in a region with that key. Their decisions may differ
/// on any scope, also outside the region.
pub(crate) struct Region {
    pub(crate) users: Vec<UserIx>,
    pub(crate) keys: Vec<KeyIx>,
    pub(super) subtree: Subtree,
}

/// A scope, with a part of its contents.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Subtree {
    pub(super) top: ObjectIx,
    pub(super) extent: Extent,
}

/// An object on which, and below which, a finding does not hold for some of its users and keys.
#[derive(Debug, Clone)]
pub(super) struct Exception {
    pub(super) object: ObjectIx,
    pub(super) users: Vec<UserIx>,
    pub(super) keys: KeySet,
}

/// The users for whom no object is known yet that a span covers.
#[derive(Debug)]
pub(super) struct Unproven {
    pub(super) span: Span,
    pub(super) users: Vec<UserIx>,
}

impl Finding {
    pub(super) fn add_exception(&mut self, object: ObjectIx, users: &[UserIx], keys: KeySet) {
        let mut here = self.exceptions.iter_mut().rev().take_while(|known| known.object == object);
        match here.find(|known| known.keys == keys) {
            Some(known) => known.users.extend_from_slice(users),
            None => self.exceptions.push(Exception { object, users: users.to_vec(), keys }),
        }
    }
}

/// The keys for which a finding still holds.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Held {
    pub(super) finding: usize,
    pub(super) keys: KeySet,
}

/// What the scopes above say about a user. No key is in two findings.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub(super) struct Inheritance {
    pub(super) held: Vec<Held>,
    /// The keys for which an entry or a seal further down matters: those of `held`, and those that the user administers
    /// in only one state.
    pub(super) watched: KeySet,
}

/// The inheritance of each user. It changes when the walk enters a scope, and is restored when it leaves.
#[derive(Default)]
pub(super) struct Inheritances {
    /// For each user, one more than the index in `known`; 0 if nothing differs for them.
    of_users: Vec<u32>,
    known: Vec<Inheritance>,
    replaced: Vec<Replaced>,
    /// At least the users who have an inheritance, each once.
    pub(super) users: Vec<UserIx>,
    /// At least the keys that are watched for one of them.
    pub(super) watched: KeySet,
    /// How many users watch a key.
    pub(super) watching: usize,
}

struct Replaced {
    user: UserIx,
    number: u32,
}

/// The state of [`Inheritances`] before a scope.
pub(super) struct Mark {
    known: usize,
    replaced: usize,
    users: usize,
    watched: KeySet,
    watching: usize,
}

impl Inheritances {
    /// Returns a number that users share only if their inheritance is the same.
    pub(super) fn number_of(&self, user: UserIx) -> u32 {
        self.of_users.get(user.as_usize()).copied().unwrap_or(0)
    }

    pub(super) fn of(&self, user: UserIx) -> Option<&Inheritance> {
        self.known.get((self.number_of(user) as usize).checked_sub(1)?)
    }

    pub(super) fn watches(&self, user: UserIx, keys: &KeySet) -> bool {
        self.of(user).is_some_and(|inheritance| inheritance.watched.overlaps(keys))
    }

    /// Returns the number by which users get the inheritance.
    pub(super) fn add(&mut self, inheritance: Inheritance) -> u32 {
        self.watched.add(&inheritance.watched);
        self.known.push(inheritance);
        self.known.len() as u32
    }

    pub(super) fn set(&mut self, user: UserIx, number: u32) {
        let is_watching =
            |all: &Self| usize::from(all.of(user).is_some_and(|finding| !finding.watched.is_empty()));
        self.watching -= is_watching(self);
        if self.of_users.len() <= user.as_usize() {
            self.of_users.resize(user.as_usize() + 1, 0);
        }
        if let Some(slot) = self.of_users.get_mut(user.as_usize()) {
            if *slot == 0 {
                self.users.push(user);
            }
            self.replaced.push(Replaced { user, number: std::mem::replace(slot, number) });
        }
        self.watching += is_watching(self);
    }

    pub(super) fn mark(&self) -> Mark {
        Mark {
            known: self.known.len(),
            replaced: self.replaced.len(),
            users: self.users.len(),
            watched: self.watched.clone(),
            watching: self.watching,
        }
    }

    pub(super) fn restore(&mut self, mark: Mark) {
        for Replaced { user, number } in self.replaced.drain(mark.replaced..).rev() {
            if let Some(slot) = self.of_users.get_mut(user.as_usize()) {
                *slot = number;
            }
        }
        self.known.truncate(mark.known);
        self.users.truncate(mark.users);
        self.watched = mark.watched;
        self.watching = mark.watching;
    }
}
