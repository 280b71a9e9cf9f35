//! The names in the tables of the manual's reference: settings, variables, metrics, error codes, permissions and the
//! columns for SQL. Other tests keep those tables equal to the code.

use super::surface::{Break, Surface};
use crate::tree::Tree;
use charter_test_services::UpgradeStep;

/// The headings of the columns that have names.
const NAMES: [&str; 7] = ["key", "setting", "flag or variable", "metric", "code", "permission", "column"];
/// The headings of the columns that say something about a name on which programs rely.
const TRAITS: [&str; 5] = ["flag and variable", "default", "labels", "status", "type"];

pub(super) fn surface(tree: &Tree) -> anyhow::Result<Surface> {
    let mut surface = Surface::default();
    let pages = tree.files.iter().filter(|file| file.path.starts_with("docs/reference/"));
    pages.for_each(|page| add_page(&mut surface, &page.text));
    Ok(surface)
}

fn add_page(surface: &mut Surface, page: &str) {
    let mut section = "";
    let mut headings: Option<Vec<&str>> = None;
    for line in page.lines() {
        if line.starts_with('#') {
            section = line.trim_matches(['#', ' ', '`']);
        }
        let Some(row) = line.strip_prefix("| ") else {
            headings = headings.filter(|_| line.starts_with('|'));
            continue;
        };
        let cells: Vec<&str> = row.trim_end_matches(['|', ' ']).split(" | ").collect();
        match &headings {
            Some(headings) => add_row(surface, section, headings, &cells),
            None => headings = Some(cells),
        }
    }
}

fn add_row(surface: &mut Surface, section: &str, headings: &[&str], cells: &[&str]) {
    let columns = || headings.iter().copied().zip(cells.iter().copied());
    let Some((kind, names)) = columns().find(|(heading, _)| NAMES.contains(heading)) else { return };
    for name in code_in(names) {
        // A metric may be shown with its labels, and the section of a column is named after its table.
        let name = name.split('{').next().unwrap_or(name);
        let entry =
            if kind == "column" { format!("{kind} {section}.{name}") } else { format!("{kind} {name}") };
        surface.offer(&entry);
        for (heading, cell) in columns().filter(|(heading, _)| TRAITS.contains(heading)) {
            let values = if cell.contains('`') { code_in(cell).collect() } else { vec![cell] };
            values.iter().for_each(|value| surface.offer_with(&entry, &format!("{heading} {value}")));
        }
    }
}

fn code_in(cell: &str) -> impl Iterator<Item = &str> {
    cell.split('`').skip(1).step_by(2)
}

/// Whether a step has the name, such as `backup_every` or `users.status`.
pub(super) fn is_named(broken: &Break, step: &UpgradeStep) -> bool {
    let mut names = NAMES.iter().filter_map(|kind| broken.entry.strip_prefix(kind)?.strip_prefix(' '));
    names.any(|name| step.changes(name))
}
