//! Finds out whether a log was longer, from what has seen its events: the files of the data folder, the tables and the
//! stream. Owns what counts as a loss, and the operator's agreement to it. Must not know what a server does meanwhile.

mod evidence;
mod files;
mod head_file;
mod log_view;
mod records;
mod stream;

pub use head_file::head_in_folder;
pub(crate) use head_file::keep_head_file;
pub use records::Records;

use crate::{
    error::{Result, ServerError},
    store::{Access, OpenStore, StoreLocation, store_failure},
};
use charter_bus_nats::Bus;
use charter_control::NotReady;
use charter_events::{LogId, Offset, suggested_command};
use charter_store::Store;
use evidence::Evidence;
use log_view::LogView;
use std::{fmt, path::Path, time::Duration};

/// The pause before a store or a stream that did not answer is examined again.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_secs(5);

/// Events that a log had, and has no longer. Others before and after them may be lost too, without a trace.
#[derive(Debug)]
pub struct Loss {
    pub log_id: LogId,
    pub first: Offset,
    pub last: Offset,
    /// Whether `charter system restore` has replaced them, which is an agreement too.
    pub is_by_restore: bool,
    /// Whether the store holds no event of this log at all.
    is_whole_log: bool,
    /// What has seen them, ordered by offset.
    evidence: Vec<Evidence>,
}

/// The result of a search for lost events.
pub struct Examination {
    pub loss: Option<Loss>,
    /// What could not be read, each with the reason. It may prove a loss.
    pub unread: Vec<String>,
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { log_id, first, last, .. } = self;
        write!(f, "events {first} to {last} of log {log_id} are lost")?;
        if self.is_whole_log {
            f.write_str(", and the store is empty or holds another log")?;
        }
        write!(f, ", as shown by {}", self.sources().join(", "))
    }
}

impl Loss {
    /// The events, as `charter system accept-loss` takes them.
    pub fn range(&self) -> String {
        format!("{}-{}", self.first, self.last)
    }

    /// Names the evidence.
    pub fn sources(&self) -> Vec<String> {
        let mut names: Vec<String> = self.evidence.iter().map(Evidence::name).collect();
        names.sort();
        names.dedup();
        names
    }

    pub(crate) const fn not_ready(&self) -> NotReady {
        NotReady::EventsLost { first: self.first, last: self.last }
    }

    /// Says what the operator can do.
    pub fn advice(&self) -> String {
        format!(
            "bring the events back, or agree to continue without them: `{}`",
            suggested_command!("charter system accept-loss {}", self.range())
        )
    }

    pub fn failure(&self) -> ServerError {
        ServerError::conflict(self.to_string()).hint(self.advice())
    }

    /// Logs the loss, and remembers it in a data folder for the next start.
    pub(crate) fn announce(&self, folder: &Path) {
        let Self { first, last, .. } = self;
        tracing::error!(code = self.not_ready().code(), %first, %last, "{self}: {}", self.advice());
        if let Err(failure) = Records::new(folder).remember(self) {
            tracing::error!(error = failure.message, "the lost events can't be recorded");
        }
    }

    /// Combines evidence of which the log lacks every piece. Returns `None` if there is none.
    async fn shown_by(mut evidence: Vec<Evidence>, log: &LogView<'_>) -> Result<Option<Self>> {
        evidence.sort();
        evidence.dedup();
        let Some(&Evidence { log_id, offset: last, .. }) = evidence.last() else { return Ok(None) };
        let mut first = last;
        for one in &evidence {
            first = first.min(log.first_lost(one).await?);
        }
        let is_by_restore = log.is_restore(first).await?;
        Ok(Some(Self { log_id, first, last, is_by_restore, is_whole_log: !log.is_log(log_id), evidence }))
    }
}

/// Opens a store to examine it. Returns `None` for a data folder without events, and creates no log there.
///
/// A folder is only read: a connection that writes would replace the tables and overwrite the write-ahead log. A
/// database is opened like a server does, which excludes a standby that lags behind.
pub(crate) async fn open_log(location: &StoreLocation) -> Result<Option<OpenStore>> {
    let StoreLocation::Folder(folder) = location else {
        return location.open(Access::Server).await.map(Some);
    };
    if charter_store_sqlite::has_events(folder).await.map_err(|error| store_failure(&error))? {
        location.open(Access::ReadOnly).await.map(Some)
    } else {
        Ok(None)
    }
}

