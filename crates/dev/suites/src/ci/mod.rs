//! What CI does after `make test`: it runs as many further suites as its time allows, and says which it did not run.

mod changes;
mod history;
mod job;
mod lock_file;
mod plan;

use crate::{
    checkout,
    records::{self, BUILD_STEP, TESTS_STEP},
    report::{self, Report, SuiteRun},
    table::{Kind, Suite, Table},
};
use changes::Repository;
use history::{GreenRun, History};
use job::Job;
use plan::{Candidate, END_SECONDS, Reason};
use std::{
    process::Command,
    time::{Duration, Instant, SystemTime},
};

/// Runs the suites, when CI has already run for `seconds_used`. Returns whether all that ran has passed.
pub(crate) fn run(table: &Table, seconds_used: u64) -> anyhow::Result<bool> {
    let began = Instant::now();
    let deadline = began + Duration::from_secs(END_SECONDS.saturating_sub(seconds_used));
    let basic_suite = table.suite("basic")?;
    let basic = SuiteRun { suite: basic_suite, records: records::read(&basic_suite.name)?, was_ended: false };
    let repository = Repository::open(checkout::root())?;
    let mut history = History::read()?;
    let mut waiting = candidates(table, &repository, &history, slowness(table, &basic))?;
    plan::sort(&mut waiting);
    println!("\nCI takes the suites in this order, as far as its time allows:");
    for candidate in &waiting {
        let minutes = candidate.expected_seconds.div_ceil(60);
        println!("  {:<18} about {minutes:>2} min  {}", candidate.suite.name, candidate.reason);
    }

    let mut runs = vec![basic];
    let mut not_run = Vec::new();
    while let Some(position) = plan::next(&waiting, seconds_used + began.elapsed().as_secs()) {
        let candidate = waiting.remove(position);
        let suite_began = Instant::now();
        let run = run_until(candidate.suite, deadline)?;
        if run.was_ended {
            not_run.push(report::command_line(run.suite, &format!("ENDED at minute {}", END_SECONDS / 60)));
        }
        remember(&mut history, &repository, &run, suite_began.elapsed())?;
        runs.push(run);
    }
    not_run.extend(waiting.iter().map(|left| report::command_line(left.suite, &left.reason.to_string())));

    let report = Report { runs, hints: checkout::missing_tools()?, may_skip: false };
    println!("\n{}", report.times().join("\n"));
    println!("CI took {} minutes.", (seconds_used + began.elapsed().as_secs()).div_ceil(60));
    if !not_run.is_empty() {
        println!("NOT RUN, for lack of time:\n{}", not_run.join("\n"));
    }
    println!("{}", report.verdict().join("\n"));
    Ok(report.has_passed())
}

/// Returns how many times as long this machine takes as the machine of the estimates.
fn slowness(table: &Table, basic: &SuiteRun<'_>) -> f64 {
    let ratio = |step, estimate: u64| basic.step(step).map_or(0.0, |record| record.seconds / estimate as f64);
    // A kept build compiles only what has changed, which says nothing about the machine. The tests always run whole.
    f64::max(ratio(BUILD_STEP, table.compile_seconds), ratio(TESTS_STEP, basic.suite.seconds))
}

fn candidates<'a>(
    table: &'a Table,
    repository: &Repository,
    history: &History,
    slowness: f64,
) -> anyhow::Result<Vec<Candidate<'a>>> {
    let suites: Vec<_> = table.suites.iter().filter(|suite| suite.kind != Kind::Basic).collect();
    let mut candidates = Vec::new();
    for (position, suite) in suites.iter().enumerate() {
        let green = history.green.get(&suite.name);
        let changes = repository.changes_since(green.map(|green| green.commit.as_str()))?;
        let reason = if suite.kind == Kind::Always {
            Reason::Always
        } else if history.failed.contains(&suite.name) {
            Reason::Failed
        } else if let Some(commits_ago) = changes.newest_in(&suite.covers) {
            if suite.kind == Kind::Linter { Reason::LanguageChanged } else { Reason::Changed { commits_ago } }
        } else {
            // Without a history, every run would otherwise begin its rotation with the same suite.
            let turn = (position + repository.commit_count) % suites.len();
            Reason::Rotation { last_green: green.map(|green| green.ended_at), turn }
        };
        let estimate = (suite.seconds as f64 * slowness) as u64;
        candidates.push(Candidate {
            suite,
            reason,
            expected_seconds: green.map_or(estimate, |green| green.seconds),
        });
    }
    Ok(candidates)
}

