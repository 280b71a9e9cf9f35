//! `charter group`: manages groups and their members.

use super::{group_details, homes::HomeArgs, object::valid, sharing::SharingArgs};
use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::{AsOfArgs, ConfirmArgs, LimitArgs, SearchArgs},
        names::user_name,
        previews::warn_of_gains,
        table_layouts::GROUP,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{GroupCreate, GroupPatch, PreviewResponse};
use charter_events::{DisplayName, QualifiedSlug, Slug};
use reqwest::Method;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List groups
    Ls {
        #[command(flatten)]
        sharing: SharingArgs,
        #[command(flatten)]
        home: HomeArgs,
        #[command(flatten)]
        search: SearchArgs,
        #[command(flatten)]
        limit: LimitArgs,
    },
    /// Show a group
    #[command(alias = "get")]
    Show {
        /// Slug or id of the group
        group: String,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// List the members of a group
    Members {
        /// Slug or id of the group
        group: String,
        #[command(flatten)]
        limit: LimitArgs,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// Create a group
    Create {
        /// Slug of the group, by which other commands name it. Write FOLDER/SLUG if it belongs to a folder
        slug: QualifiedSlug,
        /// Display name [default: the slug]
        #[arg(long)]
        name: Option<DisplayName>,
    },
    /// Rename a group
    #[command(after_help = example(&["charter group edit ops --name Crew"]))]
    Edit {
        /// Slug or id of the group
        group: String,
        /// New display name
        #[arg(long, required_unless_present_any = ["slug", "external_id"])]
        name: Option<DisplayName>,
        /// New slug. Only administrators can change it
        #[arg(long)]
        slug: Option<Slug>,
        /// Id of the group in another system. An empty text removes it
        #[arg(long, value_name = "ID")]
        external_id: Option<String>,
    },
    /// Add users to a group
    #[command(after_help = example(&["charter group add ops emeka farah"]))]
    Add {
        /// Slug or id of the group
        group: String,
        /// Users to add
        #[arg(required = true, value_parser = member)]
        users: Vec<String>,
    },
    /// Remove users from a group
    #[command(after_help = example(&["charter group remove contractors kofi"]))]
    Remove {
        /// Slug or id of the group
        group: String,
        /// Users to remove
        #[arg(required = true)]
        users: Vec<String>,
    },
    /// Delete a group, its memberships and its grants
    Rm {
        /// Slug or id of the group
        group: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { sharing, home, search, limit } => {
            sharing
                .list(
                    app,
                    &client,
                    "/groups",
                    &[search.query(), home.query(&client).await?].concat(),
                    limit,
                    &GROUP,
                )
                .await?;
        }
        Verb::Show { group, as_of } => group_details::show(app, &client, &group, &as_of).await?,
        Verb::Members { group, limit, as_of } => {
            group_details::members(app, &client, &group, limit, &as_of).await?
        }
        Verb::Create { slug, name } => {
            let mut group = GroupCreate::new(slug);
            group.name = name;
            let response = client.post("/groups", &group).await?;
            app.report_change("Group", "created", &GROUP, &response.body)?;
        }
        Verb::Edit { group, name, slug, external_id } => {
            let at = route(&["groups", &group])?;
            let current = client.get(&at, &[]).await?;
            let mut patch = GroupPatch::default();
            patch.name = name;
            patch.slug = slug;
            patch.external_id =
                external_id.map(|id| (!id.is_empty()).then(|| valid(&id)).transpose()).transpose()?;
            let response = client.patch(&at, &current, &patch).await?;
            app.report_change("Group", "changed", &GROUP, &response.body)?;
        }
        Verb::Add { group, users } => {
            for (at, user) in users.iter().enumerate() {
                let done = add(&client, &group, user).await;
                done.map_err(|failure| stopped_at(failure, &users, at, "added"))?;
                app.out.note(&format!("{user} is in {group}."));
            }
        }
        Verb::Remove { group, users } => {
            for (at, user) in users.iter().enumerate() {
                let was_member = remove(app, &client, &group, user).await;
                let was_member = was_member.map_err(|failure| stopped_at(failure, &users, at, "removed"))?;
                app.out.note(&if was_member {
                    format!("{user} is no longer in {group}.")
                } else {
                    format!("{user} was not in {group}.")
                });
            }
        }
        Verb::Rm { group, confirm } => {
            warn_of_gains(app, &client, &route(&["groups", &group])?).await?;
            app.confirm(confirm.yes, &format!("delete group {group} and end its grants"), &group)?;
            let at = route(&["groups", &group])?;
            client.send_if_unchanged(Method::DELETE, &at, &client.get(&at, &[]).await?).await?;
            app.out.note(&format!("Group {group} deleted."));
        }
    }
    Ok(Exit::Done)
}

async fn add(client: &Client, group: &str, user: &str) -> Outcome<()> {
    let user = user_name(client, user).await?;
    client.send(Method::PUT, &route(&["groups", group, "members", &user])?).await.map(drop)
}

/// Removes a member. Returns false if the user was not one, which the server does not report.
async fn remove(app: &App, client: &Client, group: &str, user: &str) -> Outcome<bool> {
    let at = route(&["groups", group, "members", &user_name(client, user).await?])?;
    warn_of_gains(app, client, &at).await?;
    // The removal itself reports a refusal, and a removal that is too large for a preview must still be made.
    let preview =
        if client.is_preview() { None } else { client.preview(Method::DELETE, &at, None, None).await.ok() };
    client.send(Method::DELETE, &at).await?;
    let preview: Option<PreviewResponse> = preview.map(|preview| preview.parse()).transpose()?;
    Ok(preview.is_none_or(|preview| preview.event_count > 0))
}

/// Adds to an error which user it is about, and what was not done for the others.
fn stopped_at(failure: Failure, users: &[String], at: usize, done: &str) -> Failure {
    let rest = users.get(at + 1..).unwrap_or_default().join(", ");
    let message = match users.get(at) {
        Some(user) if !failure.message.contains(user.as_str()) => format!("`{user}`: {}", failure.message),
        _ => failure.message.clone(),
    };
    let failure = Failure { message, ..failure };
    if rest.is_empty() { failure } else { failure.hint(format!("not {done} either: {rest}")) }
}

fn member(text: &str) -> Result<String, &'static str> {
    if text.starts_with("group:") {
        Err("a group contains only users, and no other groups")
    } else {
        Ok(text.to_owned())
    }
}
