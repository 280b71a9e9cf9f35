//! What is closed stays closed, and no deploy takes the nodes or the bucket from others.

use super::fixture::Fixture;
use charter_deploy_bucket::{Bucket, Deploy};
use charter_tests::{DatabaseKind, Installation};
use serde_json::json;
use std::fs;

/// A valid component without exports.
pub(crate) const EMPTY_COMPONENT: &[u8] = b"\0asm\x0d\0\x01\0";

pub(super) async fn class_that_had_a_rule_returns_only_with_an_explicit_one(fixture: &Fixture) {
    const ALL: &str = "--actor room=x.wasm --actor debug=x.wasm --actor vault=x.wasm";
    fixture.deploy(&format!("{ALL} --access vault=internal")).await.done();
    fixture.deploy("--actor room=x.wasm").await.done();
    fixture.deploy("--actor room=y.wasm").await.done();
    let collected = fixture.run("deploy collect --app APP --keep 1 --older-than 0").await.done();
    assert!(collected.stdout.contains("Deleted"), "{collected:?}");

    for flags in ["", "--preview"] {
        let refused = fixture.deploy(&format!("{ALL} {flags}")).await;
        refused.fails(1, "it had the rule internal at sequence 1: give --access vault=MODE");
    }
    assert_eq!(fixture.current().await.sequence, 3);

    fixture.deploy(&format!("{ALL} --actor new=x.wasm --access vault=open")).await.done();
    fixture.deploy("--actor room=x.wasm").await.done();
    fixture.deploy(ALL).await.done();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn class_needs_a_rule_if_the_log_lacks_a_switch_that_may_have_had_it() {
    let fixture = Fixture::on_folder().await;
    fixture.deploy("--actor room=x.wasm").await.done();
    let mut unseen = fixture.components(&[("room", "x.wasm"), ("vault", "x.wasm")]);
    unseen.access.insert("vault".parse().unwrap(), "internal".parse().unwrap());
    fixture.deploy_as_another_tool(unseen).await;
    fixture.deploy_as_another_tool(fixture.components(&[("room", "x.wasm")])).await;

    let refused = fixture.deploy("--actor room=x.wasm --actor vault=x.wasm").await;

    refused.fails(1, "it is not known whether it had a rule before sequence 3");
    fixture.deploy("--actor room=x.wasm --actor vault=x.wasm --access vault=internal").await.done();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn rollback_that_brings_back_a_reachable_class_needs_the_flag() {
    let fixture = Fixture::on_folder().await;
    fixture.deploy("--actor room=x.wasm --actor debug=x.wasm").await.done();
    fixture.deploy("--actor room=x.wasm").await.done();

    fixture.deploy("--rollback").await.fails(5, "(class debug: added, open): add --allow-reopen");

    // The dashboard asks for the flag if a difference has this member.
    let difference = &fixture.deploy("--rollback --allow-reopen -o json").await.json()["differences"][0];
    assert_eq!(json!([difference["kind"], difference["reopens"]]), json!(["class_added", true]));
}

pub(super) async fn component_that_nodes_can_not_run_is_refused_before_the_switch(fixture: &Fixture) {
    fixture.write("empty.wasm", EMPTY_COMPONENT);
    fixture.write("cut.wasm", &fs::read(fixture.path("x.wasm")).unwrap()[..1_000]);
    fixture.deploy("--actor room=x.wasm").await.done();

    for (flags, message) in [
        ("--actor room=empty.wasm", "it does not export `fetch`"),
        ("--actor room=empty.wasm --preview", "it does not export `fetch`"),
        ("--actor room=y.wasm --actor spare=cut.wasm", "class `spare`: it is not valid for nodes"),
    ] {
        fixture.deploy(flags).await.fails(1, message);
    }
    assert_eq!(fixture.stored().stored_versions().await.unwrap().len(), 1);

    fixture.deploy_as_another_tool(fixture.components(&[("room", "empty.wasm")])).await;
    fixture.deploy("--actor room=y.wasm").await.done();
    fixture.deploy("--rollback").await.fails(1, "it does not export `fetch`");
    assert_eq!(fixture.current().await.sequence, 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn versions_of_one_app_are_limited_in_bytes() {
    let folder = tempfile::tempdir().unwrap();
    let address = folder.path().join("bucket").display().to_string();
    let bucket = Bucket::open(&address, None).unwrap();
    let installation =
        Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_APP_MEBIBYTES_MAX", "1");
    let fixture = Fixture::start(installation, address, bucket, None, folder).await;
    let mut component = fs::read(fixture.path("x.wasm")).unwrap();
    // With a custom section of 256 KiB without a name, three copies fit.
    component.extend([0, 0x80, 0x80, 0x10]);
    component.resize(component.len() + (256 << 10), 0);
    fixture.write("large.wasm", component);
    fixture.deploy("--actor room=large.wasm").await.done();
    fixture.deploy("--access room=existing:1").await.done();
    fixture.deploy("--access room=existing:2").await.done();

    for flags in ["--access room=internal", "--access room=internal --preview"] {
        fixture.deploy(flags).await.fails(1, "would have 2 MiB, and may have 1 MiB");
    }

    assert_eq!(fixture.stored().stored_versions().await.unwrap().len(), 3);
    fixture.run("deploy --app acme/other --actor room=large.wasm").await.done();
    fixture.run("deploy collect --app APP --keep 1 --older-than 0").await.done();
    fixture.deploy("--access room=internal").await.done();
    fixture.deploy("--rollback --allow-reopen").await.done();
}

impl Fixture {
    /// Returns a deploy of classes with the files of their components.
    pub(crate) fn components(&self, classes: &[(&str, &str)]) -> Deploy {
        let read = |(class, file): &(&str, &str)| {
            (class.parse().unwrap(), fs::read(self.path(file)).unwrap().into())
        };
        Deploy { components: classes.iter().map(read).collect(), ..Deploy::default() }
    }

    /// Writes a version into the bucket, without a server and its checks.
    pub(crate) async fn deploy_as_another_tool(&self, deploy: Deploy) {
        let app = self.stored();
        let plan = app.plan_deploy(deploy).await.unwrap();
        app.upload(&plan).await.unwrap();
        app.switch(&plan).await.unwrap();
    }
}
