//! The baseline: the same decisions on plain arrays of integers. It returns only yes or no, and has nothing else that a
//! product needs: no ids, no explanations, no changes.

use crate::{
    facts::{Facts, Grant, Grantee},
    questions::{CheckRequest, Question},
};
use charter_events::{Affects, ChildTypes, PermissionKey, Reach, Scope, Timestamp};
use std::{
    collections::HashMap,
    hash::{BuildHasherDefault, Hasher},
};

const NONE: u32 = u32::MAX;
/// The global scope, in place of an object.
const GLOBAL: u32 = NONE;

/// Returns the index of a question's object in the arrays.
pub(crate) fn object_index(question: &Question) -> u32 {
    question.object.unwrap_or(GLOBAL)
}
const DENIES: u32 = 1;
const TO_GROUP: u32 = 1 << 1;
/// The grant has a start, an end or a limited reach, which is stored in `terms`.
const HAS_TERMS: u32 = 1 << 2;
const CONTENT_SHIFT: u32 = 3;

/// One grant in eight bytes.
#[derive(Clone, Copy)]
struct Entry {
    subject: u32,
    /// The flags above, and the content from bit [`CONTENT_SHIFT`] on.
    what: u32,
}

#[derive(Clone, Copy)]
struct Conditions {
    not_before: i64,
    expires_at: i64,
    affects: Affects,
    child_types: ChildTypes,
}

/// A policy as plain arrays of integers.
pub(crate) struct Baseline {
    /// For each object: its parent, or [`NONE`].
    parents: Vec<u32>,
    inherits: Vec<bool>,
    is_container: Vec<bool>,
    is_active: Vec<bool>,
    /// The index of each scope's first entry; the global scope is the last.
    starts: Vec<u32>,
    entries: Vec<Entry>,
    conditions: Vec<Conditions>,
    /// The index of each user's first group.
    group_starts: Vec<u32>,
    groups: Vec<u32>,
    /// For each content a bit for each key.
    bits: Vec<u64>,
    words: usize,
    /// For each user: the indexes in `entries` of the global wildcard grants for the user and their groups.
    wild_starts: Vec<u32>,
    wild: Vec<u32>,
    /// For each content a bit for each key that it matches by a wildcard.
    wild_bits: Vec<u64>,
}

impl Baseline {
    pub(crate) fn new(facts: &Facts) -> Self {
        let words = facts.keys.len().div_ceil(64);
        let (bits, wild_bits) = bits(facts, words);
        let (on, global) = facts.by_scope();
        let mut baseline = Self {
            parents: facts.objects.iter().map(|o| o.parent.unwrap_or(NONE)).collect(),
            inherits: facts.objects.iter().map(|o| o.inherits).collect(),
            is_container: facts.objects.iter().map(|o| o.is_container).collect(),
            is_active: facts.is_active.clone(),
            starts: vec![0],
            entries: Vec::new(),
            conditions: Vec::new(),
            group_starts: vec![0],
            groups: Vec::new(),
            bits,
            words,
            wild_starts: vec![0],
            wild: Vec::new(),
            wild_bits,
        };
        for indexes in on.iter().chain([&global]) {
            for index in indexes {
                baseline.push(&facts.grants[*index as usize]);
            }
            baseline.starts.push(length(&baseline.entries));
        }
        for groups in &facts.groups_of {
            baseline.groups.extend(groups);
            baseline.group_starts.push(length(&baseline.groups));
        }
        baseline.collect_wild(facts, &global);
        baseline
    }

    fn push(&mut self, grant: &Grant) {
        let (subject, kind) = match grant.to {
            Grantee::User(user) => (user, 0),
            Grantee::Group(group) => (group, TO_GROUP),
        };
        let plain = grant.not_before.is_none() && grant.expires_at.is_none() && grant.reach == Reach::ALL;
        let flags = kind | if grant.denies { DENIES } else { 0 } | if plain { 0 } else { HAS_TERMS };
        self.entries.push(Entry { subject, what: flags | grant.content << CONTENT_SHIFT });
        self.conditions.push(Conditions {
            not_before: grant.not_before.unwrap_or(Timestamp::MIN).as_micros(),
            expires_at: grant.expires_at.map_or(i64::MAX, Timestamp::as_micros),
            affects: grant.reach.affects,
            child_types: grant.reach.child_types,
        });
    }

    fn collect_wild(&mut self, facts: &Facts, global: &[u32]) {
        let first = self.starts[self.starts.len() - 2];
        let is_wild = |grant: &Grant| {
            let wildcard = facts.contents[grant.content as usize].iter().any(|p| p.is_wildcard());
            grant.is_role && !grant.denies && wildcard
        };
        for (user, groups) in facts.groups_of.iter().enumerate() {
            for (nth, index) in global.iter().enumerate() {
                let grant = &facts.grants[*index as usize];
                let applies = match grant.to {
                    Grantee::User(to) => to as usize == user,
                    Grantee::Group(group) => groups.contains(&group),
                };
                if applies && is_wild(grant) {
                    self.wild.push(first + u32::try_from(nth).unwrap_or(NONE));
                }
            }
            self.wild_starts.push(length(&self.wild));
        }
    }

