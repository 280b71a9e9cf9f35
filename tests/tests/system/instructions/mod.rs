//! Counts the instructions of the most frequent requests, and compares them with `figures.txt`.
//!
//! Times are too noisy to be tested, but these counts hardly depend on what else the machine does.

mod callgrind;
mod workload;

use anyhow::Context;
use callgrind::CountedServer;
use std::{fmt::Write, path::PathBuf};
use workload::{Request, Workload};

/// A request may cost this much more than its figure.
const GROWTH_PERCENT_MAX: u64 = 5;
/// A figure that is this much too high would hide a later loss, so it has to be renewed too.
const SAVING_PERCENT_MAX: u64 = 15;
/// Rare work, such as growing a table, can only add to a count, so the least of several rounds counts.
const ROUNDS: usize = 3;
const HOW_TO_RENEW: &str = "If that is intended, run `BLESS=1 make test SUITE=instructions`, and commit \
    tests/tests/system/instructions/figures.txt with the reason. To find the cause, run `callgrind_annotate \
    --inclusive=yes` on the request's file in target/tmp/instructions.";

fn figures_file() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/system/instructions/figures.txt")
}

fn figure_of(figures: &str, request: Request) -> anyhow::Result<u64> {
    let number = figures.lines().find_map(|line| line.strip_prefix(request.name())?.strip_prefix(' '));
    Ok(number.with_context(|| format!("`{}` has no figure. {HOW_TO_RENEW}", request.name()))?.parse()?)
}

/// Returns what is wrong with a count, if anything is.
fn complaint(name: &str, counted: u64, figure: u64) -> Option<String> {
    let difference = if counted * 100 > figure * (100 + GROWTH_PERCENT_MAX) {
        format!("over {GROWTH_PERCENT_MAX}% more")
    } else if counted * 100 < figure * (100 - SAVING_PERCENT_MAX) {
        format!("over {SAVING_PERCENT_MAX}% less")
    } else {
        return None;
    };
    Some(format!("`{name}` takes {counted} instructions, which is {difference} than its figure of {figure}."))
}

async fn count(server: &CountedServer, workload: &mut Workload, request: Request) -> anyhow::Result<u64> {
    // The first round fills the caches.
    workload.send_round(request).await?;
    let mut least = u64::MAX;
    for _ in 0..ROUNDS {
        let total = server.count(request.name(), workload.send_round(request)).await?;
        least = least.min(total / request.repeats() as u64);
    }
    Ok(least)
}

#[tokio::test]
#[ignore = "needs Valgrind: make test SUITE=instructions"]
async fn requests_cost_what_their_figures_say() -> anyhow::Result<()> {
    let server = CountedServer::start().await?;
    let mut workload = Workload::create(&server.set_up().await?).await?;
    server.begin_counting()?;
    let figures = std::fs::read_to_string(figures_file())?;
    let renews = std::env::var_os("BLESS").is_some();
    let mut renewed = String::new();
    let mut complaints = Vec::new();
    for request in Request::ALL {
        let counted = count(&server, &mut workload, request).await?;
        writeln!(renewed, "{} {counted}", request.name())?;
        if !renews {
            complaints.extend(complaint(request.name(), counted, figure_of(&figures, request)?));
        }
    }
    println!("{renewed}");
    if renews {
        std::fs::write(figures_file(), renewed)?;
    }
    assert!(complaints.is_empty(), "{}\n{HOW_TO_RENEW}", complaints.join("\n"));
    Ok(())
}

#[test]
fn count_may_differ_a_little_from_its_figure() {
    assert_eq!(complaint("check", 1_050, 1_000), None);
    assert_eq!(complaint("check", 850, 1_000), None);
    assert_eq!(
        complaint("check", 1_051, 1_000).as_deref(),
        Some("`check` takes 1051 instructions, which is over 5% more than its figure of 1000.")
    );
    assert!(complaint("check", 849, 1_000).is_some());
}
