//! The routes that list sign-ins and failures: the caller's own, and everyone's.

use super::running_sessions::began_by;
use charter_api_types as dto;
use charter_control::{SignInEntry, SignInOutcome, SignInProof, SignInQuery};
use charter_events::{CorePermission, Scope, Timestamp, UserId};
use charter_http::views::lists::filters;
use charter_http_core::{
    describe, names_of,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::UserNames,
};
use charter_store::{as_of::LostTime, lost_times, restored};

const DAY_MICROS: i64 = 86_400_000_000;
/// Another server writes a sign-in within this time, so a backup may lack the sign-ins just before it.
const WRITTEN_WITHIN_MICROS: i64 = 15_000_000;

pub(crate) const OUTCOME: Parameter =
    Parameter::one_of("outcome", names_of!(SignInOutcome::ALL), "Only sign-ins that ended like this");
pub(crate) const FROM: Parameter = Parameter::text("from", "Only those from this RFC 3339 time on");
pub(crate) const USER: Parameter =
    Parameter::text("user", "Only those to the account of this user: id, username or external id");

/// Lists sign-ins and failures, newest first.
///
/// `core.audit.read` is needed platform-wide. Those at other servers appear after about ten seconds.
#[describe(operation_id = "sign_ins", tag = "history",
    responses((status = 200, description = "One page of sign-ins", body = dto::SignInList)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::SignInList> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let user = match request.params.text(USER) {
        None => None,
        // A caller who may not know which users exist gets an empty list.
        Some(name) => Some(filters::user(&request, "user", name)?.unwrap_or(UserId::UNKNOWN)),
    };
    let mut list = page_of(&request, user).await?;
    list.dropped = Some(request.app.control.accounts().dropped_sign_ins().await?);
    Ok(ApiResponse::ok(request.policy.version(), list))
}

/// Lists the sign-ins to the caller's account, and the failures, newest first.
#[describe(operation_id = "own_sign_ins", tag = "me",
    responses((status = 200, description = "One page of sign-ins", body = dto::SignInList)))]
pub(crate) async fn list_own(request: AuthenticatedRequest) -> ApiResult<dto::SignInList> {
    request.require_unlimited_token()?;
    Ok(ApiResponse::ok(request.policy.version(), page_of(&request, Some(request.user)).await?))
}

async fn page_of(request: &AuthenticatedRequest, user: Option<UserId>) -> Result<dto::SignInList, Problem> {
    let page = request.page_from_query()?;
    let outcome = request.params.one_of(OUTCOME)?;
    let before = match page.start.key.as_str() {
        "" => None,
        id => Some(id.parse().map_err(|_| Problem::internal())?),
    };
    let query = SignInQuery {
        user,
        outcome: SignInOutcome::ALL.into_iter().find(|known| outcome == Some(known.as_str())),
        from: request.params.get(FROM)?,
        before,
        limit: page.limit,
    };
    let accounts = request.app.control.accounts();
    let found = accounts.sign_ins(query).await?;
    let users: Vec<UserId> = found.entries.iter().filter_map(|entry| entry.user).collect();
    let names = UserNames::of(request, users).await;
    Ok(dto::SignInList {
        items: found.entries.into_iter().map(|entry| view(entry, &names)).collect(),
        next: found.continues_before.map(|id| page.next_cursor_by_key(&id.to_string())),
        kept_days: accounts.sign_in_days(),
        dropped: None,
        unknown: unknown_spans(request, query.from).await?,
    })
}

/// Returns the lost times that reach into the kept days, and into the time that was asked for.
async fn unknown_spans(
    request: &AuthenticatedRequest,
    from: Option<Timestamp>,
) -> Result<Vec<dto::UnknownSpan>, Problem> {
    let control = &request.app.control;
    let store = control.store();
    let span = |lost: LostTime, restore| dto::UnknownSpan {
        from: lost.from,
        to: lost.to,
        restore,
        file_ends: false,
    };
    let mut spans: Vec<_> =
        lost_times::read(store.as_ref()).await?.into_iter().map(|lost| span(lost, None)).collect();
    for &restore in request.policy.restores() {
        let mut lost = restored::lost_records(store.as_ref(), restore).await?;
        lost.from = lost.from.saturating_add_micros(-WRITTEN_WITHIN_MICROS);
        spans.push(span(lost, Some(restore)));
    }
    let kept_since =
        request.now.saturating_add_micros(-i64::from(control.accounts().sign_in_days()) * DAY_MICROS);
    spans.retain(|span| span.to > kept_since && Some(span.to) > from);
    spans.sort_by_key(|span| span.from);
    Ok(spans)
}

fn view(entry: SignInEntry, names: &UserNames) -> dto::SignInEntry {
    dto::SignInEntry {
        proof: entry.proof.map(|proof| match proof {
            SignInProof::Password => dto::SignInProof::Password,
            SignInProof::Code => dto::SignInProof::Code,
            SignInProof::Passkey => dto::SignInProof::Passkey,
        }),
        id: entry.id,
        at: entry.at,
        user: entry.user.map(|user| names.user(user)),
        method: began_by(entry.method),
        outcome: match entry.outcome {
            SignInOutcome::Accepted => dto::SignInOutcome::Accepted,
            SignInOutcome::Refused => dto::SignInOutcome::Refused,
            SignInOutcome::Limited => dto::SignInOutcome::Limited,
            SignInOutcome::Unavailable => dto::SignInOutcome::Unavailable,
        },
        reason: entry.reason,
        address: entry.address,
        user_agent: entry.user_agent,
    }
}
