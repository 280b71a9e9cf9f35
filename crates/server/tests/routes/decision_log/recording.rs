//! What is recorded, who reads it, and when it ends.

use super::site::{DAY, HOUR, READ, RESTART, Site, revocation};
use crate::{authzen::question, support::Api};
use charter_control::decision_log::Source;
use charter_events::{ObjectId, Scope, UserId};
use charter_policy::Caller;
use charter_store::{Record, RecordKind, RecordQuery, SecretStore, SecretWrite};
use serde_json::{Value, json};

const ALL: &str = "/decisions?limit=2";

async fn blocks(api: &Api) -> Vec<Record> {
    api.store.records(RecordQuery::of_kind(RecordKind::Decisions)).await.unwrap()
}

/// Records different checks of the administrator about a user, more quickly than requests would.
fn record_many(api: &Api, user: UserId, count: u128) {
    let log = api.control.decision_log();
    let asker = log.asker(Source::Api, &Caller::of(api.id_of("ada"))).unwrap();
    let key = READ.parse().unwrap();
    let decision = api.control.policy().check(user, &key, Scope::Global, api.control.now());
    for number in 0..count {
        log.record_check(asker, user, &key, Scope::Object(ObjectId::from_u128(number)), &decision);
    }
}

#[tokio::test]
async fn nothing_is_recorded_unless_it_is_turned_on() {
    let api = Api::populated().await;
    api.admin("POST", "/check", json!({"permission": READ})).await.ok(200);
    let page = api.admin("GET", "/decisions", Value::Null).await.ok(200).body;
    assert_eq!(page["coverage"]["kept_days"], 0);
    assert!(page["coverage"].get("from").is_none() && blocks(&api).await.is_empty());
}

#[tokio::test]
async fn equal_answers_are_counted_together_within_a_period() {
    let site = Site::new().await;
    site.api.user("bob").await;
    site.check("bob", RESTART, "server:s1").await;
    let far = site.api.grant("user:bob", &[RESTART], "folder:eu").await;
    let head = site.api.control.head();
    site.check("bob", RESTART, "server:s1").await;
    let first_id = site.all(ALL).await[0]["id"].clone();
    site.api.grant("user:bob", &[READ], "server:s2").await;
    site.check("bob", RESTART, "server:s1").await;
    site.api.grant("user:bob", &[RESTART], "server:s1").await;
    site.check("bob", RESTART, "server:s1").await;
    let version = site.api.head();
    site.pass(HOUR).await;
    site.check("bob", RESTART, "server:s1").await;

    let rows = site.all(ALL).await;
    assert_eq!(rows.iter().map(|row| &row["count"]).collect::<Vec<_>>(), [1, 1, 2, 1]);
    let members = ["id", "grants", "policy_version", "policy_hash"].map(|member| &rows[2][member]);
    assert_eq!(json!(members), json!([first_id, [far], head.offset, head.hash]));
    site.api.unchanged_since(version);
    let now = site.api.control.now();
    for (filter, count) in [
        (format!("grant={far}"), 1),
        ("verdict=deny".to_owned(), 1),
        ("user=bob&caller=ada&object=server:s1".to_owned(), 4),
        ("user=ada".to_owned(), 0),
        ("caller=bob".to_owned(), 0),
        ("object=server:s2".to_owned(), 0),
        (format!("permission={READ}"), 0),
        (format!("from={now}"), 1),
        (format!("to={}", now.saturating_add_micros(-1)), 3),
    ] {
        assert_eq!(site.all(&format!("{ALL}&{filter}")).await.len(), count, "{filter}");
    }
}

#[tokio::test]
async fn questions_that_decide_are_recorded_and_those_that_inspect_are_not() {
    let site = Site::new().await;
    site.api.user("bob").await;
    let grant = site.api.grant("user:bob", &[READ], "server:s1").await;
    let check = json!({"user": "bob", "permission": READ, "object": "server:s1"});
    let batch = json!({"user": "bob", "checks": [{"permission": READ, "object": "server:s1"}]});
    let list = json!({"user": "bob", "permission": READ, "type": "server"});
    let effective = json!({"user": "bob", "object": "server:s1"});
    for (path, body) in [
        ("/explain", &check),
        (&format!("/check?as_of={}", site.api.head()), &check),
        ("/effective?details=true", &effective),
        ("/check", &check),
        ("/check/batch", &batch),
        ("/check/batch/short", &batch),
        ("/access/v1/evaluation", &question("bob", "view", "server", "s1")),
        ("/filter", &list),
        ("/allowed-objects", &list),
        ("/allowed-objects/short", &list),
        ("/effective", &effective),
    ] {
        site.api.admin("POST", path, body.clone()).await.ok(200);
    }
    let session = site.api.sign_in("ada").await;
    for secret in [&session, &site.api.admin] {
        let from_page = site.api.call("POST", "/filter").by(secret).header("x-charter-request", "dashboard");
        from_page.json(&list).send().await.ok(200);
    }
    site.apply(&revocation(&grant)).await;

    let rows = site.all(ALL).await;
    let counts: Vec<_> = rows.iter().map(|row| [&row["kind"], &row["count"]]).collect();
    assert_eq!(json!(counts), json!([["effective", 1], ["list", 4], ["check", 4]]));
    for row in &rows[..2] {
        assert_eq!(site.why(row).await["grants"][0]["id"], grant);
    }
}

