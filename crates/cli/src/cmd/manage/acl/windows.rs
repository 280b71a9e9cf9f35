//! The targets with Windows security descriptors: a share of a file server, and a file.

use super::to_failure;
use crate::{
    app::App,
    exit::{Failure, Outcome, ResultExt},
};
use charter_acl_windows::{Credential, Settings, ShareAddress, WindowsTarget};
use charter_api_types::Secret;
use std::{
    io::{self, IsTerminal},
    path::{Path, PathBuf},
};

/// The options of these targets.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "File servers and files of descriptors")]
#[group(id = "windows")]
pub(super) struct Args {
    /// A CSV file of users and groups that the file server can't list
    #[arg(long, global = true, value_name = "FILE")]
    accounts: Option<PathBuf>,
    /// The folder of managed entries and history; by default `charter/acl` in your state folder (XDG_STATE_HOME)
    #[arg(long, global = true, value_name = "FOLDER")]
    state: Option<PathBuf>,
    /// Read the share's password from stdin. Otherwise it is in `CHARTER_SMB_PASSWORD`, or you are prompted
    #[arg(long, global = true)]
    password_stdin: bool,
}

impl Args {
    pub(super) const fn are_given(&self) -> bool {
        self.accounts.is_some() || self.state.is_some()
    }
}

pub(super) fn is_address(address: &str) -> bool {
    address.starts_with("smb:") || address.starts_with(WindowsTarget::FILE_SCHEME)
}

pub(super) async fn open(app: &App, address: &str, args: &Args) -> Outcome<WindowsTarget> {
    let settings = Settings { state: state_folder(args)?, accounts: args.accounts.clone() };
    if let Some(file) = address.strip_prefix(WindowsTarget::FILE_SCHEME) {
        let user = variable("USER").unwrap_or_else(|| "unknown".to_owned());
        return WindowsTarget::open(Path::new(file), &user, &settings).map_err(to_failure);
    }
    let address: ShareAddress = address.parse().map_err(Failure::usage)?;
    if let Some(file) = ticket_file(&address, args)? {
        return WindowsTarget::connect(address, Credential::Tickets(&file), &settings)
            .await
            .map_err(to_failure);
    }
    let password = password(app, &address, args.password_stdin)?;
    WindowsTarget::connect(address, Credential::Password(password.expose()), &settings)
        .await
        .map_err(to_failure)
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn state_folder(args: &Args) -> Outcome<PathBuf> {
    let base = variable("XDG_STATE_HOME").or_else(|| Some(variable("HOME")? + "/.local/state"));
    let folder = args.state.clone().or_else(|| Some(Path::new(&base?).join("charter/acl")));
    folder.ok_or_else(|| Failure::usage("no folder is known for the journal").hint("use `--state FOLDER`"))
}

/// Returns the file that `KRB5CCNAME` names, if the address asks for Kerberos and no password is given.
fn ticket_file(address: &ShareAddress, args: &Args) -> Outcome<Option<PathBuf>> {
    if !address.uses_kerberos() || args.password_stdin || variable("CHARTER_SMB_PASSWORD").is_some() {
        return Ok(None);
    }
    let Some(name) = variable("KRB5CCNAME") else { return Ok(None) };
    match name.split_once(':') {
        None => Ok(Some(PathBuf::from(&name))),
        Some(("FILE", file)) => Ok(Some(file.into())),
        Some((kind, _)) => {
            Err(Failure::usage(format!("tickets can't be read from a cache of the type {kind}"))
                .hint("set `KRB5CCNAME=FILE:PATH`, and run `kinit` again"))
        }
    }
}

/// `CHARTER_PASSWORD` is not used: it is the password for Charter, and no file server is to get it.
fn password(app: &App, address: &ShareAddress, from_stdin: bool) -> Outcome<Secret> {
    if from_stdin {
        return app.password(true, false);
    }
    if let Some(text) = variable("CHARTER_SMB_PASSWORD") {
        return Ok(Secret::new(text));
    }
    if !io::stdin().is_terminal() {
        let tickets = if address.uses_kerberos() { ", or a file of tickets in `KRB5CCNAME`" } else { "" };
        return Err(Failure::usage(format!("the share's password is needed{tickets}"))
            .hint("pass it to stdin with `--password-stdin`, or set `CHARTER_SMB_PASSWORD`"));
    }
    let prompt = format!("Password for {}: ", address.as_str().escape_debug());
    rpassword::prompt_password(prompt).context("read a password").map(Secret::new)
}
