//! Reads everything that may know of the time after the backup: the backups' place, data folders, the old store and
//! NATS. Changes nothing.

use super::{
    args::Args,
    backup_files::{BackupFiles, FilesInPlace, unreadable},
    evidence::Evidence,
    target::EarlierRun,
};
use crate::{
    cmd::{host::backup::read_keys_file, shared::times::now},
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
};
use charter_bus_nats::{Bus, NatsConfig, StreamState, connect};
use charter_events::{LogId, Offset};
use charter_replay_tools::{
    backup::{BackupError, BadFiles},
    roll_forward::{Link, Sources, Witness},
};
use charter_server::{
    input::SecretArg,
    loss::head_in_folder,
    store::{Access, StoreLocation, database_url},
};
use charter_store::Store;
use std::path::Path;

/// How many events of the stream are in memory at once.
const STREAM_PAGE_EVENTS: u64 = 10_000;

/// What the search has found besides events.
#[derive(Default)]
pub(super) struct Search {
    /// The sources of events that were read.
    pub(super) searched: Vec<&'static str>,
    /// Why the stream could not be read.
    pub(super) stream_failure: Option<String>,
    pub(super) stream: Option<Stream>,
    /// The name of a newer backup that was not read, because the operator has named an older backup.
    pub(super) newer_backup: Option<String>,
}

pub(super) struct Stream {
    pub(super) bus: Bus,
    /// Its state when it was read.
    pub(super) state: StreamState,
}

impl Stream {
    /// Returns the last event, or `None` if the last message is no event of Charter.
    pub(super) fn last(&self) -> Option<Link> {
        Some(Link { offset: Offset::new(self.state.last)?, hash: self.state.last_hash? })
    }
}

pub(super) struct Searcher {
    pub(super) sources: Sources,
    pub(super) search: Search,
    log_id: LogId,
    backup_end: Offset,
}

impl Searcher {
    pub(super) async fn run(
        args: &Args,
        location: &StoreLocation,
        backup: &BackupFiles,
        earlier_run: Option<&EarlierRun>,
        evidence: &Evidence,
    ) -> Outcome<Self> {
        let mut sources = Sources::new(backup.verified.clone(), location.data_folder())
            .context("create a temporary file")?;
        sources.unread.extend(backup.place_failure.clone());
        read_keys(args, backup, &mut sources, earlier_run.is_none()).await?;
        let backup_end = backup.verified.contents.head.offset;
        let mut searcher = Self { sources, search: Search::default(), log_id: backup.log_id(), backup_end };
        if let Some(files) = &backup.place {
            searcher
                .read_place(args, files, backup.bad_files.clone())
                .await
                .map_err(|error| unreadable(&error))?;
        }
        if args.trial.is_some() {
            return Ok(searcher);
        }
        searcher.read_head_file(location.data_folder(), Witness::HeadFile);
        if evidence.read(backup.place.as_ref(), &mut searcher.sources).await? {
            searcher.search.searched.push("the evidence of an earlier run");
        }
        if let Some(run) = earlier_run {
            let opened = location.open(Access::ReadOnly).await?;
            let read = searcher.sources.read_store(opened.store.as_ref(), run.head).await;
            opened.close().await;
            read.map_err(|error| unreadable(&error))?;
        }
        if let Some(address) = args.old_store.as_ref().and_then(SecretArg::given) {
            searcher.read_old_store(address, location).await?;
        }
        if let Some(config) = args.nats.config("charter system restore")? {
            searcher.search.stream_failure =
                searcher.read_nats(&config).await.err().map(|failure| failure.message);
        }
        Ok(searcher)
    }

    async fn read_place(
        &mut self,
        args: &Args,
        files: &FilesInPlace,
        bad: BadFiles,
    ) -> Result<(), BackupError> {
        let FilesInPlace { place, installation } = files;
        self.sources.read_place(place, installation, bad).await?;
        if !installation.segments.is_empty() {
            self.search.searched.push("the segments");
        }
        // An operator who names a backup may do so because the newer backups have a fault.
        if args.until.is_some() || !args.names_backup() {
            self.sources.read_later_backups(place, installation).await?;
        } else {
            let newer = installation.backups.iter().rfind(|backup| backup.offset > self.sources.place_end());
            self.search.newer_backup = newer.map(|backup| backup.name.clone());
        }
        Ok(())
    }

