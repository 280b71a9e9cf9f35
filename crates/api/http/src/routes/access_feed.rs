//! The feed of the changes of access: who may follow it, how long a request waits, and the names in its rows.

use crate::views::unknown_spans::HistoryRange;
use charter_api_types as dto;
use charter_control::{
    Freshness,
    access_feed::{
        CONSUMERS_MAX, FeedCause, FeedChange, FeedCursor, FeedError, FeedPage, FeedQuestion, FeedReader,
        FeedRow, FeedStart,
    },
};
use charter_events::{CorePermission, ObjectType, PermissionKey, Scope, UserId};
use charter_http_core::{
    codes, describe,
    parameter::{self, Parameter},
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
    views::{self, UserNames},
};
use charter_http_server::ShutdownSignal;
use charter_policy::{DiffChange, work};
use charter_store::AsOf;
use std::{collections::HashMap, time::Duration};
use tokio::time::{Instant, sleep_until};

const ROWS_MAX: usize = 1_000;
const WAIT_SECONDS_MAX: u64 = 25;
/// A longer wait is cut to this time, because proxies such as Envoy end a request after 15 seconds by default.
const WAIT_HELD_MAX: Duration = Duration::from_secs(10);
/// A wait ends so long before the request's time limit, which leaves time for the last page.
const TIME_RESERVE: Duration = Duration::from_secs(5);

pub(super) const PERMISSION: Parameter = Parameter::text("permission", "The permission to follow").required();
pub(super) const TYPE: Parameter = Parameter::text("type", "Only objects of this type");
pub(super) const FOLDER: Parameter = Parameter::text(
    "folder",
    "Only the folder with this id or external id, or the container `type:id`, and everything in it. \
     An application's default is its own folder",
);
pub(super) const START: Parameter = Parameter::one_of(
    "start",
    &["state", "now"],
    "Where a request without a cursor begins: with the present state, which is the default, or with the next change",
);
pub(super) const CURSOR: Parameter =
    parameter::CURSOR.described("The cursor of an earlier response for the same permission, type and folder");
pub(super) const WAIT: Parameter = Parameter::number(
    "wait",
    0,
    Some(WAIT_SECONDS_MAX as i64),
    "For how many seconds a request with a cursor waits if nothing has changed. The default is 0, and the server \
     answers after 10 seconds at the latest",
);
pub(super) const LIMIT: Parameter =
    Parameter::number("limit", 1, Some(ROWS_MAX as i64), "The most rows on the page. The default is 1,000");

/// Returns who gained and who lost a permission, in order, with the cause of each change.
///
/// Store the cursor together with the rows, and send it with the next request. It works on every server, and after
/// restarts and upgrades. After 410 `history_replaced`, start again without a cursor.
///
/// The caller needs `core.audit.read` platform-wide. An application follows its own folder with its own token, and
/// learns neither the actors nor the reasons of commands that it did not send.
#[describe(operation_id = "access_changes", tag = "history",
    responses((status = 200, description = "The next changes", body = dto::AccessFeedPage)))]
pub(crate) async fn changes(
    request: AuthenticatedRequest,
    shutdown: ShutdownSignal,
) -> ApiResult<dto::AccessFeedPage> {
    require_consumer(&request)?;
    let rows_max = request.params.number(LIMIT)?.unwrap_or(ROWS_MAX);
    if !(1..=ROWS_MAX).contains(&rows_max) {
        return Err(Problem::invalid_parameter(LIMIT.name, format!("must be 1 to {ROWS_MAX}")));
    }
    let binding = cursor_binding(&request);
    let start = start(&request, &binding)?;
    let deadline = Instant::now() + wait(&request, start)?;
    let question = question(&request, start)?;
    // The reader limits each page itself, and computes on its own threads. A handler that was restarted for its cost
    // would instead occupy a thread for as long as it waits.
    work::remove_limit();

    let control = &request.app.control;
    let followed = question.folder.map_or(Scope::Global, Scope::Object);
    let permission = question.permission.clone();
    let mut reader = FeedReader::open(control, request.share, question, start).await.map_err(problem_of)?;
    let page = wait_for_page(&mut reader, rows_max, deadline, shutdown).await.map_err(problem_of)?;
    let current = authorize_again(&request).await?;
    if page.is_caught_up && page.changes.is_empty() && !reader.has_folder() {
        let name = request.params.text(FOLDER).unwrap_or_default();
        return Err(Problem::no_such("folder", name).with_field(FOLDER.name));
    }
    let staleness = current.staleness();
    let stale = staleness.of_feed(&current.policy, &permission, followed);
    if let Some(stale) = stale.filter(|_| page.is_caught_up && page.changes.is_empty()) {
        return Err(stale.into());
    }
    let names = user_names(&current, &page).await?;
    let end = reader.finish();
    let response = dto::AccessFeedPage {
        reset: matches!(start, FeedStart::State),
        changes: page.changes.into_iter().map(|change| to_change(change, &names, &binding)).collect(),
        cursor: end.to_text(&binding),
        unknown: unknown_spans(&current, start, end).await?,
        caught_up: page.is_caught_up && stale.is_none(),
    };
    Ok(ApiResponse::ok(current.policy.version(), response))
}

