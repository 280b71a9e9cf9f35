//! `charter system migrate`: brings a store's schema up to date, or only reports whether it is. It changes nothing
//! while the server's settings lack a choice, because no server of this release would start afterwards.

use crate::{
    app::App,
    exit::{Exit, Failure, Outcome},
};
use charter_server::{
    ServerError,
    backup::PlaceArgs,
    schema::{OwnerArgs, SchemaVersions, any_schema_versions, schema_versions},
    store::{Access, StoreArgs, StoreLocation, store_failure},
    wrapping::WrappingArgs,
};
use charter_store_postgres::{self as postgres, Migrated, SecretUrl};
use serde_json::json;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    owner: OwnerArgs,
    #[command(flatten)]
    place: PlaceArgs,
    #[command(flatten)]
    wrapping: WrappingArgs,
    /// Database role of the servers, which gets the rights they need [default: that of `--database-url`]
    #[arg(long, value_name = "ROLE")]
    server_role: Option<String>,
    /// Only show which schema the store has and which one this build needs. Exit code 3 if they differ, or if
    /// the server's settings lack a choice
    #[arg(long)]
    check: bool,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let owner = args.owner.owner()?;
    let server = args.store.database()?;
    // The owner of a database may migrate it far from the servers, without their settings.
    let has_settings = server.is_some() || owner.is_none();
    let choices = if has_settings { missing_choices(&args)? } else { Vec::new() };
    for choice in &choices {
        app.out.warn(&format!("A server of this release would not start: {}.", choice.message));
        choice.hints.iter().for_each(|hint| app.out.warn(&format!("hint: {hint}")));
    }
    if !choices.is_empty() && !args.check {
        return Err(Failure::usage("nothing was changed, because the server's settings lack a choice"));
    }
    let exit = match owner.or_else(|| server.clone()) {
        Some(owner) => migrate_database(app, &args, &owner, server.as_ref()).await,
        None => migrate_folder(app, &args).await,
    }?;
    Ok(if choices.is_empty() { exit } else { Exit::Denied })
}

fn missing_choices(args: &Args) -> Outcome<Vec<ServerError>> {
    let of_place = args.place.missing_choice(&args.store.location()?, &args.wrapping);
    Ok(of_place.map(|(_, error)| error).into_iter().chain(args.wrapping.keys().err()).collect())
}

async fn migrate_database(app: &App, args: &Args, owner: &SecretUrl, server: Option<&SecretUrl>) -> Outcome {
    let location = StoreLocation::Database { url: Box::new(owner.clone()), data: std::path::PathBuf::new() };
    if let Some(server) = server
        && (server.server(), server.database()) != (owner.server(), owner.database())
    {
        return Err(Failure::error(format!(
            "the owner's URL is for the database {location}, and the server's for {}/{}",
            server.server(),
            server.database()
        ))
        .hint("correct `CHARTER_MIGRATION_URL` or `CHARTER_DATABASE_URL`"));
    }
    if args.check {
        return print_versions(app, &location).await;
    }
    schema_versions(&location).await?;
    let role = args.server_role.clone().or_else(|| server.map(|url| url.role().to_owned()));
    let role = role.filter(|role| role != owner.role());
    let done = postgres::migrate(owner, role.as_deref()).await;
    let Migrated { from, to } = done.map_err(|error| store_failure(&error))?;
    report(app, &location, from, to)?;
    match role {
        Some(role) => app.out.note(&format!("Servers can use it with the role {role}.")),
        None if postgres::may_migrate(owner).await.map_err(|error| store_failure(&error))? => {
            app.out.note(
                "Only its owner can run a server on it. `--server-role` gives another role the rights.",
            );
        }
        // The schema was up to date, and this role could not have changed it.
        None => {}
    }
    Ok(Exit::Done)
}

async fn migrate_folder(app: &App, args: &Args) -> Outcome {
    let location = args.store.location()?;
    if args.server_role.is_some() {
        return Err(Failure::usage("`--server-role` is for a PostgreSQL database")
            .hint("use `--migration-url URL`, or set `CHARTER_MIGRATION_URL`"));
    }
    let SchemaVersions { found: from, known } = any_schema_versions(&location).await?;
    if from == 0 {
        return Err(Failure::error(format!("there is no installation in `{location}`"))
            .hint("use `--data FOLDER`, or set `CHARTER_DATA`"));
    }
    if args.check {
        return print_versions(app, &location).await;
    }
    schema_versions(&location).await?;
    location.open(Access::Server).await?.close().await;
    report(app, &location, from, known)?;
    Ok(Exit::Done)
}

async fn print_versions(app: &App, location: &StoreLocation) -> Outcome {
    let SchemaVersions { found, known } = any_schema_versions(location).await?;
    let value =
        json!({"store": location.to_string(), "schema": found, "known": known, "up_to_date": found == known});
    app.out.value(&value, || match (found, found == known) {
        (_, true) => format!("{location} has schema {found}, which this build needs."),
        (0, _) => format!("{location} is empty; this build needs schema {known}."),
        _ if found > known => {
            format!("{location} has schema {found}, and this build only knows {known}: use a newer build.")
        }
        _ => format!("{location} has schema {found}; this build needs schema {known}."),
    })?;
    Ok(if found == known { Exit::Done } else { Exit::Denied })
}

fn report(app: &App, location: &StoreLocation, from: i64, to: i64) -> Outcome<()> {
    let value = json!({"store": location.to_string(), "from": from, "to": to});
    app.out.value(&value, || match from {
        0 => format!("Created schema {to} in {location}."),
        _ if from == to => format!("{location} already has schema {to}."),
        _ => format!("Updated {location} from schema {from} to {to}."),
    })
}
