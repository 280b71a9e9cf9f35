//! Previews a change: its events, and who would gain or lose access. Nothing is written.

use super::diff::{DIFF_ROWS_MAX, to_access_changes};
use crate::views::{
    LaterStarts, Summarized, SummaryPage, SummaryRequest, access_summary, decode_all, later_gains,
    map::map_of_change, undo_warnings, visible_events,
};
use axum::{
    Extension,
    body::Body as HttpBody,
    extract::Request,
    http::{HeaderName, Method, Uri, header},
    response::{IntoResponse, Response},
};
use charter_api_types as dto;
use charter_control::{Preview, PreviewSlot};
use charter_events::{Area, Effect, Event, Subject};
use charter_http::{
    handler_parts::PreviewRouter,
    views::{
        BeforeAndAfter,
        access::{
            ceiling_warnings, keeper_warnings, leftovers, overruled, reviews, unserved::UnservedSubject,
            warnings,
        },
    },
};
use charter_http_core::{
    body::Body,
    codes,
    cookies::{PAGE_HEADER, SEC_FETCH_SITE},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::{DiffFilter, DiffRow, Policy, work};
use std::sync::Arc;

/// The most access changes in a preview if the request does not set a limit.
const PREVIEW_CHANGES_DEFAULT: usize = 1_000;
/// The most events in a preview.
const PREVIEW_EVENTS_MAX: usize = 1_000;
const STEPS_TO_DECODE_EVENT: u64 = 500;

/// What a command would do, and which of its grants an application would not honour.
#[derive(serde::Serialize, utoipa::ToSchema)]
pub(crate) struct PreviewWithUnserved {
    #[serde(flatten)]
    preview: dto::PreviewResponse,
    /// The subjects of the first 20 new grants that an application does not serve. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    unserved: Vec<UnservedSubject>,
    /// The same for all new grants, in at most six sentences. Absent if every subject is served.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    unserved_summary: Vec<String>,
}

/// Returns what a command would do, without doing it.
///
/// The body describes the request that would send the command. The response has the events that the command would
/// append, and the permissions that users would gain or lose. `X-Reason` is accepted as for the command itself. If the
/// command would be refused, the preview is refused in the same way. A request that is not a command is refused with
/// 422 `not_a_command`.
///
/// `summary` counts all users who would gain or lose, and names those whose access the caller may read. Elsewhere, what
/// the caller may not read is left out and not counted. This applies to grants, memberships and tokens that would end,
/// and to `changes`. In events, `profile` is `[sealed]`. With more than 1,000 events, or more changes than `rows`,
/// `complete` is `false`.
#[describe(operation_id = "preview", tag = "what-if",
    request_body = dto::PreviewRequest,
    responses((status = 200, description = "The effects of the command", body = PreviewWithUnserved)))]
pub(crate) async fn preview(
    request: AuthenticatedRequest,
    commands: Option<Extension<PreviewRouter>>,
    body: Body<dto::PreviewRequest>,
) -> Result<Response, Problem> {
    // Only the outer router has this extension. A preview of a preview is refused earlier.
    let Some(Extension(commands)) = commands else { return Err(Problem::internal()) };
    let rows_max = body.value.rows.map_or(PREVIEW_CHANGES_DEFAULT, |rows| rows as usize);
    if rows_max > DIFF_ROWS_MAX {
        return Err(Problem::invalid_member(
            codes::INVALID_VALUE,
            "rows",
            format!("must be 0 to {DIFF_ROWS_MAX}"),
        ));
    }
    let page = SummaryPage::new(body.value.lines_from, body.value.lines, body.value.names)
        .map_err(|invalid| Problem::invalid_member(codes::INVALID_VALUE, invalid.name, invalid.detail))?;
    let key = body.value.own_permission.clone();
    let filter = DiffFilter { user: key.is_some().then_some(request.user), key, ..DiffFilter::default() };
    let wants_map = body.value.map;
    let slot = PreviewSlot::default();
    let response = commands.call(build_request(&request, body.value, &slot)?).await;
    match slot.get() {
        Some(preview) => {
            let options = PreviewOptions { filter, rows_max, page, wants_map };
            Ok(to_preview_response(&request, preview, options).await?.into_response())
        }
        None if response.status().is_success() => {
            let nothing = dto::PreviewResponse {
                policy_version: request.policy.version(),
                at: request.now,
                created: None,
                events: Vec::new(),
                event_count: 0,
                summary: dto::AccessSummary::default(),
                warnings: Vec::new(),
                changes: Vec::new(),
                complete: true,
                others_hidden: false,
                later: None,
                eligibilities: None,
                map: None,
                reviewers: None,
            };
            Ok(ApiResponse::ok(request.policy.version(), nothing).into_response())
        }
        None => Ok(response),
    }
}

