//! Says what a restore did or would do, what came after the backup, and what is left for the operator.

use super::{args::Args, backup_files::BackupFiles, later_events::LaterEvents};
use crate::{
    app::App,
    cmd::shared::values::counted,
    exit::Outcome,
    output::{TableLayout, as_sent, as_table, column, text_of},
};
use charter_events::Timestamp;
use charter_policy::AccessReview;
use charter_replay_tools::{
    backup::Restored,
    later_events::{Fate, LaterChange, Plan},
};
use charter_server::store::StoreLocation;
use charter_store::RecordKind;
use serde_json::{Value, json};

/// How many users without a key a warning names.
const NAMED_USERS_MAX: usize = 5;

const CHANGE: TableLayout = TableLayout {
    columns: &[column("EVENT", "/offset"), column("OUTCOME", "/outcome"), column("LATER CHANGE", "/text")],
    name: "/offset",
    view: as_sent,
};

pub(super) struct Report<'a> {
    pub(super) args: &'a Args,
    pub(super) location: &'a StoreLocation,
    pub(super) backup: &'a BackupFiles,
    pub(super) later: &'a LaterEvents,
    pub(super) plan: &'a Plan,
}

impl Report<'_> {
    pub(super) fn needs_operator(&self) -> bool {
        self.plan.changes.iter().any(|change| matches!(change.fate, Fate::NeedsOperator(_)))
    }

    /// `restored` is `None` in a preview, and if an earlier run has written the backup.
    pub(super) fn print(&self, app: &App, restored: Option<&Restored>) -> Outcome<()> {
        let contents = self.backup.verified.contents;
        let is_repeated = self.args.take_over && !app.is_preview();
        let changes: Vec<Value> = self.plan.changes.iter().map(|change| row(change, is_repeated)).collect();
        let value = json!({
            "backup": self.backup.name,
            "log_id": contents.head.log_id,
            "restored": contents.head.offset,
            "head": restored.map(|it| it.head.offset),
            "head_hash": restored.map(|it| it.head.hash),
            "sha256": contents.digest,
            "users_with_key": restored.map(|it| it.keys),
            "users_without_key": restored.map(|it| it.names_encrypted),
            "passwords": restored.map(|it| it.passwords),
            "module_folders": self.module_folders(),
            "unknown_after": self.unknown_after(),
            "missing_events": self.later.missing_count(),
            "later_events": changes,
            "open_reviews": self.open_reviews().map(AccessReview::id).collect::<Vec<_>>(),
        });
        if self.args.trial.is_none() {
            self.warn_of_unknown_changes(app);
        }
        app.out.value(&value, || match changes.is_empty() {
            true => self.headline(app, restored),
            false => {
                format!("{}\n\n{}", self.headline(app, restored), as_table(&CHANGE, &changes).trim_end())
            }
        })?;
        if let Some(restored) = restored {
            warn_of_users_without_key(app, restored);
        }
        if self.args.trial.is_none() {
            self.warn_of_what_is_not_restored(app);
            self.sum_up_changes(app, is_repeated);
        }
        Ok(())
    }

    fn headline(&self, app: &App, restored: Option<&Restored>) -> String {
        let contents = self.backup.verified.contents;
        let what = format!(
            "log {} up to offset {}, as of {}",
            contents.head.log_id, contents.head.offset, contents.made_at
        );
        match restored {
            Some(Restored { head, .. }) => {
                format!(
                    "Restored {what}. Offset {0} records the restore.\nhead {0}  hash {1}",
                    head.offset, head.hash
                )
            }
            None if app.is_preview() => {
                format!(
                    "Nothing was changed. `{}` is intact. A restore into `{}` would give the {what}.",
                    self.backup.name, self.location
                )
            }
            None => format!("An earlier run has restored {what}."),
        }
    }

    fn unknown_after(&self) -> Timestamp {
        self.later.events.last().map_or(self.backup.verified.contents.made_at, |event| event.recorded_at)
    }

    fn warn_of_unknown_changes(&self, app: &App) {
        if let Some(why) = &self.later.stream_failure {
            app.out.warn(&format!("The stream was not searched for later events: {why}."));
        }
        let searched = self.later.searched.join(" and ");
        let found = match self.later.events.len() {
            0 if searched.is_empty() => {
                "Neither a stream nor `--old-store` was searched for later events".to_owned()
            }
            0 => format!("Found no later event in {searched}"),
            count => format!("Found {} in {searched}", counted(count, "later event")),
        };
        app.out.warn(&format!(
            "{found}. The time from {} until now is unknown: access that was taken away in that time is back.",
            self.unknown_after()
        ));
        let missing = self.later.missing_count();
        if missing > 0 {
            app.out.warn(&format!(
                "Later events that are missing or unreadable, and may have taken access away: {missing}."
            ));
        }
    }

    fn sum_up_changes(&self, app: &App, is_repeated: bool) {
        let count = self.plan.changes.iter().filter(|change| change.fate == Fate::Repeated).count();
        let removals = counted(count, "change");
        if count > 0 && is_repeated {
            app.out.note(&format!("Repeated {removals} that took access away."));
        } else if self.plan.has_commands() && !is_repeated {
            app.out.warn(&format!(
                "The backup gives access back. `--take-over` repeats {removals} that took it away. Read the list \
                 first: every publisher on the stream can forge such events."
            ));
        }
        for change in &self.plan.changes {
            if let Fate::NeedsOperator(why) = &change.fate {
                // The names in a forged event may have control characters.
                app.out.warn(&text_of(
                    &format!("Event {} needs you ({}): {why}.", change.offset, change.text).into(),
                ));
            }
        }
        if !self.later.events.is_empty() && !app.is_preview() {
            app.out.note(&format!("The later events are kept in `{}`.", self.later.evidence_file.display()));
        }
    }

    fn open_reviews(&self) -> impl Iterator<Item = &AccessReview> {
        self.plan.policy.access_reviews().filter(|review| review.closed.is_none())
    }

    /// Returns where a server looks for the data of modules, unless it has `--module-folder`.
    fn module_folders(&self) -> Vec<String> {
        let with_data = self.plan.policy.modules().filter(|(_, module)| module.release.needs_data_folder);
        let folders =
            with_data.map(|(name, _)| self.location.data_folder().join(format!("modules/{name}/data")));
        folders.map(|folder| folder.display().to_string()).collect()
    }

    fn warn_of_what_is_not_restored(&self, app: &App) {
        for review in self.open_reviews() {
            let at_its_date =
                if review.started.revoke_unanswered { "revokes what is unanswered" } else { "closes" };
            app.out.warn(&format!(
                "The review \"{}\" is open again, without the answers after the backup. It {at_its_date} at {}.",
                text_of(&review.started.name.as_str().into()),
                review.started.due_at
            ));
        }
        for folder in self.module_folders() {
            app.out.warn(&format!(
                "A backup has no data of modules. Before you start a server, put your copy at `{folder}`, or at the \
                 same place below its `--module-folder`. The module stays stopped without it."
            ));
        }
        for (kind, name) in [(RecordKind::Decisions, "recorded decisions"), (RecordKind::SignIn, "sign-ins")]
        {
            if !self.backup.verified.record_kinds.contains(&kind) {
                app.out.note(&format!(
                    "This backup has no {name}. `--backup-include` adds them to later backups."
                ));
            }
        }
    }

    pub(super) fn print_next_steps(&self, app: &App) {
        if self.args.trial.is_some() {
            return app.out.note(&format!(
                "The trial succeeded. Delete `{}`: it has the secrets of the backup.",
                self.location
            ));
        }
        if self.args.admin.is_none() {
            app.out.note("`charter system recover-admin` gives an administrator a password.");
        }
        if !self.args.take_over && self.later.outdated_stream.is_some() {
            app.out.warn("Servers publish nothing until `--take-over` has replaced the stream.");
        }
        app.out.note(
            "All sessions and tokens ended, also the token of your monitoring. Start the servers, sign in, and run:\n  \
             charter account token replace --everyone\n  \
             charter user reset-link --everyone",
        );
    }
}

fn row(change: &LaterChange, is_repeated: bool) -> Value {
    let (outcome, advice) = match &change.fate {
        Fate::Repeated if is_repeated => ("repeated", None),
        Fate::Repeated => ("to_repeat", None),
        Fate::InPlace => ("in_place", None),
        Fate::Lost => ("lost", None),
        Fate::NeedsOperator(advice) => ("needs_you", Some(advice)),
    };
    json!({
        "offset": change.offset,
        "recorded_at": change.recorded_at,
        "type": change.type_name,
        "text": change.text,
        "outcome": outcome,
        "advice": advice,
    })
}

fn warn_of_users_without_key(app: &App, restored: &Restored) {
    let count = restored.names_encrypted;
    if count == 0 {
        return;
    }
    let named: Vec<String> =
        restored.encrypted_users.iter().take(NAMED_USERS_MAX).map(ToString::to_string).collect();
    let more = if named.len() as u64 == count { "" } else { ", …" };
    app.out.warn(&format!(
        "{count} users have no key, so their names stay encrypted: {}{more}. They include users who were erased \
         after the backup: delete their accounts again.",
        named.join(", ")
    ));
}
