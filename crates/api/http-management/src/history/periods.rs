//! Lists who had access during a span of time, and what began and ended that access.

use super::{
    audit_commands::commands_at,
    diff::require_still_allowed,
    period_views::{periods_response, users_in_periods},
};
use crate::views::{UserNames, require_in_catalog};
use charter_api_types as dto;
use charter_commands::{Allowance, CHEAP_QUERY_STEPS};
use charter_control::{AsOfError, LoadError};
use charter_events::{CorePermission, Offset, PermissionKey, Scope, Timestamp};
use charter_http::views::past_names::PastNames;
use charter_http_core::{
    codes::error_codes,
    describe,
    parameter::{CURSOR, Parameter},
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::{
    periods::{PageLimits, PeriodError, PeriodQuestion},
    work,
};
use charter_replay_tools::{
    ToolError,
    periods::{KnownLog, PeriodReader, Periods, PeriodsError, ResolvedSpan},
};
use charter_store::{AsOf, StoreError, as_of::head_at, causes};
use std::{collections::BTreeSet, sync::Arc};

error_codes! {
    pub(crate) CODES under "Earlier versions";

    /// The [span](../audit/as-of.md#access-during-a-period) has too many events or periods.
    PERIOD_TOO_LARGE 422 "period_too_large";
}

const ROWS_MAX: usize = 10_000;
const ROWS_DEFAULT: usize = 1_000;
const COMMANDS_MAX: usize = 300;
/// The most events in a span, so that a page is ready before its request times out.
const SPAN_EVENTS_MAX: u64 = 2_000_000;
/// How many events before the span are read, to find what began the periods that were already open.
const EARLIER_EVENTS_MAX: u64 = 100_000;
/// A page may be tried twice, and its names take steps too.
const PAGE_STEPS_MAX: u64 = Allowance::Large.query_steps() / 3;

pub(crate) const FROM: Parameter =
    Parameter::text("from", "The start of the span, as an offset or RFC 3339 time. It is required")
        .required();
pub(crate) const TO: Parameter = Parameter::text(
    "to",
    "The last offset of the span, or the RFC 3339 time before which it ends. The default is now",
);
pub(crate) const USER: Parameter = Parameter::text("user", "Only this user: id, username or external id");
pub(crate) const PERMISSION: Parameter =
    Parameter::text("permission", "Only this permission. Without `user`, it is required");
pub(crate) const OBJECT: Parameter = Parameter::text(
    "object",
    "Only this object, as `<type>:<id or external id>`, or `global`. Without `user`, the default is `global`",
);
pub(crate) const CONTENTS: Parameter =
    Parameter::flag("contents", "Whether access to anything in `object` counts too");
pub(crate) const EVERY_PLACE: Parameter =
    Parameter::flag("every_place", "Whether each object in a folder has its own periods");
pub(crate) const COMMANDS: Parameter = Parameter::flag("commands", "Whether the response has `commands`");
pub(crate) const ROWS: Parameter = Parameter::number(
    "rows",
    1,
    Some(ROWS_MAX as i64),
    "A page ends with the user or object whose periods reach this number. The default is 1,000",
);

/// Lists the periods of access during a span of time.
///
/// With `permission` and `object`, it lists who had access. With `user`, it lists where that user had access, and omits
/// a period in which an object only inherited the access to the scope directly above. Each period names what began and
/// ended it. Causes are searched up to 100,000 events before the span.
///
/// A name means the user or object that had it during the span. If several had it, the request is refused.
///
/// A span has at most 2,000,000 events, and one user or object at most 10,000 periods. Each page reads the whole span,
/// so use few, large pages. All pages are about the log as the first page saw it.
#[describe(operation_id = "periods", tag = "history",
    responses((status = 200, description = "One page of periods", body = dto::AccessPeriods)))]
