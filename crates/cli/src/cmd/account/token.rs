//! `charter account token`: manages API tokens of the caller and of services.

use super::tokens_in_bulk::{self, ReplaceArgs};
use crate::{
    app::App,
    client::{ApiResponse, Client, route, typed},
    cmd::shared::{args::ConfirmArgs, names::without_user_prefix, table_layouts::TOKEN, times::parse_end},
    example::example,
    exit::{Exit, Outcome},
    prompts::is_at_terminal,
};
use charter_api_types::{Token, TokenIssued, TokenRequest};
use charter_events::{DisplayName, Pattern, Timestamp};
use reqwest::Method;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List tokens
    Ls {
        #[command(flatten)]
        owner: TokenOwnerArgs,
        /// List the tokens of all users
        #[arg(long, conflicts_with = "user")]
        everyone: bool,
    },
    /// Revoke the tokens that a restore has ended, and give each service a new token with the same limits
    Replace(ReplaceArgs),
    /// Create a token and print its secret, which is shown only once
    #[command(after_help = example(&[
        "charter account token create nightly --user backup-bot --until 30d --only 'minecraft.world.*'",
    ]))]
    Create {
        #[command(flatten)]
        owner: TokenOwnerArgs,
        /// A name that helps you recognize the token
        name: DisplayName,
        /// When it expires: a date (its end in UTC), a time, or a duration from now, such as `12h` or `30d` [default:
        /// never, or as late as the installation allows]
        #[arg(long, value_parser = parse_end, value_name = "TIME")]
        until: Option<Timestamp>,
        /// Limit the token to this permission or wildcard. Can be repeated
        #[arg(long, value_name = "KEY")]
        only: Vec<Pattern>,
    },
    /// Replace the secret of the token in use. The new secret is shown only once, and the old one stops working
    Renew,
    /// Revoke a token
    Revoke {
        #[command(flatten)]
        owner: TokenOwnerArgs,
        /// Id of the token
        token: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct TokenOwnerArgs {
    /// Use the tokens of this user, such as a service, instead of yours
    #[arg(long = "user", alias = "for", value_name = "USER")]
    user: Option<String>,
}

impl TokenOwnerArgs {
    fn route(&self, token: Option<&str>) -> Outcome<String> {
        let mut segments = match self.user.as_deref() {
            None | Some("me") => vec!["user", "me", "tokens"],
            Some(user) => vec!["users", without_user_prefix(user), "tokens"],
        };
        segments.extend(token);
        route(&segments)
    }
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { everyone: true, .. } => return tokens_in_bulk::list(app, &client).await,
        Verb::Replace(args) => return tokens_in_bulk::replace(app, &client, &args).await,
        Verb::Ls { owner, .. } => {
            let tokens = client.list_unpaged(&owner.route(None)?).await?;
            app.out.rows(&TOKEN, &tokens)?;
            if tokens
                .iter()
                .map(typed)
                .collect::<Outcome<Vec<Token>>>()?
                .iter()
                .any(|token| token.secret_lost)
            {
                app.out.warn("A token whose secret was lost in a restore does not work: create a new one.");
            }
        }
        Verb::Create { owner, name, until, only } => {
            let permissions = (!only.is_empty()).then_some(only);
            let body = TokenRequest { name, expires_at: until, permissions, password: None };
            let issued = issue(app, &client, &owner.route(None)?, body).await?;
            show(app, &issued)?;
            if until.is_none()
                && let Some(end) = issued.parse::<TokenIssued>()?.token.expires_at
            {
                app.out.warn(&format!("It ends at {end}: no token lasts longer in this installation."));
            }
        }
        Verb::Renew => show(app, &client.send(Method::POST, "/user/me/tokens/renew").await?)?,
        Verb::Revoke { owner, token, confirm } => {
            app.confirm(confirm.yes, &format!("revoke token {token}"), &token)?;
            client.send(Method::DELETE, &owner.route(Some(&token))?).await?;
            app.out.note(&format!("Token {token} revoked."));
        }
    }
    Ok(Exit::Done)
}

/// Issues a token. If the sign-in is old and the client can't replace its session, the request includes the password.
async fn issue(app: &App, client: &Client, route: &str, mut body: TokenRequest) -> Outcome<ApiResponse> {
    let refusal = match client.post(route, &body).await {
        Err(failure) if failure.has_code("recent_sign_in_required") => failure,
        issued => return issued,
    };
    let has_asked_for_proof = is_at_terminal() && !app.target()?.is_secret_given;
    if has_asked_for_proof || refusal.field.as_deref() != Some("password") {
        return Err(refusal);
    }
    app.out.note("You signed in a while ago. Enter your password again.");
    body.password = Some(app.password(false, false)?);
    client.post(route, &body).await
}

fn show(app: &App, answer: &ApiResponse) -> Outcome<()> {
    let issued: TokenIssued = answer.parse()?;
    app.out.value(&answer.body, || issued.secret.expose().to_owned())?;
    app.out.note("Store this secret: it is shown only once.");
    Ok(())
}