fn run_until(suite: &Suite, deadline: Instant) -> anyhow::Result<SuiteRun<'_>> {
    // If `make` fails before the suite begins, the records of an earlier run must not count.
    records::clear(&suite.name)?;
    let mut make = Command::new("make");
    make.args(["--no-print-directory", "--silent", "test", &format!("SUITE={}", suite.name)]);
    let mut job = Job::start(&make)?;
    let was_ended = !job.wait_until(deadline)?;
    // Tests fail when their servers are stopped, so the records are read before that.
    let records = records::read(&suite.name)?;
    job.end()?;
    Ok(SuiteRun { suite, records, was_ended })
}

fn remember(
    history: &mut History,
    repository: &Repository,
    run: &SuiteRun<'_>,
    took: Duration,
) -> anyhow::Result<()> {
    let name = &run.suite.name;
    if run.is_green() {
        history.failed.remove(name);
        if let Some(commit) = repository.clean_commit.clone() {
            let ended_at = SystemTime::UNIX_EPOCH.elapsed()?.as_secs();
            history.green.insert(name.clone(), GreenRun { commit, ended_at, seconds: took.as_secs() });
        }
    } else if !run.was_ended || !run.failures().is_empty() {
        history.failed.insert(name.clone());
    }
    history.write()
}

#[cfg(test)]
mod tests {
    use super::{changes::tests::Scratch, *};
    use crate::records::Record;

    /// Returns the suites of the real table in the order that CI would take, after a commit that changes this file.
    fn order_after_change_of(file: &str, history: &History) -> Vec<String> {
        let scratch = Scratch::new();
        for earlier in ["dashboard/src/a.ts", "crates/core/engine/src/a.rs", "sdks/go/a.go", file] {
            scratch.commit(earlier, "changed");
        }
        let table = Table::read().unwrap();
        let mut waiting = candidates(&table, &scratch.repository(), history, 1.0).unwrap();
        plan::sort(&mut waiting);
        let suites = waiting.iter().filter(|candidate| candidate.suite.kind != Kind::Linter);
        suites.map(|candidate| candidate.suite.name.clone()).collect()
    }

    #[test]
    #[ignore = "needs git: make test SUITE=ci"]
    fn suite_of_the_newest_change_follows_those_that_always_run() {
        for (file, expected) in [
            ("crates/extensions/kubernetes/src/connector/plan.rs", "kubernetes"),
            ("crates/extensions/actors/src/node.rs", "deploys"),
            ("crates/storage/store-postgres/src/lib.rs", "faults"),
            ("crates/storage/store-sqlite/src/lib.rs", "instructions"),
        ] {
            let order = order_after_change_of(file, &History::default());
            let mut always = order[..3].to_vec();
            always.sort();
            assert_eq!(always, ["databases", "lint", "slow"]);
            assert_eq!(order[3], expected, "{order:?}");
        }
    }

    #[test]
    #[ignore = "needs git: make test SUITE=ci"]
    fn suite_that_failed_comes_before_the_changed_suites() {
        let history = History { failed: ["file-servers".to_owned()].into(), ..History::default() };
        let order = order_after_change_of("crates/extensions/actors/src/node.rs", &history);
        assert_eq!(order[3..5], ["file-servers", "deploys"]);
    }

    #[test]
    #[ignore = "needs git: make test SUITE=ci"]
    fn estimates_are_scaled_by_the_compile_time_or_with_a_kept_build_by_the_tests() {
        let text = r#"
            compile_seconds = 1000
            covered_by_no_suite = []
            suite = [{ name = "basic", kind = "basic", seconds = 500 }]"#;
        let table: Table = toml::from_str(text).unwrap();
        for (compiling, expected) in [(2_000, 2.0), (20, 1.5)] {
            let lines =
                [format!("passed\t{compiling}\t0\t\tstep build"), "passed\t750\t0\t\tstep tests".into()];
            let records = lines.iter().map(|line| Record::parse(line).unwrap()).collect();
            let basic = SuiteRun { suite: &table.suites[0], records, was_ended: false };
            assert_eq!(slowness(&table, &basic), expected);
        }
    }
}
