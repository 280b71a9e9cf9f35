//! `charter system doctor`: examines a store without changing it. Checks that it can be opened, that it has the schema
//! this build needs, that both ends of the log verify, that this build can fold it, which servers run on it, and
//! whether the stream follows. It also recommends second factors and step-up, and reads the identity provider's
//! metadata.

use crate::{
    app::App,
    cmd::shared::times::now,
    exit::{Exit, Failure, Outcome, error_chain},
    output::{OWN_ROWS, TableLayout, column},
};
use charter_control::{StartProgress, fold_log};
use charter_events::{EVENT_TYPES, Head};
use charter_policy::Policy;
use charter_server::{
    loss::{Examination, examine, examine_closed},
    nats::NatsArgs,
    schema::{SchemaVersions, schema_versions},
    store::{Access, OpenStore, StoreArgs, StoreLocation, store_failure},
};
use charter_store::verify::check_ends;
use protection::{Protection, ProtectionArgs};
use std::sync::Arc;

mod backups;
mod clock;
mod keepers;
mod protection;
mod provider;
mod stream;

/// The number of events before the head that are verified.
const TAIL_EVENTS: u64 = 10_000;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    nats: NatsArgs,
    #[command(flatten)]
    backups: backups::BackupArgs,
    #[command(flatten)]
    protection: ProtectionArgs,
    #[command(flatten)]
    provider: provider::ProviderArgs,
    /// Don't compute the policy from the log, which is faster
    #[arg(long)]
    no_fold: bool,
}

const SHAPE: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[column("CHECK", "/check"), column("RESULT", "/result"), column("DETAIL", "/detail")],
    name: "/check",
    view: None,
};

/// The results of the checks, in order.
struct Findings(Vec<Finding>);

#[derive(serde::Serialize)]
struct Finding {
    check: String,
    result: &'static str,
    detail: String,
}

const WRONG: &str = "WRONG";

impl Findings {
    fn push(&mut self, check: &str, result: Result<String, String>) {
        let (label, detail) = match result {
            Ok(detail) => ("ok", detail),
            Err(detail) => (WRONG, detail),
        };
        self.0.push(Finding { check: check.to_owned(), result: label, detail });
    }

    fn push_protection(&mut self, check: &str, protection: Protection) {
        match protection {
            Protection::InPlace(detail) => self.push(check, Ok(detail)),
            Protection::Recommended(detail) => {
                self.0.push(Finding { check: check.to_owned(), result: "advice", detail })
            }
        }
    }

    fn wrong(&self) -> usize {
        self.0.iter().filter(|row| row.result == WRONG).count()
    }
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let location = args.store.location()?;
    let nats = args.nats.config("charter system doctor")?;
    // A data folder that has lost its whole log can't be opened.
    if let StoreLocation::Folder(folder) = &location
        && matches!(charter_store_sqlite::has_events(folder).await, Ok(false))
        && let Some(loss) = examine_closed(&location, None).await?.loss
    {
        return Err(Failure::error(loss.to_string()).hint(loss.advice()));
    }
    let opened = location.open(Access::ReadOnly).await?;
    let mut findings = Findings(Vec::new());
    let build = format!("charter {}, {} event types", env!("CARGO_PKG_VERSION"), EVENT_TYPES.len());
    findings.push("this build", Ok(build));
    check_location(&mut findings, &location).await?;
    let head = check_log(&mut findings, &opened).await?;
    findings.push("clock", clock::examine(opened.store.as_ref()).await);
    findings.push("lost events", lost_events(&location, &opened).await);
    let policy = if args.no_fold { None } else { check_fold(app, &mut findings, &opened, &head).await };
    if location.is_shared() {
        findings.push("servers", active_servers(&opened).await);
    }
    if let Some(nats) = nats {
        findings.push("stream", stream::examine(&nats, opened.store.as_ref(), &head).await);
    }
    match args.backups.examine(&location, opened.store.as_ref(), policy.as_ref()).await {
        Ok(found) => found.into_iter().for_each(|protection| findings.push_protection("backups", protection)),
        Err(cause) => findings.push("backups", Err(cause)),
    }
    if let Some(policy) = &policy {
        findings.push_protection("second factors", args.protection.examine_factors(policy));
        for protection in keepers::examine(policy) {
            findings.push_protection("keepers", protection);
        }
    }
    findings.push_protection("step-up", args.protection.examine_step_up());
    match args.provider.examine().await {
        Ok(found) => {
            found.into_iter().for_each(|protection| findings.push_protection("provider", protection))
        }
        Err(cause) => findings.push("provider", Err(cause)),
    }
    opened.close().await;
    app.out.many_rows(&SHAPE, &findings.0)?;
    match findings.wrong() {
        0 => Ok(Exit::Done),
        count => Err(Failure::error(format!("{count} of {} checks failed", findings.0.len()))),
    }
}

