//! `charter request`: asks for access to an object, and answers the requests of others.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{args::LimitArgs, lists::list, names::parse_permission},
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{TableLayout, as_sent, column, text_of},
};
use charter_api_types::{
    AccessRequest, AccessRequestCreate, AccessRequestDecline, AccessRequestGrant, AccessRequestOptions,
};
use charter_events::{ObjectReference, PermissionKey, duration_text};
use charter_server::input::parse_seconds;
use reqwest::Method;
use serde_json::{Value, json};
use std::borrow::Cow;

const REQUESTS: &str = "/access-requests";

const REQUEST: TableLayout = TableLayout {
    columns: &[
        column("REQUEST", "/id"),
        column("USER", "/user"),
        column("ACCESS", "/access"),
        column("ON", "/on"),
        column("LENGTH", "/length"),
        column("STATE", "/state"),
        column("REASON", "/reason"),
    ],
    name: "/id",
    view: in_words,
};

const ROLE: TableLayout = TableLayout {
    columns: &[
        column("ROLE", "/role/slug"),
        column("NAME", "/role/name"),
        column("PERMISSIONS", "/permissions"),
    ],
    name: "/role/slug",
    view: as_sent,
};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Ask for a role or for permissions on an object. `--reason` says why
    #[command(after_help = example(&["charter request ask server:survival --role builder --for 4h"]))]
    Ask(Ask),
    /// List the roles that can be asked for on an object
    Roles {
        /// Object as `type:id`, such as server:s1
        object: String,
        /// Only roles with this permission
        #[arg(short, long, value_name = "PERMISSION", value_parser = parse_permission::<PermissionKey>)]
        permission: Option<PermissionKey>,
    },
    /// List requests, the newest first
    Ls {
        /// Only your own
        #[arg(long, conflicts_with = "to_answer")]
        own: bool,
        /// Only those that wait for an answer that you can give
        #[arg(long)]
        to_answer: bool,
        /// Only those in this state
        #[arg(long, value_parser = ["pending", "granted", "declined", "withdrawn", "lapsed"])]
        state: Option<String>,
        #[command(flatten)]
        limit: LimitArgs,
    },
    /// Show a request
    Show {
        /// Id of the request
        id: String,
    },
    /// Answer a request with the grant that it asks for
    Grant {
        /// Id of the request
        id: String,
        /// The longest that the grant lasts, such as 4h [default: as it was asked for]
        #[arg(long = "for", value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
        seconds: Option<u32>,
    },
    /// Answer a request with a no. `--reason` says why
    Decline {
        /// Id of the request
        id: String,
    },
    /// Withdraw a request of your own
    Withdraw {
        /// Id of the request
        id: String,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct Ask {
    /// Object as `type:id`, such as server:s1. You need not be able to see it
    object: String,
    /// Slug of the role. `charter request roles` lists them
    #[arg(long, required_unless_present = "permissions", conflicts_with = "permissions")]
    role: Option<String>,
    /// Permission, such as minecraft.server.restart. Repeat it for several
    #[arg(short, long = "permission", value_name = "PERMISSION", value_parser = parse_permission::<PermissionKey>)]
    permissions: Vec<PermissionKey>,
    /// How long the access is to last, from the answer on, such as 4h [default: no end]
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    seconds: Option<u32>,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    let action = |id: &str, action: &str| route(&["access-requests", id, action]);
    match verb {
        Verb::Ask(args) => ask(app, &client, args).await?,
        Verb::Roles { object, permission } => roles(app, &client, &object, permission).await?,
        Verb::Ls { own, to_answer, state, limit } => {
            let view = own.then_some("own").or(to_answer.then_some("to_answer"));
            let filters = [view.map(|view| ("view", view.to_owned())), state.map(|state| ("state", state))];
            let query: Vec<_> = filters.into_iter().flatten().collect();
            list(app, &client, REQUESTS, &query, limit, &REQUEST).await?;
        }
        Verb::Show { id } => {
            app.out.one(&REQUEST, &client.get(&route(&["access-requests", &id])?, &[]).await?.body)?
        }
        Verb::Grant { id, seconds } => {
            let yes = AccessRequestGrant { seconds, reason: app.reason().unwrap_or_default() };
            let response = client.post(&action(&id, "grant")?, &yes).await?;
            app.report_change("Request", "granted", &REQUEST, &response.body)?;
        }
        Verb::Decline { id } => {
            let reason = app.text_or_prompt(app.reason(), "Why do you decline it?", "--reason")?;
            let response = client.post(&action(&id, "decline")?, &AccessRequestDecline { reason }).await?;
            app.report_change("Request", "declined", &REQUEST, &response.body)?;
        }
        Verb::Withdraw { id } => {
            let response = client.send(Method::POST, &action(&id, "withdraw")?).await?;
            app.report_change("Request", "withdrawn", &REQUEST, &response.body)?;
        }
    }
    Ok(Exit::Done)
}

async fn ask(app: &App, client: &Client, args: Ask) -> Outcome<()> {
    let body = AccessRequestCreate {
        object: args.object,
        permissions: args.role.is_none().then_some(args.permissions),
        role: args.role,
        seconds: args.seconds,
        reason: app.reason().unwrap_or_default(),
    };
    let response = client.post(REQUESTS, &body).await?;
    let request: AccessRequest = response.parse()?;
    app.report_change("Request", "opened", &REQUEST, &response.body)?;
    if request.hidden {
        app.out.note("You can't see this object, or it does not exist. You will be told only of a yes.");
    }
    app.out.note(&format!("Without an answer it lapses at {}.", request.lapses_at));
    Ok(())
}

async fn roles(app: &App, client: &Client, object: &str, permission: Option<PermissionKey>) -> Outcome<()> {
    let ObjectReference { object_type, name } = ObjectReference::parse(object)
        .ok_or_else(|| Failure::usage(format!("write the object as `type:id`, such as server:{object}")))?;
    let query: Vec<_> = permission.map(|key| ("permission", key.to_string())).into_iter().collect();
    let response = client.get(&route(&["objects", object_type, name, "request-options"])?, &query).await?;
    let options: AccessRequestOptions = response.parse()?;
    if !options.enabled {
        app.out.warn("warning: this installation takes no access requests");
    }
    if options.more {
        app.out.warn("warning: more roles fit than are listed: name a permission with --permission");
    }
    app.out.rows(&ROLE, response.body.get("roles").and_then(Value::as_array).map_or(&[], Vec::as_slice))
}

fn in_words(row: &Value) -> Cow<'_, Value> {
    let Ok(it) = serde_json::from_value::<AccessRequest>(row.clone()) else { return Cow::Borrowed(row) };
    let keys = || it.permissions.iter().map(|known| known.key.as_str()).collect::<Vec<_>>().join(", ");
    let state = row.get("state").map(text_of).unwrap_or_default();
    let state = match (&it.lapse_cause, &it.answer) {
        (Some(cause), _) => format!("{state}: {}", cause.replace('_', " ")),
        (None, Some(answer)) => {
            let by = answer.by.username.clone().unwrap_or_else(|| answer.by.id.to_string());
            let note = if answer.reason.is_empty() { String::new() } else { format!(": {}", answer.reason) };
            format!("{state} by {by}{note}")
        }
        (None, None) => state,
    };
    Cow::Owned(json!({
        "id": it.id,
        "user": it.user.username.clone().unwrap_or_else(|| it.user.id.to_string()),
        "access": it.role.as_ref().map_or_else(keys, |role| role.slug.clone()),
        "on": it.reference,
        "length": it.seconds.map_or_else(|| "no end".to_owned(), duration_text),
        "state": state,
        "reason": it.reason,
    }))
}
