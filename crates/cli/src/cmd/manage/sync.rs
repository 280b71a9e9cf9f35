//! `charter application sync`: makes Charter equal to an application's own tables.

use crate::{
    app::App,
    client,
    cmd::shared::{documents::read_document, values::counted},
    exit::{Exit, Failure, Outcome, ResultExt},
    output::{OWN_ROWS, TableLayout, column},
    prompts::variable,
};
use charter_daemon::LogQueue;
use charter_sync::{Address, CheckedFile, DATABASE_VARIABLE, Error, Report, Settings, SyncFile};
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// How many faults are printed as text.
const PRINTED_FAULTS_MAX: usize = 50;

const DIFFERENCE: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("OUTCOME", "/outcome"),
        column("ITEM", "/description"),
        column("DIFFERS IN", "/changed"),
    ],
    name: "/description",
    view: None,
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
    /// Only create the triggers for the file's `tables`, and give ROLE the rights that `--follow` needs. With
    /// `--preview`, print the statements for a migration
    #[arg(long, value_name = "ROLE", num_args = 0..=1, require_equals = true, conflicts_with = "follow")]
    install_triggers: Option<Option<String>>,
    /// Only accept the database as the application's own, after it was restored or replaced
    #[arg(long, conflicts_with_all = ["follow", "install_triggers"])]
    accept_database: bool,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    if (args.follow || args.accept_database) && app.is_preview() {
        return Err(Failure::usage(
            "`--preview` lists the differences once, so it can't be combined with `--follow` or `--accept-database`",
        ));
    }
    let failure = |error| failure_of(&args.file, error);
    let file = read_file(&args.file)?;
    if let Some(role) = &args.install_triggers {
        return install_triggers(app, &file, role.as_deref(), &args.file).await;
    }
    let settings = settings(app, file)?;
    if args.follow {
        return follow(settings, &args).await;
    }
    if args.accept_database {
        charter_sync::accept_database(&settings).await.map_err(failure)?;
        app.out.note("The database is accepted. The next run makes Charter equal to it.");
        return Ok(Exit::Done);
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

async fn install_triggers(app: &App, file: &CheckedFile, role: Option<&str>, path: &Path) -> Outcome {
    let failure = |error| failure_of(path, error);
    if app.is_preview() {
        let statements = charter_sync::trigger_statements(file, role).map_err(failure)?;
        let script = || statements.iter().map(|statement| format!("{statement};\n")).collect();
        app.out.value(&statements.clone().into(), script)?;
    } else {
        charter_sync::install_triggers(file, role).await.map_err(failure)?;
        app.out.note("The triggers are installed.");
    }
    Ok(Exit::Done)
}

fn read_file(path: &Path) -> Outcome<CheckedFile> {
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
    address
        .and_then(|address| CheckedFile::new(file, &text, address))
        .map_err(|error| failure_of(path, error))
}

fn settings(app: &App, file: CheckedFile) -> Outcome<Settings> {
    let target = app.target()?;
    // The ordinary client accepts answers from a server that is without its database, which a comparison must not.
    let client = charter_client::Client::builder(target.server).timeout(REQUEST_TIMEOUT).build()?;
    let client = client.with_secret(target.secret).with_reason(app.reason());
    Ok(Settings::new(file, client))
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
    if report.is_other_database {
        app.out.warn(&format!("warning: {}", Error::OtherDatabase));
    }
    if report.unconfirmed > 0 {
        app.out.warn(&format!("warning: {}", charter_sync::unconfirmed_notice(report.unconfirmed)));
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
    let count = faults.iter().filter(|fault| fault.concerns_access()).count();
    if count == 0 {
        return Ok(Exit::Done);
    }
    Err(Failure::error(format!("Charter can't equal the tables because of {}", counted(count, "fault")))
        .hint("correct the rows or the queries that the warnings name, and run the command again"))
}

fn failure_of(file: &Path, error: Error) -> Failure {
    match error {
        Error::File(_) | Error::InvalidQuery { .. } | Error::WrongColumns { .. } => {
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
