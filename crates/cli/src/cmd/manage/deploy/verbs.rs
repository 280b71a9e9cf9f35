//! `charter deploy ls`, `show`, `diff` and `collect`.

use crate::{
    app::App,
    client::Client,
    cmd::shared::{args::LimitArgs, lists::list},
    exit::{Exit, Failure, Outcome},
    output::{TableLayout, as_table, column, rows_of, text_of},
};
use charter_api_types::{AppDetails, AppDifference, AppVersion, CollectRequest, CollectResult, List};
use charter_deploy_bucket::{AppName, VersionId};
use charter_server::input::parse_seconds;

const APP: TableLayout = TableLayout {
    of: "AppSummary",
    columns: &[
        column("APP", "/name"),
        column("VERSION", "/version"),
        column("SEQUENCE", "/sequence"),
        column("SINCE", "/switched_at"),
    ],
    name: "/name",
    view: None,
};

const SWITCH: TableLayout = TableLayout {
    of: "AppSwitch",
    columns: &[
        column("SEQUENCE", "/sequence"),
        column("VERSION", "/version"),
        column("ROLLBACK", "/rollback"),
        column("STORED", "/stored"),
        column("WHEN", "/recorded_at"),
        column("BY", "/user/username /user/id"),
        column("REASON", "/reason"),
    ],
    name: "/version",
    view: None,
};

const CLASS: TableLayout = TableLayout {
    of: "AppClass",
    columns: &[
        column("CLASS", "/name"),
        column("ACCESS", "/access"),
        column("CONFIG", "/config"),
        column("COMPONENT", "/component"),
    ],
    name: "/name",
    view: None,
};

const NODE: TableLayout = TableLayout {
    of: "AppNode",
    columns: &[
        column("NODE", "/name"),
        column("VERSION", "/version"),
        column("SEQUENCE", "/sequence"),
        column("BEHIND", "/behind"),
        column("LAST SEEN", "/last_seen"),
        column("PROBLEM", "/problem").if_set(),
    ],
    name: "/name",
    view: None,
};

#[derive(Debug, clap::Subcommand)]
pub(super) enum Verb {
    /// List the apps, or the deploys and rollbacks of one
    Ls {
        /// The app
        #[arg(long, value_name = "TENANT/APP")]
        app: Option<AppName>,
        #[command(flatten)]
        limit: LimitArgs,
    },
    /// Show the classes and the nodes of an app
    #[command(alias = "get")]
    Show {
        /// The app
        #[arg(long, value_name = "TENANT/APP")]
        app: AppName,
        /// Show the classes of this version instead
        #[arg(value_name = "VERSION")]
        id: Option<VersionId>,
    },
    /// Show what differs between two versions: classes, rules and the names of values
    Diff {
        /// The app
        #[arg(long, value_name = "TENANT/APP")]
        app: AppName,
        /// The earlier version; by default the one that the later one replaced
        #[arg(long, value_name = "VERSION")]
        from: Option<VersionId>,
        /// The later version; by default the current one
        #[arg(long, value_name = "VERSION")]
        to: Option<VersionId>,
    },
    /// Delete old versions from the bucket now
    Collect {
        /// The app
        #[arg(long, value_name = "TENANT/APP")]
        app: AppName,
        /// How many earlier versions to keep; by default as many as the server keeps
        #[arg(long, value_name = "COUNT")]
        keep: Option<u16>,
        /// Delete only versions that are at least this old, such as 30m or 0; by default 1h
        #[arg(long, value_name = "DURATION", value_parser = parse_age)]
        older_than: Option<u32>,
    },
}

fn parse_age(text: &str) -> Result<u32, &'static str> {
    if matches!(text, "0" | "0s") { Ok(0) } else { parse_seconds(text) }
}