    fn read_head_file(&mut self, folder: &Path, witness: Witness) {
        let name = format!("`{}`", folder.join("head.json").display());
        match head_in_folder(folder) {
            Ok(Some(head)) if head.log_id == self.log_id => {
                self.sources.trust(witness, &name, head.into(), head.recorded_at)
            }
            Ok(_) => {}
            Err(error) => self.sources.unread.push(format!("{name}: {error}")),
        }
    }

    async fn read_old_store(&mut self, address: &str, target: &StoreLocation) -> Outcome<()> {
        let location = old_store_location(address, target)?;
        if let StoreLocation::Folder(folder) = &location {
            // This file is trusted only as much as the store beside it, so the preview shows who gains by it too.
            self.read_head_file(folder, Witness::OldStore);
        }
        let opened = location.open(Access::ReadOnly).await?;
        let read = self.read_open_store(opened.store.as_ref()).await;
        opened.close().await;
        self.search.searched.push("the old store");
        read
    }

    async fn read_open_store(&mut self, store: &dyn Store) -> Outcome<()> {
        let log_id = store.head().await?.log_id;
        if log_id != self.log_id {
            return Err(Failure::error(format!(
                "the old store has the log {log_id}, and not that of the backup"
            )));
        }
        self.sources.read_old_store(store, now()).await.map_err(|error| unreadable(&error))
    }

    async fn read_nats(&mut self, config: &NatsConfig) -> Outcome<()> {
        let bus = connect(config).await?;
        // The heads are read first, so the stream has every event that they prove.
        match bus.unverified_heads(self.log_id).await {
            Ok(notes) => self.sources.add_signed_heads(notes),
            Err(error) => {
                self.sources.unread.push(format!("the signed heads on NATS: {}", error_chain(&error)))
            }
        }
        if let Some(state) =
            bus.stream_state(self.log_id).await?.filter(|state| state.last >= state.first.max(1))
        {
            self.read_stream(&bus, state).await?;
            self.search.stream = Some(Stream { bus, state });
        }
        self.search.searched.push("the stream");
        Ok(())
    }

    async fn read_stream(&mut self, bus: &Bus, state: StreamState) -> Outcome<()> {
        let place_end = self.sources.place_end();
        let agrees_with_place = match bus.hash_in_stream(self.log_id, place_end).await? {
            Some(hash) => self.sources.reaches(Link { offset: place_end, hash })?,
            None => false,
        };
        let known = if agrees_with_place { place_end } else { self.backup_end };
        let mut last_read = known.get();
        let mut first = state.first.max(known.get() + 1);
        while first <= state.last {
            let last = state.last.min(first + STREAM_PAGE_EVENTS - 1);
            for event in bus.unverified_events(self.log_id, first..=last).await? {
                last_read = event.offset.get();
                self.sources.add_event(&event)?;
            }
            first = last + 1;
        }
        if last_read < state.last {
            self.sources.add_unreadable(Offset::new(state.last).unwrap_or(Offset::MAX));
        }
        Ok(())
    }
}

pub(super) fn old_store_location(address: &str, target: &StoreLocation) -> Outcome<StoreLocation> {
    if !address.contains("://") {
        return Ok(StoreLocation::Folder(address.into()));
    }
    let url = Box::new(database_url(address, "--old-store")?);
    Ok(StoreLocation::Database { url, data: target.data_folder().to_owned() })
}

/// A restore without keys loses all names for good, so it must not happen by accident.
async fn read_keys(
    args: &Args,
    backup: &BackupFiles,
    sources: &mut Sources,
    writes_keys: bool,
) -> Outcome<()> {
    if let Some(path) = &args.keys {
        let added = sources.add_key_file(read_keys_file(path, &args.wrapping.keys()?)?);
        return added.map_err(|error| Failure::new(Exit::Conflict, error_chain(&error)));
    }
    let Some(files) = backup.place.as_ref().filter(|_| backup.is_from_place) else { return Ok(()) };
    match sources.read_key_file(&files.place, &args.goal()).await {
        Err(error) if writes_keys => Err(unreadable(&error)
            .hint("name the key file with `--keys`")
            .hint("if it is lost, give the backup as a path: users then have no names")),
        // An earlier run may have set the file aside.
        Ok(()) | Err(_) => Ok(()),
    }
}
