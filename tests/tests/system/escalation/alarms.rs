//! An alarm gets through, whatever happens to other events and e-mails.

use super::{act, escalate, post, team, team_on, with_webhook};
use axum::http::StatusCode;
use charter_tests::{DatabaseKind, Fleet, Installation, Metrics, Server, eventually};
use serde_json::json;
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering::SeqCst},
};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
};

const ALARM: &str = "escalation.alarm_raised";

#[tokio::test(flavor = "multi_thread")]
async fn refused_text_holds_up_neither_later_events_nor_its_alarm() {
    const REASON: &str = "a text that the firewall of the receiver dislikes";
    let (installation, receiver) = with_webhook(DatabaseKind::Sqlite, "http").await;
    receiver.answer_with(|body| if body.contains(REASON) { StatusCode::BAD_REQUEST } else { StatusCode::OK });
    let installation = installation.with_env("CHARTER_WEBHOOK_ALLOW_PRIVATE", "true");
    let mut fleet = Fleet::start(installation, 1).await.unwrap();
    let (nina, _) = team(&fleet).await;

    let request = json!({"role": "viewer", "seconds": 600, "reason": REASON, "break_glass": true});
    let refused = post(&nina, "escalations", request).await;
    let later = escalate(&nina, 600, false).await;

    let alarm = receiver.until_accepted(ALARM, &refused).await;
    let about = &alarm["data"]["escalation"];
    assert_eq!(json!([about["username"], about["reason"], about["text_omitted"]]), json!(["nina", "", true]));
    receiver.until_accepted("escalation.requested", &later).await;
    let is_reported = async || {
        let metrics = Metrics::fetch(&fleet.admin(0).unwrap()).await.unwrap();
        metrics.value("charter_webhook_failing") == Some(1.0)
            && metrics.value(r#"charter_webhook_events_total{outcome="set_aside"}"#) == Some(3.0)
    };
    eventually("the request, the activation and the alarm are counted", 60, is_reported).await.unwrap();

    fleet.kill(0).unwrap();
    receiver.answer_with(|_| StatusCode::OK);
    fleet.restart(0).await.unwrap();
    let repeated = receiver.until_accepted("escalation.requested", &refused).await;
    assert_eq!(repeated["data"]["escalation"]["reason"], REASON);
}

#[tokio::test(flavor = "multi_thread")]
async fn alarm_passes_events_that_wait_for_retry_after() {
    let (installation, receiver) = with_webhook(DatabaseKind::Sqlite, "http").await;
    receiver.answer_with(
        |body| if body.contains(ALARM) { StatusCode::OK } else { StatusCode::TOO_MANY_REQUESTS },
    );
    let fleet =
        Fleet::start(installation.with_env("CHARTER_WEBHOOK_ALLOW_PRIVATE", "true"), 1).await.unwrap();
    let (nina, lea) = team(&fleet).await;
    eventually("an event is sent", 60, async || !receiver.requests().is_empty()).await.unwrap();

    for _ in 0..3 {
        let escalation = escalate(&nina, 600, true).await;
        receiver.until_accepted(ALARM, &escalation).await;
        act(&lea, &escalation, "revoke").await;
    }

    assert_eq!(receiver.requests().iter().filter(|request| !request.is_accepted).count(), 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn old_alarm_is_sent_until_its_escalation_is_reviewed() {
    let (installation, receiver) = with_webhook(DatabaseKind::Sqlite, "http").await;
    let installation = installation.with_env("CHARTER_WEBHOOK_ALLOW_PRIVATE", "true");
    let server = Server::start(&installation).await.unwrap();
    let (nina, lea) = team_on(&server, &server.set_up().await.unwrap()).await;
    let reviewed = escalate(&nina, 600, true).await;
    act(&lea, &reviewed, "revoke").await;
    act(&lea, &reviewed, "review").await;
    let open = escalate(&nina, 600, true).await;
    act(&lea, &open, "revoke").await;
    server.stop().unwrap();

    receiver.answer_with(|_| StatusCode::OK);
    let installation = installation.with_clock_offsets(&["+2d"]);
    let _two_days_later = Server::start(&installation).await.unwrap();

    receiver.until_accepted(ALARM, &open).await;
    assert_eq!(receiver.requests().iter().filter(|request| request.is_accepted).count(), 1);
}

/// Speaks SMTP, and never confirms a message.
async fn watch_for_alarm(stream: TcpStream, has_alarm: Arc<AtomicBool>) -> std::io::Result<()> {
    let (read, mut write) = stream.into_split();
    let mut lines = BufReader::new(read).lines();
    let mut is_in_message = false;
    write.write_all(b"220 ready\r\n").await?;
    while let Some(line) = lines.next_line().await? {
        if line.starts_with("Subject: Break-glass") {
            has_alarm.store(true, SeqCst);
        } else if !is_in_message {
            is_in_message = line == "DATA";
            write.write_all(if is_in_message { b"354 ok\r\n" } else { b"250 ok\r\n" }).await?;
        }
    }
    Ok(())
}

/// Also returns whether the mail server has got an alarm.
async fn with_mail_server(installation: Installation) -> (Installation, Arc<AtomicBool>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let installation = installation
        .with_env("CHARTER_SMTP_URL", format!("smtp://{}", listener.local_addr().unwrap()))
        .with_env("CHARTER_MAIL_FROM", "charter@example.org")
        .with_env("CHARTER_PUBLIC_URL", "https://charter.example.org");
    let has_alarm = Arc::new(AtomicBool::new(false));
    let shared = Arc::clone(&has_alarm);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(watch_for_alarm(stream, Arc::clone(&shared)));
        }
    });
    (installation, has_alarm)
}

