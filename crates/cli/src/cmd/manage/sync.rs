//! `charter application sync`: makes Charter equal to an application's own tables.

use crate::{
    app::App,
    client,
    cmd::shared::{documents::read_document, values::counted},
    exit::{Exit, Failure, Outcome, ResultExt},
    output::{TableLayout, as_sent, column},
    prompts::variable,
};
use charter_daemon::LogQueue;
use charter_sync::{Address, DATABASE_VARIABLE, Error, Report, Settings, SyncFile};
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// How many faults are printed as text.
const PRINTED_FAULTS_MAX: usize = 50;

const DIFFERENCE: TableLayout = TableLayout {
    columns: &[
        column("OUTCOME", "/outcome"),
        column("ITEM", "/description"),
        column("DIFFERS IN", "/changed"),
    ],
    name: "/description",
    view: as_sent,
};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// YAML file with the SQL queries. `CHARTER_SYNC_DATABASE` can hold the address of the database
    file: PathBuf,
    /// Keep running, and compare what transactions mark as changed
    #[arg(long)]
    follow: bool,
    /// With `--follow`: address and port for `/metrics` and `/healthz`
    #[arg(long, value_name = "ADDRESS", requires = "follow")]
    metrics_listen: Option<SocketAddr>,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    if args.follow && app.is_preview() {
        return Err(Failure::usage(
            "`--preview` lists the differences once, so it can't be combined with `--follow`",
        ));
    }
    let failure = |error| failure_of(&args.file, error);
    let settings = settings(app, &args.file)?;
    if args.follow {
        return follow(settings, &args).await;
    }
    let mut bar = None;
    let progress = |done, total| {
        bar.get_or_insert_with(|| app.out.progress("comparing", Some(total))).set_position(done);
    };
    let result = if app.is_preview() {
        charter_sync::preview(settings, progress).await
    } else {
        charter_sync::repair(settings, progress).await
    };
    if let Some(bar) = bar {
        bar.finish();
    }
    print(app, &result.map_err(failure)?)
}

fn settings(app: &App, path: &Path) -> Outcome<Settings> {
    let text = read_document(path)?;
    let mut file: SyncFile =
        charter_yaml::read(&text, |path| matches!(path, ["database" | "container_type" | "every"])).map_err(
            |error| Failure::usage(format!("`{}` is not a file of queries: {error}", path.display())),
        )?;
    let address = match (variable(DATABASE_VARIABLE), file.database.take()) {
        (Some(text), _) => Address::parse(&text, Path::new("")),
        (None, Some(text)) => Address::parse(&text, path.parent().unwrap_or(Path::new(""))),
        (None, None) => {
            return Err(Failure::usage(format!("`{}` has no `database`", path.display()))
                .hint(format!("add the database's address there, or set `{DATABASE_VARIABLE}`")));
        }
    };
    let target = app.target()?;
    // The ordinary client accepts answers from a server that is without its database, which a comparison must not.
    let client = charter_client::Client::builder(target.server).timeout(REQUEST_TIMEOUT).build()?;
    let client = client.with_secret(target.secret).with_reason(app.reason());
    address.and_then(|address| Settings::new(file, address, client)).map_err(|error| failure_of(path, error))
}

async fn follow(settings: Settings, args: &Args) -> Outcome {
    let (queue, _logs) = LogQueue::start();
    tracing_subscriber::fmt().with_writer(move || queue.clone()).with_ansi(false).with_target(false).init();
    let stop = charter_server::shutdown_signal()?;
    if let Some(address) = args.metrics_listen {
        let address =
            charter_sync::serve_metrics(address).await.context(format_args!("listen on {address}"))?;
        tracing::info!("metrics are at http://{address}/metrics");
    }
    tokio::select! {
        Err(error) = charter_sync::follow(settings) => Err(failure_of(&args.file, error)),
        () = stop => Ok(Exit::Done),
    }
}

fn print(app: &App, report: &Report) -> Outcome {
    let Report { created, changed, removed, faults, .. } = report;
    if faults.len() > PRINTED_FAULTS_MAX {
        app.out
            .warn(&format!("warning: only the first {PRINTED_FAULTS_MAX} of {} faults follow", faults.len()));
    }
    for fault in faults.iter().take(PRINTED_FAULTS_MAX) {
        app.out.warn(&format!("warning: {fault}"));
    }
    let is_unchanged = created + changed + removed == 0;
    if app.is_preview() {
        if !is_unchanged || app.out.format() != crate::output::Format::Table {
            app.out.many_rows(&DIFFERENCE, &report.differences)?;
        }
        app.out.note(&format!(
            "{created} to create, {changed} to change, {removed} to remove. Nothing was changed."
        ));
    } else {
        let summary = || match (is_unchanged, faults.is_empty()) {
            (true, true) => "Charter already equals the tables.\n".to_owned(),
            _ => format!("{created} created, {changed} changed, {removed} removed.\n"),
        };
        app.out.value(&serde_json::to_value(report).context("write the result")?, summary)?;
    }
    if faults.is_empty() {
        return Ok(Exit::Done);
    }
    Err(Failure::error(format!(
        "Charter can't equal the tables because of {}",
        counted(faults.len(), "fault")
    ))
    .hint("correct the rows or the queries that the warnings name, and run the command again"))
}

fn failure_of(file: &Path, error: Error) -> Failure {
    match error {
        Error::File(_) | Error::InvalidQuery { .. } => {
            Failure::usage(format!("in `{}`: {error}", file.display()))
        }
        Error::Locked => {
            Failure::error(error.to_string()).hint("`--preview` lists the differences without the lock")
        }
        Error::Charter(error) if error.code() == Some("integration_boundary") => client::failure_of(&error)
            .hint("give the application's own token, in `CHARTER_TOKEN` or with `--token-file`"),
        Error::Charter(error) => client::failure_of(&error),
        _ => Failure::error(error.to_string()),
    }
}
