//! Measures Charter beside its own limits: bare axum, checks without lists, and raised rate limits.

use super::{
    calls::{Call, Calls, shares},
    charter::Charter,
    comparison::{CHECK_CALLERS, LIST_CALLERS, SHARE_CALLERS, SHARES},
    contender::{Contender, load},
    model::Model,
};
use crate::{
    measure::{Spread, count, ratio, shown},
    report::Report,
    served::{
        bare::WHOLE_ANSWER_PATH,
        checks::{sent_to, start_bare},
        server::RAISED_RATE_LIMITS,
    },
    world::World,
};
use anyhow::anyhow;
use charter_testkit::Rng;

/// The users whose first pages are asked for beside the checks.
const LISTED_USERS: usize = 1_000;

/// Rates that were measured in turns with their limits.
#[derive(Default)]
pub(super) struct Pairs {
    pub(super) rates: Vec<f64>,
    pub(super) limits: Vec<f64>,
}

impl Pairs {
    /// Adds a row with both rates and their ratio, and returns the ratio.
    pub(super) fn show(self, report: &mut Report, what: &str) -> Spread {
        let share = Spread::of_ratios(&self.rates, &self.limits);
        let rate = Spread::of(self.rates).text(count);
        report.row(&[what.to_owned(), rate, Spread::of(self.limits).text(count), share.text(ratio)]);
        share
    }
}

pub(super) fn checks_beside_bare_axum(
    report: &mut Report,
    world: &World<'_>,
    charter: &Contender,
    calls: &Calls,
) -> anyhow::Result<Spread> {
    let requests = charter.requests(&calls.checks);
    let bare = start_bare(world, &requests[0])?;
    let bare_requests = sent_to(WHOLE_ANSWER_PATH, &requests);
    let mut pairs = Pairs::default();
    for _ in 0..world.options.repeats {
        pairs.limits.push(load(world, bare.port, &bare_requests, CHECK_CALLERS)?.per_second);
        pairs.rates.push(load(world, charter.port, &requests, CHECK_CALLERS)?.per_second);
    }
    report.head(&["requests a second", "Charter", "bare axum with the same answer", "ratio"]);
    let share = pairs.show(report, "a random check");
    report.paragraph("");
    Ok(share)
}

/// Returns the p99 of one caller's checks while 16 callers ask for lists, in nanoseconds.
pub(super) fn checks_beside_lists(
    report: &mut Report,
    world: &World<'_>,
    charter: &Contender,
    calls: &Calls,
) -> anyhow::Result<Spread> {
    let port = charter.port;
    let checks = charter.requests(&calls.checks);
    let lists =
        charter.requests(&Vec::from_iter((0..LISTED_USERS).map(|user| Call::ReadableWithNames { user })));
    let mut alone = Vec::new();
    let mut beside = Vec::new();
    let mut list_rates = Vec::new();
    for _ in 0..world.options.repeats {
        alone.push(load(world, port, &checks, 1)?.p99);
        std::thread::scope(|scope| {
            let listing = scope.spawn(|| load(world, port, &lists, CHECK_CALLERS));
            beside.push(load(world, port, &checks, 1)?.p99);
            list_rates.push(listing.join().map_err(|_| anyhow!("the load of lists panicked"))??.per_second);
            anyhow::Ok(())
        })?;
    }
    let beside = Spread::of(beside);
    report.head(&["p99 of one caller's checks", "beside 16 callers of lists", "their lists a second"]);
    report.row(&[shown(Spread::of(alone)), shown(beside), Spread::of(list_rates).text(count)]);
    report.paragraph("");
    Ok(beside)
}

/// The rates with the default limits, to those with raised limits.
pub(super) struct SharesOfRaisedLimits {
    pub(super) filters: Spread,
    pub(super) changes: Spread,
}

pub(super) fn beside_raised_limits(
    report: &mut Report,
    world: &World<'_>,
    mut charter: Charter,
    model: &Model,
    rng: &mut Rng,
) -> anyhow::Result<SharesOfRaisedLimits> {
    let filter_requests: Vec<_> = (0..model.users).map(|user| charter.filter(user)).collect();
    let mut filters = Pairs::default();
    let mut changes = Pairs::default();
    for _ in 0..world.options.repeats {
        let with_raised = (RAISED_RATE_LIMITS.as_slice(), &mut filters.limits, &mut changes.limits);
        let with_defaults = ([].as_slice(), &mut filters.rates, &mut changes.rates);
        for (options, filter_rates, change_rates) in [with_raised, with_defaults] {
            charter = charter.restart(options)?;
            filter_rates.push(load(world, charter.process.port, &filter_requests, LIST_CALLERS)?.per_second);
            let changed = charter.contender().load(world, &shares(model, SHARES, rng), SHARE_CALLERS)?;
            change_rates.push(changed.per_second);
        }
    }
    report.head(&["requests a second", "with the default limits", "with raised limits", "ratio"]);
    let filters = filters.show(report, "a filter");
    let changes = changes.show(report, "a share, 64 callers");
    report.paragraph("");
    Ok(SharesOfRaisedLimits { filters, changes })
}