#[tokio::test]
async fn refusal_by_a_token_is_explained_after_the_object_is_deleted() {
    let site = Site::new().await;
    let bob = site.api.user_without_token("bob").await;
    site.api.grant("user:bob", &[READ, RESTART], "server:s1").await;
    let token = site.api.token(bob, Some(&[READ])).await;
    let question = json!({"permission": RESTART, "object": "server:s1"});
    site.api.by(&token, "POST", "/check", question.clone()).await.ok(200);
    let then = site.api.by(&token, "POST", "/explain", question).await.ok(200).body;
    site.apply(&json!({"method": "DELETE", "path": "/api/v1/objects/server/s1"})).await;

    let rows = site.all(&format!("{ALL}&object=server:{}", then["object"]["id"].as_str().unwrap())).await;
    assert!(rows[0].get("scope").is_none());
    let explained = &site.why(&rows[0]).await["explanation"];
    for member in ["decision", "summary", "token_allows"] {
        assert_eq!(explained[member], then[member]);
    }
}

#[tokio::test]
async fn rows_need_the_permission_platform_wide() {
    let site = Site::new().await;
    let bob = site.api.user("bob").await;
    site.api.grant("user:bob", &["core.audit.read"], "server:s1").await;
    site.check("bob", READ, "server:s1").await;
    let of_row = format!("/decisions/{}", site.all(ALL).await[0]["id"].as_str().unwrap());
    for path in ["/decisions?object=server:s1", &of_row, "/findings"] {
        site.api.by(&bob, "GET", path, Value::Null).await.refused(403, "forbidden");
    }
}

#[tokio::test]
async fn same_offset_in_another_history_explains_nothing() {
    let lost = Site::new().await;
    let bob = lost.api.user_without_token("bob").await;
    lost.check(&bob.to_string(), READ, "server:s1").await;
    let of_row = format!("/decisions/{}", lost.all(ALL).await[0]["id"].as_str().unwrap());
    let restored = Site::new().await;
    let copies: Vec<_> = blocks(&lost.api).await.into_iter().map(SecretWrite::PutRecord).collect();
    restored.api.store.write_secrets(&copies).await.unwrap();

    restored.api.admin("GET", &of_row, Value::Null).await.refused(409, "other_history");
    restored.api.user_without_token("carol").await;
    assert_eq!(restored.api.head(), lost.api.head());
    restored.api.admin("GET", &of_row, Value::Null).await.refused(409, "other_history");
}

#[tokio::test]
async fn decision_of_a_version_that_was_just_replaced_gets_its_hash() {
    let site = Site::new().await;
    let control = &site.api.control;
    let earlier = site.api.control.current();
    site.api.user("bob").await;
    site.pass(HOUR).await;
    let ada = Caller::of(site.api.id_of("ada"));
    let access = earlier.policy.at(control.now());
    control
        .decision_log()
        .check_caller(access, Source::Gateway, &ada, &READ.parse().unwrap(), Scope::Global)
        .unwrap();
    assert_eq!(site.all(ALL).await[0]["policy_hash"], json!(earlier.head.hash));
}

