//! Tries once more to advance the stopped generations that are read, whenever a server begins to lead. The cause may
//! have passed: a database that had lost events, or a build with a bug. A generation counts as stopped until it is past
//! its event, so one that stops again never seems to follow.

use crate::{
    batch_group::{GroupMember, RunnerError},
    runner::ProjectionRunner,
    work_in_progress::SecondAttempt,
};
use charter_store::Generation;

impl ProjectionRunner {
    /// Whether a generation that has stopped gets its second attempt now.
    pub(crate) fn has_second_attempt(&self, one: &Generation) -> bool {
        self.second_attempts
            .iter()
            .flatten()
            .any(|attempt| attempt.member.matches(&one.projection, one.number))
    }

    /// Clears the faults of generations that got past them, and ends the attempts that failed. Returns whether the
    /// store was changed.
    pub(crate) async fn review_second_attempts(&mut self) -> Result<bool, RunnerError> {
        let attempts = self.second_attempts.take().unwrap_or_else(|| self.stopped_generations());
        let version = self.projector.engine.version();
        let mut undecided = Vec::new();
        let mut changed = false;
        for attempt in attempts {
            let projection = attempt.member.projection.spec().name;
            let generation = attempt.member.number;
            let Some(one) = self.generation(projection, generation) else { continue };
            let Some(fault) = &one.fault else { continue };
            // The log may end before the event, if it has lost that.
            if one.checkpoint.offset >= fault.offset.min(version) {
                tracing::info!(projection, generation, offset = %fault.offset, "a stopped projection continues");
                self.projector.store.set_fault(attempt.member.target(), None).await?;
                changed = true;
            } else if !attempt.has_begun || self.group_of(projection, generation).is_some() {
                undecided.push(attempt);
            }
        }
        self.second_attempts = Some(undecided);
        Ok(changed)
    }

    /// Records that a generation is in a group.
    pub(crate) fn record_joined(&mut self, member: GroupMember) {
        for attempt in self.second_attempts.iter_mut().flatten() {
            attempt.has_begun |= attempt.member == member;
        }
    }

    fn stopped_generations(&self) -> Vec<SecondAttempt> {
        let attempt = |one: &Generation| {
            let projection =
                self.projection(&one.projection).filter(|it| it.spec().version == one.version)?;
            Some(SecondAttempt { member: GroupMember { projection, number: one.number }, has_begun: false })
        };
        self.generations
            .iter()
            .filter(|one| one.fault.is_some() && self.is_read(&one.projection, one.number))
            .filter_map(attempt)
            .collect()
    }
}
