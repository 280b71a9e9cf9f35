//! The test suite that every store must pass. A case takes a new, empty store and panics if something is wrong.
//!
//! [`run_all`] runs all cases on stores from a factory; [`CASES`] and [`TABLE_CASES`] list them for callers that run
//! them one by one. The suite must not know any database.

#![expect(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "these are tests, which the crate of every store runs"
)]

mod cancellation;
mod idempotency;
mod locking;
mod log;
mod model;
mod polling;
mod records;
mod samples;
mod secret_export;
mod secrets;
mod servers;
mod snapshots;
mod tables;

use charter_store::Store;
pub use samples::{
    EventWriter, IdCounter, append_command, batch_of, group_renamed, meta, read_verified, sample_time,
};
use std::{pin::Pin, sync::Arc, time::Duration};
pub use tables::TABLE_CASES;

/// The future of a running case.
pub type CaseFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// One case: what must hold, and the code that checks it on an empty store.
pub struct Case {
    /// What must hold, as a phrase. It names the case when it fails.
    pub name: &'static str,
    /// Runs the case; it panics if the store does not conform.
    pub run: fn(Arc<dyn Store>) -> CaseFuture,
}

macro_rules! cases {
    ($list:ident: $($name:literal => $path:path),+ $(,)?) => {
        /// The cases of this group.
        pub const $list: &[Case] = &[$(Case { name: $name, run: |store| Box::pin($path(store)) }),+];
    };
}
use cases;

cases! {
    CASES:
    "an empty log has head 0 and no events" => log::empty,
    "only an empty log accepts another id" => log::adopting,
    "what was appended is read back equal, in pages of any size" => log::paging,
    "a scan finds no fault while the log grows" => log::scanned_while_it_grows,
    "hashes read without their events are the same" => log::hashes,
    "every field of an event is read back equal" => log::every_field,
    "a rolled back append leaves no gap" => log::rollback_leaves_no_gap,
    "a dropped append is rolled back" => log::dropped_append,
    "an append may write several batches, and its head follows" => log::several_writes,
    "an append that wrote nothing commits nothing" => log::nothing_written,
    "a batch that does not continue the head is refused" => log::refuses_another_head,
    "a batch with a broken chain is refused" => log::refuses_broken_chain,
    "a batch over a limit is refused" => log::refuses_over_limit,
    "half a command is not committed" => log::refuses_half_a_command,
    "after a failed write an append can only be rolled back" => log::failed_write_is_final,
    "an append reads the log as it was at its beginning" => log::reads_since,
    "a large command is stored completely" => log::large_command,
    "a page ends at its limit of bytes" => log::page_ends_after_bytes,
    "a second append of a store waits for the first" => locking::second_waits,
    "nothing is visible before the commit" => locking::invisible_before_commit,
    "waiting appends continue after a drop, a rollback and a commit" => locking::served_after_any_end,
    "a future cancelled at any point leaves no open transaction" => cancellation::at_every_point,
    "10,000 aborted appends leave the store usable" => cancellation::many_aborted,
    "64 writers and 4 polling readers: no reader misses an event" => polling::writers_and_readers,
    "an idempotency record is found only by its key" => idempotency::found_by_key,
    "an idempotency record of a rolled back append is not stored" => idempotency::rolled_back,
    "caller and key of an idempotency record are separate" => idempotency::found_by_caller_and_key,
    "preloading idempotency records changes no result" => idempotency::preloading_changes_no_result,
    "an idempotency key has at most one record" => idempotency::one_per_key,
    "old idempotency records are deleted" => idempotency::old_deleted,
    "the installation's keys differ and do not change" => secrets::installation,
    "a user's key is stored, never replaced, and destroyed" => secrets::user_key,
    "a password is set, replaced and removed" => secrets::password,
    "sessions and tokens are stored, used and removed" => secrets::credentials,
    "each kind of credential is read back equal" => secrets::kinds,
    "a session has its origin, and a link its recipient" => secrets::origins,
    "expired sessions are deleted" => secrets::expired_deleted,
    "the setup code is set, replaced and cleared" => secrets::setup_code,
    "changes of secrets are atomic" => secrets::all_or_none,
    "secrets change with the append they are part of" => secrets::with_append,
    "secrets are not in Debug output" => secrets::never_shown,
    "each kind of record is read back equal, up to the limit" => records::read_back,
    "of calls that insert the same record, one succeeds" => records::inserted_once,
    "a record is replaced completely" => records::replaced,
    "records are listed by kind and user, by descending id" => records::listed,
    "records are removed singly, by kind, and with their user's key" => records::removed,
    "expired records are deleted" => records::expired_deleted,
    "secrets and idempotency records are exported in pages" => secret_export::in_pages,
    "the installation's keys are replaced only before there are users" => secret_export::keys_replaced,
    "the newest matching snapshot is loaded, and two are retained" => snapshots::newest,
    "a snapshot that does not match is skipped" => snapshots::skipped,
    "a lease is listed unchanged" => servers::listed,
    "an ended or expired lease is not listed" => servers::ended,
    "a lease over its limits is refused" => servers::refused,
    "one server at a time has the leadership of a task, until it is dropped" => servers::lead,
    "a poll returns the head, and a clock that does not go back" => servers::polling,
    "listeners are notified of a new head, and of nothing else" => servers::notifications,
    "1,000 random operations agree with a naive model" => model::random_operations,
}

/// Only a deadlock takes this long; no case does, on any machine.
const HANGING_AFTER: Duration = Duration::from_secs(300);

/// Runs every case, each on its own new store.
///
/// # Panics
/// If a case fails; the message names it.
pub async fn run_all<F: Future<Output = Arc<dyn Store>>>(make: impl Fn() -> F) {
    for case in CASES.iter().chain(TABLE_CASES) {
        let store = make().await;
        let running = tokio::time::timeout(HANGING_AFTER, tokio::spawn((case.run)(store)));
        let Ok(ended) = running.await else { panic!("conformance: {}: it hangs", case.name) };
        if let Err(error) = ended {
            panic!("conformance: {}: {error}", case.name);
        }
    }
}
