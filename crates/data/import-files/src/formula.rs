//! Keeps the cells of CSV files from passing for formulas in a spreadsheet.

/// A cell that begins with one of these is a formula in a spreadsheet.
const FORMULAS: [char; 6] = ['=', '+', '-', '@', '\t', '\r'];

/// Marks what could pass for a formula as text. Another user may have named it, and a spreadsheet must not execute it.
/// Where a spreadsheet splits at `;`, each part of a cell becomes a cell.
pub fn escape_formula(cell: String) -> String {
    cell.split_inclusive([';', '\t'])
        .flat_map(|part| [if is_formula(part) { "'" } else { "" }, part])
        .collect()
}

/// Removes the marks that [`escape_formula`] adds.
pub fn unescape_formula(cell: &str) -> String {
    cell.split_inclusive([';', '\t'])
        .map(|part| part.strip_prefix('\'').filter(|rest| is_formula(rest)).unwrap_or(part))
        .collect()
}

fn is_formula(text: &str) -> bool {
    text.trim_start_matches(['\'', '"', ' ']).starts_with(FORMULAS)
}