pub(crate) async fn periods(request: AuthenticatedRequest) -> ApiResult<dto::AccessPeriods> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let asked = Asked::parse(&request)?;
    let page = request.page_from_body(&[], None, request.params.text(CURSOR))?;
    // Folding events counts no steps. Use up the first budget, so that the handler continues on a blocking thread.
    work::count(CHEAP_QUERY_STEPS + 1);

    let control = &request.app.control;
    // If this fails, the answer ends at the version that this server knows, and `to` names that version.
    let _ = control.sync().await;
    let current = control.current();
    let first_page = Bookmark { version: current.head.offset, now: current.now, first: 0 };
    let bookmark =
        if page.start.key.is_empty() { Some(first_page) } else { Bookmark::parse(&page.start.key) };
    let bookmark =
        bookmark.filter(|it| it.version <= current.head.offset).ok_or_else(Problem::invalid_cursor)?;
    let store = control.store();
    let head = head_at(store.as_ref(), bookmark.version).await.map_err(unreadable)?;
    let head = head.ok_or_else(Problem::invalid_cursor)?;
    let log =
        KnownLog { store: store.as_ref(), head, policy: &current.policy, now: bookmark.now, ends_at: None };
    let span = find_span(log, &asked).await?.with_lost_times(&control.lost_times().await?);
    let limits = PageLimits { first: bookmark.first, rows: asked.rows, steps_max: PAGE_STEPS_MAX };
    let mut past =
        PastNames::during(&current.policy, Some(span.states.first.version..=span.states.last.version));
    let question = asked.question(&request, &mut past)?;
    let found = read_page(&request, &question, log, &span, limits).await?;

    let names = UserNames::of(&request, users_in_periods(&found)).await;
    let mut response = periods_response(&span, &found, &|user| names.user(user));
    response.reused_names = past.reused;
    response.next =
        found.page.next.map(|first| page.next_cursor_by_key(&Bookmark { first, ..bookmark }.text()));
    if asked.commands {
        response.commands = commands_at(&request, &newest_commands(&response.items)).await?;
    }
    require_still_allowed(&request).await?;
    Ok(ApiResponse::ok(current.policy.version(), response))
}

fn newest_commands(periods: &[dto::AccessPeriod]) -> Vec<Offset> {
    let ends = periods.iter().flat_map(|period| period.began.iter().chain(&period.ended));
    let offsets: BTreeSet<Offset> =
        ends.filter_map(|cause| Some(cause.command.as_ref()?.first_offset)).collect();
    offsets.into_iter().rev().take(COMMANDS_MAX).collect()
}

/// The parameters of a request.
struct Asked {
    from: AsOf,
    to: Option<AsOf>,
    permission: Option<PermissionKey>,
    contents: bool,
    every_place: bool,
    commands: bool,
    rows: usize,
}

impl Asked {
    fn parse(request: &AuthenticatedRequest) -> Result<Self, Problem> {
        let params = &request.params;
        let from = params.get(FROM)?.ok_or_else(|| Problem::invalid_parameter(FROM.name, "is required"))?;
        let rows = params.number(ROWS)?.unwrap_or(ROWS_DEFAULT);
        if !(1..=ROWS_MAX).contains(&rows) {
            return Err(Problem::invalid_parameter(ROWS.name, format!("must be 1 to {ROWS_MAX}")));
        }
        let permission = params.get::<PermissionKey>(PERMISSION)?;
        if let Some(key) = permission.as_ref().filter(|key| !request.policy.has_had_permission(key)) {
            require_in_catalog(request, key, PERMISSION.name)?;
        }
        let contents = params.is_true(CONTENTS)?;
        Ok(Self {
            from,
            to: params.get(TO)?,
            permission,
            contents,
            every_place: params.is_true(EVERY_PLACE)?,
            commands: params.is_true(COMMANDS)?,
            rows,
        })
    }

    fn question(
        &self,
        request: &AuthenticatedRequest,
        past: &mut PastNames<'_>,
    ) -> Result<PeriodQuestion, Problem> {
        let scope = request.params.text(OBJECT).map(|text| past.scope(text)).transpose();
        let scope = scope.map_err(|error| error.of_parameter(OBJECT))?;
        let question = match (request.params.text(USER), self.permission.clone()) {
            (Some(text), permission) => {
                let user = past.user_in_request(request, text).map_err(|error| error.of_parameter(USER))?;
                PeriodQuestion::what(user, permission, scope, self.contents)
            }
            (None, Some(key)) => PeriodQuestion::who(key, scope.unwrap_or(Scope::Global), self.contents),
            (None, None) => {
                return Err(Problem::invalid_parameter(PERMISSION.name, "is required without `user`"));
            }
        };
        Ok(question.with_every_place(self.every_place))
    }
}

