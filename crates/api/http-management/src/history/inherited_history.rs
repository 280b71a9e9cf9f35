//! Finds the entries of an object together with the changes elsewhere that reached it. It replays a part of the log,
//! and asks the policy of that time about each event. So nothing that happens later changes the result.

use super::audit_rows::{Found, Selection, as_offset, end_in_log};
use charter_control::AsOfError;
use charter_events::{ObjectId, StoredEvent};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::{Policy, work};
use charter_store::{
    AsOf, Filter,
    chain::{self, Verifier},
};
use charter_tables::{Row, Value};
use std::{
    collections::{BTreeMap, BTreeSet},
    error::Error,
};
use uuid::Uuid;

/// A page replays the log from a multiple of this offset, so that the following pages find the same cached policy.
const PART_EVENTS: u64 = 50_000;
/// A part has at least this many events, unless the object is younger.
const PART_EVENTS_MIN: u64 = 1_000;
const EVENTS_PER_READ: u64 = 2_000;
const ROWS_PER_READ: usize = 200;
/// What replaying one event costs in the budget of work.
const STEPS_OF_EVENT: u64 = 500;

/// Returns the newest rows of a selection that are about the object or reached it, from one part of the log.
pub(super) async fn read(
    request: &AuthenticatedRequest,
    object: Uuid,
    selection: &Selection,
    before: Option<u64>,
    limit: usize,
) -> Result<Found, Problem> {
    let nothing = Found { rows: Vec::new(), continues_before: None };
    let is_own = Filter::Is("object_id", Value::Uuid(object));
    let all_own = Selection::of(vec![is_own.clone()]);
    let creation = all_own.and(Filter::Is("event_type", Value::text("object.created")));
    let Some(created) = newest(request, &creation, None).await? else { return Ok(nothing) };
    let mut end = end_in_log(request, before).await?;
    if request.policy.object(ObjectId::new(object)).is_none() {
        // Nothing reaches a deleted object after its last entry.
        end = end.min(newest(request, &all_own, None).await?.unwrap_or(created) + 1);
    }
    let selection = selection.since(created);
    let Some(last) = newest(request, &selection, Some(end)).await? else { return Ok(nothing) };

    let start = (last.saturating_sub(PART_EVENTS_MIN) / PART_EVENTS * PART_EVENTS).max(created - 1);
    // Count the work first, so that a long replay moves to a blocking thread before it begins.
    work::count((last - start) * STEPS_OF_EVENT);
    let replay = Replay::at(request, ObjectId::new(object), start).await?;
    let first = replay.policy.version().get() + 1;
    let reaching = replay.until(request, last).await?;

    let in_part = selection.since(first);
    let mut rows = rows_at(request, &in_part, &reaching, limit + 1).await?;
    rows.extend(in_part.and(is_own).read(request, Some(last + 1), limit + 1).await?);
    let mut found = Found::first_of(rows.into_iter().rev().collect(), limit);
    if found.continues_before.is_none() && newest(request, &selection, Some(first)).await?.is_some() {
        found.continues_before = Some(first);
    }
    Ok(found)
}

async fn newest(
    request: &AuthenticatedRequest,
    selection: &Selection,
    before: Option<u64>,
) -> Result<Option<u64>, Problem> {
    Ok(selection.read(request, before, 1).await?.first().map(|(offset, _)| *offset))
}

/// Reads the rows of a selection that have one of these offsets, from the newest, until it has `wanted` rows.
async fn rows_at(
    request: &AuthenticatedRequest,
    selection: &Selection,
    offsets: &BTreeSet<u64>,
    wanted: usize,
) -> Result<BTreeMap<u64, Row>, Problem> {
    let mut rows = BTreeMap::new();
    let mut unread = offsets.last();
    while let Some(offset) = unread.filter(|_| rows.len() < wanted) {
        let read = selection.read(request, Some(offset + 1), ROWS_PER_READ).await?;
        unread = read.last().and_then(|(oldest, _)| offsets.range(..*oldest).next_back());
        rows.extend(read.into_iter().filter(|(offset, _)| offsets.contains(offset)));
    }
    Ok(rows)
}

struct Replay {
    object: ObjectId,
    policy: Policy,
    verifier: Verifier,
    reaching: BTreeSet<u64>,
}

impl Replay {
    /// Begins after the last command that was complete at an offset.
    async fn at(request: &AuthenticatedRequest, object: ObjectId, offset: u64) -> Result<Self, Problem> {
        let control = &request.app.control;
        let (policy, head) = match control.as_of_for(request.share, AsOf::Offset(as_offset(offset))).await {
            Ok(past) => (Policy::clone(&past.policy), past.head),
            Err(AsOfError::BeforeFirstEvent { .. }) => (Policy::new(), chain::empty(control.head().log_id)),
            Err(error) => return Err(error.into()),
        };
        Ok(Self { object, policy, verifier: Verifier::between_commands(head), reaching: BTreeSet::new() })
    }

    /// Returns the offsets of the events up to `last` that reached the object.
    async fn until(mut self, request: &AuthenticatedRequest, last: u64) -> Result<BTreeSet<u64>, Problem> {
        while self.policy.version().get() < last {
            let after = self.policy.version();
            let count = (last - after.get()).min(EVENTS_PER_READ) as usize;
            let events = request.app.control.events(after, count).await?;
            self.apply(&events).map_err(|error| {
                tracing::error!(%error, after = %self.policy.version(), "the log can't be replayed");
                Problem::internal()
            })?;
        }
        Ok(self.reaching)
    }

    fn apply(&mut self, events: &[StoredEvent]) -> Result<(), Box<dyn Error>> {
        if events.is_empty() {
            return Err("the next event is missing".into());
        }
        for stored in events {
            self.verifier.next(stored)?;
            let event = stored.decode()?;
            let reached_before = self.policy.is_reached_by(self.object, &event);
            self.policy.apply(&stored.meta(), &event)?;
            if reached_before || self.policy.is_reached_by(self.object, &event) {
                self.reaching.insert(stored.offset.get());
            }
        }
        Ok(())
    }
}
