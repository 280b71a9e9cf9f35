//! A log to read: in a store, or in an export or a backup, which is first checked and read into memory.

use super::{open_reader, tool_failure};
use crate::{
    app::App,
    cmd::{host::backup::read_keys_file, shared::names::without_user_prefix},
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
};
use charter_api_types::UserRef;
use charter_control::{decrypt_profile, is_id, name_tags};
use charter_events::{Head, NameTag, Offset, Timestamp, UserId};
use charter_http::views::past_names::PastNames;
use charter_http_core::views::printed_name;
use charter_policy::Policy;
use charter_replay_tools::{
    Progress,
    as_of::fold_to,
    backup::{self, BackupError, UserKeys},
    import::{self, LoadedExport},
};
use charter_server::{
    loss::Records,
    store::{Access, OpenStore, StoreArgs, StoreLocation, store_failure},
    wrapping::WrappingArgs,
};
use charter_store::{AsOf, Key32, LogStore, MemoryStore, UserKey, WrappingKeys, as_of::LostTime};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

#[derive(Debug, clap::Args)]
pub(crate) struct LogSourceArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Read an exported log or a backup instead of a store; `-` is stdin. It is loaded into memory
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    #[command(flatten)]
    wrapping: WrappingArgs,
}

#[derive(Debug, clap::Args)]
pub(crate) struct NamedLogSourceArgs {
    #[command(flatten)]
    source: LogSourceArgs,
    /// With `--file`: the key file beside the backups, which decrypts the names of users
    #[arg(long, value_name = "FILE", requires = "file")]
    keys: Option<PathBuf>,
}

pub(crate) enum Log {
    InStore { opened: OpenStore, lost_times: Vec<LostTime> },
    InFile(Box<FileLog>),
}

pub(crate) struct FileLog {
    events: MemoryStore,
    /// When a backup was made, or the time of an export's last event.
    ends_at: Timestamp,
    tag_key: Option<Key32>,
    user_keys: Option<UserKeys>,
    lost_times: Vec<LostTime>,
}

impl LogSourceArgs {
    /// Opens the log for reading only.
    pub(crate) async fn open(&self, app: &App) -> Outcome<Log> {
        match &self.file {
            Some(path) => {
                self.store.refuse_beside_file(path)?;
                from_file(app, path, &self.wrapping.keys()?).await.map(Box::new).map(Log::InFile)
            }
            None => {
                let location = self.store.location()?;
                let opened = location.open(Access::ReadOnly).await?;
                let lost_times = lost_times_of(app, &location, &opened).await?;
                Ok(Log::InStore { opened, lost_times })
            }
        }
    }
}

impl NamedLogSourceArgs {
    /// Opens the log for reading only.
    pub(crate) async fn open(&self, app: &App) -> Outcome<Log> {
        let keys = self
            .keys
            .as_deref()
            .map(|path| read_keys_file(path, &self.source.wrapping.keys()?))
            .transpose()?;
        let mut log = self.source.open(app).await?;
        let Some(keys) = keys else { return Ok(log) };
        let log_id = log.head().await?.log_id;
        if keys.log_id != log_id {
            let error = BackupError::OtherKeys { keys: keys.log_id, backup: log_id };
            return Err(Failure::new(Exit::Conflict, error_chain(&error)));
        }
        if let Log::InFile(file) = &mut log {
            file.user_keys = Some(keys);
        }
        Ok(log)
    }
}

/// Returns the losses that operators have accepted, from the store and from the data folder.
pub(super) async fn lost_times_of(
    app: &App,
    location: &StoreLocation,
    opened: &OpenStore,
) -> Outcome<Vec<LostTime>> {
    let records = Records::new(location.data_folder());
    let mut unread = Vec::new();
    let lost_times = records.lost_times(opened.store.as_ref(), &mut unread).await?;
    for what in unread {
        app.out.warn(&format!("A record of lost events can't be read: {what}."));
    }
    Ok(lost_times)
}

async fn from_file(app: &App, path: &Path, wrapping: &WrappingKeys) -> Outcome<FileLog> {
    let mut input = open_reader(path)?;
    if backup::is_backup(input.as_mut()).context(format_args!("read `{}`", path.display()))? {
        let loaded = backup::load(input.as_mut(), wrapping, &mut |_| true)
            .await
            .map_err(|error| backup_failure(&error))?;
        let ends_at = loaded.contents.made_at.max(loaded.contents.head.recorded_at);
        return Ok(FileLog {
            events: loaded.log,
            ends_at,
            tag_key: loaded.tag_key,
            user_keys: None,
            lost_times: loaded.lost_times,
        });
    }
    let mut bar = None;
    let read = import::load(input.as_mut(), |Progress { at, end }| {
        bar.get_or_insert_with(|| app.out.progress("reading", Some(end.get()))).set_position(at.get());
    })
    .await;
    if let Some(bar) = bar {
        bar.finish();
    }
    let LoadedExport { log: events, lost_times } = read.map_err(|error| tool_failure(&error))?;
    let ends_at = events.head().await.map_err(|error| store_failure(&error))?.recorded_at;
    Ok(FileLog { events, ends_at, tag_key: None, user_keys: None, lost_times })
}

pub(super) fn backup_failure(error: &BackupError) -> Failure {
    Failure::error(format!("the backup can't be used: {}", error_chain(error)))
}

