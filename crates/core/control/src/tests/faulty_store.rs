//! A store with faults: a changed event, no snapshots, another log, a separate clock, calls that fail or hang.

use super::{
    fixture::ManualClock,
    tampering::{TamperedAppend, tamper},
};
use crate::Clock;
use async_trait::async_trait;
use charter_events::{Head, Offset, StoredEvent, Timestamp, UserId};
use charter_store::{
    Append, Checkpoint, CredentialKind, CredentialRow, Generation, GenerationRef, HeadNotifications,
    IdempotencyKey, IdempotencyRecord, InstallationSecrets, Leadership, Lease, LogStore, MemoryStore,
    Operation, OperationState, PasswordHash, Query, Record, RecordKind, RecordQuery, RowPage, SecretExport,
    SecretHash, SecretStore, SecretWrite, ServerStore, Snapshot, SnapshotFilter, SnapshotSearch,
    SnapshotStore, StoreError, StoreStatus, TableFault, TableStore, Task, UserKey,
};
use charter_tables::{Changes, RowsDigest, Spec};
use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex, RwLock,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};
use uuid::Uuid;

#[derive(Clone)]
pub(super) struct FaultyStore {
    store: Arc<RwLock<MemoryStore>>,
    tampered: Option<u64>,
    snapshots: bool,
    clock: Option<Arc<ManualClock>>,
    hangs: Arc<AtomicBool>,
    panics: Arc<AtomicBool>,
    /// The head of a lagging replica that answers polls.
    replica: Arc<RwLock<Option<Head>>>,
    /// How often listening for notifications fails or breaks off before it works. None: no notification ever arrives.
    failing_rounds: Option<Arc<AtomicUsize>>,
    holds_pages: Arc<AtomicBool>,
    pages: Arc<Mutex<Vec<Offset>>>,
    events_read: Arc<AtomicUsize>,
    /// Whether every server that requests a leadership gets it.
    all_lead: bool,
    /// By the name of a call on tables, the error that it returns.
    table_faults: Arc<Mutex<HashMap<&'static str, TableFailure>>>,
    /// Returned once instead of the stored operations.
    operations_once: Arc<Mutex<Option<Vec<Operation>>>>,
    /// How often a credential was looked up.
    lookups: Arc<AtomicUsize>,
}

/// Makes the error that a call on tables returns.
type TableFailure = fn() -> StoreError;

impl FaultyStore {
    pub(super) fn on(store: &MemoryStore) -> Self {
        Self {
            store: Arc::new(RwLock::new(store.clone())),
            tampered: None,
            snapshots: true,
            clock: None,
            hangs: Arc::default(),
            panics: Arc::default(),
            replica: Arc::default(),
            failing_rounds: None,
            all_lead: false,
            holds_pages: Arc::default(),
            events_read: Arc::default(),
            pages: Arc::default(),
            table_faults: Arc::default(),
            operations_once: Arc::default(),
            lookups: Arc::default(),
        }
    }

    /// The payload of the event at this offset differs from what was written.
    pub(super) fn tampered(store: &MemoryStore, offset: u64) -> Self {
        Self { tampered: Some(offset), ..Self::on(store) }
    }

    pub(super) fn without_snapshots(store: &MemoryStore) -> Self {
        Self { snapshots: false, ..Self::on(store) }
    }

    pub(super) fn with_clock(store: &MemoryStore, clock: &Arc<ManualClock>) -> Self {
        Self { clock: Some(clock.clone()), ..Self::on(store) }
    }

    /// Notifications arrive only after listening has failed this many times.
    pub(super) fn with_failing_notifications(store: &MemoryStore, failing_rounds: usize) -> Self {
        Self { failing_rounds: Some(Arc::new(AtomicUsize::new(failing_rounds))), ..Self::on(store) }
    }

    /// Every server that requests a leadership gets it, even if another one has it.
    pub(super) fn with_leadership_for_all(store: &MemoryStore) -> Self {
        Self { all_lead: true, ..Self::on(store) }
    }

    /// Makes polls hang, or answers them again.
    pub(super) fn hang(&self, hangs: bool) {
        self.hangs.store(hangs, Ordering::SeqCst);
    }

    /// Holds back pages of events, or releases them. Single events are always returned.
    pub(super) fn hold_pages(&self, holds: bool) {
        self.holds_pages.store(holds, Ordering::SeqCst);
    }

    /// Returns the offsets after which pages of events were read since the last call.
    pub(super) fn take_page_offsets(&self) -> Vec<Offset> {
        std::mem::take(&mut *self.pages.lock().unwrap())
    }

    /// Returns how many events were read since the last call.
    pub(super) fn take_events_read(&self) -> usize {
        self.events_read.swap(0, Ordering::SeqCst)
    }

