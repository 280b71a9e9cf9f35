//! The bytes of a block of rows. Ids, keys and versions repeat, so a block has each once, and its rows have their
//! positions.
//!
//! The first byte is the format. The rest is bincode, so any change of the types here is a new format. Only a new
//! last variant of an enum is not: stored blocks stay readable.

use super::period::{PeriodId, row_number};
use crate::{
    error::{DecisionLogError, Result},
    question::{Asked, Asker, Question, Source},
    row::{Answer, Row, Tally},
};
use bincode::config::{Config, standard};
use charter_events::{
    ExternalId, GrantId, GroupId, Hash, ObjectId, ObjectType, Offset, PermissionKey, Scope, Timestamp, UserId,
};
use charter_policy::{DecisionReason, ObjectInParent};
use charter_store::RECORD_VALUE_BYTES_MAX;
use foldhash::fast::RandomState;
use indexmap::IndexSet;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;
use uuid::Uuid;

const FORMAT: u8 = 1;
/// The room for rows, by [`row_bytes_max`].
pub(crate) const BLOCK_BYTES_MAX: usize = RECORD_VALUE_BYTES_MAX - 64;

/// Returns the size of a row that shares nothing with the others of its block.
pub(crate) fn row_bytes_max(question: &Question, answer: &Answer) -> usize {
    let key = question.asked.permission().map_or(0, |key| key.as_str().len());
    let name_bytes =
        |object: &ObjectInParent| 6 + object.object_type.as_str().len() + object.external_id.as_str().len();
    let name = question.asked.unregistered_object().map_or(0, name_bytes);
    180 + key + name + 20 * (answer.grants().len() + answer.groups().len())
}

const fn encoding() -> impl Config {
    standard().with_limit::<{ 64 * RECORD_VALUE_BYTES_MAX }>()
}

#[derive(Serialize, Deserialize)]
struct Block {
    start_micros: i64,
    ids: Vec<Uuid>,
    keys: Vec<PermissionKey>,
    versions: Vec<Version>,
    rows: Vec<BlockRow>,
}

#[derive(PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Version {
    offset: Offset,
    hash: [u8; 32],
}

#[derive(Serialize, Deserialize)]
struct BlockRow {
    number: usize,
    source: Source,
    caller: usize,
    acting_for: Option<usize>,
    user: usize,
    asked: BlockAsked,
    answer: BlockAnswer,
    /// The grants or the groups of the answer.
    ids: SmallVec<[usize; 2]>,
    version: usize,
    micros_after_start: i64,
    micros_until_last: i64,
    count: u64,
}

#[derive(Serialize, Deserialize)]
enum BlockAsked {
    Check { key: usize, object: Option<usize> },
    List { key: usize },
    Effective { object: Option<usize> },
    Visit,
    LogRead,
    CheckInParent { key: usize, parent: usize, object_type: ObjectType, external_id: ExternalId },
    CheckOfPrivateRow { key: usize, parent: usize, object_type: ObjectType, external_id: ExternalId },
}

#[derive(Serialize, Deserialize)]
enum BlockAnswer {
    Decided {
        allowed: bool,
        #[serde(with = "BlockReason")]
        reason: DecisionReason,
    },
    ByGrants,
    AsMemberOf,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "DecisionReason")]
enum BlockReason {
    Administrator,
    Grant,
    NotSet,
    InactiveSubject,
    UnknownPermission,
    TokenTooNarrow,
    Ceiling,
}

pub(crate) fn encode(rows: &[Row]) -> Result<Vec<u8>> {
    let start_micros = rows.first().map_or(0, |row| row.tally.at.as_micros());
    let mut encoder = Encoder { start_micros, ..Encoder::default() };
    let rows = rows.iter().map(|row| encoder.row(row)).collect();
    let block = Block {
        start_micros,
        ids: encoder.ids.into_iter().collect(),
        keys: encoder.keys.into_iter().cloned().collect(),
        versions: encoder.versions.into_iter().collect(),
        rows,
    };
    let mut bytes = vec![FORMAT];
    bincode::serde::encode_into_std_write(&block, &mut bytes, encoding())
        .map_err(DecisionLogError::failed)?;
    Ok(bytes)
}

/// Returns the rows of the block with this id, in the order of their ids.
pub(crate) fn decode(id: Uuid, bytes: &[u8]) -> Result<Vec<Row>> {
    let read = || {
        let content = bytes.strip_prefix(&[FORMAT])?;
        let (block, _): (Block, _) = bincode::serde::borrow_decode_from_slice(content, encoding()).ok()?;
        block.rows.iter().map(|row| block.row(PeriodId::of_row(id), row)).collect::<Option<Vec<Row>>>()
    };
    read().ok_or(DecisionLogError::Unreadable { id })
}