pub(super) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = &app.client()?;
    match verb {
        Verb::Ls { app: None, limit } => list(app, client, "/apps", &[], limit, &APP).await?,
        Verb::Ls { app: Some(name), limit } => {
            list(app, client, &format!("/apps/{name}/history"), &[], limit, &SWITCH).await?;
        }
        Verb::Show { app: name, id: None } => show(app, client, &name).await?,
        Verb::Show { app: name, id: Some(id) } => {
            let response = client.get(&format!("/apps/{name}/versions/{id}"), &[]).await?;
            let classes = table(&CLASS, &response.parse::<AppVersion>()?.classes)?;
            app.out.value(&response.body, || classes)?;
        }
        Verb::Diff { app: name, from, to } => diff(app, client, &name, from, to).await?,
        Verb::Collect { app: name, keep, older_than } => {
            let dry_run = app.is_preview();
            collect(app, client, &name, &CollectRequest { keep, older_than_seconds: older_than, dry_run })
                .await?;
        }
    }
    Ok(Exit::Done)
}

async fn show(app: &App, client: &Client, name: &AppName) -> Outcome<()> {
    let response = client.get(&format!("/apps/{name}"), &[]).await?;
    let AppDetails { current, sequence, recorded_sequence, nodes, .. } = response.parse()?;
    if recorded_sequence > sequence {
        app.out.warn(&format!(
            "warning: the log has reached sequence {recorded_sequence}, so the bucket has lost deploys: deploy again"
        ));
    }
    let Some(AppVersion { version, classes, .. }) = current else {
        return app.out.value(&response.body, || format!("{name} has no version."));
    };
    let classes = table(&CLASS, &classes)?;
    let nodes = if nodes.is_empty() { "No node runs it.".to_owned() } else { table(&NODE, &nodes)? };
    app.out.value(&response.body, || {
        format!("{name} is at version {} (sequence {sequence}).\n\n{classes}\n\n{nodes}", printable(&version))
    })
}

async fn diff(
    app: &App,
    client: &Client,
    name: &AppName,
    from: Option<VersionId>,
    to: Option<VersionId>,
) -> Outcome<()> {
    let to: AppVersion = match to {
        Some(id) => client.get(&format!("/apps/{name}/versions/{id}"), &[]).await?.parse()?,
        None => {
            let details: AppDetails = client.get(&format!("/apps/{name}"), &[]).await?.parse()?;
            details.current.ok_or_else(|| Failure::error(format!("{name} has no version")))?
        }
    };
    let from = from.map(|id| id.to_string()).or(to.previous).unwrap_or_else(|| "none".to_owned());
    let response = client.get(&format!("/apps/{name}/diff/{from}/{}", to.version), &[]).await?;
    let differences: List<AppDifference> = response.parse()?;
    if differences.items.is_empty() {
        app.out.note("The versions have the same classes, rules and values.");
    }
    app.out.value(&response.items()?.into(), || lines(&differences.items))
}

async fn collect(app: &App, client: &Client, name: &AppName, request: &CollectRequest) -> Outcome<()> {
    let response = client.post_query(&format!("/apps/{name}/collect"), &[], request).await?;
    let CollectResult { deleted, interrupted } = response.parse()?;
    if interrupted {
        app.out.warn("warning: a deploy interrupted the collection: run it again");
    } else if deleted.is_empty() {
        app.out.note(&format!("{name} has no version to delete."));
    }
    let what = if request.dry_run { "Would delete" } else { "Deleted" };
    app.out.value(&response.body, || {
        deleted.iter().map(|version| format!("{what} version {}.\n", printable(version))).collect()
    })
}

fn table(layout: &TableLayout, items: &[impl serde::Serialize]) -> Outcome<String> {
    Ok(as_table(layout, &rows_of(items))?.trim_end().to_owned())
}

/// Returns one line for each difference.
pub(super) fn lines(differences: &[AppDifference]) -> String {
    differences.iter().map(|difference| printable(&difference.text) + "\n").collect()
}

/// Escapes control characters.
pub(super) fn printable(text: &str) -> String {
    text_of(&text.into())
}
