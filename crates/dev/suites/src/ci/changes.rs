//! Asks git which files have changed, and how recently.

use super::lock_file;
use crate::{checkout, pattern};
use std::{collections::BTreeMap, fs, path::PathBuf, process::Command};

/// For a suite that has no green run to compare with, the files of this many commits count as changed.
const RECENT_COMMITS: usize = 50;
const LOCK_FILE: &str = "Cargo.lock";

pub(super) struct Repository {
    folder: PathBuf,
    /// The commit that is checked out, unless the files differ from it.
    pub(super) clean_commit: Option<String>,
    pub(super) commit_count: usize,
    /// How many commits ago each recently changed file was last changed. An uncommitted change has 0.
    commits_ago: BTreeMap<String, usize>,
}

/// How many commits ago each changed file was last changed.
pub(super) struct Changes(BTreeMap<String, usize>);

impl Changes {
    /// Returns how many commits ago the last of the files that match these patterns was changed, if any was.
    pub(super) fn newest_in(&self, patterns: &[String]) -> Option<usize> {
        let covered = self.0.iter().filter(|(path, _)| pattern::any_matches(patterns, path));
        covered.map(|(_, commits_ago)| *commits_ago).min()
    }
}

impl Repository {
    pub(super) fn open(folder: PathBuf) -> anyhow::Result<Self> {
        let mut repository =
            Self { folder, clean_commit: None, commit_count: 0, commits_ago: BTreeMap::new() };
        repository.commit_count = repository.git(&["rev-list", "--count", "HEAD"])?.trim().parse()?;
        let uncommitted = repository.files_that_differ_from("HEAD")?;
        if uncommitted.is_empty() {
            repository.clean_commit = Some(repository.git(&["rev-parse", "HEAD"])?.trim().to_owned());
        }
        repository.commits_ago.extend(uncommitted.into_iter().map(|path| (path, 0)));

        let count = format!("--max-count={RECENT_COMMITS}");
        let log = repository.git(&[
            "log",
            &count,
            "--first-parent",
            "--no-renames",
            "--name-only",
            "--format=%x00",
        ])?;
        // The log begins with a separator, so the newest commit has the number 1.
        for (commits_ago, files) in log.split('\0').enumerate() {
            for path in files.lines().filter(|line| !line.is_empty()) {
                repository.commits_ago.entry(path.to_owned()).or_insert(commits_ago);
            }
        }
        Ok(repository)
    }

    /// Returns what differs from a commit. Without a commit that git knows, it returns the recent changes.
    pub(super) fn changes_since(&self, commit: Option<&str>) -> anyhow::Result<Changes> {
        let recent = format!("HEAD~{RECENT_COMMITS}");
        let Some(base) = commit.into_iter().chain([recent.as_str()]).find(|commit| self.has(commit)) else {
            // The history is shorter than that, so its commits have added every file.
            return Ok(Changes(self.commits_ago.clone()));
        };
        let age_of = |path: &str| self.commits_ago.get(path).copied().unwrap_or(RECENT_COMMITS + 1);
        let mut changes = BTreeMap::new();
        for path in self.files_that_differ_from(base)? {
            changes.insert(path.clone(), age_of(&path));
        }
        if changes.contains_key(LOCK_FILE) {
            for manifest in self.manifests_with_changed_packages(base)? {
                let commits_ago = age_of(LOCK_FILE).min(age_of(&manifest));
                changes.insert(manifest, commits_ago);
            }
        }
        Ok(Changes(changes))
    }

    fn files_that_differ_from(&self, commit: &str) -> anyhow::Result<Vec<String>> {
        let changed = self.git(&["diff", "--no-renames", "--name-only", commit, "--"])?;
        let added = self.git(&["ls-files", "--others", "--exclude-standard"])?;
        Ok(changed.lines().chain(added.lines()).map(str::to_owned).collect())
    }

    /// Returns the `Cargo.toml` of each crate that is built from a package which the commit did not have.
    fn manifests_with_changed_packages(&self, commit: &str) -> anyhow::Result<Vec<String>> {
        let before = self.git(&["show", &format!("{commit}:{LOCK_FILE}")])?;
        let now = fs::read_to_string(self.folder.join(LOCK_FILE))?;
        let crates = lock_file::crates_with_changed_packages(&before, &now)?;
        let mut manifests = Vec::new();
        for path in self.git(&["ls-files", "*/Cargo.toml"])?.lines() {
            let manifest: toml::Table = toml::from_str(&fs::read_to_string(self.folder.join(path))?)?;
            let name = manifest.get("package").and_then(|package| package.get("name")?.as_str());
            if name.is_some_and(|name| crates.contains(name)) {
                manifests.push(path.to_owned());
            }
        }
        Ok(manifests)
    }

