//! The last lines of a report: how far the log reaches, what is missing, and the one next step.

use super::Report;
use crate::exit::Outcome;
use charter_replay_tools::roll_forward::{Kept, Missing};
use serde_json::{Value, json};

impl Report<'_> {
    pub(super) fn verdict_json(&self) -> Outcome<Value> {
        let row = |missing: &Missing| {
            let text = missing.to_string();
            match missing {
                Missing::Events { first, last } => {
                    json!({"kind": "events", "first": first, "last": last, "text": text})
                }
                Missing::File(_) => json!({"kind": "file", "text": text}),
                Missing::Secrets(count) => json!({"kind": "secrets", "count": count, "text": text}),
                Missing::Revocations => json!({"kind": "revocations", "text": text}),
            }
        };
        let missing: Vec<Value> = self.plan.missing.iter().map(row).collect();
        Ok(
            json!({"complete": missing.is_empty(), "missing": missing, "records_until": self.plan.recovery.records_until(), "next": self.next_step()?}),
        )
    }

    pub(in crate::cmd::offline::restore) fn print_verdict(&self) -> Outcome<()> {
        let subject = match (self.app.is_preview(), &self.args.trial) {
            (true, _) => "The restore would be",
            (false, Some(_)) => "The trial is",
            (false, None) => "The restore is",
        };
        let head = self.plan.recovery.head;
        let reach = format!("The log reaches event {}, of {}", head.offset, head.recorded_at);
        let records = match self.plan.recovery.records_until() {
            Some(time) => {
                format!("Sign-ins and recorded decisions are restored as of {time}, and later ones are lost.")
            }
            None => {
                "All sign-ins and recorded decisions are lost, because no whole backup with them was used."
                    .to_owned()
            }
        };
        let next = format!("{records}\nNext: {}", self.next_step()?);
        if self.plan.missing.is_empty() {
            let is_all = self.plan.recovery.leaves_nothing_out() && self.plan.search.newer_backup.is_none();
            let chosen = match (is_all, self.args.tries_whole_place()) {
                (true, _) => "",
                (false, true) => " apart from the later events that a server has backed up meanwhile",
                (false, false) => " apart from the later events that you chose to leave out",
            };
            self.app.out.note(&format!(
                "{subject} complete. {reach}, and no known event or secret is missing{chosen}.\n{next}"
            ));
        } else {
            let missing: Vec<String> = self.plan.missing.iter().map(Missing::to_string).collect();
            self.app
                .out
                .warn(&format!("{subject} incomplete. {reach}.\nMissing: {}.\n{next}", missing.join("; ")));
        }
        Ok(())
    }

    fn next_step(&self) -> Outcome<String> {
        let recovery = &self.plan.recovery;
        if self.app.is_preview() {
            let unconfirmed = recovery.by_signed_head.as_ref().filter(|_| recovery.needs_consent);
            let consent =
                unconfirmed.map(|advance| format!(" and with `--trust-head {}`", advance.head.hash));
            let choice = if self.plan.has_open_choice { " and with `--repeat`" } else { "" };
            return Ok(format!(
                "run the command without `--preview`{}{choice}.",
                consent.unwrap_or_default()
            ));
        }
        if self.args.trial.is_some() {
            let mending = if self.plan.missing.is_empty() {
                ""
            } else {
                "take a backup with `charter system backup`, and "
            };
            return Ok(format!(
                "{mending}delete `{}`, because it has the secrets of the backup.",
                self.location
            ));
        }
        let has_access_to_take = self.plan.judgements.unproven.commands().next().is_some();
        if !self.args.take_over && (has_access_to_take || self.plan.has_outdated_stream()?) {
            return Ok(
                "to replace the old installation, run the command again with `--take-over`.".to_owned()
            );
        }
        Ok(self.step_after_restore().to_owned())
    }

    fn step_after_restore(&self) -> &'static str {
        let lacks = |is_kind: fn(&Missing) -> bool| self.plan.missing.iter().any(is_kind);
        if lacks(|missing| matches!(missing, Missing::Events { .. } | Missing::File(_))) {
            "if a copy of what is missing exists, restore with it into an empty store. Otherwise start the servers, and \
             repeat the missing changes."
        } else if self.args.admin.is_none() && self.args.kept() == Kept::Nothing {
            "give an administrator a password with `charter system recover-admin`, and start the servers."
        } else if lacks(|missing| *missing == Missing::Revocations) {
            "start the servers, and take the access that is listed above away again."
        } else if lacks(|missing| matches!(missing, Missing::Secrets(_))) {
            "start the servers, and replace the secrets that are listed above."
        } else {
            "start the servers."
        }
    }
}
