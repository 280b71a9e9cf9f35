//! The beginning of a recorded reason that says what its command is for: an undo, or the apply of a set. Only this
//! file writes and reads these forms, and
//! `purpose.rs` checks each use of them.

use crate::refusal::{Code, Refusal};
use charter_events::{Offset, envelope::REASON_BYTES_MAX};

const APPLY_MARK: &str = "acl set";

/// What a command is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose<'a> {
    /// It reverses the command that begins with this event.
    Undo(Offset),
    /// It applies the set of this name.
    ApplySet(&'a str),
}

/// A recorded reason, in its two parts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordedReason<'a> {
    /// What the command is for.
    pub purpose: Option<Purpose<'a>>,
    /// The caller's own words.
    pub given: Option<&'a str>,
}

impl<'a> RecordedReason<'a> {
    /// The word with which the reason of every undo begins.
    pub const UNDO_MARK: &'static str = "undoes";

    /// Splits a reason as it is recorded.
    pub fn parse(recorded: &'a str) -> Self {
        let (beginning, given) = match recorded.split_once(": ") {
            Some((beginning, given)) => (beginning, Some(given)),
            None => (recorded, None),
        };
        let after = |mark: &str| beginning.strip_prefix(mark)?.strip_prefix(' ');
        let undone = after(Self::UNDO_MARK).and_then(|offset| Offset::new(offset.parse().ok()?));
        match undone.map(Purpose::Undo).or(after(APPLY_MARK).map(Purpose::ApplySet)) {
            Some(purpose) => Self { purpose: Some(purpose), given },
            None => Self { purpose: None, given: Some(recorded) },
        }
    }
}

impl Purpose<'_> {
    /// Returns the reason to record.
    ///
    /// # Errors
    /// [`Code::LimitExceeded`] if the caller's reason does not fit. It is never truncated.
    pub fn to_reason(self, given: Option<&str>) -> Result<String, Refusal> {
        let beginning = match self {
            Self::Undo(first) => format!("{} {first}", RecordedReason::UNDO_MARK),
            Self::ApplySet(set) => format!("{APPLY_MARK} {set}"),
        };
        let Some(why) = given else { return Ok(beginning) };
        let prefix = format!("{beginning}: ");
        let bytes_left = REASON_BYTES_MAX.saturating_sub(prefix.len());
        if why.len() > bytes_left {
            let detail = format!(
                "at most {bytes_left} bytes: `{prefix}` is added before it, and the limit is {REASON_BYTES_MAX}"
            );
            return Err(Refusal::for_field(Code::LimitExceeded, "reason", detail));
        }
        Ok(prefix + why)
    }
}

/// Names the command that an undo reverses, by its first event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Undoes(pub Offset);

impl Undoes {
    /// Returns the reason to record.
    ///
    /// # Errors
    /// As [`Purpose::to_reason`].
    pub fn to_reason(self, given: Option<&str>) -> Result<String, Refusal> {
        Purpose::Undo(self.0).to_reason(given)
    }

    /// Whether a reason looks to a person like one that an undo records.
    pub fn is_claimed_by(reason: &str) -> bool {
        let rest = reason
            .split_once(char::is_whitespace)
            .filter(|(word, _)| word.eq_ignore_ascii_case(RecordedReason::UNDO_MARK));
        rest.is_some_and(|(_, rest)| rest.trim_start().starts_with(|next: char| next.is_ascii_digit()))
    }
}
