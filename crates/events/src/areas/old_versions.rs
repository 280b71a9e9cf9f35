//! The versions of events that are no longer written, and how each is read as the current version.

use super::{BackupRestored, Event, GroupBuiltInCreated, GroupCreated};
use crate::{DisplayName, GroupId, Hash, Offset, Slug, Via, registry::payload};

payload! {
    /// A group was created. A slug that begins with `<id of a folder>.home.` belongs to that home.
    GroupCreatedV1 {
        /// The id.
        group: GroupId,
        /// The unique name for lookups.
        slug: Slug,
        /// The display name.
        name: DisplayName,
    }
}

/// Version 1 does not say which integration the group belongs to. The policy knows that from other events.
impl From<GroupCreatedV1> for GroupCreated {
    fn from(old: GroupCreatedV1) -> Self {
        Self::new(old.group, old.slug, old.name)
    }
}

payload! {
    /// A built-in group is used for the first time. Its id says whether its members are all active people of the
    /// installation, or all active users of one integration.
    GroupBuiltInCreatedV1 {
        /// The id.
        group: GroupId,
        /// The display name.
        name: DisplayName,
    }
}

impl From<GroupBuiltInCreatedV1> for GroupBuiltInCreated {
    fn from(old: GroupBuiltInCreatedV1) -> Self {
        Self::new(old.group, old.name)
    }
}

payload! {
    /// A backup was restored into an empty store. If its command's `via` is `import`, the restore lost no event.
    BackupRestoredV1 {
        /// The last event that was restored.
        head: Offset,
        /// That event's hash.
        hash: Hash,
        /// SHA-256 of the backup file.
        digest: Hash,
    }
}

/// The payload alone does not show that the restore was complete. [`with_envelope`] adds that.
impl From<BackupRestoredV1> for BackupRestored {
    fn from(BackupRestoredV1 { head, hash, digest }: BackupRestoredV1) -> Self {
        Self { head, hash, digest, complete: false }
    }
}

/// Adds to an upcast event what its old version had in the envelope.
pub(crate) fn with_envelope(mut event: Event, schema: u16, via: Via) -> Event {
    if let (1, Event::BackupRestored(restored)) = (schema, &mut event) {
        restored.complete = via == Via::Import;
    }
    event
}
