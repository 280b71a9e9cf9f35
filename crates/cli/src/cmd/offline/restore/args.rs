//! The arguments of a restore.

use super::repeat_option::Repeat;
use crate::{
    cmd::shared::{names::parse_username, times::parse_last_version},
    example::example,
    exit::{Failure, Outcome},
};
use charter_events::{Hash, LogId, Slug, Timestamp};
use charter_replay_tools::roll_forward::{Goal, Kept};
use charter_server::{
    backup::{BackupPlace, PlaceArgs},
    input::SecretArg,
    nats::NatsArgs,
    schema::OwnerArgs,
    store::{StoreArgs, StoreLocation},
    wrapping::WrappingArgs,
};
use charter_store::AsOf;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter system restore",
    "charter system restore --trial trial",
    "charter system restore --preview",
    "charter system restore --take-over --keep-credentials",
    "charter system restore --take-over --admin ada --until 2026-03-01T09:30:00Z --repeat all",
]))]
pub(crate) struct Args {
    /// The backup file, or its name or log id among the server's backups [default: the newest of the server's backups]
    pub(super) file: Option<PathBuf>,
    /// Newest file of users' keys. Without it, the names of users stay encrypted. The file is found automatically
    /// unless you give the backup as a path
    #[arg(long, value_name = "FILE")]
    pub(super) keys: Option<PathBuf>,
    /// Restore no command that ended after this offset or time, and abandon the later events
    #[arg(long, value_parser = parse_last_version, value_name = "OFFSET|TIME")]
    pub(super) until: Option<AsOf>,
    /// With `--until`: which of the abandoned commands that took access away are repeated. It is `all`, `none`, or
    /// their offsets, which `--preview` lists
    #[arg(long, value_name = "all|none|OFFSETS", requires = "until")]
    pub(super) repeat: Option<Repeat>,
    /// Agree to the head with this hash, which `--preview` names: a signed head, or a source that others contradict.
    /// `none` ignores signed heads
    #[arg(long, value_parser = parse_trusted_head, value_name = "HASH")]
    trust_head: Vec<TrustHead>,
    /// Replace the lost installation: stop its servers, take away the access that events without proof took away, and
    /// replace an outdated stream and key file. Without it, the store is only a copy. After an interruption, run the
    /// command again
    #[arg(long)]
    pub(super) take_over: bool,
    /// Take over although the old installation still makes changes. Those changes are lost
    #[arg(long, requires = "take_over")]
    pub(super) even_if_running: bool,
    /// Make this user an administrator, with a new password from `CHARTER_PASSWORD` or a prompt
    #[arg(long, value_parser = parse_username, value_name = "USERNAME", requires = "take_over")]
    pub(super) admin: Option<Slug>,
    /// Trust this data folder or database URL, and take later events and secrets from it, even if its log is damaged
    #[arg(long, value_name = "FOLDER|URL")]
    pub(super) old_store: Option<SecretArg>,
    /// Only try the backup, in this new folder. The configured store and stream are never opened
    #[arg(long, value_name = "FOLDER", conflicts_with_all = ["take_over", "old_store"])]
    pub(super) trial: Option<PathBuf>,
    /// Restore passwords too. Unless the later events are found, this includes passwords that were changed after the
    /// backup because they had leaked
    #[arg(long)]
    keep_passwords: bool,
    /// Restore the passwords, tokens and agents that no known event has ended. Tokens need scheduled backups or
    /// `--old-store`
    #[arg(long)]
    pub(super) keep_credentials: bool,
    #[command(flatten)]
    pub(super) wrapping: WrappingArgs,
    /// Restore although the wrapping key is lost, without the names and secrets that it has encrypted. No server
    /// starts before `charter system recover-admin --after-leak`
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

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TrustHead {
    NoSignedHead,
    Hash(Hash),
}

fn parse_trusted_head(text: &str) -> Result<TrustHead, &'static str> {
    match text {
        "none" => Ok(TrustHead::NoSignedHead),
        _ => text
            .parse()
            .map(TrustHead::Hash)
            .map_err(|_| "must be `none`, or a hash of 64 hexadecimal digits"),
    }
}

impl Args {
    pub(super) fn goal(&self) -> Goal {
        let hash_of = |head: &TrustHead| match head {
            TrustHead::Hash(hash) => Some(*hash),
            TrustHead::NoSignedHead => None,
        };
        Goal {
            until: self.until,
            trusted_hashes: self.trust_head.iter().filter_map(hash_of).collect(),
            ignores_signed_heads: self.trust_head.contains(&TrustHead::NoSignedHead),
            lacks_wrapping_key: self.lost_wrapping_key,
            earlier: None,
        }
    }

    /// Agrees to a head, or with `None` to no signed head, as `--trust-head` does.
    pub(super) fn trust(&mut self, hash: Option<Hash>) {
        self.trust_head.push(hash.map_or(TrustHead::NoSignedHead, TrustHead::Hash));
    }

    /// A time in the future is usually a local time that was written with `Z`, and would abandon nothing.
    pub(super) fn require_past_end(&self, now: Timestamp) -> Outcome<()> {
        match self.until {
            Some(AsOf::Time(time)) if time > now => {
                Err(Failure::usage(format!("`--until {time}` is in the future: it is now {now}"))
                    .hint("`Z` means UTC, and a local time needs its distance from UTC, such as `+02:00`"))
            }
            _ => Ok(()),
        }
    }

    pub(super) const fn kept(&self) -> Kept {
        match (self.keep_credentials, self.keep_passwords) {
            (true, _) => Kept::Credentials,
            (false, true) => Kept::Passwords,
            (false, false) => Kept::Nothing,
        }
    }

    /// Whether the operator has chosen a backup, and not only an installation.
    pub(super) fn names_backup(&self) -> bool {
        self.file.as_ref().is_some_and(|file| file.to_string_lossy().parse::<LogId>().is_err())
    }

    /// Whether this is a trial of all that the place has, whose verdict must be that of the doctor.
    pub(super) fn tries_whole_place(&self) -> bool {
        self.trial.is_some() && !self.names_backup() && self.until.is_none() && self.keys.is_none()
    }

    pub(super) fn backup_place(&self) -> Outcome<Option<BackupPlace>> {
        Ok(self.place.place(&self.store.location()?, &self.wrapping)?)
    }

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
