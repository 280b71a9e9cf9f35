//! Looks for the events that followed the backup, and keeps them in the data folder as evidence.

use super::{args::Args, target::EarlierRun};
use crate::exit::{Failure, Outcome, ResultExt};
use charter_bus_nats::{Bus, NatsConfig, StreamState, connect};
use charter_events::{Event, EventJson, Hash, Head, Offset, StoredEvent, UserId};
use charter_replace_file::{Access as FileAccess, Replacement};
use charter_replay_tools::backup::Verified;
use charter_server::{
    input::SecretArg,
    store::{Access, StoreLocation, database_url},
};
use charter_store::{READ_EVENTS_MAX, Store, StoreError, chain, snapshot_files::make_dir};
use std::{
    collections::{BTreeSet, HashSet},
    fs::File,
    io::{self, BufRead, BufReader, BufWriter, Write},
    path::PathBuf,
};

/// The most events that are read from one source. They take about two gigabytes of memory.
const LATER_EVENTS_MAX: u64 = 2_000_000;

pub(super) struct LaterEvents {
    /// By offset. Sources that disagree contribute several events at one offset.
    pub(super) events: Vec<StoredEvent>,
    /// The sources that were read.
    pub(super) searched: Vec<&'static str>,
    /// Why the stream could not be read.
    pub(super) stream_failure: Option<String>,
    /// The stream, if it has messages that the restored log does not have.
    pub(super) outdated_stream: Option<OutdatedStream>,
    pub(super) evidence_file: PathBuf,
    backup_head: Head,
}

pub(super) struct OutdatedStream {
    pub(super) bus: Bus,
    /// Its state when it was read.
    pub(super) state: StreamState,
}

impl LaterEvents {
    /// Changes nothing.
    pub(super) async fn find(
        args: &Args,
        location: &StoreLocation,
        backup: &Verified,
        earlier_run: Option<&EarlierRun>,
    ) -> Outcome<Self> {
        let head = backup.contents.head;
        let name = format!("lost/after-{}-{:.8}.ndjson", head.offset, head.hash.to_string());
        let mut later = Self {
            events: Vec::new(),
            searched: Vec::new(),
            stream_failure: None,
            outdated_stream: None,
            evidence_file: location.data_folder().join(name),
            backup_head: head,
        };
        if args.trial.is_some() {
            return Ok(later);
        }
        later.read_evidence().context(format_args!("read `{}`", later.evidence_file.display()))?;
        if let Some(address) = args.old_store.as_ref().and_then(SecretArg::given) {
            later.read_old_store(address, location).await?;
        }
        if let Some(config) = args.nats.config("charter system restore")? {
            let read = later.read_stream(&config, earlier_run.map(|_| location)).await;
            later.stream_failure = read.err().map(|failure| failure.message);
        }
        // The hash is computed, because a changed event may still state the hash of the true event.
        let mut seen = HashSet::new();
        later.events.retain(|event| seen.insert(chain::hash(head.log_id, event)));
        later.events.sort_by_key(|event| event.offset);
        Ok(later)
    }

