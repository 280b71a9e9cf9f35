//! The log gets each switch once, whatever stops or comes between.

use super::fixture::{Fixture, Ran, sequences};
use charter_deploy_bucket::Deploy;
use charter_events::Actor;
use charter_test_services::{CommitFault, ProxyMode};
use charter_tests::eventually;
use tokio::process::Child;

pub(super) async fn deploy_ends_although_its_client_is_gone(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();
    let hold = fixture.hold_switches();
    let mut deploying = fixture.spawn(&fixture.admin(), "deploy --app APP --access room=existing");
    fixture.wait_for_started(2, 1).await;
    deploying.kill().await.unwrap();
    drop(hold);

    assert!(matches!(fixture.recorded_up_to(2).await[1].actor, Actor::User(_)));
    assert_eq!(fixture.rule("room").await, "existing");
}

pub(super) async fn switch_of_another_tool_is_recorded_by_the_system(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();
    let access = [("room".parse().unwrap(), "internal".parse().unwrap())].into();
    fixture.deploy_as_another_tool(Deploy { access, ..Deploy::default() }).await;

    fixture.deploy("--actor room=y.wasm").await.done();

    let recorded = fixture.recorded().await;
    assert_eq!(sequences(&recorded), [1, 2, 3]);
    assert_eq!((&recorded[1].actor, recorded[1].switch.requested_by), (&Actor::System, None));
    assert_eq!(recorded[1].switch.differences, ["access room: open -> internal"]);
}

pub(super) async fn restored_bucket_continues_after_the_last_sequence(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();
    let earlier = fixture.current().await;
    fixture.deploy("--actor room=y.wasm").await.done();
    fixture
        .stored()
        .bucket()
        .put(&format!("apps/{}/current", fixture.app), earlier.to_string().into())
        .await
        .unwrap();
    assert!(
        fixture.run("deploy show --app APP").await.done().stderr.contains("the log has reached sequence 2")
    );

    fixture.deploy("--actor room=y.wasm").await.fails(1, "add --expect-sequence 1");
    fixture.deploy("--expect-sequence 1").await.done();

    assert_eq!(fixture.current().await.to_string(), format!("{} 3", earlier.version));
    assert_eq!(sequences(&fixture.recorded().await), [1, 2, 3]);
}

/// Begins a deploy on the first server, which never learns that it has written `current`.
async fn switch_without_event(fixture: &Fixture, sequence: u64) -> Child {
    fixture.proxy.as_ref().unwrap().set(ProxyMode::AtNextCommit(CommitFault::WithholdResponse));
    let line = format!("deploy --app APP --access room=existing:{sequence} --reason number-{sequence}");
    let deploying = fixture.spawn(&fixture.admin(), &line);
    eventually("`current` is written", 60, async || fixture.current().await.sequence == sequence)
        .await
        .unwrap();
    deploying
}

/// Needs S3 and two servers.
pub(super) async fn crash_after_the_switch_is_recorded_once(fixture: &mut Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();

    // At the next start, of both servers.
    fixture.fleet.kill(1).unwrap();
    let deploying = switch_without_event(fixture, 2).await;
    assert_eq!(sequences(&fixture.recorded().await), [1]);
    fixture.fleet.kill(0).unwrap();
    Ran::of(deploying).await.fails(1, "may or may not have been made");
    fixture.fleet.restart(1).await.unwrap();
    fixture.fleet.restart(0).await.unwrap();
    fixture.recorded_up_to(2).await;

    // By the housekeeping of the other server.
    let _never_answered = switch_without_event(fixture, 3).await;
    fixture.recorded_up_to(3).await;

    // Before the next deploy.
    let _never_answered = switch_without_event(fixture, 4).await;
    fixture.run_as(&fixture.admin_elsewhere(), "deploy --app APP --actor room=y.wasm").await.done();

    let recorded = fixture.recorded_up_to(5).await;
    assert_eq!(sequences(&recorded), [1, 2, 3, 4, 5]);
    for completed in &recorded[1..4] {
        let sequence = completed.switch.sequence;
        assert_eq!(
            (&completed.actor, &completed.reason),
            (&Actor::System, &Some(format!("number-{sequence}")))
        );
        assert_eq!(completed.switch.requested_by, recorded[0].switch.requested_by);
        assert!(
            completed.switch.differences[0].ends_with(&format!("-> existing:{sequence}")),
            "{completed:?}"
        );
    }
}

pub(super) async fn version_with_damaged_values_is_shown_and_rolled_back(fixture: &Fixture) {
    fixture.write("room.env", "A=1");
    fixture.deploy("--actor room=x.wasm --access room=internal").await.done();
    fixture.deploy("--config room=room.env").await.done();
    let key = format!("apps/{}/{}/room.config", fixture.app, fixture.current().await.version);
    fixture.stored().bucket().put(&key, "A='2'\n".into()).await.unwrap();

    assert!(fixture.run("deploy show --app APP").await.done().stdout.contains("internal"));
    fixture.deploy("--rollback").await.done();
}