/// Builds the request for the change, with the credentials of the caller. The slot marks it as a preview.
fn build_request(
    request: &AuthenticatedRequest,
    change: dto::PreviewRequest,
    slot: &PreviewSlot,
) -> Result<Request, Problem> {
    let invalid = |field, detail: &str| Problem::invalid_member(codes::INVALID_VALUE, field, detail);
    let method = match Method::from_bytes(change.method.as_bytes()) {
        Ok(method) if [Method::POST, Method::PUT, Method::PATCH, Method::DELETE].contains(&method) => method,
        Ok(_) | Err(_) => return Err(Problem::not_a_command().with_field("method")),
    };
    let path = Uri::builder().path_and_query(change.path.as_str()).build();
    let path = path.ok().filter(|_| change.path.starts_with("/api/"));
    let path =
        path.ok_or_else(|| invalid("path", "must be the path of a command, beginning with `/api/v1`"))?;
    let mut builder = Request::builder().method(method).uri(path).extension(slot.clone());
    const COPIED_HEADERS: [HeaderName; 8] = [
        header::AUTHORIZATION,
        header::COOKIE,
        header::HOST,
        header::ORIGIN,
        SEC_FETCH_SITE,
        PAGE_HEADER,
        HeaderName::from_static("x-request-id"),
        HeaderName::from_static("x-reason"),
    ];
    for name in COPIED_HEADERS {
        if let Some(value) = request.headers.get(&name) {
            builder = builder.header(name, value);
        }
    }
    builder = builder.header(header::IF_MATCH, change.if_match.as_deref().unwrap_or("*"));
    let body = match &change.body {
        None => HttpBody::empty(),
        Some(body) => {
            builder = builder.header(header::CONTENT_TYPE, "application/json");
            HttpBody::from(body.to_string())
        }
    };
    builder.body(body).map_err(|_| invalid("if_match", "must be one `ETag` of this API, in quotes, or `*`"))
}

/// What a request asks to be told about access.
struct PreviewOptions {
    filter: DiffFilter,
    rows_max: usize,
    page: SummaryPage,
    wants_map: bool,
}

/// Converts a preview to the response, as far as the caller may read it.
async fn to_preview_response(
    request: &AuthenticatedRequest,
    preview: &Preview,
    options: PreviewOptions,
) -> ApiResult<PreviewWithUnserved> {
    let sides = Arc::new(BeforeAndAfter {
        before: request.with_previewed_policy(preview, &preview.before),
        after: request.with_previewed_policy(preview, &preview.after),
    });
    work::count(STEPS_TO_DECODE_EVENT * preview.events.len() as u64);
    let all = decode_all(&preview.events)?;
    let events = visible_events(&sides, &preview.events, &all, PREVIEW_EVENTS_MAX)?;
    let others_hidden = would_reveal_members(&sides.before, &all);
    let own_filter = DiffFilter { user: Some(request.user), ..options.filter.clone() };
    // With a second subject, the numbers would tell whether it is in the group.
    let leaves_others_out = others_hidden && options.filter.user.is_none() && !has_one_subject(&sides, &all);
    let filter = if leaves_others_out { own_filter.clone() } else { options.filter.clone() };
    let of_summary =
        SummaryRequest { filter, looks_ahead: true, hides_others: others_hidden, page: options.page };
    let Summarized { mut summary, later_starts, eligibilities } = access_summary(&sides, of_summary).await?;
    summary.exact &= !leaves_others_out;
    summary.complete &= !leaves_others_out;
    let overruling = warn_of_overruled_denies(&sides, &all, &mut summary).await;

    let version = preview.before.version();
    let mut answer = dto::PreviewResponse {
        policy_version: version,
        at: preview.now,
        created: preview.created,
        complete: events.events.len() == events.count,
        events: events.events,
        event_count: events.count as u64,
        summary,
        warnings: Vec::from_iter(overruling),
        changes: Vec::new(),
        others_hidden,
        later: None,
        eligibilities: eligibilities.describe(&sides, &all).await,
        map: None,
        reviewers: None,
    };
    answer.warnings.extend(leftovers::of_items(&preview.items));
    answer.warnings.extend(leftovers::of_transfers(&preview.before, &preview.after, &all));
    answer.warnings.extend(ceiling_warnings::for_preview(&sides.before, &sides.after.policy, &all));
    answer.warnings.extend(warnings::for_preview(&sides.after, &all).await);
    answer.warnings.extend(keeper_warnings::for_preview(&sides, &all).await);
    answer.warnings.extend(undo_warnings::for_preview(request, &all).await?);
    reviews::add_to_preview(&sides.after, &all, &mut answer).await;
    if options.wants_map {
        answer.map = Some(map_of_change(&sides, &all, others_hidden).await?);
    }
    if options.rows_max > 0 {
        let filter = if others_hidden { own_filter } else { options.filter };
        add_rows(&mut answer, &sides, later_starts, filter, options.rows_max).await?;
    }
    let (unserved, unserved_summary) = warnings::unserved_in_preview(&sides.after, &all).await;
    Ok(ApiResponse::ok(version, PreviewWithUnserved { preview: answer, unserved, unserved_summary }))
}

