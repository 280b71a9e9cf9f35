//! Warns of what a restore does not know, and of what it does not bring back.

use super::Report;
use crate::{
    cmd::{
        offline::restore::{
            lists::{LINES_MAX, listing},
            plan::{Start, choice_of},
        },
        shared::values::counted,
    },
    output::text_of,
};

impl Report<'_> {
    pub(super) fn warn_of_unknown_changes(&self) {
        let out = &self.app.out;
        let recovery = &self.plan.recovery;
        let search = &self.plan.search;
        for what in recovery.unread() {
            out.warn(&format!("Not read: {what}."));
        }
        if let Some(name) = &search.newer_backup {
            out.warn(&format!("The newer backup `{name}` was not read, because you have named a backup."));
        }
        if let Some(why) = &search.stream_failure {
            out.warn(&format!("The stream was not searched for later events: {why}."));
        }
        if self.args.trial.is_some() {
            return;
        }
        if recovery.is_complete {
            return out.note("The old store ends with the same event, so no event is lost.");
        }
        let searched = match search.searched.join(" and ") {
            none if none.is_empty() => {
                "Neither segments, a stream nor `--old-store` were searched for later events".to_owned()
            }
            sources => format!("Searched {sources} for later events"),
        };
        out.warn(&format!(
            "{searched}. The time from {} until now is unknown: access that was taken away in that time is back.",
            self.unknown_after()
        ));
    }

    pub(super) fn warn_of_what_is_left_out(&self) {
        let out = &self.app.out;
        let recovery = &self.plan.recovery;
        let remainder = &recovery.remainder;
        self.warn_of_signed_head();
        if !remainder.left_out.is_empty() {
            let unproven = remainder.unproven().len();
            let abandoned = remainder.left_out.len() - unproven;
            out.warn(&format!(
                "Left out: {} without proof, and {} on purpose.",
                counted(unproven, "event"),
                counted(abandoned, "event")
            ));
        }
        if !remainder.unproven().is_empty() && matches!(self.plan.start, Start::Earlier(_)) {
            out.note("No event can be added to a store that is already restored. With new proof, restore into an empty store.");
        }
        let judgements = &self.plan.judgements;
        if let Some(offset) = judgements.unproven.gap_at.or_else(|| judgements.abandoned.as_ref()?.gap_at) {
            out.warn(&format!(
                "Event {offset} is missing or can't be applied, so the events from there on were not judged."
            ));
        }
        let unjudged = self.unjudged_events();
        if !unjudged.is_empty() {
            out.warn(&listing(
                "These events were not judged. Check them, and repeat those that took access away:",
                &unjudged,
                LINES_MAX,
            ));
        }
        if remainder.contradicting_count > 0 {
            let count = counted(remainder.contradicting_count, "event");
            out.warn(&format!("A trusted hash contradicts a chain of {count}. Some of them are forged, damaged, or of another history."));
        }
        for head in &recovery.abandoned_heads {
            out.note(&format!("Another history stays abandoned. {}.", choice_of(head)));
        }
        if !self.takes_over() && judgements.unproven.commands().next().is_some() {
            out.warn("The restored log gives access back until you use `--take-over`. Read its changes first: every publisher on the stream can forge events.");
        }
        if self.args.until.is_some() && self.args.take_over && self.backup.place.is_none() {
            out.warn("No timeline is recorded, because `--backups` names no place with these backups. A later restore may bring the abandoned events back.");
        }
        if remainder.has_evidence() && !self.app.is_preview() {
            out.note(&format!(
                "The events that are not restored are kept in `{}`.",
                self.plan.evidence.file_for(recovery).display()
            ));
        }
    }

    pub(in crate::cmd::offline::restore) fn warn_of_copy(&self) {
        if !self.args.take_over && self.args.trial.is_none() {
            self.app.out.warn(
                "This store is only a copy, and nothing has stopped the old installation. The copy writes no \
                 backup outside its data folder, publishes nothing on NATS, and sends no e-mail or webhook. To \
                 replace the old installation, run the command again with `--take-over`.",
            );
        }
    }

    fn warn_of_signed_head(&self) {
        let recovery = &self.plan.recovery;
        if let Some(advance) = recovery.by_signed_head.as_ref().filter(|_| recovery.needs_consent) {
            self.app.out.warn(&format!(
                "Anyone who has a backup can sign a head. If you don't recognise the access above, `--trust-head none` \
                 leaves out the events after {}.",
                advance.after
            ));
        }
    }

    pub(super) fn warn_of_what_is_not_restored(&self) {
        let out = &self.app.out;
        for review in self.open_reviews().filter(|_| !self.plan.recovery.is_complete) {
            let at_its_date =
                if review.started.revoke_unanswered { "revokes what is unanswered" } else { "closes" };
            out.warn(&format!(
                "The review \"{}\" is open again, without the answers after the restored events. It {at_its_date} at {}.",
                text_of(&review.started.name.as_str().into()),
                review.started.due_at
            ));
        }
        for folder in self.module_folders() {
            out.warn(&format!(
                "A backup has no data of modules. Before you start a server, put your copy at `{folder}`, or at the \
                 same place below its `--module-folder`. The module stays stopped without it."
            ));
        }
    }
}
