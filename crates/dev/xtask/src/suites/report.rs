//! What `make test` says at its end: where the time went, and what was not tested. Must not know files or processes.

use super::{
    records::{Outcome, Record},
    table::{Suite, Table},
};
use std::collections::{BTreeMap, BTreeSet};

const SLOWEST_TESTS: usize = 20;
/// The step that runs nextest. It also fails for a test that was killed before it had a record.
const TESTS_STEP: &str = "tests";
const BROWSER_STEP: &str = "browser";

/// A run that has ended.
pub(super) struct Run<'a> {
    pub(super) table: &'a Table,
    pub(super) records: Vec<Record>,
    pub(super) short_suites: BTreeSet<String>,
    /// How to get each tool that is missing, by its name.
    pub(super) hints: BTreeMap<String, String>,
    /// Whether it is an error to leave something untested.
    pub(super) is_ci: bool,
}

impl Run<'_> {
    pub(super) fn has_passed(&self) -> bool {
        self.problems().is_empty()
    }

    /// Returns whether all tests of a suite ran and passed.
    pub(super) fn is_whole_and_green(&self, suite: &Suite) -> bool {
        let has_passed = |record: &Record| record.outcome == Outcome::Passed;
        let step_has_passed =
            |name| self.records.iter().any(|record| record.step() == Some(name) && has_passed(record));
        !self.short_suites.contains(&suite.name)
            && step_has_passed(TESTS_STEP)
            && (suite.screens.is_empty() || step_has_passed(BROWSER_STEP))
            && self.unknown_names(suite).is_empty()
            && self.records_of(Some(suite)).all(has_passed)
    }

    pub(super) fn lines(&self) -> Vec<String> {
        let mut lines = vec![format!("{:>8} {:>10}  the slowest tests", "seconds", "processor")];
        let mut tests: Vec<_> = self.tests().collect();
        tests.sort_by(|one, other| other.seconds.total_cmp(&one.seconds));
        lines.extend(tests.iter().take(SLOWEST_TESTS).map(|test| row(&test.name, &[test])));

        lines.push(format!(
            "\n{:>8} {:>10}  suites: the sum of their tests, which overlap",
            "seconds", "processor"
        ));
        for suite in self.table.suites.iter().map(Some).chain([None]) {
            let records: Vec<_> = self.records_of(suite).collect();
            lines.push(row(suite.map_or("all other tests", |suite| &suite.name), &records));
        }

        lines.push(format!("\n{:>8} {:>10}  steps, which overlap", "seconds", "processor"));
        lines.extend(self.records.iter().filter_map(|record| Some(row(record.step()?, &[record]))));

        lines.push(String::new());
        lines.extend(self.short_suites.iter().map(|name| {
            format!(
                "RAN SHORT: {name}, because nothing that it covers changed since its last whole green run"
            )
        }));
        lines.extend(self.not_tested());
        lines.extend(self.problems());
        lines.push(self.counts());
        lines
    }

    fn tests(&self) -> impl Iterator<Item = &Record> {
        self.records.iter().filter(|record| record.step().is_none())
    }

    /// Returns the records of a suite, or of the tests that are in none.
    fn records_of(&self, suite: Option<&Suite>) -> impl Iterator<Item = &Record> {
        self.records.iter().filter(move |record| match (self.table.suite_of(&record.name), suite) {
            (Some(own), Some(wanted)) => own.name == wanted.name,
            (None, None) => record.step().is_none(),
            _ => false,
        })
    }

    /// Returns the names in the table that nothing had. After a renaming, a short form would otherwise be empty.
    fn unknown_names<'a>(&self, suite: &'a Suite) -> Vec<&'a String> {
        let long = if self.short_suites.contains(&suite.name) { &[][..] } else { &suite.tests };
        let has_run = |name: &str| self.records.iter().any(|record| record.name.starts_with(name));
        suite.short.iter().chain(long).filter(|name| !has_run(name)).collect()
    }

    fn not_tested(&self) -> Vec<String> {
        let mut by_tool: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
        for record in &self.records {
            if let Outcome::Skipped { missing_tool } = &record.outcome {
                let suite = self.table.suite_of(&record.name).map(|suite| suite.name.as_str());
                let program = record.name.split(' ').next().unwrap_or_default();
                let part = if record.step().is_some() { &record.name } else { suite.unwrap_or(program) };
                *by_tool.entry(missing_tool).or_default().entry(part).or_default() += 1;
            }
        }
        let line = |(tool, parts): (&str, BTreeMap<&str, usize>)| {
            let parts: Vec<_> = parts.iter().map(|(part, count)| format!("{part} ({count})")).collect();
            let hint = self.hints.get(tool).map_or("run `make setup`", |hint| hint.trim());
            format!("NOT TESTED without {tool}: {}\n  To test it: {hint}", parts.join(", "))
        };
        by_tool.into_iter().map(line).collect()
    }

    fn problems(&self) -> Vec<String> {
        let failed = self.records.iter().filter(|record| record.outcome == Outcome::Failed);
        let mut problems: Vec<_> = failed.map(|record| format!("FAILED: {}", record.name)).collect();
        for suite in &self.table.suites {
            for name in self.unknown_names(suite) {
                problems
                    .push(format!("FAILED: tests/suites.toml names `{name}`, and nothing of that name ran"));
            }
        }
        if self.is_ci && !self.not_tested().is_empty() {
            problems.push("FAILED: CI has to test everything".to_owned());
        }
        problems
    }

    fn counts(&self) -> String {
        let count = |outcome: Outcome| self.records.iter().filter(|record| record.outcome == outcome).count();
        let passed = count(Outcome::Passed);
        let failed = count(Outcome::Failed);
        format!("{passed} passed, {failed} failed, {} skipped", self.records.len() - passed - failed)
    }
}

