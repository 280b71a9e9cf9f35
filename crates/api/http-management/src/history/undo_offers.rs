//! Marks the entries of the history for which an undo is worth offering. [`ListedCommand::undo_offers`] has the rules.
//! This file gives it the events from the log, and the earlier values from the rows of the history.

use super::audit_entries::Cells;
use charter_api_types::AuditEntry;
use charter_commands::{
    IssueGrant,
    history::{EarlierState, ListedCommand, ListedEvent},
};
use charter_events::{
    Content, CorePermission, GroupId, ObjectId, Offset, RoleId, Scope, StoredEvent, Subject, UserId,
};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_tables::Row;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json};
use std::collections::{BTreeMap, BTreeSet};

/// One read of the log fetches the listed events within this many offsets, and the unlisted events between them.
const EVENTS_PER_READ_MAX: u64 = 64;

/// Sets `undoable` in the entries that were made from these rows. Returns whether any row has an offer.
pub(crate) async fn mark(
    request: &AuthenticatedRequest,
    rows: &[Row],
    entries: &mut [AuditEntry],
) -> Result<bool, Problem> {
    if !request.has_core_permission(CorePermission::AuditRead, Scope::Global) {
        return Ok(false);
    }
    let mut offered: BTreeSet<Offset> = BTreeSet::new();
    for command in listed_commands(request, rows).await? {
        offered.extend(command.undo_offers(&request.policy, &request.caller, request.now));
    }
    for entry in entries {
        entry.undoable = offered.contains(&entry.offset);
    }
    Ok(!offered.is_empty())
}

async fn listed_commands(
    request: &AuthenticatedRequest,
    rows: &[Row],
) -> Result<Vec<ListedCommand>, Problem> {
    let mut unread = earlier_states(rows);
    let mut commands: Vec<ListedCommand> = Vec::new();
    while let Some(read) = next_read(&unread) {
        let page = request.app.control.events(read.after, read.count).await?;
        let unread_before = unread.len();
        for stored in page {
            let offset = stored.offset;
            let Some(earlier) = unread.remove(&offset) else { continue };
            let event = match stored.decode() {
                Ok(event) => event,
                // Offer nothing on this page, because auditors need the history most when the log is damaged.
                Err(error) => {
                    tracing::error!(%offset, %error, "an event of the history can't be decoded");
                    return Ok(Vec::new());
                }
            };
            let listed = ListedEvent { offset, event, earlier };
            match commands.last_mut() {
                Some(command) if offset <= command.last => command.events.push(listed),
                _ => commands.extend(command_of(&stored, listed)),
            }
        }
        // Stop at rows that another server wrote for events which this server does not know yet. They get no offer.
        if unread.len() == unread_before {
            break;
        }
    }
    Ok(commands)
}

struct LogRead {
    after: Offset,
    count: usize,
}

fn next_read(unread: &BTreeMap<Offset, EarlierState>) -> Option<LogRead> {
    let after = unread.keys().next()?.get().checked_sub(1)?;
    let distances = unread.keys().map(|offset| offset.get() - after);
    let count = distances.take_while(|distance| *distance <= EVENTS_PER_READ_MAX).last()?;
    Some(LogRead { after: Offset::new(after)?, count: usize::try_from(count).ok()? })
}

fn command_of(stored: &StoredEvent, listed: ListedEvent) -> Option<ListedCommand> {
    let first = Offset::new(stored.offset.get().checked_sub(u64::from(stored.command_index))?)?;
    let last = first.plus(u64::from(stored.command_size).checked_sub(1)?)?;
    Some(ListedCommand { first, last, events: vec![listed] })
}

fn earlier_states(rows: &[Row]) -> BTreeMap<Offset, EarlierState> {
    rows.iter().map(Cells).filter_map(|cells| Some((cells.offset()?, earlier_state(&cells)))).collect()
}

fn earlier_state(cells: &Cells<'_>) -> EarlierState {
    let old = cells.json("old_value").unwrap_or_default();
    EarlierState {
        grant: earlier_grant(cells, &old),
        slug: member(&old, "slug").or_else(|| member(&cells.json("names")?, "ceiling")),
        folder: cells.id("object_id").map(ObjectId::new),
        had_owner: old.get("owner").is_some_and(Json::is_string),
        had_other_name: old.contains_key("name"),
        is_handover: cells.json("new_value").is_some_and(|new| new.contains_key("handover")),
    }
}

/// Returns `None` for a row that is not about the end of a grant. A row omits the terms that have their default.
fn earlier_grant(cells: &Cells<'_>, old: &Map<String, Json>) -> Option<IssueGrant> {
    Some(IssueGrant {
        effect: member(old, "effect")?,
        subject: match cells.id("user_id") {
            Some(user) => Subject::User(UserId::new(user)),
            None => Subject::Group(GroupId::new(cells.id("group_id")?)),
        },
        content: match cells.id("role_id") {
            Some(role) => Content::Role(RoleId::new(role)),
            None => Content::Keys(member(old, "permissions")?),
        },
        scope: cells.id("object_id").map(ObjectId::new).map_or(Scope::Global, Scope::Object),
        not_before: member(old, "not_before"),
        expires_at: member(old, "expires_at"),
        affects: member(old, "affects").unwrap_or_default(),
        child_types: member(old, "child_types").unwrap_or_default(),
    })
}

fn member<T: DeserializeOwned>(values: &Map<String, Json>, name: &str) -> Option<T> {
    serde_json::from_value(values.get(name)?.clone()).ok()
}
