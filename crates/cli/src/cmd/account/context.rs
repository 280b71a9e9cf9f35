//! `charter account context`: manages the servers and sign-ins that are stored on this machine. Never prints a secret.

use crate::{
    app::App,
    contexts::{self, Context, ContextFile, Contexts},
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{OWN_ROWS, TableLayout, column},
};
use charter_events::suggested_command;
use serde_json::{Value, json};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List contexts
    Ls,
    /// Show a context
    #[command(alias = "get")]
    Show {
        /// Name of the context [default: the current one]
        name: Option<String>,
    },
    /// Use a context from now on
    Use {
        /// Name of the context
        name: String,
    },
    /// Add a context, without signing in
    #[command(after_help = example(&["charter account context create staging https://charter.example.org"]))]
    Create {
        /// Name of the context
        name: String,
        /// URL of the server
        url: String,
    },
    /// Delete a context and its sign-in. To end the session too, run `charter account logout` first
    Rm {
        /// Name of the context
        name: String,
    },
}

const SHAPE: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("NAME", "/name"),
        column("CURRENT", "/current"),
        column("SERVER", "/server"),
        column("USER", "/username"),
        column("EXPIRES", "/expires_at"),
    ],
    name: "/name",
    view: None,
};

pub(crate) fn run(app: &App, verb: Verb) -> Outcome {
    let path = contexts::path()?;
    let mut all = Contexts::load(&path)?;
    match verb {
        Verb::Ls => {
            let rows: Vec<Value> = all.contexts.iter().map(|(name, c)| row(&all, name, c)).collect();
            app.out.rows(&SHAPE, &rows)?;
        }
        Verb::Show { name } => {
            let name = name.unwrap_or_else(|| app.context_name(&all));
            app.out.one(&SHAPE, &row(&all, &name, all.named(&name)?))?;
        }
        Verb::Use { name } => {
            all.named(&name)?;
            all.current = Some(name.clone());
            all.save(&path)?;
            app.out.note(&format!("The current context is {name}."));
        }
        Verb::Create { name, url } => {
            if all.contexts.contains_key(&name) {
                return Err(Failure::new(Exit::Conflict, format!("the context `{name}` already exists")));
            }
            let context = Context { server: url, username: None, secret: None, expires_at: None };
            all.contexts.insert(name.clone(), context);
            all.save(&path)?;
            app.out.note(&format!(
                "Context {name} created. Sign in with `{command}`.",
                command = suggested_command!("charter login --context {}", name)
            ));
        }
        Verb::Rm { name } => {
            all.named(&name)?;
            all.contexts.remove(&name);
            all.current = all.current.filter(|current| *current != name);
            all.save(&path)?;
            app.out.note(&format!("Context {name} deleted."));
        }
    }
    Ok(Exit::Done)
}

fn row(all: &Contexts, name: &str, context: &Context) -> Value {
    json!({
        "name": name,
        "current": all.current_name() == name,
        "server": context.server,
        "username": context.username,
        "signed_in": context.secret.is_some(),
        "expires_at": context.expires_at,
    })
}
