//! Invitations and password resets over HTTP.

use crate::support::{Api, PASSWORD};
use async_trait::async_trait;
use charter_control::{Config, Email, MailError, Mailer};
use serde_json::{Value, json};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

/// Keeps e-mails instead of sending them.
#[derive(Default)]
pub(crate) struct RecordingMailer(Mutex<Vec<Email>>);

#[async_trait]
impl Mailer for RecordingMailer {
    async fn send(&self, email: &Email) -> Result<(), MailError> {
        // Notices of a change are not what tests wait for.
        if !email.subject.ends_with("was changed") {
            self.0.lock().unwrap().push(email.clone());
        }
        Ok(())
    }
}

impl RecordingMailer {
    /// Waits for the e-mail with this number, and returns the secret of its link.
    async fn link_secret(&self, number: usize) -> String {
        for _ in 0..2_000 {
            if let Some(email) = self.0.lock().unwrap().get(number) {
                let rest = email.text.expose().split_once('#').unwrap().1;
                return rest.split_whitespace().next().unwrap().to_owned();
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        panic!("e-mail {number} was not sent")
    }

    /// Waits for an e-mail to an address, and returns the secret of the link in the newest one.
    pub(crate) async fn link_secret_for(&self, address: &str) -> String {
        let number = || self.0.lock().unwrap().iter().rposition(|email| email.to == address);
        for _ in 0..2_000 {
            if let Some(number) = number() {
                return self.link_secret(number).await;
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        panic!("no e-mail to {address} was sent")
    }
}

async fn api_with_mail() -> (Api, Arc<RecordingMailer>) {
    api_with_mail_and_config(Config::default()).await
}

/// Returns an installation that sends e-mail, with a configuration, and its mailer.
pub(crate) async fn api_with_mail_and_config(config: Config) -> (Api, Arc<RecordingMailer>) {
    let mailer = Arc::new(RecordingMailer::default());
    let public_url = Some("https://charter.example".to_owned());
    let api = Api::with_config(config.with(|config| {
        config.accounts.mailer = Some(mailer.clone());
        config.accounts.public_url = public_url;
    }))
    .await;
    (api, mailer)
}

#[tokio::test]
async fn invited_user_sets_password_with_link_and_signs_in() {
    let api = Api::new().await;
    let made =
        api.admin("POST", "/invitations", json!({"username": "alice", "display_name": "A"})).await.ok(201);
    assert_eq!(made.body["delivery"], "shown");
    assert!(made.body.get("link").is_none(), "the server has no public URL");
    let id = made.body["user"]["id"].as_str().unwrap();
    assert_eq!(made.header("location"), format!("/api/v1/users/{id}"));
    let listed = api.admin("GET", "/users?status=invited", Value::Null).await.ok(200);
    assert_eq!(listed.texts("items", "username"), ["alice"]);
    let accept = json!({"secret": made.body["secret"], "password": PASSWORD, "display_name": "Alice"});
    let sign_in = json!({"username": "alice", "password": PASSWORD});
    api.call("POST", "/session").json(&sign_in).send().await.refused(401, "sign_in_refused");

    let done = api.call("POST", "/invitations/accept").json(&accept).send().await.ok(201);

    assert_eq!((&done.body["username"], &done.body["display_name"]), (&json!("alice"), &json!("Alice")));
    api.call("POST", "/session").json(&sign_in).send().await.ok(201);
    let head = api.head();
    let again = api.call("POST", "/invitations/accept").header("idempotency-key", "x").json(&accept);
    let refused = again.send().await.refused(401, "invalid_link");
    assert!(refused.header("www-authenticate").starts_with("Bearer"));
    api.unchanged_since(head);
}

#[tokio::test]
async fn invitation_is_mailed_resent_and_withdrawn() {
    let (api, mailer) = api_with_mail().await;
    let new = json!({"username": "alice", "email": "alice@example.org"});
    let made = api.admin("POST", "/invitations", new).await.ok(201);
    assert_eq!(made.body["delivery"], "mailed");
    assert!(made.body.get("secret").is_none() && made.body.get("link").is_none(), "{}", made.text);
    let first = mailer.link_secret(0).await;
    assert!(!made.text.contains(&first));
    api.admin("POST", "/invitations/alice/resend", Value::Null).await.ok(200);
    let accept = |secret: &str| {
        let body = json!({"secret": secret, "password": PASSWORD});
        api.call("POST", "/invitations/accept").json(&body).send()
    };
    accept(&first).await.refused(401, "invalid_link");
    let second = mailer.link_secret(1).await;
    api.admin("DELETE", "/invitations/alice", Value::Null).await.ok(204);
    accept(&second).await.refused(401, "invalid_link");
    api.admin("POST", "/invitations/alice/resend", Value::Null).await.refused(404, "not_found");
    api.admin("DELETE", "/invitations/ada", Value::Null).await.refused(409, "invalid_state");
}

#[tokio::test]
async fn repeated_invitation_has_no_secret_and_sends_no_email() {
    let (api, mailer) = api_with_mail().await;
    let invite = |body: &Value| {
        api.call("POST", "/invitations").by(&api.admin).header("idempotency-key", "one").json(body).send()
    };
    let mailed = json!({"username": "alice", "email": "alice@example.org"});
    let first = invite(&mailed).await.ok(201);
    mailer.link_secret(0).await;
    let again = invite(&mailed).await.ok(201);
    assert_eq!(
        (&first.body["user"], &first.body["delivery"]),
        (&again.body["user"], &again.body["delivery"])
    );
    let shown = json!({"username": "bob"});
    let keyed =
        || api.call("POST", "/invitations").by(&api.admin).header("idempotency-key", "two").json(&shown);
    keyed().send().await.ok(201);
    keyed().send().await.refused(409, "secret_shown_once");
    assert_eq!(mailer.0.lock().unwrap().len(), 1);
}

#[tokio::test]
async fn forgotten_password_response_does_not_reveal_accounts() {
    let (api, mailer) = api_with_mail().await;
    let new = json!({"username": "alice", "email": "alice@example.org", "password": PASSWORD});
    api.admin("POST", "/users", new).await.ok(201);
    let session = api.call("POST", "/session").json(&json!({"username": "alice", "password": PASSWORD}));
    let session = session.send().await.ok(201).body["secret"].as_str().unwrap().to_owned();
    let head = api.head();
    let forgotten =
        |name: &str| api.call("POST", "/password/forgotten").json(&json!({"username": name})).send();
    let known = forgotten("alice").await.ok(204);
    let unknown = forgotten("nobody").await.ok(204);
    assert_eq!(known.text, unknown.text);
    let names =
        |reply: &crate::support::Reply| reply.headers.keys().map(ToString::to_string).collect::<Vec<_>>();
    assert_eq!(names(&known), names(&unknown));
    api.unchanged_since(head);

    let reset = json!({"secret": mailer.link_secret(0).await, "password": "another good one"});
    api.call("POST", "/password/reset").json(&reset).send().await.ok(204);

    api.by(&session, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
    let sign_in = json!({"username": "alice", "password": "another good one"});
    api.call("POST", "/session").json(&sign_in).send().await.ok(201);
    api.call("POST", "/password/reset").json(&reset).send().await.refused(401, "invalid_link");
    for name in ["alice", "nobody"] {
        forgotten(name).await.ok(204);
        forgotten(name).await.ok(204);
        let refused = forgotten(name).await.refused(429, "too_many_attempts");
        assert!(!refused.header("retry-after").is_empty());
    }
}

#[tokio::test]
async fn forgotten_password_without_mail_is_refused_for_every_name() {
    let api = Api::new().await;
    let forgotten =
        |name: &str| api.call("POST", "/password/forgotten").json(&json!({"username": name})).send();
    let known = forgotten("ada").await;
    let unknown = forgotten("nobody").await;
    assert_eq!(known.text, unknown.text);
    known.refused(409, "no_mail");
}

#[tokio::test]
async fn inviter_without_read_permission_sees_only_the_user_id() {
    let api = Api::new().await;
    let desk = api.user("desk").await;
    api.grant("user:desk", &["core.user.create"], "global").await;
    let made = api.by(&desk, "POST", "/invitations", json!({"username": "alice"})).await.ok(201);
    assert_eq!(made.body["user"].as_object().unwrap().keys().collect::<Vec<_>>(), ["id"]);
    let denied = api.by(&desk, "DELETE", "/invitations/alice", Value::Null).await;
    assert_eq!(denied.refused(403, "forbidden").body["missing"], json!(["core.user.delete"]));
    let preview = json!({"method": "POST", "path": "/api/v1/invitations", "body": {"username": "bob"}});
    let head = api.head();
    let previewed = api.by(&desk, "POST", "/commands/preview", preview).await.ok(200);
    assert!(!previewed.text.contains("chi_"), "{}", previewed.text);
    api.unchanged_since(head);
}

#[tokio::test]
async fn reset_link_is_mailed_or_shown_to_the_administrator() {
    let (api, mailer) = api_with_mail().await;
    let new = json!({"username": "alice", "email": "alice@example.org", "password": PASSWORD});
    api.admin("POST", "/users", new).await.ok(201);
    api.user_without_token("bob").await;
    let sign_in = |name: &str, password: &str| {
        api.call("POST", "/session").json(&json!({"username": name, "password": password})).send()
    };
    let session = sign_in("alice", PASSWORD).await.ok(201).body["secret"].as_str().unwrap().to_owned();

    let sent = api.admin("POST", "/users/alice/reset-link", Value::Null).await.ok(200);
    assert_eq!(sent.body["delivery"], "mailed");
    assert!(sent.body.get("secret").is_none() && sent.body.get("link").is_none(), "{}", sent.text);
    let secret = mailer.link_secret(0).await;
    assert!(!sent.text.contains(&secret));
    api.by(&session, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
    let reset = json!({"secret": secret, "password": "another good one"});
    api.call("POST", "/password/reset").json(&reset).send().await.ok(204);
    sign_in("alice", "another good one").await.ok(201);
    api.call("POST", "/password/reset").json(&reset).send().await.refused(401, "invalid_link");

    // Without an e-mail address, the link is shown to the administrator. It can set a first password, too.
    let keyed = || api.call("POST", "/users/bob/reset-link").by(&api.admin).header("idempotency-key", "one");
    let shown = keyed().send().await.ok(200);
    assert_eq!((&shown.body["delivery"], &shown.body["user"]["username"]), (&json!("shown"), &json!("bob")));
    let secret = shown.body["secret"].as_str().unwrap();
    assert_eq!(shown.body["link"], format!("https://charter.example/reset-password#{secret}"));
    keyed().send().await.refused(409, "secret_shown_once");
    let reset = json!({"secret": secret, "password": PASSWORD});
    api.call("POST", "/password/reset").json(&reset).send().await.ok(204);
    sign_in("bob", PASSWORD).await.ok(201);
    assert_eq!(mailer.0.lock().unwrap().len(), 1);
}

#[tokio::test]
async fn reset_link_for_stronger_user_is_refused() {
    let (api, mailer) = api_with_mail().await;
    let desk = api.user("desk").await;
    api.grant("user:desk", &["core.user.edit"], "global").await;
    let mailed = json!({"username": "alice", "email": "alice@example.org"});
    for new in [mailed, json!({"username": "bob"}), json!({"username": "robot", "kind": "service"})] {
        api.admin("POST", "/users", new).await.ok(201);
    }
    let link = async |secret: &str, of: &str| {
        api.by(secret, "POST", &format!("/users/{of}/reset-link"), Value::Null).await
    };
    let made = link(&desk, "bob").await.ok(200);
    assert_eq!(made.body["user"].as_object().unwrap().keys().collect::<Vec<_>>(), ["id"]);
    for user in ["alice", "bob"] {
        api.grant(&format!("user:{user}"), &["core.role.read"], "global").await;
    }
    let head = api.head();
    let refused = link(&desk, "bob").await.refused(403, "not_held");
    assert_eq!(refused.body["missing"], json!(["core.role.read"]));
    link(&desk, "ada").await.refused(403, "not_held");
    link(&api.admin, "ada").await.refused(409, "invalid_state");
    link(&api.admin, "robot").await.refused(422, "invalid_credential");
    link(&desk, "ghost").await.refused(404, "not_found");
    api.unchanged_since(head);
    link(&api.user("nobody").await, "bob").await.refused(403, "forbidden");
    // A link that is mailed to the user is not shown to the desk.
    link(&desk, "alice").await.ok(200);
    let secret = mailer.link_secret(0).await;

    // The link ends when the user becomes an administrator.
    let everything = json!({"subject": "user:alice", "role": "administrator", "scope": "global"});
    api.admin("POST", "/grants", everything).await.ok(201);
    let reset = json!({"secret": secret, "password": "another good one"});
    api.call("POST", "/password/reset").json(&reset).send().await.refused(401, "invalid_link");
    let preview = json!({"method": "POST", "path": "/api/v1/users/bob/reset-link", "body": null});
    let head = api.head();
    let previewed = api.admin("POST", "/commands/preview", preview).await;
    assert!(!previewed.text.contains("chr_"), "{}", previewed.text);
    api.unchanged_since(head);
}

#[tokio::test]
async fn pending_invitations_are_listed_with_email_status() {
    let (api, mailer) = api_with_mail().await;
    let mailed = json!({"username": "alice", "email": "alice@example.org"});
    api.admin("POST", "/invitations", mailed).await.ok(201);
    mailer.link_secret(0).await;
    let shown = api.admin("POST", "/invitations", json!({"username": "bob"})).await.ok(201);
    api.user_without_token("carol").await;
    let mut listed = api.admin("GET", "/invitations", Value::Null).await.ok(200);
    for _ in 0..2_000 {
        if listed.body["items"][0]["email_status"] != "waiting" {
            break;
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
        listed = api.admin("GET", "/invitations", Value::Null).await.ok(200);
    }
    let rows = listed.body["items"].as_array().unwrap();
    assert_eq!(rows.len(), 2, "{}", listed.text);
    assert_eq!((&rows[0]["user"]["username"], &rows[0]["email_status"]), (&json!("alice"), &json!("sent")));
    assert_eq!((&rows[1]["user"]["username"], rows[1].get("email_status")), (&json!("bob"), None));
    assert_eq!(rows[1]["expires_at"], shown.body["expires_at"]);
    assert!(!listed.text.contains("chi_"), "{}", listed.text);
    let first = api.admin("GET", "/invitations?limit=1", Value::Null).await.ok(200);
    let next = format!("/invitations?limit=1&cursor={}", first.body["next"].as_str().unwrap());
    let second = api.admin("GET", &next, Value::Null).await.ok(200);
    assert_eq!((&second.body["items"][0], second.body.get("next")), (&rows[1], None));
    let accept = json!({"secret": shown.body["secret"], "password": PASSWORD});
    api.call("POST", "/invitations/accept").json(&accept).send().await.ok(201);
    assert_eq!(
        api.admin("GET", "/invitations", Value::Null).await.ok(200).body["items"].as_array().unwrap().len(),
        1
    );
}

#[tokio::test]
async fn address_that_the_mailer_would_refuse_is_refused_on_every_way_in() {
    let api = Api::new().await;
    for address in
        ["(jo@example.org)", "'jo@example.org'", "jo@example.org.", "<jo@example.org>", "j..o@example.org"]
    {
        for path in ["/invitations", "/users"] {
            let refused = api.admin("POST", path, json!({"username": "jo", "email": address})).await;
            assert_eq!(refused.body["code"], "invalid_email", "{address}");
        }
    }
    api.admin("POST", "/invitations", json!({"username": "jo", "email": "o'jo+a@bücher.example"}))
        .await
        .ok(201);
}

#[tokio::test]
async fn pasted_list_marks_who_is_not_to_be_invited() {
    let api = Api::new().await;
    let text = "Starters\nname,mail,team,enabled\nJo,jo@example.org,a,True\nJo,jo@example.net,a,True\n\
        Jo,JO@example.org,a,True\nAl,al@example.org,a,False\nKim,,a,True\nPia,pia at example.org,a,True";
    let draft = api.admin("POST", "/invitation-draft", json!({"text": text})).await.ok(200).body;
    let people = draft["people"].as_array().unwrap().iter();
    let outcomes: Vec<_> = people.map(|person| person.get("fault").unwrap_or(&person["username"])).collect();
    assert_eq!(outcomes, ["jo", "jo-example.net", "repeated", "disabled", "no_address", "invalid_address"]);
    assert_eq!(draft["skipped_columns"], json!(["team"]));
    assert_eq!(draft["title_lines"], json!([1]));
}
