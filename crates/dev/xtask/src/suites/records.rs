//! Reads the lines that `tests/tools/record.sh` writes.

use anyhow::{Context, bail};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    Passed,
    Failed,
    Skipped { missing_tool: String },
}

/// How one test or step went.
#[derive(Debug, Clone)]
pub(super) struct Record {
    pub(super) name: String,
    pub(super) outcome: Outcome,
    pub(super) seconds: f64,
    pub(super) processor_seconds: f64,
}

impl Record {
    pub(super) fn parse(line: &str) -> anyhow::Result<Self> {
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
        })
    }

    /// The name of the step, if this is not a test.
    pub(super) fn step(&self) -> Option<&str> {
        self.name.strip_prefix("step ")
    }
}
