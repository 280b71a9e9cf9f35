//! `charter deploy`: deploys an app, or rolls it back. The server writes the bucket.

mod input;
mod verbs;
mod wait;

use crate::{
    app::App,
    client::{ApiResponse, Client},
    example::example,
    exit::{Exit, Failure, Outcome, ResultExt},
};
use charter_api_types::{DeployRequest, DeployResult, RollbackRequest};
use charter_deploy_bucket::{AppName, VersionId};
use charter_server::input::path_or_empty;
use std::path::PathBuf;
use verbs::{lines, printable};

#[derive(Debug, clap::Args)]
#[command(subcommand_negates_reqs = true)]
#[command(after_help = example(&[
    "charter deploy --app acme/chat --actor room=room.wasm --access room=existing",
    "charter deploy --app acme/chat --rollback",
]))]
pub(crate) struct Args {
    /// The app
    #[arg(long, value_name = "TENANT/APP", required = true)]
    app: Option<AppName>,
    /// Deploy only if this is the server's bucket
    #[arg(long, value_name = "ADDRESS")]
    bucket: Option<String>,
    /// A class and its component. Can be repeated; if you name any class, the classes that you leave out are removed
    #[arg(long, value_name = "CLASS=PATH")]
    actor: Vec<String>,
    /// A class and its rule: open, existing, existing:NAME,NAME, permission:KEY or internal. Can be repeated
    #[arg(long, value_name = "CLASS=MODE")]
    access: Vec<String>,
    // It replaces the global option of this name, and so has its type.
    /// A class and a file of NAME=value lines, which are stored in the clear; `CLASS=` removes them. Can be repeated
    #[arg(long, value_name = "CLASS=FILE", value_parser = path_or_empty())]
    config: Vec<PathBuf>,
    /// Go back to the version before, with its rules and its configuration
    #[arg(long, conflicts_with_all = ["actor", "access", "config"])]
    rollback: bool,
    /// Roll back to this version of `deploy ls` instead, also if the current one is damaged
    #[arg(long, value_name = "VERSION", requires = "rollback", conflicts_with_all = ["actor", "access", "config"])]
    to: Option<VersionId>,
    /// Roll back even if a class becomes more open, or comes back
    #[arg(long, requires = "rollback")]
    allow_reopen: bool,
    /// Refuse unless the app has this sequence; 0 before its first deploy
    #[arg(long, value_name = "SEQUENCE")]
    expect_sequence: Option<u64>,
    /// Wait until every live node has applied the version, and fail if one refuses it; by default for at most 2m
    #[arg(long, value_name = "DURATION", value_parser = wait::parse_time)]
    #[arg(num_args = 0..=1, default_missing_value = "2m")]
    wait: Option<u32>,
    #[command(subcommand)]
    verb: Option<verbs::Verb>,
}

impl Args {
    fn has_options(&self) -> bool {
        let names_classes = !(self.actor.is_empty() && self.access.is_empty() && self.config.is_empty());
        let has_terms = self.bucket.is_some() || self.expect_sequence.is_some();
        let goes_back = self.rollback || self.to.is_some() || self.allow_reopen;
        names_classes || has_terms || goes_back || self.wait.is_some()
    }
}

pub(crate) async fn run(app: &App, mut args: Args) -> Outcome {
    let name = match (args.app.take(), args.verb.take()) {
        (Some(name), None) => name,
        (None, Some(verb)) if !args.has_options() => return verbs::run(app, verb).await,
        _ => return Err(Failure::usage("`ls`, `show`, `diff` and `collect` come before their options")),
    };
    let dry_run = app.is_preview();
    let expected_sequence = args.expect_sequence;
    let client = app.client()?;
    let bucket = args.bucket.as_deref().map(input::bucket_address);
    let response = if args.rollback {
        let to = args.to.as_ref().map(ToString::to_string);
        let body =
            RollbackRequest { to, allow_reopen: args.allow_reopen, bucket, expected_sequence, dry_run };
        let body = serde_json::to_vec(&body).context("write JSON")?;
        client.upload(&format!("/apps/{name}/rollback"), body).await?
    } else {
        let files = input::read(&args.actor, &args.access, &args.config)?;
        deploy(&client, &name, DeployRequest { bucket, expected_sequence, dry_run, ..files }).await?
    };
    report(app, &response, args.rollback)?;
    if let Some(seconds) = args.wait.filter(|_| !dry_run) {
        wait::until_applied(app, &client, &response.parse()?, seconds).await?;
    }
    Ok(Exit::Done)
}

async fn deploy(client: &Client, name: &AppName, request: DeployRequest) -> Outcome<ApiResponse> {
    let path = format!("/apps/{name}/deploy");
    if !request.actors.is_empty() {
        // The server refuses a caller before it reads their upload, and a client that is still sending may miss why.
        let empty =
            DeployRequest { bucket: request.bucket.clone(), dry_run: true, ..DeployRequest::default() };
        match client.post_query(&path, &[], &empty).await {
            // A new app needs a class, which only the deploy itself has.
            Err(failure) if failure.code.as_deref() != Some("invalid_deploy") => return Err(failure),
            Ok(_) | Err(_) => {}
        }
    }
    let body = serde_json::to_vec(&request).context("write JSON")?;
    drop(request);
    client.upload(&path, body).await
}

fn report(app: &App, response: &ApiResponse, is_rollback: bool) -> Outcome<()> {
    let result: DeployResult = response.parse()?;
    for warning in &result.warnings {
        app.out.warn(&format!("warning: {}", printable(&warning.text)));
    }
    let DeployResult { app: name, version, sequence, .. } = &result;
    let outcome = match (result.changed, result.dry_run, is_rollback) {
        (false, ..) => format!("Nothing changed: {name} is at"),
        (_, false, false) => format!("Deployed {name} as"),
        (_, false, true) => format!("Rolled {name} back to"),
        (_, true, false) => format!("Would deploy {name} as"),
        (_, true, true) => format!("Would roll {name} back to"),
    };
    let last_line = printable(&format!("{outcome} version {version} (sequence {sequence})."));
    app.out.value(&response.body, || lines(&result.differences) + &last_line)
}