async fn unknown_spans(
    request: &AuthenticatedRequest,
    start: FeedStart,
    end: FeedCursor,
) -> Result<Vec<dto::UnknownSpan>, Problem> {
    let FeedStart::Cursor(start) = start else { return Ok(Vec::new()) };
    let passed =
        HistoryRange { from: start.offset.plus(1).map(AsOf::Offset), to: Some(AsOf::Offset(end.offset)) };
    passed.unknown_spans(request, request.app.control.lost_times_at_start()).await
}

fn require_consumer(request: &AuthenticatedRequest) -> Result<(), Problem> {
    match request.integration() {
        Some(_) => request.require(CorePermission::DecisionRead, request.widest_scope()),
        None => request.require(CorePermission::AuditRead, Scope::Global),
    }
}

/// Checks the caller against the newest policy, because the page can have changes from after the request arrived.
async fn authorize_again(request: &AuthenticatedRequest) -> Result<AuthenticatedRequest, Problem> {
    let control = &request.app.control;
    if matches!(control.freshness(), Freshness::TooStale { .. }) {
        return Err(Problem::unavailable());
    }
    control.accounts().require_still_valid(&request.authenticated).await?;
    let current = request.with_policy(control.policy(), control.now());
    require_consumer(&current)?;
    Ok(current)
}

/// Returns the text that ties a cursor to its feed. Stored cursors depend on this text, so it must not change.
fn cursor_binding(request: &AuthenticatedRequest) -> String {
    let application = request.integration().map(|it| it.service.to_string()).unwrap_or_default();
    let parameters =
        [PERMISSION, TYPE, FOLDER].map(|parameter| request.params.text(parameter).unwrap_or_default());
    format!("{}\n{application}", parameters.join("\n"))
}

fn start(request: &AuthenticatedRequest, binding: &str) -> Result<FeedStart, Problem> {
    match (request.params.text(CURSOR), request.params.one_of(START)?) {
        (Some(text), _) => FeedCursor::from_text(text, binding).map(FeedStart::Cursor).ok_or_else(|| {
            let detail =
                "this cursor is damaged, or belongs to another permission, type, folder or application";
            Problem::new(codes::INVALID_CURSOR, detail).with_field(CURSOR.name)
        }),
        (None, Some("now")) => Ok(FeedStart::Now),
        (None, _) => Ok(FeedStart::State),
    }
}

/// A first request does not wait, because a consumer without a cursor would miss changes if it had to ask again.
fn wait(request: &AuthenticatedRequest, start: FeedStart) -> Result<Duration, Problem> {
    let seconds = request.params.number(WAIT)?.unwrap_or(0);
    if seconds > WAIT_SECONDS_MAX {
        return Err(Problem::invalid_parameter(WAIT.name, format!("must be 0 to {WAIT_SECONDS_MAX}")));
    }
    let time_limit = request.app.config.request_timeout;
    let wait_max = time_limit.saturating_sub(TIME_RESERVE).max(time_limit / 2).min(WAIT_HELD_MAX);
    match start {
        FeedStart::Cursor(_) => Ok(Duration::from_secs(seconds).min(wait_max)),
        FeedStart::State | FeedStart::Now => Ok(Duration::ZERO),
    }
}

/// Only a first request must name things that exist. A later request has to deliver the losses of their removal.
fn question(request: &AuthenticatedRequest, start: FeedStart) -> Result<FeedQuestion, Problem> {
    let permission: PermissionKey = request
        .params
        .get(PERMISSION)?
        .ok_or_else(|| Problem::invalid_parameter(PERMISSION.name, "name the permission to follow"))?;
    let object_type: Option<ObjectType> = request.params.get(TYPE)?;
    let application = request.integration().map(|integration| integration.service);
    if let FeedStart::Cursor(cursor) = start {
        return Ok(FeedQuestion { permission, object_type, folder: cursor.folder, application });
    }
    views::require_in_catalog(request, &permission, PERMISSION.name)?;
    if let Some(name) = object_type.as_ref().filter(|name| request.object_type(name.as_str()).is_none()) {
        return Err(Problem::no_such("object type", name.as_str()).with_field(TYPE.name));
    }
    let folder = match request.params.text(FOLDER) {
        None => request.integration().map(|integration| integration.folder),
        Some(name) => {
            let needs = RequiredPermission::Core(CorePermission::AuditRead);
            let found = request.container(name, &needs);
            Some(found.map_err(|_| Problem::no_such("folder", name).with_field(FOLDER.name))?.id)
        }
    };
    Ok(FeedQuestion { permission, object_type, folder, application })
}

