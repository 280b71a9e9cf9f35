//! `charter grant`: manages what is granted to whom, on which scope and until when.

use crate::{
    app::App,
    client::{Client, route, typed},
    cmd::shared::{
        args::{AsOfArgs, ConfirmArgs, LimitArgs},
        lists::list,
        names::{parse_permission, parse_permission_to_allow, user_name, without_user_prefix},
        object_names::resolve_optional,
        previews::warn_of_gains,
        row_words::{content_name, grant_in_words, scope_name},
        table_layouts::GRANT,
        times::{parse_end, parse_start},
    },
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{Format, TableLayout, with_members, word_of},
};
use charter_api_types::{Grant, GrantCreate, Role, ScopeRef, User};
use charter_events::{Actor, Affects, ChildTypes, Effect, PermissionKey, Timestamp};
use reqwest::Method;
use serde_json::Value;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List the grants that you can see
    Ls {
        /// Only grants to this user or `group:NAME`
        #[arg(long, value_name = "SUBJECT")]
        to: Option<String>,
        /// Only grants on this object (`type:id`), or `global` for platform-wide ones
        #[arg(long, value_name = "OBJECT")]
        on: Option<String>,
        /// Only grants of this role
        #[arg(long)]
        role: Option<String>,
        #[command(flatten)]
        limit: LimitArgs,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// Show a grant
    #[command(alias = "get")]
    Show {
        /// Id of the grant
        grant: String,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// Allow a role or permissions
    #[command(group = clap::ArgGroup::new("content").required(true))]
    #[command(after_help = example(&[
        "charter grant allow group:support --role game-operator --on folder:eu",
        "charter grant allow alice -p minecraft.server.stop --on server:lobby --until 2030-12-31",
    ]))]
    Allow {
        /// User, or `group:NAME`
        subject: String,
        /// Grant this role. Later changes to the role apply too
        #[arg(long, group = "content")]
        role: Option<String>,
        /// Grant this permission. Can be repeated
        #[arg(short, long = "permission", value_name = "KEY", group = "content")]
        #[arg(value_parser = parse_permission_to_allow)]
        permissions: Vec<PermissionKey>,
        #[command(flatten)]
        conditions: ConditionArgs,
    },
    /// Deny permissions. On the same object, a deny beats an allow to the same user or group
    #[command(after_help = example(&["charter grant deny jun -p factorio.save.download --on factory:megabase"]))]
    Deny {
        /// User, or `group:NAME`
        subject: String,
        /// Deny this permission. Can be repeated
        #[arg(short, long = "permission", value_name = "KEY", required = true)]
        #[arg(value_parser = parse_permission::<PermissionKey>)]
        permissions: Vec<PermissionKey>,
        /// Refused, with the reason
        #[arg(long, hide = true, value_parser = refuse_role)]
        role: Option<String>,
        #[command(flatten)]
        conditions: ConditionArgs,
    },
    /// Revoke a grant
    Revoke {
        /// Id of the grant
        grant: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

/// On which scope a grant is, how far it reaches, and for how long.
#[derive(Debug, clap::Args)]
pub(crate) struct ConditionArgs {
    /// Object as `type:id`, such as server:s1 [default: platform-wide]
    #[arg(long, value_name = "OBJECT")]
    on: Option<String>,
    /// When it starts: a date (its start in UTC), a time, or a duration from now, such as `90m` or `30d`
    #[arg(long, value_parser = parse_start, value_name = "TIME")]
    from: Option<Timestamp>,
    /// When it ends: a date (its end in UTC), a time, or a duration from now, such as `90m` or `30d`
    #[arg(long, visible_alias = "for", value_parser = parse_end, value_name = "TIME")]
    until: Option<Timestamp>,
    /// How far it applies below a folder
    #[arg(long, value_enum, value_name = "REACH")]
    affects: Option<AffectsArg>,
    /// To which objects below a folder it applies
    #[arg(long, value_enum, value_name = "OBJECTS")]
    child_types: Option<ChildTypesArg>,
}

/// How far below a folder.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(crate) enum AffectsArg {
    /// The folder and everything below it
    All,
    /// Only the folder
    SelfOnly,
    /// Everything below the folder, but not the folder
    ChildrenOnly,
    /// The folder and the objects directly in it
    SelfAndDirectChildren,
    /// Only the objects directly in the folder
    DirectChildrenOnly,
}

