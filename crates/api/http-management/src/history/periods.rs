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
    Policy,
    periods::{
        InvalidQuestion, PagePosition, PeriodError, PeriodPage, PeriodQuestion, PermissionSelection,
        QuestionParts,
    },
    work,
};
use charter_replay_tools::{
    ToolError,
    periods::{KnownLog, PeriodReader, PeriodsError, Reading, ResolvedSpan, Start},
};
use charter_store::{AsOf, StoreError, as_of::head_at, causes};
use std::{collections::BTreeSet, sync::Arc, time::Instant};

error_codes! {
    pub(crate) CODES under "Earlier versions";

    /// One user has too many [periods](../audit/as-of.md#access-during-a-period), or one change reaches too many
    /// objects.
    PERIOD_TOO_LARGE 422 "period_too_large";
}

const ROWS_MAX: usize = 10_000;
const ROWS_DEFAULT: usize = 1_000;
const COMMANDS_MAX: usize = 300;
/// The names and commands of a page take steps too.
const READING_STEPS_MAX: u64 = Allowance::Large.query_steps() / 2;

pub(crate) const FROM: Parameter =
    Parameter::text("from", "The start of the span, as an offset or RFC 3339 time. It is required")
        .required();
pub(crate) const TO: Parameter = Parameter::text(
    "to",
    "The last offset of the span, or the RFC 3339 time before which it ends. The default is now",
);
pub(crate) const USER: Parameter = Parameter::text("user", "Only this user: id, username or external id");
pub(crate) const PERMISSION: Parameter = Parameter::text(
    "permission",
    "Only this permission, those of a wildcard or of `role:<slug>`, or `privileged`. Without `user`, it is required",
);
pub(crate) const WITH: Parameter =
    Parameter::text("with", "Only the times in which a user had this second permission too");
pub(crate) const ELIGIBLE: Parameter = Parameter::flag(
    "eligible",
    "Whether to list who could escalate to the permission, instead of who had it",
);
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
    "A page ends with the user and object whose periods reach this number. The default is 1,000",
);

/// Lists the periods of access during a span of time.
///
/// With `permission` and `object`, it lists who had access. With `user`, it lists where that user had access, and omits
/// a period in which an object only inherited the access to the scope directly above. Each period names what began and
/// ended it, however long before the span that was.
///
/// `permission=privileged` lists who had a privileged permission platform-wide, and who could escalate to one or
/// approve that. A role stands for the permissions that it had at the end of the span.
///
/// A name means the user or object that had it during the span. If several had it, the request is refused.
///
/// The server reads the log for about five seconds in each request. Until it has reached the end of the span, a page is
/// empty, and has `read_to` and `next`. Ask for the next page at once. All pages are about the log as the first page
/// saw it.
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
    let first_page =
        Bookmark { version: current.head.offset, now: current.now, first: PagePosition::default() };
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
    let mut past =
        PastNames::during(&current.policy, Some(span.states.first.version..=span.states.last.version));
    let parts = asked.parts(&request, &mut past).await?;
    let question = question(&request, &parts, &current.policy, &span).await?;
    let reader = PeriodReader { log, span: &span };
    let ReadPage { periods, read_to } = read_page(&request, reader, &question, bookmark, asked.rows).await?;
    let found = reader.with_origins(periods).await.map_err(problem)?;

    let names = UserNames::of(&request, users_in_periods(&found, &current.policy)).await;
    let mut response = periods_response(&span, &found, &current.policy, &|user| names.user(user));
    response.reused_names = past.reused;
    response.read_to = read_to;
    if parts.names_role() {
        response.role_permissions = question.patterns().iter().map(ToString::to_string).collect();
    }
    let next = found.page.next.map(|first| Bookmark { first, ..bookmark }.text(read_to));
    response.next = next.map(|text| page.next_cursor_by_key(&text));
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
    /// The question without its user and its scope.
    unresolved: QuestionParts,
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
        let permissions = params.get::<PermissionSelection>(PERMISSION)?;
        let with = params.get::<PermissionKey>(WITH)?;
        if let Some(PermissionSelection::Key(key)) = &permissions {
            require_known(request, key, PERMISSION)?;
        }
        if let Some(key) = &with {
            require_known(request, key, WITH)?;
        }
        let unresolved = QuestionParts {
            permissions,
            with,
            contents: params.is_true(CONTENTS)?,
            every_place: params.is_true(EVERY_PLACE)?,
            eligible: params.is_true(ELIGIBLE)?,
            ..QuestionParts::default()
        };
        Ok(Self { from, to: params.get(TO)?, unresolved, commands: params.is_true(COMMANDS)?, rows })
    }

    async fn parts(
        &self,
        request: &AuthenticatedRequest,
        past: &mut PastNames<'_>,
    ) -> Result<QuestionParts, Problem> {
        let scope = request.params.text(OBJECT).map(|text| past.scope(text)).transpose();
        let scope = scope.map_err(|error| error.of_parameter(OBJECT))?;
        let user = match request.params.text(USER) {
            Some(text) => Some(past.user_in_request(request, USER, text).await?),
            None => None,
        };
        Ok(QuestionParts { user, scope, ..self.unresolved.clone() })
    }
}

fn require_known(
    request: &AuthenticatedRequest,
    key: &PermissionKey,
    parameter: Parameter,
) -> Result<(), Problem> {
    if !request.policy.has_had_permission(key) {
        require_in_catalog(request, key, parameter.name)?;
    }
    Ok(())
}

