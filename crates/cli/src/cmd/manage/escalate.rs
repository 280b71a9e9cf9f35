//! `charter escalate`: takes a role for a time, and acts on escalations.

use crate::{
    app::App,
    client::{ApiResponse, Client, route, typed},
    cmd::shared::{
        args::LimitArgs,
        eligibility_layouts::{TARGET, rules_text},
        escalation_requests::{seconds_within_maximum, warn_about_denies},
        lists::list,
        names::user_name,
        object_names,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{TableLayout, column, csv_of_report, text_of, with_members},
};
use charter_api_types::{
    Escalation, EscalationApproval, EscalationCreate, EscalationDryRun, EscalationNote, EscalationReason,
};
use charter_events::duration_text;
use charter_server::input::parse_seconds;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;
use uuid::Uuid;

const CONFIRMATION_WAIT: Duration = Duration::from_secs(5);
const CONFIRMATION_POLL_EVERY: Duration = Duration::from_millis(250);

pub(super) const ESCALATION: TableLayout = TableLayout {
    of: "Escalation",
    columns: &[
        column("ESCALATION", "/id"),
        column("USER", "/user"),
        column("ROLE", "/role"),
        column("ON", "/scope"),
        column("FOR", "/length"),
        column("STATE", "/state"),
        column("END", "/ends_at"),
        column("BREAK-GLASS", "/break_glass").if_set(),
        column("CLUSTER", "/cluster").if_set(),
        column("TICKET", "/ticket").if_set(),
        column("REASON", "/reason"),
        csv_of_report("requests"),
    ],
    name: "/id",
    view: Some(in_words),
};

fn requester(it: &Escalation) -> String {
    let without_account = it.direct.as_ref().and_then(|direct| direct.cluster_user.as_ref());
    without_account.map_or_else(|| it.user.to_string(), |name| format!("{name} (no account)"))
}

/// Returns what is known from the cluster, if anything.
fn cluster_text(it: &Escalation) -> Option<String> {
    let direct = it.direct.as_ref().map(|_| "direct");
    let end =
        it.end_confirmed.map(|is_confirmed| if is_confirmed { "end confirmed" } else { "end unconfirmed" });
    let parts: Vec<_> = direct.into_iter().chain(end).collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

pub(super) fn in_words(row: &Value) -> Outcome<Value> {
    let it: Escalation = typed(row)?;
    let note = |note: &EscalationNote| {
        format!(
            "{} at {} {}",
            note.by.as_ref().map_or_else(|| "the server".to_owned(), ToString::to_string),
            note.at,
            note.reason
        )
    };
    let notes = |notes: &[EscalationNote]| notes.iter().map(note).collect::<Vec<_>>();
    let words = json!({
        "id": it.id, "direct": it.direct.is_some(), "user": requester(&it), "role": it.role, "scope": it.scope, "length": duration_text(it.seconds),
        "state": it.state, "ends_at": it.ends_at, "ticket": it.ticket, "reason": it.reason, "extends": it.extends,
        "break_glass": it.rules.break_glass.then_some(if it.needs_review { "needs review" } else { "reviewed" }),
        "requested_at": it.requested_at, "activated_at": it.activated_at, "rules": rules_text(&it.rules),
        "approved_by": notes(&it.approvals), "denied_by": notes(&it.denials),
        "ended_by": it.early_end.as_ref().map(note), "reviewed_by": it.review.as_ref().map(note),
    });
    Ok(with_members(&words, cluster_text(&it).map(|text| ("cluster", text.into()))))
}

#[derive(Debug, clap::Args)]
#[command(subcommand_negates_reqs = true)]
#[command(after_help = example(&["charter escalate targets"]))]
pub(crate) struct Args {
    /// The role; say why with `--reason`
    #[arg(long, value_name = "ROLE", required = true)]
    to: Option<String>,
    /// `global` or `TYPE:ID`; needed only if you are eligible for the role in several places, or to choose a
    /// Kubernetes namespace below a folder
    #[arg(long, value_name = "OBJECT", requires = "to")]
    on: Option<String>,
    /// Use your eligibility for emergencies, which raises an alarm
    #[arg(long, requires = "to")]
    break_glass: bool,
    #[command(flatten)]
    request: RequestArgs,
    #[command(subcommand)]
    verb: Option<Verb>,
}

#[derive(Debug, Default, PartialEq, clap::Args)]
struct RequestArgs {
    /// How long, such as 30m; by default 1h. A duration above the maximum is shortened
    #[arg(long = "for")]
    #[arg(value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    seconds: Option<u32>,
    /// A reference to another system, such as INC-42
    #[arg(long)]
    ticket: Option<String>,
    /// Only say when it would end, and what is missing
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    /// Only those of this user, or `me`
    #[arg(long)]
    user: Option<String>,
    /// Only those in this state, such as pending, active, unreviewed or unconfirmed
    #[arg(long)]
    state: Option<String>,
    #[command(flatten)]
    limit: LimitArgs,
}

#[derive(Debug, clap::Args)]
struct IdArg {
    /// The escalation
    id: Uuid,
}

#[derive(Debug, clap::Args)]
struct ApproveArgs {
    /// The escalation
    id: Uuid,
    /// Shorten it to this length, such as 30m
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    seconds: Option<u32>,
}

#[derive(Debug, clap::Args)]
struct OwnArg {
    /// The escalation; by default your own, if there is only one
    id: Option<Uuid>,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// List the roles that you may escalate to
    Targets(LimitArgs),
    /// List the escalations that are open, need a review, or whose end a cluster has not confirmed
    #[command(name = "ls", alias = "status")]
    Status(ListArgs),
    /// List all escalations, newest first
    History(ListArgs),
    /// Show an escalation, and who decided on it
    #[command(alias = "get")]
    Show(IdArg),
    /// Approve a request
    Approve(ApproveArgs),
    /// Decline a request
    #[command(name = "decline")]
    Deny(IdArg),
    /// Begin an approved escalation that has an activation window
    Activate(OwnArg),
    /// End an escalation early, or cancel a request; add `--reason` if it is another user's
    Revoke(OwnArg),
    /// Ask for more time, with a new `--reason`
    Extend {
        #[command(flatten)]
        own: OwnArg,
        #[command(flatten)]
        request: RequestArgs,
    },
    /// Close the review of a break-glass escalation; `--reason` says what you found
    Review(IdArg),
}

/// Prints an escalation, and for a use of break-glass also what its user did.
pub(super) async fn show(app: &App, client: &Client, response: &ApiResponse) -> Outcome<()> {
    app.out.one(&ESCALATION, &response.body)?;
    super::break_glass::print_activity(app, client, &response.parse()?).await
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = &app.client()?;
    let Some(verb) = args.verb else {
        return request(
            app,
            client,
            EscalationCreate {
                role: args.to,
                scope: object_names::resolve_optional(client, args.on).await?,
                break_glass: args.break_glass,
                ..EscalationCreate::default()
            },
            args.request,
        )
        .await;
    };
    if args.to.is_some() || args.request != RequestArgs::default() {
        return Err(Failure::usage("the options of a request can't come before another command"));
    }
    match verb {
        Verb::Targets(limit) => list(app, client, "/user/me/eligibilities", &[], limit, &TARGET).await?,
        Verb::Status(args) => {
            show_list(app, client, ListArgs { state: args.state.or(Some("open".to_owned())), ..args }).await?
        }
        Verb::History(args) => show_list(app, client, args).await?,
        Verb::Show(IdArg { id }) => {
            let response = client.get(&format!("/escalations/{id}"), &[]).await?;
            warn_about_denies(app, response.parse::<Escalation>()?.denies.as_ref());
            show(app, client, &response).await?
        }
        Verb::Approve(ApproveArgs { id, seconds }) => {
            let approval = EscalationApproval { reason: app.reason().unwrap_or_default(), seconds };
            report(
                app,
                &client.post(&route(&["escalations", &id.to_string(), "approve"])?, &approval).await?,
            )?
        }
        Verb::Deny(IdArg { id }) => act(app, client, id, "deny").await?,
        Verb::Review(IdArg { id }) => act(app, client, id, "review").await?,
        Verb::Activate(own) => act(app, client, own.find(client, &["approved"]).await?, "activate").await?,
        Verb::Revoke(own) => {
            let id = own.find(client, &["active", "approved", "pending"]).await?;
            return revoke(app, client, "Escalation", id).await;
        }
        Verb::Extend { own, request: args } => {
            return request(
                app,
                client,
                EscalationCreate {
                    extends: Some(own.find(client, &["active"]).await?),
                    ..EscalationCreate::default()
                },
                args,
            )
            .await;
        }
    }
    Ok(Exit::Done)
}

impl OwnArg {
    async fn find(self, client: &Client, states: &[&str]) -> Outcome<Uuid> {
        if let Some(id) = self.id {
            return Ok(id);
        }
        let open = client
            .list(
                "/escalations",
                &[("user", user_name(client, "me").await?), ("state", "open".to_owned())],
                1_000,
            )
            .await?;
        let found: Vec<_> = open
            .rows
            .iter()
            .flat_map(Escalation::deserialize)
            .filter(|escalation| states.contains(&escalation.state.as_str()))
            .collect();
        match found.as_slice() {
            [only] => Ok(only.id),
            [] => Err(Failure::error(format!("you have no escalation that is {}", states.join(" or ")))),
            _ => Err(Failure::usage("you have several escalations: name one")
                .hint("`charter escalate ls` lists them")),
        }
    }
}

async fn show_list(app: &App, client: &Client, args: ListArgs) -> Outcome<()> {
    let mut query = Vec::from_iter(args.state.map(|state| ("state", state)));
    if let Some(user) = args.user {
        query.push(("user", user_name(client, &user).await?));
    }
    list(app, client, "/escalations", &query, args.limit, &ESCALATION).await
}

async fn request(app: &App, client: &Client, target: EscalationCreate, args: RequestArgs) -> Outcome {
    let mut body = EscalationCreate {
        seconds: args.seconds.unwrap_or(3_600),
        reason: app.reason().unwrap_or_default(),
        ticket: args.ticket,
        ..target
    };
    let with_hint = |failure: Failure| match failure.code.as_deref() {
        Some("not_eligible" | "unmet_condition") => {
            failure.hint("`charter escalate targets` lists what you may ask for, and how")
        }
        _ => failure,
    };
    let warn_if_shortened = |seconds| {
        if args.seconds.is_some_and(|asked| seconds < asked) {
            app.out.warn(&format!("warning: the maximum shortens it to {}", duration_text(seconds)));
        }
    };
    if !args.dry_run {
        if args.seconds.is_none() {
            body.seconds = seconds_within_maximum(client, &body).await.map_err(with_hint)?;
        }
        let response = client.post("/escalations", &body).await.map_err(with_hint)?;
        warn_if_shortened(response.parse::<Escalation>()?.seconds);
        return report(app, &response).map(|()| Exit::Done);
    }
    let response = client.post_query("/escalation-dry-run", &[], &body).await.map_err(with_hint)?;
    let EscalationDryRun { role, scope, seconds, expires_at, rules, unmet, denies } = response.parse()?;
    warn_if_shortened(seconds);
    warn_about_denies(app, denies.as_ref());
    let mut lines = vec![
        format!("From now, you would have {role} on {scope} until {expires_at}."),
        format!("Rules: {}", rules_text(&rules)),
    ];
    lines.extend(unmet.iter().map(|detail| format!("Not met: {}", text_of(&json!(detail)))));
    app.out.value(&response.body, || lines.join("\n"))?;
    Ok(if unmet.is_empty() { Exit::Done } else { Exit::Denied })
}

async fn act(app: &App, client: &Client, id: Uuid, action: &str) -> Outcome<()> {
    report(app, &send_action(app, client, id, action).await?)
}

async fn send_action(app: &App, client: &Client, id: Uuid, action: &str) -> Outcome<ApiResponse> {
    let reason = EscalationReason { reason: app.reason().unwrap_or_default() };
    client.post(&route(&["escalations", &id.to_string(), action])?, &reason).await
}

pub(super) async fn revoke(app: &App, client: &Client, noun: &str, id: Uuid) -> Outcome {
    let revoked = send_action(app, client, id, "revoke").await?;
    if revoked.parse::<Escalation>()?.end_confirmed != Some(false) {
        return report_as(app, noun, &revoked).map(|()| Exit::Done);
    }
    if let Ok(confirmed) = tokio::time::timeout(CONFIRMATION_WAIT, confirmation(client, id)).await {
        return report_as(app, noun, &confirmed).map(|()| Exit::Done);
    }
    report_as(app, noun, &revoked)?;
    app.out.warn("warning: the cluster has not confirmed, so access there may last until its original end");
    app.out.warn(
        "An administrator of the cluster can delete the binding. `charter escalate ls` shows it meanwhile.",
    );
    Ok(Exit::Denied)
}

/// The revocation has succeeded, so a read that fails is no failure of the command.
async fn confirmation(client: &Client, id: Uuid) -> ApiResponse {
    loop {
        tokio::time::sleep(CONFIRMATION_POLL_EVERY).await;
        if let Ok(response) = client.get(&format!("/escalations/{id}"), &[]).await
            && response.parse::<Escalation>().is_ok_and(|it| it.end_confirmed == Some(true))
        {
            return response;
        }
    }
}

fn report(app: &App, response: &ApiResponse) -> Outcome<()> {
    report_as(app, "Escalation", response)
}

/// `noun` is what the command calls an escalation.
pub(super) fn report_as(app: &App, noun: &str, response: &ApiResponse) -> Outcome<()> {
    let escalation: Escalation = response.parse()?;
    warn_about_denies(app, escalation.denies.as_ref());
    let Escalation { id, role, scope, state, ends_at, rules, approvals, review, .. } = &escalation;
    let kind = if escalation.direct.is_some() { "Direct escalation" } else { noun };
    let what = match state.as_str() {
        "pending" => format!(
            "has {} of {} approvals, and waits until {ends_at}",
            approvals.len(),
            rules.approvals.unwrap_or(0)
        ),
        "approved" => format!("is approved, and can be activated until {ends_at}"),
        "active" => format!("is active until {ends_at}"),
        _ if review.is_some() => "is reviewed".to_owned(),
        state if escalation.end_confirmed == Some(true) => {
            format!("was {state} at {ends_at}, and the cluster has confirmed")
        }
        state => format!("was {state} at {ends_at}"),
    };
    app.report(
        &format!("{kind} {id} of {} to {role} on {scope} {what}.", requester(&escalation)),
        &ESCALATION,
        &response.body,
    )
}
