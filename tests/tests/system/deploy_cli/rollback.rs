//! `--rollback --to`, also as the way out of a damaged version.

use super::fixture::{Fixture, sequences};
use charter_deploy_bucket::{Deploy, VersionId};

async fn deploy(fixture: &Fixture, flags: &str) -> VersionId {
    fixture.deploy(flags).await.done();
    fixture.current().await.version
}

pub(super) async fn rollback_goes_to_any_version_that_was_current(fixture: &Fixture) {
    let first = deploy(fixture, "--actor room=x.wasm --access room=existing").await;
    deploy(fixture, "--actor room=y.wasm").await;
    let third = deploy(fixture, "--access room=internal").await;
    let access = [("room".parse().unwrap(), "open".parse().unwrap())].into();
    let uploaded = fixture.stored().plan_deploy(Deploy { access, ..Deploy::default() }).await.unwrap();
    fixture.stored().upload(&uploaded).await.unwrap();

    for (flags, code, message) in [
        (format!("--to {first}"), 2, "--rollback"),
        (format!("--to {first} --access room=open"), 2, "--to"),
        (format!("--rollback --to {first}"), 5, "access room: internal -> existing"),
        (format!("--rollback --allow-reopen --to {}", uploaded.target.version), 1, "is not in the history"),
        (format!("--rollback --to {third} --expect-sequence 2"), 5, "is at sequence 3 and not at 2"),
    ] {
        fixture.deploy(&flags).await.fails(code, message);
    }
    assert_eq!(deploy(fixture, &format!("--rollback --to {first} --allow-reopen")).await, first);
    for _ in 0..2 {
        assert_eq!(deploy(fixture, &format!("--rollback --to {third}")).await, third);
    }
    let rollbacks: Vec<_> = fixture.recorded().await.iter().map(|switch| switch.rollback).collect();
    assert_eq!(rollbacks, [false, false, false, true, true]);

    // After a restore of the bucket, the nodes still run the closed version.
    let key = format!("apps/{}/current", fixture.app);
    fixture.stored().bucket().put(&key, format!("{first} 1 2").into()).await.unwrap();
    let flags = format!("--rollback --to {first} --expect-sequence 1");
    fixture.deploy(&flags).await.fails(5, "--allow-reopen");
    assert_eq!(deploy(fixture, &format!("{flags} --allow-reopen")).await, first);
}

pub(super) async fn damaged_current_version_has_a_way_out(fixture: &Fixture) {
    let app = fixture.stored();
    let key = |rest: &str| format!("apps/{}/{rest}", fixture.app);
    let open = deploy(fixture, "--actor room=x.wasm").await;
    let good = deploy(fixture, "--access room=existing").await;
    let damaged = deploy(fixture, "--actor room=y.wasm").await;
    let text = format!("{}unknown line\n", fixture.manifest().await);
    app.bucket().put(&key(&format!("{damaged}/manifest")), text.into()).await.unwrap();

    for verb in ["deploy --actor room=x.wasm", "deploy --rollback", "deploy show"] {
        fixture
            .run(&format!("{verb} --app APP"))
            .await
            .fails(5, "--rollback --to VERSION` (damaged_version)");
    }
    assert!(fixture.run("deploy ls --app APP").await.done().stdout.contains(good.as_str()));
    fixture.deploy(&format!("--rollback --to {open}")).await.fails(5, "access room: existing -> open");
    let back = format!("--rollback --to {good}");
    fixture.deploy(&back).await.fails(0, "values are not compared");
    assert_eq!(fixture.current().await.to_string(), format!("{good} 4 2"));

    // The log knows nothing of this version, so any class may be closed in it.
    app.bucket().put(&key("current"), "0123456789abcdef 5 2".into()).await.unwrap();
    fixture.deploy(&back).await.fails(5, "(reopens)");
    assert_eq!(deploy(fixture, &format!("{back} --allow-reopen")).await, good);

    app.bucket().delete(&key("current")).await.unwrap();
    assert_eq!(deploy(fixture, &format!("{back} --allow-reopen --expect-sequence 0")).await, good);
    assert_eq!(sequences(&fixture.recorded().await), [1, 2, 3, 4, 6, 7]);
}
