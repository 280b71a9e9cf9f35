//! The route that lists findings.

use super::{
    leavers,
    views::{describe, id_of, kind_of},
};
use charter_api_types::{self as dto, FindingKind};
use charter_control::decision_log::{Finding, FindingsReport, Report, Usage};
use charter_events::{CorePermission, Scope};
use charter_http::views::{decision_coverage::coverage, lists::filters};
use charter_http_core::{
    describe, names_of,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest},
    response::{ApiResponse, ApiResult},
    views::UserNames,
};
use std::sync::Arc;

const DAYS_DEFAULT: u16 = 30;
const DAYS_MAX: u16 = 3_650;
const LOG_READERS_LISTED_MAX: usize = 20;

pub(crate) const DAYS: Parameter = Parameter::number(
    "days",
    1,
    Some(DAYS_MAX as i64),
    "The number of days whose use is examined. The default is 30",
);
pub(crate) const KIND: Parameter =
    Parameter::one_of("kind", names_of!(FindingKind::ALL), "Only findings of this kind");
pub(crate) const ID: Parameter = Parameter::text("id", "Only the finding with this id");
pub(crate) const APPROVERS: Parameter =
    Parameter::text("approvers", "The group that approves, for the fixes that need one: its id or slug");

/// Lists access that is probably not needed as it is, with the requests that would fix it.
///
/// `core.audit.read` is needed platform-wide. Nothing is called unused unless the decision log has all decisions of the
/// last `days`. A fix is an ordinary command, which can be previewed and needs its own permissions.
#[describe(operation_id = "list_findings", tag = "history",
    responses((status = 200, description = "One page of findings", body = dto::FindingList)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::FindingList> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let page = request.page_from_query()?;
    let days = request.params.number(DAYS)?.unwrap_or(DAYS_DEFAULT);
    if !(1..=DAYS_MAX).contains(&days) {
        return Err(Problem::invalid_parameter(DAYS.name, format!("must be 1 to {DAYS_MAX}")));
    }
    let kind = request.params.one_of(KIND)?;
    let id = request.params.text(ID);
    if id.is_some_and(|id| !is_id(id)) {
        return Err(Problem::invalid_parameter(
            ID.name,
            "must be a kind and an id, with a colon between them",
        ));
    }
    let approvers = request.params.text(APPROVERS);
    if let Some(name) = approvers {
        filters::group(&request, "approvers", name)?;
    }
    let control = &request.app.control;
    // Nothing is hidden from a caller who may read the whole log.
    let reader = request.with_historical_policy(control.current());
    let lists_leavers = kind.is_none() && id.is_none() && page.start.key.is_empty();
    let leavers = if lists_leavers { leavers::find(&reader).await? } else { None };
    let examining =
        control.decision_log().findings(request.share, Arc::clone(&reader.policy), reader.now, days);
    let Report { found, coverage: covered } = examining.await?;
    let FindingsReport { mut findings, usage, use_is_known } = found;
    let avoiding_provider = control.accounts().administrators_who_can_avoid_provider(&reader.policy).await;
    findings.all.extend(avoiding_provider.iter().flatten().copied().map(Finding::PasswordWithoutFactor));
    findings.all.sort_unstable();
    let was_looked_for = |kind: &FindingKind| match kind {
        FindingKind::PasswordWithoutFactor => avoiding_provider.is_some(),
        _ => use_is_known || !kind.is_about_use(),
    };
    let fits = |finding: &&Finding| {
        kind.is_none_or(|kind| kind_of(finding).as_str() == kind) && id.is_none_or(|id| id_of(finding) == id)
    };
    let (of_page, next) =
        page.take_page_by_key(after_cursor(&findings.all, &page).iter().filter(fits), |it| sort_key(it));
    let mut items = Vec::new();
    for finding in of_page {
        items.push(describe(&reader, finding, approvers).await.ok_or_else(Problem::internal)?);
    }
    let list = dto::FindingList {
        days,
        use_is_known,
        coverage: coverage(&request, &covered),
        followers: followers(&reader, &usage).await,
        grants_of_unknown_use: findings.grants_of_unknown_use,
        denies_not_examined: findings.denies_not_examined,
        counts: counts(&findings.all, FindingKind::ALL.into_iter().filter(was_looked_for)),
        items,
        leavers,
        next,
    };
    Ok(ApiResponse::ok(reader.policy.version(), list))
}

fn is_id(text: &str) -> bool {
    text.split_once(':').is_some_and(|(kind, id)| {
        FindingKind::ALL.iter().any(|known| known.as_str() == kind) && uuid::Uuid::try_parse(id).is_ok()
    })
}

/// Texts that sort as the findings do.
fn sort_key(finding: &Finding) -> String {
    format!("{:02}{}", kind_of(finding) as u8, finding.about())
}

fn after_cursor<'a>(findings: &'a [Finding], page: &PageRequest) -> &'a [Finding] {
    let first = findings.partition_point(|finding| sort_key(finding) <= page.start.key);
    findings.get(first..).unwrap_or_default()
}

fn counts(findings: &[Finding], looked_for: impl Iterator<Item = FindingKind>) -> Vec<dto::FindingCount> {
    let count_of = |kind| findings.iter().filter(|finding| kind_of(finding) == kind).count() as u64;
    looked_for.map(|kind| dto::FindingCount { kind, count: count_of(kind) }).collect()
}

async fn followers(request: &AuthenticatedRequest, usage: &Usage) -> dto::FollowerReach {
    let listed: Vec<_> = usage.log_readers().iter().copied().take(LOG_READERS_LISTED_MAX).collect();
    let names = UserNames::of(request, listed.clone()).await;
    dto::FollowerReach {
        permissions: usage.follower_permissions(),
        log_readers: listed.into_iter().map(|user| names.user(user)).collect(),
        log_reader_count: usage.log_readers().len() as u64,
    }
}
