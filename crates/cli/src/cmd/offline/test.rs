//! `charter application test`: checks scenario files against the policy engine, in memory and without a server. The
//! exit code is 0 if all hold, 1 if any differs, and 2 if a file is refused.

use crate::{
    app::App,
    cmd::{
        manage::catalog,
        shared::{
            documents::{read_document, read_text},
            values::counted,
        },
    },
    exit::{Exit, Failure, Outcome},
    output::Format as Output,
};
use charter_api_types::CatalogDocument;
use charter_scenarios::{
    FILE_BYTES_MAX, Format, Outcome as ScenarioOutcome, Report, Scenario, parse, run as run_scenario,
};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Scenario files: .yaml, .yml, .json, or .jsonl with one scenario on each line
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Catalog file whose permissions and roles every scenario has, besides those that it lists. Can be repeated
    #[arg(long, value_name = "FILE")]
    catalog: Vec<PathBuf>,
    /// Also list the scenarios that pass
    #[arg(short, long)]
    verbose: bool,
}

#[derive(Debug, Default)]
struct Count {
    scenarios: usize,
    expectations: usize,
    differ: usize,
    refused: usize,
}

pub(crate) fn run(app: &App, args: Args) -> Outcome {
    let is_table = app.out.format() == Output::Table;
    let catalogs = read_catalogs(&args.catalog)?;
    let mut count = Count::default();
    let mut rows = Vec::new();
    for file in &args.files {
        match read(file, &catalogs) {
            Ok(scenarios) => {
                let bar = app.out.progress(&file.display().to_string(), Some(scenarios.len() as u64));
                for (at, scenario) in scenarios.iter().enumerate() {
                    let report = require_expectations(run_scenario(scenario), at + 1);
                    count.add(&report);
                    bar.set_position(at as u64);
                    if is_table && (args.verbose || report.exit_code() != 0) {
                        app.out.line(&report.to_string())?;
                    }
                    if !is_table {
                        rows.push(row(&report));
                    }
                }
                bar.finish();
            }
            Err(refused) => {
                count.refused += 1;
                if is_table {
                    app.out.line(&format!("invalid {refused}"))?;
                } else {
                    rows.push(
                        json!({"file": file.display().to_string(), "outcome": "refused", "reason": refused}),
                    );
                }
            }
        }
    }
    if !is_table {
        app.out.value(&Value::from(rows), || count.summary())?;
    }
    app.out.note(&count.summary());
    Ok(count.exit())
}

/// A scenario whose checks were lost, as in a merge, must not pass.
fn require_expectations(report: Report, number: usize) -> Report {
    if report.question_count > 0 || !matches!(report.outcome, ScenarioOutcome::Passed) {
        return report;
    }
    let refused = charter_scenarios::ScenarioError {
        file: report.file.clone(),
        line: None,
        scenario: Some((number, report.scenario.clone())),
        place: None,
        reason: "it expects nothing: add `checks`, `who_can`, `allowed_objects`, `effective` or `holds`"
            .to_owned(),
    };
    Report { outcome: ScenarioOutcome::Invalid(refused), ..report }
}

fn read_catalogs(files: &[PathBuf]) -> Outcome<Vec<CatalogDocument>> {
    files.iter().map(|file| catalog::parse(file, &read_document(file)?)).collect()
}

fn read(file: &Path, catalogs: &[CatalogDocument]) -> Result<Vec<Scenario>, String> {
    let name = file.display().to_string();
    let format = Format::of_name(&name)
        .ok_or_else(|| format!("{name}: the name must end in .yaml, .yml, .json or .jsonl"))?;
    let text = read_text(file, FILE_BYTES_MAX as u64).map_err(|failure: Failure| failure.message)?;
    let mut scenarios = parse(&name, text.as_bytes(), format).map_err(|refused| refused.to_string())?;
    for scenario in &mut scenarios {
        for container in catalogs.iter().flat_map(|catalog| &catalog.object_types).filter(|it| it.container) {
            scenario.add_container_type(container.name.clone());
        }
        for permission in catalogs.iter().flat_map(|catalog| &catalog.permissions) {
            scenario.add_permission(permission.key.clone(), &permission.object_types);
        }
        for catalog in catalogs {
            add_roles(scenario, catalog).map_err(|reason| format!("{name}: {reason}"))?;
        }
    }
    Ok(scenarios)
}

/// A scenario with its own version of a role would pass, whatever the application ships.
fn add_roles(scenario: &mut Scenario, catalog: &CatalogDocument) -> Result<(), String> {
    let Some(namespace) = &catalog.namespace else { return Ok(()) };
    for role in &catalog.roles {
        if let Err(name) = scenario.add_role(namespace, &role.slug, &role.permissions) {
            return Err(format!(
                "in the scenario `{}`, the role `{name}` differs from that of the catalog `{namespace}`: remove the \
                 role from the scenario, or give it another name",
                scenario.name()
            ));
        }
    }
    Ok(())
}

impl Count {
    fn add(&mut self, report: &Report) {
        self.scenarios += 1;
        self.expectations += report.question_count;
        match report.outcome {
            ScenarioOutcome::Passed => {}
            ScenarioOutcome::Failed(_) => self.differ += 1,
            ScenarioOutcome::Invalid(_) => self.refused += 1,
        }
    }

    fn summary(&self) -> String {
        let Self { scenarios, expectations, differ, refused } = self;
        let verdict = match (differ, refused) {
            (0, 0) => "all passed".to_owned(),
            (differ, 0) => format!("{differ} failed"),
            (0, refused) => format!("{refused} invalid"),
            (differ, refused) => format!("{differ} failed, {refused} invalid"),
        };
        format!("{}, {}: {verdict}.", counted(*scenarios, "scenario"), counted(*expectations, "expectation"))
    }

    const fn exit(&self) -> Exit {
        match (self.differ, self.refused) {
            (0, 0) => Exit::Done,
            (_, 0) => Exit::Error,
            _ => Exit::Usage,
        }
    }
}

fn row(report: &Report) -> Value {
    let (outcome, details) = match &report.outcome {
        ScenarioOutcome::Passed => ("held", Value::Null),
        ScenarioOutcome::Invalid(refused) => ("refused", json!(refused.to_string())),
        ScenarioOutcome::Failed(differences) => {
            let shown = differences.iter().map(|d| {
                json!({
                    "line": d.line, "place": d.place, "question": d.question,
                    "expected": d.expected, "got": d.got, "explanation": d.explanation,
                })
            });
            ("differs", shown.collect())
        }
    };
    json!({
        "file": report.file, "scenario": report.scenario, "asked": report.question_count,
        "outcome": outcome, "details": details,
    })
}
