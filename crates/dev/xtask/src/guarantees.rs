//! Checks that each guarantee of `SECURITY.md` names a test, and that the test exists.

use crate::tree::Tree;

const PAGE: &str = "SECURITY.md";

pub(crate) fn check(tree: &Tree) -> Vec<String> {
    let page = tree.files.iter().find(|file| file.path == PAGE).map_or("", |file| &file.text);
    let section = page.split("\n## ").find(|section| section.starts_with("Guarantees\n")).unwrap_or_default();
    let mut faults = Vec::new();
    for guarantee in items_of(section) {
        let tests = tests_of(&guarantee);
        if tests.is_empty() {
            faults.push(format!("{PAGE}: this guarantee names no test: {guarantee}"));
        }
        let missing = tests.into_iter().filter(|test| !exists(tree, test));
        faults.extend(missing.map(|test| format!("{PAGE}: there is no test `{test}`")));
    }
    faults
}

/// Returns each item of the section's lists as one line.
fn items_of(section: &str) -> Vec<String> {
    let mut items: Vec<String> = Vec::new();
    for line in section.lines() {
        if line.starts_with("- ") || line.starts_with(|first: char| first.is_ascii_digit()) {
            items.push(line.to_owned());
        } else if let Some(item) = items.last_mut().filter(|_| line.starts_with(' ')) {
            item.push_str(line);
        }
    }
    items
}

fn tests_of(guarantee: &str) -> Vec<&str> {
    let list = guarantee.split_once(" Test: ").or_else(|| guarantee.split_once(" Tests: "));
    list.into_iter().flat_map(|(_, names)| names.split('`').skip(1).step_by(2)).collect()
}

fn exists(tree: &Tree, test: &str) -> bool {
    let in_rust = format!("fn {test}(");
    let in_browser = format!("test(\"{test}\"");
    tree.files.iter().any(|file| file.text.contains(&in_rust) || file.text.contains(&in_browser))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::File;

    #[test]
    fn guarantee_needs_a_test_that_exists() {
        let page =
            "# Security\n\n## Guarantees\n\n- A.\n  Tests: `holds`, `is_gone`.\n1. B.\n\n## Limits\n\n- C.\n";
        let file = |path: &str, text: &str| File { path: path.to_owned(), text: text.to_owned() };
        let tree = Tree { files: vec![file(PAGE, page), file("a.rs", "fn holds() {}")], ..Tree::default() };
        let expected =
            ["SECURITY.md: there is no test `is_gone`", "SECURITY.md: this guarantee names no test: 1. B."];
        assert_eq!(check(&tree), expected);
    }
}
