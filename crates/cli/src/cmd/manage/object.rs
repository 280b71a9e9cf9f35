//! `charter object`: manages the objects that permissions apply to. An object is named `type:id` or `type:external_id`.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::{AsOfArgs, ConfirmArgs, LimitArgs, SearchArgs},
        eligible_access,
        lists::list,
        names::user_name,
        object_names::{named_in, optional_container_ref, resolve, resolve_optional},
        table_layouts::{GRANT, OBJECT},
        values::counted,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
    output::rows_of,
};
use charter_api_types::{
    InheritanceRequest, MoveRequest, ObjectAccess, ObjectCreate, ObjectPatch, TransferRequest,
};
use charter_events::{DisplayName, ExternalId, ObjectReference, ObjectType};
use reqwest::Method;
use serde::Serialize;

#[derive(Debug, Clone, clap::Args)]
pub(crate) struct ObjectFilterArgs {
    /// Only those that this user owns
    #[arg(long, value_name = "USER")]
    owner: Option<String>,
    #[command(flatten)]
    search: SearchArgs,
}

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List the objects that you can read
    Ls {
        /// Only objects of this type
        #[arg(long = "type", value_name = "TYPE")]
        object_type: Option<String>,
        /// Only objects directly in this folder or other container
        #[arg(long = "in", value_name = "FOLDER")]
        parent: Option<String>,
        #[command(flatten)]
        filter: ObjectFilterArgs,
        #[command(flatten)]
        limit: LimitArgs,
    },
    /// Show an object
    #[command(alias = "get")]
    Show {
        /// Object as `type:id`, such as server:s1
        object: String,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// List the grants that apply to an object, including those of its folders
    Access {
        /// Object as `type:id`, such as server:s1
        object: String,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// Create an object; you become its owner
    #[command(after_help = example(&["charter object create server:skyblock --name Skyblock --in eu"]))]
    Create {
        /// `type:external_id`, or only the type for an object that is named by its id
        object: String,
        /// Display name [default: the external id]
        #[arg(long)]
        name: Option<DisplayName>,
        /// Folder to create it in, or a container such as project:7 [default: the top]
        #[arg(long = "in", value_name = "FOLDER")]
        parent: Option<String>,
    },
    /// Change the name or the external id of an object
    Edit {
        /// Object as `type:id`, such as server:s1
        object: String,
        /// New display name
        #[arg(long)]
        name: Option<DisplayName>,
        /// New id in another system. An empty text removes it
        #[arg(long, value_name = "ID")]
        external_id: Option<String>,
    },
    /// Move an object into a folder, or to the top
    #[command(after_help = example(&["charter object mv server:lobby guild", "charter object mv server:lobby --top"]))]
    Mv {
        /// Object as `type:id`, such as server:s1
        object: String,
        /// Folder or other container to move it into
        #[arg(required_unless_present_any = ["top", "parent"], conflicts_with = "top", value_name = "FOLDER|--top")]
        folder: Option<String>,
        /// The same as the folder without `--in`
        #[arg(long = "in", value_name = "FOLDER", conflicts_with_all = ["top", "folder"])]
        parent: Option<String>,
        /// Move it to the top
        #[arg(long)]
        top: bool,
    },
    /// Give an object to another owner
    #[command(after_help = example(&["charter object transfer server:creative greta"]))]
    Transfer {
        /// Object as `type:id`, such as server:s1
        object: String,
        /// New owner
        user: String,
    },
    /// Turn inheritance from parent folders on or off
    #[command(after_help = example(&["charter object inherit server:creative off"]))]
    Inherit {
        /// Object as `type:id`, such as server:s1
        object: String,
        /// `on` or `off`
        #[arg(value_enum)]
        state: Switch,
    },
    /// Delete an object and its grants
    Rm {
        /// Object as `type:id`, such as server:s1
        object: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

/// On or off.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Switch {
    /// Grants on parent folders apply
    On,
    /// Only the object's own grants apply
    Off,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { object_type, parent, filter, limit } => {
            ls(app, &client, object_type, parent, filter, limit).await?;
        }
        Verb::Show { object, as_of } => app.out.one(
            &OBJECT,
            &client.get(&object_route(&client, &object, &[]).await?, &as_of.query()).await?.body,
        )?,
        Verb::Access { object, as_of } => access(app, &client, &object, as_of).await?,
        Verb::Create { object, name, parent } => create(app, &client, &object, name, parent).await?,
        Verb::Edit { object, name, external_id } => edit(app, &client, &object, name, external_id).await?,
        Verb::Mv { object, folder, parent, top: _ } => {
            let parent = optional_container_ref(&client, folder.or(parent).as_deref()).await?;
            let target = parent.clone().unwrap_or_else(|| "the top".to_owned());
            let parent = resolve_optional(&client, parent).await?;
            let done = format!("Moved {object} to {target}.");
            post_action(app, &client, &object, "move", &done, &MoveRequest { parent }).await?;
        }
        Verb::Transfer { object, user } => {
            let body = TransferRequest { owner: user_name(&client, &user).await? };
            let done = match user.as_str() {
                "me" => format!("You now own {object}."),
                user => format!("{user} now owns {object}."),
            };
            post_action(app, &client, &object, "transfer", &done, &body).await?;
        }
        Verb::Inherit { object, state } => {
            let body = InheritanceRequest { inherits: state == Switch::On };
            let done = format!("Inheritance is {} for {object}.", if body.inherits { "on" } else { "off" });
            post_action(app, &client, &object, "inheritance", &done, &body).await?;
        }
        Verb::Rm { object, confirm } => {
            app.confirm(confirm.yes, &format!("delete {object} and end its grants"), &object)?;
            let at = object_route(&client, &object, &[]).await?;
            client.send_if_unchanged(Method::DELETE, &at, &client.get(&at, &[]).await?).await?;
            app.out.note(&format!("Object {object} deleted."));
        }
    }
    Ok(Exit::Done)
}

/// Lists objects by type and folder.
pub(super) async fn ls(
    app: &App,
    client: &Client,
    object_type: Option<String>,
    parent: Option<String>,
    filter: ObjectFilterArgs,
    limit: LimitArgs,
) -> Outcome<()> {
    let mut query = filter.search.query();
    if let Some(owner) = filter.owner {
        query.push(("owner", user_name(client, &owner).await?));
    }
    query.extend(object_type.map(|t| ("type", t)));
    let parent = optional_container_ref(client, parent.as_deref()).await?;
    query.extend(resolve_optional(client, parent).await?.map(|p| ("parent", p)));
    list(app, client, "/objects", &query, limit, &OBJECT).await
}

/// Creates an object that is named `type:external_id`, or by its type alone.
pub(super) async fn create(
    app: &App,
    client: &Client,
    object: &str,
    name: Option<DisplayName>,
    parent: Option<String>,
) -> Outcome<()> {
    let (object_type, external_id) = match object.split_once(':') {
        Some((object_type, external_id)) => (object_type, Some(external_id)),
        None => (object, None),
    };
    let name = match (name, external_id) {
        (Some(name), _) => name,
        (None, Some(external_id)) => valid::<DisplayName>(external_id)?,
        (None, None) => {
            return Err(Failure::usage("`--name` is missing")
                .hint(format!("it is only optional with an external id, as in `{object}:ID`")));
        }
    };
    let mut body = ObjectCreate::new(valid::<ObjectType>(object_type)?);
    body.name = Some(name.clone());
    body.external_id = external_id.map(valid::<ExternalId>).transpose()?;
    body.parent = resolve_optional(client, optional_container_ref(client, parent.as_deref()).await?).await?;
    match (client.post("/objects", &body).await, parent) {
        (Err(failure), Some(folder))
            if failure.code.as_deref() == Some("not_held") && external_id.is_some() =>
        {
            create_by_name(app, client, body, &name, folder.trim_start_matches("folder:")).await
        }
        (response, _) => app.report_change("Object", "created", &OBJECT, &response?.body),
    }
}

/// Creates an object for a user who may create in its folder, but may not choose an id for the whole platform.
async fn create_by_name(
    app: &App,
    client: &Client,
    mut body: ObjectCreate,
    name: &DisplayName,
    folder: &str,
) -> Outcome<()> {
    let path = format!("{}:{folder}/{name}", body.object_type);
    if !named_in(client, body.object_type.as_str(), body.parent.as_deref().unwrap_or_default(), name.as_str())
        .await?
        .is_empty()
    {
        return Err(Failure::new(Exit::Conflict, format!("there is already an object `{path}`")));
    }
    body.external_id = None;
    let response = client.post("/objects", &body).await?;
    app.report(&format!("Object {path} created."), &OBJECT, &response.body)?;
    app.out.warn(&format!(
        "Programs know it as {}: an external id needs the permission to create platform-wide.",
        OBJECT.name_of(&response.body)
    ));
    Ok(())
}

async fn edit(
    app: &App,
    client: &Client,
    object: &str,
    name: Option<DisplayName>,
    external_id: Option<String>,
) -> Outcome<()> {
    let external_id = external_id
        .map(|text| if text.is_empty() { Ok(None) } else { valid::<ExternalId>(&text).map(Some) })
        .transpose()?;
    if name.is_none() && external_id.is_none() {
        return Err(Failure::usage("nothing to change").hint("use `--name` or `--external-id`"));
    }
    let at = object_route(client, object, &[]).await?;
    let current = client.get(&at, &[]).await?;
    let response = client.patch(&at, &current, &ObjectPatch { name, external_id }).await?;
    app.report_change("Object", "changed", &OBJECT, &response.body)
}

async fn post_action(
    app: &App,
    client: &Client,
    object: &str,
    action: &str,
    done: &str,
    body: &impl Serialize,
) -> Outcome<()> {
    let response = client.post(&object_route(client, object, &[action]).await?, body).await?;
    app.report(done, &OBJECT, &response.body)
}

async fn access(app: &App, client: &Client, object: &str, as_of: AsOfArgs) -> Outcome<()> {
    let path = object_route(client, object, &["access"]).await?;
    let response = client.get(&path, &as_of.query()).await?;
    if app.out.format() != crate::output::Format::Table {
        return app.out.value(&response.body, String::new);
    }
    let mut access: ObjectAccess = response.parse()?;
    while let Some(cursor) = access.next {
        let page: ObjectAccess =
            client.get(&path, &[as_of.query(), vec![("cursor", cursor)]].concat()).await?.parse()?;
        access.own.extend(page.own);
        access.inherited.extend(page.inherited);
        access.next = page.next;
    }
    let lists = [("Grants on the object", access.own), ("Grants from above", access.inherited)];
    for (heading, grants) in lists.iter().filter(|(_, grants)| !grants.is_empty()) {
        app.out.line(&format!("{heading}:"))?;
        app.out.rows(&GRANT, &rows_of(grants))?;
    }
    eligible_access::print_below(app, &access.eligibilities.unwrap_or_default())?;
    match access.hidden_grants {
        hidden @ 1.. => app.out.line(&format!("From above: {} you can't see.", counted(hidden, "grant"))),
        0 if !access.inherits => {
            app.out.line("Inheritance is off: only wildcards in platform-wide roles apply from above.")
        }
        0 => Ok(()),
    }
}

/// Builds the route of an object that is named `type:id`.
pub(super) async fn object_route(client: &Client, object: &str, more: &[&str]) -> Outcome<String> {
    let object = resolve(client, object).await?;
    let Some(ObjectReference { object_type, name: id }) = ObjectReference::parse(&object) else {
        return Err(Failure::usage(format!("`{object}` is not the name of an object"))
            .hint("write an object as `type:id`, such as `server:s1`"));
    };
    let mut segments = vec!["objects", object_type, id];
    segments.extend(more);
    route(&segments)
}

pub(super) fn valid<T>(text: &str) -> Outcome<T>
where
    T: std::str::FromStr,
    T::Err: std::fmt::Display,
{
    text.parse().map_err(|error: T::Err| Failure::usage(error.to_string()))
}
