//! `charter user reset-link --everyone`: lets all users choose a new password, after a restore or a leak.

use crate::{
    app::App,
    client::Client,
    cmd::shared::{
        args::ConfirmArgs,
        everyone::{all_users, name_of, within_rate_limit},
        values::counted,
    },
    exit::{Exit, Failure, Outcome},
    output::{OWN_ROWS, TableLayout, column},
};
use charter_api_types::{CurrentUser, ResetLink, User, UserStatus};
use charter_events::UserKind;
use reqwest::Method;
use serde_json::{Value, json};

const RESULT: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[column("USER", "/user"), column("LINK", "/link").if_set(), column("RESULT", "/result")],
    name: "/user",
    view: None,
};

pub(super) async fn run(app: &App, client: &Client, confirm: ConfirmArgs) -> Outcome {
    let caller: CurrentUser = client.get("/user/me", &[]).await?.parse()?;
    let mut users = all_users(client).await?;
    users.retain(|user| {
        user.id != caller.user.id && user.kind == UserKind::Person && user.status == UserStatus::Active
    });
    let people = users.len();
    users.retain(needs_password);
    if users.len() < people {
        app.out.warn(&format!(
            "This leaves out {} without a password, who came from a provider, a directory or an application. \
             `charter user reset-link USER` makes a link for such a user.",
            counted(people - users.len(), "user")
        ));
    }
    app.confirm(
        confirm.yes,
        &format!("sign out {}, and make a link for each", counted(users.len(), "user")),
        "everyone",
    )?;
    let mut rows = Vec::new();
    let mut failures = 0_usize;
    for user in &users {
        rows.push(send(app, client, user).await.unwrap_or_else(|failure| {
            failures += 1;
            json!({"user": name_of(user), "result": format!("no link: {}", failure.message)})
        }));
    }
    app.out.rows(&RESULT, &rows)?;
    match failures {
        0 => Ok(Exit::Done),
        count => Err(Failure::error(format!("{} got no link", counted(count, "user")))
            .hint("only a trusted user, such as an administrator, gets a privileged user's link")),
    }
}

/// After a leak no account has a password any more. An account that a provider, a directory or an application manages
/// needs none.
fn needs_password(user: &User) -> bool {
    let is_managed = user.identity.is_some() || user.login_name.is_some() || user.integration.is_some();
    user.has_password == Some(true) || !is_managed
}

async fn send(app: &App, client: &Client, user: &User) -> Outcome<Value> {
    if app.is_preview() {
        return Ok(json!({"user": name_of(user), "result": "needs a link"}));
    }
    let path = format!("/users/{}/reset-link", user.id);
    let sent: ResetLink =
        within_rate_limit(async || client.send(Method::POST, &path).await).await?.parse()?;
    let link = sent.link.or(sent.secret);
    let result = if link.is_some() { "hand it over" } else { "mailed" };
    Ok(json!({"user": name_of(user), "link": link, "result": result}))
}
