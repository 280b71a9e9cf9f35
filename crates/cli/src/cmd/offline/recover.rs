//! `charter system recover-admin`: makes a user an administrator again, for a caller who controls the host. Opens the
//! store itself, so no server may run on a data folder. The log records it as an act of the system, made with the
//! command line. After a leak it also ends every secret that a backup holds.

use crate::{
    app::App,
    cmd::shared::{args::ConfirmArgs, names::parse_username, times::now},
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_control::{Config, ControlPlane, IdentityError, RecoveryTarget, RequestMeta, SecretText};
use charter_events::{DisplayName, KeyPurpose, Profile, Slug, UserId, Via, suggested_command};
use charter_server::{
    ErrorKind,
    loss::require_no_loss,
    schema::{OwnerArgs, bring_up_to_date},
    store::{Access, StoreArgs, StoreLocation},
    wrapping::WrappingArgs,
};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    owner: OwnerArgs,
    /// Username. An account that does not exist is created
    #[arg(long, value_parser = parse_username)]
    username: Slug,
    /// Display name of a new account
    #[arg(long, value_name = "TEXT")]
    name: Option<DisplayName>,
    /// Read the password from stdin. Otherwise it is in `CHARTER_PASSWORD`, or you are prompted
    #[arg(long)]
    password_stdin: bool,
    /// Don't change the password of an existing account
    #[arg(long, conflicts_with = "password_stdin")]
    keep_password: bool,
    /// After a backup or the database has leaked: also replace all keys, revoke all nodes, and remove all other
    /// passwords, one-time codes and recovery codes. No server may run
    #[arg(long, conflicts_with = "keep_password")]
    after_leak: bool,
    #[command(flatten)]
    wrapping: WrappingArgs,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let location = args.store.location()?;
    if let StoreLocation::Folder(path) = &location
        && !path.join("charter.db").is_file()
    {
        return Err(Failure::error(format!("there is no installation in `{}`", path.display()))
            .hint("use `--data FOLDER`, or set `CHARTER_DATA`"));
    }
    let wrapping_keys = args.wrapping.keys()?;
    if args.after_leak {
        app.confirm(
            args.confirm.yes,
            "remove all passwords and one-time codes, and revoke all nodes",
            "leaked",
        )?;
    }
    let password = if args.keep_password { None } else { Some(app.password(args.password_stdin, true)?) };
    bring_up_to_date(&location, &args.owner, |text| app.out.warn(text)).await?;
    require_no_loss(&location).await?;
    let opened = location.open(Access::Server).await.map_err(|failure| {
        if failure.kind == ErrorKind::StoreInUse {
            failure.hint("stop the server first, and start it again afterwards")
        } else {
            failure
        }
    })?;
    if args.after_leak
        && let Err(failure) = opened.require_no_servers(now()).await
    {
        opened.close().await;
        return Err(failure.into());
    }
    let config = Config { wrapping_keys, ..Config::for_host_command() };
    let control = ControlPlane::start(opened.store.clone(), config).await?.control;
    let password = password.map(|p| SecretText::new(p.into_inner()));
    let recovered = recover(app, &control, &args, password).await;
    control.shutdown().await;
    opened.close().await;
    let outcome = recovered?;
    // The server of a data folder had to be stopped.
    let then = if location.is_shared() && !args.after_leak {
        "Sign in with"
    } else {
        "Start the server, then sign in with"
    };
    app.out.note(&format!(
        "{} {outcome}. {then} `{command}`.",
        args.username,
        command = suggested_command!("charter login {}", args.username)
    ));
    Ok(Exit::Done)
}

/// Makes the user an administrator, and returns the result as a text.
async fn recover(
    app: &App,
    control: &ControlPlane,
    args: &Args,
    password: Option<SecretText>,
) -> Outcome<&'static str> {
    let made = make_administrator(app, control, &args.username, args.name.clone(), password).await?;
    if args.after_leak {
        let meta = RequestMeta { reason: app.reason(), ..RequestMeta::new(Via::Cli) };
        end_leaked_secrets(app, control, made.user, &meta).await?;
    }
    Ok(made.outcome)
}

pub(super) struct Administrator {
    user: UserId,
    /// What became of the user, as the end of a sentence.
    pub(super) outcome: &'static str,
}

pub(super) async fn make_administrator(
    app: &App,
    control: &ControlPlane,
    username: &Slug,
    display_name: Option<DisplayName>,
    password: Option<SecretText>,
) -> Outcome<Administrator> {
    let existing = control.accounts().user_by_username(&control.policy(), username.as_str());
    let was_one = existing.is_some_and(|user| control.policy().is_administrator(user, now()));
    let had_factor = existing.is_some_and(|user| control.policy().has_factor(user));
    if let Some(user) = existing {
        app.out.note(&format!("Found the user {} ({user}).", username));
    }
    let target = match existing {
        Some(user) => RecoveryTarget::Existing(user),
        None if password.is_none() => {
            return Err(Failure::error(format!("there is no user `{}`", username))
                .hint("a new account needs a password: leave out `--keep-password`"));
        }
        None => RecoveryTarget::New(Profile {
            username: username.clone(),
            display_name,
            email: None,
            login_name: None,
            external_id: None,
            identity: None,
        }),
    };
    let meta = RequestMeta { reason: app.reason(), ..RequestMeta::new(Via::Cli) };
    let recovered = control
        .accounts()
        .recover_administrator(target, password, meta)
        .await
        .map_err(|error| refused(&error))?;
    if had_factor {
        app.out.warn(&format!(
            "The second factors of {} were removed. `charter account factor add` adds a new one.",
            username
        ));
    }
    let outcome = match existing {
        Some(_) if was_one => "was already an administrator",
        Some(_) => "is an administrator again",
        None => "was created as an administrator",
    };
    Ok(Administrator { user: recovered.user, outcome })
}

async fn end_leaked_secrets(
    app: &App,
    control: &ControlPlane,
    user: UserId,
    meta: &RequestMeta,
) -> Outcome<()> {
    let unfinished = |why: String| {
        Failure::error(format!("some leaked secrets may still work: {why}")).hint("run this command again")
    };
    let was_wrapped = control.keys().last_read().accepted(now()).any(|key| key.is_wrapped);
    let ended =
        control.end_leaked_secrets(user, meta).await.map_err(|error| unfinished(error_chain(&error)))?;
    let ring = control.keys().current().await.map_err(|error| unfinished(error_chain(&error)))?;
    app.out.note(&format!(
        "The keys are replaced. Passwords removed: {}. Users whose codes were removed: {}. Nodes to enroll again: {}.",
        ended.passwords, ended.users_with_codes, ended.nodes
    ));
    if let Some(key) = &ring.of(KeyPurpose::LogSigning).current.verifier_key {
        app.out.note(&format!("Give this key to all who verify checkpoints: {key}"));
    }
    if was_wrapped && !control.keys().wraps() {
        app.out
            .warn("The new keys are not wrapped. To wrap them, run this again with `--wrapping-key-file`.");
    }
    Ok(())
}

fn refused(error: &IdentityError) -> Failure {
    Failure::error(format!("{} ({})", error_chain(error), error.code()))
}
