//! An installation that keeps the names of deleted users for its audit period.

use crate::{as_of::OffsetClock, support::Api};
use charter_control::Config;
use charter_events::UserId;
use charter_replay_tools::backup::Secrets;
use charter_store::{RecordKind, SecretStore};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

const KEPT_DAYS: u16 = 400;
const RESTART: &str = "minecraft.server.restart";

struct Company {
    api: Api,
    clock: Arc<OffsetClock>,
    leaver: UserId,
}

impl Company {
    /// Returns a company in which Lena has access, and is deleted with this request.
    async fn with_leaver(kept_days: u16, erase_in_days: Option<u32>) -> Self {
        let clock = Arc::new(OffsetClock::default());
        let mut api = Api::populated_with(Config::default().with(|config| {
            config.engine.clock = clock.clone();
            config.accounts.deleted_name_days = kept_days;
        }))
        .await;
        api.admin = api.token(api.id_of("ada"), None).await;
        let lena = json!({"username": "lena", "display_name": "Lena L.", "external_id": "E-17", "email": "lena@example.org"});
        api.admin("POST", "/users", lena).await.ok(201);
        api.grant("user:lena", &[RESTART], "server:s1").await;
        let company = Self { leaver: api.id_of("lena"), api, clock };
        company.delete(erase_in_days).await.ok(200);
        company
    }

    async fn delete(&self, erase_in_days: Option<u32>) -> crate::support::Reply {
        let erase_at = erase_in_days.map(|days| self.api.control.now().plus_seconds(days * 86_400));
        let body = erase_at.map_or_else(|| json!({}), |time| json!({"erase_at": time}));
        self.api.admin("POST", &format!("/users/{}/schedule-deletion", self.leaver), body).await
    }

    async fn pass_days(&self, days: u64) {
        self.clock.advance(Duration::from_secs(days * 86_400));
        self.api.control.housekeeping(true).await;
    }

    async fn account(&self) -> Value {
        self.api.admin("GET", &format!("/users/{}", self.leaver), Value::Null).await.ok(200).body
    }

    async fn require_nameless(&self) {
        let account = self.account().await;
        assert_eq!((&account["status"], &account["username"]), (&json!("erased"), &Value::Null));
        self.api.admin("GET", "/audit?subject=user:lena", Value::Null).await.refused(404, "not_found");
    }

    async fn record_exists(&self) -> bool {
        self.api.store.record(RecordKind::KeptNames, self.leaver.as_uuid()).await.unwrap().is_some()
    }
}

#[tokio::test]
async fn leaver_is_found_by_name_until_the_audit_period_ends() {
    let company = Company::with_leaver(KEPT_DAYS, None).await;
    let api = &company.api;
    company.pass_days(31).await;

    let account = company.account().await;
    assert_eq!(
        [&account["status"], &account["display_name"], &account["email"]],
        [&json!("erased"), &json!("Lena L."), &Value::Null]
    );
    for name in ["lena", "E-17"] {
        let history =
            api.admin("GET", &format!("/audit?type=movements&subject=user:{name}"), Value::Null).await;
        let erasure = &history.ok(200).body["items"][0];
        assert_eq!((&erasure["type"], &erasure["user"]["username"]), (&json!("user.erased"), &json!("lena")));
        let periods =
            api.admin("GET", &format!("/history/periods?from=0&user={name}"), Value::Null).await.ok(200);
        assert_eq!(periods.body["items"][0]["ended"]["at"], erasure["movement"]["access_ended_at"]);
    }
    assert!(api.store.user_key(company.leaver).await.unwrap().is_none());
    assert_eq!(api.control.policy().grant_count_of(charter_events::Subject::User(company.leaver)), 0);
    api.admin("POST", &format!("/users/{}/restore", company.leaver), Value::Null)
        .await
        .refused(409, "invalid_state");
    let secrets = Secrets::of_store(api.store.as_ref(), 0, api.control.now()).await.unwrap();
    let kept = secrets.records.iter().find(|record| record.kind == RecordKind::KeptNames).unwrap();
    assert!(!String::from_utf8_lossy(kept.value.expose()).contains("lena"));

    company.pass_days(KEPT_DAYS.into()).await;
    company.require_nameless().await;
    company.pass_days(1).await;
    assert!(!company.record_exists().await);
}

