//! What a run says at its end: where the time went, what was not tested, and what failed. Must not know files or
//! processes.

use crate::{
    pattern,
    records::{Outcome, Record, TESTS_STEP},
    table::{Kind, Suite, Table},
};
use std::collections::BTreeMap;

/// The report names each test that takes longer.
const SLOW_SECONDS: f64 = 10.0;

/// What one suite has recorded.
pub(crate) struct SuiteRun<'a> {
    pub(crate) suite: &'a Suite,
    pub(crate) records: Vec<Record>,
    /// Whether CI has ended the suite before it was done.
    pub(crate) was_ended: bool,
}

impl SuiteRun<'_> {
    pub(crate) fn step(&self, name: &str) -> Option<&Record> {
        self.records.iter().find(|record| record.step() == Some(name))
    }

    /// Returns whether every test and step of the suite has run and passed.
    pub(crate) fn is_green(&self) -> bool {
        let has_all_passed = self.records.iter().all(|record| record.outcome == Outcome::Passed);
        has_all_passed && !self.was_ended && self.failures().is_empty()
    }

    pub(crate) fn failures(&self) -> Vec<String> {
        let name = &self.suite.name;
        let failed = self.records.iter().filter(|record| record.outcome == Outcome::Failed);
        let describe = |record: &Record| {
            let excerpt: String = record.excerpt.iter().map(|line| format!("\n  {line}")).collect();
            format!("FAILED in {name}: {}{excerpt}", record.name)
        };
        let mut failures: Vec<_> = failed.map(describe).collect();
        if !failures.is_empty() || self.was_ended {
            return failures;
        }
        let tests_step = self.suite.has_rust_tests().then_some(TESTS_STEP);
        for step in self.suite.steps.iter().map(String::as_str).chain(tests_step) {
            if self.step(step).is_none() {
                failures.push(format!("FAILED in {name}: the run stopped before the step {step}"));
            }
        }
        // Report a module that the table names in vain. After a rename, its tests would move to another suite.
        for named in &self.suite.tests {
            if !self.records.iter().any(|record| pattern::matches(named, &record.name)) {
                failures.push(format!(
                    "FAILED in {name}: tests/suites.toml names `{named}`, and no such test ran"
                ));
            }
        }
        failures
    }
}

/// The suites of a run that has ended.
pub(crate) struct Report<'a> {
    pub(crate) runs: Vec<SuiteRun<'a>>,
    /// How to get each tool that is missing, by its name.
    pub(crate) hints: BTreeMap<String, String>,
    /// Whether the run passes although a tool was missing.
    pub(crate) may_skip: bool,
}

impl Report<'_> {
    pub(crate) fn has_passed(&self) -> bool {
        self.failures().is_empty()
    }

    /// Returns the times of the slow tests and of all steps.
    pub(crate) fn times(&self) -> Vec<String> {
        let tests = self.records().filter(|record| record.step().is_none());
        let mut slow: Vec<_> = tests.filter(|test| test.seconds > SLOW_SECONDS).collect();
        slow.sort_by(|one, other| other.seconds.total_cmp(&one.seconds));
        let mut lines = Vec::new();
        if !slow.is_empty() {
            lines.push(heading(&format!("tests that took more than {SLOW_SECONDS} seconds")));
            lines.extend(slow.iter().map(|test| row(test, &test.name)));
            lines.push(String::new());
        }
        lines.push(heading("steps"));
        for run in &self.runs {
            let steps = run.records.iter().filter_map(|record| Some((record, record.step()?)));
            lines.extend(steps.map(|(record, step)| row(record, &format!("{}: {step}", run.suite.name))));
        }
        lines.push(String::new());
        lines
    }

    /// Returns the command of each suite that this run did not start.
    pub(crate) fn left_out(&self, table: &Table) -> Vec<String> {
        let has_run = |suite: &&Suite| self.runs.iter().any(|run| run.suite.name == suite.name);
        let left_out = table.suites.iter().filter(|suite| !has_run(suite));
        let (long, others): (Vec<_>, Vec<_>) = left_out.partition(|suite| suite.kind == Kind::Long);
        let mut lines = Vec::new();
        for (suites, title) in [
            (
                others,
                "These suites did not run. Each command installs what its suite needs, and `make test-all` runs them all.",
            ),
            (long, "These long suites did not run. `make test-all` leaves them out."),
        ] {
            if !suites.is_empty() {
                lines.push(title.to_owned());
                lines.extend(suites.iter().map(|suite| command_line(suite, &suite.about)));
                lines.push(String::new());
            }
        }
        lines
    }

    /// Returns what was not tested, what has failed, and the counts.
    pub(crate) fn verdict(&self) -> Vec<String> {
        let count = |outcome: Outcome| self.records().filter(|record| record.outcome == outcome).count();
        let passed = count(Outcome::Passed);
        let skipped = self.records().count() - passed - count(Outcome::Failed);
        let failures = self.failures();
        let counts = format!("{passed} passed, {} failed, {skipped} skipped", failures.len());
        [self.not_tested(), failures, vec![counts]].concat()
    }

    fn records(&self) -> impl Iterator<Item = &Record> {
        self.runs.iter().flat_map(|run| &run.records)
    }

    fn not_tested(&self) -> Vec<String> {
        let mut by_tool: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
        for record in self.records() {
            if let Outcome::Skipped { missing_tool } = &record.outcome {
                let module = record.name.rsplit_once("::").map_or(record.name.as_str(), |(module, _)| module);
                *by_tool.entry(missing_tool).or_default().entry(module).or_default() += 1;
            }
        }
        let line = |(tool, parts): (&str, BTreeMap<&str, usize>)| {
            let parts: Vec<_> = parts.iter().map(|(part, count)| format!("{part} ({count})")).collect();
            let hint = self.hints.get(tool).map_or("run `make setup`", |hint| hint.trim());
            format!("NOT TESTED without {tool}: {}\n  To test it: {hint}", parts.join(", "))
        };
        by_tool.into_iter().map(line).collect()
    }

    fn failures(&self) -> Vec<String> {
        let mut failures: Vec<_> = self.runs.iter().flat_map(SuiteRun::failures).collect();
        if !self.may_skip && !self.not_tested().is_empty() {
            failures.push("FAILED: CI needs every tool of the suites that it runs".to_owned());
        }
        failures
    }
}

