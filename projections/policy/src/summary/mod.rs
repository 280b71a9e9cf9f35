//! Who gains and who loses between two states, said exactly and in few lines.
//!
//! A list of users × permissions × objects is too long to read and to compute, so classes are compared:
//!
//! 1. [`sources`] finds what differs between the states, as users and keys at a scope.
//! 2. [`walk`] goes down the [`tree`] from there. An object without entries of its own changes as its folder says, so
//!    only objects with a source, a seal or an entry for a user who is affected above are compared.
//! 3. There, [`classes`] groups the users who decide alike, and [`compare`] the keys. The evaluator decides one of
//!    each, in both states. Where the [`timeline`] is not what the folder says, the line from above gets an exception,
//!    and a new one begins.
//! 4. [`lines`] joins what has the same users and keys, and [`eligibilities`] adds who could ask for more or less.
//!    [`approvals`] adds who could approve more or less.
//!
//! The single rows of [`Policy::diff`] come from the same walk, through [`regions`].

mod approvals;
mod budget;
mod causes;
mod changed;
mod classes;
mod compare;
mod eligibilities;
mod findings;
mod key_set;
mod line_view;
mod lines;
mod overruled_denies;
mod pair;
mod regions;
mod sources;
mod states;
mod timeline;
mod tree;
mod walk;

pub use approvals::ApprovalChange;
pub use budget::DiffBound;
pub use causes::{Cause, CauseKind};
pub use line_view::{ExceptionView, GroupOfLine, LineView, PlaceView};
pub use lines::LineKind;
pub use pair::DiffFilter;
pub use timeline::{DiffChange, Extent};

pub(crate) use budget::Budget;
pub(crate) use findings::Region;
pub(crate) use pair::{PolicyAt, PolicyPair, ResolvedFilter};
pub(crate) use regions::{RegionScopes, with_regions};
pub(crate) use states::IndexMap;

use crate::Policy;
use charter_events::{GrantId, Timestamp};
use lines::Line;
use states::States;
use tree::Tree;
use walk::{Purpose, Walk};

/// What a summary covers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SummaryOptions {
    /// Which decisions are compared. `every_place` only adds what administrators have on objects that exist in one of
    /// the states.
    pub filter: DiffFilter,
    /// Whether it also has what changes later: when grants begin or end, and when invited users accept. For a preview,
    /// in which both states have the same time.
    pub looks_ahead: bool,
    /// Whether a permission is left out on objects whose type the catalog does not list for it.
    pub applicable_only: bool,
    /// The most steps for the lines, and as many again for the numbers if those are not enough.
    pub steps_max: u64,
}

/// How much of a summary was computed within its limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Completeness {
    /// The numbers and the lines are exact.
    Whole,
    /// The numbers are exact. Lines and their exceptions may be missing.
    NumbersOnly,
    /// The numbers are lower bounds. Lines and their exceptions may be missing.
    Partial,
}

/// How many users a difference concerns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Totals {
    /// The users who gain at least one permission, at once or later.
    pub gaining: usize,
    /// The users who lose at least one.
    pub losing: usize,
}

/// The difference between two states. No two of its lines cover the same decision at the same time.
#[derive(Debug)]
pub struct Summary<'p> {
    /// The numbers of users. Invited users and eligibilities are not counted.
    pub totals: Totals,
    /// Whether a limit was reached.
    pub completeness: Completeness,
    /// The number of steps taken.
    pub steps: u64,
    /// The denies that stay, and that no longer decide for some user because an allow beats them.
    pub overruled_denies: Vec<GrantId>,
    /// Who begins or ceases to be an approver.
    pub approvals: Vec<ApprovalChange>,
    pair: PolicyPair<'p>,
    lines: Vec<Line>,
}

impl Summary<'_> {
    /// Returns the lines: access before eligibilities, losses before gains, and many users before few.
    pub fn lines(&self) -> impl ExactSizeIterator<Item = LineView<'_>> {
        self.lines.iter().map(|line| LineView { pair: self.pair, line })
    }
}

impl Policy {
    /// Compares this state at one time with another state of the same log at another time, as [`Policy::diff`] does.
    /// The cost follows the grants and the folders that are concerned.
    pub fn summarize<'p>(
        &'p self,
        at_before: Timestamp,
        after: &'p Self,
        at_after: Timestamp,
        options: &SummaryOptions,
    ) -> Summary<'p> {
        self.summarize_in_order(at_before, after, at_after, self.version() > after.version(), options)
    }

    /// Like [`Self::summarize`], for states whose versions don't show their order. `is_reversed` says that this state
    /// follows from `after`.
    #[doc(hidden)]
    pub fn summarize_in_order<'p>(
        &'p self,
        at_before: Timestamp,
        after: &'p Self,
        at_after: Timestamp,
        is_reversed: bool,
        options: &SummaryOptions,
    ) -> Summary<'p> {
        let pair = PolicyPair {
            before: PolicyAt { policy: self, now: at_before },
            after: PolicyAt { policy: after, now: at_after },
            is_reversed,
        };
        let mut summary = Summary {
            totals: Totals::default(),
            completeness: Completeness::Whole,
            steps: 0,
            overruled_denies: Vec::new(),
            approvals: Vec::new(),
            pair,
            lines: Vec::new(),
        };
        let Some(states) = States::new(pair, options) else { return summary };
        let tree = Tree::new(&states);

        let mut budget = Budget::new(options.steps_max);
        let walked = Walk::run(&states, &tree, Purpose::Lines, &mut budget);
        summary.lines = lines::of_findings(walked.findings);
        summary.totals = totals(&summary.lines);
        summary.steps = budget.spent();
        let mut budget = Budget::new(options.steps_max);
        let has_eligibilities = eligibilities::add_lines(&states, &mut summary.lines, &mut budget).is_ok();
        let approvals = approvals::changes(&states, &mut budget);
        if !has_eligibilities || approvals.is_err() {
            summary.completeness = Completeness::NumbersOnly;
        }
        summary.approvals = approvals.unwrap_or_default();
        if !walked.is_complete {
            let counted = Walk::run(&states, &tree, Purpose::Numbers, &mut budget);
            let recounted = totals(&lines::of_findings(counted.findings));
            summary.totals.gaining = summary.totals.gaining.max(recounted.gaining);
            summary.totals.losing = summary.totals.losing.max(recounted.losing);
            summary.completeness =
                if counted.is_complete { Completeness::NumbersOnly } else { Completeness::Partial };
        }
        summary.steps = summary.steps.saturating_add(budget.spent());
        summary.overruled_denies =
            states.overruled_denies.take().into_iter().map(|ix| self.grant_id(ix)).collect();
        lines::sort(&mut summary.lines);
        summary
    }
}

fn totals(lines: &[Line]) -> Totals {
    let count = |change: DiffChange| {
        let of_change =
            lines.iter().filter(|line| line.kind == LineKind::Access && line.span.change == change);
        let mut users: Vec<_> = of_change.flat_map(|line| &line.users).collect();
        users.sort_unstable();
        users.dedup();
        users.len()
    };
    Totals { gaining: count(DiffChange::Gained), losing: count(DiffChange::Lost) }
}
