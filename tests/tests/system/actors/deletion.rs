//! `charter-actors delete`.

use super::{
    node::{Node, credentials, is_in_bucket, program},
    socket::Socket,
};
use crate::deploy_cli::fixture::{Fixture, Ran};
use std::process::Stdio;
use tokio::process::Command;

async fn delete(fixture: &Fixture, arguments: &str) -> Ran {
    let mut command = Command::new(program("actors"));
    command.env_clear().envs(credentials(fixture)).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.args(["delete", "--app", &fixture.app, "--bucket", &fixture.address]).args(arguments.split(' '));
    Ran::of(command.kill_on_drop(true).spawn().unwrap()).await
}

pub(super) async fn actor_is_deleted_with_or_without_its_node(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();
    let mut node = Node::start(fixture, "--lease 6s").await;
    let client = node.client.clone();
    let with_snapshot = "CREATE TABLE t AS SELECT 'private-note', zeroblob(200000)";
    client.post("room/private-name/sql", with_snapshot).await.done();
    client.get("room/private-name/alarm/9000000").await.done();
    client.get("room/private-name/add").await.done();
    client.get("room/neighbour/add").await.done();
    let mut socket = Socket::open(&client, "room/private-name", None).await.unwrap();
    assert_eq!(socket.next().await, "hello");
    fixture.deploy("--access room=existing --wait").await.done();
    assert!(is_in_bucket(fixture, "private-note").await);
    let alarms = format!("alarms/{}", fixture.app);
    let marker = fixture.stored().bucket().list(&alarms).await.unwrap().remove(0).name;

    delete(fixture, "room private-name").await.done();

    client.get("room/private-name/state").await.refused(404, "no_such_actor");
    assert_eq!(socket.next().await, "closed 1001");
    assert!(!is_in_bucket(fixture, "private-n").await);
    assert_eq!(fixture.stored().heartbeats().await.unwrap().len(), 1);
    assert_eq!(client.get("room/neighbour/state").await.done()["count"], 1);
    let created_again = client.get("room/neighbour/call/room/private-name/state").await.done();
    assert!(created_again["count"] == 0 && created_again["inits"] == 1, "{created_again}");
    delete(fixture, "room misspelt").await.fails(1, "has no actor room/misspelt");

    node.signal("KILL");
    node.exit_code().await;
    delete(fixture, "--wait 10ms room private-name").await.fails(1, "was not deleted");
    // An interrupted deletion leaves this behind.
    fixture.stored().bucket().put(&format!("{alarms}/{marker}"), "private-name".into()).await.unwrap();
    delete(fixture, "room private-name").await.done();
    assert!(!is_in_bucket(fixture, "private-n").await);
}
