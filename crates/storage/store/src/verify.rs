//! Checks a stored log: all of it, or its start and its end. Owns the order of the checks. Must not know any database:
//! every store is checked through the same port.

use crate::{
    chain::Verifier,
    error::{Fault, FaultKind, StoreError},
    log::LogStore,
    prefetch::Pages,
};
use charter_events::{Head, Offset, StoredEvent};

/// The progress of a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// The last offset checked.
    pub at: Offset,
    /// The offset of the log's last event.
    pub end: Offset,
}

/// The result of a scan that found no fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScanResult {
    /// The number of events that were checked.
    pub events: u64,
    /// The head of the log, which matches its last event. If a log was truncated or rewritten together with its head,
    /// only a head that was saved elsewhere can reveal it.
    pub head: Head,
}

/// Checks every event after an offset against its predecessor, and the stored head against the last event. If the scan
/// starts within the log, the event at `from` is trusted: its own hash is checked, not its history.
///
/// `progress` is called after each page. The log may grow meanwhile; the new events are checked too.
///
/// # Errors
/// [`StoreError::Damaged`] with the **first** bad offset; otherwise the errors of reading.
pub async fn scan<L: LogStore + ?Sized>(
    log: &L,
    from: Offset,
    progress: impl FnMut(Progress) + Send,
) -> Result<ScanResult, StoreError> {
    scan_each(log, from, progress, |_| ()).await
}

/// As [`scan`], and calls `each` with every valid event, in order.
///
/// # Errors
/// As [`scan`].
pub async fn scan_each<L: LogStore + ?Sized>(
    log: &L,
    from: Offset,
    mut progress: impl FnMut(Progress) + Send,
    mut each: impl FnMut(&StoredEvent) + Send,
) -> Result<ScanResult, StoreError> {
    let mut recorded = log.head().await?;
    let (mut verifier, mut last) = anchor(log, recorded, from).await?;
    let mut events: u64 = 0;
    let mut pages = Pages::new(log, verifier.head().offset, Offset::MAX);
    while let Some(page) = pages.next().await? {
        let Some(newest) = page.last() else { break };
        if newest.offset > recorded.offset {
            // Read after the page: a valid head is never behind the events that were visible before.
            recorded = log.head().await?;
        }
        for event in page {
            if event.offset > recorded.offset && verifier.head().offset.plus(1) == Some(event.offset) {
                return Err(Fault::new(event.offset, FaultKind::BeyondHead).into());
            }
            verifier.next(&event)?;
            each(&event);
            events = events.saturating_add(1);
            last = Some(event);
        }
        progress(Progress { at: verifier.head().offset, end: recorded.offset });
    }
    check_end(&verifier, last.as_ref(), recorded)?;
    Ok(ScanResult { events, head: verifier.head() })
}

/// Checks the first event, the last `tail` events and the stored head. This takes about the same time for any log;
/// [`scan`] checks the events between.
///
/// # Errors
/// As [`scan`].
pub async fn check_ends<L: LogStore + ?Sized>(log: &L, tail: u64) -> Result<Head, StoreError> {
    let head = log.head().await?;
    if head.offset > Offset::ZERO {
        let first = log.read(Offset::ZERO, 1).await?;
        let first = first.first().ok_or(Fault::new(offset(1), FaultKind::Missing))?;
        Verifier::from_start(head.log_id).next(first)?;
    }
    let from = offset(head.offset.get().saturating_sub(tail));
    scan(log, from, |_| ()).await.map(|scanned| scanned.head)
}

async fn anchor<L: LogStore + ?Sized>(
    log: &L,
    recorded: Head,
    from: Offset,
) -> Result<(Verifier, Option<StoredEvent>), StoreError> {
    if from == Offset::ZERO {
        return Ok((Verifier::from_start(recorded.log_id), None));
    }
    let page = log.read(offset(from.get() - 1), 1).await?;
    let Some(event) = page.into_iter().next().filter(|event| event.offset == from) else {
        return Err(Fault::new(from, FaultKind::Missing).into());
    };
    let before = Head {
        log_id: recorded.log_id,
        offset: offset(from.get() - 1),
        hash: event.prev_hash,
        recorded_at: event.recorded_at,
    };
    let mut verifier = Verifier::from_head(before);
    verifier.next(&event)?;
    Ok((verifier, Some(event)))
}

fn check_end(verifier: &Verifier, last: Option<&StoredEvent>, recorded: Head) -> Result<(), StoreError> {
    let reached = verifier.head();
    if reached.offset < recorded.offset {
        return Err(Fault::new(offset(reached.offset.get() + 1), FaultKind::Missing).into());
    }
    // Every commit ends with a complete command, so a log that ends within one was truncated.
    if last.is_some_and(|event| !event.ends_command()) {
        return Err(Fault::new(offset(reached.offset.get().saturating_add(1)), FaultKind::Missing).into());
    }
    if reached.offset == recorded.offset && reached != recorded {
        return Err(Fault::new(reached.offset, FaultKind::HeadMismatch).into());
    }
    Ok(())
}

fn offset(number: u64) -> Offset {
    Offset::new(number).unwrap_or(Offset::MAX)
}
