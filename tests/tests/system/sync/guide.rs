//! The second step of the guide, with its files as printed.

use charter_tests::{Background, DatabaseKind, Installation, Server, eventually};
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn triggers_of_the_guide_take_access_away_and_a_rollback_does_not() {
    let folder = tempfile::tempdir().unwrap();
    let page = include_str!("../../../../docs/integrate/sync.md");
    let block = |name: &str| page.split_once(&format!(" {name}\n")).unwrap().1.split_once("```").unwrap().0;
    for name in ["tracker.yaml", "sync.yaml"] {
        std::fs::write(folder.path().join(name), block(name)).unwrap();
    }
    let database = rusqlite::Connection::open(folder.path().join("tracker.db")).unwrap();
    database.execute_batch(block("tables.sql")).unwrap();
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let ada = server.set_up().await.unwrap();
    let charter = |arguments: &str, token: &str| {
        let mut command = installation.command().unwrap();
        command.env("CHARTER_SERVER", &server.url).env("CHARTER_TOKEN", token.trim());
        command.current_dir(folder.path()).args(arguments.split(' '));
        command
    };
    let create = "application create tracker --folder tracker --catalog tracker.yaml";
    let token = String::from_utf8(charter(create, ada.secret().unwrap()).output().unwrap().stdout).unwrap();
    let application = charter_tests::Caller::new(&server.url, Some(token.trim().to_owned()));
    let can = async |user: &str| {
        let question = json!({"user": user, "permission": "tracker.issue.read", "object": "issue:40"});
        application.post("/api/v1/check", &question).await.unwrap().body["allowed"] == true
    };

    assert!(charter("application sync sync.yaml --install-triggers", &token).status().unwrap().success());
    let _copy = Background(charter("application sync sync.yaml --follow", &token).spawn().unwrap());
    eventually("the tables are loaded", 60, async || can("1").await && can("2").await).await.unwrap();
    database.execute_batch("BEGIN; DELETE FROM memberships WHERE user_id = 1; ROLLBACK").unwrap();
    database.execute_batch("DELETE FROM memberships WHERE user_id = 2").unwrap();
    eventually("the member has left", 60, async || !can("2").await).await.unwrap();
    assert!(can("1").await);

    database.execute_batch("UPDATE users SET active = false WHERE id = 1").unwrap();
    eventually("the user is suspended", 60, async || !can("1").await).await.unwrap();
}
