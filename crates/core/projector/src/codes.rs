//! The error codes of projections, together with those of the engine.

pub use charter_engine::codes::*;

error_codes! {
    pub PROJECTION_CODES under "Backups and projections";

    /// The projection is being rebuilt already.
    REBUILD_RUNNING 409 "rebuild_running";
    /// The projection has no generation that was built with `--hold`.
    NOTHING_TO_SWITCH_TO 409 "nothing_to_switch_to";
    /// The projection has no earlier generation.
    NOTHING_TO_ROLL_BACK_TO 409 "nothing_to_roll_back_to";
    /// The projection did not stop at the event that you want to skip.
    NOT_STOPPED_THERE 409 "not_stopped_there";
    /// The event that you want to skip does not exist.
    UNKNOWN_OFFSET 422 "unknown_offset";
    /// To skip an event, give a reason.
    REASON_REQUIRED 422 "reason_required";
    /// The tables for the history are behind the log.
    TABLES_BEHIND 503 "tables_behind";
    /// The tables of this release are not built yet.
    TABLES_NOT_BUILT 503 "tables_not_built";
}
