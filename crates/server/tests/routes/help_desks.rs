//! The everyday work of a help desk and a directory with the manual's roles, and a successor in the demo company.

use crate::support::{Api, PASSWORD};
use async_trait::async_trait;
use charter_control::{Config, Email, MailError, Mailer};
use charter_events::{UserId, UserKind};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::sync::mpsc;

pub(crate) const KEEPERS_PAGE: &str = include_str!("../../../../docs/administer/keepers.md");
pub(crate) const SCIM_PAGE: &str = include_str!("../../../../docs/administer/scim.md");
const READ: &str = "minecraft.server.read";

/// Returns the permissions of the first role that a page of the manual creates.
pub(crate) fn role_in(page: &str) -> Vec<&str> {
    let command = page.split_once("charter role create").unwrap().1.split_once("\ncharter").unwrap().0;
    let words: Vec<&str> = command.split_whitespace().filter(|word| *word != "\\").collect();
    words.windows(2).filter(|pair| pair[0] == "-p").map(|pair| pair[1].trim_matches('\'')).collect()
}

async fn help_desk(api: &Api) -> String {
    api.user_without_token("hana").await;
    api.grant("user:hana", &role_in(KEEPERS_PAGE), "global").await;
    api.sign_in("hana").await
}

async fn sign_in_with_link(api: &Api, username: &str, link: &Value) {
    let password = "what the user chose";
    let reset = json!({"secret": link["secret"], "password": password});
    let reply = api.call("POST", "/password/reset").json(&reset).send().await;
    assert!(reply.status < 300, "{}", reply.text);
    api.call("POST", "/session")
        .json(&json!({"username": username, "password": password}))
        .send()
        .await
        .ok(201);
}

struct Recipients(mpsc::Sender<String>);

#[async_trait]
impl Mailer for Recipients {
    async fn send(&self, email: &Email) -> Result<(), MailError> {
        self.0.send(email.to.clone()).await.unwrap();
        Ok(())
    }
}

async fn api_with_recipients() -> (Api, mpsc::Receiver<String>) {
    let (sender, recipients) = mpsc::channel(100);
    let public_url = Some("https://charter.example".to_owned());
    let config = Config::default().with(|config| {
        config.accounts.mailer = Some(Arc::new(Recipients(sender)));
        config.accounts.public_url = public_url;
    });
    (Api::populated_with(config).await, recipients)
}

#[tokio::test]
async fn help_desk_of_the_manual_helps_a_person_who_has_more_access() {
    let api = Api::populated().await;
    let hana = help_desk(&api).await;
    api.by(&hana, "POST", "/invitations", json!({"username": "guest"})).await.ok(201);
    api.admin("POST", "/users", json!({"username": "grace"})).await.ok(201);
    for subject in ["user:guest", "user:grace"] {
        api.grant(subject, &[READ], "server:s1").await;
    }

    api.by(&hana, "POST", "/invitations/guest/resend", Value::Null).await.ok(200);
    api.by(&hana, "PATCH", "/users/grace", json!({"email": "grace@example.org"})).await.ok(200);
    api.by(&hana, "POST", "/users/grace/suspend", Value::Null).await.ok(200);
    api.by(&hana, "POST", "/users/grace/reactivate", Value::Null).await.ok(200);
    api.by(&hana, "POST", "/users/grace/credential-reset", json!({"password": PASSWORD})).await.ok(204);
    let link = api.by(&hana, "POST", "/users/grace/reset-link", Value::Null).await.ok(200).body;
    sign_in_with_link(&api, "grace", &link).await;

    api.by(&hana, "PATCH", "/users/grace", json!({"username": "other"})).await.refused(403, "not_held");
    api.by(&hana, "POST", "/users/ada/reset-link", Value::Null).await.refused(403, "not_held");
}

#[tokio::test]
async fn directory_of_the_manual_renames_its_person_who_has_more_access() {
    let api = Api::populated().await;
    api.admin("POST", "/users", json!({"username": "provisioning", "kind": "service"})).await.ok(201);
    api.grant("user:provisioning", &role_in(SCIM_PAGE), "global").await;
    let token = api.issue_token(api.id_of("ada"), api.id_of("provisioning"), None).await.secret;
    let person = |name: &str, active: bool| {
        json!({"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": name, "externalId": name,
               "emails": [{"value": name, "primary": true}], "active": active})
    };
    let created =
        api.by(token.expose(), "POST", "/scim/v2/Users", person("lea@example.org", true)).await.ok(201);
    let id = created.body["id"].as_str().unwrap();
    api.grant(&format!("user:{id}"), &[READ], "server:s1").await;

    for wanted in [person("lea.married@example.org", true), person("deleted.lea@example.org", false)] {
        let path = format!("/scim/v2/Users/{id}");
        let stored = api.by(token.expose(), "PUT", &path, wanted.clone()).await.ok(200).body;
        for member in ["/userName", "/externalId", "/emails/0/value", "/active"] {
            assert_eq!(stored.pointer(member), wanted.pointer(member));
        }
    }
}