/// Returns the first page that has changes, or an empty page at the deadline or when the server stops.
async fn wait_for_page(
    reader: &mut FeedReader,
    rows_max: usize,
    deadline: Instant,
    mut shutdown: ShutdownSignal,
) -> Result<FeedPage, FeedError> {
    let mut ended = std::pin::pin!(async {
        tokio::select! {
            () = sleep_until(deadline) => {}
            () = shutdown.wait() => {}
        }
    });
    loop {
        let page = reader.read(rows_max).await?;
        if !page.changes.is_empty()
            || !page.is_caught_up
            || !reader.has_folder()
            || Instant::now() >= deadline
        {
            return Ok(page);
        }
        tokio::select! {
            biased;
            () = &mut ended => return Ok(page),
            () = reader.wait() => {}
        }
    }
}

fn problem_of(error: FeedError) -> Problem {
    match error {
        FeedError::HistoryReplaced | FeedError::TimeWentBack => {
            Problem::new(codes::HISTORY_REPLACED, error.to_string()).with_field(CURSOR.name)
        }
        FeedError::TooManyConsumers => Problem::overloaded(
            codes::TOO_MANY_CONSUMERS,
            format!(
                "{error}: a server holds {CONSUMERS_MAX} such requests, and about half as many of one caller. Try \
                 again later, or publish the feed to NATS"
            ),
        ),
        FeedError::Behind => Problem::overloaded(codes::UNAVAILABLE, error.to_string()),
        FeedError::State(error) => error.into(),
        FeedError::Busy => Problem::overloaded(codes::OVERLOADED, error.to_string()),
        FeedError::Failed => Problem::internal(),
    }
}

/// The name of each user that the caller may name.
type FeedNames = HashMap<UserId, String>;

/// Fails if names can't be read, because the consumer would keep rows without names for good.
async fn user_names(request: &AuthenticatedRequest, page: &FeedPage) -> Result<FeedNames, Problem> {
    let mut users = Vec::new();
    for change in &page.changes {
        users.extend(change.rows.iter().filter(|row| row.may_name_user).map(|row| row.user));
        if let FeedCause::Command { actor, .. } = change.cause {
            users.extend(actor);
        }
    }
    users.sort_unstable();
    users.dedup();
    request.app.control.accounts().load_profiles(&users).await?;
    let names = UserNames::of(request, users.iter().copied()).await;
    Ok(users.into_iter().filter_map(|user| Some((user, name_of(request, &names, user)?))).collect())
}

/// An application gets only external ids, and none that also names one of its own users. A person's username may be
/// the key of such a user, who would then get that person's rows.
fn name_of(request: &AuthenticatedRequest, names: &UserNames, user: UserId) -> Option<String> {
    if request.integration().is_none() {
        return names.user(user).username;
    }
    let key = names.profile(user)?.external_id.as_ref()?.as_str();
    let names_no_other =
        request.is_own_user(user) || request.find_user(key).is_none_or(|found| found == user);
    names_no_other.then(|| key.to_owned())
}

fn to_change(change: FeedChange, names: &FeedNames, binding: &str) -> dto::AccessFeedChange {
    let rows_of = |wanted: DiffChange| {
        change.rows.iter().filter(|row| row.change == wanted).map(|row| to_row(row, names)).collect()
    };
    dto::AccessFeedChange {
        version: change.version,
        at: change.at,
        gained: rows_of(DiffChange::Gained),
        lost: rows_of(DiffChange::Lost),
        cause: to_cause(change.cause, names),
        continues: change.continues,
        cursor: change.cursor.to_text(binding),
    }
}

fn to_row(row: &FeedRow, names: &FeedNames) -> dto::AccessFeedRow {
    let object = row.object.as_ref();
    dto::AccessFeedRow {
        user_id: row.user,
        user: if row.may_name_user { names.get(&row.user).cloned() } else { None },
        object_id: object.map(|object| object.id),
        object_type: object.map(|object| object.object_type.clone()),
        object: object.map(|object| object.key.clone()),
        renamed: row.is_renamed,
    }
}

fn to_cause(cause: FeedCause, names: &FeedNames) -> dto::AccessFeedCause {
    use dto::AccessFeedCauseKind as Kind;
    let only = |kind| dto::AccessFeedCause {
        kind,
        event: None,
        actor_id: None,
        actor: None,
        reason: None,
        began: Vec::new(),
        ended: Vec::new(),
    };
    match cause {
        FeedCause::State => only(Kind::State),
        FeedCause::Outside => only(Kind::Outside),
        FeedCause::Time { began, ended } => dto::AccessFeedCause { began, ended, ..only(Kind::Time) },
        FeedCause::Command { event, actor, reason } => dto::AccessFeedCause {
            event: event.map(str::to_owned),
            actor_id: actor,
            actor: actor.and_then(|user| names.get(&user).cloned()),
            reason,
            ..only(Kind::Command)
        },
    }
}