/// Returns a line with the command that runs a suite, and a remark on it.
pub(crate) fn command_line(suite: &Suite, remark: &str) -> String {
    format!("  make test SUITE={:<18} {remark}", suite.name)
}

fn heading(title: &str) -> String {
    format!("{:>8} {:>10}  {title}", "seconds", "processor")
}

fn row(record: &Record, name: &str) -> String {
    format!("{:>8.0} {:>10.0}  {name}", record.seconds, record.processor_seconds)
}

#[cfg(test)]
mod tests {
    use super::*;

    const GREEN: &str = "passed\t2.0\t1.0\t\tp a::first\npassed\t14.0\t1.0\t\tp a::second\n\
                         passed\t19.0\t8.0\t\tstep tests\npassed\t3.0\t1.0\t\tstep b";

    fn table() -> Table {
        let text = r#"
            compile_seconds = 1
            covered_by_no_suite = []
            suite = [
                { name = "a", tests = ["p a::first", "p a::second"], steps = ["b"] },
                { name = "other", about = "other things" },
            ]"#;
        toml::from_str(text).unwrap()
    }

    fn report<'a>(table: &'a Table, records: &str) -> Report<'a> {
        let records = records.lines().map(|line| Record::parse(line).unwrap()).collect();
        Report {
            runs: vec![SuiteRun { suite: &table.suites[0], records, was_ended: false }],
            hints: BTreeMap::from([("go".into(), "install Go\n".into())]),
            may_skip: true,
        }
    }

    #[test]
    fn green_run_names_slow_tests_steps_and_the_suites_that_it_left_out() {
        let table = table();
        let report = report(&table, GREEN);
        let times = report.times().join("\n");
        assert!(times.contains("14          1  p a::second") && !times.contains("a::first"), "{times}");
        assert!(times.contains("19          8  a: tests"), "{times}");
        assert_eq!(report.left_out(&table)[1..], ["  make test SUITE=other              other things", ""]);
        assert_eq!(report.verdict(), ["4 passed, 0 failed, 0 skipped"]);
        assert!(report.has_passed() && report.runs[0].is_green());
    }

    #[test]
    fn skipped_test_is_listed_and_fails_only_ci() {
        let table = table();
        let mut report = report(&table, &GREEN.replace("passed\t2.0\t1.0\t", "skipped\t2.0\t1.0\tgo"));
        let expected =
            ["NOT TESTED without go: p a (1)\n  To test it: install Go", "3 passed, 0 failed, 1 skipped"];
        assert_eq!(report.verdict(), expected);
        assert!(report.has_passed() && !report.runs[0].is_green());
        report.may_skip = false;
        assert!(!report.has_passed());
    }

    #[test]
    fn run_fails_if_something_failed_or_never_ran() {
        let table = table();
        for (records, failure) in [
            (GREEN.replace("passed\t2.0", "failed\t2.0"), "FAILED in a: p a::first"),
            (GREEN.replace("passed\t3.0", "failed\t3.0"), "FAILED in a: step b"),
            (GREEN.replace("step b", "step c"), "FAILED in a: the run stopped before the step b"),
            (GREEN.replace("a::first", "a::renamed"), "names `p a::first`, and no such test ran"),
        ] {
            let report = report(&table, &records);
            assert!(report.verdict()[0].ends_with(failure), "{:?}", report.verdict());
            assert!(!report.has_passed() && !report.runs[0].is_green());
        }
    }

    #[test]
    fn ended_suite_is_not_green_and_fails_only_for_what_had_failed_before() {
        let table = table();
        for (outcome, has_passed) in [("passed", true), ("failed", false)] {
            let mut report = report(&table, &format!("{outcome}\t2.0\t1.0\t\tp a::first"));
            report.runs[0].was_ended = true;
            assert_eq!(report.has_passed(), has_passed);
            assert!(!report.runs[0].is_green());
        }
    }
}
