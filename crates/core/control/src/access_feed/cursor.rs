//! The position of a consumer, and its text. Consumers store this text for years, so every release has to read it.
//!
//! The text is `1.FOLDER.OFFSET.HASH.MICROSECONDS.CHECKSUM`. Within a change, `KIND.PART.PLACE.PERMISSION.USER` comes
//! before the checksum. The checksum needs no key. It only catches a damaged cursor and a cursor of another question,
//! so nothing in a cursor is trusted to decide what its sender may see.

use charter_events::{Hash, ObjectId, Offset, Timestamp};
use charter_policy::changes::RowPosition;
use sha2::{Digest, Sha256};

const FORMAT: &str = "1";
const NO_FOLDER: &str = "all";
const TEXT_BYTES_MAX: usize = 400;
const CHECKSUM_DIGITS: usize = 16;

/// How far a consumer has followed a feed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FeedCursor {
    /// The folder that the first request named. The feed follows this id, so that the consumer also gets the losses
    /// that come with the folder's deletion.
    pub folder: Option<ObjectId>,
    /// The last event that any delivered row depends on.
    pub offset: Offset,
    pub(super) hash: Hash,
    /// The evaluated time. Within a command that corrects the clock, this is the time before the correction.
    pub(super) time: Timestamp,
    pub(super) unfinished: Option<UnfinishedChange>,
}

/// A change of which only the first rows were delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct UnfinishedChange {
    pub(super) kind: ChangeKind,
    pub(super) next: NextRow,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangeKind {
    State,
    Command,
    Time,
}

/// Where the rows of a change continue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct NextRow {
    pub(super) part: usize,
    pub(super) position: RowPosition,
}

impl FeedCursor {
    /// Returns the text of the cursor. `question` is any text that differs between feeds.
    pub fn to_text(&self, question: &str) -> String {
        let folder = self.folder.map_or_else(|| NO_FOLDER.to_owned(), |folder| folder.to_string());
        let row = self.unfinished.map(UnfinishedChange::to_text).unwrap_or_default();
        let body = format!("{FORMAT}.{folder}.{}.{}.{}{row}", self.offset, self.hash, self.time.as_micros());
        format!("{body}.{}", checksum(question, &body))
    }

    /// Returns the part of a cursor's text that differs between the histories of a restored installation.
    pub fn log_hash_in(text: &str) -> Option<&str> {
        text.split('.').nth(3)
    }

    /// Reads a text that [`Self::to_text`] returned for the same question.
    pub fn from_text(text: &str, question: &str) -> Option<Self> {
        let (body, sent_checksum) = text.rsplit_once('.')?;
        if text.len() > TEXT_BYTES_MAX || sent_checksum != checksum(question, body) {
            return None;
        }
        let fields: Vec<&str> = body.split('.').collect();
        let [FORMAT, folder, offset, hash, time, row @ ..] = fields.as_slice() else { return None };
        Some(Self {
            folder: if *folder == NO_FOLDER { None } else { Some(folder.parse().ok()?) },
            offset: Offset::new(offset.parse().ok()?)?,
            hash: hash.parse().ok()?,
            time: Timestamp::from_micros(time.parse().ok()?)?,
            unfinished: if row.is_empty() { None } else { Some(UnfinishedChange::from_fields(row)?) },
        })
    }
}

impl UnfinishedChange {
    fn to_text(self) -> String {
        let kind = match self.kind {
            ChangeKind::State => "s",
            ChangeKind::Command => "c",
            ChangeKind::Time => "t",
        };
        let RowPosition { place, permission, user } = self.next.position;
        format!(".{kind}.{}.{place}.{permission}.{user}", self.next.part)
    }

    fn from_fields(fields: &[&str]) -> Option<Self> {
        let [kind, part, place, permission, user] = fields else { return None };
        let kind = match *kind {
            "s" => ChangeKind::State,
            "c" => ChangeKind::Command,
            "t" => ChangeKind::Time,
            _ => return None,
        };
        let position = RowPosition {
            place: place.parse().ok()?,
            permission: permission.parse().ok()?,
            user: user.parse().ok()?,
        };
        Some(Self { kind, next: NextRow { part: part.parse().ok()?, position } })
    }
}

fn checksum(question: &str, body: &str) -> String {
    let mut digits = hex::encode(Sha256::digest(format!("{question}\n{body}")));
    digits.truncate(CHECKSUM_DIGITS);
    digits
}