#[tokio::test]
async fn name_is_free_again_and_a_span_with_both_holders_is_refused() {
    let company = Company::with_leaver(KEPT_DAYS, None).await;
    let api = &company.api;
    let deleted_at = api.head();
    company.pass_days(31).await;

    api.user_without_token("lena").await;

    let both = api.admin("GET", "/history/periods?from=0&user=lena", Value::Null).await;
    assert!(both.refused(400, "invalid_parameter").text.contains(&company.leaver.to_string()));
    let earlier =
        api.admin("GET", &format!("/history/periods?from=0&to={deleted_at}&user=lena"), Value::Null).await;
    assert_eq!(earlier.ok(200).body["items"][0]["user"]["id"], json!(company.leaver));
}

#[tokio::test]
async fn only_auditors_see_kept_names() {
    let company = Company::with_leaver(KEPT_DAYS, None).await;
    let api = &company.api;
    let desk = api.user("desk").await;
    api.grant("user:desk", &["core.user.read", "core.user.delete"], "global").await;
    company.pass_days(31).await;
    let path = format!("/users/{}", company.leaver);

    assert_eq!(api.by(&desk, "GET", &path, Value::Null).await.ok(200).body["username"], Value::Null);
    let erase = json!({"erase_at": api.control.now().plus_seconds(9 * 86_400)});
    api.by(&desk, "POST", &format!("{path}/schedule-deletion"), erase).await.refused(409, "invalid_state");
    api.grant("user:desk", &["core.audit.read"], "global").await;
    assert_eq!(api.by(&desk, "GET", &path, Value::Null).await.ok(200).body["username"], "lena");
}

#[tokio::test]
async fn no_name_is_kept_by_default_or_after_an_explicit_erasure() {
    let by_default = Company::with_leaver(0, None).await;
    let early = Company::with_leaver(KEPT_DAYS, Some(2)).await;
    let while_deleted = Company::with_leaver(KEPT_DAYS, None).await;
    while_deleted.delete(Some(0)).await.ok(200);
    let afterwards = Company::with_leaver(KEPT_DAYS, None).await;
    for company in [&by_default, &early, &while_deleted, &afterwards] {
        company.pass_days(31).await;
    }
    let erasure = json!({
        "method": "POST",
        "path": format!("/api/v1/users/{}/schedule-deletion", afterwards.leaver),
        "body": {"erase_at": afterwards.api.control.now()},
    });
    afterwards.api.admin("POST", "/commands/preview", erasure).await.ok(200);
    assert!(afterwards.record_exists().await, "a preview erases nothing");

    afterwards.delete(Some(0)).await.ok(200);

    for company in [by_default, early, while_deleted, afterwards] {
        company.require_nameless().await;
        assert!(!company.record_exists().await);
    }
}

#[tokio::test]
async fn answer_about_a_new_holder_says_that_an_erased_user_had_the_name() {
    let company = Company::with_leaver(0, None).await;
    let api = &company.api;
    company.pass_days(31).await;
    api.user_without_token("lena").await;
    let reused_since = async |from: u64, user: &str| {
        let path = format!("/history/periods?from={from}&user={user}");
        api.admin("GET", &path, Value::Null).await.ok(200).body["reused_names"].clone()
    };

    let reused =
        json!([{"name": "lena", "holder": api.id_of("lena"), "others": [], "had_erased_holder": true}]);
    assert_eq!(reused_since(0, "lena").await, reused);
    api.grant("user:lena", &[RESTART], "server:s1").await;
    assert_eq!(reused_since(api.head().get(), "lena").await, Value::Null);
    assert_eq!(reused_since(0, "ada").await, Value::Null);
}
