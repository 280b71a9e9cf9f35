//! Finds tests and examples that would never run. A target without any has `test = false` or `doctest = false`, so that
//! it is not compiled for nothing.

use crate::{
    metadata,
    tree::{File, Tree, root},
};
use serde::Deserialize;
use std::path::{Path, PathBuf};

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
    src_path: PathBuf,
    test: bool,
    doctest: bool,
}

/// Returns a fault for each file whose target does not run its tests or examples.
pub(crate) fn check(tree: &Tree) -> anyhow::Result<Vec<String>> {
    let printed = metadata::cargo(&["metadata", "--format-version=1", "--no-deps"])?;
    let Metadata { packages } = serde_json::from_slice(&printed)?;
    let targets = packages.into_iter().flat_map(|package| package.targets);
    let targets: Vec<_> = targets.filter(|target| target.kind != ["custom-build"]).collect();
    let sources = tree.files.iter().filter(|file| file.path.ends_with(".rs"));
    Ok(sources.filter_map(|file| check_file(file, target_of(&root().join(&file.path), &targets)?)).collect())
}

/// Returns the target that begins with this file, or else the one that begins nearest above it; a library comes first.
fn target_of<'a>(path: &Path, targets: &'a [Target]) -> Option<&'a Target> {
    let is_above = |target: &&Target| target.src_path.parent().is_some_and(|folder| path.starts_with(folder));
    let nearness = |target: &&Target| {
        (target.src_path == path, target.src_path.components().count(), target.kind == ["lib"])
    };
    targets.iter().filter(is_above).max_by_key(nearness)
}

fn check_file(file: &File, target: &Target) -> Option<String> {
    let has_line = |beginnings: &[&str]| {
        file.text.lines().any(|line| beginnings.iter().any(|beginning| line.trim().starts_with(beginning)))
    };
    let setting = if !target.test && has_line(&["#[test", "#[tokio::test", "#[cfg(test)]"]) {
        "test"
    } else if target.kind == ["lib"] && !target.doctest && has_line(&["/// ```", "//! ```"]) {
        "doctest"
    } else {
        return None;
    };
    Some(format!("{}: `{setting} = false` of {} keeps a part of it from running", file.path, target.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_test_and_example_of_the_checkout_runs() {
        assert_eq!(check(&Tree::read().unwrap()).unwrap(), Vec::<String>::new());
    }

    #[test]
    fn test_or_example_in_a_target_that_runs_none_is_reported() {
        for (path, text, faults) in [
            ("crates/api/api-types/src/new.rs", "#[test]\nfn one() {}", 1),
            ("crates/api/api-types/src/new.rs", "/// ```\n/// ```", 1),
            ("crates/extensions/actors/src/bin/actors.rs", "#[tokio::test]", 1),
            ("crates/extensions/actors/src/new.rs", "#[tokio::test]", 0),
            ("crates/extensions/acl/tests/acl/new.rs", "#[test]", 0),
        ] {
            let tree = Tree { files: vec![File { path: path.into(), text: text.into() }], ..Tree::default() };
            assert_eq!(check(&tree).unwrap().len(), faults, "{path}: {text}");
        }
    }
}