    fn has(&self, commit: &str) -> bool {
        self.git(&["cat-file", "-e", &format!("{commit}^{{commit}}")]).is_ok()
    }

    fn git(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let mut git = Command::new("git");
        checkout::output_of(
            git.args(["-c", "core.quotePath=false"]).args(arguments).current_dir(&self.folder),
        )
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// A git repository in a temporary folder.
    pub(in crate::ci) struct Scratch(tempfile::TempDir);

    impl Scratch {
        pub(in crate::ci) fn new() -> Self {
            let scratch = Self(tempfile::tempdir().unwrap());
            scratch.git(&["init", "--quiet"]);
            scratch
        }

        /// Commits a file, and returns the commit.
        pub(in crate::ci) fn commit(&self, path: &str, text: &str) -> String {
            self.write(path, text);
            self.git(&["add", "."]);
            self.git(&["-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "--message=change"]);
            self.git(&["rev-parse", "HEAD"]).trim().to_owned()
        }

        pub(in crate::ci) fn repository(&self) -> Repository {
            Repository::open(self.0.path().to_owned()).unwrap()
        }

        fn write(&self, path: &str, text: &str) {
            let file = self.0.path().join(path);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        }

        fn git(&self, arguments: &[&str]) -> String {
            let mut git = Command::new("git");
            git.args(arguments).current_dir(self.0.path()).env("GIT_CONFIG_GLOBAL", "/dev/null");
            checkout::output_of(&mut git).unwrap()
        }

        fn age_of(&self, folder: &str, since: Option<&str>) -> Option<usize> {
            self.repository().changes_since(since).unwrap().newest_in(&[folder.to_owned()])
        }
    }

    #[test]
    #[ignore = "needs git: make test SUITE=ci"]
    fn changes_since_a_commit_have_their_age() {
        let scratch = Scratch::new();
        let green = scratch.commit("a/file", "1");
        scratch.commit("b/file", "1");
        let head = scratch.commit("c/fïle", "1");
        let ages = || ["a/", "b/", "c/", "d/"].map(|folder| scratch.age_of(folder, Some(&green)));
        assert_eq!(ages(), [None, Some(2), Some(1), None]);
        assert_eq!(scratch.repository().clean_commit, Some(head));

        scratch.write("d/new", "1");
        fs::remove_file(scratch.0.path().join("a/file")).unwrap();
        assert_eq!(ages(), [Some(0), Some(2), Some(1), Some(0)]);
        assert_eq!(scratch.repository().clean_commit, None);
    }

    #[test]
    #[ignore = "needs git: make test SUITE=ci"]
    fn without_a_known_commit_the_last_50_commits_count() {
        let scratch = Scratch::new();
        scratch.commit("old/file", "1");
        scratch.commit("recent/file", "1");
        assert_eq!(scratch.age_of("old/", None), Some(2));
        for number in 1..RECENT_COMMITS {
            scratch.commit("other/file", &number.to_string());
        }
        for since in [None, Some("0123456789012345678901234567890123456789")] {
            assert_eq!(scratch.age_of("old/", since), None);
            assert_eq!(scratch.age_of("recent/", since), Some(RECENT_COMMITS));
        }
    }

    #[test]
    #[ignore = "needs git: make test SUITE=ci"]
    fn changed_package_counts_as_a_change_of_the_crates_that_are_built_from_it() {
        let scratch = Scratch::new();
        for name in ["node", "server"] {
            scratch.commit(&format!("crates/{name}/Cargo.toml"), &format!("package.name = '{name}'"));
        }
        let green = scratch.commit(LOCK_FILE, lock_file::tests::LOCK);
        scratch.commit(LOCK_FILE, &lock_file::tests::LOCK.replace("3.0.0", "3.0.1"));
        assert_eq!(scratch.age_of("crates/node/", Some(&green)), Some(1));
        assert_eq!(scratch.age_of("crates/server/", Some(&green)), None);
    }
}
