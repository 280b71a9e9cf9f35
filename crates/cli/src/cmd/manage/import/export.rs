//! `charter export`: prints all users, groups or grants in the form that `charter import` takes.

use super::listed;
use crate::{
    app::App,
    client::{Client, route, typed},
    cmd::shared::{table_layouts::USER_REF, values::counted},
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{Format, OWN_ROWS, Out, TableLayout, column},
};
use charter_api_types::{Grant, Group, User, UserStatus};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

/// How many members one line of a group has, so that a spreadsheet can hold its cell.
const MEMBERS_PER_LINE_MAX: usize = 200;

const USERS: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("USERNAME", "/username"),
        column("KIND", "/kind"),
        column("DISPLAY_NAME", "/display_name"),
        column("EMAIL", "/email"),
        column("LOGIN_NAME", "/login_name"),
        column("EXTERNAL_ID", "/external_id"),
        column("STATUS", "/status"),
    ],
    name: "/username",
    view: None,
};

const GROUPS: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[column("SLUG", "/slug"), column("NAME", "/name"), column("MEMBERS", "/members")],
    name: "/slug",
    view: None,
};

const GRANTS: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("SUBJECT", "/subject"),
        column("ROLE", "/role"),
        column("PERMISSIONS", "/permissions"),
        column("SCOPE", "/scope"),
        column("EFFECT", "/effect"),
        column("NOT_BEFORE", "/not_before"),
        column("EXPIRES_AT", "/expires_at"),
        column("AFFECTS", "/affects"),
        column("CHILD_TYPES", "/child_types"),
    ],
    name: "/subject",
    view: None,
};

#[derive(Debug, clap::Subcommand)]
#[command(after_help = example(&["charter export users", "charter export grants -o json"]))]
pub(crate) enum Verb {
    /// Export the users that are neither deleted nor an integration's, without passwords, identities and tokens
    Users,
    /// Export the groups with their members
    Groups,
    /// Export the grants, except those of owners
    Grants,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    let (layout, mut rows) = match verb {
        Verb::Users => (USERS, users(app, &client).await?),
        Verb::Groups => (GROUPS, groups(&client).await?),
        Verb::Grants => (GRANTS, grants(&client).await?),
    };
    let is_incomplete =
        matches!(verb, Verb::Grants) && client.list("/grants", &[], 1).await?.may_hide_rows != Some(false);
    if is_incomplete {
        app.out.warn("Only your own grants are listed, and those on objects whose grants you may read.");
        for row in &mut rows {
            row.insert("incomplete".to_owned(), true.into());
        }
    }
    let out = if app.out.format() == Format::Table { Out::new(Format::Csv, true) } else { app.out };
    out.incomplete_if(is_incomplete)
        .rows(&layout, &rows.into_iter().map(Value::Object).collect::<Vec<_>>())?;
    Ok(Exit::Done)
}

type Members = Map<String, Value>;

async fn lines<T: DeserializeOwned>(
    client: &Client,
    path: &str,
    is_exported: fn(&T) -> bool,
    convert: fn(&mut Members) -> Result<(), String>,
) -> Outcome<Vec<(T, Members)>> {
    let mut lines = Vec::new();
    for row in client.list(path, &[], usize::MAX).await?.rows {
        let resource = typed(&row)?;
        if is_exported(&resource)
            && let Value::Object(mut line) = row
        {
            convert(&mut line).map_err(Failure::error)?;
            line.retain(|_, value| !value.is_null());
            lines.push((resource, line));
        }
    }
    Ok(lines)
}

async fn grants(client: &Client) -> Outcome<Vec<Members>> {
    let is_issued = |grant: &Grant| !grant.owner_grant;
    Ok(lines(client, "/grants", is_issued, listed::grant).await?.into_iter().map(|(_, line)| line).collect())
}

/// An import would make an integration's users people of the installation.
async fn users(app: &App, client: &Client) -> Outcome<Vec<Members>> {
    let is_kept = |user: &User| !matches!(user.status, UserStatus::Erased | UserStatus::AwaitingDeletion);
    let all = lines(client, "/users", is_kept, listed::user).await?;
    let (left_out, own): (Vec<_>, Vec<_>) = all.into_iter().partition(|(user, _)| user.integration.is_some());
    if !left_out.is_empty() {
        let count = counted(left_out.len(), "user");
        app.out.warn(&format!("the export leaves out {count} of integrations, which mirror their own"));
    }
    Ok(own.into_iter().map(|(_, line)| line).collect())
}

async fn groups(client: &Client) -> Outcome<Vec<Members>> {
    let mut all = Vec::new();
    for (Group { slug, .. }, mut group) in
        lines(client, "/groups", |it: &Group| !it.built_in, listed::group).await?
    {
        let members = client.list(&route(&["groups", &slug, "members"])?, &[], usize::MAX).await?.rows;
        for part in members.chunks(MEMBERS_PER_LINE_MAX) {
            group.insert("members".to_owned(), part.iter().map(|user| USER_REF.name_of(user)).collect());
            all.push(group.clone());
        }
        if members.is_empty() {
            all.push(group);
        }
    }
    Ok(all)
}
