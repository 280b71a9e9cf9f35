//! `charter demo --company`: sends the requests that the server offers for its made-up company.

use crate::{
    app::App,
    client::{Client, route},
    exit::{Failure, Outcome, ResultExt},
};
use charter_api_types::{
    DemoApplication, DemoEscalation, DemoPlan, DemoRequest, DemoStage, IntegrationCreated, ResetLink,
    ResetRequest, Secret, SessionStarted, SignInRequest,
};
use reqwest::{Method, StatusCode};
use std::time::Duration;
use tokio::task::JoinSet;
use uuid::Uuid;

const CONCURRENT_REQUESTS: usize = 8;
/// How often a request is tried while the server's rate limit refuses it, once a second.
const TRIES_MAX: u32 = 60;

/// Creates the company in an empty installation.
pub(super) async fn create(app: &App, client: &Client) -> Outcome<()> {
    let plan: DemoPlan = client.get("/demo/company", &[]).await?.parse()?;
    for application in &plan.applications {
        create_application(client, application).await?;
    }
    send_stages(app, client, plan.stages).await?;
    app.out.note(
        "Created a made-up company: 300 people, 25 groups, 2,000 objects in 4 regions, and an application.",
    );
    for escalation in &plan.escalations {
        // An installation may allow no passwords. The company is of use without its open requests.
        if let Err(failure) = ask_as_requester(client, escalation).await {
            app.out.note(&format!("The request of {} is left out: {}", escalation.user, failure.message));
        }
    }
    Ok(())
}

/// Creates an application, which then creates its customers. Returns a client with the application's token.
pub(crate) async fn create_application(administrator: &Client, plan: &DemoApplication) -> Outcome<Client> {
    let created: IntegrationCreated = administrator.post("/integrations", &plan.request).await?.parse()?;
    let application = Client::new(administrator.server().to_owned(), Some(created.secret), None)?;
    for changes in &plan.changes {
        application.post("/changes", changes).await?;
    }
    Ok(application)
}

pub(crate) async fn send_stages(app: &App, client: &Client, stages: Vec<DemoStage>) -> Outcome<()> {
    let total: usize = stages.iter().map(|stage| stage.requests.len()).sum();
    let progress = app.out.progress("Creating the company", Some(total as u64));
    let mut done = 0;
    for stage in stages {
        let at_once = if stage.concurrent { CONCURRENT_REQUESTS } else { 1 };
        let mut waiting = stage.requests.into_iter();
        let mut running = JoinSet::new();
        loop {
            for request in waiting.by_ref().take(at_once - running.len()) {
                running.spawn(send(client.clone(), request));
            }
            let Some(sent) = running.join_next().await else { break };
            sent.context("send a request")?.map_err(|failure| {
                failure.hint("the company is incomplete: start again with a new installation")
            })?;
            done += 1;
            progress.set_position(done);
        }
    }
    progress.finish();
    Ok(())
}

async fn send(client: Client, request: DemoRequest) -> Outcome<()> {
    let method: Method = request.method.parse().context("understand the server's plan")?;
    let mut tries = 1;
    loop {
        match client.send_or_preview(method.clone(), &request.path, None, request.body.clone()).await {
            Err(failure) if is_rate_limit(&failure) && tries < TRIES_MAX => tries += 1,
            sent => return sent.map(drop),
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

fn is_rate_limit(failure: &Failure) -> bool {
    failure.status == Some(StatusCode::TOO_MANY_REQUESTS.as_u16())
}

/// Users can only ask for themselves. So this signs in as the requester, with a random password that it then forgets.
async fn ask_as_requester(client: &Client, escalation: &DemoEscalation) -> Outcome<()> {
    let username = escalation.user.as_str();
    let link: ResetLink =
        client.send(Method::POST, &route(&["users", username, "reset-link"])?).await?.parse()?;
    let secret = link.secret.ok_or_else(|| Failure::error("the link for a password was sent by e-mail"))?;
    let password = Secret::new(Uuid::new_v4().to_string());
    let anonymous = Client::new(client.server().to_owned(), None, None)?;
    anonymous.post("/password/reset", &ResetRequest { secret, password: password.clone() }).await?;
    let credentials = SignInRequest { username: username.to_owned(), password, proof: None, cookie: false };
    let session: SessionStarted = anonymous.post("/session", &credentials).await?.parse()?;
    let requester = Client::new(client.server().to_owned(), session.secret, None)?;
    let asked = requester.post("/escalations", &escalation.request).await;
    requester.send(Method::DELETE, "/session").await?;
    asked.map(drop)
}
