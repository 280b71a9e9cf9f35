//! Shorthands for requests and commands that have to succeed.

use charter_tests::{Caller, Installation, eventually};
use serde_json::{Value, json};
use std::process::Output;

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
    installation
        .command()
        .unwrap()
        .arg("system")
        .args(arguments.split(' '))
        .args(["-o", "json"])
        .output()
        .unwrap()
}

pub(super) fn printed(output: &Output) -> Value {
    assert!(output.status.success(), "{output:?}");
    if output.stdout.is_empty() { Value::Null } else { serde_json::from_slice(&output.stdout).unwrap() }
}

pub(super) fn stderr(output: &Output) -> &str {
    std::str::from_utf8(&output.stderr).unwrap()
}