#[derive(Default)]
struct Encoder<'a> {
    start_micros: i64,
    ids: IndexSet<Uuid, RandomState>,
    keys: IndexSet<&'a PermissionKey, RandomState>,
    versions: IndexSet<Version, RandomState>,
}

impl<'a> Encoder<'a> {
    fn row(&mut self, row: &'a Row) -> BlockRow {
        let Row { question, answer, tally, .. } = row;
        let grants = answer.grants().iter().map(|grant| grant.as_uuid());
        let groups = answer.groups().iter().map(|group| group.as_uuid());
        BlockRow {
            number: row_number(row.id),
            source: question.asker.source,
            caller: self.id(question.asker.caller.as_uuid()),
            acting_for: question.asker.acting_for.map(|user| self.id(user.as_uuid())),
            user: self.id(question.user.as_uuid()),
            asked: self.asked(&question.asked),
            answer: match *answer {
                Answer::Decided { allowed, reason, .. } => BlockAnswer::Decided { allowed, reason },
                Answer::ByGrants(_) => BlockAnswer::ByGrants,
                Answer::AsMemberOf(_) => BlockAnswer::AsMemberOf,
            },
            ids: grants.chain(groups).map(|id| self.id(id)).collect(),
            version: self
                .versions
                .insert_full(Version { offset: tally.version, hash: *row.hash.as_bytes() })
                .0,
            micros_after_start: tally.at.as_micros() - self.start_micros,
            micros_until_last: tally.last_at.as_micros() - tally.at.as_micros(),
            count: tally.count,
        }
    }

    fn asked(&mut self, asked: &'a Asked) -> BlockAsked {
        let object = asked.scope().and_then(Scope::object).map(|object| self.id(object.as_uuid()));
        match asked {
            Asked::Check { permission, .. } => {
                BlockAsked::Check { key: self.keys.insert_full(permission).0, object }
            }
            Asked::CheckInParent { permission, object } => {
                let key = self.keys.insert_full(permission).0;
                let parent = self.id(object.parent.as_uuid());
                let ObjectInParent { object_type, external_id, .. } = (**object).clone();
                if object.is_private {
                    BlockAsked::CheckOfPrivateRow { key, parent, object_type, external_id }
                } else {
                    BlockAsked::CheckInParent { key, parent, object_type, external_id }
                }
            }
            Asked::List { permission } => BlockAsked::List { key: self.keys.insert_full(permission).0 },
            Asked::Effective { .. } => BlockAsked::Effective { object },
            Asked::Visit => BlockAsked::Visit,
            Asked::LogRead => BlockAsked::LogRead,
        }
    }

    fn id(&mut self, id: Uuid) -> usize {
        self.ids.insert_full(id).0
    }
}

impl Block {
    fn row(&self, period: PeriodId, row: &BlockRow) -> Option<Row> {
        let user = |position: usize| self.ids.get(position).copied().map(UserId::new);
        let acting_for = match row.acting_for {
            Some(position) => Some(user(position)?),
            None => None,
        };
        let asker = Asker { source: row.source, caller: user(row.caller)?, acting_for };
        let version = self.versions.get(row.version)?;
        let at = Timestamp::from_micros(self.start_micros.checked_add(row.micros_after_start)?)?;
        let last_at = at.saturating_add_micros(row.micros_until_last);
        Some(Row {
            id: period.row(row.number),
            question: Question { asker, user: user(row.user)?, asked: self.asked(&row.asked)? },
            answer: self.answer(row)?,
            tally: Tally { version: version.offset, at, last_at, count: row.count },
            hash: Hash::new(version.hash),
        })
    }

    fn asked(&self, asked: &BlockAsked) -> Option<Asked> {
        let scope = |object: Option<usize>| match object {
            Some(position) => self.ids.get(position).map(|id| Scope::Object(ObjectId::new(*id))),
            None => Some(Scope::Global),
        };
        Some(match *asked {
            BlockAsked::Check { key, object } => {
                Asked::Check { permission: self.keys.get(key)?.clone(), scope: scope(object)? }
            }
            BlockAsked::CheckInParent { key, parent, ref object_type, ref external_id }
            | BlockAsked::CheckOfPrivateRow { key, parent, ref object_type, ref external_id } => {
                let parent = ObjectId::new(*self.ids.get(parent)?);
                let is_private = matches!(asked, BlockAsked::CheckOfPrivateRow { .. });
                let object =
                    ObjectInParent::new(object_type.clone(), external_id.clone(), parent, is_private);
                Asked::CheckInParent { permission: self.keys.get(key)?.clone(), object: Box::new(object) }
            }
            BlockAsked::List { key } => Asked::List { permission: self.keys.get(key)?.clone() },
            BlockAsked::Effective { object } => Asked::Effective { scope: scope(object)? },
            BlockAsked::Visit => Asked::Visit,
            BlockAsked::LogRead => Asked::LogRead,
        })
    }

