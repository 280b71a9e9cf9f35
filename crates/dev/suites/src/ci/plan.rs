//! Which suite CI starts next. Must not know files, processes or the clock.

use crate::table::Suite;
use std::fmt;

/// CI ends the suite that is still running after this time.
pub(super) const END_SECONDS: u64 = 70 * 60;
/// A suite that no change calls for is started only if it is expected to be done by then.
const ROTATION_END_SECONDS: u64 = 60 * 60;
/// A suite with less time than this would be ended before its first test.
const WORTH_STARTING_SECONDS: u64 = 3 * 60;

/// Why a suite should run. The most urgent reason is the smallest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reason {
    Always,
    LanguageChanged,
    Failed,
    /// The newest change is the least tested, so its suite comes first.
    Changed {
        commits_ago: usize,
    },
    /// A suite that has never been green comes first, and then the one that has waited longest.
    Rotation {
        last_green: Option<u64>,
        turn: usize,
    },
}

impl fmt::Display for Reason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Always => "due after every change",
            Self::LanguageChanged | Self::Changed { .. } => "due, because files that it covers have changed",
            Self::Failed => "due, because it failed the last time",
            Self::Rotation { .. } => "in rotation",
        })
    }
}

pub(super) struct Candidate<'a> {
    pub(super) suite: &'a Suite,
    pub(super) reason: Reason,
    pub(super) expected_seconds: u64,
}

/// Puts the most urgent suites first, and among equally urgent suites the cheapest.
pub(super) fn sort(candidates: &mut [Candidate<'_>]) {
    candidates.sort_by_key(|candidate| (candidate.reason, candidate.expected_seconds));
}

/// Returns the position of the suite to start, among the sorted suites that are waiting.
pub(super) fn next(waiting: &[Candidate<'_>], seconds_used: u64) -> Option<usize> {
    waiting.iter().position(|candidate| match candidate.reason {
        Reason::Rotation { .. } => seconds_used + candidate.expected_seconds <= ROTATION_END_SECONDS,
        // A due suite starts even if it may be ended. A part of the newest change's suite is more likely to find a
        // fault than the whole suite of an older change.
        _ => seconds_used + WORTH_STARTING_SECONDS <= END_SECONDS,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEVER_RUN: Reason = Reason::Rotation { last_green: None, turn: 5 };
    const RUN_LONG_AGO: Reason = Reason::Rotation { last_green: Some(10), turn: 1 };
    const RUN_LATELY: Reason = Reason::Rotation { last_green: Some(20), turn: 0 };
    const NEW: Reason = Reason::Changed { commits_ago: 1 };
    const OLD: Reason = Reason::Changed { commits_ago: 9 };

    /// Returns the minutes of the suites that start, if each takes as long as expected.
    fn started(minutes_used: u64, suites: &[(Reason, u64)]) -> Vec<u64> {
        let suite = Suite::default();
        let candidate = |&(reason, minutes): &(Reason, u64)| Candidate {
            suite: &suite,
            reason,
            expected_seconds: minutes * 60,
        };
        let mut waiting: Vec<_> = suites.iter().map(candidate).collect();
        sort(&mut waiting);
        let mut seconds_used = minutes_used * 60;
        let mut minutes = Vec::new();
        while let Some(position) = next(&waiting, seconds_used) {
            let seconds = waiting.remove(position).expected_seconds;
            seconds_used += seconds;
            minutes.push(seconds / 60);
        }
        minutes
    }

    #[test]
    fn suites_run_by_urgency_and_then_the_cheapest_first() {
        let suites = [
            (RUN_LATELY, 1),
            (RUN_LONG_AGO, 2),
            (NEVER_RUN, 3),
            (OLD, 4),
            (NEW, 6),
            (NEW, 5),
            (Reason::Failed, 7),
            (Reason::LanguageChanged, 8),
            (Reason::Always, 9),
        ];
        assert_eq!(started(0, &suites), [9, 8, 7, 5, 6, 4, 3, 2, 1]);
    }

    #[test]
    fn rotation_starts_only_what_ends_by_minute_60() {
        assert_eq!(started(50, &[(NEVER_RUN, 11), (RUN_LONG_AGO, 6), (RUN_LATELY, 5)]), [6]);
    }

    #[test]
    fn due_suite_starts_even_if_it_may_be_ended() {
        assert_eq!(started(50, &[(NEW, 30), (OLD, 15), (NEVER_RUN, 1)]), [30]);
        assert_eq!(started(50, &[(NEW, 15), (OLD, 19)]), [15, 19]);
        assert_eq!(started(71, &[(Reason::Always, 1)]), [0; 0]);
    }
}
