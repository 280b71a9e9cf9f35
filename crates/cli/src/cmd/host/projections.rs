//! `charter system projections`: shows the state of projections, and rebuilds them while the server runs.

use crate::{
    app::App,
    client::{Client, route, typed},
    cmd::shared::args::ConfirmArgs,
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{Progress, TableLayout, column, with_members},
};
use charter_api_types::{Operation, Projection, RebuildRequest, SkipRequest};
use charter_events::suggested_command;
use indicatif::HumanDuration;
use reqwest::Method;
use serde_json::Value;
use std::time::Duration;

/// How often the progress of an operation is read.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// How many requests in a row may fail: the server may be restarting.
const UNANSWERED_MAX: u32 = 120;

const PROJECTION: TableLayout = TableLayout {
    of: "Projection",
    columns: &[
        column("PROJECTION", "/name"),
        column("STATUS", "/status"),
        column("BEHIND", "/behind"),
        column("VERSION", "/version"),
        column("ACTIVE", "/read"),
        column("KEPT", "/kept"),
        column("NEW", "/new"),
        column("STOPPED AT", "/stopped"),
        column("OPERATION", "/operation"),
    ],
    name: "/name",
    view: Some(with_generations),
};

const OPERATION: TableLayout = TableLayout {
    of: "Operation",
    columns: &[
        column("OPERATION", "/id"),
        column("KIND", "/kind"),
        column("TARGET", "/target"),
        column("STATE", "/state"),
        column("DONE", "/done"),
        column("OF", "/total"),
        column("DETAIL", "/detail"),
    ],
    name: "/id",
    view: Some(with_time_left),
};

/// Adds the server's estimate to the step of an operation.
fn with_time_left(row: &Value) -> Outcome<Value> {
    let Operation { detail, seconds_left, .. } = typed(row)?;
    let with_time = |seconds| format!("{detail}, about {} left", HumanDuration(Duration::from_secs(seconds)));
    Ok(with_members(row, seconds_left.map(|seconds| ("detail", with_time(seconds).into()))))
}

/// Summarizes the generations for a table: the active one, those that are kept, the progress of new ones, and why one
/// stopped.
fn with_generations(row: &Value) -> Outcome<Value> {
    let Projection { generations, .. } = typed(row)?;
    let read = generations.iter().find(|it| it.active).map(|it| it.number);
    let kept = generations.iter().filter(|it| !it.active && !it.is_new).map(|it| it.number).collect();
    let new = generations
        .iter()
        .filter(|it| it.is_new)
        .map(|it| format!("{} at {}", it.number, it.offset))
        .collect();
    let fault = generations.iter().find_map(|it| it.error.as_ref());
    let stopped = fault.map(|fault| format!("{}: {}", fault.offset, fault.why));
    Ok(with_members(row, [("read", read.into()), ("kept", kept), ("new", new), ("stopped", stopped.into())]))
}

