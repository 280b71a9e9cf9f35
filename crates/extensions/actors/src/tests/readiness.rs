//! Versions that a node refuses, and outages.

use super::world::{World, deploy_of, probe, until};
use crate::{Node, faults::Point};
use charter_deploy_bucket::Current;

async fn problem_with(node: &Node, text: &str) {
    until(&format!("the node reports `{text}`"), async || {
        let answer = node.get("/readyz").await;
        answer.status == 503
            && answer.json()["problem"].as_str().is_some_and(|problem| problem.contains(text))
    })
    .await;
}

/// "a node that read a version it cannot apply reports not ready; a bucket outage does not"
pub(super) async fn unusable_version_makes_a_node_unready_and_an_outage_does_not(world: &World) {
    world.deploy("actor:room=1 access:room=existing:a config:room=GREETING=hello").await;
    let node = world.start(&["--lease=6s"]).await;
    node.state("room/a/add").await;

    world.set_reachable(false);
    until("the lease lapses", async || node.router.node_state.lease.id().is_none()).await;
    assert_eq!(node.get("/readyz").await.status, 200);
    assert_eq!(node.ask("room/a/state").await.problem(), "503 unavailable");
    world.set_reachable(true);
    until("the actor answers again", async || node.ask("room/a/state").await.status == 200).await;

    let mut broken = deploy_of("access:room=open config:room=GREETING=goodbye");
    broken.components.insert("room".parse().unwrap(), probe(2).slice(..1_000));
    let plan = world.app.plan_deploy(broken).await.unwrap();
    world.app.upload(&plan).await.unwrap();
    world.app.switch(&plan).await.unwrap();

    problem_with(&node, "class `room`: it does not compile").await;
    let state = node.state("room/a/state").await;
    assert_eq!((&state["build"], &state["greeting"]), (&"BUILD-0001".into(), &"hello".into()));
    assert_eq!(node.ask("room/b/state").await.problem(), "404 no_such_actor");
    until("the heartbeat has the problem", async || {
        world.app.heartbeats().await.unwrap().iter().any(|(_, heartbeat, _)| heartbeat.problem.is_some())
    })
    .await;

    world.deploy_to(&[&node], "actor:room=2").await;
    assert_eq!(node.get("/readyz").await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_kind_of_bad_offer_is_refused_whole_and_the_node_recovers() {
    let world = World::on_folder();
    let node = world.try_start(&[]).await.unwrap();
    problem_with(&node, "nothing is deployed").await;
    let first = world.deploy("actor:room=1").await;
    let good = world.deploy_to(&[&node], "access:room=internal config:room=A=1").await;
    let plan = world.app.plan_deploy(deploy_of("access:room=open config:room=A=2")).await.unwrap();
    world.app.upload(&plan).await.unwrap();
    let put = async |key: &str, bytes: &[u8]| {
        world.app.bucket().put(&format!("apps/acme/chat/{key}"), bytes.to_vec().into()).await.unwrap();
    };
    let refuses = async |current: String, problem: &str| {
        put("current", current.as_bytes()).await;
        problem_with(&node, problem).await;
        assert_eq!(node.ask("room/a/state").await.problem(), "403 internal_class");
        put("current", good.to_string().as_bytes()).await;
        until("the node is ready again", async || node.get("/readyz").await.status == 200).await;
    };

    refuses(first.to_string(), "has applied 2 already").await;
    refuses(Current { sequence: 2, ..plan.target.clone() }.to_string(), "has applied 2 already").await;
    refuses(format!("{} 3 3", plan.target.version), "marker is unknown").await;
    refuses("0123456789abcdef 3 2".into(), "is not in the bucket").await;
    let manifest = plan.manifest.to_string();
    for (file, bytes, problem) in [
        ("room.config", b"A='3'\n".to_vec(), "room.config` can't be used: its digest"),
        ("room.config", vec![b'A'; 700_000], "more than 65536 bytes"),
        ("room.wasm", probe(2).to_vec(), "room.wasm` can't be used: its digest"),
        ("manifest", manifest.replace("room", "other").into(), "does not match the id"),
        ("manifest", format!("{manifest}secret room x\n").into(), "line 5"),
        ("manifest", manifest.replace("manifest 2", "manifest 3").into(), "the format is unknown"),
    ] {
        put(&format!("{}/{file}", plan.target.version), &bytes).await;
        refuses(plan.target.to_string(), problem).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn node_that_is_behind_gives_up_actors_and_refuses_those_that_ran_the_newer_deploy() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let (behind, ahead) = tokio::join!(world.start(&[]), world.start(&[]));
    behind.state("room/a/add").await;
    // The first node reads the version only after it was damaged.
    let held = behind.router.node_state.faults.hold(Point::Load);
    let newer = world.deploy_to(&[&ahead], "actor:room=2").await;
    world.app.bucket().delete(&format!("apps/acme/chat/{}/room.wasm", newer.version)).await.unwrap();
    drop(held.await.unwrap());

    let state = ahead.state("room/a/add").await;

    assert_eq!((&state["build"], &state["count"]), (&"BUILD-0002".into(), &2.into()));
    problem_with(&behind, "it is missing").await;
    assert_eq!(behind.ask("room/a/state").await.problem(), "503 behind");
    ahead.stop().await;
    assert_eq!(behind.ask("room/a/state").await.problem(), "503 behind");
    assert_eq!(behind.state("room/b/state").await["build"], "BUILD-0001");
}
