//! Sorts the known events that a restore does not append.

use super::{
    Goal, Sources,
    chains::{Chains, Path, Piece, Relation, back},
    proof::{Proof, Witness},
    secret_events::concerns_secrets,
};
use charter_events::{Offset, StoredEvent, Timestamp};
use charter_store::AsOf;
use std::io;

/// About how much memory the left-out events may take. Further events are kept as evidence, and count as a gap.
const LEFT_OUT_BYTES_MAX: usize = 1 << 30;

#[derive(Debug, Default)]
pub struct Remainder {
    /// The events that may continue the restored log, by offset. Sources that differ give several events at an offset.
    pub left_out: Vec<StoredEvent>,
    /// The last event that a source of events has, or should have.
    pub last_known: Offset,
    /// The left-out events up to this offset only lack proof. The operator has abandoned the later events.
    pub last_wanted: Offset,
    /// How many events no source has, although they are known to have existed.
    pub missing_count: u64,
    /// How many events contradict a trusted hash. They are forged, damaged, or of a history that nothing proves.
    pub contradicting_count: u64,
    /// The latest time of those events.
    pub contradicting_until: Option<Timestamp>,
    /// The events that concern secrets, and may continue the restored log.
    pub(super) later_secret_events: Vec<StoredEvent>,
    /// The events that concern secrets, and have forked off before the restored log's end.
    pub(super) forked_secret_events: Vec<StoredEvent>,
    /// The last event that any source has seen, including the sources without events.
    pub(super) last_seen: Offset,
    /// The last event that the operator wants back, as far as any source has seen events.
    pub(super) last_expected: Offset,
    pub(super) evidence: Vec<Piece>,
}

#[derive(Default)]
struct Sorted {
    left_out: Vec<Piece>,
    abandoned: Vec<Piece>,
    contradicting: Vec<Piece>,
}

impl Remainder {
    pub(super) fn new(sources: &Sources, goal: &Goal, proof: &Proof, restored: &Path) -> io::Result<Self> {
        let spool = &sources.spool;
        let sorted = sort(sources, goal, proof, restored)?;
        let all = [sorted.left_out.as_slice(), &sorted.abandoned, &sorted.contradicting].concat();
        let left_out = spool.distinct(sorted.left_out, &restored.pieces)?;
        let contradicting = spool.distinct(sorted.contradicting, &restored.pieces)?;
        let mut remainder = Self {
            contradicting_count: event_count(&contradicting),
            contradicting_until: contradicting.iter().map(|piece| piece.run.latest).max(),
            ..Self::default()
        };
        remainder.find_ends(sources, proof, &left_out, restored.end.offset);
        remainder.load(sources, &left_out)?;
        let not_restored = spool.distinct(all.clone(), &restored.pieces)?;
        for piece in &not_restored {
            remainder.collect_secret_events(sources, *piece, restored)?;
        }
        if !not_restored.is_empty() {
            // The evidence also has the restored events that the place lacks, because the stream gets deleted.
            let in_place = |piece: &Piece| Piece { last: piece.last.min(sources.place_end), ..*piece };
            remainder.evidence =
                spool.distinct(all, &restored.pieces.iter().map(in_place).collect::<Vec<_>>())?;
        }
        Ok(remainder)
    }

    fn find_ends(&mut self, sources: &Sources, proof: &Proof, left_out: &[Piece], end: Offset) {
        let last_unreadable = sources.last_unreadable.max(sources.bad_files.last_event);
        self.last_known = left_out.iter().map(|piece| piece.last).fold(end.max(last_unreadable), Ord::max);
        for traced in &proof.current {
            let offset = traced.head.link.offset;
            match traced.head.witness {
                Witness::TimelineStart => {}
                Witness::HeadFile => self.last_seen = self.last_seen.max(offset),
                _ => self.last_known = self.last_known.max(offset),
            }
        }
        self.last_seen = self.last_seen.max(self.last_known);
        self.last_wanted = self.last_known;
        self.last_expected = self.last_seen;
        let mut pieces = left_out.to_vec();
        pieces.sort_by_key(|piece| piece.after);
        let mut covered = end.get();
        for piece in pieces {
            self.missing_count += piece.after.get().saturating_sub(covered);
            covered = covered.max(piece.last.get());
        }
        self.missing_count += self.last_seen.get() - covered;
    }

