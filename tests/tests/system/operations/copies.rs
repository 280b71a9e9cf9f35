//! A store that was restored without `--take-over` leaves the installation's place, stream, mail server and webhook
//! alone, although it has the installation's settings.

use super::site::*;
use charter_test_services::Nats;
use charter_tests::{ADMIN, Installation, Log, PASSWORD, Server, Stream};
use serde_json::json;
use std::{fs, io::ErrorKind, net::TcpListener};

/// Returns a copy of an installation that has stopped.
async fn restored_copy(backups: &Backups, configure: impl Fn(Installation) -> Installation) -> Installation {
    let [production, copy] = [(); 2].map(|()| configure(backups.installation()));
    let server = Server::start(&production).await.unwrap();
    backups.add_user(&server.set_up().await.unwrap(), "bob").await;
    server.stop().unwrap();
    let restored = on_host(&copy, "system restore --keep-credentials");
    assert!(restored.status.success() && stderr(&restored).contains("only a copy"), "{restored:?}");
    copy
}

#[tokio::test(flavor = "multi_thread")]
async fn copy_writes_no_backup_and_sends_nothing_until_it_takes_over() {
    let backups = Backups::new();
    let receiver = TcpListener::bind("127.0.0.1:0").unwrap();
    receiver.set_nonblocking(true).unwrap();
    let address = receiver.local_addr().unwrap();
    let copy = restored_copy(&backups, |installation| installation)
        .await
        .with_env("CHARTER_BACKUP_EVERY", "1d")
        .with_env("CHARTER_PUBLIC_URL", "https://charter.example.org")
        .with_env("CHARTER_SMTP_URL", format!("smtp://{address}"))
        .with_env("CHARTER_MAIL_FROM", "charter@example.org")
        .with_env("CHARTER_WEBHOOK_URL", format!("http://{address}"))
        .with_env("CHARTER_WEBHOOK_SECRET", "whsec_YSBrZXkgdGhhdCBvbmx5IHRoaXMgdGVzdCB1c2Vz")
        .with_env("CHARTER_WEBHOOK_ALLOW_PRIVATE", "true");
    let contents =
        || backups.files("charter-").into_iter().map(|it| (fs::read(&it).unwrap(), it)).collect::<Vec<_>>();
    let before = contents();

    let server = Server::start(&copy).await.unwrap();

    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    charter(&copy, &admin, "user invite cy --email cy@example.org");
    post(&admin, "roles", json!({"slug": "on-call", "scope": "global", "permissions": [PERMISSION]})).await;
    charter(&copy, &admin, "request eligibility give ada --role on-call --self-service");
    post(&admin, "escalations", json!({"role": "on-call", "seconds": 600, "reason": "a drill"})).await;
    assert!(admin.get("/readyz").await.unwrap().body["degraded"].to_string().contains("backups_stopped"));
    assert_eq!(admin.post("/api/v1/backups", &json!({})).await.unwrap().status, 409);
    server.wait_for_output("This store is a restored copy").await.unwrap();
    server.stop().unwrap();
    assert_eq!(on_host(&copy, "system backup --offline").status.code(), Some(5));
    assert!(doctor_on(&copy, "backups")[0]["detail"].as_str().unwrap().contains("restored copy"));
    assert!(contents() == before);
    assert_eq!(receiver.accept().unwrap_err().kind(), ErrorKind::WouldBlock);

    printed(&on_host(&copy, "system restore --keep-credentials --take-over"));

    let server = Server::start(&copy).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    backups.add_user(&admin, "dev").await;
    charter(&copy, &admin, "user invite eve --email eve@example.org");
    until("the installation sends", async || receiver.accept().is_ok()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn copy_publishes_nothing_on_the_stream() {
    let nats = Nats::start().unwrap();
    let backups = Backups::new();
    let copy = restored_copy(&backups, |installation| installation.with_nats(nats.url())).await;
    let server = Server::start(&copy).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    let log = Log::read(&admin, 0).await.unwrap();

    post(&admin, "groups", json!({"slug": "of-the-copy"})).await;
    server.stop().unwrap();

    let stream = Stream::connect(&nats.url(), log.id).await.unwrap();
    assert_eq!(stream.last_sequence().await, Some(log.head() - 1), "it lacks the record of the restore");
}
