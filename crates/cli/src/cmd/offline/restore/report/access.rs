//! Reports who gains access by each source of proof, and what the restored state allows beyond the left-out events.

use super::{Report, listing};
use charter_replay_tools::{
    left_out::{Comparison, DifferenceRow, Judgement, Words},
    roll_forward::Advance,
};
use serde_json::{Map, Value, json};

const IS_CUT: &str = "The comparison reached its limit, so this list may lack entries.";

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
        let used_head =
            recovery.by_signed_head.as_ref().map(|advance| of_advance(advance, recovery.needs_consent));
        let signed_head = used_head
            .or_else(|| self.plan.unused_signed_head.as_ref().map(|advance| of_advance(advance, true)));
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
        json!({"complete": !comparison.is_cut, "items": self.rows(comparison)})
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
        let of_advance = |source: &str, advance: &Advance| {
            let heading =
                format!("Only {source} proves the events after {}. They give this access:", advance.after);
            self.paragraph(&heading, &advance.gains)
        };
        let signed_head = recovery.by_signed_head.as_ref().or(self.plan.unused_signed_head.as_ref());
        let unproven = &judgements.unproven;
        let commands = self.commands(unproven);
        let taking = if self.takes_over() {
            "These changes took access away again:"
        } else {
            "`--take-over` takes access away with these changes:"
        };
        let paragraphs = [
            recovery.by_old_store.as_ref().and_then(|advance| of_advance("the old store", advance)),
            signed_head.and_then(|advance| of_advance("a signed head", advance)),
            self.paragraph("Without the events that lack proof, the restored log allows this in addition:", &unproven.additional),
            (!commands.is_empty()).then(|| listing(taking, &commands)),
            self.paragraph("`--take-over` can't take this away safely, so it needs you:", &unproven.remaining),
            judgements.abandoned.as_ref().and_then(|judgement| {
                self.paragraph("Without the abandoned events, the restored log allows this in addition:", &judgement.additional)
            }),
            recovery.beyond_declined.as_ref().and_then(|comparison| {
                self.paragraph("Compared with the history that you decided against, the restored log allows this in addition:", comparison)
            }),
        ];
        paragraphs.into_iter().flatten().collect()
    }

    fn paragraph(&self, heading: &str, comparison: &Comparison) -> Option<String> {
        let first_line = comparison.is_cut.then(|| IS_CUT.to_owned());
        let lines: Vec<String> =
            first_line.into_iter().chain(self.rows(comparison).into_iter().map(|row| row.text)).collect();
        (!lines.is_empty()).then(|| listing(heading, &lines))
    }

    fn rows(&self, comparison: &Comparison) -> Vec<DifferenceRow> {
        comparison.rows(&|user, profile, integration| self.plan.username(user, profile, integration))
    }

    fn commands(&self, judgement: &Judgement) -> Vec<String> {
        let usernames =
            |user, profile: &_, integration: Option<&_>| self.plan.username(user, profile, integration);
        let mut words = Words::new(self.plan.start.policy(), &usernames);
        judgement
            .commands()
            .filter_map(|events| events.first())
            .map(|event| words.describe_decoded(event))
            .collect()
    }
}
