//! Several servers on one store in memory: each clone of the store acts as one server's connection.

use super::MemoryStore;
use crate::{
    error::StoreError,
    servers::{HeadNotifications, Leadership, Lease, SERVERS_MAX, ServerStore, Task},
};
use async_trait::async_trait;
use charter_events::{Offset, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::sync::watch;
use uuid::Uuid;

/// Leases, leadership, and notifications of new heads.
#[derive(Debug)]
pub(super) struct Servers {
    leases: Mutex<BTreeMap<Uuid, Lease>>,
    led_tasks: Mutex<BTreeSet<Task>>,
    head_changes: watch::Sender<Offset>,
}

impl Default for Servers {
    fn default() -> Self {
        Self {
            leases: Mutex::default(),
            led_tasks: Mutex::default(),
            head_changes: watch::Sender::new(Offset::ZERO),
        }
    }
}

impl Servers {
    fn leases(&self) -> MutexGuard<'_, BTreeMap<Uuid, Lease>> {
        self.leases.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn led_tasks(&self) -> MutexGuard<'_, BTreeSet<Task>> {
        self.led_tasks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[async_trait]
impl ServerStore for MemoryStore {
    async fn renew_lease(
        &self,
        lease: &Lease,
        now: Timestamp,
        duration: Duration,
    ) -> Result<Vec<Lease>, StoreError> {
        self.state.hooks.check_available()?;
        lease.check()?;
        let micros = i64::try_from(duration.as_micros()).unwrap_or(i64::MAX);
        let renewed = Lease { expires_at: now.saturating_add_micros(micros), ..lease.clone() };
        let mut leases = self.state.servers.leases();
        leases.retain(|_, lease| lease.expires_at > now);
        leases.insert(lease.server, renewed);
        Ok(leases.values().take(SERVERS_MAX).cloned().collect())
    }

    async fn end_lease(&self, server: Uuid) -> Result<(), StoreError> {
        self.state.servers.leases().remove(&server);
        Ok(())
    }

    async fn active_servers(&self, now: Timestamp) -> Result<Vec<Lease>, StoreError> {
        self.state.hooks.check_available()?;
        let leases = self.state.servers.leases();
        Ok(leases.values().filter(|lease| lease.expires_at > now).take(SERVERS_MAX).cloned().collect())
    }

    async fn acquire_leadership(&self, task: Task) -> Result<Option<Box<dyn Leadership>>, StoreError> {
        self.state.hooks.check_available()?;
        let taken = self.state.servers.led_tasks().insert(task);
        Ok(taken.then(|| Box::new(HeldLeadership { store: self.clone(), task }) as _))
    }

    async fn notify_head(&self, head: Offset) {
        self.state.servers.head_changes.send_replace(head);
    }

    async fn head_notifications(&self) -> Result<Box<dyn HeadNotifications>, StoreError> {
        Ok(Box::new(HeadSubscription(self.state.servers.head_changes.subscribe())))
    }
}

struct HeldLeadership {
    store: MemoryStore,
    task: Task,
}

#[async_trait]
impl Leadership for HeldLeadership {
    async fn is_held(&mut self) -> bool {
        self.store.state.hooks.check_available().is_ok()
    }
}

impl Drop for HeldLeadership {
    fn drop(&mut self) {
        self.store.state.servers.led_tasks().remove(&self.task);
    }
}

struct HeadSubscription(watch::Receiver<Offset>);

#[async_trait]
impl HeadNotifications for HeadSubscription {
    async fn next(&mut self) -> Result<(), StoreError> {
        self.0.changed().await.map_err(|_| StoreError::Closed)
    }
}
