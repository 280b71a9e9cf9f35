//! `charter deploy --wait`.

use super::node::{Node, TIMEOUT_SECONDS};
use crate::deploy_cli::{closed::EMPTY_COMPONENT, fixture::Fixture};
use charter_tests::{Caller, eventually};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn deploy_waits_for_the_nodes_and_names_one_that_refuses() {
    let fixture = Fixture::on_folder().await;
    let alone = fixture.deploy("--actor room=x.wasm --wait").await.done();
    assert!(alone.stderr.contains("warning: no node runs acme/chat"), "{alone:?}");
    let nodes: [Node; 2] =
        tokio::join!(Node::start(&fixture, "--name one"), Node::start(&fixture, "--name two")).into();

    let waited = fixture.deploy("--actor room=y.wasm --wait -o json").await;
    assert!(waited.stderr.contains("2 nodes have applied it."), "{waited:?}");
    assert_eq!(waited.json()["sequence"], 2);
    for node in &nodes {
        assert_eq!(node.client.ready_sequence().await, Some(2));
    }

    fixture.write("empty.wasm", EMPTY_COMPONENT);
    fixture.deploy_as_another_tool(fixture.components(&[("room", "empty.wasm")])).await;
    let refused = fixture.deploy("--wait").await;
    refused.fails(1, "does not fit the world");
    refused.fails(1, "nothing was rolled back");
    assert!(["node one: ", "node two: "].iter().any(|name| refused.stderr.contains(name)), "{refused:?}");
    assert!(refused.stdout.contains("(sequence 3)"), "{refused:?}");

    // The paused node still reports its problem with the version before, which is no refusal of this one.
    let have_refused = async || {
        fixture
            .stored()
            .heartbeats()
            .await
            .unwrap()
            .iter()
            .all(|(_, heartbeat, _)| heartbeat.problem.is_some())
    };
    eventually("both nodes report their problem", TIMEOUT_SECONDS, have_refused).await.unwrap();
    nodes[1].signal("STOP");
    let late = fixture.deploy("--rollback --wait 2s").await;
    nodes[1].signal("CONT");
    late.fails(1, "not every node has applied sequence 4 within 2s");
    late.fails(1, "node two is at sequence 2: version ");
    let again = fixture.deploy("--wait").await.done();
    assert!(
        again.stdout.starts_with("Nothing changed") && again.stderr.contains("2 nodes have"),
        "{again:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn dead_node_is_not_waited_for_and_waiting_needs_the_permission_to_read() {
    let fixture = Fixture::on_folder().await;
    fixture.deploy("--actor room=x.wasm").await.done();
    let node = Node::start(&fixture, "--lease 6s").await;
    node.signal("KILL");

    let waited = fixture.deploy("--access room=internal --wait").await.done();
    assert!(waited.stderr.contains("warning: no node runs"), "{waited:?}");
    assert!(!fixture.stored().heartbeats().await.unwrap().is_empty());

    fixture.deploy("--wait 2h").await.fails(2, "at most an hour");
    fixture.run("deploy --wait 1s ls").await.fails(2, "come before their options");
    let token = serde_json::json!({"name": "ci", "permissions": ["core.app.deploy"]});
    let token = fixture.admin().post("/api/v1/user/me/tokens", &token).await.unwrap().expect(201).unwrap();
    let job = Caller::new(fixture.admin().url(), token.text("secret").map(str::to_owned));
    let blind = fixture.run_as(&job, "deploy --app APP --access room=existing --wait").await;
    assert!(blind.code != 0 && blind.stderr.contains("`--wait` needs `core.app.read`"), "{blind:?}");
    assert_eq!(fixture.rule("room").await, "existing");
}
