//! `charter application`: creates, shows, changes and removes applications.

use super::{catalog, returned_rows, sync};
use crate::{
    app::App,
    client::{ApiResponse, Client, route},
    cmd::shared::{args::ConfirmArgs, documents::read_document, values::counted},
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{TableLayout, column, word_of},
};
use charter_api_types::{
    Integration, IntegrationCreate, IntegrationCreated, IntegrationPatch, IntegrationQuota,
    IntegrationRemoval, IntegrationRemove, ScopeRef, SyncStatus,
};
use charter_events::{ExternalId, Namespace, duration_text};
use std::path::PathBuf;

const INTEGRATION: TableLayout = TableLayout {
    of: "Integration",
    columns: &[
        column("APPLICATION", "/name"),
        column("STATUS", "/status"),
        column("FOLDER", "/folder/object/external_id"),
        column("USERS", "/usage/users"),
        column("OBJECTS", "/usage/objects"),
        column("GRANTS", "/usage/grants"),
    ],
    name: "/name",
    view: None,
};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Give an application a namespace, a folder and a service, and print its token
    #[command(after_help = example(&["charter application create docs --folder docs --catalog docs.yaml"]))]
    Create {
        /// The name of the application, which is the namespace of its catalog
        name: Namespace,
        /// The id of the folder that it is confined to; one is created if there is none
        #[arg(long, value_parser = parse_folder)]
        folder: ExternalId,
        /// YAML or JSON file with its permissions and object types; `-` reads stdin
        #[arg(long, value_name = "FILE")]
        catalog: PathBuf,
        /// A group whose members it may act for, besides its own users. Can be repeated
        #[arg(long, value_name = "GROUP")]
        acts_for: Vec<String>,
        #[command(flatten)]
        quota: QuotaArgs,
    },
    /// Make Charter equal to the application's own tables, with the application's token
    #[command(after_help = example(&["charter application sync sync.yaml --preview"]))]
    Sync(sync::Args),
    /// Give returned users and customers their withheld access back, with the application's token
    #[command(after_help = example(&["charter application confirm --preview"]))]
    Confirm(returned_rows::Args),
    /// List the applications
    Ls,
    /// Show an application, with what it has and its quota
    #[command(alias = "get")]
    Show {
        /// The application
        name: String,
    },
    /// Change for whom an application acts, its quota or its maximum age
    #[command(after_help = example(&["charter application edit docs --acts-for ops --max-objects 2000000"]))]
    Edit {
        /// The application
        name: String,
        /// A group whose members it may act for. Can be repeated, and replaces the present groups
        #[arg(long, value_name = "GROUP")]
        acts_for: Vec<String>,
        /// Let it act only for its own users
        #[arg(long, conflicts_with = "acts_for")]
        own_users_only: bool,
        /// How long a change of its tables may take before Charter refuses to answer: `5s` to `1d`, or `none`
        #[arg(long, value_name = "LENGTH", value_parser = parse_max_age)]
        max_age: Option<u32>,
        #[command(flatten)]
        quota: QuotaArgs,
    },
    /// Remove an application with its folder, objects, users, groups, roles and catalog
    Rm {
        /// The application
        name: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct QuotaArgs {
    /// How many users it may have
    #[arg(long = "max-users", value_name = "COUNT")]
    users: Option<u32>,
    /// How many groups it may have
    #[arg(long = "max-groups", value_name = "COUNT")]
    groups: Option<u32>,
    /// How many roles it may have
    #[arg(long = "max-roles", value_name = "COUNT")]
    roles: Option<u32>,
    /// How many objects and folders it may have
    #[arg(long = "max-objects", value_name = "COUNT")]
    objects: Option<u32>,
    /// How many grants it may have
    #[arg(long = "max-grants", value_name = "COUNT")]
    grants: Option<u32>,
}

impl QuotaArgs {
    fn given(self) -> Option<IntegrationQuota> {
        let Self { users, groups, roles, objects, grants } = self;
        Some(IntegrationQuota { users, groups, roles, objects, grants })
            .filter(|quota| *quota != IntegrationQuota::default())
    }
}

fn parse_folder(text: &str) -> Result<ExternalId, charter_events::InvalidName> {
    text.strip_prefix("folder:").unwrap_or(text).parse()
}

/// Returns the seconds, and 0 for no limit. The server checks the range.
fn parse_max_age(text: &str) -> Result<u32, &'static str> {
    let seconds = charter_input::parse_duration(text).and_then(|it| u32::try_from(it.as_secs()).ok());
    let valid = seconds.filter(|seconds| *seconds > 0);
    valid.or((text == "none").then_some(0)).ok_or("expected a length from `5s` to `1d`, or `none`")
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Create { name, folder, catalog: file, acts_for, quota } => {
            let catalog = catalog::parse(&file, &read_document(&file)?)?;
            if let Some(other) = catalog.namespace.as_ref().filter(|namespace| **namespace != name) {
                return Err(Failure::usage(format!(
                    "`{}` has the namespace `{other}`, not `{name}`",
                    file.display()
                ))
                .hint("an application has the name of its namespace"));
            }
            create(
                app,
                &client,
                &IntegrationCreate { name, folder, catalog, acts_for, quota: quota.given() },
            )
            .await?;
        }
        Verb::Sync(args) => return sync::run(app, args).await,
        Verb::Confirm(args) => returned_rows::run(app, &client, &args).await?,
        Verb::Ls => app.out.rows(&INTEGRATION, &client.list_unpaged("/integrations").await?)?,
        Verb::Show { name } => {
            let response = get(&client, &name).await?;
            let integration: Integration = response.parse()?;
            app.out.value(&response.body, || details(&integration))?;
        }
        Verb::Edit { name, acts_for, own_users_only, max_age, quota } => {
            let acts_for = (own_users_only || !acts_for.is_empty()).then_some(acts_for);
            let patch = IntegrationPatch { acts_for, quota: quota.given(), max_age_seconds: max_age };
            if patch == IntegrationPatch::default() {
                return Err(Failure::usage("nothing to change")
                    .hint("add `--acts-for`, or an option such as `--max-objects`"));
            }
            let changed =
                client.patch(&route(&["integrations", &name])?, &get(&client, &name).await?, &patch).await?;
            app.report_change("Application", "changed", &INTEGRATION, &changed.body)?;
        }
        Verb::Rm { name, confirm } => remove(app, &client, &name, confirm.yes).await?,
    }
    Ok(Exit::Done)
}

