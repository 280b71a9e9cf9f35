//! Keeps Charter equal to the tables for as long as the program runs.

mod currency;
mod faults;
mod leader;
mod passes;
mod reports;
mod seen_marks;

use crate::{
    context::{Context, Settings},
    counter,
    database::{Holder, Lock, Patience},
    error::Error,
    health::{self, Sign},
    marks::Marks,
    metrics,
    part::Part,
    triggers,
};
use faults::Failures;
use leader::Leader;
use std::{collections::BTreeSet, convert::Infallible, sync::Arc, time::Duration};

/// How long a copy waits before it connects again, or asks for the lock again.
const PAUSE: Duration = Duration::from_secs(1);
/// A stopping copy gives up its two locks one after the other, and so looks like another application for a moment.
const SIGHTINGS_OF_OTHER_APPLICATION_MAX: u32 = 3;
/// A job does not wait for a migration, because the job can take access away without the locked table.
const PATIENCE: Patience =
    Patience { for_statement: Duration::from_secs(600), for_lock: Duration::from_millis(250) };

/// Follows the marks, and compares everything at the start and at the file's interval. It waits through every outage.
///
/// # Errors
/// For a mistake in the file or a wrong database that shows before the first comparison, and for a token that is
/// refused twice in a row.
pub async fn follow(settings: Settings) -> Result<Infallible, Error> {
    let mut follower = Follower {
        settings,
        has_started: false,
        interrupted: BTreeSet::new(),
        failures: Failures::default(),
    };
    let mut was_token_refused = false;
    loop {
        let Err(error) = follower.lead().await;
        metrics::set_leader(false);
        if !follower.has_started && matches!(error, Error::File(_) | Error::OtherDatabase) {
            return Err(error);
        }
        if was_token_refused && error.is_of_token() {
            return Err(error);
        }
        was_token_refused = error.is_of_token();
        follower.failures.note(&error);
        tokio::time::sleep(PAUSE).await;
    }
}

struct Follower {
    settings: Settings,
    /// Whether this copy has had the lock. A later error may come from a migration of the database that is under way.
    has_started: bool,
    /// The parts whose repairs were under way when the lock was lost. A late repair may have undone the work of the
    /// copy that has the lock now, so these parts get marks.
    interrupted: BTreeSet<Part>,
    failures: Failures,
}

impl Follower {
    /// Waits for the lock, and works until the lock is lost.
    async fn lead(&mut self) -> Result<Infallible, Error> {
        let settings = self.settings.clone();
        let folder = settings.check_with_server().await?;
        let application = settings.api.service_id().await?;
        let lock = Arc::new(settings.connect_lock(application).await?);
        let context =
            Arc::new(Context::new(settings, folder, application, Some(Arc::clone(&lock)), PATIENCE));
        let marks = Marks { lock: &lock, file: context.file() };
        marks.create_if_missing().await?;
        let interrupted = std::mem::take(&mut self.interrupted);
        if let Err(failure) = marks.insert(&interrupted.iter().collect::<Vec<_>>()).await {
            self.failures.warn(&format!("interrupted comparisons wait for the next whole pass, because no mark can be inserted: {failure}"));
        }
        if !self.has_started {
            self.check_file(&context, &lock).await?;
        }
        wait_for(&lock, &context).await?;
        let state = counter::begin(&context, &lock).await?;
        self.has_started = true;
        tracing::info!("this copy has the lock in the database, and follows the marks");
        metrics::set_leader(true);
        let mut leader = Leader::new(Arc::clone(&context), lock, context.connect().await?, state);
        let Err(error) = leader.run().await;
        self.interrupted = leader.into_interrupted();
        Err(error)
    }

    /// A query that the database refuses does not end the command, because a migration may be under way, and
    /// suspensions must go on meanwhile.
    async fn check_file(&mut self, context: &Context, lock: &Lock) -> Result<(), Error> {
        match context.connect().await?.check_queries().await {
            Err(error @ Error::WrongColumns { .. }) => return Err(Error::File(error.to_string())),
            Err(error) if error.is_of_query() => self.failures.note(&error),
            checked => checked?,
        }
        let missing = triggers::missing(&mut *lock.connection().await, context.file()).await?;
        if missing.is_empty() { Ok(()) } else { Err(Error::File(triggers::lack(&missing))) }
    }
}

async fn wait_for(lock: &Lock, context: &Context) -> Result<(), Error> {
    let mut sightings = 0;
    let mut has_said_so = false;
    loop {
        match lock.try_take().await? {
            Holder::ThisCopy => return Ok(()),
            Holder::OtherApplication if sightings == SIGHTINGS_OF_OTHER_APPLICATION_MAX => {
                return Err(Error::File(format!(
                    "another application or installation follows the table `{}`: name a table of your own in `marks`",
                    context.file().marks
                )));
            }
            Holder::OtherApplication => sightings += 1,
            Holder::OtherCopy => {
                if !std::mem::replace(&mut has_said_so, true) {
                    tracing::info!("another copy has the lock in the database, so this copy waits");
                }
                health::note(Sign::Waiting);
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}