async fn question(
    request: &AuthenticatedRequest,
    parts: &QuestionParts,
    newest: &Policy,
    span: &ResolvedSpan,
) -> Result<PeriodQuestion, Problem> {
    let mut at_end = None;
    if parts.names_role() && span.last_head.offset > Offset::ZERO {
        at_end =
            Some(request.app.control.as_of_for(request.share, AsOf::Offset(span.last_head.offset)).await?);
    }
    let at_end = at_end.as_ref().map_or(newest, |historical| &historical.policy);
    parts.question(newest, at_end).map_err(|error| match &error {
        InvalidQuestion::NoPermission => {
            Problem::invalid_parameter(PERMISSION.name, "is required without `user`")
        }
        InvalidQuestion::UnknownPermission(_) => {
            Problem::invalid_parameter(PERMISSION.name, error.to_string())
        }
        InvalidQuestion::UnknownRole(role) => Problem::no_such("role", role).with_field(PERMISSION.name),
        InvalidQuestion::PrivilegedOnObject => Problem::invalid_parameter(OBJECT.name, error.to_string()),
        InvalidQuestion::SecondPermission => Problem::invalid_parameter(WITH.name, error.to_string()),
    })
}

/// What a cursor holds: the log and the time that the first page saw, and where the next page begins.
#[derive(Clone, Copy)]
struct Bookmark {
    version: Offset,
    now: Timestamp,
    first: PagePosition,
}

impl Bookmark {
    /// The offset only makes each cursor differ from the one before, because some clients take a repeat for a loop.
    fn text(self, read_to: Option<Offset>) -> String {
        let Self { version, now, first } = self;
        format!("{version} {now} {} {} {}", first.number, first.place, read_to.unwrap_or_default())
    }

    /// A cursor of release 0.5.0 has no place.
    fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split(' ');
        let version = Offset::new(parts.next()?.parse().ok()?)?;
        let now = parts.next()?.parse().ok()?;
        let number = parts.next()?.parse().ok()?;
        let place = parts.next().unwrap_or("0").parse().ok()?;
        Some(Self { version, now, first: PagePosition { number, place } })
    }
}

async fn find_span(log: KnownLog<'_>, asked: &Asked) -> Result<ResolvedSpan, Problem> {
    let span = log.span(asked.from, asked.to).await.map_err(|error| match AsOfError::from(error) {
        error @ AsOfError::BeyondHead { requested, .. } => {
            Problem::from(error).with_field(if requested == asked.from { FROM.name } else { TO.name })
        }
        error => Problem::from(error),
    })?;
    span.ok_or_else(|| Problem::invalid_parameter(TO.name, "must not be before `from`"))
}

struct ReadPage {
    periods: PeriodPage,
    /// Present if the reading has paused. The page is empty then.
    read_to: Option<Offset>,
}

/// Continues the reading that the previous page has left, or begins a reading.
async fn read_page(
    request: &AuthenticatedRequest,
    reader: PeriodReader<'_>,
    question: &PeriodQuestion,
    bookmark: Bookmark,
    rows: usize,
) -> Result<ReadPage, Problem> {
    let Bookmark { version, now, first } = bookmark;
    let pause_at = Instant::now() + request.app.config.reading_time_max;
    let paused_work = &request.app.paused_work;
    let key = format!("periods {} {version} {now} {question:?} {:?}", request.user, reader.span.states);
    let reading = match paused_work.take::<Reading>(&key).filter(|reading| reading.serves(first)) {
        Some(reading) => reading,
        None => {
            let start = find_start(request, reader, question).await?;
            reader.begin(question, start, first, READING_STEPS_MAX).map_err(problem)?
        }
    };
    let wants_pause = |_, lacks_steps| lacks_steps || Instant::now() >= pause_at;
    let reading = reader.read_on(reading, wants_pause).await.map_err(problem)?;
    match &reading {
        Reading::Unfinished { read_to, .. } => {
            let read_to = Some(read_to.offset);
            paused_work.keep_unfinished(key, reading)?;
            Ok(ReadPage { periods: PeriodPage { periods: Vec::new(), next: Some(first) }, read_to })
        }
        Reading::Finished(list) => {
            let periods = list.page(first, rows);
            if periods.next.is_some_and(|next| list.has_page(next)) {
                paused_work.keep_finished(key, reading);
            }
            Ok(ReadPage { periods, read_to: None })
        }
    }
}

/// Returns a state in which no period of the answer has begun. If the question's user or object is younger than the
/// log, that saves the events before their creation.
async fn find_start(
    request: &AuthenticatedRequest,
    reader: PeriodReader<'_>,
    question: &PeriodQuestion,
) -> Result<Start, Problem> {
    let first = reader.span.states.first;
    let before_creation = match question.earliest_start(reader.log.policy) {
        Some(created_at) if created_at > first.at => AsOf::Offset(first.version),
        Some(created_at) => AsOf::Time(created_at.saturating_add_micros(-1)),
        None => return Ok(reader.before_first_event()),
    };
    match request.app.control.as_of_for(request.share, before_creation).await {
        // Under a clock that was later corrected, the time of a creation may lead to a later state.
        Ok(state) if state.head.offset <= first.version && question.is_later_than(&state.policy) => {
            Ok(Start { policy: (*state.policy).clone(), head: state.head })
        }
        Err(error @ (AsOfError::Unavailable(_) | AsOfError::Unreadable(_))) => Err(error.into()),
        Ok(_) | Err(_) => Ok(reader.before_first_event()),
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
