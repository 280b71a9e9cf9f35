//! `charter audit diff`: which users gain and lose which permissions.

use crate::{
    app::App,
    cmd::shared::{
        heading::{self, HeadingArgs},
        names::user_name,
        object_names::resolve_optional,
        summary_text,
        times::{parse_first_version, parse_last_version},
    },
    example::example,
    exit::{Exit, Outcome},
    output::Format,
};
use charter_api_types::DiffResponse;
use charter_events::PermissionKey;
use charter_store::AsOf;

/// The most lines that the server sends at once.
const LINES_OF_PAGE: u32 = 500;
const ROWS_DEFAULT: usize = 1_000;

#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter audit diff --from 20 --user alice"]))]
pub(crate) struct Args {
    /// First version: an offset, a date, a time such as 2026-03-01T12:00:00Z, or how long ago, such as `12h` or `30d`
    #[arg(long, value_parser = parse_first_version, value_name = "OFFSET|TIME")]
    from: AsOf,
    /// Second version; a date means the end of that day in UTC [default: now]
    #[arg(long, value_parser = parse_last_version, value_name = "OFFSET|TIME")]
    to: Option<AsOf>,
    /// Only changes for this user
    #[arg(long)]
    user: Option<String>,
    /// Only changes on this object, as `type:id` such as server:s1, or `global` for platform-wide ones
    #[arg(long)]
    object: Option<String>,
    /// Only changes of this permission
    #[arg(long)]
    permission: Option<PermissionKey>,
    /// List a change for an administrator on each object instead of once
    #[arg(long)]
    every_place: bool,
    /// Fail if there are more individual changes than this. Only JSON and YAML list these changes, so the default does
    /// not limit text output. 0 leaves them out
    #[arg(long, default_value_t = ROWS_DEFAULT, value_name = "ROWS")]
    rows: usize,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let is_text = matches!(app.out.format(), Format::Table | Format::Name);
    let mut query = vec![("from", args.from.to_string()), ("lines", LINES_OF_PAGE.to_string())];
    let client = app.client()?;
    if let Some(user) = &args.user {
        query.push(("user", user_name(&client, user).await?));
    }
    query.extend(resolve_optional(&client, args.object.clone()).await?.map(|object| ("object", object)));
    query.extend(args.permission.as_ref().map(|key| ("permission", key.to_string())));
    query.extend(args.every_place.then(|| ("every_place", "true".to_owned())));
    let mut first_query = query.clone();
    first_query.extend(args.to.map(|to| ("to", to.to_string())));
    let rows = if is_text && args.rows == ROWS_DEFAULT { 0 } else { args.rows };
    first_query.push(("rows", rows.to_string()));
    let answer = client.get("/history/diff", &first_query).await?;
    if !is_text {
        app.out.value(&answer.body, String::new)?;
        return Ok(Exit::Done);
    }
    let DiffResponse { from, to, mut summary, reused_names, .. } = answer.parse()?;
    // The present moves on between the pages.
    query.push(("to", args.to.map_or_else(|| to.at.to_string(), |to| to.to_string())));
    query.push(("rows", "0".to_owned()));
    while let Some(next) = summary.next {
        let query = [query.clone(), vec![("lines_from", next.to_string())]].concat();
        let page = client.get("/history/diff", &query).await?.parse::<DiffResponse>()?.summary;
        summary.lines.extend(page.lines);
        summary.next = page.next;
    }
    heading::of_comparison(from.policy_version, from.at, to.policy_version, to.at)
        .reused_names(&reused_names)
        .filter("user", args.user)
        .filter("object", args.object)
        .filter("permission", args.permission)
        .print(app, HeadingArgs::default())?;
    app.out.line(&summary_text::whole(&summary).join("\n"))?;
    Ok(Exit::Done)
}
