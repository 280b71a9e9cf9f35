//! `charter why`: explains a decision, about a permission or about a request to an application behind a gateway.

use super::decisions::{Check, explain};
use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::AsOfArgs,
        names::{parse_permission, without_user_prefix},
    },
    example::example,
    exit::{Exit, Failure, Outcome},
    output::Format,
};
use charter_api_types::{GatewayRoute, ObjectRow, User, UserStatus};
use charter_events::PermissionKey;

#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter why alice minecraft.server.restart server:survival",
    "charter why alice --request 'GET /servers/survival'",
]))]
pub(crate) struct Args {
    /// Username, external id or id; `me` is you
    #[arg(required_unless_present = "request")]
    user: Option<String>,
    /// Permission, such as minecraft.server.restart
    #[arg(value_parser = parse_permission::<PermissionKey>, required_unless_present = "request")]
    permission: Option<PermissionKey>,
    /// Object as `type:id`, such as server:s1 [default: platform-wide]
    object: Option<String>,
    /// The container that holds the object, such as project:7. With it, the object need not be registered
    #[arg(long, value_name = "CONTAINER", requires = "object")]
    parent: Option<String>,
    /// Treat the object as a private row, which has nothing from the containers above it
    #[arg(long, requires = "object")]
    private: bool,
    /// Explain what a gateway does with this request: a method, and a path or URL
    #[arg(long, value_name = "REQUEST", conflicts_with_all = ["permission", "object"])]
    request: Option<String>,
    #[command(flatten)]
    as_of: AsOfArgs,
}

async fn is_active(client: &Client, user: &str) -> Outcome<bool> {
    if user == "me" {
        return Ok(true);
    }
    let user: User = client.get(&route(&["users", without_user_prefix(user)])?, &[]).await?.parse()?;
    Ok(user.status == UserStatus::Active)
}

/// The API also finds an object by Charter's own id, and a gateway does not.
async fn require_external_id(client: &Client, object: &str) -> Outcome<()> {
    let Some((kind, name)) = object.split_once(':').filter(|(_, name)| uuid::Uuid::try_parse(name).is_ok())
    else {
        return Ok(());
    };
    let found: ObjectRow = client.get(&route(&["objects", kind, name])?, &[]).await?.parse()?;
    if found.external_id == name {
        return Ok(());
    }
    Err(Failure::new(Exit::Denied, format!("a gateway knows this object only as `{}`", found.external_id)))
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let user = args.user.unwrap_or_else(|| "me".to_owned());
    let as_of = args.as_of;
    if let Some(permission) = args.permission {
        let Args { object, parent, private, .. } = args;
        return explain(app, Check { user, permission, object, parent, private, as_of }).await;
    }
    let query = [("request", args.request.unwrap_or_default())];
    let client = app.client()?;
    let response = client.get("/gateway/route", &query).await?;
    let route: GatewayRoute = response.parse()?;
    let name = format!("route {} (`{}`)", route.number.unwrap_or(0), route.request.unwrap_or_default());
    if let Some(permission) = route.permission {
        if app.out.format() == Format::Table {
            let place = route.object.as_ref().map(|object| format!(" on {object}")).unwrap_or_default();
            app.out.line(&format!("By {name}, it needs {permission}{place}."))?;
        }
        if let Some(object) = &route.object {
            require_external_id(&client, object).await?;
        }
        let check = Check { user, permission, object: route.object, parent: None, private: false, as_of };
        return explain(app, check).await;
    }
    let (is_allowed, cause) = match (route.refusal, route.allow.as_deref()) {
        (Some(refusal), _) => (false, refusal),
        (None, Some("anyone")) => (true, format!("{name} allows anyone")),
        (None, Some("signed-in")) if !is_active(&client, &user).await? => {
            (false, format!("{user} is not active"))
        }
        (None, Some("signed-in")) => (true, format!("{name} allows every active user who is signed in")),
        _ => return Err(Failure::error("can't understand the server's response (is it another version?)")),
    };
    let verdict = app.out.mark(if is_allowed { "yes" } else { "no" }, is_allowed);
    app.out.value(&response.body, || format!("{verdict}, {cause}"))?;
    Ok(if is_allowed { Exit::Done } else { Exit::Denied })
}
