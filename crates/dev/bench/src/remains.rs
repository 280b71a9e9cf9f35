//! Measures what remains of dead items in a policy that is never loaded again, as in a follower or a running server.

use crate::{child::memory_bytes, report::Report};
use anyhow::ensure;
use charter_policy::Policy;
use charter_testkit::workload::{Aging, RbacW, Size, Turnover};
use std::process::Command;

/// The rounds after which the live documents are scattered, and the allocator has its reserves.
const EARLIER_ROUNDS: u32 = 20_000;
const ROUNDS: u32 = 200_000;
/// A server publishes a clone after each batch of commands, so that later changes copy pages.
const ROUNDS_OF_BATCH: u32 = 100;

/// The bytes that remain of one item.
#[derive(serde::Serialize, serde::Deserialize)]
pub(crate) struct Remains {
    memory: f64,
    snapshot: f64,
}

/// Measures each kind in a process of its own, because a process reuses the memory that it has freed.
pub(crate) fn run(report: &mut Report) -> anyhow::Result<()> {
    report.section("What remains of a dead item");
    report.head(&["item", "bytes in memory", "bytes in a snapshot"]);
    for (number, kind) in Turnover::ALL.into_iter().enumerate() {
        let output =
            Command::new(std::env::current_exe()?).arg("remains").arg(number.to_string()).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let Remains { memory, snapshot } = serde_json::from_slice(&output.stdout)?;
        report.row(&[format!("{kind:?}"), format!("{memory:.0}"), format!("{snapshot:.0}")]);
    }
    report.paragraph("");
    Ok(())
}

/// Measures the kind with this position in [`Turnover::ALL`].
pub(crate) fn measure(kind: usize) -> anyhow::Result<Remains> {
    let kind = Turnover::ALL[kind];
    let mut aging = Aging::new(&RbacW::new(Size::Xs, 1));
    let young = aged(Policy::new(), &mut aging, kind, EARLIER_ROUNDS)?;
    let memory_before = memory_bytes(std::process::id(), "RssAnon:")?;
    let old = aged(young.clone(), &mut aging, kind, ROUNDS)?;
    let memory = memory_bytes(std::process::id(), "RssAnon:")?.saturating_sub(memory_before);
    let snapshot = old.to_snapshot()?.len().saturating_sub(young.to_snapshot()?.len());
    Ok(Remains { memory: memory as f64 / f64::from(ROUNDS), snapshot: snapshot as f64 / f64::from(ROUNDS) })
}

fn aged(mut published: Policy, aging: &mut Aging, kind: Turnover, rounds: u32) -> anyhow::Result<Policy> {
    for _ in 0..rounds / ROUNDS_OF_BATCH {
        let mut staged = published.clone();
        for (meta, event) in (0..ROUNDS_OF_BATCH).flat_map(|_| aging.round(kind)) {
            staged.apply(&meta, &event)?;
        }
        published = staged;
    }
    Ok(published)
}
