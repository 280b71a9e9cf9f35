//! Chooses the tests of a run of `tests/run.sh`, and reports on it. Owns the files in which a run keeps its state.

mod records;
mod report;
mod table;

use crate::tree::root;
use anyhow::{Context, ensure};
use clap::Subcommand;
use records::Record;
use report::Run;
use sha2::{Digest, Sha256};
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use table::{FileHashes, Table};

/// Has the key of each suite's last whole green run, in a file of the suite's name.
const GREEN_FOLDER: &str = "target/green-suites";

#[derive(Subcommand)]
pub(crate) enum Task {
    /// Write into the folder nextest's `filter`, the `screens` of whole suites, and a file for each `short` suite.
    Plan {
        /// The folder of the run
        folder: PathBuf,
        /// Let a suite run short if nothing that it covers changed since its last whole green run
        #[arg(long)]
        skip_unchanged: bool,
    },
    /// Say where the time went and what was not tested, from the `records` in the folder. Fail if the run failed.
    Report {
        /// The folder of the run
        folder: PathBuf,
    },
}

/// Returns whether the task found no failure.
pub(crate) fn run(task: &Task) -> anyhow::Result<bool> {
    let table = read_table()?;
    match task {
        Task::Plan { folder, skip_unchanged } => plan(&table, folder, *skip_unchanged).map(|()| true),
        Task::Report { folder } => report(&table, folder),
    }
}

fn read_table() -> anyhow::Result<Table> {
    toml::from_str(&fs::read_to_string(root().join("tests/suites.toml"))?).context("read tests/suites.toml")
}

fn plan(table: &Table, folder: &Path, skip_unchanged: bool) -> anyhow::Result<()> {
    let mut short_suites = Vec::new();
    let mut screens = Vec::new();
    // A plain run needs no git.
    if skip_unchanged {
        let files = hash_files()?;
        let green = read_folder(&root().join(GREEN_FOLDER))?;
        for suite in &table.suites {
            let key = table.key(suite, &files);
            let is_unchanged = green.get(&suite.name) == Some(&key);
            write_into(&folder.join(if is_unchanged { "short" } else { "whole" }), &suite.name, &key)?;
            if is_unchanged {
                short_suites.push(suite);
            } else {
                screens.extend(suite.screens.iter().map(String::as_str));
            }
        }
    }
    write_into(folder, "screens", &screens.join(" "))?;
    write_into(folder, "filter", &table::filter(&short_suites))
}

fn report(table: &Table, folder: &Path) -> anyhow::Result<bool> {
    let records = fs::read_to_string(folder.join("records")).context("read the records")?;
    let run = Run {
        table,
        records: records.lines().map(Record::parse).collect::<anyhow::Result<_>>()?,
        short_suites: read_folder(&folder.join("short"))?.into_keys().collect(),
        hints: read_folder(&root().join("target/tools/missing"))?,
        is_ci: std::env::var("CI").is_ok_and(|value| value == "true"),
    };
    let keys = read_folder(&folder.join("whole"))?;
    for suite in table.suites.iter().filter(|suite| run.is_whole_and_green(suite)) {
        if let Some(key) = keys.get(&suite.name) {
            write_into(&root().join(GREEN_FOLDER), &suite.name, key)?;
        }
    }
    println!("{}", run.lines().join("\n"));
    Ok(run.has_passed())
}

/// Hashes the files of the checkout that git does not ignore, and the vectors.
fn hash_files() -> anyhow::Result<FileHashes> {
    let mut git = Command::new("git");
    git.args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]).current_dir(root());
    let listed = git.output().context("run git")?;
    ensure!(listed.status.success(), "git ls-files: {}", String::from_utf8_lossy(&listed.stderr));
    let mut hashes = FileHashes::new();
    for path in str::from_utf8(&listed.stdout)?.split_terminator('\0') {
        // The target of a link is listed by itself.
        if !root().join(path).is_symlink() {
            hash_into(&mut hashes, path, &root().join(path))?;
        }
    }
    if let Some(vectors) = std::env::var_os("CHARTER_VECTORS") {
        hash_into(&mut hashes, "CHARTER_VECTORS", Path::new(&vectors))?;
    }
    Ok(hashes)
}

fn hash_into(hashes: &mut FileHashes, name: &str, path: &Path) -> anyhow::Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            let entry = entry?;
            hash_into(hashes, &format!("{name}/{}", entry.file_name().display()), &entry.path())?;
        }
    } else if path.exists() {
        let bytes = fs::read(path).with_context(|| format!("read {}", path.display()))?;
        hashes.insert(name.to_owned(), hex::encode(Sha256::digest(bytes)));
    }
    Ok(())
}

/// Returns the text of each file by its name. A folder that does not exist has none.
fn read_folder(folder: &Path) -> anyhow::Result<BTreeMap<String, String>> {
    let mut texts = BTreeMap::new();
    if folder.exists() {
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            texts.insert(entry.file_name().display().to_string(), fs::read_to_string(entry.path())?);
        }
    }
    Ok(texts)
}

fn write_into(folder: &Path, name: &str, text: &str) -> anyhow::Result<()> {
    fs::create_dir_all(folder)?;
    fs::write(folder.join(name), text).with_context(|| format!("write {name} in {}", folder.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_names_only_paths_that_exist() {
        let table = read_table().unwrap();
        let paths = crate::tree::Tree::read().unwrap().paths;
        let covered = table.suites.iter().flat_map(|suite| &suite.covers);
        for beginning in covered.chain(&table.covered_by_no_suite) {
            assert!(paths.iter().any(|path| path.starts_with(beginning)), "{beginning}");
        }
        for screen in table.suites.iter().flat_map(|suite| &suite.screens) {
            assert!(paths.contains(&format!("dashboard/tests/screens/{screen}.ts")), "{screen}");
        }
    }

    #[test]
    fn recorded_command_keeps_its_status_unless_it_lacked_a_tool() {
        let file = std::env::temp_dir().join(format!("charter-records-{}", std::process::id()));
        let lacks_go = r#"echo go >"$CHARTER_TEST_LACKS"; exit 101"#;
        let skipped = records::Outcome::Skipped { missing_tool: "go".into() };
        for (script, code, outcome) in [
            ("true", 0, records::Outcome::Passed),
            ("exit 3", 3, records::Outcome::Failed),
            ("kill -KILL $$", 137, records::Outcome::Failed),
            (lacks_go, 0, skipped),
        ] {
            let mut command = Command::new(root().join("tests/tools/record.sh"));
            command.args(["--step", "one", "sh", "-c", script]).env("CHARTER_TEST_RECORDS", &file);
            let status = command.status().unwrap();
            let record = Record::parse(fs::read_to_string(&file).unwrap().trim_end()).unwrap();
            fs::remove_file(&file).unwrap();
            assert_eq!((status.code(), record.step(), &record.outcome), (Some(code), Some("one"), &outcome));
        }
    }
}
