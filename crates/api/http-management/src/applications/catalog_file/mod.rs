//! The routes that apply a catalog file and give it back.

mod command;
mod export;
mod report;
mod text;

pub(crate) use command::file_command;
pub use text::read_catalog_file;

use charter_api_types as dto;
use charter_commands::{ApplyCatalogFile, Code, Command, goals::ItemOutcome};
use charter_control::{CommandError, PreviewSlot, Request, RequestMeta};
use charter_events::{CorePermission, Hash, Namespace, Scope};
use charter_http_core::{
    body::Body,
    codes, describe,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use std::sync::{Arc, OnceLock};

pub(crate) const DRY_RUN: Parameter = Parameter::flag("dry_run", "Whether to only report what would change");
pub(crate) const PRUNE: Parameter = Parameter::flag(
    "prune",
    "Whether to delete the application's roles that the file does not list, with their grants",
);

/// Registers the permissions and object types of a namespace, and an application's roles and revision.
///
/// The document is applied completely or not at all. Registered permissions that it leaves out become deprecated.
/// Sending the same document again changes nothing, and neither does a document with a lower `revision`. A document
/// without a revision and without roles is always applied.
#[describe(operation_id = "apply_catalog", tag = "catalog",
    params(("namespace" = String, Path, description = "The namespace")),
    request_body = dto::CatalogDocument,
    responses((status = 200, description = "The namespace is registered", body = dto::CatalogApplied)))]
pub(crate) async fn put(
    request: AuthenticatedRequest,
    body: Body<dto::CatalogDocument>,
) -> ApiResult<dto::CatalogApplied> {
    let namespace = path_namespace(&request)?;
    let Body { value: document, hash } = body;
    if document.namespace.as_ref().is_some_and(|namespace_in_body| *namespace_in_body != namespace) {
        let detail = "must be the namespace in the path";
        return Err(Problem::invalid_member(Code::OutsideNamespace, "namespace", detail));
    }
    let file = file_command(namespace, document)?;
    let command: Command =
        if file.describes_application() { file.clone().into() } else { file.catalog.clone().into() };
    submit(&request, command, &file, hash).await
}

/// Applies a catalog file as it is saved, in YAML or JSON.
///
/// This works like `PUT /api/v1/catalog/{namespace}`, with one exception. Once an application has a revision, a file
/// without a revision deprecates no permission.
#[describe(operation_id = "apply_catalog_file", tag = "catalog",
    request_body = dto::CatalogFile,
    responses((status = 200, description = "What the file has changed", body = dto::CatalogApplied)))]
pub(crate) async fn post(
    request: AuthenticatedRequest,
    body: Body<dto::CatalogFile>,
) -> ApiResult<dto::CatalogApplied> {
    request.require_for_directory(CorePermission::ModuleInstall)?;
    let Body { value: sent, hash } = body;
    let (namespace, document) = read_sent(sent).await?;
    let prunes_roles = request.params.is_true(PRUNE)?;
    let file = ApplyCatalogFile { prunes_roles, ..file_command(namespace, document)? };
    submit(&request, file.clone().into(), &file, hash).await
}

/// Reads a catalog file as it is saved, in YAML or JSON, and returns its content.
///
/// This changes nothing, and does not compare the file with the present catalog.
#[describe(operation_id = "read_catalog_file", tag = "catalog",
    request_body = dto::CatalogFile,
    responses((status = 200, description = "The content of the file", body = dto::CatalogDocument)))]
pub(crate) async fn read(
    request: AuthenticatedRequest,
    body: Body<dto::CatalogFile>,
) -> ApiResult<dto::CatalogDocument> {
    request.require(CorePermission::ModuleInstall, Scope::Global)?;
    let (_, document) = read_sent(body.value).await?;
    Ok(ApiResponse::ok(request.policy.version(), document))
}

async fn read_sent(sent: dto::CatalogFile) -> Result<(Namespace, dto::CatalogDocument), Problem> {
    let invalid = |detail: String| Problem::invalid_member(codes::INVALID_VALUE, "file", detail);
    let parsed = tokio::task::spawn_blocking(move || read_catalog_file(&sent.file)).await;
    let document = parsed.map_err(|_| Problem::internal())?.map_err(|error| invalid(error.to_string()))?;
    let namespace =
        document.namespace.clone().ok_or_else(|| invalid("the file has no `namespace`".to_owned()))?;
    Ok((namespace, document))
}

/// Returns the catalog file of a namespace, which another installation can load.
///
/// The file has no roles of homes, and a deprecated permission only if a type or a role needs it. An application reads
/// only its own file. Other callers also need `core.role.read` for an application's file.
#[describe(operation_id = "get_catalog", tag = "catalog",
    params(("namespace" = String, Path, description = "The namespace")),
    responses((status = 200, description = "The catalog file", body = dto::CatalogDocument)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::CatalogDocument> {
    request.require_for_directory(CorePermission::PermissionRead)?;
    let policy = &request.policy;
    let name = request.path_param("namespace");
    let missing = || Problem::no_such("namespace", name);
    let namespace: Namespace = name.parse().map_err(|_| missing())?;
    if request.integration().is_some_and(|own| own.name != namespace) {
        return Err(missing());
    }
    if policy.integration(name).is_some() {
        request.require_for_directory(CorePermission::RoleRead)?;
    } else if policy.permissions_in(&namespace).next().is_none() {
        return Err(missing());
    }
    Ok(ApiResponse::ok(policy.version(), export::loadable(policy, &namespace)))
}

async fn submit(
    request: &AuthenticatedRequest,
    command: Command,
    file: &ApplyCatalogFile,
    hash: Hash,
) -> ApiResult<dto::CatalogApplied> {
    let is_dry_run = request.params.is_true(DRY_RUN)?;
    let results = Arc::new(OnceLock::new());
    let mut meta =
        RequestMeta { item_results: Some(Arc::clone(&results)), ..request.begin_command(hash).await? };
    let own_preview = (is_dry_run && meta.preview.is_none()).then(PreviewSlot::default);
    meta.preview = meta.preview.or_else(|| own_preview.clone());
    let submitted = request.app.control.submit(Request::new(request.caller.clone(), command, meta)).await;
    let applied = match (submitted, own_preview.as_ref().and_then(PreviewSlot::get)) {
        (Ok(receipt), _) => {
            let after = request.after_version(receipt.last).await?;
            // Several processes may apply the same file at once. Only the process that made the changes reports them.
            let is_unchanged =
                results.get().into_iter().flatten().any(|it| it.outcome == ItemOutcome::Unchanged);
            let before = if is_unchanged { &after.policy } else { &request.policy };
            report::applied(request, file, before, &after.policy, receipt.last)
        }
        (Err(CommandError::Previewed), Some(preview)) => {
            report::applied(request, file, &preview.before, &preview.after, preview.before.version())
        }
        (Err(error), _) => return Err(error.into()),
    };
    Ok(ApiResponse::ok(applied.policy_version, applied))
}

fn path_namespace(request: &AuthenticatedRequest) -> Result<Namespace, Problem> {
    let text = request.path_param("namespace");
    text.parse().map_err(|error: charter_events::InvalidName| {
        Problem::invalid_member(codes::INVALID_VALUE, "namespace", error.to_string())
    })
}
