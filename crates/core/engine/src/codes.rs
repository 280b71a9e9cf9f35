//! The error codes of the writer, of readiness and of operations.

pub use charter_commands::Code;
pub use charter_error_codes::{CodeTable, ErrorCode, error_codes};

error_codes! {
    pub REPETITION_CODES under "Requests";

    /// The `Idempotency-Key` was used for another request.
    IDEMPOTENCY_KEY_REUSED 422 "idempotency_key_reused";
    /// The request was repeated, but its response had a secret, which is shown only once.
    SECRET_SHOWN_ONCE 409 "secret_shown_once";
}

error_codes! {
    pub OUTAGE_CODES under "Load and outages";

    /// The caller has changed their own account too often.
    TOO_MANY_OWN_CHANGES 429 "too_many_own_changes";
    /// The server failed. Its log has the details.
    INTERNAL 500 "internal";
    /// The server is busy.
    OVERLOADED 503 "overloaded";
    /// Too many changes are waiting to be written.
    QUEUE_FULL 503 "queue_full";
    /// The database is unreachable. A change may have been made.
    UNAVAILABLE 503 "unavailable";
    /// The server does not have the version of `Policy-Version-Min` yet.
    VERSION_NOT_REACHED 503 "version_not_reached";
    /// Charter may lack a change in the application's tables for longer than the
    /// [maximum age](sync.md#stale-data).
    SYNC_STALE 503 "sync_stale";
    /// An older server could not read the events of this change.
    UPGRADE_IN_PROGRESS 503 "upgrade_in_progress";
}

error_codes! {
    pub READINESS_CODES under "A server that is not ready";

    /// The server can't reach its database.
    STORE_UNAVAILABLE 503 "store_unavailable";
    /// The server can read its database, but the database takes no writes.
    STORE_UNWRITABLE 503 "store_unwritable";
    /// The log is damaged, or was changed.
    LOG_DAMAGED 503 "log_damaged";
    /// An event contradicts the events before it.
    LOG_INCONSISTENT 503 "log_inconsistent";
    /// The log lacks events that it once had.
    EVENTS_LOST 503 "events_lost";
    /// A restore has replaced this installation.
    INSTALLATION_REPLACED 503 "installation_replaced";
    /// The log has an event that this release can't read.
    EVENT_UNKNOWN 503 "event_unknown";
    /// The server's clock differs too much from the database's clock.
    CLOCK_DIFFERS 503 "clock_differs";
    /// The events in the stream on NATS differ from the events in the log.
    STREAM_FORKED 503 "stream_forked";
    /// The task that writes the log has ended.
    WRITER_ENDED 503 "writer_ended";
    /// The task that reads the events of other servers has ended.
    FOLLOWER_ENDED 503 "follower_ended";
    /// The server is stopping.
    STOPPING 503 "stopping";
}

error_codes! {
    pub OPERATION_CODES under "Backups and projections";

    /// Another operation is doing this already.
    OPERATION_RUNNING 409 "operation_running";
    /// The operation has ended.
    NOT_RUNNING 409 "not_running";
    /// The operation can't be resumed.
    NOT_RESUMABLE 409 "not_resumable";
    /// The store does not support the [tables](../operate/projections.md) for the history.
    TABLES_NOT_KEPT 503 "tables_not_kept";
}