/// The users whose names could be decrypted.
#[derive(Default)]
pub(crate) struct Names(BTreeMap<UserId, UserRef>);

impl Names {
    pub(crate) fn user(&self, id: UserId) -> UserRef {
        self.0.get(&id).cloned().unwrap_or(UserRef {
            id,
            username: None,
            display_name: None,
            external_id: None,
            deleted: false,
        })
    }
}

impl Log {
    pub(crate) fn store(&self) -> &dyn LogStore {
        match self {
            Self::InStore { opened, .. } => opened.store.as_ref(),
            Self::InFile(file) => &file.events,
        }
    }

    /// Returns the time after which a file says nothing.
    pub(crate) fn ends_at(&self) -> Option<Timestamp> {
        match self {
            Self::InStore { .. } => None,
            Self::InFile(file) => Some(file.ends_at),
        }
    }

    /// Returns the losses that operators have accepted.
    pub(crate) fn lost_times(&self) -> &[LostTime] {
        match self {
            Self::InStore { lost_times, .. } => lost_times.as_slice(),
            Self::InFile(file) => &file.lost_times,
        }
    }

    /// Refuses a question about the time of an accepted loss.
    pub(crate) fn require_known(&self, asked: AsOf) -> Outcome<()> {
        let lost = self.lost_times().iter().find(|lost| lost.covers(asked));
        lost.map_or(Ok(()), |lost| Err(Failure::error(lost.to_string())))
    }

    /// Warns if an answer is about a time after the end of a file.
    pub(crate) fn warn_if_ended(&self, app: &App, asked: AsOf) {
        if let AsOf::Time(time) = asked
            && let Some(end) = self.ends_at().filter(|end| *end < time)
        {
            app.out.warn(&format!(
                "Access at {time} is unknown, because the file ends at {end}. This answer assumes no later change."
            ));
        }
    }

    /// Returns the key by which a user is found from their name. An export has none.
    pub(crate) async fn tag_key(&self) -> Outcome<Option<Key32>> {
        match self {
            Self::InStore { opened, .. } => Ok(Some(
                opened.store.installation_secrets().await.map_err(|error| store_failure(&error))?.tag_key,
            )),
            Self::InFile(file) => Ok(file.tag_key.clone()),
        }
    }

    /// Finds a user by id or, with the installation's key, by name.
    pub(crate) async fn find_user(
        &self,
        newest: &Policy,
        past: &mut PastNames<'_>,
        text: &str,
    ) -> Outcome<UserId> {
        let tags = self.tags_of_user(newest, text).await?;
        past.user(without_user_prefix(text), &tags).map_err(|error| Failure::error(error.to_string()))
    }

    pub(crate) async fn tags_of_user(&self, newest: &Policy, text: &str) -> Outcome<Vec<NameTag>> {
        let text = without_user_prefix(text);
        match self.tag_key().await? {
            Some(key) => Ok(name_tags(&key, newest, text)),
            None if is_id(text) => Ok(Vec::new()),
            None => Err(Failure::usage("the names of users are encrypted in a file")
                .hint("use the id of the user, or for an encrypted backup add `--wrapping-key-file`")),
        }
    }

    /// Decrypts the names that users have in a policy, as far as their keys are at hand.
    pub(crate) async fn names(&self, app: &App, policy: &Policy, users: BTreeSet<UserId>) -> Outcome<Names> {
        if matches!(self, Self::InFile(file) if file.user_keys.is_none()) && !users.is_empty() {
            app.out.note("The names of users are encrypted in the file. `--keys` decrypts them.");
        }
        let log_id = self.head().await?.log_id;
        let mut names = Names::default();
        for id in users {
            let sealed = policy.user(id).and_then(|user| user.profile).map(|profile| &profile.sealed);
            let encrypted = self.user_key(id).await?.zip(sealed);
            let Some(profile) = encrypted.and_then(|(key, sealed)| decrypt_profile(log_id, id, &key, sealed))
            else {
                continue;
            };
            let username =
                Some(printed_name(&profile, policy.integration_of_user(id).map(|it| &it.name), true));
            let display_name = profile.display_name.as_ref().map(ToString::to_string);
            names.0.insert(id, UserRef { id, username, display_name, external_id: None, deleted: false });
        }
        Ok(names)
    }

    async fn user_key(&self, user: UserId) -> Outcome<Option<UserKey>> {
        match self {
            Self::InStore { opened, .. } => {
                Ok(opened.store.user_key(user).await.map_err(|error| store_failure(&error))?)
            }
            Self::InFile(file) => Ok(file.user_keys.as_ref().and_then(|file| file.keys.get(&user)).cloned()),
        }
    }

    pub(crate) async fn head(&self) -> Outcome<Head> {
        Ok(self.store().head().await.map_err(|error| store_failure(&error))?)
    }

    pub(crate) async fn head_offset(&self) -> Outcome<Offset> {
        Ok(self.head().await?.offset)
    }

    /// Replays the whole log.
    pub(crate) async fn newest_policy(&self) -> Outcome<Policy> {
        fold_to(self.store(), &self.head().await?, |_| ()).await.map_err(|error| tool_failure(&error))
    }

    pub(crate) async fn close(self) {
        if let Self::InStore { opened, .. } = self {
            opened.close().await;
        }
    }
}
