//! The audit history by command: one item for each command that has a matching event.

use super::{
    audit::{Search, unknown_spans},
    audit_entries::{Cells, entries},
    audit_rows::{Selection, as_offset, end_in_log, int},
    command_action::action_of,
    undo_offers,
};
use charter_api_types as dto;
use charter_events::{Area, Content, EscalationEvent, FeatureEvent, Offset, StoredEvent, Timestamp};
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::Position;
use charter_store::Filter;
use charter_tables::{Row, Value};
use serde_json::Value as Json;
use std::collections::HashMap;
use uuid::Uuid;

/// The most matching events that are listed for one command.
const MATCHED_MAX: usize = 100;
/// How many matching rows a page reads for each command of its limit.
const ROWS_PER_COMMAND: usize = 4;
/// The most events of one command that are read. A longer command counts as several changes.
const COMMAND_EVENTS_MAX: usize = 5_000;
/// A page ends early once its commands have this many events.
const PAGE_EVENTS_MAX: u64 = 10_000;
/// How many events after a page are searched for undos of its commands.
const UNDO_DISTANCE_MAX: u64 = 100_000;
const UNDOS_MAX: usize = 5_000;

/// One page of a list. Each page shows the newest policy version, which the header `Policy-Version` contains.
#[derive(serde::Serialize, utoipa::ToSchema)]
#[schema(as = List_AuditCommand)]
pub(crate) struct CommandPage {
    /// The times in the requested range whose changes may be lost, and are then not listed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unknown: Vec<dto::UnknownSpan>,
    /// The names in the filters that others have had too. The entries are not about those others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reused_names: Vec<dto::ReusedName>,
    /// The items of this page.
    items: Vec<dto::AuditCommand>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// Lists the commands in the log, newest first.
///
/// The filters and the needed permissions are those of `GET /api/v1/audit`. A command is listed once if any of its
/// events matches, and is described as a whole. A caller who reads only the history of one object learns nothing about
/// the command's other events. A page can be short or empty, and still have a `next`.
#[describe(operation_id = "audit_commands", tag = "history",
    responses((status = 200, description = "One page of commands", body = CommandPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<CommandPage> {
    let page = request.page_from_query()?;
    let search = Search::of(&request).await?;
    let end = end_in_log(&request, page.after().map(Position::get)).await?;
    let rows_max = MATCHED_MAX + page.limit * ROWS_PER_COMMAND;
    let found = search.read(&request, Some(end), rows_max).await?;
    let commands: Vec<&[Row]> =
        found.rows.chunk_by(|a, b| Cells(a).id("command_id") == Cells(b).id("command_id")).collect();

    let mut items: Vec<dto::AuditCommand> = Vec::new();
    let mut continues_before = found.continues_before;
    let mut event_count = 0;
    for matched in commands {
        let newest = matched.first().map(Cells).ok_or_else(Problem::internal)?;
        let first = newest.first_of_command().ok_or_else(Problem::internal)?;
        // Leave a command to the next page if the read ended inside it, unless more rows would not be listed anyway.
        let is_cut =
            found.continues_before.is_some_and(|before| first < before) && matched.len() <= MATCHED_MAX;
        if is_cut || items.len() == page.limit || event_count >= PAGE_EVENTS_MAX {
            continues_before = newest.offset().map(|offset| offset.get() + 1);
            break;
        }
        let command = command_at(&request, as_offset(first), matched, search.readable_object).await?;
        event_count += command.event_count;
        continues_before = continues_before.map(|before| before.min(first));
        items.push(command);
    }
    if search.readable_object.is_none() {
        mark_undone(&request, &mut items).await?;
    }
    let next = continues_before.map(|offset| page.next_cursor(Position::new(offset)));
    let unknown = unknown_spans(&request).await?;
    Ok(ApiResponse::ok(
        request.policy.version(),
        CommandPage { unknown, reused_names: search.reused_names, items, next },
    ))
}

/// Describes the commands that begin at these offsets, without `matched`. The caller must be allowed to read the whole
/// history.
pub(crate) async fn commands_at(
    request: &AuthenticatedRequest,
    first_offsets: &[Offset],
) -> Result<Vec<dto::AuditCommand>, Problem> {
    let Some(newest) = first_offsets.iter().max() else { return Ok(Vec::new()) };
    let request = &request.after_version(*newest).await?;
    let mut commands = Vec::new();
    for first in first_offsets {
        commands.push(command_at(request, *first, &[], None).await?);
    }
    mark_undone(request, &mut commands).await?;
    Ok(commands)
}

/// `matched` has the command's rows that match the filters, newest first.
async fn command_at(
    request: &AuthenticatedRequest,
    first: Offset,
    matched: &[Row],
    readable_object: Option<Uuid>,
) -> Result<dto::AuditCommand, Problem> {
    let complete = readable_object.is_none();
    let size = u64::from(stored_event(request, first).await?.command_size);
    let mut rows = matched.to_vec();
    if (rows.len() as u64) < size {
        let readable =
            Selection::of(Vec::from_iter(readable_object.map(|id| Filter::Is("object_id", Value::Uuid(id)))));
        let read =
            readable.since(first.get()).read(request, Some(first.get() + size), COMMAND_EVENTS_MAX).await?;
        rows = read.into_iter().map(|(_, row)| row).collect();
    }
    let cells: Vec<Cells<'_>> = rows.iter().rev().map(Cells).collect();
    let described = action_of(&cells).ok_or_else(Problem::internal)?;
    let event_count = if complete { size } else { rows.len() as u64 };
    let has_all_rows = event_count == rows.len() as u64;

    let mut shown: Vec<Row> = matched.iter().take(MATCHED_MAX).rev().cloned().collect();
    shown.push(described.main.0.clone());
    let mut shown = entries(request, &shown, complete).await;
    let undoable = undo_offers::mark(request, &rows, &mut shown).await?;
    let mut main = shown.pop().ok_or_else(Problem::internal)?;
    if let Some((name, value)) = term_of_sentence(request, described.main).await?
        && let Some(Json::Object(new)) = &mut main.new
    {
        new.entry(name).or_insert(value);
    }
    let given: Vec<Row> = described.given.iter().take(MATCHED_MAX).map(|row| row.0.clone()).collect();
    let if_in_part = |row: Option<&Cells<'_>>| row.and_then(Cells::offset).filter(|_| !complete);
    Ok(dto::AuditCommand {
        complete,
        first: if_in_part(cells.first()).unwrap_or(first),
        last: if_in_part(cells.last()).unwrap_or(as_offset(first.get() + size - 1)),
        event_count,
        // The newest rows of a long command are enough to recognise these actions.
        action: if has_all_rows
            || matches!(
                described.action,
                dto::AuditAction::Offboarding | dto::AuditAction::Undo | dto::AuditAction::Set
            ) {
            described.action
        } else {
            dto::AuditAction::Several
        },
        changes: if has_all_rows { described.changes as u64 } else { event_count },
        main,
        given: if has_all_rows { entries(request, &given, complete).await } else { Vec::new() },
        more_matched: matched.len() > MATCHED_MAX,
        matched: shown,
        undoable,
        undone_by: None,
    })
}

async fn stored_event(request: &AuthenticatedRequest, offset: Offset) -> Result<StoredEvent, Problem> {
    let mut events = request.app.control.events(as_offset(offset.get().saturating_sub(1)), 1).await?;
    events.pop().ok_or_else(Problem::internal)
}

/// Returns a value that the row has only inside its English summary, and that a translated sentence needs.
async fn term_of_sentence(
    request: &AuthenticatedRequest,
    main: Cells<'_>,
) -> Result<Option<(&'static str, Json)>, Problem> {
    let stored = match main.event_type().split('.').next().zip(main.offset()) {
        Some(("ceiling", _)) => {
            return Ok(main.json("names").and_then(|mut names| Some(("name", names.remove("ceiling")?))));
        }
        Some(("escalation" | "access_request" | "access_review", offset)) => {
            stored_event(request, offset).await?
        }
        _ => return Ok(None),
    };
    Ok(term_of_event(request, &stored))
}

/// An event that can't be decoded has no term, and its entry still has the summary.
fn term_of_event(request: &AuthenticatedRequest, stored: &StoredEvent) -> Option<(&'static str, Json)> {
    let policy = &request.policy;
    let event = stored.decode().ok()?;
    match event.area() {
        Area::Feature(FeatureEvent::AccessReview(event)) => {
            Some(("name", policy.access_review(event.review())?.started.name.as_str().into()))
        }
        Area::Feature(FeatureEvent::AccessRequest(event)) => {
            let name = match &policy.access_request(event.request())?.asked.content {
                Content::Role(role) => policy.role(*role)?.name.to_string(),
                keys @ Content::Keys(_) => policy.content_name(keys),
            };
            Some(("content", name.into()))
        }
        Area::Escalation(EscalationEvent::Requested(e)) => Some(("reason", e.request.reason.as_str().into())),
        Area::Escalation(event @ (EscalationEvent::AlarmRaised(_) | EscalationEvent::Activated(_))) => {
            Some(("reason", policy.escalation(event.escalation()?)?.request.reason.as_str().into()))
        }
        _ => {
            let payload: Json = serde_json::from_slice(&stored.payload).ok()?;
            Some(("reason", payload.get("reason")?.clone()))
        }
    }
}

async fn mark_undone(
    request: &AuthenticatedRequest,
    commands: &mut [dto::AuditCommand],
) -> Result<(), Problem> {
    let Some(oldest) = commands.iter().map(|command| command.first).min() else { return Ok(()) };
    let newest = commands.iter().map(|command| command.last).max().unwrap_or(oldest);
    let undos = Selection::of(vec![
        Filter::Is("command_index", Value::Int(0)),
        Filter::AtLeast("undoes", int(oldest.get())),
    ]);
    let rows =
        undos.since(oldest.get()).read(request, Some(newest.get() + UNDO_DISTANCE_MAX), UNDOS_MAX).await?;
    let by_undone_offset = |row: Cells<'_>| {
        let undo =
            dto::AuditUndo { offset: row.offset()?, at: Timestamp::from_micros(row.int("recorded_at")?)? };
        Some((row.undoes()?.get(), undo))
    };
    let undos: HashMap<u64, dto::AuditUndo> =
        rows.iter().filter_map(|(_, row)| by_undone_offset(Cells(row))).collect();
    for command in commands {
        command.undone_by = undos.get(&command.first.get()).copied();
    }
    Ok(())
}
