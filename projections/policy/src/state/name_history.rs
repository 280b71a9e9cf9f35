//! When users, groups and objects gave up a name, and when others took it. Questions about the past need this, because
//! a name may have meant another user, group or object then.
//!
//! Only a hash of each name is kept. Nothing is kept for a name that has had one holder since that holder's creation.

use crate::containers::persistent_set::PersistentSet;
use charter_events::{NameTag, Offset};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// The beginning of a name's SHA-256, so that a client can't choose a name that is taken for a given other name.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct NameKey([u8; 8]);

impl NameKey {
    pub(crate) fn of_user(tag: &NameTag) -> Self {
        Self::of(&[b"user", tag.as_bytes()])
    }

    pub(crate) fn of_group(stored_slug: &str) -> Self {
        Self::of(&[b"group", stored_slug.as_bytes()])
    }

    pub(crate) fn of_object(object_type: &str, external_id: &str) -> Self {
        Self::of(&[b"object", object_type.as_bytes(), external_id.as_bytes()])
    }

    fn of(parts: &[&[u8]]) -> Self {
        let hash = parts.iter().fold(Sha256::new(), |hash, part| hash.chain_update(part).chain_update([0]));
        Self(hash.finalize().first_chunk().copied().unwrap_or_default())
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct NameChange {
    name: NameKey,
    /// Twice the event's offset, plus 1 if the holder took the name. A separate flag would take more memory, and
    /// this record remains of each deleted object.
    offset_and_kind: [u8; 8],
    /// The id, because the index of a deleted object no longer leads to its id.
    holder: [u8; 16],
}

impl NameChange {
    const fn new(name: NameKey, holder: Uuid, offset: Offset, is_taking: bool) -> Self {
        Self {
            name,
            offset_and_kind: (offset.get() * 2 + is_taking as u64).to_be_bytes(),
            holder: holder.into_bytes(),
        }
    }

    pub(crate) const fn holder(self) -> Uuid {
        Uuid::from_bytes(self.holder)
    }

    pub(crate) fn offset(self) -> Offset {
        Offset::new(u64::from_be_bytes(self.offset_and_kind) / 2).unwrap_or(Offset::MAX)
    }

    pub(crate) const fn is_taking(self) -> bool {
        u64::from_be_bytes(self.offset_and_kind) % 2 == 1
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct NameHistory(pub(crate) PersistentSet<NameChange>);

impl NameHistory {
    /// Returns the changes of a name, oldest first.
    pub(crate) fn of(&self, name: NameKey) -> impl Iterator<Item = NameChange> {
        let from_first = self.0.range_from(&NameChange { name, ..NameChange::default() });
        from_first.take_while(move |change| change.name == name)
    }

    pub(crate) fn note_release(&mut self, name: NameKey, holder: Uuid, offset: Offset) {
        self.0.insert(NameChange::new(name, holder, offset, false));
    }

    pub(crate) fn note_taking(&mut self, name: NameKey, holder: Uuid, offset: Offset) {
        self.0.insert(NameChange::new(name, holder, offset, true));
    }

    /// The name is hashed only if any name has changed, because most logs have far more creations than deletions.
    pub(crate) fn note_creation(&mut self, name: impl FnOnce() -> NameKey, holder: Uuid, offset: Offset) {
        if self.0.is_empty() {
            return;
        }
        let name = name();
        if self.of(name).next().is_some() {
            self.note_taking(name, holder, offset);
        }
    }
}
