//! Reports who gains access by each source of proof, and what the restored state allows beyond the left-out events.

use super::Report;
use crate::cmd::offline::restore::lists::{FEW_LINES, LINES_MAX, gains_heading, listing, paragraph, rows};
use charter_replay_tools::{
    left_out::{Comparison, Judgement, Words},
    roll_forward::Advance,
};
use serde_json::{Map, Value, json};

impl Report<'_> {
    pub(super) fn access_members(&self) -> Map<String, Value> {
        let recovery = &self.plan.recovery;
        let judgements = &self.plan.judgements;
        let of_advance = |advance: &Advance, needs_consent: bool| {
            json!({
                "after": advance.after,
                "offset": advance.head.offset,
                "hash": advance.head.hash,
                "needs_consent": needs_consent,
                "gains": self.comparison_json(&advance.gains),
            })
        };
        let signed_head =
            recovery.by_signed_head.as_ref().map(|advance| of_advance(advance, recovery.needs_consent));
        let members = [
            ("old_store", recovery.by_old_store.as_ref().map(|advance| of_advance(advance, false))),
            ("signed_head", signed_head),
            ("unproven", Some(self.judgement_json(&judgements.unproven))),
            ("abandoned", judgements.abandoned.as_ref().map(|judgement| self.judgement_json(judgement))),
            (
                "declined",
                recovery.beyond_declined.as_ref().map(|comparison| self.comparison_json(comparison)),
            ),
        ];
        members.into_iter().map(|(name, value)| (name.to_owned(), value.unwrap_or_default())).collect()
    }

    fn comparison_json(&self, comparison: &Comparison) -> Value {
        json!({"complete": !comparison.is_cut, "items": rows(&self.plan.recovery, comparison)})
    }

    fn judgement_json(&self, judgement: &Judgement) -> Value {
        json!({
            "additional": self.comparison_json(&judgement.additional),
            "commands": self.commands(judgement),
            "remaining": self.comparison_json(&judgement.remaining),
            "gap_at": judgement.gap_at,
        })
    }

    pub(super) fn access_paragraphs(&self) -> Vec<String> {
        let recovery = &self.plan.recovery;
        let judgements = &self.plan.judgements;
        // A preview is read in order to decide, and a restore only tells what it did.
        let told_max = if self.app.is_preview() { LINES_MAX } else { FEW_LINES };
        let of_advance = |source, advance: &Advance| {
            paragraph(recovery, &gains_heading(source, advance), &advance.gains, told_max)
        };
        let unproven = &judgements.unproven;
        let commands = self.commands(unproven);
        let taking = if self.takes_over() {
            "These changes took access away again:"
        } else {
            "`--take-over` takes access away with these changes:"
        };
        let additional = "Without the events that lack proof, the restored log allows this in addition:";
        let paragraphs = [
            recovery.by_old_store.as_ref().and_then(|advance| of_advance("the old store", advance)),
            recovery.by_signed_head.as_ref().and_then(|advance| of_advance("a signed head", advance)),
            paragraph(recovery, additional, &unproven.additional, LINES_MAX).filter(|_| !self.takes_over()),
            (!commands.is_empty()).then(|| listing(taking, &commands, told_max)),
            paragraph(recovery, "`--take-over` can't take this away safely, so it needs you:", &unproven.remaining, LINES_MAX),
            recovery.beyond_declined.as_ref().and_then(|comparison| {
                let heading = "Compared with the history that you decided against, the restored log allows this in addition:";
                paragraph(recovery, heading, comparison, LINES_MAX)
            }),
        ];
        paragraphs.into_iter().flatten().collect()
    }

    fn commands(&self, judgement: &Judgement) -> Vec<String> {
        let usernames = self.usernames();
        let mut words = Words::new(self.plan.start.policy(), &usernames);
        judgement
            .commands()
            .filter_map(|events| events.first())
            .map(|event| words.describe_decoded(event))
            .collect()
    }
}