    fn answer(&self, row: &BlockRow) -> Option<Answer> {
        let ids = row.ids.iter().map(|position| self.ids.get(*position).copied());
        let grants = ids.clone().map(|id| id.map(GrantId::new));
        Some(match row.answer {
            BlockAnswer::Decided { allowed, reason } => {
                Answer::Decided { allowed, reason, grants: grants.collect::<Option<_>>()? }
            }
            BlockAnswer::ByGrants => Answer::ByGrants(grants.collect::<Option<_>>()?),
            BlockAnswer::AsMemberOf => {
                Answer::AsMemberOf(ids.map(|id| id.map(GroupId::new)).collect::<Option<_>>()?)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a row that shares nothing with that of another number.
    fn large_row(number: usize) -> Row {
        let id = |nth: usize| (number * 10 + nth) as u128;
        let acting_for = Some(UserId::from_u128(id(1)));
        let asker = Asker { source: Source::Module, caller: UserId::from_u128(id(2)), acting_for };
        let permission = format!("docs.page.read{number}").parse().unwrap();
        let place = ObjectId::from_u128(id(3));
        let asked = if number.is_multiple_of(2) {
            let external_id = "x".repeat(256).parse().unwrap();
            let is_private = number.is_multiple_of(4);
            let object = ObjectInParent::new("page".parse().unwrap(), external_id, place, is_private);
            Asked::CheckInParent { permission, object: Box::new(object) }
        } else {
            Asked::Check { permission, scope: Scope::Object(place) }
        };
        let grants = [4, 5, 6].map(|nth| GrantId::from_u128(id(nth))).into_iter().collect();
        let version = Offset::new(Offset::MAX.get() - number as u64).unwrap();
        let at = Timestamp::from_micros(1_000_000_000_000 * number as i64).unwrap();
        Row {
            id: PeriodId::of_row(Uuid::max()).row(100_000 + number),
            question: Question { asker, user: UserId::from_u128(id(7)), asked },
            answer: Answer::Decided { allowed: true, reason: DecisionReason::Grant, grants },
            tally: Tally { version, at, last_at: Timestamp::MAX, count: u64::MAX },
            hash: Hash::new([7; 32]),
        }
    }

    #[test]
    fn rows_are_read_as_written_and_fit_their_estimate() {
        let rows: Vec<Row> = (0..300).map(large_row).collect();
        let bytes = encode(&rows).unwrap();
        assert_eq!(decode(Uuid::max(), &bytes).unwrap(), rows);
        assert!(bytes.len() <= rows.iter().map(|row| row_bytes_max(&row.question, &row.answer)).sum());
    }

    #[test]
    fn block_that_is_cut_or_of_another_format_is_refused() {
        let mut bytes = encode(&[large_row(1), large_row(2)]).unwrap();
        for length in 0..bytes.len() {
            assert!(decode(Uuid::max(), &bytes[..length]).is_err(), "{length}");
        }
        bytes[0] = FORMAT + 1;
        assert!(decode(Uuid::max(), &bytes).is_err());
    }

    #[test]
    fn block_of_the_first_format_stays_readable() {
        let user = [[16].as_slice(), &[9; 16]].concat();
        let version = [[5].as_slice(), &[7; 32]].concat();
        let row = [3, 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 4, 6, 8];
        let bytes = [[1, 20, 1].as_slice(), &user, b"\x01\x08aa.bb.cc\x01", &version, &[1], &row].concat();
        let [read] = decode(Uuid::nil(), &bytes).unwrap().try_into().unwrap();
        assert_eq!(read.id, Uuid::from_u128(3));
        assert_eq!(read.question.asker.source, Source::Gateway);
        assert_eq!(
            read.question.asked,
            Asked::Check { permission: "aa.bb.cc".parse().unwrap(), scope: Scope::Global }
        );
        assert_eq!(read.answer.reason(), Some(DecisionReason::NotSet));
        assert_eq!([read.tally.at.as_micros(), read.tally.last_at.as_micros()], [12, 15]);
        assert_eq!([read.tally.version.get(), read.tally.count], [5, 8]);
    }
}
