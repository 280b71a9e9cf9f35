//! `charter system replay rebuild`: rebuilds projections from the log in a separate store, and compares them row by row
//! with the active ones. The store that is examined is only read.

use super::tool_failure;
use crate::{
    app::App,
    cmd::shared::times::now,
    exit::{Exit, Failure, Outcome, ResultExt},
};
use charter_replay_tools::{
    Progress,
    rebuild::{Difference, Rebuilt, TableComparison, rebuild},
};
use charter_server::store::{Access, StoreArgs, StoreLocation, store_failure};
use charter_store::Store;
use charter_tables::{PROJECTIONS, Projection, projection};
use serde_json::{Value, json};
use std::{fmt::Write, path::PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct Rebuild {
    #[command(flatten)]
    store: StoreArgs,
    /// Projections to rebuild [default: all]
    #[arg(value_name = "NAME", value_parser = parse_name)]
    names: Vec<String>,
    /// Keep the new tables in this new folder, in the SQLite file `tables.db`
    #[arg(long, value_name = "FOLDER")]
    into: Option<PathBuf>,
}

fn parse_name(text: &str) -> Result<String, String> {
    match projection(text) {
        Some(known) => Ok(known.spec().name.to_owned()),
        None => {
            let known: Vec<&str> = PROJECTIONS.iter().map(|known| known.spec().name).collect();
            Err(format!("use one of {}", known.join(", ")))
        }
    }
}

pub(super) async fn run_rebuild(app: &App, args: Rebuild) -> Outcome {
    if let Some(folder) = args.into.as_ref().filter(|folder| folder.exists()) {
        return Err(Failure::usage(format!("`{}` already exists", folder.display()))
            .hint("name a new folder, which is then created"));
    }
    let selected: Vec<&'static dyn Projection> = PROJECTIONS
        .iter()
        .filter(|known| args.names.is_empty() || args.names.iter().any(|name| name == known.spec().name))
        .copied()
        .collect();
    let examined = args.store.location()?.open(Access::ReadOnly).await?;
    let temporary = match &args.into {
        Some(_) => None,
        None => Some(tempfile::tempdir().context("create a folder for the new tables")?),
    };
    let target = args.into.clone().or_else(|| temporary.as_ref().map(|folder| folder.path().join("new")));
    let rebuilt = StoreLocation::Folder(target.unwrap_or_default()).open(Access::Server).await;
    let rebuilt = match rebuilt {
        Ok(rebuilt) => rebuilt,
        Err(failure) => {
            examined.close().await;
            return Err(failure.into());
        }
    };
    let done = rebuild_all(app, examined.store.as_ref(), rebuilt.store.as_ref(), &selected).await;
    examined.close().await;
    rebuilt.close().await;
    print_results(app, &done?)
}

async fn rebuild_all(
    app: &App,
    examined: &dyn Store,
    rebuilt: &dyn Store,
    selected: &[&'static dyn Projection],
) -> Outcome<Vec<Rebuilt>> {
    let end = examined.head().await.map_err(|error| store_failure(&error))?.offset;
    let mut built = Vec::new();
    for one in selected {
        let bar = app.out.progress(&format!("building {}", one.spec().name), Some(end.get()));
        let done =
            rebuild(examined, rebuilt, *one, now(), |Progress { at, .. }| bar.set_position(at.get())).await;
        bar.finish();
        built.push(done.map_err(|error| tool_failure(&error))?);
    }
    Ok(built)
}

fn print_results(app: &App, built: &[Rebuilt]) -> Outcome {
    let value = Value::from(built.iter().map(to_json).collect::<Vec<_>>());
    app.out.value(&value, || built.iter().map(to_text).collect())?;
    let wrong: Vec<&str> = built.iter().filter(|one| differs(one)).map(|one| one.projection).collect();
    if wrong.is_empty() {
        return Ok(Exit::Done);
    }
    Err(Failure::error(format!("these projections differ from the log: {}", wrong.join(", ")))
        .hint("`charter system projections rebuild NAME` rebuilds them at the server"))
}

const fn differs(one: &Rebuilt) -> bool {
    matches!(one.compared, TableComparison::Differs { .. } | TableComparison::DigestDiffers)
}

fn to_json(one: &Rebuilt) -> Value {
    let (compared, differences, more) = match &one.compared {
        TableComparison::Equal => ("equal", &[][..], 0),
        TableComparison::Differs { rows, more } => ("differs", rows.as_slice(), *more),
        TableComparison::DigestDiffers => ("digest_differs", &[][..], 0),
        TableComparison::OtherVersion { .. } => ("other_version", &[][..], 0),
        TableComparison::NothingRead => ("nothing_read", &[][..], 0),
    };
    let difference = |row: &Difference| {
        json!({"table": row.table, "key": row.key, "columns": row.columns, "in_live": row.in_live,
            "in_rebuilt": row.in_rebuilt})
    };
    json!({
        "projection": one.projection,
        "version": one.version,
        "up_to": one.up_to,
        "rows": one.rows,
        "digest": hex::encode(one.digest),
        "compared": compared,
        "differences": differences.iter().map(difference).collect::<Vec<_>>(),
        "more_differences": more,
    })
}

fn to_text(one: &Rebuilt) -> String {
    let Rebuilt { projection, rows, up_to, .. } = one;
    let mut text = format!("{projection}: {rows} rows up to event {up_to}, ");
    match &one.compared {
        TableComparison::Equal => text.push_str("equal to the active tables.\n"),
        TableComparison::NothingRead => text.push_str("not compared: there are no active tables yet.\n"),
        TableComparison::OtherVersion { live } => {
            let own_version = one.version;
            // Writing to a string never fails.
            let _ = writeln!(text, "not compared: version {live} is active, and this is {own_version}.");
        }
        TableComparison::DigestDiffers => {
            text.push_str("DIFFERENT from the active tables, which changed too fast to say where.\n");
        }
        TableComparison::Differs { rows, more } => {
            text.push_str("DIFFERENT from the active tables:\n");
            for row in rows {
                let _ = writeln!(text, "  {} {}: {}", row.table, row.key, difference_text(row));
            }
            if *more > 0 {
                let _ = writeln!(text, "  and {more} more rows");
            }
        }
    }
    text
}

fn difference_text(row: &Difference) -> String {
    match (row.in_live, row.in_rebuilt) {
        (true, false) => "is only in the active tables".to_owned(),
        (false, _) => "is missing in the active tables".to_owned(),
        (true, true) => format!("differs in {}", row.columns.join(", ")),
    }
}
