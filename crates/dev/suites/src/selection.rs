//! Which Rust tests a suite runs. Must not know files or processes.
//!
//! An ignored test belongs to the suite that its reason names. Any other test belongs to the suite that lists its
//! module in `tests/suites.toml`, or else to the basic suite. A long suite repeats the modules that it lists.

use crate::{
    pattern,
    table::{Kind, Suite, Table},
    test_programs::{Test, TestProgram},
};
use anyhow::Context;

/// The tests of one program, divided by whether a suite runs them.
pub(crate) struct Selection<'a> {
    pub(crate) program: &'a TestProgram,
    pub(crate) chosen: Vec<&'a str>,
    left_out: Vec<&'a str>,
}

pub(crate) fn select<'a>(
    table: &Table,
    suite: &Suite,
    program: &'a TestProgram,
) -> anyhow::Result<Selection<'a>> {
    let mut selection = Selection { program, chosen: Vec::new(), left_out: Vec::new() };
    for test in &program.tests {
        let full_name = format!("{} {}", program.id, test.name);
        let is_chosen = if suite.kind == Kind::Long {
            pattern::any_matches(&suite.tests, &full_name)
        } else {
            suite_of(table, test, &full_name)?.name == suite.name
        };
        let list = if is_chosen { &mut selection.chosen } else { &mut selection.left_out };
        list.push(&test.name);
    }
    Ok(selection)
}

fn suite_of<'a>(table: &'a Table, test: &Test, full_name: &str) -> anyhow::Result<&'a Suite> {
    let mut suites = table.suites.iter().filter(|suite| suite.kind != Kind::Long && suite.has_rust_tests());
    let Some(reason) = &test.ignored_because else {
        let listing = suites.find(|suite| pattern::any_matches(&suite.tests, full_name));
        return listing.map_or_else(|| table.suite("basic"), Ok);
    };
    suites.find(|suite| reason.ends_with(&format!(": {}", suite.command()))).with_context(|| {
        format!(
            "no suite would run the ignored test {full_name}. End its reason with the command of a suite that has \
             Rust tests, as in `needs PostgreSQL: make test SUITE=databases`"
        )
    })
}

/// Returns nextest's filter for the chosen tests.
pub(crate) fn nextest_filter(selections: &[Selection<'_>]) -> String {
    let mut filter = "none()".to_owned();
    for Selection { program, chosen, left_out } in selections.iter().filter(|it| !it.chosen.is_empty()) {
        // Name the shorter list, because the filter has to fit into one argument.
        let tests = if chosen.len() <= left_out.len() {
            format!("& test(/^({})$/)", chosen.join("|"))
        } else {
            format!("- test(/^({})$/)", left_out.join("|"))
        };
        filter += &format!(" | (binary_id(={}) {tests})", program.id);
    }
    filter
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table() -> Table {
        let text = r#"
            compile_seconds = 1
            covered_by_no_suite = []
            suite = [
                { name = "basic", kind = "basic" },
                { name = "full", kind = "long", tests = ["p search::"] },
                { name = "a", tests = ["p a::"] },
                { name = "slow", kind = "always" },
                { name = "lint", steps = ["lint"] },
            ]"#;
        toml::from_str(text).unwrap()
    }

    fn test(name: &str, reason: Option<&str>) -> Test {
        Test { name: name.to_owned(), ignored_because: reason.map(str::to_owned) }
    }

    fn program(tests: Vec<Test>) -> TestProgram {
        TestProgram { id: "p".to_owned(), executable: "p".into(), folder: ".".into(), tests }
    }

    #[test]
    fn test_belongs_to_the_suite_of_its_reason_or_module_and_long_suites_repeat_it() {
        let table = table();
        for (name, reason, expected) in [
            ("other::one", None, vec!["basic"]),
            ("other::one", Some("needs curl: make test"), vec!["basic"]),
            ("a::one", None, vec!["a"]),
            ("a::one", Some("slow: make test SUITE=slow"), vec!["slow"]),
            ("search::one", None, vec!["basic", "full"]),
            ("search::one", Some("slow: make test SUITE=slow"), vec!["full", "slow"]),
        ] {
            let program = program(vec![test(name, reason)]);
            let suites =
                table.suites.iter().filter(|suite| select(&table, suite, &program).unwrap().chosen == [name]);
            assert_eq!(suites.map(|suite| &suite.name).collect::<Vec<_>>(), expected, "{name} {reason:?}");
        }
    }

    #[test]
    fn ignored_test_that_no_suite_would_run_is_an_error() {
        let table = table();
        for reason in
            ["flaky", "x: make test SUITE=slo", "x: make test SUITE=lint", "x: make test SUITE=full"]
        {
            let program = program(vec![test("one", Some(reason))]);
            assert!(select(&table, &table.suites[0], &program).is_err(), "{reason}");
        }
    }

    #[test]
    fn filter_names_the_shorter_list_of_tests() {
        let table = table();
        let program = program(vec![test("a::one", None), test("two", None), test("three", None)]);
        let filter =
            |suite| nextest_filter(&[select(&table, table.suite(suite).unwrap(), &program).unwrap()]);
        assert_eq!(filter("a"), "none() | (binary_id(=p) & test(/^(a::one)$/))");
        assert_eq!(filter("basic"), "none() | (binary_id(=p) - test(/^(a::one)$/))");
        assert_eq!(filter("slow"), "none()");
    }
}
