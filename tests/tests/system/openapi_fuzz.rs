//! Sends generated requests to the API, valid and invalid ones, and checks every response against the OpenAPI document.
//! The tool that does it, `schemathesis`, knows nothing of Charter.

use charter_tests::{DatabaseKind, Installation, Server, schemathesis};
use serde_json::json;
use std::process::Stdio;

/// This check is excluded: it expects that every valid request succeeds. Charter may refuse a request for reasons that
/// a schema can't express, such as a name that is taken.
const EXCLUDED_CHECK: &str = "positive_data_acceptance";
/// The random requests for each operation. `CHARTER_TEST_FULL=1` takes the numbers of `schemathesis.toml`.
const SHORT_EXAMPLES: &str = "2";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Schemathesis: make test SUITE=api-fuzzing"]
async fn generated_requests_get_documented_responses() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let issued = admin.post("/api/v1/user/me/tokens", &json!({"name": "schemathesis"})).await.unwrap();
    let token = issued.expect(201).unwrap().text("secret").unwrap().to_owned();
    let mut demo = installation.command().unwrap();
    demo.arg("demo").env("CHARTER_SERVER", &server.url).env("CHARTER_TOKEN", &token);
    assert!(demo.stdout(Stdio::null()).status().unwrap().success());

    let mut tool = schemathesis().unwrap();
    tool.args(["run", &format!("{}/api/openapi.json", server.url), "--no-color", "--warnings", "off"]);
    // After a renewal the tool would continue with the token's old secret.
    tool.args(["--exclude-operation-id", "renew_token"]);
    // The tool takes ids from earlier responses, so it could revoke its own token.
    tool.args(["--exclude-operation-id", "revoke_token", "--exclude-operation-id", "revoke_user_token"]);
    // All other checks are on by default. `--checks all` would overrule the exceptions in `schemathesis.toml`.
    tool.args(["--exclude-checks", EXCLUDED_CHECK]).env("CHARTER_TOKEN", &token);
    if std::env::var_os("CHARTER_TEST_FULL").is_none() {
        tool.args(["--max-examples", SHORT_EXAMPLES]);
    }
    let run = tool.current_dir(installation.data_folder(0)).output().unwrap();

    let report = format!(
        "{}{}\n{}",
        String::from_utf8_lossy(&run.stdout),
        String::from_utf8_lossy(&run.stderr),
        server.output()
    );
    assert!(run.status.success(), "{report}");
    // The token still works, so all requests were made as an administrator.
    let caller = charter_tests::Caller::new(&server.url, Some(token));
    let users = caller.get("/api/v1/users").await.unwrap();
    assert_eq!(users.status, 200, "a request ended the token: {report}");
}
