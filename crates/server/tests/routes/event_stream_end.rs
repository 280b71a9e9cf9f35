//! Every way in which a user loses an open stream: it ends, and shows no later event.

use crate::{
    event_stream::{create_group, open_stream},
    support::{Api, PASSWORD},
};
use serde_json::{Value, json};

/// The comments with which a stream ends.
const CREDENTIAL_ENDED: &str = ": your session or token is no longer valid\n\n";
const PERMISSION_ENDED: &str = ": you no longer have the permission to read events\n\n";

/// `bob` has a session and a token, and may read events through a role of a group.
struct StreamingUser {
    api: Api,
    session: String,
    session_id: String,
    token: String,
    token_id: String,
}

impl StreamingUser {
    async fn new() -> Self {
        let api = Api::new().await;
        let new = json!({"username": "bob", "password": PASSWORD});
        api.admin("POST", "/users", new).await.ok(201);
        let role = json!({"slug": "readers", "scope": "global", "permissions": ["core.audit.read"]});
        api.admin("POST", "/roles", role).await.ok(201);
        api.admin("POST", "/groups", json!({"slug": "auditors"})).await.ok(201);
        let grant = json!({"subject": "group:auditors", "role": "readers", "scope": "global"});
        api.admin("POST", "/grants", grant).await.ok(201);
        api.admin("PUT", "/groups/auditors/members/bob", Value::Null).await.ok(204);
        api.set_chosen_password("bob").await;
        let sign_in = json!({"username": "bob", "password": PASSWORD});
        let begun = api.call("POST", "/session").json(&sign_in).send().await.ok(201).body;
        let session = begun["secret"].as_str().unwrap().to_owned();
        let issued =
            api.by(&session, "POST", "/user/me/tokens", json!({"name": "reader"})).await.ok(201).body;
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let session_id = text(&begun["session"]);
        let token = text(&issued["secret"]);
        Self { api, session, session_id, token, token_id: text(&issued["token"]["id"]) }
    }

    /// Sends a request, and asserts how a stream that was opened with a credential of `bob` then ends.
    async fn assert_stream_ends(
        self,
        by_token: bool,
        who: &str,
        method: &str,
        path: &str,
        body: Value,
        expected_end: &str,
    ) {
        let secret = if by_token { &self.token } else { &self.session };
        let mut reader = open_stream(&self.api, secret, &format!("/events?after={}", self.api.head())).await;
        reader.read_until(": connected").await;
        let path = path.replace("TOKEN", &self.token_id).replace("SESSION", &self.session_id);
        let who = if who == "bob" { &self.session } else { &self.api.admin };
        let reply = self.api.by(who, method, &path, body).await;
        assert!((200..300).contains(&reply.status), "{method} {path}: {}", reply.text);
        create_group(&self.api, "after").await;
        let about = format!("{method} {path}: {}", reader.read_to_end().await);
        assert!(about.ends_with(expected_end), "{about}");
        assert_eq!(reader.offsets(), [0_u64; 0], "{about}");
        let repeated = self.api.by(secret, "GET", "/events", Value::Null).await;
        assert_eq!(
            repeated.status,
            if expected_end == PERMISSION_ENDED { 403 } else { 401 },
            "{method} {path}: {}",
            repeated.text
        );
    }
}

#[tokio::test]
async fn stream_ends_for_every_end_of_its_credential() {
    let reset = json!({"password": "another good one"});
    let own = json!({"current": PASSWORD, "new": "another good one"});
    for (by_token, who, method, path, body) in [
        (true, "ada", "DELETE", "/users/bob/tokens/TOKEN", Value::Null),
        (true, "bob", "DELETE", "/user/me/tokens/TOKEN", Value::Null),
        (true, "ada", "POST", "/users/bob/suspend", Value::Null),
        (true, "ada", "POST", "/users/bob/schedule-deletion", json!({})),
        (false, "ada", "POST", "/users/bob/suspend", Value::Null),
        (false, "ada", "POST", "/users/bob/schedule-deletion", json!({})),
        (false, "ada", "POST", "/users/bob/credential-reset", reset),
        (false, "bob", "DELETE", "/session", Value::Null),
        (false, "bob", "DELETE", "/user/me/sessions", Value::Null),
        (false, "bob", "DELETE", "/user/me/sessions/SESSION", Value::Null),
    ] {
        StreamingUser::new()
            .await
            .assert_stream_ends(by_token, who, method, path, body, CREDENTIAL_ENDED)
            .await;
    }
    // The session in which a password is changed stays valid; all others end.
    let user = StreamingUser::new().await;
    let sign_in = json!({"username": "bob", "password": PASSWORD});
    let other = user.api.call("POST", "/session").json(&sign_in).send().await.ok(201).body;
    let other = other["secret"].as_str().unwrap().to_owned();
    let mut reader = open_stream(&user.api, &other, &format!("/events?after={}", user.api.head())).await;
    reader.read_until(": connected").await;
    user.api.by(&user.session, "PUT", "/user/me/password", own).await.ok(204);
    assert!(reader.read_to_end().await.ends_with(CREDENTIAL_ENDED));
    assert_eq!(reader.offsets(), [0_u64; 0]);
}

#[tokio::test]
async fn stream_ends_for_every_loss_of_permission_to_read() {
    let none = json!({"permissions": ["core.user.read"]});
    let deny = json!({"subject": "user:bob", "permissions": ["core.audit.read"], "scope": "global",
                      "effect": "deny"});
    for (method, path, body) in [
        ("DELETE", "/groups/auditors/members/bob", Value::Null),
        ("DELETE", "/groups/auditors", Value::Null),
        ("DELETE", "/roles/readers", Value::Null),
        ("PATCH", "/roles/readers", none),
        ("POST", "/grants", deny),
    ] {
        for by_token in [true, false] {
            let user = StreamingUser::new().await;
            user.assert_stream_ends(by_token, "ada", method, path, body.clone(), PERMISSION_ENDED).await;
        }
    }
}
