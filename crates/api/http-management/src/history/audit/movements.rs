//! Joiners, movers and leavers: the events that change an account's status or groups, and what each meant.

use crate::history::{
    audit_entries::Cells,
    audit_rows::{Selection, area_filters},
};
use charter_api_types as dto;
use charter_events::{Timestamp, UserId};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::UserStatus;
use charter_store::Filter;
use charter_tables::{Row, Value};
use std::collections::{BTreeMap, btree_map::Entry};

pub(super) const TYPE_NAME: &str = "movements";
pub(super) const EVENT_TYPES: [&str; 8] = [
    "user.registered",
    "user.reactivated",
    "user.deletion_cancelled",
    "group.member_added",
    "group.member_removed",
    "user.suspended",
    "user.deletion_scheduled",
    "user.erased",
];
const ROWS_AT_ONCE: usize = 1_000;

/// An event that gave an account another status.
struct StatusChange {
    first_of_command: u64,
    at: Timestamp,
    is_active: bool,
    is_invited: bool,
}

/// Says for each entry what it meant for its user.
pub(super) async fn mark(
    request: &AuthenticatedRequest,
    entries: &mut [dto::AuditEntry],
) -> Result<(), Problem> {
    let mut histories: BTreeMap<UserId, Vec<StatusChange>> = BTreeMap::new();
    for entry in entries {
        let Some(user) = entry.user.as_ref().map(|user| user.id) else { continue };
        let history = match histories.entry(user) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(status_changes(request, user).await?),
        };
        entry.movement =
            Some(movement(history, entry.offset.get().saturating_sub(entry.command_index.into())));
    }
    Ok(())
}

/// Judges a whole command, because an offboarding removes a user from their groups before or after it suspends them.
fn movement(history: &[StatusChange], first_of_command: u64) -> dto::Movement {
    let mut was_active = false;
    let mut is_active = false;
    let mut is_invited = false;
    let mut access_ended_at = None;
    for change in history.iter().take_while(|change| change.first_of_command <= first_of_command) {
        if is_active && !change.is_active {
            access_ended_at = Some(change.at);
        }
        is_active = change.is_active;
        is_invited = change.is_invited;
        if change.first_of_command < first_of_command {
            was_active = is_active;
        }
    }
    let is_leaver = !is_active && !is_invited;
    let kind = match (is_leaver, was_active) {
        (true, _) => "leaver",
        (false, true) => "mover",
        (false, false) => "joiner",
    };
    dto::Movement { kind: kind.to_owned(), access_ended_at: access_ended_at.filter(|_| is_leaver) }
}

/// Returns all changes of an account's status, the oldest first.
async fn status_changes(request: &AuthenticatedRequest, user: UserId) -> Result<Vec<StatusChange>, Problem> {
    let selection =
        Selection::of(area_filters("user")).and(Filter::Is("user_id", Value::Uuid(user.as_uuid())));
    let mut changes = Vec::new();
    let mut before = None;
    loop {
        let rows = selection.read(request, before, ROWS_AT_ONCE).await?;
        changes.extend(rows.iter().filter_map(|(_, row)| status_change(row)));
        if rows.len() < ROWS_AT_ONCE {
            changes.reverse();
            return Ok(changes);
        }
        before = rows.last().map(|(offset, _)| *offset);
    }
}

fn status_change(row: &Row) -> Option<StatusChange> {
    let cells = Cells(row);
    let values = cells.json("new_value")?;
    let status = values.get("status")?.as_str()?;
    Some(StatusChange {
        first_of_command: cells.first_of_command()?,
        at: Timestamp::from_micros(cells.int("recorded_at")?)?,
        is_active: status == UserStatus::Active.as_str(),
        is_invited: status == UserStatus::Invited.as_str(),
    })
}
