//! `charter account factor`: lists, adds and removes second factors.

use super::login::keep_replaced_session;
use crate::{
    app::App,
    client::{ApiResponse, Client, route},
    cmd::shared::{args::ConfirmArgs, names::user_name},
    exit::{Exit, Failure, Outcome},
    output::{TableLayout, column},
    prompts::{is_at_terminal, line_from_stdin},
};
use charter_api_types::{
    AddFactorRequest, Enrolment, EnrolmentRequest, FactorAdded, FactorKind, Factors, RecoveryCodes, Secret,
};
use charter_events::DisplayName;
use reqwest::Method;
use serde_json::Value;

const OWN_FACTORS: &str = "/user/me/factors";
/// How often a user at a terminal can type the first code.
const TRIES_MAX: usize = 3;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List second factors
    Ls {
        /// List the factors of this user instead of yours
        #[arg(long = "user", alias = "for", value_name = "USER")]
        user: Option<String>,
    },
    /// Add an authenticator app: shows its secret, and reads its first code. Passkeys are added in the dashboard
    Add {
        /// A name that helps you recognize the factor, such as `phone`
        name: Option<DisplayName>,
    },
    /// Remove one of your factors, or all factors of a user who has lost theirs
    Rm {
        /// Id of your factor
        #[arg(required_unless_present = "all", conflicts_with_all = ["all", "user"])]
        factor: Option<String>,
        /// Remove all factors of the user of `--user`, and end their sessions
        #[arg(long, requires = "user")]
        all: bool,
        /// The user whose factors `--all` removes
        #[arg(long = "user", alias = "for", value_name = "USER")]
        user: Option<String>,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
    /// Replace your recovery codes, and print the new ones, which are shown only once
    RecoveryCodes {
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

const FACTOR: TableLayout = TableLayout {
    of: "Factor",
    columns: &[
        column("FACTOR", "/id"),
        column("KIND", "/kind"),
        column("NAME", "/name"),
        column("ADDED", "/created_at"),
        column("CODES LEFT", "/codes_left"),
    ],
    name: "/id",
    view: None,
};

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = &app.client()?;
    match verb {
        Verb::Ls { user } => list(app, client, user.as_deref().filter(|user| *user != "me")).await?,
        Verb::Add { name } => add(app, client, name).await?,
        Verb::Rm { factor: Some(factor), confirm, .. } => {
            app.confirm(confirm.yes, &format!("remove factor {factor}"), &factor)?;
            client.send(Method::DELETE, &route(&["user", "me", "factors", &factor])?).await?;
            app.out.note(&format!("Factor {factor} removed."));
        }
        Verb::Rm { user: Some(user), confirm, .. } => {
            app.confirm(confirm.yes, &format!("remove all second factors of {user}"), &user)?;
            client.send(Method::DELETE, &factors_of(client, &user).await?).await?;
            app.out.note(&format!("{user} has no second factor now. Their password alone signs them in."));
        }
        Verb::Rm { .. } => return Err(Failure::usage("name a factor, or use `--all --user USER`")),
        Verb::RecoveryCodes { confirm } => {
            app.confirm(confirm.yes, "end your present recovery codes", "replace")?;
            let response = client.send(Method::POST, "/user/me/factors/recovery-codes").await?;
            show_recovery_codes(app, &response.body, &response.parse::<RecoveryCodes>()?.recovery_codes)?;
        }
    }
    Ok(Exit::Done)
}

async fn factors_of(client: &Client, user: &str) -> Outcome<String> {
    route(&["users", &user_name(client, user).await?, "factors"])
}

async fn list(app: &App, client: &Client, other_user: Option<&str>) -> Outcome<()> {
    let path = match other_user {
        Some(user) => factors_of(client, user).await?,
        None => OWN_FACTORS.to_owned(),
    };
    let response = client.get(&path, &[]).await?;
    let factors: Factors = response.parse()?;
    app.out.rows(&FACTOR, &response.items()?)?;
    for factor in &factors.items {
        let id = factor.id;
        if factor.is_unreadable {
            app.out.warn(&format!(
                "The server can't read the factor {id}. Remove the factor, and add it again."
            ));
        }
        if let Some(time) = factor.counter_went_back_at {
            app.out.warn(&format!("The passkey {id} may have been copied: its counter went back at {time}."));
        }
    }
    if factors.required && factors.items.is_empty() {
        app.out
            .warn("This account needs a second factor. Its user adds one with `charter account factor add`.");
    }
    Ok(())
}

async fn add(app: &App, client: &Client, name: Option<DisplayName>) -> Outcome<()> {
    let target = app.target()?;
    let request = EnrolmentRequest { kind: FactorKind::Code };
    let enrolment: Enrolment = client.post("/user/me/factors/enrolments", &request).await?.parse()?;
    let shared =
        enrolment.code.ok_or_else(|| Failure::error("the server's response has no secret for an app"))?;
    app.out.warn(&format!("Add this secret to your authenticator app: {}", shared.secret.expose()));
    app.out.warn(&format!("Or open this address with it: {}", shared.uri.expose()));
    let request = AddFactorRequest { enrolment: enrolment.id, name, code: None, passkey: None };
    let mut response = confirm_with_code(app, client, request).await?;
    let added: FactorAdded = response.parse()?;
    if let Some(members) = response.body.as_object_mut() {
        members.remove("session");
    }
    app.out.note(&format!("Factor {} added.", added.factor.id));
    // Neither the codes nor the session can be had again, so a failure of one must not lose the other.
    let shown = match &added.recovery_codes {
        Some(codes) => show_recovery_codes(app, &response.body, codes),
        None => app.out.value(&response.body, String::new),
    };
    if let Some(session) = &added.session {
        app.out.note("Your other sessions ended.");
        keep_replaced_session(app, &target, session)?;
    }
    shown
}

async fn confirm_with_code(
    app: &App,
    client: &Client,
    mut request: AddFactorRequest,
) -> Outcome<ApiResponse> {
    let mut tries = 1;
    loop {
        app.out.warn("Enter the code that the app shows:");
        let code = line_from_stdin()?;
        if code.trim().is_empty() {
            return Err(Failure::error("cancelled: no factor was added"));
        }
        request.code = Some(Secret::new(code.trim()));
        match client.post(OWN_FACTORS, &request).await {
            Err(failure) if failure.has_code("wrong_proof") && is_at_terminal() && tries < TRIES_MAX => {
                app.out.warn(&format!("Try again: {}", failure.message));
                tries += 1;
            }
            result => return result,
        }
    }
}

fn show_recovery_codes(app: &App, body: &Value, codes: &[Secret]) -> Outcome<()> {
    app.out.value(body, || codes.iter().map(Secret::expose).collect::<Vec<_>>().join("\n"))?;
    app.out
        .note("Store these recovery codes: they are shown only once. Each works once in place of a factor.");
    Ok(())
}