/// Which objects.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(crate) enum ChildTypesArg {
    /// All objects, including folders
    All,
    /// All objects except folders
    Objects,
    /// Only folders
    Containers,
}

impl From<AffectsArg> for Affects {
    fn from(affects: AffectsArg) -> Self {
        match affects {
            AffectsArg::All => Self::All,
            AffectsArg::SelfOnly => Self::SelfOnly,
            AffectsArg::ChildrenOnly => Self::ChildrenOnly,
            AffectsArg::SelfAndDirectChildren => Self::SelfAndDirectChildren,
            AffectsArg::DirectChildrenOnly => Self::DirectChildrenOnly,
        }
    }
}

impl From<ChildTypesArg> for ChildTypes {
    fn from(child_types: ChildTypesArg) -> Self {
        match child_types {
            ChildTypesArg::All => Self::All,
            ChildTypesArg::Objects => Self::Objects,
            ChildTypesArg::Containers => Self::Containers,
        }
    }
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { to, on, role, limit, as_of } => {
            let mut query = as_of.query();
            if let Some(subject) = to {
                query.push(("subject", subject_name(&client, &subject).await?));
            }
            query.extend(resolve_optional(&client, on).await?.map(|s| ("scope", s)));
            query.extend(role.map(|r| ("role", r)));
            list(app, &client, "/grants", &query, limit, &GRANT).await?;
        }
        Verb::Show { grant, as_of } => {
            let grant = client.get(&route(&["grants", &grant])?, &as_of.query()).await?.body;
            if app.out.format() == Format::Table {
                let issuer = username_of_issuer(&client, &typed(&grant)?).await?;
                let words =
                    with_members(&grant_in_words(&grant)?, issuer.map(|name| ("issued_by", name.into())));
                app.out.one(&TableLayout { view: None, ..GRANT }, &words)?;
            } else {
                app.out.one(&GRANT, &grant)?;
            }
        }
        Verb::Allow { subject, role, permissions, conditions } => {
            return issue(app, &client, &subject, role, permissions, Effect::Allow, conditions).await;
        }
        Verb::Deny { subject, permissions, role: _, conditions } => {
            return issue(app, &client, &subject, None, permissions, Effect::Deny, conditions).await;
        }
        Verb::Revoke { grant, confirm } => {
            warn_of_gains(app, &client, &route(&["grants", &grant])?).await?;
            app.confirm(confirm.yes, &format!("revoke grant {grant}"), &grant)?;
            client.send(Method::DELETE, &route(&["grants", &grant])?).await?;
            app.out.note(&format!("Grant {grant} revoked."));
        }
    }
    Ok(Exit::Done)
}

async fn issue(
    app: &App,
    client: &Client,
    subject: &str,
    role: Option<String>,
    permissions: Vec<PermissionKey>,
    effect: Effect,
    conditions: ConditionArgs,
) -> Outcome {
    let body = GrantCreate {
        subject: subject_name(client, subject).await?,
        role,
        permissions: (!permissions.is_empty()).then_some(permissions),
        scope: resolve_optional(client, conditions.on).await?.unwrap_or_else(|| "global".to_owned()),
        effect: Some(effect),
        not_before: conditions.from,
        expires_at: conditions.until,
        affects: conditions.affects.map(Into::into),
        child_types: conditions.child_types.map(Into::into),
    };
    if body.role.as_deref() == Some("viewer") && body.scope != "global" {
        warn_of_other_viewers(app, client).await;
    }
    match client.post("/grants", &body).await {
        Ok(issued) => report_issued(app, &issued.body),
        Err(failure) if body.scope == "global" && failure.field.as_deref() == Some("scope") => {
            Err(failure.hint("`--on OBJECT` says where the grant applies"))
        }
        Err(failure) => Err(with_group_hint(client, subject, failure).await),
    }
}

