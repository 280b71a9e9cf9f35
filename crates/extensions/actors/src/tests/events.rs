//! The class that an event takes, and its values. Each race runs again with its guard taken out.

use super::world::{World, until};
use crate::faults::{Mutant, Point};
use serde_json::json;

/// "request B is admitted at the front door under open and queues behind A (held at the open fault point); a deploy
/// making the class internal lands; B is refused 403 (mutation: let the front door decide)"
pub(super) async fn queued_request_is_decided_by_the_class_that_it_takes(world: &World) {
    for (mutant, status_of_b) in [(None, 403), (Some(Mutant::IngressDecides), 200)] {
        let open = world.deploy("actor:room=1 access:room=open").await;
        let node = world.start_mutant(mutant).await;
        let held = node.router.node_state.faults.hold(Point::Open);

        let (a, b) = tokio::join!(node.ask("room/a/add"), async {
            let held = held.await.unwrap();
            let deploy = async {
                until("B is queued", async || node.router.mailboxes.waiting_events() == 1).await;
                world.deploy_to(&[&node], "access:room=internal").await;
                drop(held);
            };
            tokio::join!(node.ask("room/a/add"), deploy).0
        });

        assert_eq!((a.status, b.status), (200, status_of_b), "{mutant:?}");
        assert_eq!(a.headers["charter-sequence"], open.sequence.to_string());
        assert_eq!(b.headers["charter-sequence"], (open.sequence + 1).to_string());
        node.stop().await;
    }
}

/// "request B to an existing actor of an existing class waits in its existence check (a bucket whose listing is held);
/// a deploy changing the code and making the class internal lands; B runs on the code it took (mutation: take the class
/// again in prepare)"
///
/// The existence check reads the actor's record here, so that read is what waits.
pub(super) async fn request_runs_on_the_code_that_admitted_it(world: &World) {
    for (mutant, build) in [(None, "BUILD-0001"), (Some(Mutant::TakeClassAgain), "BUILD-0002")] {
        world.deploy("actor:room=1 access:room=existing:a").await;
        let creator = world.start(&[]).await;
        creator.state("room/a/add").await;
        creator.stop().await;
        world.deploy("access:room=existing").await;
        let node = world.start_mutant(mutant).await;
        let held = node.router.node_state.faults.hold(Point::Existence);

        let (b, ()) = tokio::join!(node.state("room/a/state"), async {
            let _held = held.await.unwrap();
            world.deploy_to(&[&node], "actor:room=2 access:room=internal").await;
        });

        assert_eq!(b["build"], build, "{mutant:?}");
        assert_eq!(node.ask("room/a/state").await.problem(), "403 internal_class");
        node.stop().await;
    }
}

/// "a configuration-only deploy changes what env.get returns, without rerunning on-init, and drops the instance
/// (mutation: keep it)"
pub(super) async fn new_values_drop_the_instance_and_keep_the_database(world: &World) {
    for (mutant, name, events) in [(None, "a", 1), (Some(Mutant::KeepInstance), "b", 3)] {
        world.deploy("actor:room=1 access:room=open config:room=GREETING=hello").await;
        let node = world.start_mutant(mutant).await;
        let add = async || {
            let state = node.state(&format!("room/{name}/add")).await;
            json!([state["greeting"], state["inits"], state["count"], state["events"]])
        };
        assert_eq!(add().await, json!(["hello", 1, 1, 1]));

        world.deploy_to(&[&node], "access:room=existing").await;
        assert_eq!(add().await, json!(["hello", 1, 2, 2]), "a new rule keeps the instance");
        world.deploy_to(&[&node], "config:room=GREETING=goodbye").await;
        assert_eq!(add().await, json!(["goodbye", 1, 3, events]), "{mutant:?}");
        world.deploy_to(&[&node], "actor:room=2").await;
        assert_eq!(add().await, json!(["goodbye", 2, 4, 1]), "new code runs on-init");
        node.stop().await;
    }
}

/// "a node --env value wins by name"
pub(super) async fn value_of_the_node_wins_by_name(world: &World) {
    world.deploy("actor:room=1 actor:other=1 config:room=A=deployed;B=deployed").await;
    let file = world.file("B=own\nC=secret\n");
    let flags = ["room", "removed"].map(|class| format!("--env={class}={}", file.display()));

    let node = world.start(&[&flags[0], &flags[1]]).await;

    for (name, value) in [("A", "deployed"), ("B", "own"), ("C", "secret")] {
        assert_eq!(node.ask(&format!("room/a/env/{name}")).await.text, value);
    }
    assert_eq!(node.ask("other/a/env/C").await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn flags_apply_until_rules_are_deployed_and_never_again() {
    let world = World::on_folder();
    world.deploy("actor:room=1 actor:other=1").await;
    let node = world.start(&["--access=room=internal"]).await;
    assert_eq!(node.ask("room/a/state").await.problem(), "403 internal_class");

    world.deploy_to(&[&node], "access:other=internal").await;
    assert_eq!(node.ask("room/a/state").await.status, 200);
    world.deploy_to(&[&node], "access:other=open").await;
    assert_eq!(node.ask("room/a/state").await.status, 200, "the marker stays in format 1");

    let error = world.try_start(&["--access=room=internal"]).await.err().unwrap().to_string();
    assert!(error.contains("`charter deploy --app acme/chat --access 'room=internal'`"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn node_without_an_app_takes_classes_and_rules_from_its_flags() {
    let world = World::on_folder();
    let actor = format!("--actor=room={}", world.file(super::world::probe(1)).display());
    let node = world.start(&[&actor, "--access=room=existing:room 1"]).await;
    assert_eq!(node.state("room/room%201/state").await["name"], "room 1");
    assert_eq!(node.ask("room/room%202/state").await.problem(), "404 no_such_actor");

    let env = format!("--env=rom={}", world.file("A=b").display());
    for (flags, message) in [
        (&[env.as_str()][..], "--env names class `rom`"),
        (&["--access=rom=internal"], "--access names class `rom`"),
        (&["--access=room=internal", "--access=room=open"], "twice"),
        (&["--lease=500ms"], "three times"),
    ] {
        let error = world.try_start(&[&[actor.as_str()], flags].concat()).await.err().unwrap().to_string();
        assert!(error.contains(message), "{error}");
    }
}
