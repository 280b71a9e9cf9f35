//! The encoding of values in the digest of a policy.

use super::fields::Fields;
use crate::containers::intern::Interner;
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// Hashes values such that no two different sequences of values give the same bytes.
#[derive(Default)]
pub(crate) struct DigestWriter(Sha256);

impl DigestWriter {
    pub(crate) fn finish(self) -> [u8; 32] {
        self.0.finalize().into()
    }

    pub(crate) fn bytes(&mut self, bytes: &[u8]) {
        self.number(bytes.len() as u64);
        self.0.update(bytes);
    }

    pub(crate) fn text(&mut self, text: impl AsRef<str>) {
        self.bytes(text.as_ref().as_bytes());
    }

    pub(crate) fn fields(&mut self, value: &impl Fields) {
        self.text(value.text());
    }

    pub(crate) fn number(&mut self, number: u64) {
        self.0.update(number.to_le_bytes());
    }

    pub(crate) fn id(&mut self, id: Uuid) {
        self.0.update(id.as_bytes());
    }

    pub(crate) fn tagged(&mut self, kind: &str, id: Uuid) {
        self.text(kind);
        self.id(id);
    }

    pub(crate) fn optional<T>(&mut self, value: Option<T>, write: impl FnOnce(&mut Self, T)) {
        self.0.update([u8::from(value.is_some())]);
        if let Some(value) = value {
            write(self, value);
        }
    }

    /// Hashes the existing items of one kind in order of their ids.
    pub(crate) fn items(
        &mut self,
        kind: &str,
        ids: &Interner,
        exists: impl Fn(u32) -> bool,
        write: impl Fn(&mut Self, u32),
    ) {
        let existing = ids.indexes_from(0).filter(|ix| exists(*ix));
        let mut items: Vec<(Uuid, u32)> = existing.map(|ix| (ids.id(ix), ix)).collect();
        items.sort_unstable();
        self.text(kind);
        self.number(items.len() as u64);
        for (id, ix) in items {
            self.id(id);
            write(self, ix);
        }
    }
}
