//! Times single requests, each in turn with the request that is its limit.

use super::client::Client;
use crate::{
    measure::{Spread, ratio, shown},
    report::Report,
};

pub(super) struct Pair {
    pub(super) request: Vec<u8>,
    pub(super) limit: Vec<u8>,
}

/// Adds a row with both times and their ratio, and returns the ratio.
pub(super) fn compare(
    report: &mut Report,
    what: &str,
    port: u16,
    pairs: impl Iterator<Item = Pair>,
) -> anyhow::Result<Spread> {
    let mut client = Client::connect(port)?;
    let mut times = Vec::new();
    let mut limits = Vec::new();
    for pair in pairs {
        limits.push(client.time(&pair.limit)?);
        times.push(client.time(&pair.request)?);
    }
    let share = Spread::of_ratios(&times, &limits);
    report.row(&[what.to_owned(), shown(Spread::of(times)), shown(Spread::of(limits)), share.text(ratio)]);
    Ok(share)
}
