//! Which versions a collection deletes. The order of its requests is tested in `s3`.

use crate::{X, Y, app_in_folder, component, deploy, id, key, objects, refusal, roll_back, uploaded};
use charter_deploy_bucket::{App, Collection, Digest, Error, Heartbeat, NodeId, Peer, Retention, VersionId};
use chrono::{TimeDelta, Utc};
use std::time::SystemTime;

on_every_bucket!(
    retention_keeps_as_many_rollbacks_as_it_says,
    recent_directories_stay,
    versions_that_nodes_run_stay,
    version_that_a_deploy_may_write_again_stays,
    everything_in_a_directory_is_deleted_and_nothing_else,
    half_deleted_directory_is_deployed_again_whole,
    damaged_lineage_deletes_nothing,
);

/// Returns a retention under which no directory is recent.
pub(crate) fn keeping(previous_versions: usize) -> Retention {
    Retention { previous_versions, written_before: Utc::now() + TimeDelta::days(1) }
}

/// Deploys `room` once for each letter, and returns the versions.
pub(crate) async fn history(app: &App, codes: &str) -> Vec<VersionId> {
    let mut versions = Vec::new();
    for code in codes.chars() {
        versions.push(deploy(app, &[&format!("actor room={code}")]).await.target.version);
    }
    versions
}

async fn deleted(app: &App, retention: Retention) -> Vec<VersionId> {
    let collection = app.collect(retention).await.unwrap();
    assert!(!collection.was_interrupted);
    collection.deleted
}

async fn retention_keeps_as_many_rollbacks_as_it_says(app: App) {
    assert_eq!(app.collect(keeping(0)).await, Ok(Collection::default()));
    let versions = history(&app, "ABCDE").await;

    assert_eq!(deleted(&app, keeping(4)).await, []);
    assert_eq!(deleted(&app, keeping(2)).await, [id(Y), id(X)]);
    assert_eq!(deleted(&app, keeping(9)).await, []);

    for version in [&versions[3], &versions[2]] {
        assert_eq!(&roll_back(&app, false).await.unwrap().target.version, version);
    }
    assert_eq!(roll_back(&app, false).await.err(), Some(Error::NoSuchVersion(Y.into())));
}

async fn recent_directories_stay(app: App) {
    history(&app, "ABC").await;
    let retention = Retention { previous_versions: 0, written_before: Utc::now() - TimeDelta::days(1) };
    assert_eq!(deleted(&app, retention).await, []);
}

async fn versions_that_nodes_run_stay(app: App) {
    history(&app, "ABC").await;
    let peer =
        Peer { address: "127.0.0.1:1".into(), certificate: String::new(), secret_digest: Digest::of(b"") };
    let name = "behind".into();
    let version = Some(id(X));
    let heartbeat = Heartbeat {
        name,
        beat: 1,
        lease_milliseconds: 1,
        version,
        sequence: 1,
        problem: None,
        refused: None,
        peer,
    };
    let [behind, other] = [1, 2].map(|byte| app.heartbeat_key(&NodeId::from([byte; 16])));
    app.bucket().put(&behind, serde_json::to_vec(&heartbeat).unwrap().into()).await.unwrap();
    app.bucket().put(&other, "not a heartbeat".into()).await.unwrap();

    assert_eq!(deleted(&app, keeping(0)).await, [id(Y)]);
    app.load(&id(X)).await.unwrap();

    app.bucket().delete(&behind).await.unwrap();
    assert_eq!(deleted(&app, keeping(0)).await, [id(X)]);
}

async fn version_that_a_deploy_may_write_again_stays(app: App) {
    let versions = history(&app, "ABC").await;
    for _ in 0..2 {
        roll_back(&app, false).await.unwrap();
    }
    let again = uploaded(&app, &["actor room=B"]).await;

    assert_eq!(deleted(&app, keeping(0)).await, versions[2..]);

    app.switch(&again).await.unwrap();
    app.load(&id(Y)).await.unwrap();
}

async fn everything_in_a_directory_is_deleted_and_nothing_else(app: App) {
    let neighbour = App::new(app.bucket().clone(), "acme/chat2".parse().unwrap());
    history(&neighbour, "A").await;
    history(&app, "AB").await;
    let strays = ["a/b", "room.wasm~", "Übersicht [1].txt"].map(|file| format!("{X}/{file}"));
    for name in strays.iter().map(String::as_str).chain(["ffffffffffffffff/room.wasm", "notes/a"]) {
        app.bucket().put(&key(name), "text".into()).await.unwrap();
    }

    assert_eq!(deleted(&app, keeping(0)).await, [id(X), id("ffffffffffffffff")]);

    assert_eq!(
        objects(&app).await,
        [&format!("{Y}/manifest"), &format!("{Y}/room.wasm"), "current", "notes/a"]
    );
    neighbour.load(&id(X)).await.unwrap();
}

/// "such a deploy recreates the objects that are missing"
async fn half_deleted_directory_is_deployed_again_whole(app: App) {
    deploy(&app, &["actor room=A", "actor clock=A", "config clock=A=1"]).await;
    let given = ["actor room=B", "actor clock=A", "config room=B=1"];
    let version = deploy(&app, &given).await.target.version;
    let whole = objects(&app).await;
    roll_back(&app, false).await.unwrap();
    for file in ["manifest", "clock.config", "clock.wasm", "room.config"] {
        app.bucket().delete(&key(&format!("{version}/{file}"))).await.unwrap();
    }
    assert_eq!(app.load(&version).await.unwrap_err(), Error::NoSuchVersion(version.to_string()));
    let directories = app.stored_versions().await.unwrap();
    assert!(
        directories.len() == 2 && directories.iter().all(|found| found.has_manifest == (found.id != version))
    );

    assert_eq!(deploy(&app, &given).await.target.version, version);

    assert_eq!(objects(&app).await, whole);
    let components = app.load(&version).await.unwrap().components;
    assert_eq!(components.into_values().collect::<Vec<_>>(), [component('A'), component('B')]);
}

async fn damaged_lineage_deletes_nothing(app: App) {
    history(&app, "ABC").await;
    app.bucket().put(&key(&format!("{Y}/manifest")), "text".into()).await.unwrap();
    let before = objects(&app).await;

    assert!(refusal(app.collect(keeping(2)).await).contains(&format!("{Y}/manifest` can't be used")));
    assert_eq!(objects(&app).await, before);
}

/// A hard link would have the age of its source.
#[tokio::test]
async fn directory_that_a_deploy_has_only_copied_into_is_recent() {
    let (folder, app) = app_in_folder();
    history(&app, "A").await;
    let source = key(&format!("{X}/room.wasm"));
    std::fs::File::open(folder.path().join(&source)).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
    app.bucket().copy(&source, &key("ffffffffffffffff/room.wasm")).await.unwrap();

    let retention = Retention { previous_versions: 0, written_before: Utc::now() - TimeDelta::days(1) };
    assert_eq!(deleted(&app, retention).await, []);
}
