//! Groups the users who decide alike at a scope: of their groups, the same ones have entries on its chain or are named
//! by a ceiling above it, and none of the users has an entry of their own there.

use super::{
    key_set::KeySet,
    pair::PolicyPair,
    states::{IndexMap, States},
};
use crate::{
    containers::index::{SubjectIx, UserIx, UserOrGroup},
    state::entries::Entries,
};
use smallvec::SmallVec;

/// How many entries each subject has on the chains of the scope that the walk is at, in both states. Counting too many
/// only makes classes smaller.
#[derive(Default)]
pub(super) struct ChainSubjects {
    users: Vec<u32>,
    groups: Vec<u32>,
}

impl ChainSubjects {
    pub(super) fn enter(&mut self, entries: &Entries) {
        entries.iter().for_each(|entry| self.change(entry.subject, 1));
    }

    pub(super) fn leave(&mut self, entries: &Entries) {
        entries.iter().for_each(|entry| self.change(entry.subject, -1));
    }

    pub(super) fn change(&mut self, subject: SubjectIx, by: i32) {
        let (counts, index) = match subject.unpack() {
            UserOrGroup::User(user) => (&mut self.users, user.as_usize()),
            UserOrGroup::Group(group) => (&mut self.groups, group.as_usize()),
        };
        if counts.len() <= index {
            counts.resize(index + 1, 0);
        }
        if let Some(count) = counts.get_mut(index) {
            *count = count.saturating_add_signed(by);
        }
    }
}

fn is_counted(counts: &[u32], index: usize) -> bool {
    counts.get(index).is_some_and(|count| *count > 0)
}

/// A user whose decisions may differ, for the keys with this index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Candidate {
    pub(super) user: UserIx,
    pub(super) keys: u32,
}

/// Users who decide alike, and have the same lines from above.
pub(super) struct UserClass {
    pub(super) users: Vec<UserIx>,
    /// The keys whose decisions may differ.
    pub(super) keys: KeySet,
}

/// All that a class depends on, as numbers.
type Signature = SmallVec<[u32; 16]>;

/// These end a part of a signature. No index is as large.
const END_OF_PART: u32 = u32::MAX;
const INACTIVE: u32 = u32::MAX - 1;
const INVITED: u32 = u32::MAX - 2;

/// Returns the classes in the order of their first users. `from_above` tells apart users with different lines.
pub(super) fn of_candidates(
    states: &States<'_>,
    chain: &ChainSubjects,
    mut candidates: Vec<Candidate>,
    key_sets: &[KeySet],
    from_above: impl Fn(UserIx) -> u32,
) -> Vec<UserClass> {
    candidates.sort_unstable();
    let mut classes: Vec<UserClass> = Vec::new();
    let mut by_signature = IndexMap::<Signature, usize>::default();
    for of_user in candidates.chunk_by(|one, other| one.user == other.user) {
        let Some(Candidate { user, .. }) = of_user.first().copied() else { continue };
        let mut signature = subjects_on_chain(states, chain, user);
        signature.push(from_above(user));
        signature.extend(of_user.iter().map(|candidate| candidate.keys));
        let index = *by_signature.entry(signature).or_insert(classes.len());
        if let Some(class) = classes.get_mut(index) {
            class.users.push(user);
            continue;
        }
        let mut keys = KeySet::default();
        of_user.iter().filter_map(|held| key_sets.get(held.keys as usize)).for_each(|more| keys.add(more));
        classes.push(UserClass { users: vec![user], keys });
    }
    classes
}

fn subjects_on_chain(states: &States<'_>, chain: &ChainSubjects, user: UserIx) -> Signature {
    let mut signature = Signature::new();
    signature.push(if is_counted(&chain.users, user.as_usize()) { user.0 } else { END_OF_PART });
    for side in PolicyPair::BOTH {
        let Some(node) = states.policy(side).users.node(user) else {
            signature.push(INACTIVE);
            continue;
        };
        let groups = node.groups.iter().filter(|group| is_counted(&chain.groups, group.as_usize()));
        signature.extend(groups.map(|group| group.0));
        signature.push(match node.active {
            true => END_OF_PART,
            false if states.is_invited_in(side, user) => INVITED,
            false => INACTIVE,
        });
    }
    signature
}
