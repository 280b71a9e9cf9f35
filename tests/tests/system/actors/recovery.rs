//! An actor whose node is killed.

use super::node::{Node, TIMEOUT_SECONDS};
use crate::deploy_cli::fixture::Fixture;

pub(super) async fn state_survives_kill_and_continues_on_the_other_node(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();
    let (mut first, second) =
        tokio::join!(Node::start(fixture, "--lease 6s"), Node::start(fixture, "--lease 6s"));
    // The actor lives on the node that first needs it, so one instance gets all three events.
    for (count, node) in (1..).zip([&first, &second, &first]) {
        let state = node.client.get("room/a/add").await.done();
        assert!(state["count"] == count && state["events"] == count, "{state}");
    }

    first.signal("KILL");
    assert_eq!(first.exit_code().await, None);

    let state = second.client.read_patiently("room/a/state", "").await;
    assert!(state["count"] == 3 && state["inits"] == 1 && state["events"] == 1, "{state}");
    assert_eq!(second.client.get("room/a/add").await.done()["count"], 4);
    first.restart();
    let first = first.ready(TIMEOUT_SECONDS).await;
    let state = first.client.get("room/a/add").await.done();
    assert!(state["count"] == 5 && state["events"] == 3, "{state}");
}
