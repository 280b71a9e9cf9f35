//! Escalations with real servers: their end under wrong clocks, their notifications, and their metrics.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

mod access_requests;
mod alarms;
pub(crate) mod alert_rules;
mod denies;
mod receiver;

use alert_rules::{alert_names, assert_rules_pass};
use axum::http::StatusCode;
use charter_control::{Clock, SystemClock};
use charter_events::Timestamp;
use charter_tests::{
    Caller, DatabaseKind, Fleet, Installation, Metrics, PASSWORD, Server, eventually, python,
};
use receiver::{SECRET, with_webhook};
use serde_json::{Value, json};
use std::{process::Command, time::Duration};

const SECOND_SECRET: &str = "whsec_YW5vdGhlciBrZXkgdGhhdCBvbmx5IHRoaXMgdGVzdCB1c2Vz";
const MONITORING: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../packaging/charter/monitoring");

async fn post(caller: &Caller, path: &str, body: Value) -> Value {
    let response = caller.post(&format!("/api/v1/{path}"), &body).await.unwrap();
    assert!(response.status < 300, "{path}: {}", response.body);
    response.body
}

/// Returns nina, who is eligible for `viewer` also by break-glass, and the approver lea.
async fn team(fleet: &Fleet) -> (Caller, Caller) {
    team_on(fleet.server(0).unwrap(), &fleet.admin(0).unwrap()).await
}

async fn team_on(server: &Server, admin: &Caller) -> (Caller, Caller) {
    let user = async |name: &str| {
        post(
            admin,
            "users",
            json!({"username": name, "password": PASSWORD, "email": format!("{name}@example.org")}),
        )
        .await;
        server.sign_in(name, PASSWORD).await.unwrap()
    };
    let team = (user("nina").await, user("lea").await);
    post(admin, "groups", json!({"slug": "leads"})).await;
    admin
        .send(admin.request(reqwest::Method::PUT, "/api/v1/groups/leads/members/lea"))
        .await
        .unwrap()
        .expect(204)
        .unwrap();
    for break_glass in [false, true] {
        let rules = json!({"approvers": "leads", "break_glass": break_glass});
        post(
            admin,
            "eligibilities",
            json!({"subject": "user:nina", "role": "viewer", "scope": "global", "rules": rules}),
        )
        .await;
    }
    team
}

async fn escalate(user: &Caller, seconds: u32, break_glass: bool) -> Value {
    let reason = "the lobby is down for all players";
    post(
        user,
        "escalations",
        json!({"role": "viewer", "seconds": seconds, "reason": reason, "break_glass": break_glass}),
    )
    .await
}

async fn act(user: &Caller, escalation: &Value, action: &str) {
    post(
        user,
        &format!("escalations/{}/{action}", escalation["id"].as_str().unwrap()),
        json!({"reason": "seen"}),
    )
    .await;
}

fn time(value: &Value) -> Timestamp {
    value.as_str().unwrap().parse().unwrap()
}

