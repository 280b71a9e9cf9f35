//! An installation with a folder for its backups, and the steps of `charter system restore` without the command line.

use super::archive::with_archive;
use crate::backup::events;
use charter_events::{Event, Head, StoredEvent, Timestamp};
use charter_policy::Policy;
use charter_replay_tools::{
    backup::{BackupError, BackupFolder, BadFiles, Place, SegmentWriter},
    roll_forward::{
        ChosenSecrets, Goal, Kept, Recovery, RecoveryError, Sources, Start, Witness, choose_backup,
        record_timeline, start_of_segments,
    },
};
use charter_store::{Batch, Chain, Key32, LogStore, MemoryStore, SecretStore, SecretWrite, WrappingKeys};
use charter_store_conformance::meta;
use charter_transparency::{SignedHead, Signer, origin};
use std::{fs::File, path::PathBuf};
use tempfile::TempDir;
use uuid::Uuid;

pub(super) const SIGNING_KEY: [u8; 32] = [9; 32];

pub(super) struct Site {
    folder: TempDir,
    pub(super) store: MemoryStore,
    pub(super) policy: Policy,
    pub(super) writer: SegmentWriter,
    /// The names of the files that are listed, but can't be read.
    pub(super) archived: Vec<String>,
    pub(super) wrapping: WrappingKeys,
    now: Timestamp,
}

/// What has survived beside the folder of the backups.
#[derive(Default)]
pub(super) struct Survivors {
    pub(super) stream: Vec<StoredEvent>,
    pub(super) signed_heads: Vec<String>,
    pub(super) head_file: Option<Head>,
    pub(super) old_store: Option<MemoryStore>,
}

pub(super) struct Recovered {
    pub(super) recovery: Recovery,
    file: File,
}

pub(super) fn signed(head: Head, key: [u8; 32]) -> String {
    let signer = Signer::new(&origin(head.log_id), &Key32::new(key));
    SignedHead { log_id: head.log_id, offset: head.offset, hash: head.hash }.sign(&signer).to_string()
}

