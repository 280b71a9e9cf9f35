//! The routes for the permission catalog.

use crate::views;
use charter_api_types as dto;
use charter_commands::{RemoveNamespace, RemoveObjectType};
use charter_events::{CorePermission, Namespace, ObjectType, Scope, names::ANY_TYPE};
use charter_http::views::lists::filters;
use charter_http_core::{
    body::NoBody,
    describe,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest},
    response::{ApiResponse, ApiResult},
};
use charter_policy::PermissionView;

pub(crate) const SHAPE: Parameter = Parameter::one_of(
    "shape",
    &["flat", "tree"],
    "Whether to return a list or a tree. The default is `flat`, a list",
);
pub(crate) const NAMESPACE: Parameter = Parameter::text("namespace", "Only permissions of this namespace");
pub(crate) const OBJECT_TYPE: Parameter =
    Parameter::text("object_type", "Only permissions that can be granted on objects of this type");
pub(crate) const SCOPE: Parameter = Parameter::one_of(
    "scope",
    &["global", "object"],
    "With `object`, only permissions that can be granted on objects",
);

/// Lists the permissions of the catalog.
///
/// `namespace`, `object_type` and `scope` limit the list. An object type that does not exist is refused with 404. A
/// namespace that does not exist gives an empty list.
#[describe(operation_id = "list_permissions", tag = "catalog",
    responses((status = 200, description = "One page of permissions, or the whole tree", body = dto::Permissions)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::Permissions> {
    request.require(CorePermission::PermissionRead, Scope::Global)?;
    let shape = request.params.one_of(SHAPE)?;
    let page = request.page_from_query()?;
    let found = matching(&request)?;
    let mut response =
        dto::Permissions { items: None, next: None, tree: None, object_types: object_types(&request) };
    if shape == Some("tree") {
        response.tree = Some(tree(&found));
    } else {
        let (items, next) = page_of(&found, &page);
        (response.items, response.next) = (Some(items), next);
    }
    Ok(ApiResponse::ok(request.policy.version(), response))
}

/// Removes a namespace that a catalog file registered.
///
/// It must have no objects. Roles and allow grants lose its keys and wildcards; denies keep them.
#[describe(operation_id = "remove_catalog", tag = "catalog",
    params(("namespace" = String, Path, description = "The namespace")),
    responses((status = 204, description = "The namespace is removed")))]
pub(crate) async fn remove(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let namespace = request.path_param("namespace").parse().map_err(|_| Problem::not_found())?;
    Ok(ApiResponse::no_content(request.submit(RemoveNamespace { namespace }, body.hash).await?.last))
}

/// Removes an object type that has no objects.
///
/// Its permissions stay. A catalog file can then register the type again, with another definition.
#[describe(operation_id = "remove_object_type", tag = "catalog",
    params(
        ("namespace" = String, Path, description = "The namespace"),
        ("type" = String, Path, description = "The type, as the catalog file writes it")),
    responses((status = 204, description = "The type is removed")))]
pub(crate) async fn remove_type(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let namespace = request.path_param("namespace").parse().map_err(|_| Problem::not_found())?;
    let object_type = request.path_param("type").parse().map_err(|_| Problem::not_found())?;
    let command = RemoveObjectType { namespace, object_type };
    Ok(ApiResponse::no_content(request.submit(command, body.hash).await?.last))
}

fn matching(request: &AuthenticatedRequest) -> Result<Vec<PermissionView<'_>>, Problem> {
    let namespace = request.params.get::<Namespace>(NAMESPACE)?;
    // `any` is no type of the catalog, but permissions can name it.
    let of_type = match request.params.text(OBJECT_TYPE) {
        Some(ANY_TYPE) => request.params.get::<ObjectType>(OBJECT_TYPE)?,
        _ => filters::object_type(request, OBJECT_TYPE)?,
    };
    let on_objects = request.params.one_of(SCOPE)? == Some("object");
    let matches = |view: &PermissionView<'_>| {
        namespace.as_ref().is_none_or(|ns| view.key.is_in(ns))
            && of_type.as_ref().is_none_or(|of| view.applies_to_type(of))
            && (!on_objects || !view.object_types.is_empty())
    };
    Ok(request.policy.permissions().filter(matches).collect())
}

fn page_of(found: &[PermissionView<'_>], page: &PageRequest) -> (Vec<dto::Permission>, Option<String>) {
    let begin = found.partition_point(|view| view.key.as_str() <= page.start.key.as_str());
    let rest = found.get(begin..).unwrap_or_default();
    let rows = rest.get(..page.limit).unwrap_or(rest);
    let next = rows
        .last()
        .filter(|_| rest.len() > rows.len())
        .map(|last| page.next_cursor_by_key(last.key.as_str()));
    (rows.iter().map(views::permission).collect(), next)
}

fn tree(found: &[PermissionView<'_>]) -> Vec<dto::NamespaceNode> {
    found
        .chunk_by(|a, b| a.key.namespace() == b.key.namespace())
        .map(|keys| dto::NamespaceNode {
            namespace: keys.first().map(|view| view.key.namespace().to_owned()).unwrap_or_default(),
            resources: keys.chunk_by(|a, b| a.key.resource() == b.key.resource()).map(resource).collect(),
        })
        .collect()
}

fn resource(keys: &[PermissionView<'_>]) -> dto::ResourceNode {
    dto::ResourceNode {
        resource: keys.first().map(|view| view.key.resource().to_owned()).unwrap_or_default(),
        permissions: keys.iter().map(views::permission).collect(),
    }
}

pub(crate) fn object_types(request: &AuthenticatedRequest) -> Vec<dto::ObjectTypeInfo> {
    request
        .policy
        .object_types()
        .filter(|view| {
            request
                .integration()
                .is_none_or(|it| view.definition.name.is_folder() || *view.namespace == it.name)
        })
        .map(|view| dto::ObjectTypeInfo {
            name: request.type_name(&view.definition.name),
            container: !view.definition.name.is_folder()
                && request.policy.is_container_type(view.definition.name.as_str()),
            namespace: view.namespace.clone(),
            read: view.definition.read.clone(),
            create: view.definition.create.clone(),
            manage: view.definition.manage.clone(),
            aliases: view.definition.aliases.iter().map(|a| (a.alias.to_string(), a.key.clone())).collect(),
        })
        .collect()
}
