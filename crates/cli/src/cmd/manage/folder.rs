//! `charter object folder`: shortcuts for objects of type `folder`. `charter object … folder:NAME` can do the same and
//! more.

use super::object;
use crate::{
    app::App,
    cmd::shared::{
        args::{AsOfArgs, ConfirmArgs, LimitArgs},
        names::user_name,
        object_names::{container_ref, folder_ref},
    },
    example::example,
    exit::{Exit, Outcome, ResultExt},
};
use charter_api_types::{ChangesRequest, ChangesResponse, ItemOutcome, LeaverItem, ObjectItem, ObjectRow};
use charter_events::DisplayName;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List the folders that you can read
    Ls {
        /// Only folders directly in this one
        #[arg(long = "in", value_name = "FOLDER")]
        parent: Option<String>,
        #[command(flatten)]
        filter: object::ObjectFilterArgs,
        #[command(flatten)]
        limit: LimitArgs,
    },
    /// Show a folder
    #[command(alias = "get")]
    Show {
        /// External id or id of the folder
        folder: String,
    },
    /// Create a folder; you become its owner
    #[command(after_help = example(&["charter object folder create asia --name Asia"]))]
    Create {
        /// External id of the folder, by which other commands name it
        folder: String,
        /// Display name [default: the external id]
        #[arg(long)]
        name: Option<DisplayName>,
        /// Folder to create it in [default: the top]
        #[arg(long = "in", value_name = "FOLDER")]
        parent: Option<String>,
    },
    /// Move a folder into another one, or to the top
    #[command(after_help = example(&["charter object folder mv guild us", "charter object folder mv guild --top"]))]
    Mv {
        /// External id or id of the folder
        folder: String,
        /// Folder to move it into
        #[arg(required_unless_present_any = ["top", "parent"], conflicts_with = "top", value_name = "INTO|--top")]
        into: Option<String>,
        /// The same as the folder without `--in`
        #[arg(long = "in", value_name = "FOLDER", conflicts_with_all = ["top", "into"])]
        parent: Option<String>,
        /// Move it to the top
        #[arg(long)]
        top: bool,
    },
    /// Let a folder have groups and roles of its own. This can't be undone
    #[command(after_help = example(&["charter object folder make-home eu"]))]
    MakeHome {
        /// External id or id of the folder, or a container such as project:7
        folder: String,
    },
    /// Take from a user their groups and grants in a home, and give their objects there to an heir
    #[command(after_help = example(&["charter object folder remove-user eu farah --heir bob"]))]
    RemoveUser {
        /// External id or id of the home, or a container such as project:7
        folder: String,
        /// The user who leaves the home
        user: String,
        /// The new owner of their objects
        #[arg(long, value_name = "USER")]
        heir: String,
    },
    /// Delete an empty folder and its grants
    Rm {
        /// External id or id of the folder
        folder: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Ls { parent, filter, limit } => {
            object::ls(app, &app.client()?, Some("folder".to_owned()), parent, filter, limit).await?;
            Ok(Exit::Done)
        }
        Verb::Show { folder } => {
            object::run(app, object::Verb::Show { object: folder_ref(&folder), as_of: AsOfArgs::NOW }).await
        }
        Verb::Create { folder, name, parent } => {
            object::create(app, &app.client()?, &folder_ref(&folder), name, parent).await?;
            Ok(Exit::Done)
        }
        Verb::Mv { folder, into, parent, top } => {
            object::run(app, object::Verb::Mv { object: folder_ref(&folder), folder: into, parent, top })
                .await
        }
        Verb::MakeHome { folder } => make_home(app, &folder).await,
        Verb::RemoveUser { folder, user, heir } => remove_user(app, &folder, &user, &heir).await,
        Verb::Rm { folder, confirm } => {
            object::run(app, object::Verb::Rm { object: folder_ref(&folder), confirm }).await
        }
    }
}

async fn make_home(app: &App, folder: &str) -> Outcome {
    let client = app.client()?;
    // The item alone would create a folder whose name is mistyped.
    let at = object::object_route(&client, &container_ref(&client, folder).await?, &[]).await?;
    let found: ObjectRow = client.get(&at, &[]).await?.parse()?;
    let mut item =
        ObjectItem::new(found.object_type.clone(), found.id.to_string().parse().context("name the folder")?);
    item.home = true;
    client.post("/changes", &ChangesRequest::new(vec![item.into()])).await?;
    let prefix = if found.container { format!("{}:", found.object_type) } else { String::new() };
    let example = charter_events::suggested_command!(
        "charter group create {}/SLUG",
        format!("{prefix}{}", found.external_id)
    );
    app.out.note(&format!("{} is a home. Give it a group with `{example}`.", found.name));
    Ok(Exit::Done)
}

async fn remove_user(app: &App, folder: &str, user: &str, heir: &str) -> Outcome {
    let client = app.client()?;
    let home = container_ref(&client, folder).await?;
    let leaver = LeaverItem::new(home, user_name(&client, user).await?, user_name(&client, heir).await?);
    let response = client.post("/changes", &ChangesRequest::new(vec![leaver.into()])).await?;
    let ChangesResponse { results, warnings, .. } = response.parse()?;
    let summary = if results.iter().any(|result| result.unfinished) {
        format!("{user} has no access in {folder}, but the clean-up is unfinished. Run this command again.")
    } else if results.iter().any(|result| result.left_behind.is_some()) {
        format!("{user} is only partly removed from {folder}.")
    } else if results.iter().all(|result| result.outcome == ItemOutcome::Unchanged) {
        format!("{user} had no access of their own in {folder}.")
    } else {
        format!("{user} has no access of their own in {folder} any more. Their objects there went to {heir}.")
    };
    app.out.value(&response.body, || summary)?;
    for warning in warnings {
        app.out.warn(&format!("warning: {warning}"));
    }
    Ok(Exit::Done)
}
