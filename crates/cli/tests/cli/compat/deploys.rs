//! The output of `charter deploy`. It reports on the nodes of an app, so an actor node runs beside the server.
//! `output.rs` explains how a command is written here.

use super::{
    assert_compatible,
    background::{Background, until_printed},
    output::describe_outputs,
};
use crate::support::{Home, Server};
use charter_testkit::Surface;
use std::{fs, os::unix::fs::symlink};

const DEPLOY_COMMANDS: &[&str] = &[
    "deploy --dry-run | --app acme/site --access counter=internal",
    "deploy | --app acme/site --access counter=internal --config counter=counter.env --reason Close --wait",
    "*deploy ls |",
    "*deploy ls --app | acme/site",
    "deploy show | --app acme/site",
    "deploy diff | --app acme/site",
    "deploy --rollback | --app acme/site --allow-reopen",
    "deploy collect | --app acme/site --dry-run",
];

#[test]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
fn output_of_earlier_builds_exists_with_an_actor_node() {
    let host = Home::new();
    let bucket = host.path("bucket").display().to_string();
    let server = Server::start_with(&host.path("data"), &[("CHARTER_BUCKET", &bucket)]);
    let home = server.set_up();
    let counter = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploys/actors/examples/counter.wasm");
    fs::copy(counter, home.path("counter.wasm")).unwrap();
    home.file("counter.env", "API_TOKEN=1\n");
    let mut surface = Surface::default();

    describe_outputs(&mut surface, &home, &[], &["deploy | --app acme/site --actor counter=counter.wasm"]);
    symlink(bucket, home.path("bucket")).unwrap();
    let flags =
        "serve --app acme/site --bucket bucket --listen 127.0.0.1:0 --heartbeat 300ms --name first-node";
    let _node = Background::start(&home, "charter-actors", flags);
    until_printed(&home, "deploy show --app acme/site", "first-node");
    describe_outputs(&mut surface, &home, &[], DEPLOY_COMMANDS);

    assert_compatible("output-deploys.txt", &surface, "programs read it");
}
