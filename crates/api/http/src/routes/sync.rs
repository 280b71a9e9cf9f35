//! The routes on which `charter application sync` says how current Charter's copy of an application's tables is.

use super::comparisons::hash_at;
use charter_api_types as dto;
use charter_commands::{Code, StartSync};
use charter_control::{
    CommandError, Request,
    sync_reports::{CurrentAt, Lag, SyncRecord, SyncReport},
};
use charter_events::{Hash, ObjectReference, Scope, UserId};
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::{SyncProgress, work};
use std::collections::BTreeMap;

/// Returns what the server knows of the synchronization of the caller's tables.
///
/// Only an integration can call this, as itself and with an unlimited token.
#[describe(operation_id = "sync_state", tag = "integrations",
    responses((status = 200, description = "The state", body = dto::SyncState)))]
pub(crate) async fn state(request: AuthenticatedRequest) -> ApiResult<dto::SyncState> {
    let service = own_service(&request)?;
    let record = request.app.control.sync_reports().record_of(service).await?;
    Ok(ApiResponse::ok(request.policy.version(), to_state(&request, service, record.as_ref())))
}

/// Waits until every ready server has the newest event of this server, and returns that event.
///
/// Only an integration can call this, as itself and with an unlimited token.
#[describe(operation_id = "sync_head", tag = "integrations",
    responses((status = 200, description = "The event", body = dto::SyncHead)))]
pub(crate) async fn head(request: AuthenticatedRequest) -> ApiResult<dto::SyncHead> {
    own_service(&request)?;
    let head = request.app.control.head();
    request.app.control.wait_until_everywhere(head.offset).await?;
    Ok(ApiResponse::ok(head.offset, dto::SyncHead { version: head.offset, hash: head.hash }))
}

/// Reports the counter of the caller's database, and up to which time its commits are in effect.
///
/// Only an integration can call this, as itself and with an unlimited token. A report is no event. The first report
/// after a complete pass starts the maximum age, so the reports have to go on from then.
#[describe(operation_id = "sync_report", tag = "integrations",
    request_body(content = dto::SyncReport, example = json!({"counter": 1})),
    responses((status = 200, description = "The state after the report", body = dto::SyncState)))]
pub(crate) async fn report(
    request: AuthenticatedRequest,
    body: Body<dto::SyncReport>,
) -> ApiResult<dto::SyncState> {
    let service = own_service(&request)?;
    let dto::SyncReport { counter, seen, current } = body.value;
    let control = &request.app.control;
    if !control.sync().await {
        return Err(Problem::unavailable());
    }
    let latest = request.with_policy(control.policy(), control.now());
    let current = current.map(|current| with_ids(&latest, current)).transpose()?;
    work::remove_limit();
    let earlier = control.sync_reports().record_of(service).await?;
    if earlier.as_ref().is_some_and(|earlier| earlier.counter > counter) {
        return Err(Problem::invalid_member(
            Code::Stale,
            "counter",
            "is lower than the counter of an earlier report",
        ));
    }
    let has_lost_events = match seen {
        Some(seen) => hash_at(&request, seen.version).await? != Some(seen.hash),
        None => false,
    };
    let record = control
        .sync_reports()
        .store(service, earlier, SyncReport { counter, has_lost_events, current })
        .await?;
    if record.progress.current_at.is_some() && latest.policy.sync_settings(service).start.is_none() {
        start_max_age(&request, body.hash).await?;
    }
    Ok(ApiResponse::ok(control.version(), to_state(&latest, service, Some(&record))))
}

async fn start_max_age(request: &AuthenticatedRequest, body: Hash) -> Result<(), Problem> {
    let command =
        Request::new(request.caller.clone(), StartSync {}.into(), request.begin_command(body).await?);
    match request.app.control.submit(command).await {
        // An older server would not apply the maximum age. A later report tries again.
        Ok(_) | Err(CommandError::UpgradeInProgress { .. }) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Returns the service of the application that has sent a request as itself.
pub(super) fn own_service(request: &AuthenticatedRequest) -> Result<UserId, Problem> {
    let application = request.policy.integration_served_by(&request.caller);
    let refusal = || AuthenticatedRequest::boundary_problem("only an integration has tables to synchronize");
    let service = application.ok_or_else(refusal)?.service;
    request.require_unlimited_token()?;
    Ok(service)
}

/// Leaves out the users and containers that Charter lacks, because no yes can rest on them.
fn with_ids(request: &AuthenticatedRequest, current: dto::SyncCurrent) -> Result<CurrentAt, Problem> {
    let dto::SyncCurrent { at, pass_from, backlog_since, users, containers } = current;
    if users.len() + containers.len() > dto::SYNC_LAGS_MAX {
        let detail = format!("can name at most {} users and containers", dto::SYNC_LAGS_MAX);
        return Err(Problem::invalid_member(Code::LimitExceeded, "current", detail));
    }
    let accounts = request.app.control.accounts();
    let user = |name: &str| accounts.user_by_external_id_for(&request.policy, &request.caller, name);
    let container = |name: &str| {
        let reference = ObjectReference::parse(name)?;
        let found = request.resolve_object_of(reference.object_type, reference.name);
        found.filter(|id| request.reaches(Scope::Object(*id)))
    };
    Ok(CurrentAt {
        time: at,
        pass_from,
        backlog_since,
        users: lags(users, user),
        containers: lags(containers, container),
    })
}

fn lags<Id>(named: Vec<dto::SyncLag>, find: impl Fn(&str) -> Option<Id>) -> Vec<Lag<Id>> {
    let lag = |it: dto::SyncLag| {
        Some(Lag { id: find(&it.name)?, since: it.since, is_from_earlier_run: it.from_earlier_run })
    };
    named.into_iter().filter_map(lag).collect()
}

fn to_state(request: &AuthenticatedRequest, service: UserId, record: Option<&SyncRecord>) -> dto::SyncState {
    let policy = &request.policy;
    let settings = policy.sync_settings(service);
    let was_restored = |record: &&SyncRecord| policy.restores().last() > Some(&record.progress.version);
    let valid = record.filter(|record| !was_restored(record));
    dto::SyncState {
        now: request.app.control.now(),
        // A restore can lose the record. The database must then still have a counter of this application.
        counter: record.map(|it| it.counter).or(settings.start.map(|_| 0)),
        current_at: valid.and_then(|it| it.progress.current_at),
        backlog_since: valid.and_then(|it| it.backlog_since),
        max_age_seconds: settings.max_age_seconds,
        unconfirmed: policy.unconfirmed_rows(service).count() as u64,
    }
}

/// Returns the reports that a follower learns with the head of the log.
pub(super) fn progress_of_all(request: &AuthenticatedRequest) -> BTreeMap<UserId, dto::SyncProgress> {
    let entry = |(service, progress): (&UserId, &SyncProgress)| {
        let SyncProgress { version, current_at, users, containers } = progress.clone();
        (*service, dto::SyncProgress { version, current_at, users, containers })
    };
    request.app.control.sync_reports().progress().iter().map(entry).collect()
}
