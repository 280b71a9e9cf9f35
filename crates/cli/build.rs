//! Tells the program which commit is checked out, for `charter version`. Without git, the program has no commit.

use std::{path::Path, process::Command};

const CHECKOUT: &str = "../..";
/// What git changes when another commit is checked out or committed. A repository has only some of these.
const HEAD_FILES: [&str; 3] = ["HEAD", "refs/heads", "reftable"];

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // An unpacked archive may lie inside another repository, whose commit would be wrong.
    if !Path::new(CHECKOUT).join(".git").exists() {
        return;
    }
    for name in HEAD_FILES {
        let path = rev_parse(&["--path-format=absolute", "--git-path", name]);
        if let Some(path) = path.filter(|path| Path::new(path).exists()) {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    if let Some(commit) = rev_parse(&["--short=12", "HEAD"]) {
        println!("cargo::rustc-env=CHARTER_COMMIT={commit}");
    }
}

fn rev_parse(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").arg("rev-parse").args(arguments).current_dir(CHECKOUT).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
