//! Makes a catalog and three roles from the name of an application and its kinds of things.

use charter_api_types as dto;
use charter_events::{CorePermission, InvalidName, Pattern, PermissionKey, RoleScope, Scope};
use charter_http_core::{
    body::Body,
    codes::{self, Code},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use std::{collections::BTreeMap, str::FromStr};

const TYPES_MAX: usize = 20;
const ACTIONS_MAX: usize = 20;
const NAME_BYTES_MAX: usize = 40;
const ACTIONS_OF_EVERY_TYPE: [&str; 3] = ["read", "create", "manage"];
const SEE_FOLDERS: &str = CorePermission::FolderRead.as_str();
const ORGANIZE_AND_SHARE: [&str; 5] = [
    CorePermission::FolderCreate.as_str(),
    CorePermission::FolderManage.as_str(),
    CorePermission::ObjectMove.as_str(),
    CorePermission::GrantRead.as_str(),
    CorePermission::GrantManage.as_str(),
];

/// Proposes a catalog and roles for a new application.
///
/// This changes nothing. A viewer reads, an editor also creates and edits, and an admin has every permission of the
/// catalog and shares.
#[describe(operation_id = "draft_application", tag = "first run",
    request_body = dto::ApplicationDescription,
    responses((status = 200, description = "The catalog and the roles", body = dto::ApplicationDraft)))]
pub(crate) async fn propose(
    request: AuthenticatedRequest,
    body: Body<dto::ApplicationDescription>,
) -> ApiResult<dto::ApplicationDraft> {
    request.require(CorePermission::ModuleInstall, Scope::Global)?;
    let draft = draft(body.value)?;
    require_unused(&request, &draft)?;
    Ok(ApiResponse::ok(request.policy.version(), draft))
}

/// A new integration takes over the namespace and the folder of its name. The guided steps have no preview, so they
/// would replace a catalog, or give the folder's owner all of the application, unnoticed. A catalog that the draft
/// contains completely loses nothing, as after the README's quickstart.
fn require_unused(request: &AuthenticatedRequest, draft: &dto::ApplicationDraft) -> Result<(), Problem> {
    let policy = &request.policy;
    let name = draft.name.as_str();
    let is_drafted = |key: &PermissionKey| draft.catalog.permissions.iter().any(|it| it.key == *key);
    let has_other_catalog =
        policy.permissions().any(|known| known.namespace == name && !is_drafted(known.key));
    let has_folder = request.resolve_object_of("folder", name).is_some();
    let is_resumed = policy.integration(name).is_some();
    if is_resumed || !(has_other_catalog || has_folder) {
        return Ok(());
    }
    let what = if has_other_catalog { "catalog" } else { "folder" };
    let detail =
        format!("a {what} `{name}` exists: choose another name, or adopt it by `charter application create`");
    Err(Problem::new(Code::NameTaken, detail).with_field("name"))
}

fn draft(description: dto::ApplicationDescription) -> Result<dto::ApplicationDraft, Problem> {
    let name = match description.catalog.as_ref().and_then(|catalog| catalog.namespace.as_ref()) {
        Some(namespace) => namespace.to_string(),
        None => name_for_code(&description.name, "name")?,
    };
    let mut catalog = match description.catalog {
        Some(_) if !description.types.is_empty() => {
            return Err(invalid("types", "leave it out, or leave out `catalog`"));
        }
        Some(catalog) => catalog,
        None => catalog_of(&name, &description.types)?,
    };
    catalog.namespace = Some(parse(&name, "name")?);
    let catalog_file = charter_yaml::write(&catalog).map_err(|error| {
        tracing::error!(%error, "a catalog can't be written as YAML");
        Problem::internal()
    })?;
    // Propose the file's own roles, if it has any. They leave the catalog, because the caller creates the chosen roles.
    let mut roles: Vec<_> = std::mem::take(&mut catalog.roles).into_iter().map(role_of_file).collect();
    if roles.is_empty() {
        roles = roles_of(&name, &catalog)?;
    }
    Ok(dto::ApplicationDraft { roles, name, catalog, catalog_file })
}

fn role_of_file(role: dto::CatalogRole) -> dto::RoleCreate {
    let mut new = dto::RoleCreate::new(role.slug.into(), RoleScope::Object, role.permissions);
    new.name = role.name;
    new
}

fn catalog_of(namespace: &str, types: &[dto::TypeDescription]) -> Result<dto::CatalogDocument, Problem> {
    if types.is_empty() {
        return Err(invalid("types", "name at least one kind of thing, such as `doc`"));
    }
    if types.len() > TYPES_MAX || types.iter().any(|described| described.actions.len() > ACTIONS_MAX) {
        let detail =
            format!("name at most {TYPES_MAX} kinds with {ACTIONS_MAX} actions each, or use a catalog file");
        return Err(Problem::invalid_member(Code::LimitExceeded, "types", detail));
    }
    let mut catalog = dto::CatalogDocument::default();
    for described in types {
        add_type(&mut catalog, namespace, described)?;
    }
    Ok(catalog)
}