#[tokio::test(flavor = "multi_thread")]
async fn alarm_passes_emails_that_wait_for_the_mail_server() {
    let (installation, has_alarm) = with_mail_server(Installation::new(DatabaseKind::Sqlite).unwrap()).await;
    let fleet = Fleet::start(installation, 1).await.unwrap();
    let (nina, lea) = team(&fleet).await;
    // These 40 e-mails keep the ordinary connections busy for minutes.
    for _ in 0..20 {
        act(&lea, &escalate(&nina, 600, false).await, "deny").await;
    }

    escalate(&nina, 600, true).await;

    eventually("the alarm arrives", 60, async || has_alarm.load(SeqCst)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn late_direct_escalation_without_an_account_raises_every_alarm() {
    let (installation, receiver) = with_webhook(DatabaseKind::Sqlite, "http").await;
    receiver.answer_with(|_| StatusCode::OK);
    let (installation, has_alarm) = with_mail_server(installation).await;
    let fleet =
        Fleet::start(installation.with_env("CHARTER_WEBHOOK_ALLOW_PRIVATE", "true"), 1).await.unwrap();
    let admin = fleet.admin(0).unwrap();
    team(&fleet).await;
    post(&admin, "grants", json!({"subject": "user:lea", "role": "administrator", "scope": "global"})).await;
    let key = "kubernetes.cluster.manage";
    let catalog = json!({
        "permissions": [{"key": key, "object_types": ["cluster"]}],
        "object_types": [{"name": "cluster", "read": key, "create": key, "manage": key}],
    });
    let register = admin.request(reqwest::Method::PUT, "/api/v1/catalog/kubernetes").json(&catalog);
    admin.send(register).await.unwrap().expect(200).unwrap();
    post(&admin, "objects", json!({"type": "cluster", "name": "prod", "external_id": "prod"})).await;
    let report = json!({
        "id": "6f1c2a9e-3b7d-4c58-9a10-5d2e8f4b7c31", "scope": "cluster:prod", "cluster_user": "omar", "role": "edit",
        "began_at": "2026-03-01T03:00:00Z", "expires_at": "2026-03-01T04:00:00Z", "ended_at": "2026-03-01T04:00:00Z",
    });

    let receipt = post(&admin, "direct-escalations", report).await;

    let alarm = receiver.until_accepted(ALARM, &receipt).await;
    assert_eq!(alarm["data"]["escalation"]["direct"]["cluster_user"], "omar");
    eventually("the e-mail arrives", 60, async || has_alarm.load(SeqCst)).await.unwrap();
    let metrics = admin.get_text("/metrics").await.unwrap();
    let labels = r#"user="omar (no account)",role="edit",scope="cluster:prod""#;
    assert!(metrics.contains(&format!("charter_escalations_unreviewed{{{labels}}} 1")), "{metrics}");
}
