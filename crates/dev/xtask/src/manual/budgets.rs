//! How many words the manual may have. Words are counted as `wc -w` counts them.

use crate::tree::Tree;

const GUIDES: &str = "the guides";
const WRITTEN_REFERENCE: &str = "the written reference";
const WORDS_MAX: [(&str, usize); 6] = [
    (GUIDES, 56_000),
    (WRITTEN_REFERENCE, 32_000),
    ("README.md", 700),
    ("SECURITY.md", 1_500),
    ("ARCHITECTURE.md", 2_500),
    ("CONTRIBUTING.md", 1_500),
];
/// These pages of the reference grow with the code, and have no budget.
const GENERATED: [&str; 8] =
    ["commands", "configuration", "errors", "events", "limits", "metrics", "permissions", "routes"];

/// Returns a fault for each budget that is exceeded.
pub(super) fn check(tree: &Tree) -> Vec<String> {
    let mut faults = Vec::new();
    for (budget, words_max) in WORDS_MAX {
        let files = tree.files.iter().filter(|file| budget_of(&file.path) == Some(budget));
        let words: usize = files.map(|file| file.text.split_whitespace().count()).sum();
        if words > words_max {
            faults.push(format!("{budget}: {words} words, at most {words_max}"));
        }
    }
    faults
}

fn budget_of(path: &str) -> Option<&str> {
    match path.strip_suffix(".md")?.strip_prefix("docs/reference/") {
        Some(name) if GENERATED.contains(&name) => None,
        Some(_) => Some(WRITTEN_REFERENCE),
        None if path.starts_with("docs/") => Some(GUIDES),
        None => Some(path),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::File;

    #[test]
    fn guides_share_a_budget_and_generated_pages_have_none() {
        let file = |path: &str, words: usize| File { path: path.to_owned(), text: "a ".repeat(words) };
        let files = vec![
            file("README.md", 700),
            file("docs/a.md", 56_000),
            file("docs/audit/b.md", 1),
            file("docs/reference/errors.md", 40_000),
        ];
        assert_eq!(check(&Tree { files, ..Tree::default() }), ["the guides: 56001 words, at most 56000"]);
    }
}
