//! Finds the crates that a change of `Cargo.lock` affects. Must not know files or processes.

use anyhow::Context;
use serde::Deserialize;
use std::collections::BTreeSet;

#[derive(Deserialize)]
struct LockFile {
    package: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    version: String,
    /// The crates of the workspace have no source.
    source: Option<String>,
    /// Each is a name, followed by a version if the file has several.
    #[serde(default)]
    dependencies: Vec<String>,
}

impl Package {
    fn depends_on(&self, other: &Self) -> bool {
        self.dependencies.iter().any(|dependency| {
            let mut words = dependency.split(' ');
            words.next() == Some(&other.name) && words.next().is_none_or(|version| version == other.version)
        })
    }
}

/// Returns the crates of the workspace that depend on a new or updated package, directly or through other packages.
/// A crate that only depends on such a crate is left out, as it is when that crate's own files change.
pub(super) fn crates_with_changed_packages(before: &str, now: &str) -> anyhow::Result<BTreeSet<String>> {
    let before: LockFile = toml::from_str(before).context("read the earlier Cargo.lock")?;
    let now: LockFile = toml::from_str(now).context("read Cargo.lock")?;
    let is_new = |package: &&Package| {
        let is_same = |earlier: &Package| earlier.name == package.name && earlier.version == package.version;
        package.source.is_some() && !before.package.iter().any(is_same)
    };
    let (mut affected, mut others): (Vec<_>, Vec<_>) = now.package.iter().partition(is_new);
    let mut crates = BTreeSet::new();
    while let Some(package) = affected.pop() {
        if package.source.is_some() {
            affected.extend(others.extract_if(.., |other| other.depends_on(package)));
        } else {
            crates.insert(package.name.clone());
        }
    }
    Ok(crates)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::ci) const LOCK: &str = r#"
        package = [
            { name = "tests", version = "0.4.0", dependencies = ["node", "server"] },
            { name = "node", version = "0.4.0", dependencies = ["engine"] },
            { name = "server", version = "0.4.0", dependencies = ["parser 2.0.0"] },
            { name = "engine", version = "1.0.0", source = "registry", dependencies = ["parser 3.0.0"] },
            { name = "parser", version = "2.0.0", source = "registry" },
            { name = "parser", version = "3.0.0", source = "registry" },
        ]"#;

    #[test]
    fn updated_package_affects_the_crates_that_are_built_from_that_version() {
        for (version, expected) in
            [("1.0.0", vec!["node"]), ("2.0.0", vec!["server"]), ("3.0.0", vec!["node"]), ("0.4.0", vec![])]
        {
            let crates = crates_with_changed_packages(LOCK, &LOCK.replace(version, "9.0.0")).unwrap();
            assert_eq!(Vec::from_iter(crates), expected, "{version}");
        }
    }
}
