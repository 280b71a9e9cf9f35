//! An application is at work when the database and the server's machine are lost. Only the bucket survives, and NATS
//! if the installation has it. With NATS the segments are 30 seconds apart, so that the stream has to prove itself.

use super::site::*;
use charter_test_services::{Database, Nats, NatsSettings, S3, free_port};
use charter_tests::{
    ADMIN, Caller, DatabaseKind, Installation, Log, PASSWORD, Server, Stream, on_both_databases,
};
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use tokio::{sync::watch, time::sleep};

const READ: &str = "docs.doc.read";
const LOSS_MAX: Duration = Duration::from_secs(5);
/// For how long the application makes changes that have to survive.
const PROTECTED_WORK: Duration = Duration::from_secs(8);
const PAUSE_BETWEEN_DOCUMENTS: Duration = Duration::from_millis(250);

/// A document for which Charter has acknowledged all of the application's changes.
#[derive(Clone, Debug)]
struct Document {
    number: u32,
    is_shared: bool,
    version: u64,
    acknowledged_at: Instant,
}

struct Site {
    s3: S3,
    nats: Option<Nats>,
}

impl Site {
    fn configure(&self, installation: Installation) -> Installation {
        let (schedule, every) = match self.nats {
            Some(_) => ("CHARTER_BACKUP_CHANGES_EVERY", "30s"),
            None => ("CHARTER_BACKUP_EVERY", "1d"),
        };
        let installation = installation
            .with_nats(self.nats.as_ref().map_or_else(|| "none".to_owned(), Nats::url))
            .with_env("CHARTER_BACKUPS", self.s3.address("backups"))
            .with_env(schedule, every);
        self.s3.credentials().into_iter().fold(installation, |all, (name, value)| all.with_env(&name, value))
    }

    /// Restores on a new machine, as the manual says.
    fn restore(&self, kind: DatabaseKind) -> Installation {
        let database = (kind == DatabaseKind::Postgres).then(|| Database::fresh("drill").unwrap());
        let owner_url = database.as_ref().map(|database| database.owner_url.clone()).unwrap_or_default();
        let new = Installation::unmigrated(database).unwrap().with_env("CHARTER_MIGRATION_URL", owner_url);
        let new = self.configure(new);

        let preview: Value =
            serde_json::from_slice(&on_host(&new, "system restore --preview").stdout).unwrap();
        assert_eq!(preview["signed_head"].is_object(), self.nats.is_some(), "{preview}");
        let consent = preview["signed_head"]["hash"].as_str().map(|hash| format!(" --trust-head {hash}"));
        let restored = on_host(
            &new,
            &format!("system restore --take-over --keep-credentials{}", consent.unwrap_or_default()),
        );
        // A source may know of the last second, which no source proves.
        let report: Value = serde_json::from_slice(&restored.stdout).unwrap();
        let is_complete = report["verdict"]["complete"] == true;
        assert_eq!(restored.status.code(), Some(if is_complete { 0 } else { 3 }), "{restored:?}");
        assert_eq!(report["complete"], false, "only the old store can prove that nothing is lost");
        new
    }
}

/// Returns the application's token.
async fn create_application(admin: &Caller) -> Caller {
    let permissions = ["read", "create", "manage"]
        .map(|action| json!({"key": format!("docs.doc.{action}"), "object_types": ["doc"]}));
    let doc = json!({"name": "doc", "read": READ, "create": "docs.doc.create", "manage": "docs.doc.manage"});
    let catalog = json!({"permissions": permissions, "object_types": [doc]});
    let created =
        post(admin, "integrations", json!({"name": "docs", "folder": "docs", "catalog": catalog})).await;
    let application = Caller::new(admin.url(), created["secret"].as_str().map(str::to_owned));
    post(&application, "roles", json!({"slug": "viewer", "scope": "object", "permissions": [READ]})).await;
    application
}

/// Shares a new document with a new user, and withdraws every second share. Returns `None` while Charter is away.
async fn work_on_document(application: &Caller, number: u32) -> Option<Document> {
    let change = async |changes: Value| {
        let response = application.post("/api/v1/changes", &json!({"changes": changes})).await.ok()?;
        (response.status != 503).then(|| response.expect(200).unwrap().version.unwrap())
    };
    let subject = format!("user:u-{number}");
    let scope = format!("doc:{number}");
    let mut version = change(json!([
        {"user": {"external_id": format!("u-{number}")}},
        {"object": {"type": "doc", "external_id": number.to_string(), "parent": "folder:docs"}},
        {"access": {"subject": subject, "scope": scope, "role": "viewer"}},
    ]))
    .await?;
    let is_shared = number.is_multiple_of(2);
    if !is_shared {
        version = change(json!([{"access": {"subject": subject, "scope": scope}, "remove": true}])).await?;
    }
    Some(Document { number, is_shared, version, acknowledged_at: Instant::now() })
}

