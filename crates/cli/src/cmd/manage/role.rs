//! `charter role`: manages roles.

use super::{homes::HomeArgs, sharing::SharingArgs};
use crate::{
    app::App,
    client::route,
    cmd::shared::{
        args::{AsOfArgs, ConfirmArgs, LimitArgs, SearchArgs},
        names::parse_permission,
        table_layouts::ROLE,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{Role, RoleCreate, RolePatch};
use charter_events::{DisplayName, Pattern, QualifiedSlug, RoleScope};
use reqwest::Method;

/// Where a role may be assigned.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(crate) enum Scope {
    /// Only platform-wide
    Global,
    /// Only on objects
    Object,
    /// Platform-wide and on objects
    Both,
}

impl From<Scope> for RoleScope {
    fn from(scope: Scope) -> Self {
        match scope {
            Scope::Global => Self::Global,
            Scope::Object => Self::Object,
            Scope::Both => Self::Both,
        }
    }
}

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List roles
    Ls {
        #[command(flatten)]
        sharing: SharingArgs,
        #[command(flatten)]
        home: HomeArgs,
        /// Only roles that can be granted there
        #[arg(long, value_parser = ["global", "object"])]
        scope: Option<String>,
        #[command(flatten)]
        search: SearchArgs,
        #[command(flatten)]
        limit: LimitArgs,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// Show a role
    #[command(alias = "get")]
    Show {
        /// Slug or id of the role
        role: String,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// Create a role
    #[command(after_help = example(&[
        "charter role create reader -p minecraft.server.read -p 'minecraft.world.*'",
    ]))]
    Create {
        /// Slug of the role, by which other commands name it. Write FOLDER/SLUG if it belongs to a folder. The slug
        /// can't be changed
        slug: QualifiedSlug,
        /// Display name [default: the slug]
        #[arg(long)]
        name: Option<DisplayName>,
        /// Where the role can be granted. It can't be changed. For a role that belongs to a folder, `both` means
        /// `object`
        #[arg(long, value_enum, default_value = "both")]
        scope: Scope,
        /// Include this permission, or a wildcard such as `*`, `minecraft.*` or `minecraft.world.*`. Can be repeated
        #[arg(short, long = "permission", value_name = "KEY", value_parser = parse_permission::<Pattern>)]
        permissions: Vec<Pattern>,
    },
    /// Rename a role, or change its permissions
    #[command(after_help = example(&["charter role edit builder --add minecraft.server.start"]))]
    Edit {
        /// Slug or id of the role
        role: String,
        /// New display name
        #[arg(long)]
        name: Option<DisplayName>,
        /// Add this permission or wildcard. Can be repeated
        #[arg(long, value_name = "KEY")]
        add: Vec<Pattern>,
        /// Remove this permission or wildcard. Can be repeated
        #[arg(long, value_name = "KEY")]
        remove: Vec<Pattern>,
    },
    /// Delete a role and its grants
    Rm {
        /// Slug or id of the role
        role: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { sharing, home, scope, search, limit, as_of } => {
            let mut query = [search.query(), home.query(&client).await?, as_of.query()].concat();
            query.extend(scope.map(|scope| ("scope", scope)));
            sharing.list(app, &client, "/roles", &query, limit, &ROLE).await?;
        }
        Verb::Show { role, as_of } => {
            app.out.one(&ROLE, &client.get(&route(&["roles", &role])?, &as_of.query()).await?.body)?
        }
        Verb::Create { slug, name, scope, permissions } => {
            let scope = match scope {
                Scope::Both if slug.home.is_some() => RoleScope::Object,
                other => other.into(),
            };
            let mut body = RoleCreate::new(slug, scope, permissions);
            body.name = name;
            let response = client.post("/roles", &body).await?;
            app.report_change("Role", "created", &ROLE, &response.body)?;
        }
        Verb::Edit { role, name, add, remove } => {
            if name.is_none() && add.is_empty() && remove.is_empty() {
                return Err(Failure::usage("nothing to change").hint("use `--name`, `--add` or `--remove`"));
            }
            let at = route(&["roles", &role])?;
            let current = client.get(&at, &[]).await?;
            let permissions = (!add.is_empty() || !remove.is_empty())
                .then(|| edited(current.parse::<Role>()?.permissions, add, &remove))
                .transpose()?;
            let response = client.patch(&at, &current, &RolePatch { name, permissions }).await?;
            app.report_change("Role", "changed", &ROLE, &response.body)?;
        }
        Verb::Rm { role, confirm } => {
            app.confirm(confirm.yes, &format!("delete role {role} and end its grants"), &role)?;
            let at = route(&["roles", &role])?;
            client.send_if_unchanged(Method::DELETE, &at, &client.get(&at, &[]).await?).await?;
            app.out.note(&format!("Role {role} deleted."));
        }
    }
    Ok(Exit::Done)
}

/// Adds and removes patterns. It is an error to remove one that the role does not hold.
fn edited(held: Vec<Pattern>, add: Vec<Pattern>, remove: &[Pattern]) -> Outcome<Vec<Pattern>> {
    if let Some(not_held) = remove.iter().find(|pattern| !held.contains(pattern)) {
        return Err(Failure::error(format!("the role does not have `{not_held}`"))
            .hint("`charter role show` shows what it has; a wildcard is removed as a whole"));
    }
    let mut content: Vec<Pattern> =
        held.into_iter().filter(|pattern| !remove.contains(pattern)).chain(add).collect();
    content.sort();
    content.dedup();
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn role_edit_adds_once_and_removes_only_held_patterns() {
        let patterns = |texts: &[&str]| texts.iter().map(|t| t.parse().unwrap()).collect::<Vec<Pattern>>();
        let held = patterns(&["a.b.c", "a.b.d"]);
        let content = edited(held.clone(), patterns(&["a.*", "a.b.c"]), &patterns(&["a.b.d"])).unwrap();
        assert_eq!(content, patterns(&["a.*", "a.b.c"]));
        assert!(edited(held, Vec::new(), &patterns(&["x.y.z"])).is_err());
    }
}
