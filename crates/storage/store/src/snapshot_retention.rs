//! Which snapshots are retained: the newest ones for a start, and older ones at growing distances for historical
//! questions. The distances grow up to a fixed part of the log, so the number of snapshots grows with the logarithm of
//! its length.

use crate::{
    limits::{SNAPSHOT_LOG_PARTS, SNAPSHOTS_KEPT},
    snapshot::SnapshotHeader,
};

/// The gap below a snapshot may be this many times its distance from the newest one.
const GAP_PER_DISTANCE: u64 = 8;
/// A gap may always be this long, because so few events are replayed quickly.
const SHORT_GAP_EVENTS: u64 = 8_192;

/// Returns for each snapshot whether it is retained. They are ordered newest first, and the first is the one just
/// saved. `None` is a snapshot whose header can't be read.
///
/// An older snapshot is dropped if the gap that it leaves is small enough, and it stays small enough, because distances
/// and the log only grow. The oldest one is retained. Those that this build can't use don't count.
pub(crate) fn retained(newest_first: &[Option<&SnapshotHeader>]) -> Vec<bool> {
    let newest = newest_first.first().copied().flatten();
    let distance_of = |header: Option<&SnapshotHeader>| {
        let (newest, header) = newest.zip(header)?;
        let is_usable = header.log_id == newest.log_id
            && header.format == newest.format
            && header.code_version == newest.code_version;
        is_usable.then(|| newest.offset.get().saturating_sub(header.offset.get()))
    };
    let distances: Vec<Option<u64>> = newest_first.iter().copied().map(distance_of).collect();
    let part_of_log = newest.map_or(0, |newest| newest.offset.get() / SNAPSHOT_LOG_PARTS);
    let mut last_retained: u64 = 0;
    let mut retained = Vec::with_capacity(distances.len());
    for (index, distance) in distances.iter().enumerate() {
        let gap_max = last_retained.saturating_mul(GAP_PER_DISTANCE).min(part_of_log).max(SHORT_GAP_EVENTS);
        let next_older = distances.iter().skip(index + 1).flatten().next();
        let is_needed = next_older.is_none_or(|older| older.saturating_sub(last_retained) > gap_max);
        let is_retained = index < SNAPSHOTS_KEPT || (distance.is_some() && is_needed);
        if is_retained {
            last_retained = distance.unwrap_or(last_retained);
        }
        retained.push(is_retained);
    }
    retained
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::{Hash, LogId, Offset};

    fn header(offset: u64, code_version: &str) -> SnapshotHeader {
        SnapshotHeader {
            format: 1,
            code_version: code_version.to_owned(),
            log_id: LogId::from_u128(1),
            offset: Offset::new(offset).unwrap(),
            hash: Hash::ZERO,
        }
    }

    fn save(headers: &mut Vec<SnapshotHeader>, header: SnapshotHeader) {
        headers.insert(0, header);
        let mut retained = retained(&headers.iter().map(Some).collect::<Vec<_>>()).into_iter();
        headers.retain(|_| retained.next().unwrap());
    }

    #[test]
    fn few_snapshots_keep_each_replay_in_proportion_to_its_distance_from_the_head() {
        for every in [10, 1_000, 50_000] {
            let mut headers = Vec::new();
            for head in (1..=2_000).map(|number| number * every) {
                save(&mut headers, header(head, "a"));
                assert!(headers.len() <= 16, "{headers:?}");
                // The longest replay from each snapshot ends just before the next one.
                for (newer, older) in headers.iter().zip(headers.iter().skip(1)) {
                    let replayed = newer.offset.get() - older.offset.get();
                    let distance = (head - newer.offset.get()).max(1_024).max(every);
                    assert!(
                        replayed <= (head / 6).max(SHORT_GAP_EVENTS).max(every),
                        "at {head}: {headers:?}"
                    );
                    assert!(replayed <= 8 * distance, "every {every}, at {head}: {headers:?}");
                }
                assert_eq!(headers.last().unwrap().offset.get(), every, "the first one stays");
            }
        }
    }

    #[test]
    fn snapshots_of_another_build_are_not_retained() {
        let mut headers = Vec::new();
        for (offset, code_version) in [(1, "old"), (2, "old"), (3, "new"), (4, "new"), (5, "new"), (6, "new")]
        {
            save(&mut headers, header(offset, code_version));
        }
        assert_eq!(headers.iter().map(|header| header.offset.get()).collect::<Vec<_>>(), [6, 5, 3]);
    }
}