async fn check_location(findings: &mut Findings, location: &StoreLocation) -> Outcome<()> {
    let SchemaVersions { found, known } = schema_versions(location).await?;
    let what = if location.is_shared() { "database" } else { "folder" };
    findings.push(what, Ok(location.to_string()));
    findings.push("schema", Ok(format!("{found}; this build needs {known}")));
    // Opens the store like a server does, so that a missing privilege is reported by name.
    if location.is_shared() {
        let opened = location.open(Access::Server).await;
        let opened = match opened {
            Ok(opened) => opened,
            Err(failure) => {
                findings.push("rights", Err(failure.message));
                return Ok(());
            }
        };
        findings.push("rights", Ok("the role has all that a server needs".to_owned()));
        // Locking the log writes nothing, but a read-only database refuses it.
        let locked = opened.store.append().await.map(|_| "the database takes writes".to_owned());
        findings.push(
            "writes",
            locked.map_err(|error| format!("the database takes no writes: {}", error_chain(&error))),
        );
        opened.close().await;
    }
    Ok(())
}

async fn check_log(findings: &mut Findings, opened: &OpenStore) -> Outcome<Head> {
    let head = opened.store.head().await.map_err(|error| store_failure(&error))?;
    let recorded = format!("offset {} of log {}, recorded {}", head.offset, head.log_id, head.recorded_at);
    findings.push("head", Ok(recorded));
    let ends = check_ends(opened.store.as_ref(), TAIL_EVENTS).await;
    let checked = head.offset.get().min(TAIL_EVENTS);
    findings.push(
        "chain",
        ends.map(|_| format!("the first and the last {checked} events verify")).map_err(|e| error_chain(&e)),
    );
    Ok(head)
}

async fn check_fold(app: &App, findings: &mut Findings, opened: &OpenStore, head: &Head) -> Option<Policy> {
    let bar = Arc::new(app.out.progress("folding", Some(head.offset.get())));
    let shown = Arc::clone(&bar);
    let progress: charter_control::StartProgressFn =
        Arc::new(move |p: StartProgress| shown.set_position(p.done.get()));
    let folded = fold_log(opened.store.as_ref(), Some(&progress)).await;
    drop((bar, progress));
    match folded {
        Ok(folded) => {
            let from = folded.from_snapshot.map(|offset| offset.get());
            findings.push("fold", Ok(describe_policy(&folded.policy, from)));
            let digest = hex::encode(folded.policy.digest());
            findings.push("state", Ok(format!("version {} digest {digest}", folded.policy.version())));
            if let Some(cause) = clock::waiting_erasures(opened.store.as_ref(), &folded.policy).await {
                findings.push("erasures", Err(cause));
            }
            Some(folded.policy)
        }
        Err(error) => {
            findings.push("fold", Err(error_chain(&error)));
            None
        }
    }
}

async fn lost_events(location: &StoreLocation, opened: &OpenStore) -> Result<String, String> {
    let examined = examine(location, Some(opened.store.as_ref()), None).await;
    let Examination { loss, unread } = examined.map_err(|failure| failure.message)?;
    let unread: String = unread.iter().flat_map(|what| ["not examined: ", what.as_str(), "; "]).collect();
    match loss {
        None => Ok(format!("{unread}neither `{}` nor the tables show any", location.data_folder().display())),
        Some(loss) if loss.is_by_restore => Ok(format!("{unread}a backup was restored: {loss}")),
        Some(loss) => Err(format!("{unread}{loss}: {}", loss.advice())),
    }
}

async fn active_servers(opened: &OpenStore) -> Result<String, String> {
    let servers = opened.store.active_servers(now()).await.map_err(|error| error_chain(&error))?;
    let each = servers.iter().map(|s| format!("{} (build {}, version {})", s.server, s.build, s.version));
    match servers.len() {
        0 => Ok("none is running".to_owned()),
        count => Ok(format!("{count} running: {}", each.collect::<Vec<_>>().join(", "))),
    }
}

fn describe_policy(policy: &Policy, from_snapshot: Option<u64>) -> String {
    let start = from_snapshot
        .map_or_else(|| "without a snapshot".to_owned(), |at| format!("from the snapshot at {at}"));
    format!(
        "version {} {start}: {} users, {} groups, {} roles, {} permissions",
        policy.version(),
        policy.users().count(),
        policy.groups().count(),
        policy.roles().count(),
        policy.permissions().count()
    )
}
