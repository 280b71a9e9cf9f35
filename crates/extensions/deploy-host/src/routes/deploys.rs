//! The routes that change the bucket: deploy, roll back, and collect.

use super::{
    problems::too_many_deploys,
    views::{self, path_app, path_name, require_apps},
};
use crate::{
    apps::Apps,
    codes::{self, Code},
    switch::{Change, SwitchRequest},
};
use axum::extract::Request;
use base64::{Engine, prelude::BASE64_STANDARD};
use charter_api_types::{self as dto, DEPLOY_COMPONENTS_BYTES_MAX};
use charter_control::Permits;
use charter_deploy_bucket::{AppName, CLASSES_MAX, ClassName, Deploy, Error, VALUES_MAX, Values};
use charter_events::{CorePermission, Hash};
use charter_http_core::{
    body::{self, Body},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use std::{collections::BTreeMap, mem::take};

/// A component, a rule and the most values for each class, and the other members.
const BODY_VALUES_MAX: usize = CLASSES_MAX * (VALUES_MAX + 4);

/// Deploys a version of an app. What the request does not name is kept.
///
/// It needs `core.app.deploy` on the app. The first deploy needs `core.app.create` instead, and creates the app's
/// object, which the caller owns. A component has at most 64 MiB, all together 128 MiB, and the body 192 MiB. If
/// another deploy comes first, the response is 409 `conflict`. A deploy runs to its end even if the client disconnects.
#[describe(operation_id = "deploy_app", tag = "apps",
    params(("tenant" = String, Path, description = "The first part of the app's name"),
           ("app" = String, Path, description = "The second part of the app's name")),
    request_body = dto::DeployRequest,
    responses((status = 200, description = "What changed", body = dto::DeployResult)))]
pub(crate) async fn deploy(request: AuthenticatedRequest, unread: Request) -> ApiResult<dto::DeployResult> {
    let (name, mut permit) = admit(&request)?;
    let (bytes, hash) = body::read_upload(unread, |bytes| permit.try_acquire_more(bytes)).await?;
    // The permit goes with the memory, also if the client disconnects meanwhile.
    let decoding = tokio::task::spawn_blocking(move || {
        let mut body: dto::DeployRequest = body::parse_large(&bytes, BODY_VALUES_MAX)?;
        drop(bytes);
        Ok::<_, Problem>((decode(&mut body)?, body, permit))
    });
    let (deploy, body, permit) = decoding.await.map_err(|error| {
        tracing::error!(%error, "the body of a deploy could not be decoded");
        Problem::internal()
    })??;
    let options = SwitchOptions {
        bucket: body.bucket,
        expected_sequence: body.expected_sequence,
        dry_run: body.dry_run,
        hash,
    };
    switch(&request, name, permit, Change::Deploy(deploy), options).await
}

/// Switches an app back to an earlier version, with its rules and its configuration.
///
/// That is `to`, which also works if the current version is damaged, or else the one that the current one replaced.
/// If a class would become more open, the response is 409 `reopens`, unless `allow_reopen` is set.
#[describe(operation_id = "roll_back_app", tag = "apps",
    params(("tenant" = String, Path, description = "The first part of the app's name"),
           ("app" = String, Path, description = "The second part of the app's name")),
    request_body = dto::RollbackRequest,
    responses((status = 200, description = "What changed", body = dto::DeployResult)))]
pub(crate) async fn rollback(
    request: AuthenticatedRequest,
    body: Body<dto::RollbackRequest>,
) -> ApiResult<dto::DeployResult> {
    let dto::RollbackRequest { to, allow_reopen, bucket, expected_sequence, dry_run } = body.value;
    let options = SwitchOptions { bucket, expected_sequence, dry_run, hash: body.hash };
    let (name, permit) = admit(&request)?;
    let to = to.map(|id| id.parse()).transpose();
    let to =
        to.map_err(|error: Error| Problem::invalid_member(codes::INVALID_VALUE, "to", error.to_string()))?;
    switch(&request, name, permit, Change::Rollback { to, allow_reopen }, options).await
}

/// Deletes old versions of an app from the bucket.
///
/// The current version stays in any case, as do those that a node runs, and those that were rolled back to it.
#[describe(operation_id = "collect_app", tag = "apps",
    params(("tenant" = String, Path, description = "The first part of the app's name"),
           ("app" = String, Path, description = "The second part of the app's name")),
    request_body = dto::CollectRequest,
    responses((status = 200, description = "What was deleted", body = dto::CollectResult)))]