#[tokio::test]
async fn earlier_address_learns_of_its_replacement_even_during_a_suspension() {
    let (api, mut recipients) = api_with_recipients().await;
    let hana = help_desk(&api).await;
    api.admin("POST", "/users", json!({"username": "grace", "email": "grace@example.org"})).await.ok(201);
    api.grant("user:grace", &[READ], "server:s1").await;
    api.by(&hana, "POST", "/users/grace/suspend", Value::Null).await.ok(200);

    api.by(&hana, "PATCH", "/users/grace", json!({"email": "hana@example.org"})).await.ok(200);

    let notice = async { while recipients.recv().await.unwrap() != "grace@example.org" {} };
    tokio::time::timeout(Duration::from_secs(60), notice).await.expect("the earlier address gets a notice");
}

#[tokio::test]
async fn administrator_is_shown_the_link_for_a_member_of_the_help_desk_despite_a_mail_server() {
    let (api, _recipients) = api_with_recipients().await;
    help_desk(&api).await;
    api.admin("PATCH", "/users/hana", json!({"email": "hana@example.org"})).await.ok(200);

    let link = api.admin("POST", "/users/hana/reset-link", Value::Null).await.ok(200).body;

    assert_eq!(link["delivery"], "shown");
    sign_in_with_link(&api, "hana", &link).await;
}

#[tokio::test]
async fn link_from_a_limited_token_works_and_leaves_an_untrusted_keeper() {
    let api = Api::populated().await;
    api.user_without_token("carol").await;
    let limited = api.token(api.id_of("ada"), Some(&["core.user.read", "core.user.edit"])).await;

    let link = api.by(&limited, "POST", "/users/carol/reset-link", Value::Null).await.ok(200).body;
    sign_in_with_link(&api, "carol", &link).await;

    let carol = api.admin("GET", "/users/carol", Value::Null).await.ok(200).body;
    assert_eq!(carol["keepers"][0]["user"]["username"], "ada");
    assert_eq!(carol["keepers"][0]["trusted"], false);
    let promotion = json!({"subject": "user:carol", "role": "administrator", "scope": "global"});
    api.admin("POST", "/grants", promotion).await.refused(409, "identity_not_confirmed");
}

pub(crate) async fn demo_company() -> Api {
    let api = Api::new().await;
    let plan = api.admin("GET", "/demo/company", Value::Null).await.ok(200).body;
    let stages = plan["stages"].as_array().unwrap();
    for request in stages.iter().flat_map(|stage| stage["requests"].as_array().unwrap()) {
        let path = request["path"].as_str().unwrap();
        let reply = api.admin(request["method"].as_str().unwrap(), path, request["body"].clone()).await;
        assert!(reply.status < 300, "{path}: {}", reply.text);
    }
    api
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn help_desk_of_the_demo_company_recovers_every_unprivileged_person() {
    let api = demo_company().await;
    let desk = api.sign_in("eleni.papadaki").await;
    let policy = api.control.policy();
    let is_ordinary = |user: &UserId| !policy.is_privileged(*user, api.control.now());
    let people: Vec<UserId> = policy
        .users()
        .filter(|it| it.is_active() && it.kind == UserKind::Person)
        .map(|it| it.id)
        .filter(is_ordinary)
        .collect();
    assert_eq!(people.len(), 294);

    for id in people {
        api.by(&desk, "PATCH", &format!("/users/{id}"), json!({"email": format!("{id}@example.org")}))
            .await
            .ok(200);
        let link = api.by(&desk, "POST", &format!("/users/{id}/reset-link"), Value::Null).await.ok(200).body;
        assert_eq!(link["delivery"], "shown");
        if id == api.id_of("mia.novak") {
            sign_in_with_link(&api, "mia.novak", &link).await;
        }
    }
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn successor_offboards_the_founder_of_the_demo_company_with_two_commands() {
    let api = demo_company().await;
    let link = api.admin("POST", "/users/mia.novak/reset-link", Value::Null).await.ok(200).body;
    sign_in_with_link(&api, "mia.novak", &link).await;
    let olga = api.sign_in("olga.petrova").await;
    let promotion = json!({"subject": "user:olga.petrova", "role": "administrator", "scope": "global"});
    api.admin("POST", "/grants", promotion).await.ok(201);

    api.by(&olga, "POST", "/users/ada/offboard", json!({"successor": "olga.petrova"})).await.ok(200);
    let listed = api.by(&olga, "GET", "/users/ada/acceptable-accounts", Value::Null).await.ok(200);
    let accounts = json!({"accounts": listed.texts("items", "id")});
    let result = api.by(&olga, "POST", "/users/ada/accept-accounts", accounts).await.ok(200).body;

    assert_eq!(result, json!({"accepted": 300, "still_kept": 0, "still_kept_privileged": 0}));
    let policy = api.control.policy();
    assert!(policy.users().all(|user| policy.is_confirmed(user.id, api.control.now())));
    assert!(policy.user(api.id_of("mia.novak")).unwrap().has_password);
}
