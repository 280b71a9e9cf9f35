//! The page of error codes. Its tables of responses are generated from the declared codes. The rows of warnings, of the
//! reasons against an undo and of the libraries are written by hand, and compared with the source here.

use super::codes;
use crate::tree::Tree;
use charter_commands::REFUSALS;
use charter_http::ErrorCode;
use charter_server::FEATURES;
use std::collections::BTreeSet;

pub(super) const PAGE: &str = "docs/reference/errors.md";

pub(super) fn refusals() -> String {
    markdown_table(REFUSALS.iter().map(|code| code.error_code()).collect())
}

/// Returns a section for each heading of the other declared codes.
pub(super) fn other_responses() -> String {
    let tables = charter_http::code_tables(FEATURES);
    let mut written = BTreeSet::new();
    let mut sections = Vec::new();
    for heading in tables.iter().map(|table| table.heading).filter(|heading| written.insert(*heading)) {
        let under_heading = tables.iter().filter(|table| table.heading == heading);
        let codes = under_heading.flat_map(|table| table.codes).copied().collect();
        sections.push(format!("### {heading}\n\n{}", markdown_table(codes)));
    }
    sections.join("\n")
}

fn markdown_table(mut codes: Vec<ErrorCode>) -> String {
    codes.sort_by_key(|code| (code.status(), code.name()));
    let mut text = "| status | code | meaning |\n|---|---|---|\n".to_owned();
    for code in codes {
        text += &format!("| {} | `{}` | {} |\n", code.status(), code.name(), code.meaning());
    }
    text
}

/// Returns the declared codes that some source names, apart from the row that declares them.
fn declared_and_used(tree: &Tree) -> BTreeSet<&'static str> {
    let lines = codes::sources(tree, &["crates/"]).flat_map(str::lines);
    let is_row = |line: &&str| line.ends_with("\";");
    let is_separator = |c: char| !c.is_ascii_uppercase() && c != '_';
    let words = lines.filter(|line| !is_row(line)).flat_map(|line| line.split(is_separator));
    let constants: BTreeSet<&str> = words.filter(|word| word.len() > 1).collect();
    let names = codes::declared().map(ErrorCode::name);
    names.filter(|name| constants.contains(name.to_ascii_uppercase().as_str())).collect()
}

/// Returns a fault for each code that the page lacks, and for each code that no source uses.
pub(super) fn check(tree: &Tree, page: &str) -> Vec<String> {
    let documented = documented(page);
    let mut used: BTreeSet<_> = codes::literals(tree, codes::FOLDERS).collect();
    used.extend(declared_and_used(tree));
    used.extend(REFUSALS.iter().map(|code| code.as_str()));
    let required: BTreeSet<_> =
        codes::sources(tree, codes::FOLDERS).flat_map(returned_with_a_status).collect();
    let missing = required.difference(&documented).map(|code| format!("`{PAGE}` lacks `{code}`"));
    let unused = documented.difference(&used).map(|code| format!("`{PAGE}` has the unused `{code}`"));
    missing.chain(unused).collect()
}

/// Returns the codes in the page's tables. They stand in the last column but one, before their meaning.
fn documented(page: &str) -> BTreeSet<&str> {
    let rows = page.lines().filter_map(|line| line.strip_prefix('|')?.strip_suffix('|'));
    let cells = rows.filter_map(|row| row.rsplit('|').nth(1));
    cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect()
}

/// Returns the literals that follow an HTTP status. A code that gets its status elsewhere is not found.
fn returned_with_a_status(source: &str) -> Vec<&str> {
    let parts = source.split('"');
    let literals = parts.clone().zip(parts.skip(1));
    let found =
        literals.filter(|(before, text)| codes::is_code(text) && ends_with_a_status(before.trim_end()));
    found.map(|(_, code)| code).collect()
}

fn ends_with_a_status(source: &str) -> bool {
    let Some(arguments) = source.strip_suffix(',') else {
        return false;
    };
    let last = arguments.rsplit(['(', ' ']).next().unwrap_or_default();
    last.contains("StatusCode::") || last.parse::<u16>().is_ok_and(|status| (400..600).contains(&status))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::File;

    #[test]
    fn code_that_is_only_declared_is_unused() {
        let faults = |text: &str| {
            let file = File { path: "crates/api/http/src/a.rs".to_owned(), text: text.to_owned() };
            check(&Tree { files: vec![file], ..Tree::default() }, "| 400 | `malformed` | bad |\n")
        };
        assert_eq!(faults("f(codes::MALFORMED)"), Vec::<String>::new());
        assert_eq!(faults("MALFORMED 400 \"malformed\";"), [format!("`{PAGE}` has the unused `malformed`")]);
    }

    #[test]
    fn missing_and_unused_codes_are_reported() {
        let file = |path: &str, text: &str| File { path: path.to_owned(), text: text.to_owned() };
        let source = r#"f(StatusCode::GONE, "gone"); f(409, "busy"); f(503, "slow"); f(7, "field"); "old""#;
        let files = vec![file("crates/extensions/agent/src/connection.rs", source)];
        let tree = Tree { files, ..Tree::default() };
        let complete = "| 410 | `gone` | see `field` |\n| `busy`, `slow`, `old` | wait |\n";
        assert_eq!(check(&tree, complete), Vec::<String>::new());
        assert_eq!(
            check(&tree, "| 410 | `invented` | `gone` |\n"),
            [
                "`docs/reference/errors.md` lacks `busy`",
                "`docs/reference/errors.md` lacks `gone`",
                "`docs/reference/errors.md` lacks `slow`",
                "`docs/reference/errors.md` has the unused `invented`",
            ]
        );
    }
}