    fn read_evidence(&mut self) -> io::Result<()> {
        if !self.evidence_file.exists() {
            return Ok(());
        }
        for line in BufReader::new(File::open(&self.evidence_file)?).lines() {
            self.events.push(serde_json::from_str::<EventJson<'_>>(&line?)?.into_event());
        }
        self.searched.push("the evidence of an earlier run");
        Ok(())
    }

    async fn read_old_store(&mut self, address: &str, target: &StoreLocation) -> Outcome<()> {
        let location = if address.contains("://") {
            let url = Box::new(database_url(address, "--old-store")?);
            StoreLocation::Database { url, data: target.data_folder().to_owned() }
        } else {
            StoreLocation::Folder(address.into())
        };
        let opened = location.open(Access::ReadOnly).await?;
        let read = self.read_open_store(opened.store.as_ref()).await;
        opened.close().await;
        self.searched.push("the old store");
        read
    }

    async fn read_open_store(&mut self, store: &dyn Store) -> Outcome<()> {
        let head = store.head().await?;
        if head.log_id != self.backup_head.log_id {
            return Err(Failure::error(format!(
                "the old store has the log {}, and not that of the backup",
                head.log_id
            )));
        }
        self.require_within_limit(head.offset.get())?;
        let mut after = self.backup_head.offset;
        while after < head.offset {
            match store.read(after, READ_EVENTS_MAX).await {
                Ok(page) => {
                    after = page.last().map_or(head.offset, |event| event.offset);
                    self.events.extend(page.into_iter().filter(|event| EventJson::new(event).is_ok()));
                }
                // The report counts the events that are missing.
                Err(StoreError::Damaged(_)) => after = after.plus(1).unwrap_or(Offset::MAX),
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    async fn read_stream(&mut self, config: &NatsConfig, restored: Option<&StoreLocation>) -> Outcome<()> {
        let Head { log_id, offset, .. } = self.backup_head;
        let bus = connect(config).await?;
        let state = bus.stream_state(log_id).await?;
        if let Some(state) = state.filter(|state| state.last > offset.get()) {
            // A server may have published the restored log since an earlier run.
            let own_hash = match restored {
                Some(location) => hash_at(location, state.last).await?,
                None => None,
            };
            if own_hash.is_none() || own_hash != state.last_hash {
                self.require_within_limit(state.last)?;
                self.events.extend(
                    bus.unverified_events(log_id, state.first.max(offset.get() + 1)..=state.last).await?,
                );
                self.outdated_stream = Some(OutdatedStream { bus, state });
            }
        }
        self.searched.push("the stream");
        Ok(())
    }

    fn require_within_limit(&self, last: u64) -> Outcome<()> {
        if last.saturating_sub(self.backup_head.offset.get()) > LATER_EVENTS_MAX {
            return Err(Failure::error(format!(
                "more than {LATER_EVENTS_MAX} events follow the backup: use a newer backup"
            )));
        }
        Ok(())
    }

    /// Returns how many events before the last known event no source has.
    pub(super) fn missing_count(&self) -> u64 {
        let offsets: BTreeSet<u64> = self.events.iter().map(|event| event.offset.get()).collect();
        let in_stream = self.outdated_stream.as_ref().map(|stream| stream.state.last);
        let last = offsets.last().copied().max(in_stream).unwrap_or(0);
        last.saturating_sub(self.backup_head.offset.get()).saturating_sub(offsets.len() as u64)
    }

    pub(super) fn changed_passwords(&self) -> BTreeSet<UserId> {
        let user_of = |event: &StoredEvent| match event.decode() {
            Ok(Event::CredentialPasswordChanged(changed)) => Some(changed.user),
            _ => None,
        };
        self.events.iter().filter_map(user_of).collect()
    }

    /// Writes the evidence durably. It includes what earlier runs have found.
    pub(super) fn keep(&self) -> Outcome<()> {
        if self.events.is_empty() {
            return Ok(());
        }
        self.write_evidence().context(format_args!("write `{}`", self.evidence_file.display()))
    }

    fn write_evidence(&self) -> io::Result<()> {
        self.evidence_file.parent().map(make_dir).transpose()?;
        let mut out = BufWriter::new(Replacement::begin(
            &self.evidence_file.with_extension("new"),
            FileAccess::OwnerOnly,
        )?);
        for event in &self.events {
            // Only a forged payload has line breaks, and they are white space there.
            writeln!(out, "{}", serde_json::to_string(&EventJson::new(event)?)?.replace('\n', " "))?;
        }
        out.into_inner().map_err(io::IntoInnerError::into_error)?.finish(&self.evidence_file)
    }
}

async fn hash_at(location: &StoreLocation, offset: u64) -> Outcome<Option<Hash>> {
    let opened = location.open(Access::ReadOnly).await?;
    let hashes = opened.store.hashes(Offset::new(offset - 1).unwrap_or(Offset::MAX), 1).await;
    opened.close().await;
    Ok(hashes?.first().copied())
}