fn row(name: &str, records: &[&Record]) -> String {
    let seconds = records.iter().fold(0.0, |sum, record| sum + record.seconds);
    let processor_seconds = records.iter().fold(0.0, |sum, record| sum + record.processor_seconds);
    format!("{seconds:>8.0} {processor_seconds:>10.0}  {name}")
}

#[cfg(test)]
mod tests {
    use super::{super::table::tests::table, *};

    const GREEN: &str = "passed\t9.0\t8.0\t\tstep tests\npassed\t3.0\t1.0\t\tstep b\n\
                         passed\t2.0\t1.0\t\tp a::first\npassed\t4.0\t1.5\t\tp a::second\npassed\t1.0\t1.0\t\tp c";

    fn run<'a>(table: &'a Table, records: &str) -> Run<'a> {
        Run {
            table,
            records: records.lines().map(|line| Record::parse(line).unwrap()).collect(),
            short_suites: BTreeSet::new(),
            hints: BTreeMap::from([("go".into(), "install Go\n".into())]),
            is_ci: false,
        }
    }

    fn green_suites(run: &Run<'_>) -> Vec<bool> {
        run.table.suites.iter().map(|suite| run.is_whole_and_green(suite)).collect()
    }

    #[test]
    fn green_run_has_the_seconds_of_each_suite_and_step() {
        let table = table();
        let run = run(&table, GREEN);
        let lines = run.lines();
        for line in
            ["       6          2  a", "       1          1  all other tests", "       9          8  tests"]
        {
            assert!(lines.contains(&line.to_owned()), "{lines:#?}");
        }
        assert_eq!(lines.last().unwrap(), "5 passed, 0 failed, 0 skipped");
        assert!(run.has_passed());
        assert_eq!(green_suites(&run), [true, true]);
    }

    #[test]
    fn skipped_test_is_listed_keeps_its_suite_long_and_fails_ci() {
        let table = table();
        let mut run = run(&table, &GREEN.replace("passed\t4.0\t1.5\t", "skipped\t4.0\t1.5\tgo"));
        assert!(run.lines().contains(&"NOT TESTED without go: a (1)\n  To test it: install Go".to_owned()));
        assert!(run.has_passed());
        assert_eq!(green_suites(&run), [false, true]);
        run.is_ci = true;
        assert!(!run.has_passed());
    }

    #[test]
    fn failure_keeps_suites_long() {
        let table = table();
        for (failed, green) in [("3.0", [true, false]), ("9.0", [false, false])] {
            let run = run(&table, &GREEN.replace(&format!("passed\t{failed}"), &format!("failed\t{failed}")));
            assert!(!run.has_passed());
            assert_eq!(green_suites(&run), green);
        }
    }

    #[test]
    fn suite_with_screens_needs_the_browser() {
        let mut table = table();
        table.suites[0].screens.push("a.spec".into());
        for (outcome, is_green) in [("passed", true), ("failed", false)] {
            let run = run(&table, &format!("{GREEN}\n{outcome}\t1.0\t1.0\t\tstep browser"));
            assert_eq!(run.is_whole_and_green(&table.suites[0]), is_green);
        }
    }

    #[test]
    fn short_suite_says_so_and_needs_its_short_form() {
        let table = table();
        for (records, has_passed) in
            [(GREEN.to_owned(), true), (GREEN.replace("a::first", "a::renamed"), false)]
        {
            let mut run = run(&table, &records);
            run.short_suites.insert("a".into());
            assert!(run.lines().iter().any(|line| line.starts_with("RAN SHORT: a,")));
            assert_eq!(run.has_passed(), has_passed);
            assert_eq!(green_suites(&run), [false, true]);
        }
    }
}
