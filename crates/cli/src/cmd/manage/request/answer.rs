//! Shows, approves, declines and withdraws a request of either kind.

use super::list::REQUEST;
use crate::{
    app::App,
    client::{ApiResponse, Client, route},
    cmd::manage::escalate::{self},
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{
    AccessRequest, AccessRequestDecline, AccessRequestGrant, Escalation, EscalationApproval, EscalationReason,
};
use charter_server::input::parse_seconds;
use reqwest::Method;

/// The dashboard records the same sentence.
const CONFIRMATION: &str = "Confirmed that this overrules a deny.";

#[derive(Debug, clap::Args)]
pub(crate) struct Approval {
    /// Id of the request
    id: String,
    /// The longest that the access lasts, such as 4h [default: as it was asked for]
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    seconds: Option<u32>,
    /// Approve even if this overrules a deny. The history records it
    #[arg(long)]
    overrule_deny: bool,
}

enum Request {
    ToOwner(ApiResponse),
    ByEligibility(ApiResponse),
}

impl Request {
    async fn find(client: &Client, id: &str) -> Outcome<Self> {
        match client.get(&route(&["access-requests", id])?, &[]).await {
            Err(missing) if missing.has_code("not_found") => {
                match client.get(&route(&["escalations", id])?, &[]).await {
                    Err(failure) if matches!(failure.status, Some(403 | 404)) => {
                        Err(missing.hint("`charter request ls` lists the requests"))
                    }
                    found => found.map(Self::ByEligibility),
                }
            }
            found => found.map(Self::ToOwner),
        }
    }

    fn overrules_deny(&self) -> Outcome<bool> {
        Ok(match self {
            Self::ToOwner(response) => response.parse::<AccessRequest>()?.overrules_deny,
            Self::ByEligibility(response) => {
                response.parse::<Escalation>()?.requested_access.is_some_and(|access| access.overrules_deny)
            }
        })
    }
}

pub(super) async fn show(app: &App, client: &Client, id: &str) -> Outcome<()> {
    let request = Request::find(client, id).await?;
    if request.overrules_deny()? {
        app.out.warn("warning: approving overrules a deny");
    }
    match request {
        Request::ToOwner(response) => app.out.one(&REQUEST, &response.body),
        Request::ByEligibility(response) => escalate::show(app, client, &response).await,
    }
}

pub(super) async fn approve(app: &App, mut client: Client, approval: Approval) -> Outcome<()> {
    let Approval { id, seconds, overrule_deny } = approval;
    let request = Request::find(&client, &id).await?;
    let reason = app.reason().unwrap_or_default();
    if request.overrules_deny()? && !app.is_preview() {
        if !overrule_deny {
            return Err(Failure::new(Exit::Conflict, "approving would overrule a deny")
                .hint("`--preview` shows what it gives, and `--overrule-deny` approves it anyway"));
        }
        client = client.with_reason(format!("{CONFIRMATION} {reason}").trim_end().to_owned());
    }
    match request {
        Request::ToOwner(_) => grant(app, &client, &id, seconds).await,
        Request::ByEligibility(_) => {
            let path = route(&["escalations", &id, "approve"])?;
            escalate::report_as(
                app,
                "Request",
                &client.post(&path, &EscalationApproval { reason, seconds }).await?,
            )
        }
    }
}

async fn grant(app: &App, client: &Client, id: &str, seconds: Option<u32>) -> Outcome<()> {
    let yes = AccessRequestGrant { seconds, reason: app.reason().unwrap_or_default() };
    let response = client.post(&route(&["access-requests", id, "grant"])?, &yes).await?;
    app.report_change("Request", "approved", &REQUEST, &response.body)
}

pub(super) async fn decline(app: &App, client: &Client, id: &str) -> Outcome<()> {
    let reason = app.text_or_prompt(app.reason(), "Why do you decline it?", "--reason")?;
    if let Request::ByEligibility(_) = Request::find(client, id).await? {
        return escalate::report_as(
            app,
            "Request",
            &client.post(&route(&["escalations", id, "deny"])?, &EscalationReason { reason }).await?,
        );
    }
    let response =
        client.post(&route(&["access-requests", id, "decline"])?, &AccessRequestDecline { reason }).await?;
    app.report_change("Request", "declined", &REQUEST, &response.body)
}

pub(super) async fn withdraw(app: &App, client: &Client, id: &str) -> Outcome {
    if let Request::ByEligibility(response) = Request::find(client, id).await? {
        return escalate::revoke(app, client, "Request", response.parse::<Escalation>()?.id).await;
    }
    let response = client.send(Method::POST, &route(&["access-requests", id, "withdraw"])?).await?;
    app.report_change("Request", "withdrawn", &REQUEST, &response.body).map(|()| Exit::Done)
}
