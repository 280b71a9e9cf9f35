//! The promises of `charter deploy`. Each case quotes one.

use super::fixture::{Fixture, Ran, sequences};
use charter_events::Actor;

/// "deploy --access and --config for a class not in the version refused"
pub(super) async fn rule_or_config_for_unknown_class_is_refused(fixture: &Fixture) {
    fixture.write("plain.env", "GREETING=hello\n");
    fixture
        .deploy("--actor room=x.wasm --access rooms=existing")
        .await
        .fails(1, "--access names class `rooms`");
    assert_eq!(fixture.stored().stored_versions().await.unwrap(), []);
    fixture.deploy("--actor room=x.wasm").await.done();
    fixture.deploy("--access rooms=existing").await.fails(1, "--access names class `rooms`");
    fixture.deploy("--config rooms=plain.env").await.fails(1, "--config names class `rooms`");
    fixture
        .deploy("--actor hall=x.wasm --access room=existing")
        .await
        .fails(1, "--access names class `room`");
    assert_eq!(
        (fixture.current().await.sequence, fixture.stored().stored_versions().await.unwrap().len()),
        (1, 1)
    );
}

/// "a deploy without --access keeps the current rules"
pub(super) async fn deploy_without_access_keeps_the_rules(fixture: &Fixture) {
    fixture
        .deploy("--actor room=x.wasm --actor store=x.wasm --access room=existing --access store=internal")
        .await
        .done();
    let ran = fixture.deploy("--actor room=y.wasm --actor store=x.wasm --reason faster").await.done();
    let version = fixture.current().await.version;
    assert_eq!(
        ran.stdout,
        format!("class room: new code\nDeployed {} as version {version} (sequence 2).\n", fixture.app)
    );
    assert_eq!([fixture.rule("room").await, fixture.rule("store").await], ["existing", "internal"]);

    let again = fixture.deploy("--actor room=y.wasm --actor store=x.wasm").await.done();
    assert_eq!(
        again.stdout,
        format!("Nothing changed: {} is at version {version} (sequence 2).\n", fixture.app)
    );
    let recorded = fixture.recorded().await;
    let [_, second] = recorded.as_slice() else { panic!("{recorded:?}") };
    assert_eq!(second.actor, Actor::User(second.switch.requested_by.unwrap()));
    assert_eq!(
        (second.reason.as_deref(), second.switch.classes[1].access.as_str()),
        (Some("faster"), "internal")
    );
    assert_eq!(second.switch.differences, ["class room: new code"]);
}

/// "a configuration-only deploy copies the components"
pub(super) async fn configuration_only_deploy_copies_the_components(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm --actor store=y.wasm").await.done();
    let first = fixture.current().await;
    fixture.write("plain.env", "# a comment\nGREETING = hello\n");
    let ran = fixture.deploy("--config room=plain.env").await.done();
    assert!(ran.stdout.starts_with("config room: GREETING added\n"), "{ran:?}");
    assert!(ran.stderr.contains("from now on nodes ignore --access"), "{ran:?}");

    let second = fixture.current().await;
    assert!(second.version != first.version && second.has_marker && !first.has_marker);
    let version = fixture.stored().load(&second.version).await.unwrap();
    let files = ["x.wasm", "y.wasm"].map(|name| std::fs::read(fixture.path(name)).unwrap());
    assert!(version.components.values().eq(&files));
    assert_eq!(version.values[&"room".parse().unwrap()].to_canonical(), "GREETING='hello'\n");
    assert!(
        fixture.deploy("--config room=").await.done().stdout.starts_with("config room: GREETING removed\n")
    );
}

/// "--rollback that reopens refused without --allow-reopen, and prints existing -> open"
pub(super) async fn rollback_that_reopens_needs_the_flag(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();
    let first = fixture.current().await.version;
    fixture.deploy("--access room=existing").await.done();
    let refused = fixture.deploy("--rollback").await;
    refused.fails(5, "access room: existing -> open");
    refused.fails(5, "--allow-reopen");
    let planned = fixture.deploy("--rollback --allow-reopen --preview").await.done();
    assert!(planned.stdout.starts_with("access room: existing -> open\nWould roll"), "{planned:?}");
    assert_eq!(fixture.rule("room").await, "existing");

    let ran = fixture.deploy("--rollback --allow-reopen").await.done();
    let last_line = format!("Rolled {} back to version {first} (sequence 3).", fixture.app);
    assert_eq!(ran.stdout, format!("access room: existing -> open\n{last_line}\n"));
    assert_eq!(fixture.current().await.to_string(), format!("{first} 3 2"));
    assert_eq!(
        fixture.recorded().await.iter().map(|it| it.rollback).collect::<Vec<_>>(),
        [false, false, true]
    );
}

