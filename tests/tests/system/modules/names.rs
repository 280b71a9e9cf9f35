//! How users name their game servers, and what the rows say they may do.

use super::*;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn rows_have_the_permissions_that_apply_to_them() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    fixture.call(&fixture.admin, "POST servers", json!({"name": "other"}), 201).await;
    fixture.cli("grant allow olga -p NAME.server.read -p NAME.server.stop --on NAME-server:other");
    let rows = fixture.call(&olga, "GET servers", Value::Null, 200).await["items"].take();
    let own = fixture.call(&olga, "GET servers/survival", Value::Null, 200).await["permissions"].take();
    let expected = "server.backup server.configure server.console server.manage server.read server.restart \
                    server.start server.stop serverfile.read serverfile.write";
    assert_eq!(own, expected.split(' ').map(|key| format!("minetest.{key}")).collect::<Value>());
    assert_eq!(rows[0]["permissions"], own);
    assert_eq!(rows[1]["permissions"], json!(["minetest.server.read", "minetest.server.stop"]));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn server_is_named_by_its_folder_among_those_that_the_caller_knows() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    fixture.cli("object folder create eu");
    let mine = json!({"name": "mine", "folder": "eu"});
    for name in ["finn", "sam"] {
        let user = fixture.user(name).await;
        fixture.cli(&format!("grant allow {name} -p NAME.server.create --on folder:eu"));
        fixture.cli(&format!("grant allow {name} -p NAME.node.local --on global"));
        let created = fixture.call(&user, "POST servers", mine.clone(), 201).await;
        assert_eq!(fixture.call(&user, "POST servers", mine.clone(), 409).await["code"], "name_taken");
        for route in ["GET servers/mine", "GET servers/eu/mine", "GET servers/eu%2Fmine"] {
            assert_eq!(fixture.call(&user, route, Value::Null, 200).await["id"], created["id"]);
        }
        fixture.call(&user, "PUT servers/eu/mine/files/start/files", json!(name), 204).await;
        assert_eq!(fixture.call(&user, "GET servers/mine/files/start/files", Value::Null, 200).await, name);
    }
    let hidden = fixture.call(&olga, "GET servers/eu/mine", Value::Null, 403).await;
    assert_eq!(fixture.call(&olga, "GET servers/eu/missing", Value::Null, 403).await, hidden);
    fixture.refused("application module call NAME DELETE servers/eu/mine", "ambiguous_name");
    fixture.call(&fixture.admin, "DELETE servers/mine", Value::Null, 404).await;
}
