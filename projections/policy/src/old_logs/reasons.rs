//! Reads the beginning of an old reason, which said that its command was an undo or the apply of a set.

use crate::{Policy, Purpose};
use charter_events::{Offset, StoredEvent};

/// Returns the purpose, and the author's own words after it.
pub(super) fn parse(reason: &str) -> Option<(Purpose, Option<&str>)> {
    let (beginning, words) =
        reason.split_once(": ").map_or((reason, None), |(first, rest)| (first, Some(rest)));
    let purpose = match beginning.strip_prefix("undoes ") {
        Some(offset) => Purpose::Undo(Offset::new(offset.parse().ok()?)?),
        None => Purpose::ApplySet(beginning.strip_prefix("acl set ")?.to_owned()),
    };
    Some((purpose, words))
}

pub(crate) fn purpose_in_reason(before: &Policy, stored: &StoredEvent) -> Option<Purpose> {
    let reason = stored.command.reason.as_deref().filter(|_| before.has_old_format())?;
    parse(reason).map(|(purpose, _)| purpose)
}

/// Returns what the author typed, from the reason of the event at an offset. The policy may be any later one.
pub fn authors_words<'r>(policy: &Policy, offset: Offset, reason: &'r str) -> Option<&'r str> {
    let is_old = policy.log.format_changed_at.is_none_or(|change| offset < change);
    parse(reason).filter(|_| is_old).map_or(Some(reason), |(_, words)| words)
}
