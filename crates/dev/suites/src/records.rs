//! The records of a run: a line for each test and each step, as `tests/tools/record.sh` writes them.

use crate::{checkout, failed_tests};
use anyhow::{Context, bail};
use std::{
    fs,
    io::{ErrorKind, Write},
    path::{Path, PathBuf},
};

/// The step that compiles the programs and the tests.
pub(crate) const BUILD_STEP: &str = "build";
/// The step that runs the Rust tests. It also fails for a test that was killed before it had a record.
pub(crate) const TESTS_STEP: &str = "tests";

/// Returns the file with the records of a suite's latest run.
pub(crate) fn file_of(suite: &str) -> PathBuf {
    checkout::root().join("target/test-run").join(suite).join("records")
}

pub(crate) fn read(suite: &str) -> anyhow::Result<Vec<Record>> {
    read_file(&file_of(suite)).with_context(|| format!("read the records of {suite}"))
}

fn read_file(file: &Path) -> anyhow::Result<Vec<Record>> {
    let text = fs::read_to_string(file)?;
    let mut records = text.lines().map(Record::parse).collect::<anyhow::Result<Vec<_>>>()?;
    for record in records.iter_mut().filter(|record| record.outcome == Outcome::Failed) {
        let Some(step) = record.step() else { continue };
        match fs::read(file.with_extension(format!("{step}.log"))) {
            // A step that printed to a terminal has no log.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            output => record.excerpt = failed_tests::excerpt(&String::from_utf8_lossy(&output?)),
        }
    }
    Ok(records)
}

/// Removes what an earlier run of the suite has recorded.
pub(crate) fn clear(suite: &str) -> anyhow::Result<()> {
    let file = file_of(suite);
    let folder = file.parent().context("the records have a folder")?;
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder)?;
    fs::write(file, "").with_context(|| format!("clear the records of {suite}"))
}

/// Records a step that `record.sh` did not run. Its processor time is not known, and counts as none.
pub(crate) fn add_step(suite: &str, step: &str, outcome: &Outcome, seconds: f64) -> anyhow::Result<()> {
    let (word, tool) = match outcome {
        Outcome::Passed => ("passed", ""),
        Outcome::Failed => ("failed", ""),
        Outcome::Skipped { missing_tool } => ("skipped", missing_tool.as_str()),
    };
    let mut file = fs::File::options().append(true).open(file_of(suite))?;
    Ok(file.write_all(format!("{word}\t{seconds:.3}\t0\t{tool}\tstep {step}\n").as_bytes())?)
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Outcome {
    Passed,
    Failed,
    Skipped { missing_tool: String },
}

/// How one test or step went.
#[derive(Debug, Clone)]
pub(crate) struct Record {
    pub(crate) name: String,
    pub(crate) outcome: Outcome,
    pub(crate) seconds: f64,
    pub(crate) processor_seconds: f64,
    /// For a failed step, the lines of its output that say what has failed.
    pub(crate) excerpt: Vec<String>,
}

impl Record {
    pub(crate) fn parse(line: &str) -> anyhow::Result<Self> {
        let fields: Vec<_> = line.split('\t').collect();
        let [outcome, seconds, processor_seconds, tool, name] = fields[..] else {
            bail!("`{line}` is not a record");
        };
        let outcome = match outcome {
            "passed" => Outcome::Passed,
            "failed" => Outcome::Failed,
            "skipped" => Outcome::Skipped { missing_tool: tool.to_owned() },
            _ => bail!("`{line}` has no known outcome"),
        };
        let number = |text: &str| text.parse::<f64>().with_context(|| format!("read `{line}`"));
        Ok(Self {
            name: name.to_owned(),
            outcome,
            seconds: number(seconds)?,
            processor_seconds: number(processor_seconds)?,
            excerpt: Vec::new(),
        })
    }

    /// The name of the step, if this is not a test.
    pub(crate) fn step(&self) -> Option<&str> {
        self.name.strip_prefix("step ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    #[test]
    fn recorded_command_keeps_its_status_unless_it_lacked_a_tool() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("records");
        let lacks_go = r#"echo go >"$CHARTER_TEST_LACKS"; exit 101"#;
        let skipped = Outcome::Skipped { missing_tool: "go".into() };
        for (script, code, outcome) in [
            ("true", 0, Outcome::Passed),
            ("exit 3", 3, Outcome::Failed),
            ("kill -KILL $$", 137, Outcome::Failed),
            (lacks_go, 0, skipped),
        ] {
            let mut command = Command::new(checkout::root().join("tests/tools/record.sh"));
            command.args(["--step", "one", "sh", "-c", script]).env("CHARTER_TEST_RECORDS", &file);
            let status = command.status().unwrap();
            let record = Record::parse(fs::read_to_string(&file).unwrap().trim_end()).unwrap();
            fs::remove_file(&file).unwrap();
            assert_eq!((status.code(), record.step(), &record.outcome), (Some(code), Some("one"), &outcome));
        }
    }

    #[test]
    fn record_of_a_failed_step_names_the_failed_test() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("records");
        let mut command = Command::new(checkout::root().join("tests/tools/record.sh"));
        command.args(["--step", "one", "sh", "-c", "echo ok; echo '--- FAIL: TestOne' >&2; exit 3"]);
        let output = command.env("CHARTER_TEST_RECORDS", &file).output().unwrap();
        assert_eq!(output.status.code(), Some(3));
        assert_eq!(output.stdout, b"ok\n--- FAIL: TestOne\n");
        assert_eq!(read_file(&file).unwrap()[0].excerpt, ["--- FAIL: TestOne"]);
    }
}
