//! `charter user ls`: the accounts, today or at an earlier version.

use super::sharing::SharingArgs;
use crate::{
    app::App,
    client::{Client, Rows},
    cmd::shared::{
        args::{AsOfArgs, LimitArgs, SearchArgs},
        lists::print_rows,
        table_layouts::ACCOUNT,
    },
    exit::{Failure, Outcome},
    output::{Format, word_of},
};
use charter_api_types::User;

const PATH: &str = "/users";
const KINDS: [&str; 2] = ["person", "service"];
const STATUSES: [&str; 5] = ["active", "invited", "suspended", "awaiting_deletion", "erased"];

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    sharing: SharingArgs,
    #[command(flatten)]
    search: SearchArgs,
    /// Only users of this kind: `person` or `service`
    #[arg(long, value_name = "KIND")]
    kind: Option<String>,
    /// Only users with this status: `active`, `invited`, `suspended`, `awaiting_deletion` or `erased`
    #[arg(long, value_name = "STATUS")]
    status: Option<String>,
    #[command(flatten)]
    limit: LimitArgs,
    #[command(flatten)]
    as_of: AsOfArgs,
}

pub(super) async fn run(app: &App, client: &Client, args: Args) -> Outcome<()> {
    let Args { sharing, search, kind, status, limit, as_of } = args;
    let filters: Vec<(&str, String)> = [("kind", kind), ("status", status)]
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?)))
        .collect();
    let query = [search.query(), as_of.query()].concat();
    let is_short = matches!(app.out.format(), Format::Table | Format::Name) && as_of.is_now();
    if is_short || sharing.on.is_some() {
        return sharing.list(app, client, PATH, &[query, filters].concat(), limit, &ACCOUNT).await;
    }
    let found = if as_of.is_now() || filters.is_empty() {
        with_details(client, &[query, filters].concat(), limit).await?
    } else {
        filter_here(client, &query, &filters, limit).await?
    };
    print_rows(app, &found, limit, &ACCOUNT)
}

async fn with_details(client: &Client, query: &[(&str, String)], limit: LimitArgs) -> Outcome<Rows> {
    client.list(PATH, &[query, &[("details", "true".to_owned())]].concat(), limit.limit).await
}

/// The server filters only today's accounts.
async fn filter_here(
    client: &Client,
    query: &[(&str, String)],
    filters: &[(&str, String)],
    LimitArgs { limit }: LimitArgs,
) -> Outcome<Rows> {
    for (name, value) in filters {
        let known: &[&str] = if *name == "kind" { &KINDS } else { &STATUSES };
        if !known.contains(&value.as_str()) {
            return Err(Failure::usage(format!("`--{name}` must be one of `{}`", known.join("`, `"))));
        }
    }
    let mut found = with_details(client, query, LimitArgs::NONE).await?;
    let is_wanted = |user: &User| {
        filters.iter().all(|(name, value)| {
            *value == if *name == "kind" { word_of(user.kind) } else { word_of(user.status) }
        })
    };
    let users = found.parse()?;
    found.rows =
        users.iter().zip(found.rows).filter(|(user, _)| is_wanted(user)).map(|(_, row)| row).collect();
    found.has_more = found.rows.len() > limit;
    found.rows.truncate(limit);
    Ok(found)
}
