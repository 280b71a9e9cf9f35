//! The arguments of a restore.

use crate::{
    cmd::shared::names::parse_username,
    example::example,
    exit::{Failure, Outcome},
};
use charter_events::Slug;
use charter_server::{
    backup::PlaceArgs,
    input::SecretArg,
    nats::NatsArgs,
    schema::OwnerArgs,
    store::{StoreArgs, StoreLocation},
    wrapping::WrappingArgs,
};
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter system restore --trial trial",
    "charter system restore --preview",
    "charter system restore --take-over --admin ada",
]))]
pub(crate) struct Args {
    /// The backup file, or its name among the server's backups [default: the newest of the server's backups]
    pub(super) file: Option<PathBuf>,
    /// Newest file of users' keys. Without it, the names of users stay encrypted. The file is found automatically
    /// unless you give the backup as a path
    #[arg(long, value_name = "FILE")]
    pub(super) keys: Option<PathBuf>,
    /// Replace the lost installation: repeat the later changes that took access away, and replace its stream and its
    /// key file. After an interruption, run the command again
    #[arg(long)]
    pub(super) take_over: bool,
    /// Make this user an administrator, with a new password from `CHARTER_PASSWORD` or a prompt
    #[arg(long, value_parser = parse_username, value_name = "USERNAME", requires = "take_over")]
    pub(super) admin: Option<Slug>,
    /// Also look for later events in this data folder or at this database URL, even if its log is damaged
    #[arg(long, value_name = "FOLDER|URL")]
    pub(super) old_store: Option<SecretArg>,
    /// Only try the backup, in this new folder. The configured store and stream are never opened
    #[arg(long, value_name = "FOLDER", conflicts_with_all = ["take_over", "old_store"])]
    pub(super) trial: Option<PathBuf>,
    /// Restore passwords too. Unless the later events are found, this includes passwords that were changed after the
    /// backup because they had leaked
    #[arg(long)]
    pub(super) keep_passwords: bool,
    #[command(flatten)]
    pub(super) wrapping: WrappingArgs,
    /// Restore although the wrapping key is lost. No server starts before `charter system recover-admin --after-leak`
    #[arg(long)]
    pub(super) lost_wrapping_key: bool,
    #[command(flatten)]
    pub(super) store: StoreArgs,
    #[command(flatten)]
    pub(super) owner: OwnerArgs,
    #[command(flatten)]
    pub(super) place: PlaceArgs,
    #[command(flatten)]
    pub(super) nats: NatsArgs,
}

impl Args {
    /// Returns the store that gets the backup.
    pub(super) fn target(&self) -> Outcome<StoreLocation> {
        let configured = self.store.location()?;
        let Some(folder) = &self.trial else { return Ok(configured) };
        let is_in_use = folder.read_dir().is_ok_and(|mut entries| entries.next().is_some());
        if is_in_use || std::path::absolute(folder)? == std::path::absolute(configured.data_folder())? {
            return Err(Failure::usage(format!(
                "`{}` is not empty, or is the server's data folder",
                folder.display()
            ))
            .hint("give `--trial` a new folder"));
        }
        Ok(StoreLocation::Folder(folder.clone()))
    }
}
