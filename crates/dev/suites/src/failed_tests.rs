//! Finds the names of failed tests in the output of a failed step, so that the last lines of a run can repeat them.
//! Must not decide whether anything has failed: the step's exit code says that.

/// How a test runner begins the line that names a failed test.
const BEGINNINGS: [&str; 9] = [
    "FAILED ",    // pytest, and the shared cases of the SDKs
    "ERROR ",     // pytest, for a failed fixture
    "--- FAIL: ", // Go
    "✖ ",         // Node.js
    "✘ ",         // Playwright
    "---- ",      // Rust's examples in comments
    "FAIL [",     // nextest
    "TIMEOUT [",  // nextest, for a test that it had to end
    "SIGKILL [",  // nextest, for a test that the system has ended
];
/// The most lines that are repeated for one step.
const LINES_MAX: usize = 12;

/// Returns the lines that name failed tests. For a linter or a script, which have no such lines, returns the end of the
/// output.
pub(crate) fn excerpt(output: &str) -> Vec<String> {
    let lines: Vec<_> = output.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let mut named: Vec<_> =
        lines.iter().filter(|line| names_failed_test(line)).map(ToString::to_string).collect();
    named.sort();
    named.dedup();
    if named.is_empty() {
        let end = lines.iter().skip(lines.len().saturating_sub(LINES_MAX));
        return ["The step's output ends with:"].iter().chain(end).map(ToString::to_string).collect();
    }
    if named.len() > LINES_MAX {
        named.insert(0, format!("These are only {LINES_MAX} of {} failures:", named.len()));
        named.truncate(1 + LINES_MAX);
    }
    named
}

fn names_failed_test(line: &str) -> bool {
    line != "✖ failing tests:" && BEGINNINGS.iter().any(|beginning| line.starts_with(beginning))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_test_of_each_runner_is_named_once() {
        for line in [
            "FAILED tests/test_lists.py::test_filter - assert 1 == 2",
            "ERROR tests/test_lists.py::test_filter",
            "  FAILED a lost response is repeated",
            "    --- FAIL: TestFilter/sqlite (0.00s)",
            "✖ filter selects the rows (1.2ms)",
            "  ✘  3 [mouse] › tests/screens/sharing.spec.ts:9:1 › owner shares (1.0s)",
            "---- src/lib.rs - Follower (line 8) stdout ----",
            "     TIMEOUT [ 600.002s] (1/1) charter-tests::system race::one",
        ] {
            let output =
                format!("✔ another test\n{line}\ndetails\n✖ failing tests:\n{line}\nmake: *** Error 1\n");
            assert_eq!(excerpt(&output), [line.trim()]);
        }
    }

    #[test]
    fn long_list_says_that_it_was_cut_and_other_output_keeps_its_end() {
        let numbered = |word: &str| (10..30).map(|number| format!("{word} {number}\n")).collect::<String>();
        let cut = excerpt(&numbered("FAILED"));
        assert_eq!(cut[..2], ["These are only 12 of 20 failures:", "FAILED 10"]);
        assert_eq!(cut.len(), 13);
        let end = excerpt(&numbered("line"));
        assert_eq!(end[..2], ["The step's output ends with:", "line 18"]);
        assert_eq!(end[12..], ["line 29"]);
    }
}
