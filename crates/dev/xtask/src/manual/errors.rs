//! The page of error codes. Refusals of commands are declared with their meanings, so their table is generated. The
//! other codes are literals in the source: their rows are written by hand, and compared with the source here.

use super::read;
use crate::{compat::codes, tree::Tree};
use anyhow::Context;
use charter_commands::REFUSALS;
use std::collections::BTreeSet;

pub(super) const PAGE: &str = "docs/reference/errors.md";
const DECLARATIONS: &str = "crates/commands/src/refusal.rs";
/// The constructors of problems that imply a status, and take the code first.
const CONSTRUCTORS: &[&str] = &["invalid_member(", "overloaded("];

pub(super) fn refusals() -> anyhow::Result<String> {
    let source = read(DECLARATIONS)?;
    let mut refusals = REFUSALS.to_vec();
    refusals.sort_by_key(|code| (code.class().status(), code.as_str()));
    let mut text = "| status | code | meaning |\n|---|---|---|\n".to_owned();
    for code in refusals {
        let name = code.as_str();
        let meaning = comment_above(&source, &format!("{code:?} \"{name}\""));
        let meaning = meaning.with_context(|| format!("`{DECLARATIONS}` does not describe `{name}`"))?;
        text += &format!("| {} | `{name}` | {meaning} |\n", code.class().status());
    }
    Ok(text)
}

/// Returns the doc comment of the line that begins with a text.
fn comment_above(source: &str, declaration: &str) -> Option<String> {
    let mut comment = Vec::new();
    for line in source.lines().map(str::trim) {
        match line.strip_prefix("/// ") {
            Some(text) => comment.push(text),
            None if line.starts_with(declaration) => return (!comment.is_empty()).then(|| comment.join(" ")),
            None => comment.clear(),
        }
    }
    None
}

/// Returns a fault for each code that the page lacks, and for each one that only the page has.
pub(super) fn check(tree: &Tree, page: &str) -> Vec<String> {
    let documented = documented(page);
    let literals: BTreeSet<_> = codes::literals(tree, codes::FOLDERS).collect();
    let mut required = promised(tree);
    required.extend(codes::sources(tree, codes::FOLDERS).flat_map(returned_with_a_status));
    let missing = required.difference(&documented).map(|code| format!("`{PAGE}` lacks `{code}`"));
    let unused = documented.difference(&literals).map(|code| format!("`{PAGE}` has the unused `{code}`"));
    missing.chain(unused).collect()
}

/// Returns the codes in the page's tables. They stand in the last column but one, before their meaning.
fn documented(page: &str) -> BTreeSet<&str> {
    let rows = page.lines().filter_map(|line| line.strip_prefix('|')?.strip_suffix('|'));
    let cells = rows.filter_map(|row| row.rsplit('|').nth(1));
    cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect()
}

/// Returns the codes of earlier builds.
fn promised(tree: &Tree) -> BTreeSet<&str> {
    let is_list = |path: &str| path.starts_with("tests/compat/") && path.ends_with("/codes.txt");
    let lines = tree.files.iter().filter(|file| is_list(&file.path)).flat_map(|file| file.text.lines());
    lines.filter_map(|line| line.split(':').next()).filter(|text| codes::is_code(text)).collect()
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
        return CONSTRUCTORS.iter().any(|name| source.ends_with(name));
    };
    let last = arguments.rsplit(['(', ' ']).next().unwrap_or_default();
    last.contains("StatusCode::") || last.parse::<u16>().is_ok_and(|status| (400..600).contains(&status))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::File;

    #[test]
    fn missing_and_unused_codes_are_reported() {
        let file = |path: &str, text: &str| File { path: path.to_owned(), text: text.to_owned() };
        let source =
            r#"f(StatusCode::GONE, "gone"); f(409, "busy"); overloaded("slow"); f(7, "field"); "old""#;
        let files = vec![
            file("crates/api/http/src/problem.rs", source),
            file("tests/compat/a/codes.txt", "# Codes: all\nold: Conflict\n"),
        ];
        let tree = Tree { files, ..Tree::default() };
        let complete = "| 410 | `gone` | see `field` |\n| `busy`, `slow`, `old` | wait |\n";
        assert_eq!(check(&tree, complete), Vec::<String>::new());
        assert_eq!(
            check(&tree, "| 410 | `invented` | `gone` |\n"),
            [
                "`docs/reference/errors.md` lacks `busy`",
                "`docs/reference/errors.md` lacks `gone`",
                "`docs/reference/errors.md` lacks `old`",
                "`docs/reference/errors.md` lacks `slow`",
                "`docs/reference/errors.md` has the unused `invented`",
            ]
        );
    }
}
