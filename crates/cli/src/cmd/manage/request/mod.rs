//! `charter request`: asks for access to an object, and answers the requests of others. Behind a request is an access
//! request or an escalation, and the user need not know which.

mod answer;
mod list;

use super::escalate;
use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{names::parse_permission, object_names},
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{TableLayout, column, rows_of},
};
use charter_api_types::{
    AccessRequest, AccessRequestCreate, AccessRequestOptions, EscalationCreate, EscalationDryRun,
};
use charter_events::{ObjectReference, PermissionKey};
use charter_server::input::parse_seconds;
use list::{Kind, REQUEST, REQUESTS};

const ROLE: TableLayout = TableLayout {
    of: "RequestableRole",
    columns: &[
        column("ROLE", "/role/slug"),
        column("NAME", "/role/name"),
        column("PERMISSIONS", "/permissions"),
    ],
    name: "/role/slug",
    view: None,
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
    Ls(list::Args),
    /// Show a request
    Show {
        /// Id of the request
        id: String,
    },
    /// Approve a request
    Approve(answer::Approval),
    /// Decline a request. `--reason` says why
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
    /// How long the access lasts once it is approved, such as 4h [default: no end]
    #[arg(long = "for")]
    #[arg(value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    seconds: Option<u32>,
    /// Whom to ask. `any` uses an eligibility that fits, and otherwise asks an owner
    #[arg(long, value_enum, default_value = "any")]
    kind: Kind,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ask(args) => ask(app, &client, args).await?,
        Verb::Roles { object, permission } => roles(app, &client, &object, permission).await?,
        Verb::Ls(args) => list::run(app, &client, args).await?,
        Verb::Show { id } => answer::show(app, &client, &id).await?,
        Verb::Approve(approval) => answer::approve(app, client, approval).await?,
        Verb::Decline { id } => answer::decline(app, &client, &id).await?,
        Verb::Withdraw { id } => return answer::withdraw(app, &client, &id).await,
    }
    Ok(Exit::Done)
}

async fn ask(app: &App, client: &Client, args: Ask) -> Outcome<()> {
    let object = object_names::resolve(client, &args.object).await?;
    let by_eligibility = EscalationCreate {
        role: args.role.clone(),
        scope: Some(object.clone()),
        seconds: args.seconds.unwrap_or_default(),
        reason: app.reason().unwrap_or_default(),
        ..EscalationCreate::default()
    };
    let names_role_and_length = args.role.is_some() && args.seconds.is_some();
    let uses_eligibility = match args.kind {
        Kind::Owner => false,
        Kind::Any => names_role_and_length && fits_eligibility(client, &by_eligibility).await?,
        Kind::Eligibility if names_role_and_length => true,
        Kind::Eligibility => {
            return Err(Failure::usage("a request by an eligibility needs `--role` and `--for`"));
        }
    };
    if uses_eligibility {
        return escalate::report_as(app, "Request", &client.post("/escalations", &by_eligibility).await?);
    }
    let body = AccessRequestCreate {
        object,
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

async fn fits_eligibility(client: &Client, request: &EscalationCreate) -> Outcome<bool> {
    let tried: EscalationDryRun = match client.post_query("/escalation-dry-run", &[], request).await {
        // An owner may still be asked, and that request reports its own refusal.
        Err(failure) if matches!(failure.status, Some(403 | 404 | 409 | 422)) => return Ok(false),
        response => response?.parse()?,
    };
    Ok(tried.unmet.is_empty() && tried.seconds == request.seconds)
}

async fn roles(app: &App, client: &Client, object: &str, permission: Option<PermissionKey>) -> Outcome<()> {
    let object = object_names::resolve(client, object).await?;
    let ObjectReference { object_type, name } = ObjectReference::parse(&object)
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
    app.out.rows(&ROLE, &rows_of(&options.roles))
}
