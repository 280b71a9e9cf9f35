//! Shorthands for requests and commands that have to succeed.

use charter_replay_tools::backup::Place;
use charter_tests::{Caller, Installation, Log, eventually};
use serde_json::{Value, json};
use std::{
    path::{Path, PathBuf},
    process::Output,
};
use tempfile::TempDir;

pub(super) const PERMISSION: &str = "core.folder.read";

pub(super) async fn until(what: &str, holds: impl AsyncFnMut() -> bool) {
    eventually(what, 90, holds).await.unwrap();
}

pub(super) async fn get(caller: &Caller, path: &str) -> Value {
    caller.get(&format!("/api/v1/{path}")).await.unwrap().expect(200).unwrap().body
}

pub(super) async fn post(caller: &Caller, path: &str, body: Value) -> Value {
    let response = caller.post(&format!("/api/v1/{path}"), &body).await.unwrap();
    assert!(response.status < 300, "{path}: {response:?}");
    response.body
}

pub(super) async fn may_read(admin: &Caller, user: &str) -> bool {
    post(admin, "check", json!({"user": user, "permission": PERMISSION})).await["allowed"] == true
}

/// Runs a command as a client of the caller's server, and returns what it printed as JSON.
pub(super) fn charter(installation: &Installation, caller: &Caller, arguments: &str) -> Value {
    let mut command = installation.command().unwrap();
    command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
    printed(&command.args(arguments.split(' ')).args(["-o", "json", "--yes"]).output().unwrap())
}

/// Runs a command on the host.
pub(super) fn on_host(installation: &Installation, arguments: &str) -> Output {
    installation.command().unwrap().args(arguments.split(' ')).args(["-o", "json"]).output().unwrap()
}

pub(super) fn printed(output: &Output) -> Value {
    assert!(output.status.success(), "{output:?}");
    if output.stdout.is_empty() { Value::Null } else { serde_json::from_slice(&output.stdout).unwrap() }
}

pub(super) fn stderr(output: &Output) -> &str {
    std::str::from_utf8(&output.stderr).unwrap()
}

/// Returns the report of a restore that has written its store, and has exited with 3.
pub(super) fn incomplete(output: &Output) -> Value {
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

pub(super) fn doctor_on(installation: &Installation, check: &str) -> Vec<Value> {
    let rows: Vec<Value> = serde_json::from_slice(&on_host(installation, "system doctor").stdout).unwrap();
    rows.into_iter().filter(|row| row["check"] == check).collect()
}

/// A folder for the backups of installations that follow each other.
pub(super) struct Backups(TempDir);

impl Backups {
    pub(super) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// Returns an installation with SQLite that backs up each change soon.
    pub(super) fn installation(&self) -> Installation {
        Installation::unmigrated(None)
            .unwrap()
            .with_env("CHARTER_BACKUPS", self.0.path().to_str().unwrap())
            .with_env("CHARTER_BACKUP_CHANGES_EVERY", "1s")
    }

    /// Returns the files whose names contain a text, in the order of their names.
    pub(super) fn files(&self, text: &str) -> Vec<PathBuf> {
        let names = std::fs::read_dir(self.0.path()).unwrap().map(|entry| entry.unwrap().file_name());
        let names = names.map(|name| name.into_string().unwrap()).filter(|name| !name.ends_with(".lock"));
        let mut files: Vec<_> =
            names.filter(|name| name.contains(text)).map(|name| self.0.path().join(name)).collect();
        files.sort();
        files
    }

    /// Creates a user, and waits until a segment has that change.
    pub(super) async fn add_user(&self, admin: &Caller, username: &str) {
        post(admin, "users", json!({"username": username})).await;
        let last = Log::read(admin, 0).await.unwrap().head();
        let has_user = async || {
            let installations = Place::in_folder(self.0.path()).list().await.unwrap();
            let parts = installations.iter().flat_map(|it| it.segments_of(it.timelines.current()));
            parts.map(|part| part.last.get()).max() >= Some(last)
        };
        until("a segment has the user", has_user).await;
    }
}

/// Changes one bit in the second half of a file.
pub(super) fn damage(file: &Path) {
    let mut bytes = std::fs::read(file).unwrap();
    let at = bytes.len() * 2 / 3;
    bytes[at] ^= 1;
    std::fs::write(file, bytes).unwrap();
}
