//! Says what a restore did or would do, and what is left for the operator.

mod abandoned;
mod access;
mod later_events;
mod secrets;
mod verdict;
mod warnings;

use super::{args::Args, backup_files::BackupFiles, lists::username, plan::Plan};
use crate::{app::App, exit::Outcome};
use charter_events::{Head, Namespace, SealedProfile, StoredEvent, Timestamp, UserId};
use charter_policy::AccessReview;
use charter_server::store::StoreLocation;
use serde_json::json;

pub(super) struct Report<'a> {
    pub(super) app: &'a App,
    pub(super) args: &'a Args,
    pub(super) location: &'a StoreLocation,
    pub(super) backup: &'a BackupFiles,
    pub(super) plan: &'a Plan,
    /// The store's head after the restore. It is `None` in a preview, and if an earlier run has written the store.
    pub(super) head: Option<Head>,
}

impl Report<'_> {
    pub(super) fn print(&self) -> Outcome<()> {
        let Plan { recovery, secrets, .. } = self.plan;
        let contents = self.backup.verified.contents;
        let later = self.later_events()?;
        let abandoned = self.abandoned_commands();
        let if_written = |count: u64| self.head.map(|_| count);
        let mut value = json!({
            "verdict": self.verdict_json()?,
            "backup": self.backup.name,
            "log_id": contents.head.log_id,
            "restored": recovery.head.offset,
            "complete": recovery.is_complete,
            "head": self.head.map(|head| head.offset),
            "head_hash": self.head.map(|head| head.hash),
            "sha256": contents.digest,
            "users_with_key": if_written(secrets.users_with_key.len() as u64),
            "users_without_key": if_written(self.users_without_key().count() as u64),
            "passwords": if_written(secrets.password_count),
            "tokens": if_written(secrets.token_count),
            "missing_secrets": self.missing_secrets(),
            "module_folders": self.module_folders(),
            "unknown_after": self.unknown_after(),
            "missing_events": recovery.remainder.missing_count,
            "unread": recovery.unread(),
            "later_events": later.rows,
            "later_events_omitted": later.omitted,
            "abandoned_commands": abandoned,
            "open_reviews": self.open_reviews().map(AccessReview::id).collect::<Vec<_>>(),
        });
        if let Some(members) = value.as_object_mut() {
            members.extend(self.access_members());
        }
        self.warn_of_unknown_changes();
        let paragraphs =
            || [vec![self.headline()], self.access_paragraphs(), self.abandoned_paragraphs(&abandoned)];
        self.app.out.value(&value, || paragraphs().concat().join("\n"))?;
        self.warn_of_missing_secrets()?;
        if self.args.trial.is_none() {
            self.warn_of_what_is_not_restored();
            self.warn_of_what_is_left_out();
            if !self.app.is_preview() {
                self.tell_of_credentials();
            }
        }
        Ok(())
    }

    fn headline(&self) -> String {
        let contents = self.backup.verified.contents;
        let last = self.plan.recovery.head;
        let later_count = last.offset.get() - contents.head.offset.get();
        let what = match later_count {
            0 => format!("log {} up to offset {}, as of {}", last.log_id, last.offset, contents.made_at),
            _ => format!(
                "log {} up to offset {}, as of {}, with {later_count} proven events after the backup",
                last.log_id, last.offset, last.recorded_at
            ),
        };
        match self.head {
            Some(head) => {
                let record = last.offset.get() + 1;
                format!(
                    "Restored {what}. Offset {record} records the restore.\nhead {}  hash {}",
                    head.offset, head.hash
                )
            }
            None if self.app.is_preview() => {
                format!(
                    "Nothing was changed. `{}` is intact. A restore into `{}` would give the {what}.",
                    self.backup.name, self.location
                )
            }
            None => format!("An earlier run has restored {what}."),
        }
    }

    fn takes_over(&self) -> bool {
        self.args.take_over && !self.app.is_preview()
    }

    fn unknown_after(&self) -> Timestamp {
        let recovery = &self.plan.recovery;
        let follows_without_gap = |(offset, event): &(u64, &StoredEvent)| event.offset.get() <= *offset;
        let left_out = (recovery.head.offset.get() + 1..).zip(&recovery.remainder.left_out);
        let last_known = left_out.take_while(follows_without_gap).last();
        let time = last_known.map_or(recovery.head.recorded_at, |(_, event)| event.recorded_at);
        time.max(self.backup.verified.contents.made_at)
    }

    fn usernames(&self) -> impl Fn(UserId, &SealedProfile, Option<&Namespace>) -> Option<String> {
        |user, profile, integration| username(&self.plan.recovery, user, profile, integration)
    }

    fn open_reviews(&self) -> impl Iterator<Item = &AccessReview> {
        self.plan.start.policy().access_reviews().filter(|review| review.closed.is_none())
    }

    /// Returns where a server looks for the data of modules, unless it has `--module-folder`.
    fn module_folders(&self) -> Vec<String> {
        let with_data =
            self.plan.start.policy().modules().filter(|(_, module)| module.release.needs_data_folder);
        let folders =
            with_data.map(|(name, _)| self.location.data_folder().join(format!("modules/{name}/data")));
        folders.map(|folder| folder.display().to_string()).collect()
    }
}
