//! Follows hashes through the later events. Pure: it sees the events only through [`Chains`].

use charter_events::{Hash, Head, Offset, StoredEvent, Timestamp};
use std::io;

/// An event, named by its offset and its hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Link {
    pub offset: Offset,
    pub hash: Hash,
}

impl From<Head> for Link {
    fn from(head: Head) -> Self {
        Self { offset: head.offset, hash: head.hash }
    }
}

impl From<&StoredEvent> for Link {
    fn from(event: &StoredEvent) -> Self {
        Self { offset: event.offset, hash: event.hash }
    }
}

/// Consecutive events of which each names the computed hash of its predecessor.
#[derive(Debug, Clone, Copy)]
pub(super) struct Run {
    /// The event that the first event names as its predecessor.
    pub(super) previous: Link,
    pub(super) last: Link,
    /// The latest time of any of the events.
    pub(super) latest: Timestamp,
    /// How many events were collected before this run.
    pub(super) start: u64,
}

/// The events of a run that follow `after`, up to and including `last`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Piece {
    pub(super) run: Run,
    pub(super) after: Offset,
    pub(super) last: Offset,
}

impl Piece {
    pub(super) const fn whole(run: Run) -> Self {
        Self { run, after: run.previous.offset, last: run.last.offset }
    }

    pub(super) const fn event_count(&self) -> u64 {
        self.last.get().saturating_sub(self.after.get())
    }

    pub(super) fn has(&self, offset: Offset) -> bool {
        self.after < offset && offset <= self.last
    }
}

/// The events that lead to `end`, as far back as they are known.
#[derive(Debug, Clone)]
pub(super) struct Path {
    /// The backup's last event, unless a gap or another history lies between.
    pub(super) root: Link,
    pub(super) pieces: Vec<Piece>,
    pub(super) end: Link,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Relation {
    /// The longer path continues the shorter path.
    Agrees,
    Differs,
    /// The events between the paths are missing.
    Unknown,
}

pub(super) fn back(offset: Offset, events: u64) -> Offset {
    Offset::new(offset.get().saturating_sub(events)).unwrap_or_default()
}

pub(super) trait Chains {
    /// Returns the backup's last event.
    fn base(&self) -> Link;

    fn runs(&self) -> &[Run];

    /// Returns the computed hash of an event that the run has.
    fn hash_in_run(&self, run: &Run, offset: Offset) -> io::Result<Hash>;

    /// Returns the hash of an event of the backup, if a trusted head has its offset.
    fn hash_in_backup(&self, offset: Offset) -> Option<Hash>;

    /// Follows the hashes back from an event, through the runs of all sources.
    fn trace(&self, end: Link) -> io::Result<Path> {
        let mut root = end;
        let mut pieces = Vec::new();
        while let Some(run) = self.run_with(root)? {
            pieces.push(Piece { last: root.offset, ..Piece::whole(run) });
            root = run.previous;
        }
        pieces.reverse();
        Ok(Path { root, pieces, end })
    }

    fn run_with(&self, event: Link) -> io::Result<Option<Run>> {
        for run in self.runs() {
            if Piece::whole(*run).has(event.offset) && self.hash_in_run(run, event.offset)? == event.hash {
                return Ok(Some(*run));
            }
        }
        Ok(None)
    }

    fn continues_backup(&self, path: &Path) -> bool {
        path.root == self.base()
    }

    fn hash_on(&self, path: &Path, offset: Offset) -> io::Result<Option<Hash>> {
        if offset == path.root.offset {
            return Ok(Some(path.root.hash));
        }
        if offset < path.root.offset {
            let is_in_backup = self.hash_in_backup(path.root.offset) == Some(path.root.hash);
            return Ok(self.hash_in_backup(offset).filter(|_| is_in_backup));
        }
        let piece = path.pieces.iter().find(|piece| piece.has(offset));
        piece.map(|piece| self.hash_in_run(&piece.run, offset)).transpose()
    }

    fn passes(&self, path: &Path, event: Link) -> io::Result<bool> {
        Ok(self.hash_on(path, event.offset)? == Some(event.hash))
    }

    fn relation(&self, first: &Path, second: &Path) -> io::Result<Relation> {
        let offset = first.end.offset.min(second.end.offset);
        Ok(match self.hash_on(first, offset)?.zip(self.hash_on(second, offset)?) {
            Some((first, second)) if first == second => Relation::Agrees,
            Some(_) => Relation::Differs,
            None => Relation::Unknown,
        })
    }

    /// Returns the last event of two paths that both continue the backup.
    fn last_common(&self, first: &Path, second: &Path) -> io::Result<Link> {
        let mut offset = first.end.offset.min(second.end.offset);
        while offset > self.base().offset {
            if let Some(hash) = self.hash_on(first, offset)?
                && self.hash_on(second, offset)? == Some(hash)
            {
                return Ok(Link { offset, hash });
            }
            offset = back(offset, 1);
        }
        Ok(self.base())
    }

    /// Returns each event of `pieces` once, without the events of `excluded`, which begin at the backup.
    fn distinct(&self, mut pieces: Vec<Piece>, excluded: &[Piece]) -> io::Result<Vec<Piece>> {
        pieces.sort_by_key(|piece| piece.after);
        let mut distinct: Vec<Piece> = Vec::new();
        for mut piece in pieces {
            for other in excluded.iter().chain(&distinct) {
                piece.after = self.last_shared(&piece, other)?;
            }
            if piece.event_count() > 0 {
                distinct.push(piece);
            }
        }
        Ok(distinct)
    }

    /// Returns how far `piece` begins with events of `other`. Bisection works, because chains never meet again.
    fn last_shared(&self, piece: &Piece, other: &Piece) -> io::Result<Offset> {
        let mut shared = piece.after;
        let mut possible = if other.after <= piece.after { piece.last.min(other.last) } else { shared };
        while shared < possible {
            let middle = back(possible, (possible.get() - shared.get()) / 2);
            if self.hash_in_run(&piece.run, middle)? == self.hash_in_run(&other.run, middle)? {
                shared = middle;
            } else {
                possible = back(middle, 1);
            }
        }
        Ok(shared)
    }
}