/// "two concurrent deploys, one with --access, one with --actor, end with one conflict and no lost rule"
pub(super) async fn concurrent_deploys_end_with_one_conflict(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm --actor store=x.wasm --access store=internal").await.done();
    let first = fixture.manifest().await;
    let lines = ["--access room=existing", "--actor room=y.wasm --actor store=x.wasm"];
    let hold = fixture.hold_switches();
    let rule = fixture.spawn(&fixture.admin(), &format!("deploy --app APP --reason 0 {}", lines[0]));
    let code =
        fixture.spawn(&fixture.admin_elsewhere(), &format!("deploy --app APP --reason 1 {}", lines[1]));
    fixture.wait_for_started(2, 2).await;
    drop(hold);

    let ran = [Ran::of(rule).await, Ran::of(code).await];
    let winner = ran.iter().position(|it| it.code == 0).unwrap_or_else(|| panic!("{ran:?}"));
    ran[1 - winner].fails(5, "(conflict)");
    assert_eq!(fixture.rule("room").await, ["existing", "open"][winner]);
    let recorded = fixture.recorded_up_to(2).await;
    assert_eq!((sequences(&recorded), &recorded[1].reason), (vec![1, 2], &Some(winner.to_string())));

    fixture.deploy(lines[1 - winner]).await.done();
    assert_eq!([fixture.rule("room").await, fixture.rule("store").await], ["existing", "internal"]);
    let room = "room".parse().unwrap();
    assert_ne!(fixture.manifest().await.classes[&room].component, first.classes[&room].component);
}

/// "a secret-looking value is warned about, and no value appears in the output or the logs"
pub(super) async fn secret_is_warned_about_and_never_shown(fixture: &Fixture) {
    fixture.write("one.env", "API_TOKEN=canary1\nDATABASE=postgres://app:canary2@db/app\nPLAIN=canary3\n");
    fixture.write("two.env", "API_TOKEN=canary4\n");
    fixture.write("broken.env", "canary5\n");
    let first = fixture.deploy("--actor room=x.wasm --config room=one.env").await.done();
    for (name, is_warned) in [("API_TOKEN", true), ("DATABASE", true), ("PLAIN", false)] {
        let warning = format!("warning: {name} of class room looks like a secret");
        assert_eq!(first.stderr.contains(&warning), is_warned, "{first:?}");
    }
    let broken = fixture.deploy("--config room=broken.env").await;
    broken.fails(1, "line 1");
    let mut shown = format!("{first:?}{broken:?}");
    for line in [
        "deploy --app APP --config room=two.env --preview -o json",
        "deploy --app APP --config room=two.env -o json",
        "deploy --app APP --rollback",
        "deploy show --app APP -o json",
        "deploy diff --app APP -o json",
        "deploy ls --app APP -o json",
        "audit -o json",
    ] {
        let ran = fixture.run(line).await.done();
        assert!(ran.stdout.contains("API_TOKEN"), "{line}: {ran:?}");
        shown += &format!("{ran:?}");
    }
    shown.extend(fixture.events().await.into_iter().map(|stored| String::from_utf8(stored.payload).unwrap()));
    shown += &fixture.fleet.server(0).unwrap().output();
    assert!(!shown.contains("canary"), "{shown}");
}

/// "deploy X, then Y, then X again: the third is a new directory whose previous is Y, and a rollback goes to Y"
pub(super) async fn same_classes_again_get_a_new_directory(fixture: &Fixture) {
    let mut versions = Vec::new();
    for component in ["x.wasm", "y.wasm", "x.wasm"] {
        fixture.deploy(&format!("--actor room={component}")).await.done();
        versions.push(fixture.current().await.version);
    }
    assert_eq!(fixture.stored().stored_versions().await.unwrap().len(), 3);
    assert_eq!(fixture.manifest().await.previous.as_ref(), Some(&versions[1]));
    fixture.deploy("--rollback").await.done();
    assert_eq!(fixture.current().await.to_string(), format!("{} 4", versions[1]));
    let audit =
        async || fixture.run("audit --events -q --type app.rolled_back --limit 1").await.done().stdout;
    let sentence = format!("  rolled {} back to version {}  ", fixture.app, versions[1]);
    charter_tests::eventually("the audit says it in a sentence", 60, async || {
        audit().await.contains(&sentence)
    })
    .await
    .unwrap();
}
