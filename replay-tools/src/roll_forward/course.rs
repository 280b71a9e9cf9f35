//! Finds the last event to restore: which timelines count, how far the proof goes, and where `--until` cuts it.

use super::{
    EarlierRestore, Goal, RecoveryError, Sources,
    chains::{Chains, Link, Path},
    proof::{Proof, TrustedHead, Witness},
    timelines::{fork_of, heads_of},
};
use crate::backup::Timeline;
use charter_events::Hash;
use charter_store::AsOf;

pub(super) struct Course {
    pub(super) proof: Proof,
    /// The signed head that proves more than the trusted sources do.
    pub(super) signed_head: Option<Link>,
    pub(super) restored: Path,
}

impl Sources {
    pub(super) fn course(&self, goal: &Goal) -> Result<Course, RecoveryError> {
        if let Some(earlier) = &goal.earlier {
            return self.course_of_earlier_restore(goal, earlier);
        }
        let mut continued = Vec::new();
        let mut unused = Vec::new();
        for timeline in &self.timelines {
            // A timeline that only lacked proof, and of which nothing remains, is no reason to leave events out.
            if self.is_continued(timeline)? {
                continued.push(timeline);
            } else if timeline.is_deliberate {
                unused.push(timeline);
            }
        }
        // A run that was interrupted after it had recorded its timeline must give the same report again.
        if let Some(newest) = unused.last().filter(|_| goal.until.is_some())
            && let Ok(course) = self.course_along(goal, &continued)
            && course.restored.end == fork_of(newest)
        {
            return Ok(course);
        }
        self.course_along(goal, &[continued, unused].concat())
    }

    fn course_along(&self, goal: &Goal, timelines: &[&Timeline]) -> Result<Course, RecoveryError> {
        let mut heads: Vec<_> = timelines.iter().copied().flat_map(heads_of).collect();
        heads.extend(self.heads.iter().cloned());
        let mut known: Vec<Hash> = heads.iter().map(|head| head.link.hash).collect();
        let proof = Proof::new(&self.spool, heads, &goal.trusted_hashes)?;
        let trusted = self.spool.trace(proof.end(&self.spool, |_| true))?;
        let signed_heads = self.verified_heads(&trusted)?;
        known.extend(signed_heads.iter().map(|head| head.hash));
        if let Some(hash) = goal.trusted_hashes.iter().find(|hash| !known.contains(hash)) {
            return Err(RecoveryError::UnknownHead(*hash));
        }
        let signed_head = self.best_signed_head(&signed_heads, &proof, goal)?;
        let end = self.cut(signed_head.unwrap_or(trusted.end), goal.until)?;
        Ok(Course { proof, signed_head, restored: self.spool.trace(end)? })
    }

    /// Looks at the sources as that restore did: without its timeline, and without the events that it has added.
    fn course_of_earlier_restore(
        &self,
        goal: &Goal,
        earlier: &EarlierRestore,
    ) -> Result<Course, RecoveryError> {
        let record = &earlier.record;
        let fork = earlier.fork();
        self.require_not_superseded(earlier)?;
        let others = self.timelines.iter().filter(|it| it.first_hash != record.hash);
        let mut heads = Vec::new();
        for timeline in others {
            if fork_of(timeline) != fork && (timeline.is_deliberate || self.is_continued(timeline)?) {
                heads.extend(heads_of(timeline));
            }
        }
        for head in &self.heads {
            if !self.spool.passes(&self.spool.trace(head.link)?, record.into())? {
                heads.push(head.clone());
            }
        }
        let name = "the restored store".to_owned();
        heads.push(TrustedHead { witness: Witness::Place, name, link: fork, seen_at: record.recorded_at });
        let chosen = [goal.trusted_hashes.as_slice(), &[fork.hash]].concat();
        let proof = Proof::new(&self.spool, heads, &chosen)?;
        if goal.until.is_some() && self.cut(proof.end(&self.spool, |_| true), goal.until)? != fork {
            return Err(RecoveryError::OtherEnd(fork.offset));
        }
        Ok(Course { proof, signed_head: None, restored: self.spool.trace(fork)? })
    }

    /// Refuses a store that another restore has replaced, or that has lost events since its restore.
    fn require_not_superseded(&self, earlier: &EarlierRestore) -> Result<(), RecoveryError> {
        let record = &earlier.record;
        let is_later = |it: &Timeline| it.first_hash != record.hash && it.made_at > record.recorded_at;
        if self.timelines.last().is_some_and(is_later) {
            return Err(RecoveryError::Superseded);
        }
        let own = self.spool.trace(earlier.head.into())?;
        for run in self.spool.runs() {
            if self.spool.passes(&self.spool.trace(run.last)?, record.into())?
                && !self.spool.passes(&own, run.last)?
            {
                return Err(RecoveryError::Superseded);
            }
        }
        Ok(())
    }

    /// Returns the end of the last whole command up to a proven event and up to `until`.
    pub(super) fn cut(&self, proven: Link, until: Option<AsOf>) -> Result<Link, RecoveryError> {
        let is_wanted = |offset, recorded_at| match until {
            None => true,
            Some(AsOf::Offset(last)) => last >= offset,
            Some(AsOf::Time(time)) => time >= recorded_at,
        };
        let path = self.spool.trace(proven)?;
        for event in self.spool.along(&path).rev() {
            let event = event?;
            if event.ends_command() && is_wanted(event.offset, event.recorded_at) {
                return Ok((&event).into());
            }
        }
        let base = self.backup.contents.head;
        match is_wanted(base.offset, base.recorded_at) {
            true => Ok(base.into()),
            false => Err(RecoveryError::EndsBeforeBackup(base.offset)),
        }
    }
}