/// Works until the receiver is dropped.
async fn run_application(application: Caller, documents: watch::Sender<Vec<Document>>) {
    for number in (0..).take_while(|_| !documents.is_closed()) {
        if let Some(document) = work_on_document(&application, number).await {
            documents.send_modify(|documents| documents.push(document));
        }
        sleep(PAUSE_BETWEEN_DOCUMENTS).await;
    }
}

async fn assert_as_acknowledged(application: &Caller, documents: &[Document]) {
    assert!(documents.len() >= 2, "the application has done too little: {documents:?}");
    for document in documents {
        let user = format!("u-{}", document.number);
        let object = format!("doc:{}", document.number);
        let answer =
            post(application, "check", json!({"user": user, "permission": READ, "object": object})).await;
        assert_eq!(answer["allowed"], document.is_shared, "{document:?}: {answer}");
    }
}

async fn drill(lost: Installation, nats: Option<Nats>) {
    let site = Site { s3: S3::start().unwrap(), nats };
    let kind = lost.kind();
    let lost = site.configure(lost);
    let port = free_port().unwrap();
    let server = Server::start_nth(&lost, 0, port).await.unwrap();
    let application = create_application(&server.set_up().await.unwrap()).await;
    // A server that stops writes a segment, so the bucket has the application's token from now on.
    server.stop().unwrap();
    let server = Server::start_nth(&lost, 0, port).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    let (sender, documents) = watch::channel(Vec::new());
    let working = tokio::spawn(run_application(application.clone(), sender));

    sleep(PROTECTED_WORK + LOSS_MAX).await;
    let failed_at = Instant::now();
    let lost_log = Log::read(&admin, 0).await.unwrap();
    server.kill().unwrap();
    drop(lost);
    let new = site.restore(kind);
    let before_failure = documents.borrow().clone();
    let server = Server::start_nth(&new, 0, port).await.unwrap();
    until("the application continues", async || {
        working.is_finished() || documents.borrow().len() >= before_failure.len() + 4
    })
    .await;
    let after_restore = documents.borrow()[before_failure.len()..].to_vec();
    drop(documents);
    working.await.unwrap();

    let protected =
        before_failure.partition_point(|document| document.acknowledged_at + LOSS_MAX <= failed_at);
    assert_as_acknowledged(&application, &before_failure[..protected]).await;
    assert_as_acknowledged(&application, &after_restore).await;
    let log = Log::read(&server.sign_in(ADMIN, PASSWORD).await.unwrap(), 0).await.unwrap();
    let same =
        log.events.iter().zip(&lost_log.events).take_while(|(restored, lost)| restored == lost).count();
    assert!(same as u64 >= before_failure[protected - 1].version, "only {same} events were restored");
    let first_lost = before_failure.iter().find(|document| document.version > same as u64);
    println!(
        "Lost: {:?}",
        first_lost.map(|document| failed_at - document.acknowledged_at).unwrap_or_default()
    );
    if let Some(nats) = &site.nats {
        let stream = Stream::connect(&nats.url(), log.id).await.unwrap();
        stream.wait_for_sequence(log.head(), 60).await.unwrap();
        stream.check_equals(&log).await.unwrap();
    }
}

async fn nats_keeps_what_was_acknowledged_five_seconds_earlier(lost: Installation) {
    drill(lost, Some(Nats::start().unwrap())).await;
}

async fn bucket_alone_keeps_what_was_acknowledged_five_seconds_earlier(lost: Installation) {
    drill(lost, None).await;
}

on_both_databases!(
    ignore = "needs SeaweedFS: make test SUITE=operations",
    nats_keeps_what_was_acknowledged_five_seconds_earlier,
    bucket_alone_keeps_what_was_acknowledged_five_seconds_earlier,
);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn server_that_may_not_publish_heads_only_warns() {
    let user = r#"{ user: ann, password: right, permissions: { publish: ["charter.>", "$JS.API.>"] } }"#;
    let config = Some(format!("authorization {{ users: [{user}] }}\nno_auth_user: ann"));
    let nats = Nats::start_with(NatsSettings { config, ..NatsSettings::default() }).unwrap();
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_nats(nats.url());
    let server = Server::start(&installation).await.unwrap();

    until("the warning names the subject", async || server.output().contains("charter-heads.")).await;

    let admin = server.set_up().await.unwrap();
    let log = Log::read(&admin, 0).await.unwrap();
    let stream = Stream::connect(&nats.url(), log.id).await.unwrap();
    stream.wait_for_sequence(log.head(), 60).await.unwrap();
    admin.get("/readyz").await.unwrap().expect(200).unwrap();
    assert!(!server.output().contains("ERROR"), "{}", server.output());
}
