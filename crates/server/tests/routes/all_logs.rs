//! The access log has one line for each request, and no secrets.
use crate::support::{Api, PASSWORD};
use charter_testkit::CapturedOutput;
use serde_json::{Value, json};

/// Captures all that this thread logs until the guard is dropped.
pub(crate) fn capture_logs() -> (CapturedOutput, tracing::subscriber::DefaultGuard) {
    let captured = CapturedOutput::default();
    let writer = captured.clone();
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(tracing::Level::TRACE)
        .with_ansi(false)
        .with_writer(move || writer.clone())
        .finish();
    (captured, tracing::subscriber::set_default(subscriber))
}

#[tokio::test]
#[ignore = "needs a process of its own to capture logs: make test"]
async fn request_is_logged_in_one_line_with_caller_and_status() {
    let api = Api::new().await;
    let (log, _guard) = capture_logs();
    api.call("GET", "/users/gh%0Aost").by(&api.admin).header("x-request-id", "req-3").send().await.ok(404);
    let text = log.text();
    let lines: Vec<&str> = text.lines().filter(|line| line.contains("charter::access")).collect();
    assert_eq!(lines.len(), 1, "{text}");
    let ada = api.id_of("ada").to_string();
    for part in ["GET", "/api/v1/users/{id}", "404", "not_found", "req-3", &ada] {
        assert!(lines[0].contains(part), "{part}: {}", lines[0]);
    }
    assert!(!lines[0].contains("ost"), "{}", lines[0]);
}

#[tokio::test]
#[ignore = "needs a process of its own to capture logs: make test"]
async fn polled_route_is_logged_at_debug_unless_it_fails() {
    let api = Api::new().await;
    let (log, _guard) = capture_logs();
    for path in ["/log", "/users"] {
        api.admin("GET", path, Value::Null).await.ok(200);
    }
    api.call("GET", "/log").send().await.ok(401);
    let text = log.text();
    let levels: Vec<&str> = text
        .lines()
        .filter(|line| line.contains("charter::access"))
        .map(|line| line.split_whitespace().nth(1).unwrap())
        .collect();
    assert_eq!(levels, ["DEBUG", "INFO", "INFO"], "{text}");
    let duration = text.split("milliseconds=").nth(1).unwrap().split_whitespace().next().unwrap();
    assert!(duration.split_once('.').is_none_or(|(_, decimals)| decimals.len() <= 3), "{duration}");
}

#[tokio::test]
#[ignore = "needs a process of its own to capture logs: make test"]
async fn names_and_unknown_methods_are_not_logged() {
    let api = Api::new().await;
    let (log, _guard) = capture_logs();
    for path in
        ["/users/alice", "/user/me/tokens/cht_canary0123456789", "/alice", "/groups/alice/members/alice"]
    {
        for method in ["GET", "DELETE", "PUT", "X-ALICE"] {
            api.call(method, path).by(&api.admin).send().await;
        }
    }
    let id = api.id_of("ada").to_string();
    api.admin("GET", &format!("/users/{id}"), Value::Null).await.ok(200);
    let text = log.text();
    assert!(text.contains(&format!("/api/v1/users/{id}")), "{text}");
    for word in ["alice", "ALICE", "canary"] {
        let line = text.lines().find(|line| line.contains("charter::access") && line.contains(word));
        assert_eq!(line, None);
    }
}

#[tokio::test]
#[ignore = "needs a process of its own to capture logs: make test"]
async fn secret_in_request_is_never_logged() {
    let api = Api::new().await;
    let canary = "canary0123456789";
    let (log, _guard) = capture_logs();
    let secrets = [format!("chs_{canary}"), format!("cht_{}", canary.repeat(3)), canary.to_owned()];
    for secret in &secrets {
        for path in ["/user/me", &format!("/users?token={secret}"), &format!("/users?limit={secret}")] {
            api.call("GET", path).by(secret).send().await;
            api.call("GET", path).by(&api.admin).send().await;
        }
        for body in [
            json!({"username": "ada", "password": secret}),
            json!({"username": secret, "password": secret}),
            json!({"code": secret, "username": "eve", "password": secret}),
            json!({"current": secret, "new": secret}),
            json!({"secret": secret, "password": secret}),
            json!({"password": {"nested": secret}}),
            json!({secret.as_str(): 1}),
            json!([secret]),
        ] {
            for (method, path) in [
                ("POST", "/session"),
                ("POST", "/setup"),
                ("PUT", "/user/me/password"),
                ("POST", "/users"),
                ("POST", "/users/ada/credential-reset"),
                ("POST", "/user/me/tokens"),
                ("POST", "/invitations"),
                ("POST", "/invitations/accept"),
                ("POST", "/password/forgotten"),
                ("POST", "/password/reset"),
            ] {
                api.admin(method, path, body.clone()).await;
            }
        }
        let broken = format!("{{\"password\":\"{secret}");
        api.call("POST", "/session").raw("application/json", broken.as_bytes()).send().await.ok(400);
    }
    let issued = api.admin("POST", "/user/me/tokens", json!({"name": "canary"})).await.ok(201);
    let real = issued.body["secret"].as_str().unwrap();
    api.by(real, "GET", "/user/me", Value::Null).await.ok(200);
    let invited = api.admin("POST", "/invitations", json!({"username": "guest"})).await.ok(201);
    let link = invited.body["secret"].as_str().unwrap();
    let accept = json!({"secret": link, "password": PASSWORD});
    api.call("POST", "/invitations/accept").json(&accept).send().await.ok(201);
    let signed_in = json!({"username": "ada", "password": PASSWORD});
    api.call("POST", "/session").json(&signed_in).send().await;
    let text = log.text();
    assert!(text.lines().count() > 100);
    for secret in [canary, &real[4..], &link[4..], &api.admin[4..], PASSWORD] {
        assert!(!text.contains(secret), "{}", text.lines().find(|line| line.contains(secret)).unwrap());
    }
}

#[tokio::test]
#[ignore = "needs a process of its own to capture logs: make test"]
async fn decisions_are_logged_at_debug_and_errors_and_changes_at_info() {
    let api = Api::new().await;
    let (log, _guard) = capture_logs();
    api.admin("POST", "/check", json!({"permission": "core.user.read"})).await.ok(200);
    api.call("POST", "/check").send().await.ok(401);
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let text = log.text();
    let lines = text.lines().filter(|line| line.contains("charter::access"));
    let levels: Vec<&str> = lines.map(|line| line.split_whitespace().nth(1).unwrap()).collect();
    assert_eq!(levels, ["DEBUG", "INFO", "INFO"], "{text}");
}
