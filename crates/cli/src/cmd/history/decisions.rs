//! `charter audit decisions`: lists, explains and exports recorded decisions.

mod ocsf;

use crate::{
    app::App,
    client::{Client, typed},
    cmd::shared::{
        args::LimitArgs,
        decision_log_text::what_is_missing,
        heading::{Heading, HeadingArgs, other_holders},
        names::{parse_permission, user_name},
        object_names,
        row_words::scope_name,
        table_layouts::GRANT,
        times::{parse_first_version, parse_last_version},
        values::counted,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{Format, TableLayout, column, rows_of, with_members, word_of},
};
use charter_api_types::{RecordedDecision, RecordedDecisionList, RecordedExplanation};
use charter_events::{GrantId, PermissionKey, Timestamp};
use charter_store::AsOf;
use serde_json::{Value, json};
use uuid::Uuid;

const ROWS_PER_REQUEST: usize = 500;

const DECISION: TableLayout = TableLayout {
    of: "RecordedDecision",
    columns: &[
        column("DECISION", "/id"),
        column("LAST", "/last_at"),
        column("TIMES", "/count"),
        column("USER", "/user/username /user/id"),
        column("PERMISSION", "/permission"),
        column("ON", "/on"),
        column("ANSWER", "/answer"),
        column("CALLER", "/caller/username /caller/id"),
    ],
    name: "/id",
    view: Some(in_words),
};

#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter audit decisions --user chiara --verdict deny --from 7d"]))]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Option<Verb>,
    #[command(flatten)]
    filter: DecisionFilterArgs,
    #[command(flatten)]
    limit: LimitArgs,
    #[command(flatten)]
    heading: HeadingArgs,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// List recorded decisions, which is the default
    #[command(after_help = example(&["charter audit decisions ls --object server:survival"]))]
    Ls {
        #[command(flatten)]
        filter: DecisionFilterArgs,
        #[command(flatten)]
        limit: LimitArgs,
        #[command(flatten)]
        heading: HeadingArgs,
    },
    /// Explain a recorded decision as it was decided
    #[command(after_help = example(&["charter audit decisions why 019b6a3c-51e0-7d42-9a17-3c5e0f000007"]))]
    Why {
        /// Its id, as `charter audit decisions` shows it
        decision: Uuid,
    },
    /// Print recorded decisions as OCSF API Activity events, one a line
    #[command(after_help = example(&["charter audit decisions export --from 2h > decisions.ndjson"]))]
    Export {
        #[command(flatten)]
        filter: DecisionFilterArgs,
    },
}

#[derive(Debug, Default, PartialEq, clap::Args)]
struct DecisionFilterArgs {
    /// Only decisions about this user
    #[arg(long)]
    user: Option<String>,
    /// Only decisions that this user or service asked for
    #[arg(long, value_name = "USER")]
    caller: Option<String>,
    /// Only decisions on this object, as `type:id`
    #[arg(long)]
    object: Option<String>,
    /// Only decisions about this permission
    #[arg(long, value_parser = parse_permission::<PermissionKey>)]
    permission: Option<PermissionKey>,
    /// Only checks that this grant decided
    #[arg(long, value_name = "ID")]
    grant: Option<GrantId>,
    /// Only checks with this answer
    #[arg(long, value_parser = ["allow", "deny"])]
    verdict: Option<String>,
    /// Start at a date, a time, or some time ago, such as `12h` or `30d`
    #[arg(long, value_parser = |text: &str| only_time(parse_first_version(text)?), value_name = "TIME")]
    from: Option<Timestamp>,
    /// End at a date, a time, or some time ago
    #[arg(long, value_parser = |text: &str| only_time(parse_last_version(text)?), value_name = "TIME")]
    to: Option<Timestamp>,
}

fn only_time(bound: AsOf) -> Result<Timestamp, String> {
    match bound {
        AsOf::Time(time) => Ok(time),
        AsOf::Offset(_) => Err("decisions have no offsets: give a date, a time, or some time ago".to_owned()),
    }
}

impl DecisionFilterArgs {
    async fn into_query(self, client: &Client) -> Outcome<Vec<(&'static str, String)>> {
        let mut query = Vec::new();
        if let Some(user) = &self.user {
            query.push(("user", user_name(client, user).await?));
        }
        if let Some(caller) = &self.caller {
            query.push(("caller", user_name(client, caller).await?));
        }
        query.extend(
            object_names::resolve_optional(client, self.object).await?.map(|object| ("object", object)),
        );
        query.extend(self.permission.map(|key| ("permission", key.to_string())));
        query.extend(self.grant.map(|grant| ("grant", grant.to_string())));
        query.extend(self.verdict.map(|verdict| ("verdict", verdict)));
        query.extend(self.from.map(|from| ("from", from.to_string())));
        query.extend(self.to.map(|to| ("to", to.to_string())));
        Ok(query)
    }
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    if args.verb.is_some() && args.filter != DecisionFilterArgs::default() {
        return Err(Failure::usage("filters come after `ls` or `export`"));
    }
    let client = app.client()?;
    match args.verb {
        None => list(app, &client, args.filter, args.limit.limit, args.heading).await?,
        Some(Verb::Ls { filter, limit, heading }) => list(app, &client, filter, limit.limit, heading).await?,
        Some(Verb::Why { decision }) => explain(app, &client, decision).await?,
        Some(Verb::Export { filter }) => {
            let mut is_first = true;
            let print = |page: &RecordedDecisionList| {
                if std::mem::take(&mut is_first) {
                    app.out.warn(&omissions(page).join("\n"));
                }
                page.items
                    .iter()
                    .try_for_each(|item| app.out.line(&ocsf::api_activity(item, page.log_id).to_string()))
            };
            read_pages(&client, "/decisions", &filter.into_query(&client).await?, usize::MAX, print).await?;
        }
    }
    Ok(Exit::Done)
}

