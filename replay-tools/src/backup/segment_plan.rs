//! Decides which segments to write, merge and delete. Pure. The segments are of one history, and are sorted by their
//! first event, with the longest first.

use super::{KeptSegment, segment::FULL_EVENTS};
use charter_events::Offset;

/// A segment of this size is never merged again, which bounds the cost of a merge.
const LARGE_BYTES: u64 = 1 << 20;
/// Small segments are merged once this many follow each other.
const MERGED_SEGMENTS_MIN: usize = 16;

/// The events after one offset, up to and including another offset.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span {
    pub(super) after: Offset,
    pub(super) last: Offset,
}

/// A segment, and the shorter segments whose events it has too.
pub(super) struct Cover<'a> {
    pub(super) segment: &'a KeptSegment,
    pub(super) covered: Vec<&'a KeptSegment>,
}

/// Returns the events up to `head` that no segment has.
pub(super) fn gaps(segments: &[KeptSegment], head: Offset) -> Vec<Span> {
    let mut gaps = Vec::new();
    let mut end = Offset::ZERO;
    for segment in segments {
        gaps.push(Span { after: end, last: segment.previous().min(head) });
        end = end.max(segment.last);
    }
    gaps.push(Span { after: end, last: head });
    gaps.retain(|gap| gap.after < gap.last);
    gaps
}

/// Only a longer segment covers another segment. So two servers that merge at once never delete each other's last copy.
pub(super) fn covers(segments: &[KeptSegment]) -> Vec<Cover<'_>> {
    let mut covers: Vec<Cover<'_>> = Vec::new();
    for segment in segments {
        match covers.last_mut() {
            Some(cover) if segment.last <= cover.segment.last => cover.covered.push(segment),
            _ => covers.push(Cover { segment, covered: Vec::new() }),
        }
    }
    covers
}

/// Returns the spans that should each become one segment.
pub(super) fn merges(segments: &[KeptSegment]) -> Vec<Span> {
    struct Run {
        span: Span,
        segments: usize,
    }
    let mut runs: Vec<Run> = Vec::new();
    for segment in
        covers(segments).iter().map(|cover| cover.segment).filter(|segment| segment.bytes < LARGE_BYTES)
    {
        let fits = |span: Span| {
            segment.previous() <= span.last && segment.last.get() - span.after.get() <= FULL_EVENTS as u64
        };
        match runs.last_mut() {
            Some(run) if fits(run.span) => {
                run.span.last = segment.last;
                run.segments += 1;
            }
            _ => runs.push(Run { span: Span { after: segment.previous(), last: segment.last }, segments: 1 }),
        }
    }
    runs.iter().filter(|run| run.segments >= MERGED_SEGMENTS_MIN).map(|run| run.span).collect()
}
