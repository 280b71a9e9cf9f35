//! A store in memory, for tests and for trying out a server. It passes the same suite as the databases, and can fail or
//! pause on demand ([`Hooks`]).

mod hooks;
mod secret_export;
mod secrets;
mod servers;
mod tables;

use crate::{
    chain,
    error::StoreError,
    limits::{DELETE_ROWS_MAX, READ_EVENTS_MAX, READ_PAYLOAD_BYTES_MAX},
    log::{Append, Batch, IdempotencyKey, IdempotencyRecord, LogStore, Staging},
    records::{Record, RecordKind, RecordQuery},
    secrets::{
        CredentialKind, CredentialRow, InstallationSecrets, Key32, PasswordHash, SecretHash, SecretStore,
        SecretWrite, UserKey, check_writes,
    },
    snapshot::{SkippedSnapshot, Snapshot, SnapshotFilter, SnapshotSearch, SnapshotStore, mismatch},
};
use async_trait::async_trait;
use charter_events::{Head, LogId, Offset, StoredEvent, Timestamp, UserId};
pub use hooks::{CommitFault, Hooks, PauseHandle, PausePoint};
use secrets::Secrets;
use std::{
    collections::BTreeMap,
    sync::{Arc, RwLock, RwLockReadGuard, RwLockWriteGuard},
};
use tokio::sync::OwnedMutexGuard;
use uuid::Uuid;

/// A store in memory. Its clones share the content.
#[derive(Clone)]
pub struct MemoryStore {
    state: Arc<StoreState>,
}

struct StoreState {
    contents: RwLock<Contents>,
    /// Held by the append in progress.
    head_lock: Arc<tokio::sync::Mutex<()>>,
    hooks: Hooks,
    servers: servers::Servers,
    tables: tables::Tables,
}

struct Contents {
    head: Head,
    events: Vec<StoredEvent>,
    idempotency_records: BTreeMap<IdempotencyKey, IdempotencyRecord>,
    secrets: Secrets,
    snapshots: Vec<Snapshot>,
}

impl std::fmt::Debug for MemoryStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("MemoryStore").field("head", &self.read_contents().head).finish_non_exhaustive()
    }
}

impl Default for MemoryStore {
    /// Creates a store with a fixed log id and fixed keys. Nothing in it is meant to stay secret.
    fn default() -> Self {
        Self::new(LogId::from_u128(0x0199_0000_0000_7000_8000_0000_0000_0001))
    }
}

impl MemoryStore {
    /// Creates a store with an empty log of this id. The keys are fixed, so that tests are repeatable.
    pub fn new(log_id: LogId) -> Self {
        let contents = Contents {
            head: chain::empty(log_id),
            events: Vec::new(),
            idempotency_records: BTreeMap::new(),
            secrets: Secrets::new([0xA1, 0xB2, 0xC3].map(|byte| Key32::new([byte; 32]))),
            snapshots: Vec::new(),
        };
        let state = StoreState {
            contents: RwLock::new(contents),
            head_lock: Arc::default(),
            hooks: Hooks::default(),
            servers: servers::Servers::default(),
            tables: tables::Tables::default(),
        };
        Self { state: Arc::new(state) }
    }

    /// The hooks by which tests make this store fail or pause.
    pub fn hooks(&self) -> &Hooks {
        &self.state.hooks
    }

    fn read_contents(&self) -> RwLockReadGuard<'_, Contents> {
        // A panic while the lock is held leaves consistent values, because each change is one assignment or push.
        self.state.contents.read().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn write_contents(&self) -> RwLockWriteGuard<'_, Contents> {
        self.state.contents.write().unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

impl Contents {
    fn page(&self, after: Offset, limit: usize) -> Vec<StoredEvent> {
        let from = usize::try_from(after.get()).unwrap_or(usize::MAX);
        let mut bytes = 0_usize;
        self.events
            .iter()
            .skip(from)
            .take(limit.min(READ_EVENTS_MAX))
            .take_while(|event| {
                let fits = bytes <= READ_PAYLOAD_BYTES_MAX;
                bytes = bytes.saturating_add(event.payload.len());
                fits
            })
            .cloned()
            .collect()
    }
}

#[async_trait]
impl LogStore for MemoryStore {
    async fn head(&self) -> Result<Head, StoreError> {
        self.state.hooks.check_available()?;
        Ok(self.read_contents().head)
    }