/// A deny that leaves the access is saved, but it is no success, so the warnings come first.
fn report_issued(app: &App, grant: &Value) -> Outcome {
    let issued: Grant = typed(grant)?;
    if !issued.leaves_access {
        app.report(&issued_text(&issued), &GRANT, grant)?;
        return Ok(Exit::Done);
    }
    app.out.warn("warning: this deny does not take all of the access away");
    issued.warnings.iter().for_each(|warning| app.out.warn(&format!("warning: {warning}")));
    app.report_without_warnings(&issued_text(&issued), &GRANT, grant)?;
    Ok(Exit::Denied)
}

/// An application calls its own role `viewer`, but for everyone else that is the name of a built-in role.
async fn warn_of_other_viewers(app: &App, client: &Client) {
    // A caller who may not list roles can still grant the role.
    let listed = client.list("/roles", &[], 1_000).await;
    let Ok(roles) = listed.and_then(|rows| rows.parse::<Role>()) else { return };
    let mut slugs = roles.iter().map(|role| &role.slug);
    if let Some(other) = slugs.find(|slug| slug.split_once('.').is_some_and(|(_, name)| name == "viewer")) {
        app.out.warn(&format!(
            "warning: `viewer` is Charter's own role. An application's role is named like `{other}`"
        ));
    }
}

/// Says what a new grant does, so that a forgotten `--on` is noticed.
fn issued_text(grant: &Grant) -> String {
    let Grant { id, subject, .. } = grant;
    let verb = if grant.effect == Effect::Deny { "denies" } else { "allows" };
    let what = content_name(grant.role.as_ref(), grant.permissions.as_deref()).unwrap_or_default();
    let scope = match &grant.scope {
        ScopeRef::Global => "platform-wide".to_owned(),
        scope => format!("on {}", scope_name(scope)),
    };
    let from = grant.not_before.map(|time| format!(", from {time}")).unwrap_or_default();
    let until = grant.expires_at.map(|time| format!(", until {time}")).unwrap_or_default();
    let of_group = subject.group.as_ref().filter(|group| group.name != group.slug).map(|group| &group.name);
    let of_user = subject.user.as_ref().filter(|user| user.display_name != user.username);
    let name = of_group.or(of_user.and_then(|user| user.display_name.as_ref()));
    let name = name.map(|name| format!(" ({})", word_of(name))).unwrap_or_default();
    format!("Grant {id} {verb} {subject}{name} {what} {scope}{from}{until}.")
}

/// Adds a hint if a subject without a prefix, which names a user, is the name of a group.
async fn with_group_hint(client: &Client, subject: &str, failure: Failure) -> Failure {
    if failure.status != Some(404) || subject.contains(':') {
        return failure;
    }
    let Ok(path) = route(&["groups", subject]) else { return failure };
    match client.get(&path, &[]).await {
        Ok(_) => failure.hint(format!("`{subject}` is a group: write `group:{subject}`")),
        Err(_) => failure,
    }
}

/// Returns a subject as the API names it: `user:NAME` or `group:NAME`. `me` is the caller.
pub(super) async fn subject_name(client: &Client, text: &str) -> Outcome<String> {
    match text {
        "me" => Ok(subject_ref(&user_name(client, text).await?)),
        other => Ok(subject_ref(other)),
    }
}

/// Returns a subject as the API names it. A name without a prefix is a user's.
pub(super) fn subject_ref(text: &str) -> String {
    if text.starts_with("group:") { text.to_owned() } else { format!("user:{}", without_user_prefix(text)) }
}

fn refuse_role(_: &str) -> Result<String, &'static str> {
    Err("a deny names permissions with `-p`, never a role")
}

/// Returns the username of the user who issued a grant, if the caller may read it.
async fn username_of_issuer(client: &Client, grant: &Grant) -> Outcome<Option<String>> {
    let (Actor::User(issuer) | Actor::Service(issuer)) = grant.issued_by else { return Ok(None) };
    match client.get(&route(&["users", &issuer.to_string()])?, &[]).await {
        Ok(user) => Ok(user.parse::<User>()?.username),
        Err(failure) if failure.exit == Exit::Denied || failure.has_code("not_found") => Ok(None),
        Err(failure) => Err(failure),
    }
}