    /// Returns whether the user has the permission on the object.
    #[inline]
    pub(crate) fn check(&self, user: u32, key: u32, object: u32, now: i64) -> bool {
        if !self.is_active[user as usize] {
            return false;
        }
        if self.is_administrator(user, key, now) {
            return true;
        }
        let groups = range(&self.group_starts, user as usize);
        let groups = &self.groups[groups];
        if object != GLOBAL {
            let is_container = self.is_container[object as usize];
            let mut here = object;
            let mut distance = 0;
            while here != NONE {
                if let Some(allowed) =
                    self.scope(here as usize, user, groups, key, distance, is_container, now)
                {
                    return allowed;
                }
                if !self.inherits[here as usize] {
                    return false;
                }
                here = self.parents[here as usize];
                distance += 1;
            }
        }
        let global = self.starts.len() - 2;
        self.scope(global, user, groups, key, 0, false, now).unwrap_or(false)
    }

    #[inline]
    fn is_administrator(&self, user: u32, key: u32, now: i64) -> bool {
        self.wild[range(&self.wild_starts, user as usize)].iter().any(|index| {
            let content = self.entries[*index as usize].what >> CONTENT_SHIFT;
            let terms = &self.conditions[*index as usize];
            bit(&self.wild_bits, self.words, content, key)
                && terms.not_before <= now
                && now < terms.expires_at
        })
    }

    #[inline]
    #[expect(clippy::too_many_arguments, reason = "numbers in registers are what is measured")]
    fn scope(
        &self,
        scope: usize,
        user: u32,
        groups: &[u32],
        key: u32,
        distance: usize,
        is_container: bool,
        now: i64,
    ) -> Option<bool> {
        let mut own = None;
        let mut through = None;
        for index in range(&self.starts, scope) {
            let entry = self.entries[index];
            let to_group = entry.what & TO_GROUP != 0;
            let applies = if to_group { groups.contains(&entry.subject) } else { entry.subject == user };
            if !applies || !bit(&self.bits, self.words, entry.what >> CONTENT_SHIFT, key) {
                continue;
            }
            if entry.what & HAS_TERMS != 0 && !self.counts(index, distance, is_container, now) {
                continue;
            }
            let set = if to_group { &mut through } else { &mut own };
            *set = Some(set.unwrap_or(true) && entry.what & DENIES == 0);
        }
        own.or(through)
    }

    fn counts(&self, index: usize, distance: usize, is_container: bool, now: i64) -> bool {
        let Conditions { not_before, expires_at, affects, child_types } = self.conditions[index];
        not_before <= now
            && now < expires_at
            && Reach { affects, child_types }.reaches(distance, is_container)
    }
}

/// The indexes of ids and keys in plain hash tables. Callers send ids and text, so every product has to look these up
/// before it can walk any array. With them the baseline shows what bounds a check: the memory of the look-ups.
pub(crate) struct Numbers {
    users: Table<u128>,
    objects: Table<u128>,
    keys: Table<PermissionKey>,
}

type Table<K> = HashMap<K, u32, BuildHasherDefault<MultiplyingHasher>>;

/// Hashes sixteen bytes with one multiplication.
#[derive(Default)]
struct MultiplyingHasher(u64);

impl Hasher for MultiplyingHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<16>();
        words.iter().for_each(|word| self.write_u128(u128::from_le_bytes(*word)));
        self.write_u128(rest.iter().fold(0, |word, byte| word << 8 | u128::from(*byte)));
    }

    #[inline]
    fn write_u128(&mut self, number: u128) {
        let folded = self.0 ^ ((number >> 64) as u64).rotate_left(26) ^ number as u64;
        let product = u128::from(folded) * 0x9E37_79B9_7F4A_7C15;
        self.0 = (product >> 64) as u64 ^ product as u64;
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}

impl Numbers {
    /// Builds the tables.
    pub(crate) fn new(facts: &Facts) -> Self {
        Self {
            users: facts.user_numbers.iter().map(|(id, number)| (id.as_u128(), *number)).collect(),
            objects: facts.object_numbers.iter().map(|(id, number)| (id.as_u128(), *number)).collect(),
            keys: facts.keys.iter().cloned().zip(0..).collect(),
        }
    }

    /// Returns the indexes of a request's user, key and object.
    #[inline]
    pub(crate) fn of(&self, request: &CheckRequest) -> (u32, u32, u32) {
        let object = match request.scope {
            Scope::Global => GLOBAL,
            Scope::Object(id) => self.objects[&id.as_uuid().as_u128()],
        };
        (self.users[&request.user.as_uuid().as_u128()], self.keys[&request.key], object)
    }
}

fn length<T>(items: &[T]) -> u32 {
    u32::try_from(items.len()).unwrap_or(NONE)
}

#[inline]
fn range(starts: &[u32], index: usize) -> std::ops::Range<usize> {
    starts[index] as usize..starts[index + 1] as usize
}

#[inline]
fn bit(bits: &[u64], words: usize, content: u32, key: u32) -> bool {
    bits[content as usize * words + (key / 64) as usize] >> (key % 64) & 1 == 1
}

fn bits(facts: &Facts, words: usize) -> (Vec<u64>, Vec<u64>) {
    let mut bits = vec![0; facts.contents.len() * words];
    let mut wild = bits.clone();
    for content in 0..length(&facts.contents) {
        for key in 0..length(&facts.keys) {
            let word = content as usize * words + (key / 64) as usize;
            let mask = 1 << (key % 64);
            if facts.holds(content, key) {
                bits[word] |= mask;
            }
            if facts.holds_by_wildcard(content, key) {
                wild[word] |= mask;
            }
        }
    }
    (bits, wild)
}
