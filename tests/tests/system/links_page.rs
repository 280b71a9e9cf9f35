//! Runs the script of the pages that links in e-mails open, as a browser would, and checks where it sends the secret.
#![expect(clippy::unwrap_used, clippy::expect_used, reason = "a test")]

use serde_json::{Value, json};
use std::{path::Path, process::Command};

/// Runs the script on a mocked page, with these responses of the server. Returns what it did.
fn run_script(prefix: &str, responses: &Value) -> Value {
    charter_test_services::Tool::NODE.require().unwrap();
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let output = Command::new("node")
        .arg(here.join("tools/links_page.mjs"))
        .arg(here.join("../crates/api/http/src/pages/links.js"))
        .args([prefix, "/api/v1/taken", &responses.to_string()])
        .output()
        .expect("`node` can't be started: Node.js is needed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
#[ignore = "needs Node.js: make test SUITE=protocols"]
fn link_secret_leaves_url_and_is_sent_in_the_body_only() {
    let refused = json!({"code": "invalid_link", "detail": "<b>it does not work</b>"}).to_string();
    let short = json!({"code": "invalid_value", "field": "password", "detail": "too short"}).to_string();
    let responses = json!([
        {"status": 401, "body": refused},
        {"status": 422, "body": short},
        {"status": 503, "body": "<html>"},
    ]);

    let result = run_script("chi_", &responses);

    // Each time a link is opened, its secret is removed from the URL.
    assert_eq!(result["addresses"], json!(["/page", "/page", "/page"]));
    let requests = result["requests"].as_array().unwrap();
    let secrets: Vec<Value> = requests
        .iter()
        .map(|request| {
            assert_eq!(request["address"], "/api/v1/taken");
            for (name, value) in [
                ("method", "POST"),
                ("credentials", "omit"),
                ("redirect", "error"),
                ("referrerPolicy", "no-referrer"),
                ("cache", "no-store"),
            ] {
                assert_eq!(request[name], value, "{name}");
            }
            let body: Value = serde_json::from_str(request["body"].as_str().unwrap()).unwrap();
            assert_eq!(body["password"], "a good password");
            body["secret"].clone()
        })
        .collect();
    assert_eq!(secrets, [json!("chi_first"), json!("chi_pasted"), json!("chi_second")]);
    // After an invalid link the user can enter another one. The server's message is shown as text, not as HTML.
    assert_eq!(
        result["first"],
        json!({"prevented": true, "message": "<b>it does not work</b>.", "secret_hidden": false, "focused": "secret"})
    );
    assert_eq!(
        (&result["pasted"]["message"], &result["pasted"]["focused"]),
        (&json!("Too short."), &json!("password"))
    );
    assert_eq!(result["second"]["message"], "Something went wrong. Try again later.");
    // A text that is no link for this page is not sent.
    let wrong = result["wrong"]["message"].as_str().unwrap();
    assert!(wrong.contains("link is incomplete") && result["html"].is_null(), "{result}");
}
