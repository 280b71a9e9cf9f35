//! Keeps a key that a spreadsheet has rewritten from being imported silently.

use crate::{app::App, cmd::shared::values::counted};
use charter_import_files::RawLine;
use charter_input::RewrittenKey;

/// The columns of objects and grants that have keys.
const KEY_COLUMNS: [&str; 6] = ["external_id", "parent", "owner", "subject", "role", "scope"];
/// The most keys that get a warning of their own.
const WARNINGS_MAX: usize = 5;

/// Makes each line invalid that certainly has a rewritten key, and returns the warnings about doubtful keys.
pub(super) fn examine(lines: &mut [RawLine]) -> Vec<String> {
    let mut warnings = Vec::new();
    for (number, line) in lines {
        for column in KEY_COLUMNS {
            let cell = line.as_ref().ok().and_then(|members| members.get(column)?.as_str());
            // A formula such as `="task:" & A2` puts the type before the rewritten key.
            let key = cell.and_then(|cell| RewrittenKey::of(cell).or_else(|| after_type(cell)));
            match key {
                Some(key) if key.is_certain => *line = Err(format!("{column}: {key}")),
                Some(key) => warnings.push(format!("line {number}, {column}: {key}")),
                None => {}
            }
        }
    }
    warnings
}

/// Such a key must exist already, so it may be meant.
fn after_type(cell: &str) -> Option<RewrittenKey> {
    let mut key = RewrittenKey::of(cell.split_once(':')?.1).filter(|key| key.is_certain)?;
    key.is_certain = false;
    Some(key)
}

pub(super) fn warn(app: &App, warnings: &[String]) {
    warnings.iter().take(WARNINGS_MAX).for_each(|warning| app.out.warn(warning));
    if warnings.len() > WARNINGS_MAX {
        let others = counted(warnings.len() - WARNINGS_MAX, "more key");
        app.out.warn(&format!("A spreadsheet may have rewritten {others}."));
    }
}