fn add_type(
    catalog: &mut dto::CatalogDocument,
    namespace: &str,
    described: &dto::TypeDescription,
) -> Result<(), Problem> {
    let name = name_for_code(&described.name, "types")?;
    if ["folder", "any"].contains(&name.as_str()) {
        return Err(invalid("types", format!("`{name}` comes with Charter, so leave it out")));
    }
    if catalog.object_types.iter().any(|other| other.name.as_str() == name) {
        return Err(invalid("types", format!("`{name}` is named twice")));
    }
    let key = |action: &str| parse::<PermissionKey>(&format!("{namespace}.{name}.{action}"), "types");
    for action in ACTIONS_OF_EVERY_TYPE.into_iter().chain(described.actions.iter().map(String::as_str)) {
        let action = name_for_code(action, "types")?;
        let applies_to = if action == "create" { "folder" } else { &name };
        let permission = dto::CatalogPermission {
            key: key(&action)?,
            description: Some(parse(&describe_permission(&action, &name), "types")?),
            object_types: vec![parse(applies_to, "types")?],
        };
        if !catalog.permissions.contains(&permission) {
            catalog.permissions.push(permission);
        }
    }
    catalog.object_types.push(dto::CatalogObjectType {
        name: parse(&name, "types")?,
        container: false,
        read: key("read")?,
        create: key("create")?,
        manage: key("manage")?,
        aliases: BTreeMap::new(),
    });
    Ok(())
}

/// An action of the developer's own may be dangerous, so only the admin gets it.
fn roles_of(name: &str, catalog: &dto::CatalogDocument) -> Result<Vec<dto::RoleCreate>, Problem> {
    let on_objects = catalog.permissions.iter().filter(|permission| !permission.object_types.is_empty());
    let all = on_objects.map(|permission| permission.key.as_str());
    let reading =
        catalog.object_types.iter().map(|object_type| object_type.read.as_str()).chain([SEE_FOLDERS]);
    let creating = catalog.object_types.iter().map(|object_type| object_type.create.as_str());
    let editing = all.clone().filter(|key| key.rsplit('.').next() == Some("edit"));
    // Add a wildcard, so that the admin also gets the permissions that are added later.
    let later = format!("{name}.*");
    Ok(vec![
        role(name, "viewer", reading.clone())?,
        role(name, "editor", reading.chain(creating).chain(editing))?,
        role(name, "admin", all.chain([later.as_str(), SEE_FOLDERS]).chain(ORGANIZE_AND_SHARE))?,
    ])
}

fn role<'a>(
    application: &str,
    slug: &str,
    keys: impl Iterator<Item = &'a str>,
) -> Result<dto::RoleCreate, Problem> {
    let permissions = keys.map(|key| parse::<Pattern>(key, "catalog")).collect::<Result<_, _>>()?;
    let mut new = dto::RoleCreate::new(
        parse::<charter_events::Slug>(slug, "name")?.into(),
        RoleScope::Object,
        permissions,
    );
    new.name = Some(parse(&in_words(&format!("{application} {slug}")), "name")?);
    Ok(new)
}

fn describe_permission(action: &str, object_type: &str) -> String {
    let verb = match action {
        "manage" => "rename or delete",
        "comment" => "comment on",
        other => other,
    };
    let article = if object_type.starts_with(['a', 'e', 'i', 'o']) { "an" } else { "a" };
    in_words(&format!("{verb} {article} {object_type}"))
}

fn in_words(text: &str) -> String {
    let mut words = text.replace(['-', '_'], " ");
    if let Some(first) = words.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    words
}

/// Turns `Purchase order` into `purchase-order`.
fn name_for_code(text: &str, field: &str) -> Result<String, Problem> {
    if text.trim().len() > NAME_BYTES_MAX {
        return Err(invalid(field, format!("a name has at most {NAME_BYTES_MAX} characters")));
    }
    let name = text.split_whitespace().collect::<Vec<_>>().join("-").to_ascii_lowercase();
    let is_letter_or_digit = |char: char| char.is_ascii_alphanumeric();
    let has_plain_ends = name.starts_with(is_letter_or_digit) && name.ends_with(is_letter_or_digit);
    if has_plain_ends && name.chars().all(|char| is_letter_or_digit(char) || "-_".contains(char)) {
        return Ok(name);
    }
    let shown = text.trim().escape_debug();
    Err(invalid(
        field,
        format!("`{shown}` becomes a name in code, so use only the letters a to z, digits and spaces"),
    ))
}

fn parse<T: FromStr<Err = InvalidName>>(text: &str, field: &str) -> Result<T, Problem> {
    text.parse().map_err(|error: InvalidName| invalid(field, error.to_string()))
}

fn invalid(field: &str, detail: impl Into<String>) -> Problem {
    Problem::invalid_member(codes::INVALID_VALUE, field, detail)
}
