//! `charter login`, `logout`, `whoami`, `password`, `step-up`: the caller's own sign-in, which is stored in the context
//! file.

use crate::{
    app::{App, Target},
    client::Client,
    contexts::{self, ContextFile},
    exit::{Exit, Failure, Outcome},
    output::{TableLayout, column},
    proof::{self, AnswerSource, Demand, browser, device},
};
use charter_api_types::{
    ChangePasswordRequest, CurrentUser, ProofOptions, Secret, SessionStarted, SignInChallengeRequest,
    SignInMethods, SignInRequest,
};
use reqwest::Method;
use serde_json::json;

/// As whom to sign in.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Your username or login name [default: a prompt]
    username: Option<String>,
    /// Read the password from stdin, and the code of a second factor from the next line. Otherwise they are in
    /// `CHARTER_PASSWORD` and `CHARTER_ONE_TIME_CODE`, or you are prompted
    #[arg(long)]
    password_stdin: bool,
    /// Sign in at the server's identity provider, with a code that you enter in a browser on any machine
    #[arg(long, conflicts_with_all = ["username", "password_stdin"])]
    oidc: bool,
    /// Sign in through the dashboard in a browser, such as with a passkey
    #[arg(long, conflicts_with_all = ["username", "password_stdin", "oidc"])]
    browser: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct Password {
    /// Read the current and the new password from stdin, one on each line
    #[arg(long)]
    password_stdin: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct StepUp {
    /// Read the code from stdin, or the password if you have no second factor. Otherwise it is in
    /// `CHARTER_ONE_TIME_CODE` or `CHARTER_PASSWORD`, or you are prompted
    #[arg(long)]
    stdin: bool,
    /// Give the proof in a browser, such as with a passkey
    #[arg(long, conflicts_with = "stdin")]
    browser: bool,
}

const ME: TableLayout = TableLayout {
    of: "CurrentUser",
    columns: &[
        column("USERNAME", "/user/username"),
        column("NAME", "/user/display_name"),
        column("SERVER", "/server"),
        column("ADMINISTRATOR", "/administrator"),
    ],
    name: "/user/username /user/id",
    view: None,
};

pub(crate) async fn login(app: &App, args: Args) -> Outcome {
    let target = app.target()?;
    if args.oidc || args.browser {
        let client = Client::new(target.server.clone(), None, None)?;
        let started = if args.browser {
            browser::sign_in(&client, Demand::RecentSignIn, app.out).await?
        } else {
            device::sign_in(&client, app.out).await?
        };
        save_session(app, &target, &started)?;
        return Ok(Exit::Done);
    }
    if args.username.is_none() {
        mention_provider(app, &target).await?;
    }
    let username = app.text_or_prompt(args.username, "Username", "USERNAME")?;
    let password = app.password(args.password_stdin, false)?;
    sign_in(app, &target, username, password, AnswerSource::of_flag(args.password_stdin)).await?;
    Ok(Exit::Done)
}

/// Signs in and writes the session into the context.
pub(crate) async fn sign_in(
    app: &App,
    target: &Target,
    username: String,
    password: Secret,
    code_source: AnswerSource,
) -> Outcome<()> {
    let client = Client::new(target.server.clone(), None, None)?;
    let request = SignInRequest { username, password, cookie: false, proof: None };
    let mut started: SessionStarted = match client.post("/session", &request).await {
        Err(failure) if failure.has_code("second_factor_required") => {
            sign_in_with_code(app, &client, &request, code_source).await?
        }
        response => response?.parse()?,
    };
    started.user.username.get_or_insert(request.username);
    save_session(app, target, &started)?;
    warn_of_required_factor(app, &Client::new(target.server.clone(), started.secret, None)?).await;
    Ok(())
}

async fn sign_in_with_code(
    app: &App,
    client: &Client,
    request: &SignInRequest,
    source: AnswerSource,
) -> Outcome<SessionStarted> {
    let challenge =
        SignInChallengeRequest { username: request.username.clone(), password: request.password.clone() };
    let options: ProofOptions = client.post("/session/challenge", &challenge).await?.parse()?;
    let send = |proof| async move {
        client.post("/session", &SignInRequest { proof: Some(proof), ..request.clone() }).await?.parse()
    };
    proof::prove(&options, source, app.out, send).await
}

/// The user is signed in, whatever this finds.
async fn warn_of_required_factor(app: &App, client: &Client) {
    match client.get("/user/me", &[]).await.and_then(|me| me.parse::<CurrentUser>()) {
        Ok(me) if me.must_add_factor => app.out.warn(
            "You need a second factor before you can do anything else. Run `charter account factor add` now, or add \
             a passkey in the dashboard.",
        ),
        Ok(_) => {}
        Err(failure) => app.out.warn(&format!("warning: can't read your account: {}", failure.message)),
    }
}

pub(crate) async fn step_up(app: &App, args: StepUp) -> Outcome {
    let target = app.target()?;
    let started = if args.browser {
        proof::step_up_in_browser(&app.client()?, Demand::FreshProof, app.out).await?
    } else {
        proof::step_up(&app.client()?, Demand::FreshProof, AnswerSource::of_flag(args.stdin), app.out).await?
    };
    keep_replaced_session(app, &target, &started)?;
    app.out.note("Your proof is fresh for up to 5 minutes.");
    Ok(Exit::Done)
}

/// Mentions the identity provider to a caller who did not say how to sign in, if the server has one.
async fn mention_provider(app: &App, target: &Target) -> Outcome<()> {
    let client = Client::new(target.server.clone(), None, None)?;
    let methods = match client.get("/sign-in", &[]).await {
        Ok(answer) => answer.parse::<SignInMethods>()?,
        // The sign-in itself reports the fault.
        Err(_) => return Ok(()),
    };
    if let Some(provider) = methods.oidc {
        app.out.note(&format!("`charter login --oidc` signs you in at {}.", provider.name));
    }
    Ok(())
}

/// Writes a new session into the context.
fn save_session(app: &App, target: &Target, started: &SessionStarted) -> Outcome<()> {
    contexts::save_session(&target.context, &target.server, started)?;
    let who = started.user.username.as_deref().unwrap_or_default();
    app.out.note(&format!("Signed in as {who} at {}.", target.server));
    if started.must_change_password {
        app.out.warn(
            "Another user set your password, and it only worked this once. Run `charter account password` now.",
        );
    }
    Ok(())
}

pub(crate) async fn logout(app: &App) -> Outcome {
    let path = contexts::path()?;
    let mut all = contexts::Contexts::load(&path)?;
    let name = app.context_name(&all);
    let Some(context) = all.contexts.get_mut(&name) else {
        return Err(Failure::new(Exit::NotAuthenticated, "you are not signed in"));
    };
    let Some(secret) = context.secret.take() else {
        return Err(Failure::new(Exit::NotAuthenticated, "you are not signed in"));
    };
    context.expires_at = None;
    let client = Client::new(context.server.clone(), Some(secret), None)?;
    all.save(&path)?;
    match client.send(Method::DELETE, "/session").await {
        Ok(_) => app.out.note("Signed out."),
        // The session had already ended.
        Err(failure) if failure.exit == Exit::NotAuthenticated => app.out.note("Signed out."),
        Err(failure) => {
            return Err(
                failure.hint("this machine is signed out, but the session continues until it expires")
            );
        }
    }
    Ok(Exit::Done)
}

pub(crate) async fn whoami(app: &App) -> Outcome {
    let client = app.client()?;
    let answer = client.get("/user/me", &[]).await?;
    let count = answer.parse::<CurrentUser>()?.permissions.len();
    let mut body = answer.body;
    if let Some(members) = body.as_object_mut() {
        members.insert("server".to_owned(), json!(client.server()));
        if app.out.format() == crate::output::Format::Table {
            members.remove("object_types");

            members.insert(
                "permissions".to_owned(),
                json!(format!("{count} platform-wide: `charter what me` lists them")),
            );
        }
    }
    app.out.one(&ME, &body)?;
    Ok(Exit::Done)
}

pub(crate) async fn password(app: &App, args: Password) -> Outcome {
    let target = app.target()?;
    let client = app.client()?;
    app.out.note("Enter your current password, then the new one.");
    let current = app.password(args.password_stdin, false)?;
    let new = app.password(args.password_stdin, true)?;
    let answer = client.put("/user/me/password", &ChangePasswordRequest { current, new }).await?;
    app.out.note("Your password was changed. Your other sessions ended.");
    if !answer.body.is_null() {
        keep_replaced_session(app, &target, &answer.parse()?)?;
    }
    Ok(Exit::Done)
}

/// Stores the new secret of the session in the context that the old one came from. If that came from a variable or a
/// file, the new one is printed, and the caller has to store it.
pub(super) fn keep_replaced_session(app: &App, target: &Target, session: &SessionStarted) -> Outcome<()> {
    let Some(secret) = &session.secret else { return Ok(()) };
    if !target.is_secret_given {
        return contexts::save_session(&target.context, &target.server, session);
    }
    app.out.text(secret.expose())?;
    app.out.note("Store this secret of your session. It is shown once, and the old one stopped working.");
    Ok(())
}