#[tokio::test]
async fn erasure_removes_a_user_from_ended_and_open_periods() {
    let site = Site::new().await;
    let token = site.api.user("bob").await;
    let bob = site.api.id_of("bob");
    site.api.grant("user:bob", &["core.decision.read"], "global").await;
    for seconds in [HOUR, 1] {
        site.check("bob", READ, "server:s1").await;
        site.api.by(&token, "POST", "/check", json!({"user": "ada", "permission": READ})).await.ok(200);
        site.pass(seconds).await;
    }
    let names_bob =
        |block: &&Record| block.value.expose().windows(16).any(|id| id == bob.as_uuid().as_bytes());
    assert_eq!(blocks(&site.api).await.iter().filter(names_bob).count(), 2);
    let erase_at = site.api.control.now().plus_seconds(60);
    site.api.admin("POST", "/users/bob/schedule-deletion", json!({"erase_at": erase_at})).await.ok(200);
    site.pass(61).await;
    site.api.control.housekeeping(true).await;
    site.pass(1).await;

    assert_eq!(blocks(&site.api).await.iter().filter(names_bob).count(), 0);
    let rows = site.all(ALL).await;
    assert_eq!(rows.len(), 2);
    assert!(rows.iter().all(|row| row["user"]["username"] == "ada" && row.get("caller").is_none()));
    assert_eq!(site.why(&rows[0]).await["explanation"]["decision"]["allowed"], true);
}

#[tokio::test]
async fn oldest_periods_go_for_their_bytes_and_their_days() {
    const BYTES_MAX: u64 = 100_000;
    let site = Site::with(|config| config.decision_log.bytes_max = BYTES_MAX).await;
    let bob = site.api.user_without_token("bob").await;
    let began = site.api.control.now();
    for _ in 0..60 {
        record_many(&site.api, bob, 90);
        site.pass(HOUR).await;
    }
    site.api.control.housekeeping(false).await;

    let bytes: usize = blocks(&site.api).await.iter().map(|block| block.value.expose().len()).sum();
    assert!((BYTES_MAX * 9 / 10..=BYTES_MAX).contains(&(bytes as u64)), "{bytes}");
    let deleted_hours = 60 - site.all("/decisions?limit=500").await.len() as u32 / 90;
    let from = began.plus_seconds(deleted_hours * HOUR).saturating_add_micros(1);
    assert_eq!(site.get(ALL).await["coverage"]["from"], json!(from));
    assert_eq!(site.get("/findings?days=2").await["use_is_known"], false);

    site.pass(91 * DAY).await;
    site.api.control.housekeeping(false).await;
    assert!(site.all(ALL).await.is_empty());
}

#[tokio::test]
async fn full_decision_log_reports_dropped_decisions_as_a_gap() {
    let site = Site::with(|config| config.decision_log.bytes_max = 100_000).await;
    let bob = site.api.user_without_token("bob").await;
    site.pass(2 * DAY).await;
    assert_eq!(site.get("/findings?days=1").await["use_is_known"], true);
    record_many(&site.api, bob, 1_000);
    assert!(site.check("ada", READ, "server:s1").await);
    site.pass(1).await;

    let gap = &site.get(ALL).await["coverage"]["gaps"][0];
    assert_eq!(gap["cause"], "dropped");
    assert_eq!(gap["dropped"], 1_001 - site.all("/decisions?limit=500").await.len());
    assert_eq!(site.get("/findings?days=1").await["use_is_known"], false);
    site.pass(DAY).await;
    assert_eq!(site.get("/findings?days=1").await["use_is_known"], true);
}

#[tokio::test]
async fn user_who_floods_with_own_questions_leaves_room_for_others() {
    let site = Site::new().await;
    site.api.user("bob").await;
    site.pass(HOUR).await;
    record_many(&site.api, site.api.id_of("ada"), 10_500);
    site.check("bob", READ, "server:s1").await;
    let own = json!({"permission": READ, "object": "server:s1"});
    site.api.admin("POST", "/check", own).await.refused(429, "rate_limited");
    site.pass(HOUR).await;

    let page = site.get("/decisions?limit=1").await;
    assert_eq!(page["items"][0]["user"]["username"], "bob");
    assert_eq!(page["coverage"]["gaps"], json!([]));
    assert!(site.check("ada", READ, "server:s1").await, "the next period brings a new share");
}

#[tokio::test]
async fn user_who_floods_with_own_questions_is_still_recorded_by_gateways_modules_and_actor_nodes() {
    let site = Site::new().await;
    let control = &site.api.control;
    let ada = site.api.id_of("ada");
    record_many(&site.api, ada, 10_500);
    let policy = control.policy();
    let key = RESTART.parse().unwrap();
    for source in [Source::Gateway, Source::Module, Source::Api] {
        let access = policy.at(control.now());
        control.decision_log().check_caller(access, source, &Caller::of(ada), &key, Scope::Global).unwrap();
    }

    assert_eq!(site.all(&format!("{ALL}&permission={RESTART}")).await.len(), 3);
}
