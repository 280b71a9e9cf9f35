//! Checks the SCIM routes of a real server with a third-party client, PyPI's `scim2-tester`.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_tests::{Installation, Server, on_both_databases, scim_check};
use serde_json::json;

/// The permissions that the manual gives to the service of an identity provider.
const PROVISIONING: [&str; 11] = [
    "core.user.read",
    "core.user.create",
    "core.user.edit",
    "core.user.suspend",
    "core.user.delete",
    "core.user.recover",
    "core.group.read",
    "core.group.create",
    "core.group.edit",
    "core.group.manage",
    "core.group.delete",
];

async fn third_party_client_finds_no_error(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let service = json!({"username": "provisioning", "kind": "service"});
    admin.post("/api/v1/users", &service).await.unwrap().expect(201).unwrap();
    let grant = json!({"subject": "user:provisioning", "permissions": PROVISIONING, "scope": "global"});
    admin.post("/api/v1/grants", &grant).await.unwrap().expect(201).unwrap();
    let token = admin.post("/api/v1/users/provisioning/tokens", &json!({"name": "scim"})).await.unwrap();
    let token = token.expect(201).unwrap().text("secret").unwrap().to_owned();
    let url = format!("{}/scim/v2", admin.url());

    let output =
        tokio::task::spawn_blocking(move || scim_check().unwrap().arg(url).arg(token).output().unwrap());

    let output = output.await.unwrap();
    let texts = [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
    assert!(output.status.success(), "{}", texts.join("\n"));
    server.stop().unwrap();
}

on_both_databases!(
    ignore = "needs a SCIM client: make test SUITE=protocols",
    third_party_client_finds_no_error,
);