/// The database runs on this host, so the test's clock is the database's.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn nothing_is_allowed_after_the_end_on_servers_an_hour_apart() {
    let installation =
        Installation::new(DatabaseKind::Postgres).unwrap().with_clock_offsets(&["-30m", "+30m"]);
    let fleet = Fleet::start(installation, 2).await.unwrap();
    let (nina, _) = team(&fleet).await;
    let at_servers = [0, 1].map(|number| nina.with_url(&fleet.server(number).unwrap().url));
    for (number, skew) in [(0, -1_800.0), (1, 1_800.0)] {
        let measured =
            Metrics::fetch(&fleet.admin(number).unwrap()).await.unwrap().value("charter_clock_skew_seconds");
        assert!((measured.unwrap() - skew).abs() < 60.0, "{measured:?}");
        let end = time(&escalate(&at_servers[number], 3, true).await["ends_at"]);
        let check = json!({"user": "nina", "permission": "core.user.read"});
        let watch = async |user: &Caller| {
            let mut last_allowed = None;
            loop {
                let sent = SystemClock.now();
                let decision = post(user, "check", check.clone()).await;
                assert!(
                    time(&decision["at"]) >= sent.saturating_add_micros(-1_000),
                    "the server is behind the database"
                );
                if decision["allowed"] == true {
                    assert!(sent < end && time(&decision["at"]) < end);
                    last_allowed = Some(sent);
                } else if sent > end.saturating_add_micros(100_000) {
                    return end.as_micros() - last_allowed.unwrap().as_micros();
                }
            }
        };
        eprintln!(
            "the last allowed checks were sent {:?} µs before the end",
            tokio::join!(watch(&at_servers[0]), watch(&at_servers[1]))
        );
        for (server, micros) in
            [0, 1].into_iter().flat_map(|server| [-1_000, 0, 1_000].map(|micros| (server, micros)))
        {
            let path = format!("check?as_of={}", end.saturating_add_micros(micros));
            assert_eq!(
                post(&fleet.admin(server).unwrap(), &path, check.clone()).await["allowed"],
                micros < 0
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn open_stream_on_another_server_gets_nothing_after_the_end() {
    let fleet = Fleet::start(Installation::new(DatabaseKind::Postgres).unwrap(), 2).await.unwrap();
    let (nina, lea) = team(&fleet).await;
    let admin = fleet.admin(0).unwrap();
    let nina = nina.with_url(&fleet.server(1).unwrap().url);
    for end in ["expiry", "revocation", "suspension"] {
        let escalation = escalate(&nina, if end == "expiry" { 4 } else { 600 }, true).await;
        let stream = nina
            .request(reqwest::Method::GET, "/api/v1/events")
            .header("accept", "text/event-stream")
            .send()
            .await
            .unwrap();
        assert_eq!(stream.status(), 200);
        match end {
            "expiry" => eventually("it ends", 30, async || SystemClock.now() > time(&escalation["ends_at"]))
                .await
                .unwrap(),
            "revocation" => act(&lea, &escalation, "revoke").await,
            _ => assert_eq!(
                admin
                    .send(admin.request(reqwest::Method::POST, "/api/v1/users/nina/suspend"))
                    .await
                    .unwrap()
                    .status,
                200
            ),
        }
        post(&admin, "groups", json!({"slug": format!("after-{end}")})).await;
        let received = tokio::time::timeout(Duration::from_secs(5), stream.text()).await.unwrap().unwrap();
        assert!(!received.contains(&format!("after-{end}")));
        assert_eq!(
            nina.get("/api/v1/events").await.unwrap().status,
            if end == "suspension" { 401 } else { 403 }
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn alarm_reaches_people_and_a_webhook_that_was_down_while_the_server_died() {
    let mail = crate::secret_leaks::MailServer::start().await;
    let (installation, receiver) = with_webhook(DatabaseKind::Postgres, "http").await;
    let installation = installation
        .with_env("CHARTER_WEBHOOK_ALLOW_PRIVATE", "true")
        .with_env("CHARTER_WEBHOOK_SECOND_SECRET", SECOND_SECRET)
        .with_env("CHARTER_SMTP_URL", format!("smtp://127.0.0.1:{}", mail.port))
        .with_env("CHARTER_MAIL_FROM", "charter@example.org")
        .with_env("CHARTER_PUBLIC_URL", "https://charter.example.org");
    let mut fleet = Fleet::start(installation, 1).await.unwrap();
    let (nina, lea) = team(&fleet).await;
    act(&lea, &escalate(&nina, 600, false).await, "deny").await;
    escalate(&nina, 600, true).await;
    for (to, subject) in [("lea", "Approval needed"), ("nina", "Denied"), ("lea", "Break-glass")] {
        let head = format!("To: {to}@example.org\nSubject: {subject}: nina as viewer");
        eventually(&head, 60, async || mail.messages.lock().unwrap().contains(&head)).await.unwrap();
    }
    eventually("a request is repeated", 60, async || receiver.requests().len() > 2).await.unwrap();
    fleet.kill(0).unwrap();
    receiver.answer_with(|_| StatusCode::OK);
    fleet.restart(0).await.unwrap();
    eventually("the position is recorded", 60, async || {
        nina.get_text("/api/v1/events").await.unwrap().contains("escalation.notified")
    })
    .await
    .unwrap();

    let mut requests = receiver.requests();
    assert!(requests.iter().all(|request| request.path == "/hook"));
    requests.retain(|request| request.is_accepted);
    // The alarm has no place in the order of the others.
    requests.sort_by_key(|request| request.body.contains("escalation.alarm_raised"));
    requests.dedup_by_key(|request| request.headers["webhook-id"].clone());
    let signed: Value = requests.iter().map(|request| json!([request.headers, request.body])).collect();
    let verify = "import json, sys, standardwebhooks\nfor headers, body in json.loads(sys.argv[2]):\n \
        print(standardwebhooks.Webhook(sys.argv[1]).verify(body, headers)['type'].split('.')[1], end=' ')";
    for secret in [SECRET, SECOND_SECRET] {
        let arguments = ["-c", verify, secret, &signed.to_string()];
        let output = Command::new(python().unwrap()).args(arguments).output().unwrap();
        assert_eq!(
            String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
            "eligibility_given eligibility_given requested denied requested activated alarm_raised "
        );
    }
    assert!(requests.last().unwrap().body.contains(r#""username":"nina""#));
}

#[tokio::test(flavor = "multi_thread")]
async fn webhook_whose_name_has_a_private_address_is_not_called() {
    let fleet = Fleet::start(with_webhook(DatabaseKind::Sqlite, "https").await.0, 1).await.unwrap();
    team(&fleet).await;
    let output = || fleet.server(0).unwrap().output();
    eventually("the address is refused", 60, async || output().contains("has a private address"))
        .await
        .unwrap();
    assert!(!output().contains("/hook") && !output().contains(SECRET));
}

/// Has Prometheus evaluate every alert and every panel on series that begin at 0 and then stay as they were scraped.
fn assert_alerts_fire_and_panels_have_data(scraped: &[String]) {
    let read = |name| std::fs::read_to_string(format!("{MONITORING}/{name}")).unwrap();
    let series: Vec<_> = scraped
        .iter()
        .filter_map(|line| line.rsplit_once(' '))
        .map(|(series, value)| json!({"series": series, "values": format!("0 {value}x60")}))
        .collect();
    let dashboard: Value = serde_json::from_str(&read("escalations-dashboard.json")).unwrap();
    let panels =
        dashboard["panels"].as_array().unwrap().iter().map(|panel| alert_rules::query_of_panel(panel, ""));
    // No event is a day old here.
    let alerts = alert_names("escalations-alerts.yaml")
        .into_iter()
        .filter(|name| name != "CharterWebhookDropped")
        .map(|name| format!("max_over_time(ALERTS{{alertname='{name}', alertstate='firing'}}[3d])"));
    let samples = json!([{"labels": "{}", "value": 1}]);
    let tests: Vec<_> = panels.chain(alerts).map(|query| json!({"expr": format!("group(({query}) > 0)"), "eval_time": "30h", "exp_samples": samples})).collect();
    assert!(tests.len() > 10);
    let group = json!({"interval": "1h", "input_series": series, "promql_expr_test": tests});
    assert_rules_pass("escalations-alerts.yaml", "1h", &[group]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs promtool: make test SUITE=protocols"]
async fn metrics_outlast_a_crash_and_feed_the_dashboard_and_the_alerts() {
    let installation =
        with_webhook(DatabaseKind::Sqlite, "http").await.0.with_env("CHARTER_WEBHOOK_ALLOW_PRIVATE", "true");
    let mut fleet = Fleet::start(installation.with_env("CHARTER_ESCALATION_MAX", "20m"), 1).await.unwrap();
    let (nina, lea) = team(&fleet).await;
    let admin = fleet.admin(0).unwrap();
    escalate(&nina, 1, true).await;
    eventually("the expiry is recorded", 60, async || {
        admin.get_text("/api/v1/events").await.unwrap().contains("escalation.expired")
    })
    .await
    .unwrap();
    act(&lea, &escalate(&nina, 600, true).await, "revoke").await;
    assert_eq!(escalate(&nina, 3_000, true).await["seconds"], 1_200);
    escalate(&nina, 600, false).await;
    let scrape = async |caller: &Caller, prefix: &str| {
        let mut lines: Vec<_> = caller
            .get_text("/metrics")
            .await
            .unwrap()
            .lines()
            .filter(|line| line.starts_with(prefix))
            .map(str::to_owned)
            .collect();
        lines.sort();
        lines
    };
    let before = scrape(&admin, "charter_escalation").await;
    for (name, value) in [
        ("s_active", 1),
        ("s_pending", 1),
        ("s_unreviewed", 3),
        ("s_total", 3),
        ("s_expired_total", 1),
        ("s_revoked_total", 1),
        ("_duration_seconds_count", 2),
    ] {
        assert!(
            before.contains(&format!(
                r#"charter_escalation{name}{{user="nina",role="viewer",scope="global"}} {value}"#
            )),
            "{before:?}"
        );
    }
    assert_alerts_fire_and_panels_have_data(
        &[before.clone(), scrape(&admin, "charter_webhook").await].concat(),
    );
    fleet.kill(0).unwrap();
    fleet.restart(0).await.unwrap();
    assert_eq!(scrape(&admin, "charter_escalation").await, before);
    post(
        &admin,
        "grants",
        json!({"subject": "user:lea", "permissions": ["core.projection.read"], "scope": "global"}),
    )
    .await;
    assert!(scrape(&lea, "charter_escalation").await.is_empty());
}
