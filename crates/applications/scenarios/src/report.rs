//! The results of scenarios.

use crate::error::ScenarioError;
use std::fmt;

/// An answer that differs from the expected one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// The line of the question in its file, counted from 1, if known.
    pub line: Option<usize>,
    /// The position in the scenario, such as `checks[3]`.
    pub place: String,
    /// The question as text.
    pub question: String,
    /// The answer that the scenario expects.
    pub expected: String,
    /// The actual answer.
    pub got: String,
    /// The decisions behind the answer, one in each line.
    pub explanation: Vec<String>,
}

/// Whether the answers match the expected ones.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// All answers match.
    Passed,
    /// These answers differ.
    Failed(Vec<Difference>),
    /// No question was evaluated, because the scenario breaks a rule of the model.
    Invalid(ScenarioError),
}

/// The result of a scenario.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// The scenario's name.
    pub scenario: String,
    /// The file of the scenario, as the caller named it.
    pub file: String,
    /// The number of evaluated questions.
    pub question_count: usize,
    /// Whether the answers match.
    pub outcome: Outcome,
}

impl Report {
    /// Returns the exit code of a test runner for this scenario: 0 if it passed, 1 if answers differ, 2 if it was
    /// refused.
    pub const fn exit_code(&self) -> u8 {
        match self.outcome {
            Outcome::Passed => 0,
            Outcome::Failed(_) => 1,
            Outcome::Invalid(_) => 2,
        }
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}: {}", self.place, self.question)?;
        writeln!(f, "  expected  {}", self.expected)?;
        write!(f, "  got       {}", self.got)?;
        for line in &self.explanation {
            write!(f, "\n            {line}")?;
        }
        Ok(())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.outcome {
            Outcome::Passed => {
                write!(f, "ok      {}: {} ({} asked)", self.file, self.scenario, self.question_count)
            }
            Outcome::Invalid(refused) => write!(f, "refused {refused}"),
            Outcome::Failed(differences) => {
                let wrong = differences.len();
                let question_count = self.question_count;
                write!(f, "differs {}: {} ({wrong} of {question_count} differ)", self.file, self.scenario)?;
                for difference in differences {
                    let at =
                        difference.line.map(|line| format!("{}:{line}: ", self.file)).unwrap_or_default();
                    write!(f, "\n{at}{difference}")?;
                }
                Ok(())
            }
        }
    }
}
