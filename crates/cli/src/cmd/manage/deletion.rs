//! `charter user rm`: suspends a user, and deletes the account later.

use crate::{
    app::App,
    client::{ApiResponse, Client, route},
    cmd::shared::{
        args::ConfirmArgs,
        names::{user_name, without_user_prefix},
        table_layouts::{OBJECT_REF, USER},
        times::parse_start,
    },
    exit::{Failure, Outcome},
    prompts::is_at_terminal,
};
use charter_api_types::{Belongings, ScheduleDeletionRequest, User, UserStatus};
use charter_events::{Timestamp, suggested_command};

#[derive(Debug, clap::Args)]
pub(crate) struct Rm {
    /// Username, external id or id
    user: String,
    /// When to delete the account, such as `30d` or `2030-12-31` [default: after 30 days]. For a deleted user,
    /// it erases the names that the installation keeps
    #[arg(long, value_parser = parse_start, value_name = "TIME")]
    at: Option<Timestamp>,
    /// Revoke the API tokens that they issued for services
    #[arg(long, conflicts_with = "keep_issued_tokens")]
    revoke_issued_tokens: bool,
    /// Keep the API tokens that they issued for services, although they may still know the secrets
    #[arg(long)]
    keep_issued_tokens: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

pub(super) async fn delete(app: &App, client: &Client, args: Rm) -> Outcome<()> {
    let Rm { user, at, revoke_issued_tokens, keep_issued_tokens, confirm } = args;
    app.confirm(confirm.yes, &format!("suspend {user} and delete the account later"), &user)?;
    let name = user_name(client, &user).await?;
    let has_chosen = revoke_issued_tokens || keep_issued_tokens;
    let request = ScheduleDeletionRequest {
        erase_at: at,
        keep_issued_tokens: has_chosen.then_some(keep_issued_tokens),
    };
    let response = match send(client, &name, &request).await {
        Err(refusal) if refusal.field.as_deref() == Some("keep_issued_tokens") => {
            confirm_revocation(app, client, &name, refusal).await?;
            send(client, &name, &ScheduleDeletionRequest { keep_issued_tokens: Some(false), ..request })
                .await?
        }
        response => response?,
    };
    let deleted: User = response.parse()?;
    if deleted.status == UserStatus::Erased {
        return app.report(&format!("The kept names of {user} are erased."), &USER, &response.body);
    }
    let when = deleted.erase_at.map_or_else(|| "later".to_owned(), |time| format!("after {time}"));
    let text = format!(
        "{user} is suspended, and will be deleted {when}. `{command}` cancels this.",
        command = suggested_command!("charter user restore {}", user)
    );
    app.report(&text, &USER, &response.body)
}

async fn send(client: &Client, user: &str, request: &ScheduleDeletionRequest) -> Outcome<ApiResponse> {
    match client.post(&route(&["users", user, "schedule-deletion"])?, request).await {
        Err(failure) if failure.has_code("owns_objects") => {
            Err(with_owned_objects(client, user, failure).await)
        }
        response => response,
    }
}

/// Names the tokens that the user issued. At a terminal it asks whether to revoke them, and otherwise it fails.
async fn confirm_revocation(app: &App, client: &Client, user: &str, refusal: Failure) -> Outcome<()> {
    let has: Belongings = client.get(&route(&["users", user, "belongings"])?, &[]).await?.parse()?;
    for token in has.issued_tokens.iter().flatten() {
        app.out.warn(&format!("{user} issued the token `{}` for {}.", token.name, token.user));
    }
    let choice = "add `--revoke-issued-tokens`, or `--keep-issued-tokens` so that their programs continue";
    if !is_at_terminal() || app.is_preview() {
        return Err(refusal.hint(choice));
    }
    app.out.warn(&refusal.describe());
    let what = "revoke these tokens, which stops the programs that use them";
    app.confirm(false, what, user).map_err(|failure| failure.hint(choice))
}

/// Adds to a refused deletion which objects the user owns.
async fn with_owned_objects(client: &Client, user: &str, failure: Failure) -> Failure {
    const LISTED_MAX: usize = 10;
    let failure =
        match client.list("/objects", &[("owner", without_user_prefix(user).to_owned())], LISTED_MAX).await {
            Ok(owned) if !owned.rows.is_empty() => {
                let names: Vec<_> = owned.rows.iter().map(|row| OBJECT_REF.name_of(row)).collect();
                failure.hint(format!(
                    "{user} owns {}{}",
                    names.join(", "),
                    if owned.has_more { " and more" } else { "" }
                ))
            }
            Ok(_) | Err(_) => failure,
        };
    failure.hint(format!(
        "`{command}` lists them; `charter object transfer` gives one away",
        command = suggested_command!("charter object ls --owner {}", user)
    ))
}
