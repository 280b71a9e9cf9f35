//! The error codes of the control plane, together with those of its parts.

pub use charter_accounts::codes::*;
pub use charter_projector::codes::*;

error_codes! {
    pub HISTORY_CODES under "Earlier versions";

    /// The [version](../audit/as-of.md#asking-about-one-time-or-version) is before the log's beginning.
    BEFORE_FIRST_EVENT 422 "before_first_event";
    /// The version is in the future.
    BEYOND_HEAD 422 "beyond_head";
    /// The events of that time were lost.
    HISTORY_UNKNOWN 422 "history_unknown";
    /// The earlier version is still being computed.
    STILL_REPLAYING 503 "still_replaying";
    /// No checkpoint has the event yet.
    CHECKPOINT_NOT_MADE 503 "checkpoint_not_made";
    /// The history that a [feed's](access-feed.md) cursor follows was replaced. Start again without a cursor.
    HISTORY_REPLACED 410 "history_replaced";
    /// Too many requests for a [feed](access-feed.md#limits) are open.
    TOO_MANY_CONSUMERS 503 "too_many_consumers";
}

error_codes! {
    pub BACKUP_CODES under "Backups and projections";

    /// The server has no folder for backups. Set `--backups`.
    NO_BACKUP_FOLDER 409 "no_backup_folder";
    /// A backup is being taken already.
    BACKUP_RUNNING 409 "backup_running";
}
