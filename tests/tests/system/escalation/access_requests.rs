//! Access requests reach those who can answer them, by e-mail and by the webhook, and survive a restart.

use super::{post, receiver::with_webhook};
use axum::http::StatusCode;
use charter_tests::{DatabaseKind, Fleet, PASSWORD, eventually};
use serde_json::{Value, json};

#[tokio::test]
async fn request_reaches_the_owner_and_a_no_about_a_hidden_object_reaches_only_the_webhook() {
    let mail = crate::secret_leaks::MailServer::start().await;
    let (installation, receiver) = with_webhook(DatabaseKind::Sqlite, "http").await;
    receiver.answer_with(|_| StatusCode::OK);
    let installation = installation
        .with_env("CHARTER_WEBHOOK_ALLOW_PRIVATE", "true")
        .with_env("CHARTER_SMTP_URL", format!("smtp://127.0.0.1:{}", mail.port))
        .with_env("CHARTER_MAIL_FROM", "charter@example.org")
        .with_env("CHARTER_PUBLIC_URL", "https://charter.example.org");
    let mut fleet = Fleet::start(installation, 1).await.unwrap();
    let admin = fleet.admin(0).unwrap();
    let mut users = Vec::new();
    for name in ["nina", "lea", "other"] {
        let user = json!({"username": name, "password": PASSWORD, "email": format!("{name}@example.org")});
        post(&admin, "users", user).await;
        users.push(fleet.server(0).unwrap().sign_in(name, PASSWORD).await.unwrap());
    }
    post(&admin, "objects", json!({"type": "folder", "name": "Vault", "external_id": "vault"})).await;
    let transfer = json!({"transfers": [{"object": "folder:vault", "owner": "lea"}]});
    post(&admin, "grants/batch", transfer).await;
    let ask = |key: &str| json!({"object": "folder:vault", "permissions": [key], "reason": "for the audit"});
    let path = |request: &Value, action: &str| {
        format!("access-requests/{}/{action}", request["id"].as_str().unwrap())
    };
    let has_mail = |head: &str| mail.messages.lock().unwrap().contains(head);

    let declined = post(&users[0], "access-requests", ask("core.grant.read")).await;
    let granted = post(&users[0], "access-requests", ask("core.folder.read")).await;

    let to_owner = "To: lea@example.org\nSubject: Access requested: nina on Vault";
    eventually(to_owner, 60, async || has_mail(to_owner)).await.unwrap();
    // The second start reads the requests from a snapshot.
    fleet.stop(0).unwrap();
    fleet.restart(0).await.unwrap();
    post(&users[1], &path(&declined, "decline"), json!({"reason": "no"})).await;
    post(&users[1], &path(&granted, "grant"), json!({})).await;
    let to_requester = "To: nina@example.org\nSubject: Access granted";
    eventually(to_requester, 60, async || has_mail(to_requester)).await.unwrap();
    assert!(!has_mail("Access declined") && !has_mail("To: other@example.org\nSubject: Access"));
    let sent = |event_type: &str| {
        let bodies =
            receiver.requests().into_iter().map(|it| serde_json::from_str::<Value>(&it.body).unwrap());
        bodies.into_iter().find(|body| body["type"] == event_type)
    };
    eventually("the webhook has the yes", 60, async || sent("access_request.granted").is_some())
        .await
        .unwrap();
    let about = &sent("access_request.opened").unwrap()["data"]["access_request"];
    assert_eq!(
        [&about["username"], &about["object"], &about["answerers"][0]],
        ["nina", "folder:vault", "lea"]
    );
    assert_eq!(sent("access_request.declined").unwrap()["data"]["access_request"]["hidden"], true);
}
