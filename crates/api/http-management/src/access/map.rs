//! The map of access, and the periods of the log that its time slider shows.

use crate::views;
use charter_api_types as dto;
use charter_events::{CorePermission, Offset, Scope, Timestamp};
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

const PERIODS_MAX: i64 = 90;
const MICROS_A_SECOND: i64 = 1_000_000;
const DAY: i64 = 86_400;
/// The lengths of a period in seconds. The shortest one is taken that covers the log.
const PERIOD_SECONDS: [i64; 12] =
    [1, 5, 15, 60, 300, 900, 3_600, 6 * 3_600, DAY, 7 * DAY, 30 * DAY, 365 * DAY];

/// Returns what groups and users have on the platform and on folders.
///
/// It has the scopes on which the caller has `core.decision.read`, and shows them what `who-can` does. `gaps` says what
/// is left out.
#[describe(operation_id = "access_map", tag = "questions",
    request_body(content = dto::MapRequest, example = json!({"depth": 2})),
    responses((status = 200, description = "A part of the map", body = dto::AccessMap)))]
pub(crate) async fn map(
    request: AuthenticatedRequest,
    body: Body<dto::MapRequest>,
) -> ApiResult<dto::AccessMap> {
    Ok(ApiResponse::ok(request.policy.version(), views::map::map(&request, body.value).await?))
}

/// Counts the events of the log by time.
///
/// Around a correction of the clock, events may be counted in a neighbouring period.
#[describe(operation_id = "history_activity", tag = "history",
    responses((status = 200, description = "The events of each period", body = dto::Activity)))]
pub(crate) async fn activity(request: AuthenticatedRequest) -> ApiResult<dto::Activity> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let last_second = request.now.as_micros() / MICROS_A_SECOND;
    let first_second = second_of(&request, 1).await?.min(last_second);
    let fits = |length: &i64| last_second / length - first_second / length < PERIODS_MAX;
    let length = PERIOD_SECONDS.into_iter().find(fits).unwrap_or(last_second.max(1));
    let periods = first_second / length..=last_second / length;
    let to_period = |number: i64| dto::ActivityPeriod {
        until: Timestamp::from_micros((number + 1) * length * MICROS_A_SECOND).unwrap_or(request.now),
        events: 0,
    };
    let mut activity = dto::Activity {
        period_seconds: length.unsigned_abs(),
        periods: periods.clone().map(to_period).collect(),
    };

    // Times rise with offsets, so a range whose ends lie in one period needs no further read.
    let mut ranges = vec![(0..request.policy.version().get(), periods.clone())];
    while let Some((offsets, within)) = ranges.pop() {
        if within.start() == within.end() {
            let index = usize::try_from(within.start() - periods.start()).ok();
            if let Some(period) = index.and_then(|index| activity.periods.get_mut(index)) {
                period.events += offsets.end - offsets.start;
            }
        } else if !offsets.is_empty() {
            let middle = offsets.start.midpoint(offsets.end);
            let number =
                (second_of(&request, middle + 1).await? / length).clamp(*within.start(), *within.end());
            ranges.push((offsets.start..middle, *within.start()..=number));
            ranges.push((middle..middle + 1, number..=number));
            ranges.push((middle + 1..offsets.end, number..=*within.end()));
        }
    }
    Ok(ApiResponse::ok(request.policy.version(), activity))
}

/// Returns when the event at an offset was recorded, in seconds.
async fn second_of(request: &AuthenticatedRequest, offset: u64) -> Result<i64, Problem> {
    let after = Offset::new(offset - 1).ok_or_else(Problem::internal)?;
    let events = request.app.control.events(after, 1).await?;
    Ok(events.first().ok_or_else(Problem::internal)?.recorded_at.as_micros() / MICROS_A_SECOND)
}
