//! Parses scenarios from YAML (one or more documents), JSON (one scenario) or JSON Lines (one scenario in each line).

use crate::{error::ScenarioError, file::Scenario, format::Format, locate::Origin};
use charter_input::with_invisible_character;
use std::sync::Arc;

/// The maximum size of a file in bytes.
pub const FILE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// The maximum number of scenarios in a file.
pub const FILE_SCENARIOS_MAX: usize = 10_000;

/// Parses the scenarios of a file. Errors contain `source_name` as the file.
///
/// # Errors
/// Returns [`ScenarioError`] if the input is too large, is not UTF-8, does not have the given format, or is not a valid
/// scenario.
pub fn parse(source_name: &str, bytes: &[u8], format: Format) -> Result<Vec<Scenario>, ScenarioError> {
    let file = |line, reason: String| ScenarioError {
        file: source_name.to_owned(),
        line,
        scenario: None,
        place: None,
        reason,
    };
    if bytes.len() > FILE_BYTES_MAX {
        return Err(file(None, format!("the file is larger than {FILE_BYTES_MAX} bytes")));
    }
    let text = std::str::from_utf8(bytes).map_err(|error| {
        let before = bytes.get(..error.valid_up_to()).unwrap_or_default();
        file(Some(line_count(before)), "the file is not UTF-8".to_owned())
    })?;
    let origin = Origin { file: source_name.to_owned(), format, ..Origin::default() };
    let scenarios = match format {
        _ if text.trim().is_empty() => Ok(Vec::new()),
        Format::Yaml => yaml(text, &origin),
        Format::Json => json(text, 1, &origin).map(|scenario| vec![scenario]),
        Format::JsonLines => json_lines(text, &origin),
    };
    let scenarios = scenarios.map_err(|error| ScenarioError {
        reason: with_invisible_character(&error.reason, text, error.line),
        ..error
    })?;
    if scenarios.is_empty() {
        return Err(file(None, "the file contains no scenario".to_owned()));
    }
    Ok(scenarios)
}

fn line_count(before: &[u8]) -> usize {
    before.iter().filter(|byte| **byte == b'\n').count() + 1
}

fn too_many(origin: &Origin, number: usize, line: Option<usize>) -> Result<(), ScenarioError> {
    if number <= FILE_SCENARIOS_MAX {
        return Ok(());
    }
    let reason = format!("a file can have at most {FILE_SCENARIOS_MAX} scenarios");
    Err(ScenarioError { file: origin.file.clone(), line, scenario: None, place: None, reason })
}

fn yaml(text: &str, origin: &Origin) -> Result<Vec<Scenario>, ScenarioError> {
    let refused = |error: charter_yaml::Error, number: Option<usize>| ScenarioError {
        file: origin.file.clone(),
        line: error.line(),
        scenario: number.map(|number| (number, String::new())),
        place: None,
        reason: error.cause,
    };
    let documents = charter_yaml::documents(text).map_err(|error| refused(error, None))?;
    let mut scenarios = Vec::new();
    for (number, document) in (1..).zip(documents) {
        too_many(origin, number, None)?;
        let mut scenario: Scenario =
            document.to(may_lack_value).map_err(|error| refused(error, Some(number)))?;
        scenario.origin = Arc::new(Origin { tree: Some(Arc::new(document)), number, ..origin.clone() });
        scenarios.push(scenario);
    }
    Ok(scenarios)
}

/// A role without its permissions, or a question without its expected answer, would let a test pass by mistake.
fn may_lack_value(path: &[&str]) -> bool {
    !matches!(
        path,
        ["roles", _, "permissions"] | [_, "expect"] | [_, "expect", "missing"] | ["holds", "content"]
    )
}

fn json(text: &str, number: usize, origin: &Origin) -> Result<Scenario, ScenarioError> {
    let mut scenario: Scenario = serde_json::from_str(text).map_err(|error| ScenarioError {
        file: origin.file.clone(),
        line: Some(origin.first_line + error.line().saturating_sub(1)),
        scenario: (origin.format == Format::JsonLines).then_some((number, String::new())),
        place: None,
        reason: without_position(&error.to_string()),
    })?;
    let text = Arc::from(if origin.format == Format::Json { text } else { "" });
    scenario.origin = Arc::new(Origin { text, number, ..origin.clone() });
    Ok(scenario)
}

fn json_lines(text: &str, origin: &Origin) -> Result<Vec<Scenario>, ScenarioError> {
    let mut scenarios = Vec::new();
    for (index, line) in text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()) {
        let number = scenarios.len() + 1;
        too_many(origin, number, Some(index + 1))?;
        let origin = Origin { first_line: index + 1, ..origin.clone() };
        scenarios.push(json(line, number, &origin)?);
    }
    Ok(scenarios)
}

/// Removes the position from a parser message, because the error already contains it.
fn without_position(message: &str) -> String {
    message.rsplit_once(" at line ").map_or(message, |(what, _)| what).to_owned()
}
