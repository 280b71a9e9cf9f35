//! The record of a grant and its bytes. Most records are grants, and derived code would make a call for each field.

use super::blocks::take_bytes;
use crate::containers::index::{ActorIx, ContentIx, ObjectIx};
use charter_events::{Offset, Timestamp};

pub(super) struct GrantRecord {
    pub(super) subject: u32,
    pub(super) content: ContentIx,
    pub(super) scope: ObjectIx,
    pub(super) flags: u32,
    pub(super) not_before: Option<Timestamp>,
    pub(super) expires_at: Option<Timestamp>,
    pub(super) issued_at: Timestamp,
    pub(super) changed_at: Offset,
    pub(super) issued_by: ActorIx,
}

impl GrantRecord {
    #[inline]
    pub(super) fn append_to(&self, bytes: &mut Vec<u8>) {
        let Self { subject, content, scope, flags, not_before, expires_at, issued_at, changed_at, issued_by } =
            *self;
        bytes.extend_from_slice([subject, content.0, scope.0, flags].map(u32::to_le_bytes).as_flattened());
        for time in [not_before, expires_at] {
            bytes.push(u8::from(time.is_some()));
            if let Some(time) = time {
                bytes.extend_from_slice(&time.as_micros().to_le_bytes());
            }
        }
        bytes.extend_from_slice(&issued_at.as_micros().to_le_bytes());
        bytes.extend_from_slice(&changed_at.get().to_le_bytes());
        bytes.extend_from_slice(&issued_by.0.to_le_bytes());
    }

    /// Removes the first record from the bytes; `None` if it is cut off or invalid.
    #[inline]
    pub(super) fn take_from(bytes: &mut &[u8]) -> Option<Self> {
        Some(Self {
            subject: take_number(bytes)?,
            content: ContentIx(take_number(bytes)?),
            scope: ObjectIx(take_number(bytes)?),
            flags: take_number(bytes)?,
            not_before: if take_presence(bytes)? { Some(take_time(bytes)?) } else { None },
            expires_at: if take_presence(bytes)? { Some(take_time(bytes)?) } else { None },
            issued_at: take_time(bytes)?,
            changed_at: Offset::new(u64::from_le_bytes(take_bytes(bytes)?))?,
            issued_by: ActorIx(take_number(bytes)?),
        })
    }
}

#[inline]
fn take_number(bytes: &mut &[u8]) -> Option<u32> {
    take_bytes(bytes).map(u32::from_le_bytes)
}

#[inline]
fn take_time(bytes: &mut &[u8]) -> Option<Timestamp> {
    Timestamp::from_micros(i64::from_le_bytes(take_bytes(bytes)?))
}

/// Returns whether an optional value follows.
#[inline]
fn take_presence(bytes: &mut &[u8]) -> Option<bool> {
    match take_bytes(bytes)? {
        [0] => Some(false),
        [1] => Some(true),
        _ => None,
    }
}
