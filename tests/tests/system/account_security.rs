//! Credentials that are created by other users, copied or guessed give no access to an account, and no client can lock
//! others out. The tests run on both databases, with several callers at once.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_tests::{Caller, DatabaseKind, Installation, PASSWORD, Server};
use reqwest::Method;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::{io::AsyncWriteExt, net::TcpStream};

/// The number of callers that send the same request at once.
const CONCURRENT_CALLERS: usize = 6;

async fn create(caller: &Caller, path: &str, body: Value) -> Value {
    caller.post(path, &body).await.unwrap().expect(201).unwrap().body
}

fn secret(body: &Value) -> String {
    body["secret"].as_str().unwrap().to_owned()
}

/// Sends the same request several times at once. Returns the bodies of the successful responses, and the number of
/// refusals.
async fn send_at_once(caller: &Caller, path: &str, body: Option<Value>) -> (Vec<Value>, usize) {
    let tries = (0..CONCURRENT_CALLERS).map(|_| {
        let request = caller.request(Method::POST, path);
        let caller = caller.clone();
        let request = if let Some(body) = &body { request.json(body) } else { request };
        tokio::spawn(async move { caller.send(request).await.unwrap() })
    });
    let mut successful = Vec::new();
    let mut refused = 0;
    for one in tries.collect::<Vec<_>>() {
        let response = one.await.unwrap();
        if response.status < 300 { successful.push(response.body) } else { refused += 1 }
    }
    (successful, refused)
}

async fn is_signed_in(server: &Server, secret: &str) -> bool {
    let caller = Caller::new(&server.url, Some(secret.to_owned()));
    caller.get("/api/v1/user/me").await.unwrap().status == 200
}

/// `helper` may edit users, and creates credentials for accounts without permissions. The accounts become
/// administrators only after a handover, which ends those credentials.
async fn check_credentials_created_by_others(server: &Server, ada: &Caller) {
    create(ada, "/api/v1/users", json!({"username": "helper", "password": PASSWORD})).await;
    let keys = json!(["core.user.read", "core.user.create", "core.user.edit"]);
    create(ada, "/api/v1/grants", json!({"subject": "user:helper", "permissions": keys, "scope": "global"}))
        .await;
    let helper = server.sign_in("helper", PASSWORD).await.unwrap();
    create(&helper, "/api/v1/users", json!({"username": "carol", "password": PASSWORD})).await;
    create(&helper, "/api/v1/users", json!({"username": "robot", "kind": "service"})).await;
    let phone = helper.post("/api/v1/users/carol/tokens", &json!({"name": "phone"})).await.unwrap();
    assert_eq!(
        (phone.status, phone.code()),
        (422, "invalid_credential"),
        "no user can issue the token of another person"
    );
    let token = secret(&create(&helper, "/api/v1/users/robot/tokens", json!({"name": "ci"})).await);

    let signing_in = json!({"username": "carol", "password": PASSWORD});
    let anonymous = Caller::new(&server.url, None);
    let (sessions, refused) = send_at_once(&anonymous, "/api/v1/session", Some(signing_in.clone())).await;
    assert_eq!(
        (sessions.len(), refused),
        (1, CONCURRENT_CALLERS - 1),
        "a password that another user set works for one sign-in"
    );
    let session = secret(&sessions[0]);
    assert!(is_signed_in(server, &session).await && is_signed_in(server, &token).await);

    for (user, ways_in) in [("carol", json!({"password": "for one sign-in only"})), ("robot", json!({}))] {
        let everything =
            json!({"subject": format!("user:{user}"), "role": "administrator", "scope": "global"});
        assert_eq!(ada.post("/api/v1/grants", &everything).await.unwrap().code(), "identity_not_confirmed");
        ada.post(&format!("/api/v1/users/{user}/handover"), &ways_in).await.unwrap().expect(200).unwrap();
        create(ada, "/api/v1/grants", everything).await;
    }
    assert!(!is_signed_in(server, &session).await && !is_signed_in(server, &token).await);
    let again = anonymous.post("/api/v1/session", &signing_in).await.unwrap();
    assert_eq!((again.status, again.code()), (401, "sign_in_refused"));
}

/// A token that several programs use can be renewed once. Its old secret is invalid afterwards.
async fn check_renewed_token(server: &Server, ada: &Caller) {
    let token = secret(&create(ada, "/api/v1/user/me/tokens", json!({"name": "ci"})).await);
    let holder = Caller::new(&server.url, Some(token.clone()));
    let (renewed, refused) = send_at_once(&holder, "/api/v1/user/me/tokens/renew", None).await;
    assert_eq!((renewed.len(), refused), (1, CONCURRENT_CALLERS - 1));
    assert!(is_signed_in(server, &secret(&renewed[0])).await && !is_signed_in(server, &token).await);
}