/// What a cursor holds: the log and the time that the first page saw, and where the next page begins.
#[derive(Clone, Copy)]
struct Bookmark {
    version: Offset,
    now: Timestamp,
    first: u32,
}

impl Bookmark {
    fn text(self) -> String {
        format!("{} {} {}", self.version, self.now, self.first)
    }

    fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split(' ');
        let version = Offset::new(parts.next()?.parse().ok()?)?;
        Some(Self { version, now: parts.next()?.parse().ok()?, first: parts.next()?.parse().ok()? })
    }
}

async fn find_span(log: KnownLog<'_>, asked: &Asked) -> Result<ResolvedSpan, Problem> {
    let span = log.span(asked.from, asked.to).await.map_err(|error| match AsOfError::from(error) {
        error @ AsOfError::BeyondHead { requested, .. } => {
            Problem::from(error).with_field(if requested == asked.from { FROM.name } else { TO.name })
        }
        error => Problem::from(error),
    })?;
    let span = span.ok_or_else(|| Problem::invalid_parameter(TO.name, "must not be before `from`"))?;
    if span.states.last.version.get().saturating_sub(span.states.first.version.get()) > SPAN_EVENTS_MAX {
        let detail = format!(
            "the span has more than {SPAN_EVENTS_MAX} events: ask about a shorter time, or use \
             `charter system replay periods`"
        );
        return Err(Problem::new(PERIOD_TOO_LARGE, detail));
    }
    Ok(span)
}

/// If the events before the span make the page too costly, the page is read again without those events.
async fn read_page(
    request: &AuthenticatedRequest,
    question: &PeriodQuestion,
    log: KnownLog<'_>,
    span: &ResolvedSpan,
    limits: PageLimits,
) -> Result<Periods, Problem> {
    let reader = reader_before_span(request, log, span, EARLIER_EVENTS_MAX).await?;
    let page = reader.page(question, limits).await;
    let is_too_large = matches!(page, Err(PeriodsError::Periods(PeriodError::TooLarge)));
    if is_too_large && reader.start_head.offset < span.states.first.version {
        drop(reader);
        return reader_before_span(request, log, span, 0)
            .await?
            .page(question, limits)
            .await
            .map_err(problem);
    }
    page.map_err(problem)
}

async fn reader_before_span<'a>(
    request: &AuthenticatedRequest,
    log: KnownLog<'a>,
    span: &'a ResolvedSpan,
    earlier_events: u64,
) -> Result<PeriodReader<'a>, Problem> {
    let offset =
        Offset::new(span.states.first.version.get().saturating_sub(earlier_events)).unwrap_or_default();
    match request.app.control.as_of_for(request.share, AsOf::Offset(offset)).await {
        Ok(start) => Ok(PeriodReader { log, span, start: (*start.policy).clone(), start_head: start.head }),
        Err(AsOfError::BeforeFirstEvent { .. }) => Ok(PeriodReader::from_first_event(log, span)),
        Err(error) => Err(error.into()),
    }
}

fn problem(error: PeriodsError) -> Problem {
    match error {
        PeriodsError::Periods(PeriodError::TooLarge) => Problem::new(PERIOD_TOO_LARGE, error.to_string()),
        PeriodsError::Log(ToolError::Store(error)) => unreadable(error),
        PeriodsError::Log(_) | PeriodsError::Periods(PeriodError::Fold(_)) => {
            tracing::error!(error = %causes(&error), "periods of access can't be read from the log");
            Problem::internal()
        }
    }
}

fn unreadable(error: StoreError) -> Problem {
    AsOfError::from(Arc::new(LoadError::Store(error))).into()
}
