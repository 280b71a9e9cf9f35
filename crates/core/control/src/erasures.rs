//! Up to which time accounts may be erased. An erasure can't be undone, and a clock that jumped while no server ran
//! looks like downtime. So the servers note the time as it passes, and after a long gap they wait for the operator.
//!
//! The note is a row among the credentials, of no user and with no secret. So it needs no new schema, and earlier
//! builds ignore it. It exists only while an account awaits its deletion.

use crate::control::ControlPlane;
use charter_events::{Offset, Timestamp, UserId};
use charter_policy::{Policy, UserStatus};
use charter_store::{
    CredentialKind, CredentialRef, CredentialRow, SecretHash, SecretWrite, Store, StoreError,
};
use std::sync::PoisonError;
use uuid::Uuid;

/// The longest time without a running server that is taken for downtime.
const GAP_MICROS_MAX: i64 = 24 * 3_600 * 1_000_000;
/// It stands where the hash of a secret would.
const NOTE_KEY: [u8; 32] = *b"the time that a server last saw.";

/// Returns the last time that is known to have passed, or `None` if no account awaits its deletion.
async fn last_seen_time(store: &dyn Store, policy: &Policy) -> Result<Option<Timestamp>, StoreError> {
    let awaiting = policy.users().filter(|user| user.status == UserStatus::AwaitingDeletion);
    let Some(scheduled) = awaiting.map(|user| user.changed_at).min() else { return Ok(None) };
    let before = Offset::new(scheduled.get().saturating_sub(1)).unwrap_or(Offset::ZERO);
    let scheduled_at = store.read(before, 1).await?.first().map_or(Timestamp::MIN, |event| event.recorded_at);
    let note = store.credential(&SecretHash::new(NOTE_KEY)).await?;
    Ok(Some(note.map_or(scheduled_at, |note| note.created_at.max(scheduled_at))))
}

fn is_gap(seen: Timestamp, now: Timestamp) -> bool {
    now > seen.saturating_add_micros(GAP_MICROS_MAX)
}

/// Returns the time at which a gap began, if erasures wait because of it.
///
/// # Errors
/// If the store can't be read.
pub async fn gap_before(
    store: &dyn Store,
    policy: &Policy,
    now: Timestamp,
) -> Result<Option<Timestamp>, StoreError> {
    Ok(last_seen_time(store, policy).await?.filter(|seen| is_gap(*seen, now)))
}

/// Tells an operator why erasures wait.
pub fn describe_gap(since: Timestamp) -> String {
    format!("no server saw the time pass since {since}: erasures wait for `charter system clock confirm`")
}

/// Notes the time unless there is a gap, and returns up to which time accounts may be erased. Only the leader writes.
pub(crate) async fn erasable_until(control: &ControlPlane, is_leader: bool) -> Result<Timestamp, StoreError> {
    // Both the store's clock and the host's have to show that an erasure is due.
    let now = control.now().min(control.config().clock.now());
    if !control.config().clock.is_wall_clock() {
        return Ok(now);
    }
    let store = control.inner.store.as_ref();
    let seen = last_seen_time(store, &control.policy()).await?;
    let gap = seen.filter(|seen| is_gap(*seen, control.now()));
    set_waiting(control, gap);
    match (gap, seen) {
        (Some(since), _) => return Ok(since.min(now)),
        (None, Some(seen)) if is_leader => write_note(store, Some(seen.max(control.now()))).await?,
        (None, None) if is_leader && store.credential(&SecretHash::new(NOTE_KEY)).await?.is_some() => {
            write_note(store, None).await?;
        }
        (None, _) => {}
    }
    Ok(now)
}

/// Notes the time whatever gap there was.
pub(crate) async fn confirm_time(control: &ControlPlane) -> Result<(), StoreError> {
    let is_needed = control.policy().users().any(|user| user.status == UserStatus::AwaitingDeletion);
    write_note(control.inner.store.as_ref(), is_needed.then(|| control.now())).await?;
    set_waiting(control, None);
    Ok(())
}

fn set_waiting(control: &ControlPlane, since: Option<Timestamp>) {
    metrics::gauge!("charter_erasures_waiting").set(f64::from(u8::from(since.is_some())));
    *control.inner.erasures_wait_since.lock().unwrap_or_else(PoisonError::into_inner) = since;
}

async fn write_note(store: &dyn Store, time: Option<Timestamp>) -> Result<(), StoreError> {
    let mut writes = vec![SecretWrite::RemoveCredential(CredentialRef::Hash(SecretHash::new(NOTE_KEY)))];
    if let Some(created_at) = time {
        let row = CredentialRow {
            kind: CredentialKind::Session,
            id: Uuid::max(),
            user: UserId::new(Uuid::max()),
            created_at,
            expires_at: None,
            created_at_version: Offset::ZERO,
            last_used: None,
            origin: None,
            recipient_tag: None,
        };
        writes.push(SecretWrite::PutCredential { hash: SecretHash::new(NOTE_KEY), row });
    }
    store.write_secrets(&writes).await
}
