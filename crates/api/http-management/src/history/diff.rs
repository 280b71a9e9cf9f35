//! Compares the access of users at two versions of the policy.

use crate::views::{self, SummaryPage, SummaryRequest, UserNames, access_summary, require_in_catalog};
use charter_api_types as dto;
use charter_control::HistoricalPolicy;
use charter_events::{CorePermission, PermissionKey, Scope};
use charter_http::views::{
    BeforeAndAfter,
    past_names::{PastNameError, PastNames},
};
use charter_http_core::{
    codes::error_codes,
    describe,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use charter_policy::{AccessControl, DiffBound, DiffFilter, DiffRow};
use charter_store::as_of::{AsOf, InvalidAsOf};
use std::sync::Arc;

error_codes! {
    pub(crate) CODES under "Earlier versions";

    /// The [comparison](../audit/as-of.md#comparing-two-versions) has too many rows.
    DIFF_TOO_LARGE 422 "diff_too_large";
}

/// The most rows of a comparison.
pub(crate) const DIFF_ROWS_MAX: usize = 10_000;
/// The most rows of a comparison if the request does not set a limit.
const DIFF_ROWS_DEFAULT: usize = 1_000;

pub(crate) const FROM: Parameter =
    Parameter::text("from", "The earlier version, as an offset or RFC 3339 time. It is required").required();
pub(crate) const TO: Parameter = Parameter::text(
    "to",
    "The later version, as an offset or RFC 3339 time. The default is the current version",
);
pub(crate) const USER: Parameter =
    Parameter::text("user", "Only permissions of this user: id, username or external id");
pub(crate) const OBJECT: Parameter = Parameter::text(
    "object",
    "Only permissions on this object, as `<type>:<id or external id>`, or `global` for platform-wide ones",
);
pub(crate) const PERMISSION: Parameter = Parameter::text("permission", "Only this permission");
pub(crate) const EVERY_PLACE: Parameter =
    Parameter::flag("every_place", "Whether a change that applies everywhere is listed once for each scope");
pub(crate) const ROWS: Parameter = Parameter::number(
    "rows",
    0,
    Some(DIFF_ROWS_MAX as i64),
    "The most `changes`; with more, the request is refused. The default is 1,000. With 0, there is only the summary",
);
pub(crate) const LINES: Parameter = Parameter::number(
    "lines",
    0,
    Some(views::LINES_MAX as i64),
    "The most lines of the summary. The default is 50",
);
pub(crate) const LINES_FROM: Parameter = Parameter::number(
    "lines_from",
    0,
    Some(views::FIRST_LINE_MAX as i64),
    "The value of the summary's `next` from the previous page",
);
pub(crate) const NAMES: Parameter = Parameter::number(
    "names",
    1,
    Some(views::NAMES_MAX as i64),
    "The most items of each list in a line. The default is 20. `lines` times `names` is at most 10,000",
);

/// Compares the access of users at two versions.
///
/// `summary` says who gained and who lost, at any size. `from` and `to` are offsets or RFC 3339 times; without `to`,
/// the current version is used. `user`, `object` and `permission` limit the comparison. `object` is
/// `<type>:<id or external id>`, or `global` for platform-wide permissions.
///
/// `changes` lists each permission of each user on each object. If there are more than `rows`, the request is refused
/// with 422 `diff_too_large`. With `rows=0`, they are not computed.
///
/// If a user became an administrator for a permission, or is no longer one, this is a single change with the scope
/// `everywhere`. With `every_place=true`, there is one change for each scope instead.
#[describe(operation_id = "diff", tag = "history",
    responses((status = 200, description = "All changes", body = dto::DiffResponse)))]
pub(crate) async fn diff(request: AuthenticatedRequest) -> ApiResult<dto::DiffResponse> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let rows_max = request.params.number::<usize>(ROWS)?.unwrap_or(DIFF_ROWS_DEFAULT);
    if rows_max > DIFF_ROWS_MAX {
        return Err(Problem::invalid_parameter(ROWS.name, format!("must be 0 to {DIFF_ROWS_MAX}")));
    }
    let number = |parameter| request.params.number::<u32>(parameter);
    let page = SummaryPage::new(number(LINES_FROM)?, number(LINES)?, number(NAMES)?)
        .map_err(|invalid| Problem::invalid_parameter(invalid.name, invalid.detail))?;
    let from = historical_policy(&request, FROM).await?;
    let to = historical_policy(&request, TO).await?;
    let from =
        from.ok_or_else(|| Problem::invalid_parameter(FROM.name, "must be an offset or an RFC 3339 time"))?;
    // Policy and head are read together, because other requests append events while the earlier policy is replayed.
    let to = to.unwrap_or_else(|| request.app.control.current());
    let versions = [&from, &to].map(|version| dto::DiffVersion {
        policy_version: version.policy.version(),
        at: version.now,
        hash: version.head.hash,
    });
    let sides = Arc::new(BeforeAndAfter {
        before: request.with_historical_policy(from.clone()),
        after: request.with_historical_policy(to.clone()),
    });
    let newest = request.app.control.policy();
    let compared = [from.policy.version(), to.policy.version()];
    let mut past =
        PastNames::during(&newest, Some(compared[0].min(compared[1])..=compared[0].max(compared[1])));
    let filter = filter(&sides, &request, &mut past).await?;
    let mut changes = Vec::new();
    if rows_max > 0 {
        let control = &request.app.control;
        let before = (from.policy, from.now);
        let found =
            control.diff(request.share, before, (to.policy, to.now), filter.clone(), rows_max).await?;
        if let Some(bound) = found.ended_by {
            return Err(too_large(&request, bound, rows_max));
        }
        changes = to_access_changes(&request, &sides, &found.rows).await;
    }
    let wanted = SummaryRequest { filter, looks_ahead: false, hides_others: false, page };
    let summary = access_summary(&sides, wanted).await?.summary;
    require_still_allowed(&request).await?;
    let [from, to] = versions;
    Ok(ApiResponse::ok(
        request.policy.version(),
        dto::DiffResponse { from, to, summary, changes, reused_names: past.reused },
    ))
}

