//! What this server remembers of sessions and tokens: their stored rows, and the uses that are not written yet.

use charter_events::{Offset, Timestamp, TokenId};
use charter_policy::Policy;
use charter_store::{CredentialKind, CredentialRow};
use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicI64, Ordering},
    },
};
use uuid::Uuid;

/// The last use of a credential is recorded at most once in this interval.
pub(crate) const USE_RECORDED_MICROS: i64 = 60 * 1_000_000;

/// How many recorded uses may wait to be written. Further ones are dropped.
pub(crate) const PENDING_USES_MAX: usize = 50_000;

/// A credential as the store holds it, with the policy version of this server when it was read.
#[derive(Clone)]
pub(crate) struct CachedCredential {
    pub(crate) row: Arc<CredentialRow>,
    pub(crate) read_at: Offset,
    pub(crate) last_recorded: Arc<AtomicI64>,
}

impl CachedCredential {
    pub(crate) fn new(row: CredentialRow, read_at: Offset) -> Self {
        let last_recorded = row.last_used.map_or(i64::MIN, Timestamp::as_micros);
        Self { row: Arc::new(row), read_at, last_recorded: Arc::new(AtomicI64::new(last_recorded)) }
    }

    /// Whether another server may have changed the row since it was read: the user's sessions ended and one of them was
    /// renewed, or the token got a new secret.
    pub(crate) fn is_outdated(&self, policy: &Policy) -> bool {
        let changed_at = match self.row.kind {
            CredentialKind::Token => {
                policy.token(TokenId::new(self.row.id)).and_then(|token| token.renewed_at)
            }
            _ => policy.user(self.row.user).and_then(|user| user.sessions_ended_at),
        };
        changed_at.is_some_and(|changed| changed > self.read_at)
    }
}

/// Uses of credentials that are not written to the store yet.
#[derive(Default)]
pub(crate) struct LastUses(Mutex<HashMap<Uuid, Timestamp>>);

impl LastUses {
    pub(crate) fn record(&self, cached: &CachedCredential, now: Timestamp) {
        let now_micros = now.as_micros();
        let last_recorded = cached.last_recorded.load(Ordering::Relaxed);
        if now_micros.saturating_sub(last_recorded) < USE_RECORDED_MICROS {
            return;
        }
        cached.last_recorded.store(now_micros, Ordering::Relaxed);
        let mut uses = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if uses.len() < PENDING_USES_MAX {
            uses.insert(cached.row.id, now);
        }
    }

    pub(crate) fn take(&self) -> HashMap<Uuid, Timestamp> {
        std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
