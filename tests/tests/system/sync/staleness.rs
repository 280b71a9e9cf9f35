//! A stale copy gives no yes, and nothing else is refused as stale.

use super::{
    database::Kind,
    rules::{loaded, mark, wait_for_log},
    tracker::{FILE, READ, Tracker},
};
use charter_follower::{Follower, FollowerConfig, Scope, StaleError, Token};
use charter_tests::{Background, Metrics, eventually};
use serde_json::{Value, json};
use std::time::Duration;

async fn following_with_short_age(tracker: &Tracker) -> Background {
    tracker.set_max_age(5).await;
    let copy = tracker.follow(&[]);
    tracker.wait_for_first_report().await;
    copy
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dead_command_leaves_no_yes_on_any_route() {
    let mut tracker = loaded(Kind::Sqlite).await;
    drop(following_with_short_age(&tracker).await);
    let removal = "DELETE FROM memberships WHERE user_id = 1";
    tracker.database.run(&format!("{removal}; INSERT INTO charter_marks (changed) VALUES ('team:1')")).await;

    eventually("the data is stale", 30, async || tracker.answer(1, 11).await.is_none()).await.unwrap();

    let check = json!({"user": "1", "permission": READ, "object": "task:11"});
    let list = json!({"user": "1", "permission": READ, "type": "task", "parent_types": ["project"]});
    let page = json!({"user": "1", "permission": READ, "type": "task"});
    let mut of_administrator = check.clone();
    of_administrator["user"] = format!("tracker:{}", tracker.username(1).await).into();
    for (caller, path, body) in [
        (&tracker.application, "/api/v1/check", &check),
        (&tracker.application, "/api/v1/filter", &list),
        (&tracker.application, "/api/v1/allowed-objects", &page),
        (&tracker.administrator, "/api/v1/check", &of_administrator),
    ] {
        let response = caller.post(path, body).await.unwrap();
        assert_eq!((response.status, response.code()), (503, "sync_stale"), "{path}: {}", response.body);
    }
    let evaluation = json!({
        "subject": {"type": "user", "id": "1"}, "action": {"name": READ}, "resource": {"type": "task", "id": "11"},
    });
    let evaluated = tracker.application.post("/access/v1/evaluation", &evaluation).await.unwrap();
    assert_eq!(evaluated.body["decision"], false, "{}", evaluated.body);
    let explanation = tracker.application.request("POST".parse().unwrap(), "/api/v1/explain");
    let explained = explanation.json(&check).send().await.unwrap();
    assert_eq!(explained.status(), 200);
    assert_eq!(explained.headers()["sync-stale"], "tracker");
    assert_eq!(tracker.status().await["stale"], true);
    let gauge = r#"charter_application_stale{application="tracker"}"#;
    let is_measured =
        async || Metrics::fetch(&tracker.administrator).await.unwrap().value(gauge) == Some(1.0);
    eventually("the metric shows it", 30, is_measured).await.unwrap();

    let _copy = tracker.follow(&[]);
    let is_current = async || {
        let answer = tracker.answer(1, 11).await;
        assert_ne!(answer, Some(true), "the removed member got a yes");
        answer.is_some() && tracker.answer(2, 21).await == Some(true)
    };
    eventually("the data is current", 30, is_current).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn gateway_follower_and_feed_know_that_the_data_is_stale() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let gateway = tracker.restart_with_gateway().await;
    let gateway = tracker.administrator.with_url(&gateway);
    let token = Token::new(tracker.administrator.secret().unwrap().to_owned());
    let follower = Follower::start(FollowerConfig::new(tracker.administrator.url(), token)).await.unwrap();
    let user = tracker.application.get("/api/v1/users/1").await.unwrap().text("id").unwrap().parse().unwrap();
    let task = tracker.object("task/11").await.unwrap()["id"].as_str().unwrap().parse().unwrap();
    let followed = || follower.check(user, &READ.parse().unwrap(), Scope::Object(task), follower.now());
    let passes_gateway = async || {
        let request =
            gateway.request("GET".parse().unwrap(), "/auth/nginx").header("X-Forwarded-Method", "GET");
        let request = request.header("X-Forwarded-Host", "app.example.org").header("X-Forwarded-Uri", "/11");
        request.send().await.unwrap().status().is_success()
    };
    let feed = format!("/api/v1/access-changes?permission={READ}");
    let has_caught_up = async || tracker.application.get(&feed).await.unwrap().body["caught_up"] == true;
    assert!(followed().unwrap().allowed() && passes_gateway().await && has_caught_up().await);

    drop(following_with_short_age(&tracker).await);
    eventually("the data is stale", 30, async || tracker.answer(1, 11).await.is_none()).await.unwrap();

    assert!(!passes_gateway().await);
    assert!(!has_caught_up().await);
    let is_stale = async || matches!(followed(), Err(StaleError::Sync(_)));
    eventually("the follower knows", 30, is_stale).await.unwrap();
    assert!(follower.fresh_policy().is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn owner_cannot_share_while_the_data_is_stale_but_can_take_a_share_back() {
    let tracker = loaded(Kind::Sqlite).await;
    let as_owner = async |change: Value| {
        let request = tracker.application.request("POST".parse().unwrap(), "/api/v1/changes");
        let request = request.header("Charter-Acting-For", "3").json(&json!({"changes": [change]}));
        tracker.application.send(request).await.unwrap()
    };
    let share =
        |permission: &str| json!({"subject": "user:2", "permissions": [permission], "scope": "task:21"});
    drop(following_with_short_age(&tracker).await);
    tracker.set_max_age(0).await;
    as_owner(json!({"grant": share(READ)})).await.expect(200).unwrap();
    tracker.set_max_age(5).await;
    eventually("the data is stale", 30, async || tracker.answer(3, 21).await.is_none()).await.unwrap();

    let refused = as_owner(json!({"grant": share("tracker.task.manage")})).await;

    assert_eq!((refused.status, refused.code()), (503, "sync_stale"), "{}", refused.body);
    as_owner(json!({"grant": share(READ), "remove": true})).await.expect(200).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn administrator_removes_the_maximum_age_and_the_application_cannot() {
    let tracker = loaded(Kind::Sqlite).await;
    drop(following_with_short_age(&tracker).await);
    eventually("the data is stale", 30, async || tracker.answer(1, 11).await.is_none()).await.unwrap();

    let no_limit = json!({"max_age_seconds": 0});
    let refused = tracker.application.patch("/api/v1/integrations/tracker", &no_limit).await.unwrap();
    assert_eq!(refused.status, 403, "{}", refused.body);
    tracker.set_max_age(0).await;

    assert!(tracker.can(1, 11).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restart_of_either_program_refuses_nothing() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let copy = tracker.follow(&[]);
    tracker.wait_for_first_report().await;

    drop(copy);
    tracker.kill_server();
    tracker.restart_server().await;
    assert!(tracker.can(1, 11).await);

    let _copy = tracker.follow(&[]);
    mark(&mut tracker, "DELETE FROM shares", "'team:1'").await;
    assert!(tracker.can(1, 11).await && !tracker.can(3, 12).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn customer_whose_query_fails_is_stale_alone_and_its_mark_says_so() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run("ALTER TABLE shares ADD note text DEFAULT '1'").await;
    let reads_note = "p.id = t.project_id WHERE json(iif(team_id = 1, note, '1'))\n  - >";
    tracker.set_file(&FILE.replace("p.id = t.project_id\n  - >", reads_note));
    tracker.database.run("CREATE INDEX by_team ON projects (team_id)").await;
    let _copy = following_with_short_age(&tracker).await;

    tracker
        .database
        .run("UPDATE shares SET note = '{'; INSERT INTO charter_marks (changed) VALUES ('team:1')")
        .await;
    wait_for_log(&tracker, "has failed").await;
    let is_stale = async || {
        assert!(tracker.can(2, 21).await);
        tracker.answer(3, 12).await.is_none()
    };
    eventually("the customer is stale", 30, is_stale).await.unwrap();
    tokio::time::sleep(Duration::from_secs(2)).await;

    assert!(tracker.can(2, 21).await);
    assert_eq!(tracker.database.count("charter_marks WHERE changed = '!team:1'").await, 1);
    mark(&mut tracker, "UPDATE shares SET note = '1'", "'team:1'").await;
    eventually("the customer is current", 30, async || tracker.answer(3, 12).await == Some(true))
        .await
        .unwrap();
}
