//! Lists the events after the backup for programs, each with what became of it.

use super::Report;
use crate::exit::Outcome;
use charter_events::StoredEvent;
use charter_replay_tools::left_out::{Fate, Words};
use serde_json::{Value, json};

/// Only the last restored events are listed, because segments can add millions. All left-out events are listed.
const RESTORED_EVENTS_MAX: usize = 1_000;

pub(super) struct LaterEvents {
    pub(super) rows: Vec<Value>,
    /// How many restored events precede the first row.
    pub(super) omitted: u64,
}

impl Report<'_> {
    pub(super) fn later_events(&self) -> Outcome<LaterEvents> {
        let recovery = &self.plan.recovery;
        let usernames = self.usernames();
        let mut restored: Vec<StoredEvent> =
            recovery.events().rev().take(RESTORED_EVENTS_MAX).collect::<Result<_, _>>()?;
        restored.reverse();
        let restored_count = recovery.head.offset.get() - recovery.backup().contents.head.offset.get();
        let omitted = restored_count - restored.len() as u64;

        let mut words = Words::new(&recovery.backup().policy, &usernames);
        let mut rows: Vec<Value> =
            restored.iter().map(|event| row(&mut words, event, "restored", None)).collect();
        let mut words = Words::new(&recovery.policy, &usernames);
        let judgements = &self.plan.judgements;
        let of_abandoned =
            judgements.abandoned.iter().flat_map(|it| &it.fates).skip(judgements.unproven.fates.len());
        for (event, fate) in
            recovery.remainder.left_out.iter().zip(judgements.unproven.fates.iter().chain(of_abandoned))
        {
            let (outcome, advice) = match fate {
                Fate::Repeated if self.takes_over() => ("repeated", None),
                Fate::Repeated => ("to_repeat", None),
                Fate::Lost => ("lost", None),
                Fate::MayHaveTakenAccess => (
                    "needs_you",
                    Some("the restored log allows more than the left-out events did: see `remaining`"),
                ),
                Fate::NotJudged => (
                    "needs_you",
                    Some(
                        "it does not continue the known events, so it was not judged: check it, and repeat it",
                    ),
                ),
            };
            rows.push(row(&mut words, event, outcome, advice));
        }
        Ok(LaterEvents { rows, omitted })
    }

    /// Describes the left-out events that were not folded.
    pub(super) fn unjudged_events(&self) -> Vec<String> {
        let usernames = self.usernames();
        let mut words = Words::new(&self.plan.recovery.policy, &usernames);
        let judgements = &self.plan.judgements;
        let fates = &judgements.abandoned.as_ref().unwrap_or(&judgements.unproven).fates;
        let mut texts = Vec::new();
        for (event, fate) in self.plan.recovery.remainder.left_out.iter().zip(fates) {
            let text = words.describe(event);
            texts.extend((*fate == Fate::NotJudged).then(|| format!("{}: {text}", event.offset)));
        }
        texts
    }
}

fn row(words: &mut Words<'_>, event: &StoredEvent, outcome: &str, advice: Option<&str>) -> Value {
    json!({
        "offset": event.offset,
        "recorded_at": event.recorded_at,
        "type": event.type_name,
        "text": words.describe(event),
        "outcome": outcome,
        "advice": advice,
    })
}
