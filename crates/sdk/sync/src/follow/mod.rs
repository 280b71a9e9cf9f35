//! Keeps Charter equal to the tables for as long as the program runs.

mod faults;
mod leader;
mod restores;

use crate::{
    context::{Context, Settings},
    database::Lock,
    error::Error,
    marks::{Mark, Marks},
    metrics,
    part::Part,
};
use faults::Failures;
use leader::Leader;
use std::{collections::BTreeSet, convert::Infallible, sync::Arc, time::Duration};

/// How long a copy waits before it connects again, or asks for the lock again.
const PAUSE: Duration = Duration::from_secs(1);

/// Follows the marks, and compares everything at the start and at the file's interval. It waits through every outage.
///
/// # Errors
/// For a mistake in the file that shows before the first comparison, and for a token that is refused twice in a row.
pub async fn follow(settings: Settings) -> Result<Infallible, Error> {
    let mut follower = Follower { settings, has_started: false, interrupted: BTreeSet::new() };
    let mut failures = Failures::default();
    let mut was_token_refused = false;
    loop {
        let Err(error) = follower.lead().await;
        metrics::set_leader(false);
        if !follower.has_started && matches!(error, Error::File(_) | Error::InvalidQuery { .. }) {
            return Err(error);
        }
        // The second attempt has put the marks of the interrupted parts back, for the copy that has the new token.
        if was_token_refused && error.is_of_token() {
            return Err(error);
        }
        was_token_refused = error.is_of_token();
        failures.note(&error);
        tokio::time::sleep(PAUSE).await;
    }
}

struct Follower {
    settings: Settings,
    /// Whether the file has worked once. A later error may come from a migration of the database that is under way.
    has_started: bool,
    /// The parts whose repairs were under way when the lock was lost. A late repair may have undone the work of the
    /// copy that has the lock now, so these parts get marks.
    interrupted: BTreeSet<Part>,
}

impl Follower {
    /// Waits for the lock, and works until the lock is lost.
    async fn lead(&mut self) -> Result<Infallible, Error> {
        let settings = self.settings.clone();
        let lock = Arc::new(Lock::connect(&settings.database).await?);
        Marks(&lock).create_if_missing().await?;
        let marks: Vec<Mark> =
            self.interrupted.iter().map(|part| Mark::of(part, &settings.queries)).collect();
        Marks(&lock).insert(&marks).await?;
        self.interrupted.clear();

        let folder = settings.check_with_server().await?;
        let context = Context { settings, folder, lock: Some(Arc::clone(&lock)) };
        // The queries are checked before the wait, so that a waiting copy with a wrong file is noticed.
        drop(context.connect().await?);
        self.has_started = true;
        if !lock.try_take().await? {
            tracing::info!("another copy has the lock in the database, so this copy waits");
            while !lock.try_take().await? {
                tokio::time::sleep(PAUSE).await;
            }
        }
        tracing::info!("this copy has the lock in the database, and follows the marks");
        metrics::set_leader(true);
        let reader = context.connect().await?;
        let context = Arc::new(context);
        let mut leader = Leader::new(Arc::clone(&context), lock, reader);
        let Err(error) = tokio::select! {
            ended = leader.run() => ended,
            ended = restores::watch(&context) => ended,
        };
        self.interrupted = leader.into_interrupted();
        Err(error)
    }
}
