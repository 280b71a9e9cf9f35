//! Who gains and loses by a command, and whether its caller is locked out: the server's preview of it.

use crate::api::{Api, BATCH_ROUTE, name_of};
use charter_acl::{ACCESS_ROWS_MAX, AccessChange, Error, Lockout, Plan, Warning, WarningKind};
use charter_api_types::{Change, ChangeScope, CurrentUser, ObjectRow, PreviewRequest, PreviewResponse};
use charter_events::{CorePermission, PermissionKey};
use serde_json::Value;
use std::collections::BTreeMap;

/// The most lines of a summary that the server sends at once.
const SUMMARY_LINES_MAX: u32 = 500;
const READ_DECISIONS: &str = CorePermission::DecisionRead.as_str();
const MANAGE_GRANTS: &str = CorePermission::GrantManage.as_str();

pub(crate) struct Effects {
    summary: Vec<String>,
    /// It changes with every request, so it is no part of what has to be the same when a plan is applied.
    refused_requests: Option<String>,
    /// The warnings about users who gain a permission that its application would not honour.
    unserved: Vec<String>,
    access: Vec<AccessChange>,
    lockouts: Vec<Lockout>,
    /// Whether the server listed all changes that the caller may see.
    is_complete: bool,
    /// Whether the caller loses the permission to see the access of others somewhere.
    loses_sight: bool,
}

#[derive(serde::Deserialize)]
struct Preview {
    #[serde(flatten)]
    effects: PreviewResponse,
    #[serde(default)]
    unserved_summary: Vec<String>,
}

async fn preview(
    api: &Api,
    path: &str,
    body: &Value,
    own_permission: Option<&str>,
) -> Result<Preview, Error> {
    let own_key = own_permission.map(str::parse::<PermissionKey>).transpose();
    let request = PreviewRequest {
        map: false,
        method: "POST".to_owned(),
        path: format!("/api/v1{path}"),
        body: Some(body.clone()),
        if_match: None,
        rows: u32::try_from(ACCESS_ROWS_MAX).ok(),
        lines: Some(if own_permission.is_some() { 0 } else { SUMMARY_LINES_MAX }),
        own_permission: own_key
            .map_err(|error| Error::Failed(format!("a permission is invalid: {error}")))?,
        ..PreviewRequest::default()
    };
    api.ask("/commands/preview", &request).await
}

fn path_of(scope: &ChangeScope) -> String {
    match scope {
        ChangeScope::Object { object } => format!("{}:{}", object.object_type, object.external_id),
        ChangeScope::Global | ChangeScope::Everywhere => "the platform".to_owned(),
    }
}

pub(crate) async fn of(api: &Api, path: &str, body: &Value) -> Result<Effects, Error> {
    let effects = without_lockouts(api, path, body).await?;
    Ok(Effects { lockouts: lockouts(api, path, body).await?, ..effects })
}

async fn without_lockouts(api: &Api, path: &str, body: &Value) -> Result<Effects, Error> {
    let caller: CurrentUser = api.get("/user/me", &[]).await?;
    let Preview { effects: mut found, unserved_summary } = preview(api, path, body, None).await?;
    let refused = found.summary.refused_requests.take();
    let mut rows: BTreeMap<_, (Vec<_>, Vec<_>)> = BTreeMap::new();
    let mut loses_sight = false;
    for change in found.changes.iter().filter(|change| !change.does_not_apply) {
        let (gains, loses) = rows.entry((name_of(&change.user), path_of(&change.scope))).or_default();
        let is_lost = change.change == Change::Lost;
        if is_lost { loses } else { gains }.push(change.permission.to_string());
        loses_sight |=
            is_lost && change.user.id == caller.user.id && change.permission.as_str() == READ_DECISIONS;
    }
    let access =
        rows.into_iter().map(|((user, path), (gains, loses))| AccessChange { user, path, gains, loses });
    let summary = api.narrator().describe_summary(&found.summary);
    Ok(Effects {
        summary,
        refused_requests: refused.map(|refused| api.narrator().describe_refused_requests(&refused)),
        unserved: unserved_summary,
        access: access.collect(),
        lockouts: Vec::new(),
        is_complete: found.complete,
        loses_sight,
    })
}

