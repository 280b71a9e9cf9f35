//! Changes of rows. The values of all of them are packed into two buffers: a build makes millions of rows on one thread
//! and writes them on another, and an allocation for each value would cost more than writing it.

use crate::rows::{Row, Value, ValueRef};
use std::{fmt, ops::Range, sync::Arc};
use uuid::Uuid;

// The byte that begins a packed value.
const NULL: u8 = 0;
const UUID: u8 = 1;
const TEXT: u8 = 2;
const INT: u8 = 3;
const FALSE: u8 = 4;
const TRUE: u8 = 5;
const BYTES: u8 = 6;

/// What a change does with its row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// As [`Action::Put`], for a row that is not expected to exist. A database may have a faster way for those.
    Insert,
    /// Inserts the row, or replaces the row with the same key.
    Put,
    /// Deletes the row with this key, if there is one.
    Delete,
}

/// A change of one row.
#[derive(Debug, Clone, Copy)]
pub struct Change<'a> {
    /// The table's index in its [`Spec`](crate::Spec).
    pub table: usize,
    /// What happens to the row.
    pub action: Action,
    /// The values of all columns; for a deletion, those of the key.
    pub values: Values<'a>,
    key_columns: usize,
}

impl<'a> Change<'a> {
    /// Returns the values of the row's key.
    pub fn key(&self) -> impl Iterator<Item = ValueRef<'a>> + use<'a> {
        self.values.iter().take(self.key_columns)
    }
}

/// The packed values of a row.
#[derive(Debug, Clone, Copy)]
pub struct Values<'a> {
    bytes: &'a [u8],
    texts: &'a str,
}

impl<'a> Values<'a> {
    /// Returns the values in the order of their columns.
    pub fn iter(mut self) -> impl Iterator<Item = ValueRef<'a>> + Clone {
        std::iter::from_fn(move || self.unpack())
    }

    /// Returns a copy of the values.
    pub fn to_row(self) -> Row {
        self.iter().map(Value::from).collect()
    }

    #[inline]
    fn unpack(&mut self) -> Option<ValueRef<'a>> {
        let [tag] = self.take::<1>()?;
        Some(match tag {
            UUID => ValueRef::Uuid(Uuid::from_bytes(self.take()?)),
            INT => ValueRef::Int(i64::from_ne_bytes(self.take()?)),
            FALSE | TRUE => ValueRef::Bool(tag == TRUE),
            TEXT => {
                let length = usize::from_ne_bytes(self.take()?);
                let text;
                (text, self.texts) = self.texts.split_at_checked(length)?;
                ValueRef::Text(text)
            }
            BYTES => {
                let length = usize::from_ne_bytes(self.take()?);
                let bytes;
                (bytes, self.bytes) = self.bytes.split_at_checked(length)?;
                ValueRef::Bytes(bytes)
            }
            _ => ValueRef::Null,
        })
    }

    #[inline]
    fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (taken, rest) = self.bytes.split_first_chunk()?;
        self.bytes = rest;
        Some(*taken)
    }
}

/// The values of many rows. Texts have their own buffer, so that they need no validation when they are read.
#[derive(Clone, Default)]
struct Packed {
    bytes: Vec<u8>,
    texts: String,
}

impl Packed {
    fn push(&mut self, value: ValueRef<'_>) {
        match value {
            ValueRef::Null => self.bytes.push(NULL),
            ValueRef::Bool(truth) => self.bytes.push(if truth { TRUE } else { FALSE }),
            ValueRef::Uuid(id) => self.push_tagged(UUID, id.into_bytes()),
            ValueRef::Int(number) => self.push_tagged(INT, number.to_ne_bytes()),
            ValueRef::Text(text) => {
                self.push_tagged(TEXT, text.len().to_ne_bytes());
                self.texts.push_str(text);
            }
            ValueRef::Bytes(bytes) => {
                self.push_tagged(BYTES, bytes.len().to_ne_bytes());
                self.bytes.extend_from_slice(bytes);
            }
        }
    }

    fn push_tagged<const N: usize>(&mut self, tag: u8, bytes: [u8; N]) {
        self.bytes.push(tag);
        self.bytes.extend_from_slice(&bytes);
    }

    #[inline]
    fn change(&self, entry: &Entry) -> Change<'_> {
        let values = Values {
            bytes: self.bytes.get(entry.bytes.clone()).unwrap_or_default(),
            texts: self.texts.get(entry.first_text..).unwrap_or_default(),
        };
        Change { table: entry.table, action: entry.action, values, key_columns: entry.key_columns }
    }
}

/// A change, with the place of its values in [`Packed`].
#[derive(Clone)]
struct Entry {
    table: usize,
    action: Action,
    key_columns: usize,
    bytes: Range<usize>,
    first_text: usize,
}

/// Changes of rows in the order in which they were made. A clone shares the values.
#[derive(Clone, Default)]
pub struct Changes {
    packed: Arc<Packed>,
    entries: Vec<Entry>,
}

