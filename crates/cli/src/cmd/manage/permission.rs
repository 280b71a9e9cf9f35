//! `charter application permission`: prints the permissions and object types of the catalog.

use super::sharing::SharingArgs;
use crate::{
    app::App,
    client::Client,
    cmd::shared::{
        args::LimitArgs,
        table_layouts::{OBJECT_TYPE, PERMISSION},
    },
    exit::{Exit, Failure, Outcome},
    output::{rows_of, word_of},
};
use charter_api_types::{NamespaceNode, Permissions};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List permissions
    Ls {
        #[command(flatten)]
        sharing: SharingArgs,
        /// Only permissions of this namespace
        #[arg(long)]
        namespace: Option<String>,
        /// Only permissions that apply to objects of this type
        #[arg(long = "type", value_name = "TYPE")]
        object_type: Option<String>,
        /// Print a tree of namespaces and resources
        #[arg(long)]
        tree: bool,
        #[command(flatten)]
        limit: LimitArgs,
    },
    /// List object types
    Types,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { sharing, namespace, object_type, tree, limit } => {
            if let Some(name) = &namespace {
                require_namespace(&client, name).await?;
            }
            let mut query = Vec::new();
            query.extend(namespace.map(|n| ("namespace", n)));
            query.extend(object_type.map(|t| ("object_type", t)));
            query.extend(tree.then(|| ("shape", "tree".to_owned())));
            if tree && sharing.on.is_none() {
                let tree = client
                    .get("/permissions", &query)
                    .await?
                    .parse::<Permissions>()?
                    .tree
                    .unwrap_or_default();
                app.out.value(&rows_of(&tree).into(), || tree_text(&tree))?;
            } else {
                sharing.list(app, &client, "/permissions", &query, limit, &PERMISSION).await?;
            }
        }
        Verb::Types => {
            let catalog: Permissions =
                client.get("/permissions", &[("limit", "1".to_owned())]).await?.parse()?;
            app.out.rows(&OBJECT_TYPE, &rows_of(&catalog.object_types))?;
        }
    }
    Ok(Exit::Done)
}

/// Fails if the catalog has no permission of this namespace: an empty list would hide a mistyped name.
async fn require_namespace(client: &Client, name: &str) -> Outcome<()> {
    let query = [("namespace", name.to_owned()), ("limit", "1".to_owned())];
    let catalog: Permissions = client.get("/permissions", &query).await?.parse()?;
    if catalog.items.is_none_or(|items| items.is_empty()) {
        return Err(Failure::error(format!("the catalog has no namespace `{name}`"))
            .hint("`charter application permission ls` lists all permissions"));
    }
    Ok(())
}

fn tree_text(tree: &[NamespaceNode]) -> String {
    let mut lines = String::new();
    for namespace in tree {
        lines.push_str(&format!("{}\n", namespace.namespace));
        for resource in &namespace.resources {
            lines.push_str(&format!("  {}\n", resource.resource));
            for permission in &resource.permissions {
                lines.push_str(&format!("    {}  {}\n", permission.key, word_of(&permission.description)));
            }
        }
    }
    lines
}