/// Checks the permission and the credential again. A comparison can take long, and either may have been revoked.
pub(super) async fn require_still_allowed(request: &AuthenticatedRequest) -> Result<(), Problem> {
    let control = &request.app.control;
    let policy = control.policy();
    policy.at(control.now()).require(&request.caller, CorePermission::AuditRead.key(), Scope::Global)?;
    if control.accounts().is_still_valid(&request.authenticated).await {
        Ok(())
    } else {
        Err(Problem::invalid_token())
    }
}

/// Returns the policy at the version or time that a parameter names.
async fn historical_policy(
    request: &AuthenticatedRequest,
    parameter: Parameter,
) -> Result<Option<HistoricalPolicy>, Problem> {
    let name = parameter.name;
    let Some(text) = request.params.text(parameter) else { return Ok(None) };
    let as_of: AsOf =
        text.parse().map_err(|error: InvalidAsOf| Problem::invalid_parameter(name, error.to_string()))?;
    Ok(Some(
        request
            .app
            .control
            .as_of_for(request.share, as_of)
            .await
            .map_err(|error| Problem::from(error).with_field(name))?,
    ))
}

/// Returns the filters of the request. A user or an object must exist in one of the two versions.
async fn filter(
    sides: &BeforeAndAfter,
    request: &AuthenticatedRequest,
    past: &mut PastNames<'_>,
) -> Result<DiffFilter, Problem> {
    let either = [&sides.after.policy, &sides.before.policy];
    let mut user = None;
    if let Some(text) = request.params.text(USER) {
        let named = past.user_in_request(request, USER, text).await?;
        if either.iter().all(|policy| policy.user(named).is_none()) {
            return Err(Problem::no_such("user", text).with_field(USER.name));
        }
        user = Some(named);
    }
    let scope = request.params.text(OBJECT).map(|text| {
        let scope = match past.scope(text) {
            // The usual refusal also says what is wrong with the form of the name.
            Err(PastNameError::Unknown { .. }) => {
                sides.after.scope_ref(text, OBJECT.name, &RequiredPermission::None)?
            }
            found => found.map_err(|error| error.of_parameter(OBJECT))?,
        };
        let exists = scope.object().is_none_or(|id| either.iter().any(|policy| policy.object(id).is_some()));
        exists.then_some(scope).ok_or_else(|| Problem::no_such("object", text).with_field(OBJECT.name))
    });
    let key = request.params.get::<PermissionKey>(PERMISSION)?;
    if let Some(key) = &key {
        require_in_catalog(&sides.after, key, "permission")
            .or_else(|_| require_in_catalog(&sides.before, key, "permission"))?;
    }
    Ok(DiffFilter { user, scope: scope.transpose()?, key, every_place: request.params.is_true(EVERY_PLACE)? })
}

fn too_large(request: &AuthenticatedRequest, bound: DiffBound, rows_max: usize) -> Problem {
    let unused =
        [USER, OBJECT, PERMISSION].map(|filter| (filter.name, request.params.text(filter).is_none()));
    let narrower: Vec<String> =
        unused.iter().filter(|(_, unused)| *unused).map(|(name, _)| format!("`{name}`")).collect();
    let narrow = match narrower.as_slice() {
        [] => "compare versions that are closer together".to_owned(),
        names => {
            format!("limit it with {}, compare versions that are closer together", names.join(", "))
        }
    };
    let what = match bound {
        DiffBound::Rows => format!("there are more than {rows_max} changes"),
        DiffBound::Steps => "there is more to compare than one request allows".to_owned(),
    };
    Problem::invalid_member(
        DIFF_TOO_LARGE,
        "",
        format!("{what}: {narrow}, or set `rows` to 0 for the summary alone"),
    )
}

/// Converts the rows of a comparison, with the names of the users.
pub(crate) async fn to_access_changes(
    request: &AuthenticatedRequest,
    sides: &BeforeAndAfter,
    rows: &[DiffRow],
) -> Vec<dto::AccessChange> {
    let names = UserNames::of(request, rows.iter().map(|row| row.user)).await;
    rows.iter().filter_map(|row| sides.to_dto(row, &names)).collect()
}
