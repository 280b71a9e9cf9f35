//! Two nodes on one bucket.

use super::world::{Answer, World, until};
use crate::faults::Point;
use futures_util::{FutureExt, future::join_all};
use std::collections::BTreeSet;

/// "two nodes started on a version with rules and no flags: an unknown name of an existing class answers 404 through
/// either node and leaves nothing in the bucket; an actor created by a call is reachable through both; configuration
/// reaches env.get on both; a rules-and-values deploy reaches both, after which outside requests are refused and calls
/// still reach the actor"
pub(super) async fn two_nodes_apply_the_deployed_rules_and_values(world: &World) {
    world.deploy("actor:front=1 actor:monitor=1 access:monitor=existing config:monitor=GREETING=hello").await;
    let (one, two) = tokio::join!(world.start(&[]), world.start(&[]));
    let nodes = [(&one, "one"), (&two, "two")];

    for (node, _) in nodes {
        assert_eq!(node.ask("monitor/unknown/add").await.problem(), "404 no_such_actor");
    }
    assert_eq!(world.keys("actors").await, [""; 0]);

    for (node, name) in nodes {
        let created = node.state(&format!("front/{name}/call/monitor/{name}/add")).await;
        assert_eq!(created["caller"], format!("actor:front/{name}"));
        for (through, _) in nodes {
            let state = through.state(&format!("monitor/{name}/state")).await;
            assert_eq!((&state["count"], &state["greeting"]), (&1.into(), &"hello".into()));
        }
    }

    world.deploy_to(&[&one, &two], "access:monitor=internal config:monitor=GREETING=goodbye").await;
    for (node, front) in nodes {
        for (_, name) in nodes {
            assert_eq!(node.ask(&format!("monitor/{name}/state")).await.problem(), "403 internal_class");
            assert_eq!(
                node.state(&format!("front/{front}/call/monitor/{name}/state")).await["greeting"],
                "goodbye"
            );
        }
    }
}

pub(super) async fn state_continues_on_the_other_node_after_a_crash(world: &World) {
    world.deploy("actor:room=1").await;
    let (one, two) = tokio::join!(world.start(&["--lease=6s"]), world.start(&[]));
    one.state("room/a/add").await;
    assert_eq!(two.state("room/a/add").await["events"], 2, "the request went to the first node");

    drop(one);

    until("the actor has moved", async || two.ask("room/a/state").await.status == 200).await;
    let state = two.state("room/a/add").await;
    assert_eq!((&state["count"], &state["inits"]), (&3.into(), &1.into()));
}

pub(super) async fn node_that_has_lost_an_actor_stores_nothing(world: &World) {
    world.deploy("actor:room=1").await;
    let (one, two) = tokio::join!(world.start(&[]), world.start(&[]));
    one.state("room/a/add").await;
    let held = one.router.node_state.faults.hold(Point::Open);

    // The first node still believes in its lease, as after a suspended machine.
    let (late, ()) = tokio::join!(one.ask("room/a/add"), async {
        let _held = held.await.unwrap();
        let record = format!("actors/acme/chat/{}", world.keys("actors/acme/chat").await[0]);
        let stored = world.app.bucket().get(&record, 1 << 20).await.unwrap().unwrap().bytes;
        let owner = one.router.node_state.lease.id().unwrap().to_string();
        let at = stored.windows(owner.len()).position(|window| window == owner.as_bytes()).unwrap();
        let orphaned =
            [&stored[..at], "0".repeat(owner.len()).as_bytes(), &stored[at + owner.len()..]].concat();
        world.app.bucket().put(&record, orphaned.into()).await.unwrap();
        two.state("room/a/add").await;
        two.state("room/a/add").await;
    });

    assert_eq!(late.problem(), "502 outcome_unknown");
    assert_eq!(one.state("room/a/state").await["count"], 3);
}

pub(super) async fn concurrent_requests_through_both_nodes_all_count(world: &World) {
    world.deploy("actor:room=1").await;
    let nodes = <[_; 2]>::from(tokio::join!(world.start(&[]), world.start(&[])));

    let states = join_all((0..40).map(|number| nodes[number % 2].state("room/new/add"))).await;

    let counts: BTreeSet<_> = states.iter().map(|state| state["count"].as_u64().unwrap()).collect();
    assert_eq!(counts, (1..=40).collect());
    assert!(states.iter().all(|state| state["inits"] == 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn node_whose_lease_has_lapsed_does_not_answer_from_memory() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&["--lease=6s"]).await;
    node.state("room/a/add").await;
    let held = node.router.node_state.faults.hold(Point::Open);

    let (read, ()) = tokio::join!(node.ask("room/a/state"), async {
        let _held = held.await.unwrap();
        world.set_reachable(false);
        until("the lease lapses", async || node.router.node_state.lease.id().is_none()).await;
    });

    assert_eq!(read.problem(), "502 outcome_unknown");
}

#[tokio::test(flavor = "multi_thread")]
async fn what_the_bucket_shows_of_a_node_is_not_enough_to_pose_as_one() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let _node = world.start(&[]).await;
    let (id, heartbeat, _) = world.app.heartbeats().await.unwrap().remove(0);
    let certificate = reqwest::Certificate::from_pem(heartbeat.peer.certificate.as_bytes()).unwrap();
    let client = reqwest::Client::builder().tls_certs_only([certificate]).no_proxy().build().unwrap();

    for token in [String::new(), format!("{id}:"), format!("{id}:{}", heartbeat.peer.secret_digest)] {
        let request =
            client.post(format!("https://{}/v1/messages", heartbeat.peer.address)).bearer_auth(token);
        assert_eq!(Answer::of(request).await.status, 401);
    }
}

/// Otherwise its actors would be unreachable until its lease is over.
#[tokio::test(flavor = "multi_thread")]
async fn node_that_stops_while_it_writes_a_heartbeat_leaves_none() {
    let world = World::on_folder();
    for _ in 0..10 {
        let node = world.try_start(&[]).await.unwrap();
        let node_state = std::sync::Arc::clone(&node.router.node_state);
        while node_state.lease.pause().now_or_never().is_some() {
            node_state.version_watcher.hurry.notify_one();
            tokio::task::yield_now().await;
        }
        node.stop().await;
    }

    assert_eq!(world.app.heartbeats().await.unwrap().len(), 0);
}
