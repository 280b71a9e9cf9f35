//! The events that a recorded timeline vouches for.

use super::{
    chains::Link,
    proof::{TrustedHead, Witness},
};
use crate::backup::Timeline;
use charter_events::Offset;

pub(super) const fn fork_of(timeline: &Timeline) -> Link {
    Link { offset: timeline.fork, hash: timeline.fork_hash }
}

pub(super) fn start_of(timeline: &Timeline) -> Link {
    Link { offset: timeline.fork.plus(1).unwrap_or(Offset::MAX), hash: timeline.first_hash }
}

pub(super) fn heads_of(timeline: &Timeline) -> [TrustedHead; 2] {
    let name = format!("timeline {}", timeline.number);
    let head = |witness, link| TrustedHead { witness, name: name.clone(), link, seen_at: timeline.made_at };
    [head(Witness::TimelineStart, start_of(timeline)), head(Witness::TimelineFork, fork_of(timeline))]
}
