//! The log gets each switch once, whatever stops or comes between.

use super::{
    proxy::Mode,
    site::{Ran, Site, sequences},
};
use charter_deploy_bucket::Deploy;
use charter_events::Actor;
use charter_tests::eventually;
use tokio::process::Child;

pub(super) async fn deploy_ends_although_its_client_is_gone(site: &Site) {
    site.deploy("--actor room=x.wasm").await.done();
    let hold = site.hold_switches();
    let mut deploying = site.spawn(&site.admin(), "deploy --app APP --access room=existing");
    site.wait_for_started(2, 1).await;
    deploying.kill().await.unwrap();
    drop(hold);

    assert!(matches!(site.recorded_up_to(2).await[1].actor, Actor::User(_)));
    assert_eq!(site.rule("room").await, "existing");
}

pub(super) async fn switch_of_another_tool_is_recorded_by_the_system(site: &Site) {
    site.deploy("--actor room=x.wasm").await.done();
    let access = [("room".parse().unwrap(), "internal".parse().unwrap())].into();
    site.deploy_as_another_tool(Deploy { access, ..Deploy::default() }).await;

    site.deploy("--actor room=y.wasm").await.done();

    let recorded = site.recorded().await;
    assert_eq!(sequences(&recorded), [1, 2, 3]);
    assert_eq!((&recorded[1].actor, recorded[1].switch.requested_by), (&Actor::System, None));
    assert_eq!(recorded[1].switch.differences, ["access room: open -> internal"]);
}

pub(super) async fn restored_bucket_continues_after_the_last_sequence(site: &Site) {
    site.deploy("--actor room=x.wasm").await.done();
    let earlier = site.current().await;
    site.deploy("--actor room=y.wasm").await.done();
    site.stored()
        .bucket()
        .put(&format!("apps/{}/current", site.app), earlier.to_string().into())
        .await
        .unwrap();
    assert!(site.run("deploy show --app APP").await.done().stderr.contains("the log has reached sequence 2"));

    site.deploy("--actor room=y.wasm").await.fails(1, "add --expect-sequence 1");
    site.deploy("--expect-sequence 1").await.done();

    assert_eq!(site.current().await.to_string(), format!("{} 3", earlier.version));
    assert_eq!(sequences(&site.recorded().await), [1, 2, 3]);
}

/// Begins a deploy on the first server, which never learns that it has written `current`.
async fn switch_without_event(site: &Site, sequence: u64) -> Child {
    site.proxy.as_ref().unwrap().set(Mode::LoseNextResponse);
    let line = format!("deploy --app APP --access room=existing:{sequence} --reason number-{sequence}");
    let deploying = site.spawn(&site.admin(), &line);
    eventually("`current` is written", 60, async || site.current().await.sequence == sequence).await.unwrap();
    deploying
}

/// Needs S3 and two servers.
pub(super) async fn crash_after_the_switch_is_recorded_once(site: &mut Site) {
    site.deploy("--actor room=x.wasm").await.done();

    // At the next start, of both servers.
    site.fleet.kill(1).unwrap();
    let deploying = switch_without_event(site, 2).await;
    assert_eq!(sequences(&site.recorded().await), [1]);
    site.fleet.kill(0).unwrap();
    Ran::of(deploying).await.fails(1, "may or may not have been made");
    site.fleet.restart(1).await.unwrap();
    site.fleet.restart(0).await.unwrap();
    site.recorded_up_to(2).await;

    // By the housekeeping of the other server.
    let _never_answered = switch_without_event(site, 3).await;
    site.recorded_up_to(3).await;

    // Before the next deploy.
    let _never_answered = switch_without_event(site, 4).await;
    site.run_as(&site.admin_elsewhere(), "deploy --app APP --actor room=y.wasm").await.done();

    let recorded = site.recorded_up_to(5).await;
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

pub(super) async fn version_with_damaged_values_is_shown_and_rolled_back(site: &Site) {
    site.write("room.env", "A=1");
    site.deploy("--actor room=x.wasm --access room=internal").await.done();
    site.deploy("--config room=room.env").await.done();
    let key = format!("apps/{}/{}/room.config", site.app, site.current().await.version);
    site.stored().bucket().put(&key, "A='2'\n".into()).await.unwrap();

    assert!(site.run("deploy show --app APP").await.done().stdout.contains("internal"));
    site.deploy("--rollback").await.done();
}
