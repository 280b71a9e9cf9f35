//! The flags and the log of `charter-actors serve --app`.

use super::node::{Node, is_in_bucket, program};
use crate::deploy_cli::fixture::Fixture;

const NEVER_DEPLOYED: &str = "has never deployed access rules, so every class is open";
const IGNORED: &str = "--access is ignored";

/// "serve --app starting on a format-2 version"
///
/// "Each applied version logs every class's effective mode"
pub(super) async fn node_starts_on_a_version_of_format_2(fixture: &Fixture) {
    fixture.write("room.env", "GREETING=Servus\n");
    let classes = "--actor room=x.wasm --actor vault=x.wasm --actor door=x.wasm";
    let rules = "--access room=existing:lobby --access vault=internal";
    fixture.deploy(&format!("{classes} {rules} --config room=room.env")).await.done();
    assert!(fixture.manifest().await.to_string().starts_with("wasmkeep-manifest 2\n"));

    let node = Node::start(fixture, "").await;

    let listed = node.client.get("room/lobby/state").await;
    assert_eq!(listed.decided_by, Some((fixture.current().await.version.to_string(), 1)));
    assert_eq!(listed.done()["greeting"], "Servus");
    node.client.get("room/other/state").await.refused(404, "no_such_actor");
    node.client.get("vault/a/state").await.refused(403, "internal_class");
    node.client.get("door/a/call/vault/a/state").await.done();
    fixture.deploy("--access vault=existing --wait").await.done();
    let modes = ["room is existing:lobby", "door is open", "vault is internal", "vault is existing"];
    assert_eq!(modes.map(|mode| node.logged("INFO", &format!("class {mode}"))), [2, 2, 1, 1]);
    assert_eq!(node.logged("WARN", NEVER_DEPLOYED), 0);
}

/// "serve --app --access accepted without the marker (and the flag ignored after a version with rules), refused with
/// it"
pub(super) async fn access_flag_lasts_until_rules_are_deployed(fixture: &Fixture) {
    const FLAG: &str = "--access room=internal";
    fixture.deploy("--actor room=x.wasm --actor hall=x.wasm").await.done();
    let node = Node::start(fixture, FLAG).await;
    node.client.get("room/a/state").await.refused(403, "internal_class");
    node.client.get("hall/a/state").await.done();
    assert_eq!(node.logged("INFO", "class room is internal"), 1);
    assert_eq!([node.logged("WARN", NEVER_DEPLOYED), node.logged("WARN", IGNORED)], [0, 0]);

    fixture.deploy("--access hall=internal --wait").await.done();
    node.client.get("room/a/state").await.done();
    node.client.get("hall/a/state").await.refused(403, "internal_class");
    assert_eq!([node.logged("INFO", "class room is open"), node.logged("WARN", IGNORED)], [1, 1]);

    // The marker outlives the rules.
    fixture.deploy("--rollback --allow-reopen --wait").await.done();
    node.client.get("room/a/state").await.done();
    let mut late = Node::spawn(fixture, &fixture.address, FLAG);
    assert_eq!(late.exit_code().await, Some(1));
    let instead = format!("charter deploy --app {} --access 'room=internal'", fixture.app);
    assert!(late.log().contains(&instead) && !late.log().contains("listening on"));
}

/// "no value appears in the output or the logs"
///
/// "no secret value may reach the bucket"
///
/// "A name set by both is logged once per version applied, as a warning naming the class and the variable, never a
/// value."
pub(super) async fn values_stay_out_of_the_log_and_secrets_out_of_the_bucket(fixture: &Fixture) {
    const BOTH: &str = "API_TOKEN of class room is deployed, and also set by --env";
    fixture.write("room.env", "GREETING=deployed-value-1\nAPI_TOKEN=deployed-value-2\n");
    fixture.write("secrets.env", "API_TOKEN=node-value-1\nPASSWORD=node-value-2\n");
    fixture.deploy("--actor room=x.wasm --config room=room.env").await.done();
    let mut node = Node::start(fixture, "--env room=secrets.env").await;
    let values =
        [("GREETING", "deployed-value-1"), ("API_TOKEN", "node-value-1"), ("PASSWORD", "node-value-2")];
    for (name, value) in values {
        assert_eq!(node.client.get(&format!("room/a/env/{name}")).await.done(), value);
    }
    node.client.get("room/a/add").await.done();
    node.client.get("room/a/trap").await.refused(500, "actor_failed");
    assert_eq!(node.logged("WARN", BOTH), 1);
    fixture.deploy("--access room=existing --wait").await.done();
    assert_eq!([node.logged("WARN", BOTH), node.logged("WARN", "also set by --env")], [2, 2]);

    // Another tool switches back to a version whose values are damaged, which the node logs as its problem.
    fixture.write("room.env", "GREETING=deployed-value-3\n");
    fixture.deploy("--config room=room.env").await.done();
    let app = fixture.stored();
    let version = fixture.current().await.version;
    fixture.deploy("--access room=open --wait").await.done();
    let key = format!("apps/{}/{version}/room.config", fixture.app);
    app.bucket().put(&key, "GREETING='deployed-value-4\n".into()).await.unwrap();
    let current = format!("{version} 5 2");
    app.bucket().put(&format!("apps/{}/current", fixture.app), current.into()).await.unwrap();
    node.client.until_it_has_a_problem().await;
    assert_eq!(node.logged("ERROR", &key), 1);

    fixture.write("broken.env", "API_TOKEN='node-value-3\n");
    let mut refused = Node::spawn(fixture, &fixture.address, "--env room=broken.env");
    assert_eq!(refused.exit_code().await, Some(1));
    assert!(refused.log().contains("broken.env") && refused.log().contains("line 1"));

    assert!(is_in_bucket(fixture, "deployed-value-1").await && !is_in_bucket(fixture, "node-value").await);
    node.signal("TERM");
    assert_eq!(node.exit_code().await, Some(0));
    assert!(!(node.log() + &refused.log()).contains("-value-"));
}

/// "A node with --app, no --access and no marker logs a warning at start that the app has never deployed access rules"
///
/// "--env for a class not served is refused at start without --app, as before. With --app it is a warning: […] the
/// values reach the class if a later deploy brings it (back)."
pub(super) async fn open_app_and_missing_class_are_warned_about(fixture: &Fixture) {
    const MISSING: &str = "--env names class hall";
    fixture.write("hall.env", "GREETING=Moin\n");
    fixture.deploy("--actor room=x.wasm").await.done();

    let node = Node::start(fixture, "--env hall=hall.env").await;

    assert_eq!([node.logged("WARN", NEVER_DEPLOYED), node.logged("WARN", MISSING)], [1, 1]);
    assert!(node.client.get("room/a/state").await.done()["greeting"].is_null());
    fixture.deploy("--actor room=x.wasm --actor hall=x.wasm --wait").await.done();
    assert_eq!(node.client.get("hall/a/state").await.done()["greeting"], "Moin");
    assert_eq!(node.logged("WARN", MISSING), 1);

    let mut without_app = tokio::process::Command::new(program("actors"));
    without_app.args("serve --actor room=x.wasm --env hall=hall.env --listen 127.0.0.1:0".split(' '));
    let ended = without_app.current_dir(fixture.path(".")).kill_on_drop(true).output().await.unwrap();
    let log = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.code() == Some(1) && log.contains("--env names class `hall`"), "{log}");
}