pub(crate) async fn collect(
    request: AuthenticatedRequest,
    body: Body<dto::CollectRequest>,
) -> ApiResult<dto::CollectResult> {
    let apps = require_apps(&request)?;
    let app = path_app(&request, CorePermission::AppDeploy)?;
    // No command decides this, so a revocation on another server has to be read first.
    apps.require_may_collect(&request.caller, app.name()).await?;
    let keep = body.value.keep.map_or(apps.previous_versions(), usize::from);
    let age_seconds = body.value.older_than_seconds.unwrap_or(Apps::AGE_SECONDS_MIN);
    let collection = apps.collect(app.name(), keep, age_seconds, body.value.dry_run).await?;
    let deleted = collection.deleted.iter().map(ToString::to_string).collect();
    let result = dto::CollectResult { deleted, interrupted: collection.was_interrupted };
    Ok(ApiResponse::ok(request.policy.version(), result))
}

/// What the bodies of a deploy and of a rollback have in common.
struct SwitchOptions {
    bucket: Option<String>,
    expected_sequence: Option<u64>,
    dry_run: bool,
    hash: Hash,
}

/// Returns the app of the path and a permit among the running deploys, if the caller may deploy it.
fn admit(request: &AuthenticatedRequest) -> Result<(AppName, Permits), Problem> {
    let apps = require_apps(request)?;
    let name = path_name(request)?;
    apps.require_may_deploy(&request.caller, &name)?;
    Ok((name, apps.admit(request.share).ok_or_else(too_many_deploys)?))
}

async fn switch(
    request: &AuthenticatedRequest,
    name: AppName,
    permit: Permits,
    change: Change,
    SwitchOptions { bucket, expected_sequence, dry_run, hash }: SwitchOptions,
) -> ApiResult<dto::DeployResult> {
    let apps = require_apps(request)?;
    if bucket.is_some_and(|address| !apps.is_bucket(&address)) {
        let detail = "this server writes to another bucket: check `--bucket` and `--server`";
        return Err(Problem::new(codes::OTHER_BUCKET, detail).with_field("bucket"));
    }
    let caller = request.caller.clone();
    let meta = request.begin_command(hash).await?;
    let asked = SwitchRequest { name: name.clone(), caller, meta, expected_sequence, dry_run };
    let switched = apps.switch(asked, change, permit).await?;
    Ok(ApiResponse::ok(request.app.control.version(), views::result(&name, switched, dry_run)))
}

/// Takes the components, the rules and the values out of a body.
fn decode(body: &mut dto::DeployRequest) -> Result<Deploy, Problem> {
    let components = by_class("actors", take(&mut body.actors), |text| {
        let bytes =
            BASE64_STANDARD.decode(text).map_err(|_| Error::Invalid("it is not Base64".to_owned()))?;
        Ok(axum::body::Bytes::from(bytes))
    })?;
    if components.values().map(|bytes| bytes.len()).sum::<usize>() > DEPLOY_COMPONENTS_BYTES_MAX {
        let detail = "the actors of a deploy have at most 128 MiB together";
        return Err(Problem::invalid_member(Code::LimitExceeded, "actors", detail));
    }
    let access = by_class("access", take(&mut body.access), |rule| rule.parse())?;
    let config = by_class("config", take(&mut body.config), |values| {
        Values::from_pairs(values.into_iter().map(|(name, value)| (name, value.expose().to_owned())))
    })?;
    Ok(Deploy { components, access, config })
}

fn by_class<T, U>(
    field: &str,
    members: BTreeMap<String, T>,
    convert: impl Fn(T) -> Result<U, Error>,
) -> Result<BTreeMap<ClassName, U>, Problem> {
    let invalid = |detail: String| Problem::invalid_member(codes::INVALID_VALUE, field, detail);
    let converted = members.into_iter().map(|(class, member)| {
        let class = class.parse::<ClassName>().map_err(|error| invalid(error.to_string()))?;
        let value = convert(member).map_err(|error| invalid(format!("class `{class}`: {error}")))?;
        Ok((class, value))
    });
    converted.collect()
}