async fn list(
    app: &App,
    client: &Client,
    filter: DecisionFilterArgs,
    rows_max: usize,
    heading: HeadingArgs,
) -> Outcome<()> {
    let filters = filter.into_query(client).await?;
    let mut rows = Vec::new();
    let mut missing = None;
    let collect = |page: &RecordedDecisionList| {
        missing.get_or_insert_with(|| omissions(page));
        rows.extend(page.items.iter().map(|item| json!(item)));
        Ok(())
    };
    let has_more = read_pages(client, "/decisions", &filters, rows_max, collect).await?;
    let out = Heading::new("What was Charter asked, and what did it answer?")
        .query(&filters)
        .omissions(missing.unwrap_or_default())
        .cut(has_more, rows_max)
        .print(app, heading)?;
    out.rows(&DECISION, &rows)
}

/// Prints the decisions that a route without filters lists, after what they lack.
pub(crate) async fn print_from(app: &App, client: &Client, path: &str, rows_max: usize) -> Outcome<()> {
    let mut rows = Vec::new();
    let mut missing = None;
    let collect = |page: &RecordedDecisionList| {
        missing.get_or_insert_with(|| omissions(page));
        rows.extend(page.items.iter().map(|item| json!(item)));
        Ok(())
    };
    let has_more = read_pages(client, path, &[], rows_max, collect).await?;
    missing.iter().flatten().try_for_each(|sentence| app.out.line(sentence))?;
    if has_more {
        app.out.line(&format!("Only the newest {rows_max} are listed."))?;
    }
    app.out.rows(&DECISION, &rows)
}

fn omissions(page: &RecordedDecisionList) -> Vec<String> {
    what_is_missing(&page.coverage).into_iter().chain(page.reused_names.iter().map(other_holders)).collect()
}

/// Hands over the pages. Returns whether there may be more rows.
async fn read_pages(
    client: &Client,
    path: &str,
    filters: &[(&str, String)],
    mut rows_left: usize,
    mut take: impl FnMut(&RecordedDecisionList) -> Outcome<()>,
) -> Outcome<bool> {
    let mut cursor = None;
    loop {
        let mut query = filters.to_vec();
        query.push(("limit", rows_left.clamp(1, ROWS_PER_REQUEST).to_string()));
        query.extend(cursor.clone().map(|cursor| ("cursor", cursor)));
        let page: RecordedDecisionList = client.get(path, &query).await?.parse()?;
        take(&page)?;
        rows_left = rows_left.saturating_sub(page.items.len());
        cursor = page.next;
        if cursor.is_none() || rows_left == 0 {
            return Ok(cursor.is_some());
        }
    }
}

fn place_of(decision: &RecordedDecision) -> Option<String> {
    let deleted = || decision.object_id.map(|id| format!("{id} (deleted)"));
    let place = decision.scope.as_ref().map(scope_name).or_else(deleted)?;
    Some(match &decision.unregistered_object {
        Some(object) => format!("{object} in {place}"),
        None => place,
    })
}

fn in_words(row: &Value) -> Outcome<Value> {
    let decision: RecordedDecision = typed(row)?;
    let verdict = decision.allowed.map(|allowed| if allowed { "allow" } else { "deny" }.to_owned());
    let answer = verdict.unwrap_or_else(|| word_of(decision.kind));
    Ok(with_members(row, [("on", place_of(&decision).into()), ("answer", answer.into())]))
}

async fn explain(app: &App, client: &Client, id: Uuid) -> Outcome<()> {
    let response = client.get(&format!("/decisions/{id}"), &[]).await?;
    let explained: RecordedExplanation = response.parse()?;
    app.out.value(&response.body, || explanation_text(app, &explained))?;
    let grants = explained.explanation.map_or(explained.grants, |explanation| explanation.grants);
    if !grants.is_empty() && app.out.format() == Format::Table {
        app.out.line("")?;
        app.out.rows(&GRANT, &rows_of(&grants))?;
    }
    Ok(())
}

fn explanation_text(app: &App, explained: &RecordedExplanation) -> String {
    let recorded = &explained.recorded;
    let caller = recorded.caller.as_ref().map_or_else(|| "An erased user".to_owned(), ToString::to_string);
    let user = recorded.user.to_string();
    let question = match (&recorded.permission, place_of(recorded)) {
        (Some(key), Some(place)) => format!("whether {user} has {key} on {place}"),
        (Some(key), None) => format!("where {user} has {key}"),
        (None, place) => format!("for all permissions of {user} on {}", place.unwrap_or_default()),
    };
    let grants = counted(explained.grant_count, "grant");
    let answer = match &explained.explanation {
        Some(explanation) => {
            let is_allowed = explanation.decision.allowed;
            format!(
                "{}, {}",
                app.out.mark(if is_allowed { "yes" } else { "no" }, is_allowed),
                explanation.summary
            )
        }
        None if explained.grant_count > explained.grants.len() as u64 => {
            format!(
                "Only the first {} are shown of the {grants} that it depended on.",
                explained.grants.len()
            )
        }
        None => format!("It depended on {grants}."),
    };
    format!(
        "{caller} asked {question}, at {} and version {}:\n{answer}",
        recorded.at, recorded.policy_version
    )
}
