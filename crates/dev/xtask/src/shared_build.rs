//! Checks that the tests reuse what `make run` has compiled. One new development dependency, or one line in a profile,
//! can make most crates compile a second time, and nothing else would fail.

use crate::{metadata, tree::root};
use std::collections::BTreeSet;

/// The tests compile these packages again on purpose, and so all that depends on them. The commands get guards that a
/// test can take out, and clap gets its assertions.
const COMPILED_AGAIN: [&str; 2] = ["charter-commands", "clap_builder"];

/// How `make run` and `cargo run` select packages.
const RUN: &[&str] = &["--edges=normal,build"];
/// How `cargo test` selects packages.
const ALL_TESTS: &[&str] = &["--edges=normal,build,dev"];
/// How `make test` selects packages.
const BASIC_TESTS: &[&str] = &[
    "--edges=normal,build,dev",
    "--workspace",
    "--exclude=charter-bench",
    "--exclude=charter-actors",
    "--exclude=charter-kubernetes",
];

/// A package as cargo compiles it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Unit {
    name: String,
    version_and_features: String,
}

pub(crate) fn check() -> anyhow::Result<Vec<String>> {
    let shared = shared_packages()?;
    let mut faults = other_features(&shared, RUN, ALL_TESTS)?;
    faults.extend(other_features(&shared, ALL_TESTS, BASIC_TESTS)?);
    let manifest = toml::from_str(&std::fs::read_to_string(root().join("Cargo.toml"))?)?;
    faults.extend(other_settings(&shared, &manifest));
    faults.extend(merged_builds(&manifest));
    Ok(faults)
}

/// Returns the packages of the program `charter` that have to be compiled only once.
fn shared_packages() -> anyhow::Result<BTreeSet<String>> {
    let program = ["--package=charter-cli", "--edges=normal,build"];
    let mut shared: BTreeSet<_> = units(&program)?.into_iter().map(|unit| unit.name).collect();
    for package in COMPILED_AGAIN {
        for dependent in units(&[&program[..], &["--invert", package]].concat())? {
            shared.remove(&dependent.name);
        }
    }
    Ok(shared)
}

/// Returns a fault for each shared package whose features in the first selection differ from those in the second.
fn other_features(shared: &BTreeSet<String>, first: &[&str], second: &[&str]) -> anyhow::Result<Vec<String>> {
    let first = units(first)?;
    let second = units(second)?;
    let differing = first.difference(&second).filter(|unit| shared.contains(&unit.name));
    let fault = |Unit { name, .. }: &Unit| {
        format!(
            "`{name}` is compiled twice, because a test gives it other features. Find that test's dependency with \
             `cargo tree --edges features --invert {name}`, and add the dependency to crates/dev/shared-features"
        )
    };
    Ok(differing.map(fault).collect())
}

/// Returns a fault for each setting of the profile `test` that applies to a shared package.
fn other_settings(shared: &BTreeSet<String>, manifest: &toml::Table) -> Vec<String> {
    let profile = manifest.get("profile").and_then(|profiles| profiles.get("test")?.as_table());
    let Some(profile) = profile else { return Vec::new() };
    let for_all = profile.keys().filter(|key| *key != "package");
    let packages = profile.get("package").and_then(toml::Value::as_table);
    let named = packages.into_iter().flat_map(toml::Table::keys);
    let for_shared = named.filter(|name| *name == "*" || shared.contains(*name));
    let fault = |key| {
        format!("`{key}` in the profile `test` makes crates compile twice: move it to the profile `dev`")
    };
    for_all.chain(for_shared).map(fault).collect()
}

/// Returns a fault if cargo may merge a package's build for macros with its build for tests. The workspace's
/// `Cargo.toml` explains why that ends the sharing.
fn merged_builds(manifest: &toml::Table) -> Option<String> {
    let dev = manifest.get("profile").and_then(|profiles| profiles.get("dev"));
    let of_programs = dev.and_then(|dev| dev.get("overflow-checks")?.as_bool());
    let of_macros = dev.and_then(|dev| dev.get("build-override")?.get("overflow-checks")?.as_bool());
    let are_apart = of_programs == Some(true) && of_macros == Some(false);
    let fault = "macros compile twice, unless `overflow-checks` is on in the profile `dev` and off in its `build-override`";
    (!are_apart).then(|| fault.to_owned())
}

fn units(selection: &[&str]) -> anyhow::Result<BTreeSet<Unit>> {
    let printed = metadata::cargo(
        &[&["tree", "--color=never", "--prefix=none", "--format={p} {f}"], selection].concat(),
    )?;
    let unit = |line: &str| {
        let (name, rest) = line.trim_end_matches("(*)").trim_end().split_once(' ')?;
        Some(Unit { name: name.to_owned(), version_and_features: rest.to_owned() })
    };
    Ok(String::from_utf8(printed)?.lines().filter_map(unit).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_reuse_what_make_run_has_compiled() {
        assert_eq!(check().unwrap(), Vec::<String>::new());
    }

    #[test]
    fn feature_that_only_tests_turn_on_is_reported() {
        let without_shared_features = [
            "--edges=normal,build",
            "--workspace",
            "--exclude=charter-bench",
            "--exclude=charter-shared-features",
        ];
        let faults =
            other_features(&shared_packages().unwrap(), &without_shared_features, ALL_TESTS).unwrap();
        assert!(faults.iter().any(|fault| fault.starts_with("`serde_json` is compiled twice")), "{faults:?}");
    }

    #[test]
    fn setting_of_the_tests_for_a_shared_package_is_reported() {
        let shared = BTreeSet::from(["tokio".to_owned()]);
        for (manifest, faults) in [
            ("profile.test.debug = true", 1),
            ("profile.test.package.tokio.opt-level = 0", 1),
            ("profile.test.package.'*'.opt-level = 0", 1),
            ("profile.test.package.charter-testkit.opt-level = 2", 0),
        ] {
            assert_eq!(
                other_settings(&shared, &toml::from_str(manifest).unwrap()).len(),
                faults,
                "{manifest}"
            );
        }
    }

    #[test]
    fn equal_settings_for_macros_and_programs_are_reported() {
        assert!(merged_builds(&toml::from_str("profile.dev.overflow-checks = true").unwrap()).is_some());
    }

    /// Debug assertions make the engine obey seeded bugs.
    #[test]
    fn only_the_profile_of_the_tests_has_debug_assertions() {
        let manifest: toml::Table = toml::from_str(include_str!("../../../../Cargo.toml")).unwrap();
        let profiles = manifest["profile"].as_table().unwrap();
        assert_eq!(profiles["dev"]["debug-assertions"].as_bool(), Some(false));
        for (name, profile) in profiles {
            assert_eq!(profile.to_string().contains("debug-assertions = true"), name == "test", "{name}");
        }
    }
}
