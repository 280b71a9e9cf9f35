//! `charter application catalog`: registers the permissions and object types of a module from one document, and prints
//! them as source code.

use super::catalog_types::{Language, Names, parse_go_package};
use crate::{
    app::App,
    client::{ApiResponse, Client, route},
    cmd::shared::{args::ConfirmArgs, documents::read_document, values::counted},
    example::example,
    exit::{Exit, Failure, Outcome, ResultExt},
};
use charter_api_types::{
    CatalogApplied, CatalogChange, CatalogChangeKind, CatalogDocument, CatalogFile, CatalogPart, Permissions,
};
use charter_events::{Namespace, PermissionKey};
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Register the permissions, object types and roles in a file. Permissions missing in the file become deprecated
    Apply(ApplyArgs),
    /// Print the catalog file of a namespace, with an application's roles and revision
    Export {
        /// The namespace
        namespace: Namespace,
    },
    /// Print the permissions and object types of a namespace as source code, so that a mistyped key fails a type check
    #[command(after_help = example(&[
        "charter application catalog types python docs.yaml",
        "charter application catalog types go --namespace docs --package access",
    ]))]
    Types(TypesArgs),
    /// Remove a namespace that has no objects; roles and grants lose its permissions
    Rm {
        /// The namespace
        namespace: String,
        /// Remove only this object type, which must have no objects. Its permissions stay
        #[arg(long = "type", value_name = "TYPE")]
        object_type: Option<String>,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct ApplyArgs {
    /// YAML or JSON file with the `namespace`; `-` reads stdin
    file: PathBuf,
    /// Only list what would change. Unlike `--preview`, this works with the application's own token
    #[arg(long)]
    dry_run: bool,
    /// Like `--dry-run`, but exit with 6 if the server differs from the file, has a higher revision, or has other roles
    #[arg(long, conflicts_with = "dry_run")]
    check: bool,
    /// Also delete the application's roles that the file does not list, with their grants
    #[arg(long)]
    prune: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct TypesArgs {
    /// The language to print
    language: Language,
    /// YAML or JSON file with the `namespace`; `-` reads stdin. No server is asked
    #[arg(required_unless_present = "namespace")]
    file: Option<PathBuf>,
    /// Read this namespace from the server instead, without its deprecated permissions
    #[arg(long, conflicts_with = "file")]
    namespace: Option<Namespace>,
    /// For Go: the name of the package
    #[arg(long, value_name = "NAME", default_value = "permissions", value_parser = parse_go_package)]
    package: String,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Apply(args) => apply_file(app, &args).await,
        Verb::Export { namespace } => export(app, &namespace).await,
        Verb::Types(args) => print_types(app, args).await,
        Verb::Rm { namespace, object_type: Some(name), confirm } => {
            app.confirm(confirm.yes, "remove the object type from the catalog", &name)?;
            let path = route(&["catalog", &namespace, "types", &name])?;
            app.client()?.send(reqwest::Method::DELETE, &path).await?;
            app.out.note(&format!("Object type {name} removed."));
            Ok(Exit::Done)
        }
        Verb::Rm { namespace, object_type: None, confirm } => {
            app.confirm(confirm.yes, "remove the namespace from the catalog, roles and grants", &namespace)?;
            app.client()?.send(reqwest::Method::DELETE, &route(&["catalog", &namespace])?).await?;
            app.out.note(&format!("Namespace {namespace} removed."));
            Ok(Exit::Done)
        }
    }
}

async fn print_types(app: &App, args: TypesArgs) -> Outcome {
    let names = match (&args.file, &args.namespace) {
        (Some(file), _) => names_in_file(file)?,
        (None, Some(namespace)) => names_at_server(&app.client()?, namespace).await?,
        (None, None) => return Err(Failure::usage("name a file, or add `--namespace`")),
    };
    app.out.text(&names.to_source(args.language, &args.package)?)?;
    Ok(Exit::Done)
}

fn names_in_file(file: &Path) -> Outcome<Names> {
    let document = parse(file, &read_document(file)?)?;
    let keys: Vec<_> = document.permissions.into_iter().map(|permission| permission.key).collect();
    let is_inside =
        |key: &&PermissionKey| document.namespace.as_ref().is_some_and(|namespace| key.is_in(namespace));
    if let Some(key) = keys.iter().find(|key| !is_inside(key)) {
        return Err(Failure::usage(format!("`{key}` is outside the namespace of `{}`", file.display())));
    }
    let types: Vec<_> = document.object_types.into_iter().map(|object_type| object_type.name).collect();
    Ok(Names::new(&keys, &types))
}

async fn names_at_server(client: &Client, namespace: &Namespace) -> Outcome<Names> {
    let query = [("namespace", namespace.to_string()), ("shape", "tree".to_owned())];
    let catalog: Permissions = client.get("/permissions", &query).await?.parse()?;
    let resources = catalog.tree.into_iter().flatten().flat_map(|node| node.resources);
    let permissions = resources.flat_map(|resource| resource.permissions);
    let keys: Vec<_> = permissions.filter(|it| !it.deprecated).map(|it| it.key).collect();
    if keys.is_empty() {
        return Err(Failure::error(format!("the catalog has no permission in the namespace `{namespace}`"))
            .hint("`charter application permission ls` lists all permissions"));
    }
    let own_types = catalog.object_types.into_iter().filter(|it| it.namespace == *namespace);
    Ok(Names::new(&keys, &own_types.map(|it| it.name).collect::<Vec<_>>()))
}

async fn apply_file(app: &App, args: &ApplyArgs) -> Outcome {
    let document = parse(&args.file, &read_document(&args.file)?)?;
    let is_dry_run = args.dry_run || args.check;
    let client = app.client()?;
    let sent = CatalogFile { file: serde_json::to_string(&document).context("encode the catalog")? };
    let answer = if is_dry_run {
        let mut query = vec![("dry_run", "true".to_owned())];
        query.extend(args.prune.then(|| ("prune", "true".to_owned())));
        client.post_query("/catalog", &query, &sent).await?
    } else {
        client.post(if args.prune { "/catalog?prune=true" } else { "/catalog" }, &sent).await?
    };
    let applied: CatalogApplied = answer.parse()?;
    for warning in &applied.warnings {
        app.out.warn(warning);
    }
    app.out.value(&answer.body, || {
        if is_dry_run { planned(&applied) } else { registered(&document, &applied) }
    })?;
    let differs = applied.outdated || !applied.changes.is_empty() || !applied.left_over_roles.is_empty();
    Ok(if args.check && differs { Exit::Changes } else { Exit::Done })
}

fn registered(document: &CatalogDocument, applied: &CatalogApplied) -> String {
    if applied.outdated {
        return "Nothing was changed.".to_owned();
    }
    let mut parts = vec![
        counted(document.permissions.len(), "permission"),
        counted(document.object_types.len(), "object type"),
    ];
    if !document.roles.is_empty() {
        parts.push(counted(document.roles.len(), "role"));
    }
    parts.extend(document.revision.map(|revision| format!("revision {revision}")));
    let text = format!("Registered {}: {}.", applied.namespace, parts.join(", "));
    if applied.changes.is_empty() {
        return format!("{text} Nothing was changed.");
    }
    let lines = applied.changes.iter().map(|change| match change.change {
        CatalogChangeKind::Created => described("Created", change),
        CatalogChangeKind::Deprecated => described("Deprecated", change),
        CatalogChangeKind::Deleted => described("Deleted", change),
        _ => described("Changed", change),
    });
    [text].into_iter().chain(lines).collect::<Vec<_>>().join("\n")
}

fn planned(applied: &CatalogApplied) -> String {
    if applied.changes.is_empty() {
        return "Nothing would change.".to_owned();
    }
    let lines = applied.changes.iter().map(|change| match change.change {
        CatalogChangeKind::Created => described("Would create", change),
        CatalogChangeKind::Deprecated => described("Would deprecate", change),
        CatalogChangeKind::Deleted => described("Would delete", change),
        _ => described("Would change", change),
    });
    lines.collect::<Vec<_>>().join("\n")
}

fn described(verb: &str, change: &CatalogChange) -> String {
    let part = match change.kind {
        CatalogPart::ObjectType => "object type",
        CatalogPart::Permission => "permission",
        CatalogPart::Role => "role",
        CatalogPart::Revision => "revision to",
        _ => "part",
    };
    let mut words = vec![format!("{verb} the {part} {}", change.name)];
    words.extend(change.added.iter().map(|key| format!("+{key}")));
    words.extend(change.removed.iter().map(|key| format!("-{key}")));
    words.join(" ")
}

async fn export(app: &App, namespace: &Namespace) -> Outcome {
    let answer = app.client()?.get(&route(&["catalog", namespace.as_str()])?, &[]).await?;
    let text =
        charter_yaml::write(&answer.parse::<CatalogDocument>()?).context("write the catalog as YAML")?;
    app.out.value(&answer.body, || text)?;
    Ok(Exit::Done)
}

/// Parses a document in YAML or JSON.
pub(crate) fn parse(file: &Path, text: &str) -> Outcome<CatalogDocument> {
    if charter_acl::is_catalog(text) {
        return Err(Failure::usage(format!(
            "`{}` is a catalog of Puppet, and not of permissions",
            file.display()
        ))
        .hint("`charter acl plan` reads the catalogs of Puppet"));
    }
    let document = charter_http_management::read_catalog_file(text)
        .map_err(|error| Failure::usage(format!("`{}` is not a catalog: {error}", file.display())))?;
    if document.namespace.is_none() {
        return Err(Failure::usage(format!("`{}` has no `namespace`", file.display())));
    }
    Ok(document)
}

/// Registers the catalog at the server.
pub(crate) async fn apply(client: &Client, document: &CatalogDocument) -> Outcome<ApiResponse> {
    let namespace = document.namespace.as_ref().map_or("", |n| n.as_str());
    client.put(&route(&["catalog", namespace])?, document).await
}
