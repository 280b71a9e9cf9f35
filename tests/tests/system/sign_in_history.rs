//! The history of sign-ins: what it has, who reads it, and when it ends.

use charter_events::Timestamp;
use charter_tests::{ADMIN, Caller, Installation, PASSWORD, Server, eventually, on_both_databases};
use serde_json::{Value, json};
use std::time::{SystemTime, UNIX_EPOCH};

const SIGN_INS: &str = "/api/v1/sign-ins";
const MISTYPED: &str = "my-password-in-the-wrong-field";

async fn fail_to_sign_in(server: &Server, name: &str) {
    let anonymous = Caller::new(&server.url, None);
    let request = anonymous.request(reqwest::Method::POST, "/api/v1/session");
    let request = request.header("user-agent", "é".repeat(200));
    let response = anonymous.send(request.json(&json!({"username": name, "password": "wrong"}))).await;
    assert!([401, 429].contains(&response.unwrap().status));
}

async fn get(caller: &Caller, path: &str) -> Value {
    caller.get(path).await.unwrap().expect(200).unwrap().body
}

/// Returns the user and the outcome of each entry, read in pages of two.
async fn listed(caller: &Caller, path: &str, filter: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = get(caller, &format!("{path}?limit=2{filter}{cursor}")).await;
        assert!(!page.to_string().contains(MISTYPED), "{page}");
        for item in page["items"].as_array().unwrap() {
            let user = item["user"]["username"].as_str().unwrap_or("-");
            found.push(format!("{user} {}", item["outcome"].as_str().unwrap()));
        }
        let Some(next) = page["next"].as_str() else { return found };
        cursor = format!("&cursor={next}");
    }
}

fn charter(installation: &Installation, caller: &Caller, arguments: &[&str]) -> String {
    let mut command = installation.command().unwrap();
    command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
    let output = command.args(arguments).output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap() + &String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{printed}");
    printed
}

fn check_export(installation: &Installation, admin: &Caller, bob: &str) {
    let printed = charter(installation, admin, &["audit", "sign-in", "export", "--from", "1h", "-q"]);
    let events: Vec<Value> = printed.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let statuses: Vec<&Value> = events.iter().map(|event| &event["status_id"]).collect();
    assert_eq!(statuses, [2, 2, 1, 1]);
    for event in &events {
        assert_eq!(charter_testkit::ocsf::faults(event), [""; 0]);
        assert_eq!(event["is_mfa"], false);
        assert_eq!([&event["class_uid"], &event["type_uid"]], [3002, 300_201], "{event}");
        assert_eq!(event["src_endpoint"]["ip"], "127.0.0.1");
    }
    assert_eq!(events[0]["user"]["type"], "Unknown");
    assert_eq!(events[1]["user"], json!({"uid": bob}));
    assert!(events[1]["status_code"].is_string() && events[2].get("status_code").is_none());
    assert_eq!(events[1]["http_request"]["user_agent"], "é".repeat(128));
}

async fn schedule_erasure(admin: &Caller, user: &str) {
    let micros = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_micros();
    let erase_at = Timestamp::from_micros(i64::try_from(micros).unwrap()).unwrap().plus_seconds(2);
    let path = format!("/api/v1/users/{user}/schedule-deletion");
    admin.post(&path, &json!({"erase_at": erase_at})).await.unwrap().expect(200).unwrap();
}

async fn sign_ins_are_listed_exported_and_erased(installation: Installation) {
    let installation = installation.with_env("CHARTER_SIGN_IN_DAYS", "7");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let created = admin.post("/api/v1/users", &json!({"username": "bob", "password": PASSWORD})).await;
    let id = created.unwrap().expect(201).unwrap().text("id").unwrap().to_owned();
    let bob = server.sign_in("bob", PASSWORD).await.unwrap();
    fail_to_sign_in(&server, "Bob").await;
    fail_to_sign_in(&server, MISTYPED).await;

    assert_eq!(
        listed(&admin, SIGN_INS, "").await,
        ["- refused", "bob refused", "bob accepted", "ada accepted"]
    );
    assert_eq!(listed(&admin, SIGN_INS, "&outcome=accepted").await, ["bob accepted", "ada accepted"]);
    assert_eq!(listed(&admin, SIGN_INS, "&user=bob&outcome=refused").await, ["bob refused"]);
    assert!(listed(&admin, SIGN_INS, "&from=2999-01-01T00:00:00Z").await.is_empty());
    assert_eq!(listed(&bob, "/api/v1/user/me/sign-ins", "").await, ["bob refused", "bob accepted"]);
    assert_eq!(bob.get(SIGN_INS).await.unwrap().status, 403);
    assert!(get(&bob, "/api/v1/user/me/sign-ins").await.get("dropped").is_none());
    check_export(&installation, &admin, &id);

    // Thirty failures of one user are kept in an hour, and the hour may change meanwhile.
    for _ in 0..70 {
        fail_to_sign_in(&server, ADMIN).await;
    }
    schedule_erasure(&admin, &id).await;
    // What still waits is written at the stop. Housekeeping runs soon after a start.
    server.stop().unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = admin.with_url(&server.url);
    let kept = listed(&admin, SIGN_INS, "&user=ada").await.len() - 1;
    let page = get(&admin, SIGN_INS).await;
    assert!((30..=60).contains(&kept), "{kept}");
    assert_eq!([&page["dropped"], &page["kept_days"]], [70 - kept, 7]);
    let printed = charter(&installation, &admin, &["audit", "sign-in", "ls", "--for", ADMIN, "--limit", "1"]);
    assert!(printed.contains(&format!("too many: {} attempts", 70 - kept)), "{printed}");
    assert!(printed.contains("ada") && printed.contains("Only the first 1"), "{printed}");

    let is_erased = async || get(&admin, &format!("/api/v1/users/{id}")).await["status"] == "erased";
    eventually("the user is erased", 120, is_erased).await.unwrap();
    assert!(!get(&admin, SIGN_INS).await.to_string().contains(&id));
    assert_eq!(listed(&admin, SIGN_INS, "").await.len(), kept + 2);
    server.stop().unwrap();
}

on_both_databases!(sign_ins_are_listed_exported_and_erased);
