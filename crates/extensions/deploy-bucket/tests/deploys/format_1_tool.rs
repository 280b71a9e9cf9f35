//! A node's reader and a deploy tool from before rules were deployed, written from the specification alone.
//! Must not use `charter_deploys`: it stands for programs that are not this one.

use sha2::{Digest, Sha256};
use std::{collections::BTreeMap, error::Error, fs, path::Path};

type Outcome<T> = Result<T, Box<dyn Error>>;

/// What a node would run.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Running {
    pub(crate) version: String,
    pub(crate) sequence: u64,
    pub(crate) previous: Option<String>,
    pub(crate) classes: BTreeMap<String, Vec<u8>>,
}

fn sha256(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// "current was read as exactly two fields"
fn pointer(app: &Path) -> Outcome<(String, u64)> {
    let text = fs::read_to_string(app.join("current"))?;
    let fields: Vec<&str> = text.split(' ').collect();
    if fields.len() != 2 {
        return Err("current is unreadable".into());
    }
    Ok((fields[0].to_owned(), fields[1].parse()?))
}

/// "The parser refuses any line it does not know", and "nodes check every component's digest".
pub(crate) fn read(app: &Path) -> Outcome<Running> {
    let (version, sequence) = pointer(app)?;
    let directory = app.join(&version);
    let text = fs::read_to_string(directory.join("manifest"))?;
    let body = text.strip_prefix("wasmkeep-manifest 1\n").ok_or("not a manifest of format 1")?;
    let mut running = Running { version, sequence, previous: None, classes: BTreeMap::new() };
    for line in body.lines() {
        if let Some(previous) = line.strip_prefix("previous ") {
            running.previous = Some(previous.to_owned());
            continue;
        }
        let (class, digest) =
            line.strip_prefix("class ").and_then(|rest| rest.split_once(' ')).ok_or("unknown line")?;
        let code = fs::read(directory.join(format!("{class}.wasm")))?;
        if sha256(&code) != digest {
            return Err("wrong digest".into());
        }
        running.classes.insert(class.to_owned(), code);
    }
    Ok(running)
}

/// Deploys one class. "A version id was the hash of the class table, and its directory, with previous in its manifest,
/// was reused when the same table was deployed again later".
pub(crate) fn deploy(app: &Path, class: &str, code: &[u8]) -> Outcome<()> {
    let replaced = if app.join("current").exists() { Some(pointer(app)?) } else { None };
    let table = format!("class {class} {}\n", sha256(code));
    let version: String = sha256(table.as_bytes()).chars().take(16).collect();
    let directory = app.join(&version);
    if !directory.exists() {
        let previous =
            replaced.as_ref().map_or(String::new(), |(version, _)| format!("previous {version}\n"));
        fs::create_dir_all(&directory)?;
        fs::write(directory.join(format!("{class}.wasm")), code)?;
        fs::write(directory.join("manifest"), format!("wasmkeep-manifest 1\n{previous}{table}"))?;
    }
    let sequence = replaced.map_or(1, |(_, sequence)| sequence + 1);
    Ok(fs::write(app.join("current"), format!("{version} {sequence}"))?)
}