/// A summary that is not complete may have missed a deny, so the new grants are then examined by themselves.
async fn warn_of_overruled_denies(
    sides: &BeforeAndAfter,
    events: &[Event],
    summary: &mut dto::AccessSummary,
) -> Option<String> {
    if !summary.complete && summary.overruled.is_none() {
        let issued = events.iter().filter_map(|event| match event {
            Event::GrantIssued(e) => Some(e.grant),
            _ => None,
        });
        let issued: Vec<_> = issued.collect();
        let Some(denies) = overruled::by_grants(&sides.after, &issued).await else {
            return Some(overruled::NOT_CHECKED.to_owned());
        };
        summary.overruled = overruled::describe(&sides.before, &denies, true).await;
    }
    summary.overruled.as_ref().map(|it| it.warning.clone())
}

/// Adds the single changes, which clients read before there were summaries.
async fn add_rows(
    answer: &mut dto::PreviewResponse,
    sides: &Arc<BeforeAndAfter>,
    later_starts: LaterStarts,
    filter: DiffFilter,
    rows_max: usize,
) -> Result<(), Problem> {
    let request = &sides.before;
    let [before, after] = [&sides.before, &sides.after].map(|side| (Arc::clone(&side.policy), side.now));
    let is_about_caller = filter.user.is_some();
    let reader = Arc::clone(sides);
    let readable = move |row: &DiffRow| reader.may_read(row);
    let found =
        request.app.control.diff_where(request.share, before, after, filter, rows_max, readable).await?;
    answer.complete &= found.ended_by.is_none();
    answer.changes = to_access_changes(request, sides, &found.rows).await;
    if !is_about_caller {
        answer.later = later_gains(sides, later_starts, &found.rows, rows_max).await?;
    }
    Ok(())
}

/// Whether the events only give and take access of one subject.
fn has_one_subject(sides: &BeforeAndAfter, events: &[Event]) -> bool {
    let changes = events.iter().filter(|event| !matches!(event.area(), Area::Feature(_)));
    let mut subjects = changes.map(|event| subject_of(&sides.before.policy, event));
    subjects.next().flatten().is_some_and(|first| subjects.all(|subject| subject == Some(first)))
}

fn subject_of(before: &Policy, event: &Event) -> Option<Subject> {
    match event {
        Event::GrantIssued(e) => Some(e.subject),
        Event::GrantRevoked(e) => before.grant(e.grant).map(|grant| grant.subject),
        Event::EligibilityGiven(e) => Some(e.eligibility.subject),
        Event::EligibilityWithdrawn(e) => before.eligibility(e.eligibility).map(|it| it.subject),
        _ => None,
    }
}

/// An owner can name any group, and a preview leaves no trace. Only the end of an active allow reveals nothing, because
/// the caller can already ask who has that access.
fn would_reveal_members(before: &AuthenticatedRequest, events: &[Event]) -> bool {
    let policy = &before.policy;
    let is_active_allow =
        |id| policy.grant(id).is_some_and(|it| it.effect == Effect::Allow && it.is_active(before.now));
    let names_unread_group = |event: &Event| match event {
        Event::GrantRevoked(e) if is_active_allow(e.grant) => false,
        _ => matches!(subject_of(policy, event), Some(Subject::Group(group)) if !before.reads_group(group)),
    };
    events.iter().any(names_unread_group)
}