/// A copied session ends when the password changes, and a copied link when the e-mail address changes. A limited token
/// can't list the credentials of its user.
async fn check_copied_credentials(server: &Server, ada: &Caller) {
    create(
        ada,
        "/api/v1/users",
        json!({"username": "grace", "email": "old@example.org", "password": PASSWORD}),
    )
    .await;
    let grace = server.sign_in("grace", PASSWORD).await.unwrap();
    let own = json!({"name": "ci", "permissions": ["core.user.read"]});
    let limited =
        Caller::new(&server.url, Some(secret(&create(&grace, "/api/v1/user/me/tokens", own).await)));
    for path in ["/api/v1/user/me/sessions", "/api/v1/user/me/tokens"] {
        assert_eq!(limited.get(path).await.unwrap().code(), "token_too_narrow", "{path}");
    }
    let change = grace.request(Method::PUT, "/api/v1/user/me/password");
    let change = change.json(&json!({"current": PASSWORD, "new": "another good password"}));
    grace.send(change).await.unwrap().expect(204).unwrap();
    assert!(!is_signed_in(server, grace.secret().unwrap()).await, "the session continues with a new secret");

    let link = ada.post("/api/v1/users/grace/reset-link", &json!({})).await.unwrap().expect(200).unwrap();
    let moved = ada.request(Method::PATCH, "/api/v1/users/grace").json(&json!({"email": "new@example.org"}));
    ada.send(moved).await.unwrap().expect(200).unwrap();
    let reset = json!({"secret": secret(&link.body), "password": PASSWORD});
    let reset = Caller::new(&server.url, None).post("/api/v1/password/reset", &reset).await.unwrap();
    assert_eq!(
        (reset.status, reset.code()),
        (401, "invalid_link"),
        "the link was created for another e-mail address"
    );

    let own = ada.post("/api/v1/users/ada/credential-reset", &json!({"password": "another good one"})).await;
    assert_eq!(own.unwrap().code(), "current_password_required");
    let common =
        ada.post("/api/v1/users", &json!({"username": "common", "password": "password"})).await.unwrap();
    assert_eq!((common.status, common.code()), (422, "password_too_common"));
}

/// Guessed links and passwords don't prevent others from signing in.
async fn check_guesses(server: &Server) {
    let anonymous = Caller::new(&server.url, None);
    for number in 0..210 {
        let link = json!({"secret": format!("chi_{number:0>43}"), "password": PASSWORD});
        assert_eq!(anonymous.post("/api/v1/invitations/accept", &link).await.unwrap().status, 401);
    }
    for number in 0..20 {
        let wrong = json!({"username": format!("someone-{number}"), "password": "a wrong guess"});
        assert!(anonymous.post("/api/v1/session", &wrong).await.unwrap().status >= 400);
    }
    server.sign_in("ada", PASSWORD).await.unwrap();
}

/// The resident memory of a process, in bytes.
fn resident_memory(pid: u32) -> u64 {
    let sizes = std::fs::read_to_string(format!("/proc/{pid}/statm")).unwrap();
    sizes.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() * 4_096
}

/// A user without permissions and an anonymous client start many requests and never finish them. Other callers are
/// still served in time, and the server's memory does not grow much.
async fn check_unfinished_requests(server: &Server, ada: &Caller) {
    const CONNECTIONS: usize = 200;
    const GROWTH_BYTES_MAX: u64 = 64 * 1024 * 1024;
    let question = json!({"subject": {"type": "user", "id": "ada"}, "action": {"name": "core.user.read"},
                     "resource": {"type": "platform", "id": "global"}});
    let before = ada.post("/access/v1/evaluation", &question).await.unwrap().expect(200).unwrap().body;
    create(ada, "/api/v1/users", json!({"username": "sender", "password": PASSWORD})).await;
    let sender = server.sign_in("sender", PASSWORD).await.unwrap();
    let secret = sender.secret().unwrap();
    let memory_before = resident_memory(server.pid());
    let address = server.url.trim_start_matches("http://");
    for (path, secret) in
        [("/api/v1/check", Some(secret)), ("/api/v1/user/me/tokens", Some(secret)), ("/api/v1/session", None)]
    {
        let credential =
            secret.map(|secret| format!("authorization: Bearer {secret}\r\n")).unwrap_or_default();
        let head = format!(
            "POST {path} HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: 100\r\n\
             {credential}\r\n{{"
        );
        let mut connections = Vec::new();
        for _ in 0..CONNECTIONS {
            let mut connection = TcpStream::connect(address).await.unwrap();
            connection.write_all(head.as_bytes()).await.unwrap();
            connections.push(connection);
        }
        let others = async {
            for number in 0..8 {
                let response = ada.post("/access/v1/evaluation", &question).await.unwrap();
                assert_eq!(response.expect(200).unwrap().body, before, "{path}");
                create(ada, "/api/v1/groups", json!({"slug": format!("g{}-{number}", path.len())})).await;
            }
            server.sign_in("ada", PASSWORD).await.unwrap();
        };
        let answered = tokio::time::timeout(Duration::from_secs(8), others).await;
        assert!(answered.is_ok(), "{path}: too slow");
        assert!(resident_memory(server.pid()).saturating_sub(memory_before) < GROWTH_BYTES_MAX, "{path}");
    }
}

async fn check_credentials(database: DatabaseKind) {
    let installation = Installation::new(database).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let ada = server.set_up().await.unwrap();
    check_credentials_created_by_others(&server, &ada).await;
    check_renewed_token(&server, &ada).await;
    check_copied_credentials(&server, &ada).await;
    check_guesses(&server).await;
    check_unfinished_requests(&server, &ada).await;
    server.stop().unwrap();
    installation.verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn accounts_resist_takeover_and_lockout_on_sqlite() {
    check_credentials(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn accounts_resist_takeover_and_lockout_on_postgres() {
    check_credentials(DatabaseKind::Postgres).await;
}
