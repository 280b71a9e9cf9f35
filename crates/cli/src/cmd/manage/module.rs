//! `charter application module`: installs, upgrades, uninstalls and calls modules.

mod call;
mod parts;
mod uninstall;

use crate::{
    app::App,
    client::{ApiResponse, Client, route},
    cmd::shared::{args::ConfirmArgs, previews::preview_text},
    example::example,
    exit::{Exit, Failure, Outcome, ResultExt},
    output::{TableLayout, column},
};
use charter_api_types::{Module, ModuleInstall, ModuleStatus, ModuleUpgrade};
use std::{
    path::{Path, PathBuf},
    time::Duration,
};

const POLL_EVERY: Duration = Duration::from_millis(100);

const MODULE: TableLayout = TableLayout {
    of: "Module",
    columns: &[
        column("MODULE", "/name"),
        column("VERSION", "/version"),
        column("STATUS", "/status"),
        column("CAUSE", "/cause").if_set(),
    ],
    name: "/name",
    view: None,
};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Install a module and start it
    #[command(after_help = example(&["charter application module install \"$(command -v charter-module-minetest)\""]))]
    Install {
        /// The program on the server's host; its file name begins with `charter-module-`
        path: PathBuf,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
    /// List the installed modules
    Ls,
    /// Show a module
    #[command(alias = "get")]
    Show {
        /// The module
        name: String,
    },
    /// Replace the program of a module, and restart it
    #[command(after_help = example(&["charter application module upgrade minetest"]))]
    Upgrade {
        /// The module
        name: String,
        /// The new program on the server's host; by default the path it was installed from
        path: Option<PathBuf>,
    },
    /// Delete a module with its data, objects and permissions, after a preview
    #[command(after_help = example(&["charter application module uninstall minetest --preview"]))]
    Uninstall(uninstall::Args),
    /// Send a request to a module, and print its response
    #[command(after_help = example(&["charter application module call minetest GET servers"]))]
    Call(call::Args),
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = &app.client()?;
    match verb {
        Verb::Install { path, confirm } => install(app, client, &absolute(&path)?, confirm).await?,
        Verb::Ls => app.out.rows(&MODULE, &client.list_unpaged("/modules").await?)?,
        Verb::Show { name } => app.out.one(&MODULE, &get(client, &name).await?.body)?,
        Verb::Upgrade { name, path } => {
            let path = match path {
                Some(path) => absolute(&path)?,
                None => get(client, &name).await?.parse::<Module>()?.path,
            };
            let upgraded =
                client.post(&route(&["modules", &name, "upgrade"])?, &ModuleUpgrade { path }).await?;
            wait_for_start(app, client, upgraded).await?;
        }
        Verb::Uninstall(args) => uninstall::run(app, client, args).await?,
        Verb::Call(args) => call::run(client, args).await?,
    }
    Ok(Exit::Done)
}

fn absolute(path: &Path) -> Outcome<String> {
    Ok(std::path::absolute(path).context("find the current folder")?.display().to_string())
}

async fn get(client: &Client, name: &str) -> Outcome<ApiResponse> {
    client.get(&route(&["modules", name])?, &[]).await
}

async fn install(app: &App, client: &Client, path: &str, confirm: ConfirmArgs) -> Outcome<()> {
    let body = ModuleInstall { path: path.to_owned(), take_over: app.is_preview() };
    let installed = match client.post("/modules", &body).await {
        Err(failure) if failure.code.as_deref() == Some("namespace_exists") => {
            let body = ModuleInstall { take_over: true, ..body };
            let preview = client.preview_post("/modules", &body).await?;
            app.out.warn(&preview_text(&preview));
            let name = preview
                .events
                .iter()
                .find_map(|event| event.payload.get("module")?.as_str())
                .ok_or(failure)?;
            app.confirm(
                confirm.yes,
                &format!("give the module the namespace `{name}` with its objects and grants"),
                name,
            )?;
            client.post("/modules", &body).await?
        }
        result => result?,
    };
    wait_for_start(app, client, installed).await
}

/// The server limits how long a start takes.
async fn wait_for_start(app: &App, client: &Client, mut response: ApiResponse) -> Outcome<()> {
    loop {
        let Module { name, version, status, cause, warnings, .. } = response.parse()?;
        for warning in &warnings {
            app.out.warn(warning);
        }
        match status {
            ModuleStatus::Starting => tokio::time::sleep(POLL_EVERY).await,
            ModuleStatus::Running => {
                return app.report(&format!("Module {name} {version} is running."), &MODULE, &response.body);
            }
            ModuleStatus::Stopped | ModuleStatus::Uninstalling => {
                let cause = cause.as_deref().unwrap_or("it is being uninstalled");
                return Err(Failure::error(format!("{name} is installed, but not running: {cause}"))
                    .hint("the server's log has what the module printed"));
            }
        }
        response = get(client, &name).await?;
    }
}
