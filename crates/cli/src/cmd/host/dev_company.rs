//! `charter serve --dev --company`: a temporary installation that lives through the last weeks of the made-up company,
//! day by day and through the ordinary API.

use super::dev_server::first_administrator;
use crate::{
    app::App,
    client::{ApiResponse, Client},
    cmd::{
        set_up::demo_company::{create_application, send_stages},
        shared::times::now,
    },
    exit::{Failure, Outcome, ResultExt},
};
use charter_api_types::{
    AuditEntry, DemoSignIn, List, Secret, SessionStarted, TokenIssued, TokenRequest, UndoRequest, UserPatch,
};
use charter_demo::{Application, Company, GAME_PANEL, PAST_DAYS, PastStep};
use charter_input::parse_duration;
use charter_server::{DemoServer, Options, Reporter, shutdown_signal};
use reqwest::Method;
use serde_json::Value;
use std::sync::Arc;
use uuid::Uuid;

const ADMINISTRATOR: &str = "ada";

/// Runs until SIGINT or SIGTERM, and then deletes the data.
pub(super) async fn run(app: &App, options: Options, reporter: Arc<dyn Reporter>) -> Outcome<()> {
    let stop = shutdown_signal()?;
    let server = DemoServer::start(options, reporter, PAST_DAYS).await?;
    let served = tokio::select! {
        failed = fill_and_serve(app, &server) => failed,
        () = stop => Ok(()),
    };
    let stopped = server.stop().await;
    served?;
    Ok(stopped?)
}

async fn fill_and_serve(app: &App, server: &DemoServer) -> Outcome<()> {
    let url = server.banner().url();
    let password = Secret::new(Uuid::new_v4().simple().to_string());
    let session = first_administrator(server.banner(), ADMINISTRATOR, &password).await?;
    let administrator = Client::new(url.clone(), Some(session), None)?;
    let patch = UserPatch {
        display_name: Some(Some("Ada".parse().context("name the user")?)),
        ..UserPatch::default()
    };
    administrator.patch(&format!("/users/{ADMINISTRATOR}"), &ApiResponse::with_etag(None), &patch).await?;
    let company = Company::new().context("read the company")?;
    let docs = create_application(&administrator, &company.application).await?;
    send_stages(app, &administrator, company.plan(now()).stages).await?;
    let programs = Programs { panel: game_panel(&administrator).await?, docs };
    live_through_past(server, &company, &programs).await?;
    for escalation in &company.escalations {
        as_person(server, &escalation.user, None).await?.post("/escalations", &escalation.request).await?;
    }
    app.out
        .note("The company is ready, with six weeks of history. It is deleted when you stop this command.");
    app.out.note(&command_line_hint(server).await?);
    app.out.note("Open this address, and choose a person:");
    app.out.line(&format!("{url}/"))?;
    std::future::pending().await
}

/// The token is no secret, because the demo lets everyone on this machine sign in as any of its people.
async fn command_line_hint(server: &DemoServer) -> Outcome<String> {
    let administrator = as_person(server, ADMINISTRATOR, None).await?;
    let token: TokenIssued = administrator
        .post("/user/me/tokens", &TokenRequest::new("Command line".parse().context("name the token")?))
        .await?
        .parse()?;
    Ok(format!(
        "To use the command line as Ada, run this in another terminal:\n  \
         export CHARTER_SERVER={} CHARTER_TOKEN={}\n  \
         charter why carl.jensen minecraft.server.stop server:eu-staging-lobbies-1\n  \
         charter who docs.doc.read doc:blockworks-budget",
        server.banner().url(),
        token.secret.expose()
    ))
}

/// The programs that send the company's checks.
struct Programs {
    panel: Client,
    docs: Client,
}

/// Returns a client with a new token of the service that sends the company's checks.
async fn game_panel(administrator: &Client) -> Outcome<Client> {
    let token: TokenIssued = administrator
        .post(
            &format!("/users/{GAME_PANEL}/tokens"),
            &TokenRequest::new("Production".parse().context("name the token")?),
        )
        .await?
        .parse()?;
    Client::new(administrator.server().to_owned(), Some(token.secret), None)
}

async fn live_through_past(server: &DemoServer, company: &Company, programs: &Programs) -> Outcome<()> {
    let steps = Company::past().context("read the past of the company")?;
    let mut last_id = String::new();
    for days_ago in (0..PAST_DAYS).rev() {
        for step in steps.iter().filter(|step| step.days_ago == days_ago) {
            server.advance_to(days_ago, parse_duration(&step.at)).await?;
            if step.by == GAME_PANEL {
                programs.panel.post_query(&step.path, &[], &step.body).await?;
                continue;
            }
            let person = as_person(server, &step.by, step.reason.clone()).await?;
            let path = step.path.replace("{id}", &last_id);
            let body = body_of(step, &person, &last_id).await?;
            let sent = person.send_or_preview(Method::POST, &path, None, body).await;
            let response =
                sent.map_err(|failure| failure.hint(format!("the demo sent {path} as {}", step.by)))?;
            last_id = response.parse::<Option<Created>>()?.and_then(|created| created.id).unwrap_or(last_id);
        }
        server.advance_to(days_ago, None).await?;
        for check in company.checks(days_ago) {
            programs.panel.post_query("/check", &[], &check).await?;
        }
        for check in Application::checks(days_ago) {
            programs.docs.post_query("/check", &[], &check).await?;
        }
    }
    Ok(())
}

async fn body_of(step: &PastStep, person: &Client, last_id: &str) -> Outcome<Option<Value>> {
    if let Some(reason) = &step.undoes {
        let found: List<AuditEntry> = person.get("/audit", &[("q", reason.clone())]).await?.parse()?;
        let entry = found
            .items
            .first()
            .ok_or_else(|| Failure::error(format!("no change has the reason `{reason}`")))?;
        return serde_json::to_value(UndoRequest { offset: entry.offset }).map(Some).context("write JSON");
    }
    let text = step.body.as_ref().map(|body| body.to_string().replace("{id}", last_id));
    text.map(|text| serde_json::from_str(&text)).transpose().context("read the past of the company")
}

async fn as_person(server: &DemoServer, username: &str, reason: Option<String>) -> Outcome<Client> {
    let url = server.banner().url();
    let sign_in = DemoSignIn { username: username.to_owned(), cookie: false };
    let session: SessionStarted =
        Client::new(url.clone(), None, None)?.post("/demo/session", &sign_in).await?.parse()?;
    Client::new(url, session.secret, reason)
}

/// The response to any step of the company's past. The next step can refer to its id.
#[derive(serde::Deserialize)]
struct Created {
    id: Option<String>,
}
