//! A company whose people come from a SCIM directory, and sign in at an identity provider.

use super::{signed_in_user, start_sign_in};
use charter_tests::{Browser, Caller, DatabaseKind, Installation, server_and_provider};
use serde_json::{Value, json};

async fn create(caller: &Caller, path: &str, body: &Value) -> charter_tests::Response {
    caller.post(path, body).await.unwrap().expect(201).unwrap()
}

async fn sign_in(name: &str, server: &str) -> Browser {
    let mut browser = Browser::new(name).unwrap();
    let callback = start_sign_in(&mut browser, server, "").await;
    browser.open(&callback).await.unwrap();
    assert_eq!(signed_in_user(&mut browser, server).await.as_deref(), Some(name));
    browser
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn ordinary_user_needs_no_handover_and_a_new_administrator_needs_one() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let installation = installation.with_env("CHARTER_OIDC_SCIM_EXTERNAL_ID", "true");
    let (_installation, server, provider) = server_and_provider(installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    create(&admin, "/api/v1/users", &json!({"username": "directory", "kind": "service"})).await;
    let keys = ["core.user.read", "core.user.create", "core.user.edit"];
    let provisioning = json!({"subject": "user:directory", "permissions": keys, "scope": "global"});
    create(&admin, "/api/v1/grants", &provisioning).await;
    let token = create(&admin, "/api/v1/users/directory/tokens", &json!({"name": "scim"})).await;
    let directory = Caller::new(&server.url, token.text("secret").map(str::to_owned));
    let schemas = ["urn:ietf:params:scim:schemas:core:2.0:User"];
    let user = json!({"schemas": schemas, "userName": "grace", "externalId": "grace"});
    create(&directory, "/scim/v2/Users", &user).await;

    let mut grace = sign_in("grace", &server.url).await;
    let ordinary = json!({"subject": "user:grace", "permissions": ["core.folder.read"], "scope": "global"});
    create(&admin, "/api/v1/grants", &ordinary).await;
    assert_eq!(signed_in_user(&mut grace, &server.url).await.as_deref(), Some("grace"));

    let promotion = json!({"subject": "user:grace", "role": "administrator", "scope": "global"});
    assert_eq!(admin.post("/api/v1/grants", &promotion).await.unwrap().code(), "identity_not_confirmed");
    let handover = json!({"identity": {"issuer": provider.issuer(), "subject": "grace"}});
    admin.post("/api/v1/users/grace/handover", &handover).await.unwrap().expect(200).unwrap();
    create(&admin, "/api/v1/grants", &promotion).await;
    let mut grace = sign_in("grace", &server.url).await;
    assert_eq!(grace.open(&format!("{}/api/v1/users", server.url)).await.unwrap().status, 200);
    server.stop().unwrap();
}