/// Says in a plan why it does not list who gains and loses.
pub(crate) fn not_previewed(mut plan: Plan, cause: &str) -> Plan {
    let message = format!("who gains and loses is not shown: {cause}");
    plan.warnings.push(Warning { kind: WarningKind::Incomplete, path: String::new(), message });
    plan
}

/// Adds to a plan who gains and loses, and every reason for which that list may be incomplete.
pub(crate) async fn add_to(
    api: &Api,
    mut plan: Plan,
    changed: &[&ObjectRow],
    is_for_drift: bool,
) -> Result<Plan, Error> {
    let warning = |message| Warning { kind: WarningKind::Incomplete, path: String::new(), message };
    let found = match is_for_drift {
        // Drift is not applied, so it locks no user out.
        true => without_lockouts(api, BATCH_ROUTE, &plan.steps).await,
        false => of(api, BATCH_ROUTE, &plan.steps).await,
    };
    let found = match found {
        Err(Error::Denied(_)) if is_for_drift => {
            return Ok(not_previewed(plan, "you may not make these changes"));
        }
        Err(Error::Refused(cause)) if is_for_drift => return Ok(not_previewed(plan, &cause)),
        found => found?,
    };
    let is_blind = |object: &&ObjectRow| !object.permissions.iter().any(|key| key == READ_DECISIONS);
    let may_hide = changed.iter().any(|object| object.is_container()) && !api.sees_everything().await?;
    let causes = [
        (!found.is_complete)
            .then(|| "is cut in the member `access` of the JSON: read `summary` there".to_owned()),
        (found.loses_sight || changed.iter().any(is_blind)).then(|| {
            format!(
                "is incomplete: you see other users only where you have `{READ_DECISIONS}` before and after"
            )
        }),
        may_hide.then(|| {
            format!("leaves out objects below a folder where you lack `{READ_DECISIONS}`, if there are any")
        }),
    ];
    let causes = causes.into_iter().flatten();
    plan.warnings.extend(causes.map(|cause| warning(format!("the list of who gains and loses {cause}"))));
    let other = |message| Warning { kind: WarningKind::Other, path: String::new(), message };
    plan.warnings.extend(
        found.refused_requests.into_iter().chain(found.unserved).filter(|_| !is_for_drift).map(other),
    );
    Ok(Plan { summary: found.summary, access: found.access, lockouts: found.lockouts, ..plan })
}

/// Returns where the caller would lose the permission to change grants. It has its own preview, so that a long list of
/// other changes can't hide it.
pub(crate) async fn lockouts(api: &Api, path: &str, body: &Value) -> Result<Vec<Lockout>, Error> {
    let found = preview(api, path, body, Some(MANAGE_GRANTS)).await?.effects;
    let lost = found.changes.iter().filter(|change| change.change == Change::Lost);
    let lockouts: Vec<_> =
        lost.map(|change| Lockout { user: name_of(&change.user), path: path_of(&change.scope) }).collect();

    if lockouts.is_empty() && !found.complete {
        let cause = "this changes too much to tell whether it locks you out: make it in smaller steps";
        return Err(Error::Refused(cause.to_owned()));
    }
    Ok(lockouts)
}

impl Effects {
    /// Describes the first difference to what a plan shows.
    pub(crate) fn difference_to(&self, plan: &Plan) -> Option<String> {
        let unequal = self.access.iter().zip(&plan.access).find(|(now, planned)| now != planned);
        let first =
            unequal.map(|(now, planned)| std::cmp::min_by_key(now, planned, |row| (&row.user, &row.path)));
        let first = first.or(self.access.get(plan.access.len())).or(plan.access.get(self.access.len()));
        if let Some(AccessChange { user, path, .. }) = first {
            return Some(format!("what {user} gains or loses on {path} is no longer what the plan shows"));
        }
        // A plan of an earlier release has no summary.
        if !plan.summary.is_empty() && self.summary != plan.summary {
            return Some("who gains and loses is no longer what the plan shows".to_owned());
        }
        let new = self.lockouts.iter().find(|lockout| !plan.lockouts.contains(lockout))?;
        Some(format!("the plan would now lock {} out of {}", new.user, new.path))
    }
}