/// Compares a log with everything that has seen its events. Changes nothing.
///
/// All evidence is read before the log, so a log that grows meanwhile never seems too short.
pub async fn examine(
    location: &StoreLocation,
    store: Option<&dyn Store>,
    bus: Option<&Bus>,
) -> Result<Examination> {
    let records = Records::new(location.data_folder());
    let mut unread = Vec::new();
    let files = evidence::of_own_files(location, &mut unread);
    let mut others = records.pending(&mut unread)?;
    others.extend(evidence::of_checkpoints(location.data_folder(), &mut unread)?);
    if let Some(store) = store.filter(|_| location.is_shared()) {
        others.extend(evidence::of_tables_in_database(store, &mut unread).await);
    }
    let mut in_stream = None;
    if let Some((store, bus)) = store.zip(bus) {
        match stream::lost_in_stream(store, bus).await {
            Ok(found) => in_stream = found,
            Err(failure) => unread.push(format!("the stream: {}", failure.message)),
        }
    }
    let mut log = LogView::read(store).await?;
    let mut lacking = lacking_own_files(files, location, &mut log).await?;
    others.sort();
    for one in others {
        if !log.has(&one).await? {
            lacking.push(one);
        }
    }
    let accepted = records.accepted(&mut unread);
    lacking.retain(|one| !one.is_among(&accepted));
    let in_stream = in_stream.filter(|one| !one.is_among(&accepted));
    // A restore explains what the folder saw before it, and not what the stream has seen since.
    let may_be_restore = in_stream.is_none();
    lacking.extend(in_stream);
    let loss = Loss::shown_by(lacking, &log).await?;
    let loss = loss.map(|loss| Loss { is_by_restore: loss.is_by_restore && may_be_restore, ..loss });
    Ok(Examination { loss, unread })
}

/// Returns the files that a server wrote, and whose event the log lacks.
///
/// A file that the log does have outdates those before it, and those of other logs: they are damaged, or left over
/// from a history that an earlier build has replaced. Files of another log beside an unused SQLite file are that one's.
async fn lacking_own_files(
    files: Vec<Evidence>,
    location: &StoreLocation,
    log: &mut LogView<'_>,
) -> Result<Vec<Evidence>> {
    let mut confirmed = Offset::ZERO;
    let mut lacking = Vec::new();
    for file in files {
        if log.has(&file).await? {
            confirmed = confirmed.max(file.offset);
        } else {
            lacking.push(file);
        }
    }
    let other_logs_count = confirmed == Offset::ZERO && location.unused_sqlite_file().is_none();
    lacking.retain(|file| if log.has_id(file.log_id) { file.offset > confirmed } else { other_logs_count });
    Ok(lacking)
}

/// Compares the log of a running server with its stream alone.
pub(crate) async fn examine_stream(folder: &Path, store: &dyn Store, bus: &Bus) -> Result<Option<Loss>> {
    let Some(found) = stream::lost_in_stream(store, bus).await? else { return Ok(None) };
    // An agreement that can't be read is none.
    if found.is_among(&Records::new(folder).accepted(&mut Vec::new())) {
        return Ok(None);
    }
    Loss::shown_by(vec![found], &LogView::read(Some(store)).await?).await
}

/// Examines a store that is not open.
pub async fn examine_closed(location: &StoreLocation, bus: Option<&Bus>) -> Result<Examination> {
    let opened = open_log(location).await?;
    let examined = examine(location, opened.as_ref().map(|opened| opened.store.as_ref()), bus).await;
    if let Some(opened) = opened {
        opened.close().await;
    }
    examined
}

/// Fails if events are lost. A command that appends would give their offsets to others.
pub async fn require_no_loss(location: &StoreLocation) -> Result<()> {
    match examine_closed(location, None).await?.loss {
        None => Ok(()),
        Some(loss) if loss.is_by_restore => {
            Records::new(location.data_folder()).accept(&loss, None).map(drop)
        }
        Some(loss) => Err(loss.failure()),
    }
}

/// Fails if the SQLite file of a data folder would get a log, while the folder's other files show events of another.
pub async fn require_no_other_log(location: &StoreLocation, log_id: LogId) -> Result<()> {
    if location.is_shared() {
        return Ok(());
    }
    match examine_closed(location, None).await?.loss {
        Some(loss) if loss.log_id != log_id => Err(loss.failure().hint("or use an empty folder")),
        _ => Ok(()),
    }
}
