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
};
use serde_json::Value;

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
                let body = client.get("/permissions", &query).await?.body;
                app.out.value(body.get("tree").unwrap_or(&Value::Null), || tree_text(&body))?;
            } else {
                sharing.list(app, &client, "/permissions", &query, limit, &PERMISSION).await?;
            }
        }
        Verb::Types => {
            let body = client.get("/permissions", &[("limit", "1".to_owned())]).await?.body;
            let types = body.get("object_types").and_then(Value::as_array).cloned().unwrap_or_default();
            app.out.rows(&OBJECT_TYPE, &types)?;
        }
    }
    Ok(Exit::Done)
}

/// Fails if the catalog has no permission of this namespace: an empty list would hide a mistyped name.
async fn require_namespace(client: &Client, name: &str) -> Outcome<()> {
    let query = [("namespace", name.to_owned()), ("limit", "1".to_owned())];
    let body = client.get("/permissions", &query).await?.body;
    if body.get("items").and_then(Value::as_array).is_none_or(Vec::is_empty) {
        return Err(Failure::error(format!("the catalog has no namespace `{name}`"))
            .hint("`charter application permission ls` lists all permissions"));
    }
    Ok(())
}

fn tree_text(body: &Value) -> String {
    let items = |value: &Value, member: &str| {
        value.get(member).and_then(Value::as_array).cloned().unwrap_or_default()
    };
    let text =
        |value: &Value, member: &str| value.get(member).map(crate::output::text_of).unwrap_or_default();
    let mut lines = String::new();
    for namespace in items(body, "tree") {
        lines.push_str(&format!("{}\n", text(&namespace, "namespace")));
        for resource in items(&namespace, "resources") {
            lines.push_str(&format!("  {}\n", text(&resource, "resource")));
            for permission in items(&resource, "permissions") {
                lines.push_str(&format!(
                    "    {}  {}\n",
                    text(&permission, "key"),
                    text(&permission, "description")
                ));
            }
        }
    }
    lines
}
