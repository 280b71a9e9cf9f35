//! Lists the requests of both kinds in one table.

use crate::{
    app::App,
    client::{Client, Rows, typed},
    cmd::{
        manage::escalate,
        shared::{args::LimitArgs, lists::print_rows, names::user_name},
    },
    exit::Outcome,
    output::{Format, TableLayout, column, csv_of_report, with_members, word_of},
};
use charter_api_types::{AccessRequest, Escalation, EscalationNote};
use charter_events::{Timestamp, duration_text};
use serde::Deserialize;
use serde_json::{Value, json};
use std::cmp::Reverse;

pub(super) const REQUESTS: &str = "/access-requests";

pub(super) const REQUEST: TableLayout = TableLayout {
    of: "AccessRequest",
    columns: &[
        column("REQUEST", "/id"),
        column("USER", "/user"),
        column("ACCESS", "/access"),
        column("ON", "/on"),
        column("LENGTH", "/length"),
        column("STATE", "/state"),
        column("REASON", "/reason"),
        csv_of_report("requests"),
    ],
    name: "/id",
    view: Some(in_words),
};

/// Who answers a request: an owner of the object, or those whom an eligibility names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Kind {
    Owner,
    Eligibility,
    Any,
}

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Only your own
    #[arg(long, conflicts_with = "to_answer")]
    own: bool,
    /// Only those that wait for an answer that you can give
    #[arg(long)]
    to_answer: bool,
    /// Only those in this state
    #[arg(long, value_parser = ["pending", "granted", "declined", "withdrawn", "lapsed"])]
    state: Option<String>,
    /// Only requests to an owner, or only requests by an eligibility
    #[arg(long, value_enum, default_value = "any")]
    kind: Kind,
    #[command(flatten)]
    limit: LimitArgs,
}

pub(super) async fn run(app: &App, client: &Client, args: Args) -> Outcome<()> {
    let kind = args.kind;
    let limit = args.limit.limit;
    let mut found = Rows::default();
    if kind != Kind::Eligibility {
        let view = args.own.then_some("own").or(args.to_answer.then_some("to_answer"));
        let filters =
            [view.map(|view| ("view", view.to_owned())), args.state.clone().map(|state| ("state", state))];
        found = client.list(REQUESTS, &filters.into_iter().flatten().collect::<Vec<_>>(), limit).await?;
    }
    if kind != Kind::Owner {
        match add_escalations(client, &args, &mut found).await {
            Err(failure) if kind == Kind::Any && failure.status == Some(403) => {
                app.out.warn(&format!(
                    "incomplete: requests by an eligibility are missing: {}",
                    failure.message
                ));
            }
            added => added?,
        }
        let dated = found.rows.into_iter().map(|row| Ok((AnyRequest::of(&row)?.asked_at(), row)));
        let mut dated = dated.collect::<Outcome<Vec<_>>>()?;
        dated.sort_by_key(|(asked_at, _)| Reverse(*asked_at));
        found.rows = dated.into_iter().map(|(_, row)| row).collect();
        found.has_more |= found.rows.len() > limit;
        found.rows.truncate(limit);
    }
    if app.out.format() == Format::Table {
        found.rows = found.rows.iter().map(with_named_object).collect::<Outcome<_>>()?;
    }
    print_rows(app, &found, args.limit, &REQUEST)
}

async fn add_escalations(client: &Client, args: &Args, found: &mut Rows) -> Outcome<()> {
    let caller = user_name(client, "me").await?;
    let states: &[&str] = match args.state.as_deref().or(args.to_answer.then_some("pending")) {
        None => &[""],
        Some("granted") => &["approved", "active", "expired", "revoked", "extended"],
        Some("declined") => &["denied"],
        Some("withdrawn") => &["cancelled"],
        Some(same) => &[same],
    };
    for state in states {
        let mut query = Vec::from_iter(args.own.then(|| ("user", caller.clone())));
        query.extend((!state.is_empty()).then(|| ("state", (*state).to_owned())));
        let page = client.list("/escalations", &query, args.limit.limit).await?;
        found.has_more |= page.has_more;
        found.may_hide_rows = found.may_hide_rows.max(page.may_hide_rows);
        for (escalation, row) in page.parse()?.iter().zip(page.rows) {
            found.rows.extend((!args.to_answer || waits_for(escalation, &caller)).then_some(row));
        }
    }
    Ok(())
}

fn waits_for(it: &Escalation, caller: &str) -> bool {
    let is_by_caller = |vote: &EscalationNote| vote.by.as_ref().is_some_and(|by| by.id.to_string() == caller);
    let has_voted = it.approvals.iter().chain(&it.denials).any(is_by_caller);
    it.state == "pending" && it.approver && it.user.id.to_string() != caller && !has_voted
}

/// A row of the list, which has both kinds of request.
#[derive(Deserialize)]
#[serde(untagged)]
enum AnyRequest {
    ToOwner(Box<AccessRequest>),
    ByEligibility(Box<Escalation>),
}

impl AnyRequest {
    fn of(row: &Value) -> Outcome<Self> {
        typed(row)
    }

    fn asked_at(&self) -> Timestamp {
        match self {
            Self::ToOwner(request) => request.opened_at,
            Self::ByEligibility(escalation) => escalation.requested_at,
        }
    }
}

/// The dashboard asks for an object by its id, which says nothing to a reader.
fn with_named_object(row: &Value) -> Outcome<Value> {
    let AnyRequest::ToOwner(request) = AnyRequest::of(row)? else { return Ok(row.clone()) };
    let name = match request.object {
        None => format!("{} (missing or hidden)", request.reference),
        Some(object) if uuid::Uuid::try_parse(&object.external_id).is_ok() => {
            format!("{}:{}", object.object_type, object.name)
        }
        Some(object) => format!("{}:{}", object.object_type, object.external_id),
    };
    Ok(with_members(row, [("reference", name.into())]))
}

fn in_words(row: &Value) -> Outcome<Value> {
    let it = match AnyRequest::of(row)? {
        AnyRequest::ToOwner(request) => request,
        AnyRequest::ByEligibility(it) => {
            let members = [("access", it.role.into()), ("on", it.scope.into())];
            return Ok(with_members(&escalate::in_words(row)?, members));
        }
    };
    let keys = || it.permissions.iter().map(|known| known.key.as_str()).collect::<Vec<_>>().join(", ");
    let state = word_of(it.state);
    let state = match (&it.lapse_cause, &it.answer) {
        (Some(cause), _) => format!("{state}: {}", cause.replace('_', " ")),
        (None, Some(answer)) => {
            let by = answer.by.to_string();
            let note = if answer.reason.is_empty() { String::new() } else { format!(": {}", answer.reason) };
            format!("{state} by {by}{note}")
        }
        (None, None) => state,
    };
    Ok(json!({
        "id": it.id,
        "user": it.user.to_string(),
        "access": it.role.as_ref().map_or_else(keys, |role| role.slug.clone()),
        "on": it.reference,
        "length": it.seconds.map_or_else(|| "no end".to_owned(), duration_text),
        "state": state,
        "reason": it.reason,
    }))
}