    /// Returns how often a credential was looked up since the last call.
    pub(super) fn take_lookups(&self) -> usize {
        self.lookups.swap(0, Ordering::SeqCst)
    }

    /// Replaces the log with another one.
    pub(super) fn swap(&self, other: &MemoryStore) {
        *self.store.write().unwrap() = other.clone();
    }

    /// Makes the next poll panic.
    pub(super) fn panic_on_poll(&self) {
        self.panics.store(true, Ordering::SeqCst);
    }

    /// Answers polls from a replica with this head, or from the log itself.
    pub(super) fn poll_replica(&self, replica: Option<Head>) {
        *self.replica.write().unwrap() = replica;
    }

    /// Makes a call on tables fail, or work again.
    pub(super) fn fail_tables(&self, call: &'static str, how: Option<TableFailure>) {
        let mut faults = self.table_faults.lock().unwrap();
        match how {
            Some(how) => drop(faults.insert(call, how)),
            None => drop(faults.remove(call)),
        }
    }

    /// Returns these operations to the next caller, as if they had been read a while ago.
    pub(super) fn return_operations_once(&self, operations: Vec<Operation>) {
        *self.operations_once.lock().unwrap() = Some(operations);
    }

    fn tables(&self, call: &'static str) -> Result<MemoryStore, StoreError> {
        let fault = self.table_faults.lock().unwrap().get(call).copied();
        fault.map_or_else(|| Ok(self.log()), |fault| Err(fault()))
    }

    fn log(&self) -> MemoryStore {
        self.store.read().unwrap().clone()
    }
}

#[async_trait]
impl LogStore for FaultyStore {
    async fn head(&self) -> Result<Head, StoreError> {
        self.log().head().await
    }

    async fn read(&self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        if limit > 1 {
            self.pages.lock().unwrap().push(after);
            while self.holds_pages.load(Ordering::SeqCst) {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        }
        let mut events = self.log().read(after, limit).await?;
        self.events_read.fetch_add(events.len(), Ordering::SeqCst);
        if let Some(offset) = self.tampered {
            tamper(&mut events, offset);
        }
        Ok(events)
    }

    async fn append(&self) -> Result<Box<dyn Append>, StoreError> {
        let append = self.log().append().await?;
        Ok(match self.tampered {
            Some(offset) => Box::new(TamperedAppend { append, offset }),
            None => append,
        })
    }

    async fn idempotency_record(
        &self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        self.log().idempotency_record(key).await
    }

    async fn delete_idempotency_records_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        self.log().delete_idempotency_records_before(time).await
    }
}

#[async_trait]
impl SecretStore for FaultyStore {
    async fn installation_secrets(&self) -> Result<InstallationSecrets, StoreError> {
        self.log().installation_secrets().await
    }

    async fn user_key(&self, user: UserId) -> Result<Option<UserKey>, StoreError> {
        self.log().user_key(user).await
    }

    async fn password(&self, user: UserId) -> Result<Option<PasswordHash>, StoreError> {
        self.log().password(user).await
    }

    async fn credential(&self, hash: &SecretHash) -> Result<Option<CredentialRow>, StoreError> {
        self.lookups.fetch_add(1, Ordering::SeqCst);
        self.log().credential(hash).await
    }

    async fn credentials_of(
        &self,
        user: UserId,
        kind: CredentialKind,
    ) -> Result<Vec<CredentialRow>, StoreError> {
        self.log().credentials_of(user, kind).await
    }

    async fn write_secrets(&self, writes: &[SecretWrite]) -> Result<(), StoreError> {
        self.log().write_secrets(writes).await
    }

    async fn delete_credentials_expired_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        self.log().delete_credentials_expired_before(time).await
    }

    async fn record(&self, kind: RecordKind, id: Uuid) -> Result<Option<Record>, StoreError> {
        self.log().record(kind, id).await
    }

    async fn records(&self, query: RecordQuery) -> Result<Vec<Record>, StoreError> {
        self.log().records(query).await
    }

    async fn delete_records_expired_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        self.log().delete_records_expired_before(time).await
    }
}

#[async_trait]
impl ServerStore for FaultyStore {
    async fn poll(&self) -> Result<StoreStatus, StoreError> {
        if self.hangs.load(Ordering::SeqCst) {
            std::future::pending::<()>().await;
        }
        assert!(!self.panics.load(Ordering::SeqCst), "a test requested this");
        let replica = *self.replica.read().unwrap();
        let head = self.head().await?;
        Ok(StoreStatus { head: replica.unwrap_or(head), now: self.clock.as_ref().map(|clock| clock.now()) })
    }

    async fn renew_lease(
        &self,
        lease: &Lease,
        now: Timestamp,
        length: Duration,
    ) -> Result<Vec<Lease>, StoreError> {
        self.log().renew_lease(lease, now, length).await
    }

