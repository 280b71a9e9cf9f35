//! An access review with real servers, from its start to evidence that is verified after they have stopped.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

use crate::secret_leaks::MailServer;
use charter_control::{Clock, SystemClock};
use charter_tests::{Caller, DatabaseKind, Fleet, Installation, PASSWORD, eventually};
use serde_json::{Value, json};
use std::process::Output;

const DAY_SECONDS: u32 = 86_400;
/// Long enough for one request to reach the writer.
const SOON_SECONDS: u32 = 8;

async fn post(caller: &Caller, path: &str, body: Value) -> Value {
    let response = caller.post(&format!("/api/v1/{path}"), &body).await.unwrap();
    assert!(response.status < 300, "{path}: {}", response.body);
    response.body
}

async fn get(caller: &Caller, path: &str) -> Value {
    caller.get(&format!("/api/v1/{path}")).await.unwrap().expect(200).unwrap().body
}

/// Lea owns a folder on which nina has two allows. Returns the path of its review.
async fn start_review(admin: &Caller, folder: &str, due_in_seconds: u32) -> String {
    let scope = format!("folder:{folder}");
    post(admin, "objects", json!({"type": "folder", "name": folder, "external_id": folder})).await;
    let grants = ["core.folder.read", "core.folder.manage"]
        .map(|key| json!({"subject": "user:nina", "permissions": [key], "scope": scope}));
    post(admin, "grants/batch", json!({"issue": grants, "transfers": [{"object": scope, "owner": "lea"}]}))
        .await;
    let due_at = SystemClock.now().plus_seconds(due_in_seconds);
    let review = json!({"name": folder, "scope": scope, "due_at": due_at, "revoke_unanswered": true});
    format!("access-reviews/{}", post(admin, "access-reviews", review).await["id"].as_str().unwrap())
}

async fn review_ends_in_verified_evidence(database: DatabaseKind, servers: usize) {
    let mail = MailServer::start().await;
    let installation = Installation::new(database)
        .unwrap()
        .with_env("CHARTER_SMTP_URL", format!("smtp://127.0.0.1:{}", mail.port))
        .with_env("CHARTER_MAIL_FROM", "charter@example.org")
        .with_env("CHARTER_PUBLIC_URL", "https://charter.example.org");
    let mut fleet = Fleet::start(installation, servers).await.unwrap();
    let admin = fleet.admin(0).unwrap();
    for name in ["nina", "lea"] {
        post(
            &admin,
            "users",
            json!({"username": name, "password": PASSWORD, "email": format!("{name}@example.org")}),
        )
        .await;
    }
    let lea = fleet.server(0).unwrap().sign_in("lea", PASSWORD).await.unwrap();
    let mails = |subject: &str| {
        mail.messages.lock().unwrap().matches(&format!("To: lea@example.org\nSubject: {subject}")).count()
    };
    let answered = start_review(&admin, "vault", DAY_SECONDS).await;
    post(&lea, &format!("{answered}/answers"), json!({"keep": [1, 2], "note": "needed"})).await;
    eventually("lea is asked", 60, async || mails("Access review: vault") > 0).await.unwrap();
    // The second start reads the reviews from a snapshot.
    fleet.stop(0).unwrap();
    fleet.restart(0).await.unwrap();
    let ignored = start_review(&admin, "attic", SOON_SECONDS).await;
    let reminded = start_review(&admin, "cellar", DAY_SECONDS + SOON_SECONDS).await;

    let elsewhere = lea.with_url(&fleet.server(servers - 1).unwrap().url);
    post(&elsewhere, &format!("{answered}/answers"), json!({"revoke": [2]})).await;
    post(&admin, &format!("{answered}/close"), json!({})).await;
    let reminder = "Reminder of an access review: cellar";
    eventually("lea is reminded", 90, async || mails(reminder) > 0).await.unwrap();
    eventually("the date closes it", 90, async || get(&admin, &ignored).await["state"] == "closed")
        .await
        .unwrap();

    fleet.catch_up().await.unwrap();
    assert!(get(&admin, &reminded).await["reminded_at"].is_string());
    assert_eq!(get(&admin, "grants?subject=user:nina&scope=folder:attic").await["items"], json!([]));
    let evidence = get(&admin, &format!("{answered}/evidence")).await;
    let other = get(&admin, &format!("{ignored}/evidence")).await;
    let key = get(&admin, "log").await["verifier_key"].as_str().unwrap().to_owned();
    (0..servers).for_each(|number| fleet.stop(number).unwrap());
    assert_eq!(mails(reminder), 1);
    fleet.installation().verify().unwrap();

    let auditor = Auditor { installation: fleet.installation(), key };
    assert_eq!(auditor.outcomes(&evidence), json!({"kept": 1, "revoked": 1}));
    assert_eq!(auditor.outcomes(&other), json!({"revoked_unanswered": 2}));
    auditor.refuses_every_change(&evidence, &other);
}

struct Auditor<'a> {
    installation: &'a Installation,
    key: String,
}

impl Auditor<'_> {
    fn verify(&self, evidence: &Value) -> Output {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("evidence.json");
        std::fs::write(&file, format!("{evidence:#}")).unwrap();
        self.installation
            .run(&["review", "verify", file.to_str().unwrap(), "--key", &self.key, "-o", "json"])
            .unwrap()
    }

    fn outcomes(&self, evidence: &Value) -> Value {
        let output = self.verify(evidence);
        assert!(output.status.success(), "{output:?}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(report["trusted_key"], self.key);
        report["outcomes"].clone()
    }

    fn refuses(&self, evidence: &Value, why: &str) {
        let output = self.verify(evidence);
        assert_eq!(output.status.code(), Some(1), "{why}: {output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains(why), "{why}: {output:?}");
    }

    fn refuses_every_change(&self, evidence: &Value, other: &Value) {
        let steps = evidence["steps"].as_array().unwrap();
        let with = |member: &str, value: Value| {
            let mut changed = evidence.clone();
            changed[member] = value;
            changed
        };
        for index in 0..steps.len() {
            let left_out = [&steps[..index], &steps[index + 1..]].concat();
            let repeated = [&steps[..=index], &steps[index..]].concat();
            self.refuses(&with("steps", left_out.into()), "of the review");
            self.refuses(&with("steps", repeated.into()), "of the review");
        }
        let foreign = [&steps[..1], &other["steps"].as_array().unwrap()[1..]].concat();
        self.refuses(&with("steps", foreign.into()), "entry 2");
        for (from, to) in
            [("[1,2]", "[1]"), ("needed", "unused"), ("core.folder.manage", "core.folder.create")]
        {
            let changed = serde_json::from_str(&evidence.to_string().replace(from, to)).unwrap();
            self.refuses(&changed, "the signed log does not have this event");
        }
        let mut unproven = evidence.clone();
        unproven["steps"][2]["proof"][0] = "0".repeat(64).into();
        self.refuses(&unproven, "the signed log does not have this event");
        let resized = evidence["checkpoint"].as_str().unwrap().replacen('\n', "\n1", 1);
        self.refuses(&with("checkpoint", resized.into()), "its checkpoint is not accepted");
        self.refuses(&with("key", "another".into()), "another key");
        self.refuses(&with("summary", "all is well".into()), "unknown field");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn review_ends_in_verified_evidence_on_sqlite() {
    review_ends_in_verified_evidence(DatabaseKind::Sqlite, 1).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn review_ends_in_verified_evidence_on_two_servers() {
    review_ends_in_verified_evidence(DatabaseKind::Postgres, 2).await;
}
