//! A server on PostgreSQL decides a command before it knows whether the key has a record.

use charter_test_services::{CommitFault, Postgres};
use charter_tests::{Installation, Server, start_link};
use reqwest::Method;
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn command_takes_effect_once_on_postgres() {
    let postgres = Postgres::start().unwrap();
    let database = postgres.database("charter").unwrap();
    let link = start_link(postgres.port()).await.unwrap();
    let mut linked = database.clone();
    for url in [&mut linked.server_url, &mut linked.owner_url] {
        *url = url.replace(&format!(":{}/", postgres.port()), &format!(":{}/", link.port()));
    }
    let installation = Installation::in_database(linked).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let count = |event: &str| {
        database.sql(&format!("SELECT count(*) FROM log.events WHERE type = '{event}'")).unwrap()
    };

    // A connection that breaks before or after the append does not reach the caller.
    for (slug, fault) in [("before", CommitFault::LoseRequest), ("after", CommitFault::LoseResponse)] {
        let group = json!({"slug": slug});
        let (broken, created) =
            tokio::join!(link.fail_next_commit(fault), admin.post("/api/v1/groups", &group));
        broken.unwrap();
        created.unwrap().expect(201).unwrap();
    }
    assert_eq!(count("group.created"), "2");

    // The state in memory would accept the repetition, so only the database can refuse it.
    let member = "/api/v1/groups/after/members/ada";
    let add = || admin.request(Method::PUT, member).header("idempotency-key", "once");
    admin.send(add()).await.unwrap().expect(204).unwrap();
    admin.send(admin.request(Method::DELETE, member)).await.unwrap().expect(204).unwrap();
    admin.send(add()).await.unwrap().expect(204).unwrap();
    assert_eq!(count("group.member_added"), "1");
}
