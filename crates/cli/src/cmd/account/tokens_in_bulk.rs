//! Lists and replaces the tokens of many users, after a restore or a leak.

use crate::{
    app::App,
    client::Client,
    cmd::shared::{
        args::ConfirmArgs,
        everyone::{all_users, name_of, within_rate_limit},
        times::now,
        values::counted,
    },
    exit::{Exit, Failure, Outcome},
    output::{OWN_ROWS, TableLayout, column},
};
use charter_api_types::{Token, TokenIssued, TokenRequest, User, UserStatus};
use charter_events::UserKind;
use reqwest::Method;
use serde_json::{Value, json};

const LISTED: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("USER", "/user"),
        column("TOKEN", "/token/id"),
        column("NAME", "/token/name"),
        column("UNTIL", "/token/expires_at"),
        column("SECRET LOST", "/token/secret_lost").if_set(),
    ],
    name: "/token/id",
    view: None,
};

const REPLACED: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("USER", "/user"),
        column("NAME", "/name"),
        column("SECRET", "/secret"),
        column("RESULT", "/result"),
    ],
    name: "/secret",
    view: None,
};

#[derive(Debug, clap::Args)]
pub(crate) struct ReplaceArgs {
    /// Replace the tokens of all users
    #[arg(long, required = true)]
    everyone: bool,
    /// Also replace the tokens that still work, as after a leak
    #[arg(long)]
    working_too: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

struct OwnedToken {
    user: User,
    token: Token,
}

pub(super) async fn list(app: &App, client: &Client) -> Outcome {
    print(app, &all_tokens(client).await?)
}

fn print(app: &App, tokens: &[OwnedToken]) -> Outcome {
    let rows: Vec<Value> =
        tokens.iter().map(|it| json!({"user": name_of(&it.user), "token": it.token})).collect();
    app.out.rows(&LISTED, &rows)?;
    Ok(Exit::Done)
}

async fn all_tokens(client: &Client) -> Outcome<Vec<OwnedToken>> {
    let mut tokens = Vec::new();
    for user in all_users(client).await?.into_iter().filter(|user| user.status != UserStatus::Erased) {
        let path = format!("/users/{}/tokens", user.id);
        for row in within_rate_limit(async || client.list_unpaged(&path).await).await? {
            tokens.push(OwnedToken { user: user.clone(), token: serde_json::from_value(row)? });
        }
    }
    Ok(tokens)
}

pub(super) async fn replace(app: &App, client: &Client, args: &ReplaceArgs) -> Outcome {
    let mut tokens = all_tokens(client).await?;
    tokens.retain(|it| {
        (args.working_too || it.token.secret_lost) && it.token.expires_at.is_none_or(|end| end > now())
    });
    if app.is_preview() {
        app.out
            .note("Nothing was changed. These tokens would be revoked, and those of services issued again.");
        return print(app, &tokens);
    }
    if args.working_too {
        app.confirm(args.confirm.yes, &format!("revoke {}", counted(tokens.len(), "token")), "everyone")?;
    }
    // A failure must not keep the secrets that were already issued from being printed.
    let mut rows = Vec::new();
    let mut failures = 0_usize;
    for old in &tokens {
        let mut secret = None;
        let result = match replace_one(client, old, &mut secret).await {
            Ok(()) if secret.is_some() => "replaced".to_owned(),
            Ok(()) => "revoked".to_owned(),
            Err(failure) => {
                failures += 1;
                format!("not revoked: {}", failure.message)
            }
        };
        rows.push(
            json!({"user": name_of(&old.user), "name": old.token.name, "secret": secret, "result": result}),
        );
    }
    app.out.rows(&REPLACED, &rows)?;
    app.out.note("Store these secrets: they are shown only once. People create their own tokens again.");
    match failures {
        0 => Ok(Exit::Done),
        count => Err(Failure::error(format!("{} could not be replaced", counted(count, "token")))),
    }
}

/// The new token comes first, so that a failure leaves the old token in the list for the next run.
async fn replace_one(
    client: &Client,
    OwnedToken { user, token }: &OwnedToken,
    secret: &mut Option<String>,
) -> Outcome<()> {
    let path = format!("/users/{}/tokens", user.id);
    if user.kind == UserKind::Service && user.status == UserStatus::Active {
        let body = TokenRequest {
            name: token.name.parse()?,
            expires_at: token.expires_at,
            permissions: token.permissions.clone(),
            password: None,
        };
        let issued: TokenIssued =
            within_rate_limit(async || client.post(&path, &body).await).await?.parse()?;
        *secret = Some(issued.secret.into_inner());
    }
    let path = format!("{path}/{}", token.id);
    within_rate_limit(async || client.send(Method::DELETE, &path).await).await.map(drop)
}