async fn get(client: &Client, name: &str) -> Outcome<ApiResponse> {
    client.get(&route(&["integrations", name])?, &[]).await
}

async fn create(app: &App, client: &Client, new: &IntegrationCreate) -> Outcome<()> {
    let response = client.post("/integrations", new).await?;
    let created: IntegrationCreated = response.parse()?;
    app.out.value(&response.body, || created.secret.expose().to_owned())?;
    let folder = folder_name(&created.integration);
    app.out.note(&format!(
        "Application {} created in {folder}. Store its token: it is shown only once.",
        new.name
    ));
    Ok(())
}

fn folder_name(integration: &Integration) -> String {
    match &integration.folder {
        ScopeRef::Object { object } => format!("folder:{}", object.external_id),
        ScopeRef::Global | ScopeRef::Hidden => "a folder that you can't see".to_owned(),
    }
}

fn details(integration: &Integration) -> String {
    let Integration { name, service, acts_for, usage, quota, .. } = integration;
    let groups: String = acts_for.iter().map(|group| format!(", group:{}", group.slug)).collect();

    let lines = [
        ("application", name.to_string()),
        ("status", word_of(integration.status)),
        ("folder", folder_name(integration)),
        ("service", service.to_string()),
        ("acts for", format!("its own users{groups}")),
        ("users", format!("{} of {}", usage.users, quota.users)),
        ("groups", format!("{} of {}", usage.groups, quota.groups)),
        ("roles", format!("{} of {}", usage.roles, quota.roles)),
        ("objects", format!("{} of {}", usage.objects, quota.objects)),
        ("grants", format!("{} of {}", usage.grants, quota.grants)),
    ];
    let of_sync = integration.sync.iter().flat_map(|sync| sync_lines(sync, integration.max_age_seconds));
    lines.into_iter().chain(of_sync).map(|(name, value)| format!("{name:12} {value}\n")).collect()
}

fn sync_lines(sync: &SyncStatus, max_age_seconds: Option<u32>) -> Vec<(&'static str, String)> {
    let age = match sync.age_seconds {
        Some(seconds) => format!("{seconds}s"),
        None => "unknown until `charter application sync --follow` has compared everything".to_owned(),
    };
    let stale = match sync {
        SyncStatus { stale: true, .. } => "everything".to_owned(),
        SyncStatus { stale_users: 0, stale_containers: 0, .. } => "nothing".to_owned(),
        _ => format!("{} and {}", count(sync.stale_users, "user"), count(sync.stale_containers, "container")),
    };
    let mut lines = vec![
        ("age", age),
        ("maximum age", max_age_seconds.map_or_else(|| "none".to_owned(), duration_text)),
        ("stale", stale),
    ];
    if sync.unconfirmed > 0 {
        lines.push((
            "unconfirmed",
            format!("{}: see `charter application confirm`", count(sync.unconfirmed, "id")),
        ));
    }
    lines
}

fn count(number: u64, noun: &str) -> String {
    counted(usize::try_from(number).unwrap_or(usize::MAX), noun)
}

async fn remove(app: &App, client: &Client, name: &str, is_confirmed: bool) -> Outcome<()> {
    let response = get(client, name).await?;
    let integration: Integration = response.parse()?;
    app.out.value(&response.body, || removal_preview(&integration))?;
    if app.is_preview() {
        return Ok(());
    }
    app.confirm(is_confirmed, "delete all of this", name)?;
    let path = route(&["integrations", name, "remove"])?;
    let confirmation =
        IntegrationRemove { name: name.to_owned(), policy_version: integration.policy_version };
    loop {
        let step: IntegrationRemoval = client.post(&path, &confirmation).await?.parse()?;
        if step.removed {
            app.out.note(&format!("Application {name} removed."));
            return Ok(());
        }
    }
}

fn removal_preview(integration: &Integration) -> String {
    let Integration { name, usage, policy_version, .. } = integration;
    format!(
        "At version {policy_version}, the removal\n\
         - deletes {}, with {} and {}\n\
         - deletes {} and {}\n\
         - erases {}, and the service\n\
         - removes the namespace {name} from the catalog, and its permissions from all roles and grants\n",
        folder_name(integration),
        count(usage.objects, "object"),
        count(usage.grants, "grant"),
        count(usage.groups, "group"),
        count(usage.roles, "role"),
        count(usage.users, "user"),
    )
}