    async fn read(&self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        self.state.hooks.check_available()?;
        Ok(self.read_contents().page(after, limit))
    }

    async fn append(&self) -> Result<Box<dyn Append>, StoreError> {
        self.state.hooks.pause_if_requested(PausePoint::BeforeLock).await;
        let lock = self.state.head_lock.clone().lock_owned().await;
        self.state.hooks.check_available()?;
        let contents = self.read_contents();
        let initial_head = contents.head;
        let secrets = contents.secrets.clone();
        drop(contents);
        let store = self.clone();
        let staging = Staging::new(initial_head);
        let append = MemoryAppend { store, lock, initial_head, staging, batch: Batch::default(), secrets };
        Ok(Box::new(append))
    }

    async fn idempotency_record(
        &self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        Ok(self.read_contents().idempotency_records.get(key).cloned())
    }

    async fn delete_idempotency_records_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        let _lock = self.state.head_lock.lock().await;
        let mut contents = self.write_contents();
        let old: Vec<_> = contents
            .idempotency_records
            .values()
            .filter(|a| a.at < time)
            .take(DELETE_ROWS_MAX)
            .map(|a| a.key.clone())
            .collect();
        old.iter().for_each(|key| drop(contents.idempotency_records.remove(key)));
        Ok(old.len())
    }

    async fn adopt_log_id(&self, log_id: LogId) -> Result<(), StoreError> {
        let _lock = self.state.head_lock.lock().await;
        let mut contents = self.write_contents();
        if contents.head.offset > Offset::ZERO {
            return Err(StoreError::Refused("the id of a log can't change once it has events".into()));
        }
        contents.head.log_id = log_id;
        Ok(())
    }
}

struct MemoryAppend {
    store: MemoryStore,
    lock: OwnedMutexGuard<()>,
    initial_head: Head,
    staging: Staging,
    batch: Batch,
    secrets: Secrets,
}

#[async_trait]
impl Append for MemoryAppend {
    fn head(&self) -> Head {
        self.staging.head()
    }

    async fn read_since(&mut self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        let mut page = self.store.read(after, limit).await?;
        page.retain(|event| event.offset <= self.initial_head.offset);
        Ok(page)
    }

    async fn idempotency_record(
        &mut self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        Ok(self.store.read_contents().idempotency_records.get(key).cloned())
    }

    async fn write(&mut self, batch: &Batch) -> Result<(), StoreError> {
        self.store.hooks().pause_if_requested(PausePoint::BeforeWrite).await;
        self.staging.accept(batch)?;
        self.stage(batch)?;
        self.staging.mark_written();
        Ok(())
    }

    async fn commit(self: Box<Self>) -> Result<Head, StoreError> {
        self.staging.check_committable()?;
        let hooks = self.store.hooks();
        hooks.pause_if_requested(PausePoint::BeforeCommit).await;
        let fault = hooks.take_commit_fault();
        if let Some(CommitFault::Lost(make)) = &fault {
            return Err(make());
        }
        let head = self.staging.head();
        if self.staging.wrote() {
            let mut contents = self.store.write_contents();
            contents.events.extend(self.batch.events);
            contents
                .idempotency_records
                .extend(self.batch.idempotency_records.into_iter().map(|a| (a.key.clone(), a)));
            contents.secrets = self.secrets;
            contents.head = head;
        }
        self.store.hooks().pause_if_requested(PausePoint::AfterCommit).await;
        drop(self.lock);
        match fault {
            Some(CommitFault::Kept(make)) => Err(make()),
            _ => Ok(head),
        }
    }

    async fn rollback(self: Box<Self>) -> Result<(), StoreError> {
        drop(self.lock);
        Ok(())
    }
}

impl MemoryAppend {
    fn stage(&mut self, batch: &Batch) -> Result<(), StoreError> {
        batch.secrets.iter().try_for_each(|write| self.secrets.apply(write))?;
        for record in &batch.idempotency_records {
            let known = self.store.read_contents().idempotency_records.contains_key(&record.key);
            if known || self.batch.idempotency_records.iter().any(|a| a.key == record.key) {
                return Err(StoreError::Refused("an idempotency key that has its answer already".into()));
            }
            self.batch.idempotency_records.push(record.clone());
        }
        self.batch.events.extend(batch.events.iter().cloned());
        Ok(())
    }
}