impl Site {
    pub(super) async fn new(now: Timestamp) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let store = MemoryStore::default();
        store.write_secrets(&[SecretWrite::PutSigningKey { key: Key32::new(SIGNING_KEY) }]).await.unwrap();
        let writer = SegmentWriter::new(Place::in_folder(folder.path()));
        Self {
            folder,
            store,
            policy: Policy::new(),
            writer,
            archived: Vec::new(),
            wrapping: WrappingKeys::default(),
            now,
        }
    }

    pub(super) fn place(&self) -> Place {
        with_archive(self.folder.path(), self.archived.clone()).with_wrapping(self.wrapping.clone())
    }

    /// Restarts the server with a wrapping key that consists of this digit.
    pub(super) fn use_wrapping_key(&mut self, digit: &str) {
        self.wrapping = digit.repeat(64).parse().unwrap();
        self.writer = SegmentWriter::new(self.place());
    }

    /// Returns the paths of the files with this ending, in the order of their names.
    pub(super) fn files(&self, ending: &str) -> Vec<PathBuf> {
        let paths = std::fs::read_dir(self.folder.path()).unwrap().map(|entry| entry.unwrap().path());
        let mut paths: Vec<_> = paths.filter(|path| path.to_str().unwrap().ends_with(ending)).collect();
        paths.sort();
        paths
    }

    pub(super) fn wait_until(&mut self, time: Timestamp) {
        self.now = self.now.max(time);
    }

    /// Lets a second pass.
    pub(super) fn now(&mut self) -> Timestamp {
        self.now = self.now.plus_seconds(1);
        self.now
    }

    pub(super) async fn head(&self) -> Head {
        self.store.head().await.unwrap()
    }

    pub(super) async fn log(&self) -> Vec<StoredEvent> {
        events(&self.store).await
    }

    pub(super) async fn command(&mut self, events: &[Event], secrets: Vec<SecretWrite>) {
        let now = self.now();
        let mut append = self.store.append().await.unwrap();
        let stored = Chain::new(append.head())
            .extend(&meta(Uuid::now_v7().as_u128()), events, now, &mut Uuid::now_v7)
            .unwrap();
        for (stored, event) in stored.iter().zip(events) {
            self.policy.apply(&stored.meta(), event).unwrap();
        }
        append.write(&Batch { events: stored, secrets, ..Batch::default() }).await.unwrap();
        append.commit().await.unwrap();
    }

    pub(super) async fn whole_backup(&mut self) {
        let now = self.now();
        BackupFolder::new(self.folder.path().to_owned(), None)
            .with_wrapping(self.wrapping.clone())
            .take(&self.store, now, &mut |_| true)
            .await
            .unwrap();
    }

    pub(super) async fn segment(&mut self) -> usize {
        let now = self.now();
        self.writer.round(&self.store, &self.policy, now).await.unwrap().segments
    }

    pub(super) async fn recover(
        &mut self,
        survivors: &Survivors,
        goal: &Goal,
    ) -> Result<Recovered, RecoveryError> {
        let place = self.place();
        let installation =
            place.list().await?.pop().ok_or_else(|| BackupError::Missing("a backup".to_owned()))?;
        let mut bad = BadFiles::default();
        let start = match choose_backup(&place, &installation, goal, &mut bad, &mut |_| true).await? {
            Some(start) => Some(start),
            None => start_of_segments(&place, &installation).await?,
        };
        let Start { mut file, verified, .. } =
            start.ok_or_else(|| BackupError::Missing("a backup".to_owned()))?;
        let mut sources = Sources::new(verified, self.folder.path())?;
        sources.read_key_file(&place, goal).await?;
        sources.read_place(&place, &installation, bad).await?;
        sources.read_later_backups(&place, &installation).await?;
        if let Some(head) = survivors.head_file {
            sources.trust(Witness::HeadFile, "`head.json`", head.into(), head.recorded_at);
        }
        if let Some(store) = &survivors.old_store {
            sources.read_old_store(store, self.now()).await?;
        }
        sources.add_signed_heads(survivors.signed_heads.clone());
        survivors.stream.iter().try_for_each(|event| sources.add_event(event))?;
        let recovery = sources.recover(&mut file, goal, self.now())?;
        Ok(Recovered { recovery, file })
    }

    /// Restores into a new store, and leaves the place alone.
    pub(super) async fn copy(&mut self, recovered: &mut Recovered, secrets: &ChosenSecrets) -> MemoryStore {
        let Recovered { recovery, file } = recovered;
        let record = recovery.record(secrets, None, self.now()).unwrap();
        let store = MemoryStore::default();
        recovery.restore(&store, file, secrets, &record, &mut |_| true).await.unwrap();
        store
    }

    /// Restores into a new store, which then replaces the site's store.
    pub(super) async fn take_over(&mut self, recovered: &mut Recovered, kept: Kept) -> ChosenSecrets {
        let Recovered { recovery, file } = recovered;
        let secrets = recovery.choose_secrets(kept).unwrap();
        let record = recovery.record(&secrets, None, self.now()).unwrap();
        record_timeline(&self.place(), recovery, record.first_hash, self.now).await.unwrap();
        self.store = MemoryStore::default();
        recovery.restore(&self.store, file, &secrets, &record, &mut |_| true).await.unwrap();
        let now = self.now();
        self.place().set_key_file_aside(&self.store, now).await.unwrap();
        self.policy = record.policy;
        self.writer = SegmentWriter::new(self.place());
        secrets
    }

    pub(super) async fn restore(&mut self, survivors: &Survivors, goal: &Goal, kept: Kept) -> ChosenSecrets {
        let mut recovered = self.recover(survivors, goal).await.unwrap();
        self.take_over(&mut recovered, kept).await
    }
}
