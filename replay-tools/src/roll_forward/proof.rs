//! Chooses the one history that the trusted heads prove. Pure.
//!
//! A restore forks the log, so heads of the history that it has replaced may still lie around. A timeline, or the event
//! of that restore, overrules such older heads. All remaining heads must agree, or the operator has to choose.

use super::{
    RecoveryError,
    chains::{Chains, Link, Path, Relation},
};
use charter_events::{Hash, Timestamp};
use std::{cmp::Reverse, io};

/// What vouches for a head.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Witness {
    /// The backup that is restored. Nothing overrules it.
    Backup,
    /// A segment or another backup in the backups' place.
    Place,
    /// A file that names an event without having any events: `head.json`, the key file or the secrets file.
    HeadFile,
    OldStore,
    /// The event of an earlier restore, in a backup or a segment.
    Restore,
    /// The last event that a timeline keeps.
    TimelineFork,
    /// The first event of a timeline. That event does not exist if its restore was interrupted.
    TimelineStart,
}

/// An event that a trusted source has seen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrustedHead {
    pub witness: Witness,
    /// The source, as a message names it.
    pub name: String,
    pub link: Link,
    /// When the event is last known to have been part of the installation's history.
    pub seen_at: Timestamp,
}

pub(super) struct TracedHead {
    pub(super) head: TrustedHead,
    pub(super) path: Path,
    is_chosen: bool,
}

impl TracedHead {
    const fn is_timeline(&self) -> bool {
        matches!(self.head.witness, Witness::TimelineFork | Witness::TimelineStart)
    }

    fn marks_fork(&self) -> bool {
        self.is_timeline() || self.head.witness == Witness::Restore
    }

    /// Whether events from before this fork have taken another way. Events that can't be traced have done so if they
    /// go beyond the fork, because the fork's own history had no such events yet.
    fn replaces(&self, chains: &impl Chains, path: &Path, seen_at: Timestamp) -> io::Result<bool> {
        Ok(self.marks_fork()
            && seen_at < self.head.seen_at
            && match chains.relation(&self.path, path)? {
                Relation::Agrees => false,
                Relation::Differs => true,
                Relation::Unknown => path.end.offset > self.path.end.offset,
            })
    }

    fn overrules(&self, chains: &impl Chains, other: &Self) -> io::Result<bool> {
        if other.is_chosen || other.head.witness == Witness::Backup {
            return Ok(false);
        }
        if self.is_chosen && chains.relation(&self.path, &other.path)? == Relation::Differs {
            return Ok(true);
        }
        // A restore without a timeline may have made a mere copy, so it can't overrule what an operator has named.
        let needs_timeline = other.is_timeline() || other.head.witness == Witness::OldStore;
        Ok((self.is_timeline() || !needs_timeline)
            && self.replaces(chains, &other.path, other.head.seen_at)?)
    }
}

pub(super) struct Proof {
    /// The heads of the chosen history. A gap may lie between the backup and a head.
    pub(super) current: Vec<TracedHead>,
    /// The heads of histories that an earlier restore has abandoned, newest first.
    pub(super) abandoned: Vec<TracedHead>,
    /// The heads that the operator has decided against, newest first.
    pub(super) declined: Vec<TracedHead>,
}

impl Proof {
    /// `chosen` has the hashes of the heads that the operator has decided for.
    pub(super) fn new(
        chains: &impl Chains,
        mut heads: Vec<TrustedHead>,
        chosen: &[Hash],
    ) -> Result<Self, RecoveryError> {
        heads.sort_by_key(|head| Reverse((chosen.contains(&head.link.hash), head.seen_at)));
        let mut proof = Self { current: Vec::new(), abandoned: Vec::new(), declined: Vec::new() };
        for head in heads {
            let is_chosen = chosen.contains(&head.link.hash);
            proof.add(chains, TracedHead { path: chains.trace(head.link)?, head, is_chosen })?;
        }
        Ok(proof)
    }

    fn add(&mut self, chains: &impl Chains, traced: TracedHead) -> Result<(), RecoveryError> {
        for newer in &self.current {
            if newer.overrules(chains, &traced)? {
                let is_declined =
                    newer.is_chosen && !newer.replaces(chains, &traced.path, traced.head.seen_at)?;
                let overruled = if is_declined { &mut self.declined } else { &mut self.abandoned };
                overruled.push(traced);
                return Ok(());
            }
        }
        if let Some(other) = self.contradiction(chains, &traced.path)? {
            return Err(RecoveryError::Disagreement(Box::new([other.clone(), traced.head])));
        }
        self.current.push(traced);
        Ok(())
    }

    /// Returns a head of the chosen history that contradicts a path.
    pub(super) fn contradiction(
        &self,
        chains: &impl Chains,
        path: &Path,
    ) -> io::Result<Option<&TrustedHead>> {
        for traced in &self.current {
            if chains.relation(&traced.path, path)? == Relation::Differs {
                return Ok(Some(&traced.head));
            }
        }
        Ok(None)
    }

    /// Whether a timeline of the chosen history has taken another way than a path.
    pub(super) fn has_forked_from(&self, chains: &impl Chains, path: &Path) -> io::Result<bool> {
        for traced in self.current.iter().filter(|traced| traced.is_timeline()) {
            if chains.relation(&traced.path, path)? == Relation::Differs {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the last event that the heads of some witnesses prove.
    pub(super) fn end(&self, chains: &impl Chains, counts: impl Fn(Witness) -> bool) -> Link {
        let heads = self.current.iter().filter(|traced| counts(traced.head.witness));
        let reached = heads.filter(|traced| chains.continues_backup(&traced.path));
        reached.map(|traced| traced.head.link).max_by_key(|link| link.offset).unwrap_or_else(|| chains.base())
    }

    /// Whether events belong to a history that an earlier restore or the operator has abandoned.
    pub(super) fn has_abandoned(
        &self,
        chains: &impl Chains,
        path: &Path,
        latest: Timestamp,
    ) -> io::Result<bool> {
        for traced in &self.current {
            if traced.replaces(chains, path, latest)? {
                return Ok(true);
            }
        }
        for traced in self.abandoned.iter().chain(&self.declined) {
            if chains.passes(path, traced.head.link)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
