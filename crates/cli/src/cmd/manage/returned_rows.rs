//! `charter application confirm`: gives users and customers who have returned to the tables their withheld access back.

use crate::{
    app::App,
    client::Client,
    cmd::shared::{args::ConfirmArgs, values::counted},
    exit::{Failure, Outcome, ResultExt},
    output::{TableLayout, column},
};
use charter_api_types::{ReturnedRow, RowsConfirmation, RowsConfirmed};
use std::collections::BTreeSet;

/// The most ids in one request.
const IDS_AT_ONCE: usize = 1_000;

const RETURNED: TableLayout = TableLayout {
    of: "ReturnedRow",
    columns: &[column("ID", "/name"), column("VANISHED", "/vanished_at"), column("WITHHELD", "/withheld")],
    name: "/name",
    view: None,
};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The ids that mean the same as before, such as `user:17` or `team:7`. Without any, all that have returned
    #[arg(value_name = "ID")]
    ids: Vec<String>,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

pub(crate) async fn run(app: &App, client: &Client, args: &Args) -> Outcome<()> {
    let listed = client.list("/sync/returned", &[], usize::MAX).await?.rows;
    let mut rows: Vec<ReturnedRow> =
        serde_json::from_value(listed.into()).context("read the returned ids")?;
    let names: BTreeSet<&str> = rows.iter().map(|row| row.name.as_str()).collect();
    if let Some(unknown) = args.ids.iter().find(|id| !names.contains(id.as_str())) {
        return Err(Failure::error(format!("`{unknown}` awaits no confirmation"))
            .hint("`charter application confirm --preview` lists the ids that do"));
    }
    let chosen: BTreeSet<&String> = args.ids.iter().collect();
    rows.retain(|row| chosen.is_empty() || chosen.contains(&row.name));
    rows.sort_by(|one, other| one.name.cmp(&other.name));
    app.out.many_rows(&RETURNED, &rows)?;
    if app.is_preview() || rows.is_empty() {
        return Ok(());
    }
    let ids = counted(rows.len(), "id");
    if chosen.is_empty() {
        app.confirm(
            args.confirm.yes,
            &format!("give {ids} their earlier access, even if an id was reused"),
            "all",
        )?;
    }
    let mut dropped = 0;
    for page in rows.chunks(IDS_AT_ONCE) {
        let confirmation = RowsConfirmation { ids: page.iter().map(|row| row.id).collect() };
        loop {
            let step: RowsConfirmed = client.post("/sync/confirmations", &confirmation).await?.parse()?;
            dropped += step.dropped;
            if !step.unfinished {
                break;
            }
        }
    }
    if dropped > 0 {
        app.out.warn(&format!(
            "warning: of the withheld grants, memberships and objects, {dropped} could not be given back, for example \
             because an object is gone or a user is no longer a member"
        ));
    }
    app.out.note(&format!("Confirmed {ids}."));
    Ok(())
}
