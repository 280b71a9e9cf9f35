//! The limits of the ports. Each name contains the unit.

/// The most events in one page, whatever limit the caller requests.
pub const READ_EVENTS_MAX: usize = 10_000;
/// The most hashes in one page, whatever limit the caller requests.
pub const READ_HASHES_MAX: usize = 65_536;
/// A page ends after the event whose payload exceeds this total of bytes.
pub const READ_PAYLOAD_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The most events of one command.
pub const COMMAND_EVENTS_MAX: usize = 1_000_000;
/// The most events one call of [`Append::write`](crate::Append::write) takes.
pub const BATCH_EVENTS_MAX: usize = 1_100_000;
/// The most idempotency records one call of [`Append::write`](crate::Append::write) takes.
pub const BATCH_IDEMPOTENCY_RECORDS_MAX: usize = 10_000;
/// The most changes of secrets one call takes.
pub const SECRET_WRITES_MAX: usize = 10_000;
/// The longest part of an idempotency key, in bytes.
pub const IDEMPOTENCY_KEY_BYTES_MAX: usize = 255;
/// The longest name of an event type, in bytes.
pub const TYPE_NAME_BYTES_MAX: usize = 128;
/// The longest password hash (a PHC string), in bytes.
pub const PASSWORD_HASH_BYTES_MAX: usize = 512;
/// The longest `User-Agent` of a client that signed in, in bytes.
pub const USER_AGENT_BYTES_MAX: usize = 256;
/// The most rows that one call deletes when it cleans up old rows. Callers repeat the call while it deletes that many.
pub const DELETE_ROWS_MAX: usize = 10_000;
/// The most sessions of a user that are listed, newest first.
pub const SESSIONS_LISTED_MAX: usize = 1_000;
/// The most records in one page, whatever limit the caller requests.
pub const RECORDS_LISTED_MAX: usize = 1_000;
/// The longest value of a record, in bytes.
pub const RECORD_VALUE_BYTES_MAX: usize = 64 * 1024;
/// How many of the newest snapshots are always retained. A store also retains older ones, at growing distances.
pub const SNAPSHOTS_KEPT: usize = 2;
/// A store drops no snapshot that leaves a longer gap than one of this many equal parts of a long log.
pub const SNAPSHOT_LOG_PARTS: u64 = 6;
/// The largest body of a snapshot, in bytes.
pub const SNAPSHOT_BYTES_MAX: u64 = 8 * 1024 * 1024 * 1024;
/// How many of the last events a store checks when it is opened.
pub const TAIL_EVENTS: u64 = 100;
