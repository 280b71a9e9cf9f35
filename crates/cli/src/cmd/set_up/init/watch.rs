//! Prints a program that sends a first check, and reports what arrives.

use crate::{
    app::App,
    client::{ApiResponse, Client, route},
    exit::{Failure, Outcome},
    output::text_of,
};
use charter_api_types::{ApplicationConnection, CheckRequest, Explanation, LastCheck, ScopeRef};
use charter_events::suggested_command;
use serde_json::json;
use std::time::Duration;

const POLL_EVERY: Duration = Duration::from_millis(500);
const POLLS_UNTIL_ADVICE: u32 = 120;
/// Ten minutes.
const POLLS_MAX: u32 = 1_200;
const ADVICE: &str = "Read what your program prints. A wrong address or token can't be seen from here, and neither can \
                      a call that another server of the installation has answered.";

async fn connection(client: &Client, name: &str) -> Outcome<ApiResponse> {
    client.get(&route(&["integrations", name, "connection"])?, &[]).await
}

pub(super) async fn print_snippet(app: &App, client: &Client, name: &str, language: &str) -> Outcome<()> {
    let response = connection(client, name).await?;
    let ApplicationConnection { snippets, install_commands, .. } = response.parse()?;
    let Some(snippet) = snippets.into_iter().find(|snippet| snippet.language == language) else {
        app.out.warn("There is no example to run, because the catalog has no object type.");
        return Ok(());
    };
    app.out.note("\nIn another terminal in this folder, set these variables and run the example:\n");
    app.out.note(&format!(
        "export CHARTER_URL='{}' APPLICATION_TOKEN=\"$(cat {name}.token)\"\n",
        client.server()
    ));
    if let Some(install) = install_commands.get(language) {
        app.out.note(&format!("The example needs the SDK. This installs it in your project:\n\n{install}\n"));
    }
    app.out.value(&response.body, || snippet.code)
}

pub(super) async fn until_first_check(app: &App, client: &Client, name: &str) -> Outcome<()> {
    app.out.note(&format!(
        "\nListening… If you stop this, `{command}` continues.",
        command = suggested_command!("charter init {}", name)
    ));
    let mut reported = None;
    for poll in 0..POLLS_MAX {
        let seen: ApplicationConnection = connection(client, name).await?.parse()?;
        if let Some(check) = seen.last_check {
            app.out.note(&format!(
                "Your application asked its first question.\n{}",
                explain(client, check).await?
            ));
            return Ok(());
        }
        match seen.last_refusal {
            Some(refusal) if reported != Some(refusal.at) => {
                app.out.warn(&format!(
                    "{} arrived, and was refused: {}",
                    refusal.route,
                    text_of(&json!(refusal.detail))
                ));
                reported = Some(refusal.at);
            }
            None if poll == POLLS_UNTIL_ADVICE => {
                app.out.warn(&format!("No check has arrived yet. {ADVICE}"))
            }
            _ => {}
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
    Err(Failure::error("this server has answered no check of the application in ten minutes")
        .hint(format!("`{command}` listens again", command = suggested_command!("charter init {}", name))))
}

async fn explain(client: &Client, check: LastCheck) -> Outcome<String> {
    let answer = if check.allowed { "Yes" } else { "No" };
    let Some(user) = check.user else {
        return Ok(format!("{answer}: the application has no user of that name."));
    };
    let ScopeRef::Object { object } = check.scope else {
        return Ok(format!("{answer}, on an object that is gone."));
    };
    let object = format!("{}:{}", object.object_type, object.external_id);
    let mut question = CheckRequest::new(check.permission.clone());
    question.user = Some(user.id.to_string());
    question.object = Some(object.clone());
    let now: Explanation = client.post_query("/explain", &[], &question).await?.parse()?;
    let why = if now.decision.allowed == check.allowed { &now.summary } else { "but that has changed since" };
    let name = user.to_string();
    Ok(format!("Does {name} have {} on {object}? {answer}, {why}.", check.permission))
}
