//! A log of an earlier release gets the new format with the first start of a server, and consumers can read it whole.

use super::{SQLITE_0_4, SQLITE_0_5, SQLITE_0_6, SQLITE_3, copy_data_folder, json_of};
use crate::consumer_projection::Projection;
use charter_test_services::Nats;
use charter_tests::{ADMIN, Log, PASSWORD, Server};
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_server_changes_the_format_and_only_once() {
    let installation = copy_data_folder(&SQLITE_0_6).with_default_backups();
    installation.run_ok(&["system", "backup", "--offline"]).unwrap();
    let inventory = json_of(&installation, &["system", "replay", "inventory", "-o", "json"]);
    assert!(!inventory.to_string().contains("installation.format_changed"), "{inventory}");

    Server::start(&installation).await.unwrap().stop().unwrap();
    let server = Server::start(&installation).await.unwrap();

    let log = Log::read(&server.sign_in(ADMIN, PASSWORD).await.unwrap(), 0).await.unwrap();
    let changes = log.events.iter().filter(|(event, _)| event.type_name == "installation.format_changed");
    assert_eq!(changes.count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn projection_of_the_manual_reads_old_logs_and_what_follows() {
    for fixture in [&SQLITE_3, &SQLITE_0_4, &SQLITE_0_5, &SQLITE_0_6] {
        let nats = Nats::start().unwrap();
        let installation = copy_data_folder(fixture).with_nats(nats.url());
        let server = Server::start(&installation).await.unwrap();
        let ada = server.sign_in(ADMIN, PASSWORD).await.unwrap();
        ada.post("/api/v1/groups", &json!({"slug": "later", "name": "Later"}))
            .await
            .unwrap()
            .expect(201)
            .unwrap();

        Projection::new().assert_equals_server(&ada, &nats).await;
    }
}
