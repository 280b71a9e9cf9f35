//! Apps in responses, as far as the caller may see them. They have the names of configuration values, never the values.

use super::problems::{bucket_problem, deploys_disabled};
use crate::{apps::Apps, switch::Switched};
use charter_api_types::{self as dto, AppDifferenceKind as Kind};
use charter_deploy_bucket::{App, AppName, Difference, VersionId};
use charter_events::{CorePermission, Scope, Timestamp};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest, views::object_ref};

/// Returns the use cases of apps, or 409 if the server has no bucket.
pub(crate) fn require_apps(request: &AuthenticatedRequest) -> Result<&Apps, Problem> {
    request.app.feature_state().ok_or_else(deploys_disabled)
}

/// Returns the app that the path names, whether or not it exists.
pub(crate) fn path_name(request: &AuthenticatedRequest) -> Result<AppName, Problem> {
    let text = format!("{}/{}", request.path_param("tenant"), request.path_param("app"));
    text.parse().map_err(|_| Problem::no_such("app", &text))
}

/// Whether an app exists, and the caller has a permission on it.
pub(crate) fn has_permission(request: &AuthenticatedRequest, permission: CorePermission, name: &str) -> bool {
    let without_object = || request.policy.app(name).map(|_| Scope::Global);
    let scope = request.policy.app_object(name).map(Scope::Object).or_else(without_object);
    scope.is_some_and(|scope| request.has_core_permission(permission, scope))
}

/// Returns the app of the path, if the caller has a permission on it. One that they may not see is reported as missing.
pub(crate) fn path_app(request: &AuthenticatedRequest, permission: CorePermission) -> Result<App, Problem> {
    let apps = require_apps(request)?;
    let name = path_name(request)?;
    if has_permission(request, permission, name.as_str()) {
        Ok(apps.app(&name))
    } else if has_permission(request, CorePermission::AppRead, name.as_str()) {
        Err(Problem::forbidden(permission.as_str()))
    } else {
        Err(Problem::no_such("app", name.as_str()))
    }
}

pub(crate) fn summary(request: &AuthenticatedRequest, name: &str) -> dto::AppSummary {
    let policy = &request.policy;
    let last = policy.app(name).and_then(|deploys| deploys.last.as_ref());
    dto::AppSummary {
        name: name.to_owned(),
        object: policy
            .app_object(name)
            .and_then(|id| policy.object(id))
            .map(|object| object_ref(request, &object)),
        version: last.map(|last| last.version.clone()),
        sequence: last.map_or(0, |last| last.sequence),
        switched_at: last.map(|last| last.recorded_at),
    }
}

pub(crate) async fn version(app: &App, id: &VersionId) -> Result<dto::AppVersion, Problem> {
    let manifest = app.manifest(id).await.map_err(bucket_problem)?;
    let values = match app.values(id, &manifest).await {
        // The rules and the nodes' problems are needed most when a version is damaged.
        Err(error @ charter_deploy_bucket::Error::Damaged { .. }) => {
            tracing::warn!(%error, "a version is shown without the names of its values");
            Default::default()
        }
        values => values.map_err(bucket_problem)?,
    };
    let classes = manifest.classes.iter().map(|(name, class)| dto::AppClass {
        name: name.to_string(),
        component: class.component.to_string(),
        access: class.access.to_string(),
        config: values
            .get(name)
            .map(|values| values.names().map(str::to_owned).collect())
            .unwrap_or_default(),
    });
    let previous = manifest.previous.as_ref().map(ToString::to_string);
    Ok(dto::AppVersion { version: id.to_string(), previous, classes: classes.collect() })
}

/// How nodes reach each other is left out.
pub(crate) async fn nodes(app: &App, sequence: u64, now: Timestamp) -> Result<Vec<dto::AppNode>, Problem> {
    let heartbeats =
        app.heartbeats().await.map_err(bucket_problem)?.into_iter().map(|(id, heartbeat, written_at)| {
            let last_seen = Timestamp::from_micros(written_at.timestamp_micros()).unwrap_or(Timestamp::MIN);
            let lease = i64::try_from(heartbeat.lease_milliseconds).unwrap_or(i64::MAX);
            // S3 has times in whole seconds.
            let lease_end = last_seen.plus_seconds(1).saturating_add_micros(lease.saturating_mul(1_000));
            dto::AppNode {
                id: id.to_string(),
                behind: heartbeat.sequence < sequence || heartbeat.problem.is_some(),
                silent: lease_end < now,
                name: heartbeat.name,
                version: heartbeat.version.map(|version| version.to_string()),
                sequence: heartbeat.sequence,
                problem: heartbeat.problem,
                refused_version: heartbeat.refused.map(|version| version.to_string()),
                last_seen,
            }
        });
    let mut nodes: Vec<_> = heartbeats.collect();
    nodes.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(nodes)
}

pub(crate) fn difference(difference: &Difference) -> dto::AppDifference {
    let text = |value: &dyn ToString| Some(value.to_string());
    let (kind, class, name, before, after) = match difference {
        Difference::ClassAdded(class, rule) => (Kind::ClassAdded, class, None, None, text(rule)),
        Difference::ClassRemoved(class, rule) => (Kind::ClassRemoved, class, None, text(rule), None),
        Difference::CodeChanged(class, old, new) => (Kind::CodeChanged, class, None, text(old), text(new)),
        Difference::AccessChanged(class, old, new) => {
            (Kind::AccessChanged, class, None, text(old), text(new))
        }
        Difference::ValueAdded(class, name) => (Kind::ValueAdded, class, text(name), None, None),
        Difference::ValueChanged(class, name) => (Kind::ValueChanged, class, text(name), None, None),
        Difference::ValueRemoved(class, name) => (Kind::ValueRemoved, class, text(name), None, None),
    };
    let class = class.to_string();
    let reopens = difference.reopens();
    let text = difference.to_string();
    dto::AppDifference { kind, class, name, before, after, reopens, text }
}

pub(crate) fn result(name: &AppName, switched: Switched, dry_run: bool) -> dto::DeployResult {
    let warning = |code: &str, text: String| dto::DeployWarning { code: code.to_owned(), text };
    let mut warnings: Vec<_> =
        switched.warnings.iter().map(|it| warning(it.code(), it.to_string())).collect();
    if switched.is_event_due {
        let text = "the version is current, but the log can't be written now: its event follows later";
        warnings.push(warning("not_recorded_yet", text.to_owned()));
    }
    let differences = switched.differences.iter().map(|it| {
        let reopens = if switched.rollback { it.reopens_in_rollback() } else { it.reopens() };
        dto::AppDifference { reopens, ..difference(it) }
    });
    dto::DeployResult {
        app: name.to_string(),
        version: switched.version.to_string(),
        sequence: switched.sequence,
        previous: switched.previous,
        base_sequence: switched.base_sequence,
        changed: switched.changed,
        dry_run,
        differences: differences.collect(),
        warnings,
    }
}