    async fn end_lease(&self, server: Uuid) -> Result<(), StoreError> {
        self.log().end_lease(server).await
    }

    async fn active_servers(&self, now: Timestamp) -> Result<Vec<Lease>, StoreError> {
        self.log().active_servers(now).await
    }

    async fn head_notifications(&self) -> Result<Box<dyn HeadNotifications>, StoreError> {
        let Some(rounds) = &self.failing_rounds else { return Ok(Box::new(SilentConnection)) };
        let left = rounds.fetch_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1));
        match left {
            Err(_) => self.log().head_notifications().await,
            Ok(left) if left % 2 == 0 => Ok(Box::new(BrokenConnection)),
            Ok(_) => Err(StoreError::Unavailable { what: "listening", source: None }),
        }
    }

    async fn acquire_leadership(&self, task: Task) -> Result<Option<Box<dyn Leadership>>, StoreError> {
        if self.all_lead {
            Ok(Some(Box::new(SharedLeadership)))
        } else {
            self.log().acquire_leadership(task).await
        }
    }
}

/// A leadership that every server has.
struct SharedLeadership;

#[async_trait]
impl Leadership for SharedLeadership {
    async fn is_held(&mut self) -> bool {
        true
    }
}

struct SilentConnection;

#[async_trait]
impl HeadNotifications for SilentConnection {
    async fn next(&mut self) -> Result<(), StoreError> {
        std::future::pending().await
    }
}

struct BrokenConnection;

#[async_trait]
impl HeadNotifications for BrokenConnection {
    async fn next(&mut self) -> Result<(), StoreError> {
        Err(StoreError::Unavailable { what: "listening", source: None })
    }
}

#[async_trait]
impl SecretExport for FaultyStore {}

#[async_trait]
impl TableStore for FaultyStore {
    async fn generations(&self) -> Result<Vec<Generation>, StoreError> {
        self.log().generations().await
    }

    async fn create_generation(&self, spec: &'static Spec, now: Timestamp) -> Result<u32, StoreError> {
        self.log().create_generation(spec, now).await
    }

    async fn change_rows(
        &self,
        target: GenerationRef,
        from: Checkpoint,
        to: Checkpoint,
        changes: &Changes,
    ) -> Result<(), StoreError> {
        self.log().change_rows(target, from, to, changes).await
    }

    async fn set_fault(&self, target: GenerationRef, fault: Option<TableFault>) -> Result<(), StoreError> {
        self.tables("set_fault")?.set_fault(target, fault).await
    }

    async fn index_generation(&self, target: GenerationRef) -> Result<(), StoreError> {
        self.tables("index_generation")?.index_generation(target).await
    }

    async fn activate_generation(
        &self,
        target: GenerationRef,
        instead_of: Option<u32>,
    ) -> Result<(), StoreError> {
        self.tables("activate_generation")?.activate_generation(target, instead_of).await
    }

    async fn drop_generation(&self, projection: &str, number: u32) -> Result<(), StoreError> {
        self.tables("drop_generation")?.drop_generation(projection, number).await
    }

    async fn retire_generation(&self, projection: &str, number: u32) -> Result<(), StoreError> {
        self.log().retire_generation(projection, number).await
    }

    async fn digest_rows(
        &self,
        targets: &[GenerationRef],
    ) -> Result<Vec<(Checkpoint, RowsDigest)>, StoreError> {
        self.log().digest_rows(targets).await
    }

    async fn list_rows(&self, query: &Query) -> Result<Option<RowPage>, StoreError> {
        self.log().list_rows(query).await
    }

    async fn begin_operation(&self, operation: &Operation, running: &[Uuid]) -> Result<bool, StoreError> {
        self.log().begin_operation(operation, running).await
    }

    async fn put_operation(&self, operation: &Operation) -> Result<(), StoreError> {
        self.log().put_operation(operation).await
    }

    async fn change_operation_state(
        &self,
        id: Uuid,
        from: OperationState,
        to: OperationState,
        now: Timestamp,
    ) -> Result<bool, StoreError> {
        self.log().change_operation_state(id, from, to, now).await
    }

    async fn operations(&self) -> Result<Vec<Operation>, StoreError> {
        if let Some(operations) = self.operations_once.lock().unwrap().take() {
            return Ok(operations);
        }
        self.log().operations().await
    }
}

#[async_trait]
impl SnapshotStore for FaultyStore {
    async fn save(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        self.log().save(snapshot).await
    }

    async fn save_earlier(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        self.log().save_earlier(snapshot).await
    }

    async fn latest(&self, filter: &SnapshotFilter) -> Result<SnapshotSearch, StoreError> {
        if self.snapshots { self.log().latest(filter).await } else { Ok(SnapshotSearch::default()) }
    }
}
