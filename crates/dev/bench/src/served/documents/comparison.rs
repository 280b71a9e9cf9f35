//! The table in which the servers get the same calls in turns.

use super::{
    calls::{Call, Calls, shares},
    contender::Contender,
    model::Model,
};
use crate::{
    measure::{Spread, count},
    report::Report,
    world::World,
};
use charter_testkit::Rng;

pub(super) const CHECK_CALLERS: usize = 16;
pub(super) const LIST_CALLERS: usize = 4;
pub(super) const SHARE_CALLERS: usize = 64;
/// No load gets to the end of so many shares, so none repeats a share.
pub(super) const SHARES: usize = 60_000;
const REPEATED_CHECKS: usize = 100;
/// So few calls repeat within a load, and their row shows what a full cache does.
const REPEATING_CALLS_MAX: usize = 200;

pub(super) struct Comparison<'a> {
    pub(super) world: &'a World<'a>,
    pub(super) contenders: &'a [Contender],
}

/// The rates of each contender in one row. A contender that the row leaves out has no rates.
pub(super) struct Rates(Vec<Vec<f64>>);

/// The rates that have a goal beside the peers.
pub(super) struct QuestionRates {
    pub(super) repeated_checks: Rates,
    pub(super) lists: Rates,
}

impl Comparison<'_> {
    /// Begins the table with the rows that change nothing.
    pub(super) fn measure_questions(
        &self,
        report: &mut Report,
        calls: &Calls,
    ) -> anyhow::Result<QuestionRates> {
        let names = self.contenders.iter().map(|contender| contender.name);
        report.head(&["requests a second"].into_iter().chain(names).collect::<Vec<_>>());
        let repeats = usize::from(self.world.options.repeats);
        let mut measure = |what: &str, calls: &[Call], callers: usize| {
            self.row(report, what, |contender, repeat| {
                // Each repeat begins elsewhere, so that a cache does not know random calls from the last repeat.
                let mut calls = calls.to_vec();
                let first = calls.len() * repeat / repeats;
                calls.rotate_left(first);
                if calls.len() <= REPEATING_CALLS_MAX {
                    contender.fill_caches(&calls)?;
                }
                Ok(Some(contender.load(self.world, &calls, callers)?.per_second))
            })
        };
        measure("a random check", &calls.checks, CHECK_CALLERS)?;
        let repeated_checks =
            measure("one of 100 repeated checks", &calls.checks[..REPEATED_CHECKS], CHECK_CALLERS)?;
        measure("50 checks of one user", &calls.batches, LIST_CALLERS)?;
        measure("who reads a document", &calls.readers, LIST_CALLERS)?;
        let what =
            format!("a user's {} documents, of {} users", calls.rows_of_readable, calls.readable.len());
        let lists = measure(&what, &calls.readable, LIST_CALLERS)?;
        self.row(report, "the same with names and paths", |contender, _| {
            let is_charter = contender.port == self.contenders[0].port;
            let load =
                || Ok(contender.load(self.world, &calls.readable_with_names, LIST_CALLERS)?.per_second);
            is_charter.then(load).transpose()
        })?;
        Ok(QuestionRates { repeated_checks, lists })
    }

    /// Ends the table. `settle` waits for the work that Charter does after its responses.
    pub(super) fn measure_shares(
        &self,
        report: &mut Report,
        model: &Model,
        rng: &mut Rng,
        settle: impl Fn() -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        for (what, callers) in [("a share, one caller", 1), ("a share, 64 callers", SHARE_CALLERS)] {
            self.row(report, what, |contender, _| {
                if contender.is_cached {
                    return Ok(None);
                }
                let measured = contender.load(self.world, &shares(model, SHARES, rng), callers)?;
                settle()?;
                Ok(Some(measured.per_second))
            })?;
        }
        report.paragraph("");
        Ok(())
    }

    fn row(
        &self,
        report: &mut Report,
        what: &str,
        mut rate_of: impl FnMut(&Contender, usize) -> anyhow::Result<Option<f64>>,
    ) -> anyhow::Result<Rates> {
        let mut rates = vec![Vec::new(); self.contenders.len()];
        for repeat in 0..usize::from(self.world.options.repeats) {
            for (contender, rates) in self.contenders.iter().zip(&mut rates) {
                rates.extend(rate_of(contender, repeat)?);
            }
        }
        let cell = |rates: &Vec<f64>| {
            if rates.is_empty() { String::new() } else { Spread::of(rates.clone()).text(count) }
        };
        report.row(&[what.to_owned()].into_iter().chain(rates.iter().map(cell)).collect::<Vec<_>>());
        Ok(Rates(rates))
    }

    /// Returns the ratios of the first contender to the fastest of those with these names, if any was measured.
    pub(super) fn ratio_to(&self, Rates(rates): &Rates, names: &[&str]) -> Option<Spread> {
        let named =
            self.contenders.iter().zip(rates).filter(|(contender, _)| names.contains(&contender.name));
        let ratios = named.map(|(_, theirs)| Spread::of_ratios(&rates[0], theirs));
        ratios.min_by(|one, other| one.median.total_cmp(&other.median))
    }
}