#[async_trait]
impl SecretStore for MemoryStore {
    async fn installation_secrets(&self) -> Result<InstallationSecrets, StoreError> {
        Ok(self.read_contents().secrets.installation())
    }

    async fn user_key(&self, user: UserId) -> Result<Option<UserKey>, StoreError> {
        self.state.hooks.check_available()?;
        Ok(self.read_contents().secrets.user_key(user))
    }

    async fn password(&self, user: UserId) -> Result<Option<PasswordHash>, StoreError> {
        self.state.hooks.check_available()?;
        Ok(self.read_contents().secrets.password(user))
    }

    async fn credential(&self, hash: &SecretHash) -> Result<Option<CredentialRow>, StoreError> {
        self.state.hooks.check_available()?;
        Ok(self.read_contents().secrets.credential(hash))
    }

    async fn credentials_of(
        &self,
        user: UserId,
        kind: CredentialKind,
    ) -> Result<Vec<CredentialRow>, StoreError> {
        Ok(self.read_contents().secrets.credentials_of(user, kind))
    }

    async fn write_secrets(&self, writes: &[SecretWrite]) -> Result<(), StoreError> {
        check_writes(writes)?;
        let _lock = self.state.head_lock.lock().await;
        let mut staged = self.read_contents().secrets.clone();
        writes.iter().try_for_each(|write| staged.apply(write))?;
        self.write_contents().secrets = staged;
        Ok(())
    }

    async fn delete_credentials_expired_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        let _lock = self.state.head_lock.lock().await;
        Ok(self.write_contents().secrets.delete_expired_before(time))
    }

    async fn record(&self, kind: RecordKind, id: Uuid) -> Result<Option<Record>, StoreError> {
        self.state.hooks.check_available()?;
        Ok(self.read_contents().secrets.record(kind, id))
    }

    async fn records(&self, query: RecordQuery) -> Result<Vec<Record>, StoreError> {
        self.state.hooks.check_available()?;
        Ok(self.read_contents().secrets.records(query))
    }

    async fn delete_records_expired_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        let _lock = self.state.head_lock.lock().await;
        Ok(self.write_contents().secrets.delete_records_expired_before(time))
    }
}

#[async_trait]
impl SnapshotStore for MemoryStore {
    async fn save(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        let mut contents = self.write_contents();
        contents.snapshots.retain(|s| s.header.offset < snapshot.header.offset);
        contents.snapshots.push(snapshot);
        contents.snapshots.sort_by_key(|s| std::cmp::Reverse(s.header.offset));
        let headers: Vec<_> = contents.snapshots.iter().map(|snapshot| Some(&snapshot.header)).collect();
        let mut retained = crate::snapshot_retention::retained(&headers).into_iter();
        contents.snapshots.retain(|_| retained.next() == Some(true));
        Ok(())
    }

    async fn save_earlier(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        let mut contents = self.write_contents();
        contents.snapshots.retain(|s| s.header.offset != snapshot.header.offset);
        contents.snapshots.push(snapshot);
        contents.snapshots.sort_by_key(|s| std::cmp::Reverse(s.header.offset));
        Ok(())
    }

    async fn latest(&self, filter: &SnapshotFilter) -> Result<SnapshotSearch, StoreError> {
        let contents = self.read_contents();
        let mut search = SnapshotSearch::default();
        for snapshot in
            contents.snapshots.iter().filter(|s| filter.at_most.is_none_or(|most| s.header.offset <= most))
        {
            let header = &snapshot.header;
            let anchored = || {
                let before = Offset::new(header.offset.get().saturating_sub(1)).unwrap_or(Offset::MAX);
                contents
                    .page(before, 1)
                    .first()
                    .is_some_and(|e| e.offset == header.offset && e.hash == header.hash)
            };
            let why = mismatch(header, contents.head.log_id, filter)
                .or_else(|| (!anchored()).then(|| "its event is not in the log".to_owned()));
            match why {
                None => {
                    search.snapshot = Some(snapshot.clone());
                    break;
                }
                Some(why) => {
                    search.skipped.push(SkippedSnapshot { name: format!("offset {}", header.offset), why })
                }
            }
        }
        Ok(search)
    }
}