    fn load(&mut self, sources: &Sources, left_out: &[Piece]) -> io::Result<()> {
        let mut bytes = 0;
        for event in sources.spool.as_found(left_out) {
            let event = event?;
            bytes += size_of::<StoredEvent>()
                + event.payload.len()
                + event.command.reason.as_ref().map_or(0, String::len);
            if bytes > LEFT_OUT_BYTES_MAX {
                break;
            }
            self.left_out.push(event);
        }
        self.left_out.sort_by_key(|event| event.offset);
        Ok(())
    }

    fn collect_secret_events(&mut self, sources: &Sources, piece: Piece, restored: &Path) -> io::Result<()> {
        let spool = &sources.spool;
        let has_forked = spool.relation(restored, &spool.trace(piece.run.last)?)? == Relation::Differs;
        let events = if has_forked { &mut self.forked_secret_events } else { &mut self.later_secret_events };
        for event in spool.as_found(&[piece]) {
            events.extend(Some(event?).filter(concerns_secrets));
        }
        Ok(())
    }

    /// Abandons the left-out commands that end after `until`.
    pub(super) fn abandon_after(&mut self, until: AsOf) {
        let before_command = |event: &StoredEvent| back(event.offset, u64::from(event.command_index) + 1);
        let is_too_late = |event: &&StoredEvent| match until {
            AsOf::Offset(offset) => {
                before_command(event).get() + u64::from(event.command_size) > offset.get()
            }
            AsOf::Time(time) => event.recorded_at > time,
        };
        if let Some(event) = self.left_out.iter().find(is_too_late) {
            self.want_no_more_than(before_command(event));
        }
        if let AsOf::Offset(offset) = until {
            self.want_no_more_than(offset);
        }
    }

    pub(super) fn want_no_more_than(&mut self, last: Offset) {
        self.last_wanted = self.last_wanted.min(last);
        self.last_expected = self.last_expected.min(last);
    }

    /// Returns the left-out events that only lack proof.
    pub fn unproven(&self) -> &[StoredEvent] {
        self.left_out.split_at(self.left_out.partition_point(|event| event.offset <= self.last_wanted)).0
    }

    pub const fn has_evidence(&self) -> bool {
        !self.evidence.is_empty()
    }
}

fn sort(sources: &Sources, goal: &Goal, proof: &Proof, restored: &Path) -> io::Result<Sorted> {
    let spool = &sources.spool;
    let mut sorted = Sorted::default();
    // A run of an abandoned history may begin with events from before the fork.
    sorted.left_out.extend(proof.current.iter().flat_map(|traced| &traced.path.pieces));
    for run in spool.runs() {
        let path = spool.trace(run.last)?;
        if let Some(earlier) = &goal.earlier
            && spool.passes(&path, (&earlier.record).into())?
        {
            continue;
        }
        let kind = if proof.has_abandoned(spool, &path, run.latest)? {
            &mut sorted.abandoned
        } else if spool.relation(restored, &path)? == Relation::Differs
            || proof.has_forked_from(spool, &path)?
        {
            &mut sorted.contradicting
        } else {
            // A forged run may begin with genuine events, so it is judged too.
            if proof.contradiction(spool, &path)?.is_some() {
                sorted.contradicting.push(Piece::whole(*run));
            }
            &mut sorted.left_out
        };
        kind.push(Piece::whole(*run));
    }
    Ok(sorted)
}

fn event_count(pieces: &[Piece]) -> u64 {
    pieces.iter().map(Piece::event_count).sum()
}
