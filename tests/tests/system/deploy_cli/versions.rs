//! The flags of a deploy, and the verbs on versions.

use super::fixture::Fixture;
use charter_tests::eventually;
use serde_json::{Value, json};
use std::{
    fs::{self, File},
    time::SystemTime,
};

pub(super) async fn flags_are_checked_and_renames_are_warned_about(fixture: &Fixture) {
    fixture.write("text.wasm", "no component");
    for (flags, code, message) in [
        ("--actor room=x.wasm --actor room=y.wasm", 2, "`--actor` names class `room` twice"),
        ("--access room=open --access room=open", 2, "`--access` names class `room` twice"),
        ("--config room= --config room=", 2, "`--config` names class `room` twice"),
        ("--actor x.wasm", 2, "CLASS=PATH"),
        ("--access room=closed", 2, "not an access rule"),
        ("--rollback --actor room=x.wasm", 2, "--rollback"),
        ("--allow-reopen", 2, "--rollback"),
        ("ls", 2, "come before their options"),
        ("--actor room=text.wasm", 1, "not a WebAssembly component"),
        ("--actor room=x.wasm --access room=permission:chat.room.join", 1, "no permission `chat.room.join`"),
        ("--actor room=x.wasm --bucket s3://other", 5, "another bucket"),
        ("--actor room=x.wasm --expect-sequence 1", 5, "(conflict)"),
        ("", 1, "needs a class"),
    ] {
        fixture.deploy(flags).await.fails(code, message);
    }
    let planned = fixture.deploy("--actor room=x.wasm --preview").await.done();
    assert!(planned.stdout.starts_with("class room: added, open\nWould deploy"), "{planned:?}");
    assert_eq!(fixture.stored().stored_versions().await.unwrap(), []);

    let flags = "--actor room=x.wasm --access room=permission:core.user.read --expect-sequence 0";
    fixture.deploy(&format!("{flags} --bucket {}", fixture.address)).await.done();
    let renamed = fixture.deploy("--actor hall=x.wasm").await.done();
    renamed.fails(0, "warning: class room is removed with its rule, permission:core.user.read");
    renamed.fails(0, "warning: the new class hall is open");
}

async fn deploy_versions(fixture: &Fixture, count: usize) -> Vec<String> {
    let mut versions = Vec::new();
    for number in 0..count {
        let result =
            fixture.deploy(&format!("--actor room=x.wasm --access room=existing:{number} -o json")).await;
        versions.push(result.json()["version"].as_str().unwrap().to_owned());
    }
    versions
}

pub(super) async fn versions_are_listed_compared_and_collected(fixture: &Fixture) {
    let versions = deploy_versions(fixture, 3).await;
    let shown = fixture.run("deploy show --app APP").await.done().stdout;
    assert!(
        shown.starts_with(&format!("{} is at version {} (sequence 3).\n", fixture.app, versions[2])),
        "{shown}"
    );
    assert!(shown.contains("existing:2") && shown.ends_with("No node runs it.\n"), "{shown}");
    let first = format!("deploy show --app APP {}", versions[0]);
    assert!(fixture.run(&first).await.done().stdout.contains("existing:0"));
    for (flags, expected) in [
        (String::new(), "access room: existing:1 -> existing:2\n"),
        (format!("--from {}", versions[0]), "access room: existing:0 -> existing:2\n"),
        (format!("--to {}", versions[0]), "class room: added, existing:0\n"),
    ] {
        assert_eq!(fixture.run(&format!("deploy diff --app APP {flags}")).await.done().stdout, expected);
    }

    for (flags, expected) in [
        ("--keep 0", String::new()),
        ("--older-than 0", String::new()),
        ("--keep 0 --older-than 0 --preview", format!("Would delete version {}.\n", versions[0])),
        ("--keep 1 --older-than 0", format!("Deleted version {}.\n", versions[0])),
    ] {
        assert_eq!(fixture.run(&format!("deploy collect --app APP {flags}")).await.done().stdout, expected);
    }
    let history = fixture.run("deploy ls --app APP -o json").await.json();
    let rows = history.as_array().unwrap().iter();
    let rows: Value =
        rows.map(|row| json!([row["sequence"], row["stored"], row["user"]["username"]])).collect();
    assert_eq!(rows, json!([[3, true, "ada"], [2, true, "ada"], [1, false, "ada"]]));
    fixture.run(&first).await.fails(1, "it was collected");
    fixture.deploy("--rollback --allow-reopen").await.done();
    fixture.deploy("--rollback --allow-reopen").await.fails(1, "it was collected");
}

pub(super) async fn component_may_be_larger_than_other_bodies(fixture: &Fixture) {
    let mut component = fs::read(fixture.path("x.wasm")).unwrap();
    // A custom section of 2 MiB without a name.
    component.extend([0, 0x80, 0x80, 0x80, 1]);
    component.resize(component.len() + (2 << 20), 0);
    fixture.write("large.wasm", &component);
    fixture.deploy("--actor room=large.wasm").await.done();
    let version = fixture.stored().load(&fixture.current().await.version).await.unwrap();
    assert!(version.components.values().eq([&component]));

    File::options().write(true).open(fixture.path("large.wasm")).unwrap().set_len((64 << 20) + 1).unwrap();
    fixture.deploy("--actor room=large.wasm").await.fails(1, "more than 64 MiB");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn housekeeping_deletes_old_versions_beyond_the_last_ten() {
    let mut fixture = Fixture::on_folder().await;
    let versions = deploy_versions(&fixture, 13).await;
    // The first one stays young.
    for version in &versions[1..] {
        for file in fs::read_dir(format!("{}/apps/{}/{version}", fixture.address, fixture.app)).unwrap() {
            File::open(file.unwrap().path()).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
        }
    }
    fixture.fleet.stop(0).unwrap();
    fixture.fleet.restart(0).await.unwrap();

    let has_ended = async || fixture.fleet.server(0).unwrap().output().contains("old versions were deleted");
    eventually("the collection has ended", 60, has_ended).await.unwrap();
    let stored = fixture.stored().stored_versions().await.unwrap();
    let gone: Vec<_> = versions.iter().filter(|id| stored.iter().all(|it| it.id.as_str() != *id)).collect();
    assert_eq!(gone, [&versions[1]]);
}