impl Changes {
    /// Inserts or replaces a row. Its key is the first `key` columns.
    pub fn put(&mut self, table: usize, key: usize, row: Row) {
        self.push(table, Action::Put, key, row.iter().map(ValueRef::from));
    }

    /// As [`Changes::put`], for a row that is not expected to exist.
    pub fn insert(&mut self, table: usize, key: usize, row: Row) {
        self.push(table, Action::Insert, key, row.iter().map(ValueRef::from));
    }

    /// Deletes the row with a key.
    pub fn delete(&mut self, table: usize, key: Row) {
        self.push(table, Action::Delete, key.len(), key.iter().map(ValueRef::from));
    }

    /// Adds later changes to these.
    pub fn then(&mut self, later: Self) {
        for change in later.iter() {
            self.push(change.table, change.action, change.key_columns, change.values.iter());
        }
    }

    /// Takes back all changes but the first `count`.
    pub fn truncate(&mut self, count: usize) {
        self.entries.truncate(count);
    }

    /// Returns the number of changes.
    pub const fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether no row changes.
    pub const fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Returns every change, the earliest first.
    pub fn iter(&self) -> impl Iterator<Item = Change<'_>> {
        self.entries.iter().map(|entry| self.packed.change(entry))
    }

    /// Returns changes with the same result, one for each row, in the order of tables and keys. So they may be written
    /// in any order, and a database finds the rows one after the other.
    #[must_use]
    pub fn merged(self) -> Self {
        let Self { packed, mut entries } = self;
        let order = |one: &Entry, other: &Entry| {
            let by_key = || packed.change(one).key().cmp(packed.change(other).key());
            one.table.cmp(&other.table).then_with(by_key)
        };
        entries.sort_by(order);
        entries.dedup_by(|later, earlier| {
            let is_same_row = order(later, earlier).is_eq();
            if is_same_row {
                // The first change of a row tells whether the database is expected to have it.
                let action = match (earlier.action, later.action) {
                    (_, Action::Delete) => Action::Delete,
                    (Action::Insert, _) => Action::Insert,
                    (Action::Put | Action::Delete, _) => Action::Put,
                };
                *earlier = Entry { action, ..later.clone() };
            }
            is_same_row
        });
        Self { packed, entries }
    }

    fn push<'a>(
        &mut self,
        table: usize,
        action: Action,
        key_columns: usize,
        values: impl Iterator<Item = ValueRef<'a>>,
    ) {
        let packed = Arc::make_mut(&mut self.packed);
        let first_byte = packed.bytes.len();
        let first_text = packed.texts.len();
        values.for_each(|value| packed.push(value));
        let bytes = first_byte..packed.bytes.len();
        self.entries.push(Entry { table, action, key_columns, bytes, first_text });
    }
}

impl fmt::Debug for Changes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let changes = self.iter().map(|change| (change.table, change.action, change.values.to_row()));
        f.debug_list().entries(changes).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(key: i64, text: &str) -> Row {
        vec![Value::Int(key), Value::text(text)]
    }

    fn listed(changes: &Changes) -> Vec<(usize, Action, Row)> {
        changes.iter().map(|change| (change.table, change.action, change.values.to_row())).collect()
    }

    #[test]
    fn values_of_every_kind_are_read_back_equal() {
        let values = vec![
            Value::Uuid(Uuid::max()),
            Value::text("馬"),
            Value::Null,
            Value::Bytes(vec![TEXT, 0, 255]),
            Value::text(""),
            Value::Int(i64::MIN),
            Value::Bool(true),
            Value::Bool(false),
            Value::text("ä"),
        ];
        let mut changes = Changes::default();
        changes.put(0, 1, values.clone());
        changes.then(changes.clone());
        assert_eq!(listed(&changes), [(0, Action::Put, values.clone()), (0, Action::Put, values)]);
    }

    #[test]
    fn merged_changes_are_the_last_of_each_row_in_order() {
        let mut changes = Changes::default();
        changes.put(1, 1, row(-1, "of another table"));
        changes.insert(0, 1, row(3, "new"));
        changes.delete(0, vec![Value::Int(2)]);
        changes.insert(0, 1, row(-1, "short-lived"));
        changes.put(0, 1, row(3, "new and changed"));
        changes.insert(0, 1, row(2, "back again"));
        changes.delete(0, vec![Value::Int(-1)]);
        let expected = [
            (0, Action::Delete, vec![Value::Int(-1)]),
            (0, Action::Put, row(2, "back again")),
            (0, Action::Insert, row(3, "new and changed")),
            (1, Action::Put, row(-1, "of another table")),
        ];
        assert_eq!(listed(&changes.merged()), expected);
    }

    #[test]
    fn changes_that_were_taken_back_leave_no_trace() {
        let mut changes = Changes::default();
        changes.put(0, 1, row(1, "kept"));
        changes.put(0, 1, row(1, "taken back"));
        changes.truncate(1);
        changes.put(0, 1, row(2, "later"));
        let expected = [(0, Action::Put, row(1, "kept")), (0, Action::Put, row(2, "later"))];
        assert_eq!(listed(&changes.merged()), expected);
    }
}
