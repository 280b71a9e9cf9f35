//! `charter catalog`: registers the permissions and object types of a module from one document.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{args::ConfirmArgs, documents::read_document, values::counted},
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{CatalogApplied, CatalogDocument};
use serde_json::Value;
use std::path::{Path, PathBuf};

/// The most permissions of a namespace that are compared with a new document.
const PERMISSIONS_MAX: usize = 10_000;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Register all permissions and object types of a namespace. Permissions missing in the file become deprecated
    Apply {
        /// YAML or JSON file with the `namespace`; `-` reads stdin
        file: PathBuf,
    },
    /// Remove a namespace that has no objects; roles and grants lose its permissions
    Rm {
        /// The namespace
        namespace: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Apply { file } => apply_file(app, &file).await,
        Verb::Rm { namespace, confirm } => {
            app.confirm(confirm.yes, "remove the namespace from the catalog, roles and grants", &namespace)?;
            app.client()?.send(reqwest::Method::DELETE, &route(&["catalog", &namespace])?).await?;
            app.out.note(&format!("Namespace {namespace} removed."));
            Ok(Exit::Done)
        }
    }
}

async fn apply_file(app: &App, file: &Path) -> Outcome {
    let document = parse(file, &read_document(file)?)?;
    let client = app.client()?;
    let dropped = dropped_permissions(&client, &document).await;
    let (applied, body) = apply(&client, &document).await?;
    app.out.value(&body, || {
        let permissions = counted(document.permissions.len(), "permission");
        let types = counted(document.object_types.len(), "object type");
        let text = format!("Registered {}: {permissions}, {types}.", applied.namespace);
        if dropped.is_empty() { text } else { format!("{text} Deprecated: {}.", dropped.join(", ")) }
    })?;
    Ok(Exit::Done)
}

/// Returns the registered permissions that the document no longer has. Without the right to list them, there are none.
async fn dropped_permissions(client: &Client, document: &CatalogDocument) -> Vec<String> {
    let namespace = document.namespace.as_ref().map(ToString::to_string).unwrap_or_default();
    let listed = client.list("/permissions", &[("namespace", namespace)], PERMISSIONS_MAX).await;
    let active = listed.map(|found| found.rows).unwrap_or_default().into_iter();
    let active = active.filter(|row| row.get("deprecated") != Some(&Value::Bool(true)));
    let keys = active.filter_map(|row| row.get("key").and_then(Value::as_str).map(str::to_owned));
    keys.filter(|key| !document.permissions.iter().any(|kept| kept.key.as_str() == key)).collect()
}

/// Parses a document in YAML or JSON.
pub(crate) fn parse(file: &Path, text: &str) -> Outcome<CatalogDocument> {
    // JSON is tried first, because the YAML parser refuses its escapes of emoji.
    let document: CatalogDocument = serde_json::from_str(text)
        .or_else(|_| serde_norway::from_str(text))
        .map_err(|error| Failure::usage(format!("`{}` is not a catalog: {error}", file.display())))?;
    if document.namespace.is_none() {
        return Err(Failure::usage(format!("`{}` has no `namespace`", file.display())));
    }
    Ok(document)
}

/// Registers the catalog at the server.
pub(crate) async fn apply(client: &Client, document: &CatalogDocument) -> Outcome<(CatalogApplied, Value)> {
    let namespace = document.namespace.as_ref().map_or("", |n| n.as_str());
    let answer = client.put(&route(&["catalog", namespace])?, document).await?;
    Ok((answer.parse()?, answer.body))
}