#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct WaitArgs {
    /// Start the operation and print it, without waiting for its end
    #[arg(long)]
    no_wait: bool,
}

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List projections, their state and their generations
    #[command(alias = "list")]
    Ls,
    /// List running and past operations, newest first
    Operations,
    /// Build a new generation beside the active one, compare both, and activate the new one
    Rebuild {
        /// Name of the projection
        name: String,
        /// Don't activate the new generation. `switch` does it later
        #[arg(long)]
        hold: bool,
        /// Activate the new generation even if it differs from the active one
        #[arg(long, conflicts_with = "hold")]
        accept_difference: bool,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Cancel the running operation of a projection. The active generation stays
    Cancel {
        /// Name of the projection
        name: String,
    },
    /// Continue the last operation of a projection that was stopped
    Resume {
        /// Name of the projection
        name: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Activate the generation that was built with `--hold`
    Switch {
        /// Name of the projection
        name: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Activate the previous generation again
    Rollback {
        /// Name of the projection
        name: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Drop the generation that is kept for `rollback`, to free its space
    Prune {
        /// Name of the projection
        name: String,
    },
    /// Skip the event that a projection stopped at. Needs `--reason`, which is recorded
    #[command(after_help = example(&["charter system projections skip directory 4711 --reason 'row too large' --yes"]))]
    Skip {
        /// Name of the projection
        name: String,
        /// Offset of the event
        offset: u64,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls => app.out.rows(&PROJECTION, &client.list_unpaged("/projections").await?)?,
        Verb::Operations => app.out.rows(&OPERATION, &client.list_unpaged("/operations").await?)?,
        Verb::Rebuild { name, hold, accept_difference, wait } => {
            let body = RebuildRequest { switch: !hold, accept_difference };
            let started = client.post(&route(&["projections", &name, "rebuild"])?, &body).await?;
            return wait_until_ended(app, &client, started.parse()?, wait).await;
        }
        Verb::Switch { name, wait } => return start_operation(app, &client, &name, "switch", wait).await,
        Verb::Rollback { name, wait } => return start_operation(app, &client, &name, "rollback", wait).await,
        Verb::Prune { name } => {
            let pruned = client.send(Method::POST, &route(&["projections", &name, "prune"])?).await?;
            app.report_change("Projection", "keeps no earlier generation", &PROJECTION, &pruned.body)?;
        }
        Verb::Cancel { name } => {
            let id = running_operation(&client, &name).await?;
            client.send(Method::POST, &route(&["operations", &id, "cancel"])?).await?;
            app.out.note(&format!(
                "Cancelled. `{command}` continues it.",
                command = suggested_command!("charter system projections resume {}", name)
            ));
        }
        Verb::Resume { name, wait } => {
            let id = last_operation(&client, &name).await?;
            let resumed = client.send(Method::POST, &route(&["operations", &id, "resume"])?).await?;
            return wait_until_ended(app, &client, resumed.parse()?, wait).await;
        }
        Verb::Skip { name, offset, confirm } => skip(app, &client, &name, offset, confirm).await?,
    }
    Ok(Exit::Done)
}

async fn start_operation(app: &App, client: &Client, name: &str, what: &str, wait: WaitArgs) -> Outcome {
    let started = client.send(Method::POST, &route(&["projections", name, what])?).await?;
    wait_until_ended(app, client, started.parse()?, wait).await
}

async fn skip(app: &App, client: &Client, name: &str, offset: u64, confirm: ConfirmArgs) -> Outcome<()> {
    if app.reason().is_none_or(|reason| reason.trim().is_empty()) {
        return Err(Failure::usage("`--reason` is missing").hint("it is recorded with the skipped event"));
    }
    app.confirm(confirm.yes, &format!("skip the event at offset {offset} in {name} permanently"), name)?;
    let body = SkipRequest { offset };
    let response = client.post(&route(&["projections", name, "skip"])?, &body).await?;
    app.report_change(
        "Projection",
        &format!("continues without the event at offset {offset}"),
        &PROJECTION,
        &response.body,
    )
}

/// Returns the running operation of a projection.
async fn running_operation(client: &Client, name: &str) -> Outcome<String> {
    let all: Vec<Projection> = parse_rows(client.list_unpaged("/projections").await?)?;
    let found = all.into_iter().find(|projection| projection.name == name);
    let found = found.ok_or_else(|| Failure::error(format!("there is no projection `{name}`")))?;
    let id = found.operation.map(|id| id.to_string());
    id.ok_or_else(|| Failure::new(Exit::Conflict, format!("`{name}` has no running operation")))
}

/// Returns the latest operation of a projection.
async fn last_operation(client: &Client, name: &str) -> Outcome<String> {
    let all: Vec<Operation> = parse_rows(client.list_unpaged("/operations").await?)?;
    let on_it = |operation: &&Operation| {
        operation.kind.starts_with("projection.")
            && operation.target.rsplit_once('/').is_some_and(|(projection, _)| projection == name)
    };
    let last = all.iter().find(on_it).map(|operation| operation.id.to_string());
    last.ok_or_else(|| Failure::error(format!("`{name}` has had no operation yet")))
}

fn parse_rows<T: serde::de::DeserializeOwned>(rows: Vec<Value>) -> Outcome<Vec<T>> {
    Ok(serde_json::from_value(Value::Array(rows))?)
}

/// Waits until an operation has ended. Interrupting the wait does not stop the operation.
async fn wait_until_ended(app: &App, client: &Client, started: Operation, wait: WaitArgs) -> Outcome {
    let id = started.id.to_string();
    if wait.no_wait {
        app.out.one(&OPERATION, &serde_json::to_value(&started)?)?;
        return Ok(Exit::Done);
    }
    let at = route(&["operations", &id])?;
    let mut bar: Option<Progress> = None;
    let mut step = String::new();
    let mut unanswered = 0;
    let ended = loop {
        let operation: Operation = tokio::select! {
            _ = tokio::signal::ctrl_c() => {
                app.out.note(&format!("Operation {id} continues at the server."));
                return Ok(Exit::Error);
            }
            polled = poll_operation(client, &at, &mut unanswered) => match polled? {
                Some(operation) => operation,
                None => continue,
            },
        };
        if operation.state != "running" {
            break operation;
        }
        if operation.detail != step {
            if let Some(of_last_step) = bar.take() {
                of_last_step.finish();
            }
            step = operation.detail;
        }
        // A step without events to apply has no known length, and gets a spinner in place of a full bar.
        let total = Some(operation.total).filter(|total| operation.done < *total);
        let what = format!("{}: {step}", operation.target);
        bar.get_or_insert_with(|| app.out.progress(&what, total)).set_position(operation.done);
    };
    if let Some(bar) = bar {
        bar.finish();
    }
    outcome(app, &ended)
}

fn outcome(app: &App, ended: &Operation) -> Outcome {
    let Operation { target, detail, .. } = ended;
    match ended.state.as_str() {
        "done" => {
            app.out.one(&OPERATION, &serde_json::to_value(ended)?)?;
            Ok(Exit::Done)
        }
        "cancelled" => Err(Failure::new(Exit::Conflict, format!("`{target}` was stopped: {detail}")).hint(
            "`charter system projections resume` continues; `skip` skips an event that can't be applied",
        )),
        _ => Err(Failure::error(format!("`{target}`: {detail}"))),
    }
}

/// Reads the state of an operation, after a short delay. Returns `None` if the server does not respond, which is no
/// error for a while.
async fn poll_operation(client: &Client, at: &str, unanswered: &mut u32) -> Outcome<Option<Operation>> {
    tokio::time::sleep(POLL_EVERY).await;
    match client.get(at, &[]).await {
        Ok(answer) => {
            *unanswered = 0;
            answer.parse().map(Some)
        }
        Err(failure) if failure.exit == Exit::Error && *unanswered < UNANSWERED_MAX => {
            *unanswered += 1;
            Ok(None)
        }
        Err(failure) => Err(failure),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    const TIME: &str = "2026-03-01T12:00:00Z";

    #[test]
    fn operation_shows_its_time_left() {
        let row = json!({
            "id": uuid::Uuid::nil(), "kind": "rebuild", "target": "directory", "state": "running", "done": 1, "total": 9,
            "detail": "filling its tables", "seconds_left": 600, "started_at": TIME, "updated_at": TIME,
        });
        assert_eq!(
            OPERATION.cells(&row).unwrap().last().unwrap(),
            "filling its tables, about 10 minutes left"
        );
    }

    #[test]
    fn projection_table_summarizes_generations() {
        let mut generations = [1, 2, 3].map(|number| {
            json!({"number": number, "version": 1, "active": number == 2, "new": number == 3, "offset": 1200,
                   "created_at": TIME})
        });
        generations[1]["error"] = json!({"offset": 7, "why": "no such row"});
        let row = json!({
            "name": "directory", "about": "", "status": "stopped", "behind": 3, "version": 1, "generations": generations,
        });
        assert_eq!(
            PROJECTION.cells(&row).unwrap(),
            ["directory", "stopped", "3", "1", "2", "1", "3 at 1200", "7: no such row", "-"]
        );
    }
}
