//! The reason that is recorded with an undo. It begins with the offset of the undone command, because followers of
//! earlier builds would stop at an event with a member for it.

use crate::refusal::{Code, Refusal};
use charter_events::{Offset, envelope::REASON_BYTES_MAX};

/// Names the command that an undo reverses, by its first event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Undoes(pub Offset);

impl Undoes {
    /// Returns the reason to record.
    ///
    /// # Errors
    /// [`Code::LimitExceeded`] if the caller's reason does not fit. It is never truncated.
    pub fn to_reason(self, given: Option<&str>) -> Result<String, Refusal> {
        let Self(first) = self;
        let Some(why) = given else { return Ok(format!("undoes {first}")) };
        let prefix = format!("undoes {first}: ");
        let bytes_left = REASON_BYTES_MAX.saturating_sub(prefix.len());
        if why.len() > bytes_left {
            let detail = format!(
                "at most {bytes_left} bytes: `{prefix}` is added before it, and the limit is {REASON_BYTES_MAX}"
            );
            return Err(Refusal::for_field(Code::LimitExceeded, "reason", detail));
        }
        Ok(prefix + why)
    }

    /// Whether a reason looks like one that an undo records. Readers of the log rely on those.
    pub fn is_claimed_by(reason: &str) -> bool {
        let rest =
            reason.split_once(char::is_whitespace).filter(|(word, _)| word.eq_ignore_ascii_case("undoes"));
        rest.is_some_and(|(_, rest)| rest.trim_start().starts_with(|next: char| next.is_ascii_digit()))
    }
}
