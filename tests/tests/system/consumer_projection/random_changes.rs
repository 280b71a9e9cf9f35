//! Sends random changes as an administrator and as an application. The server refuses many of them, which is fine.

use super::list;
use charter_testkit::Rng;
use charter_tests::Caller;
use reqwest::Method;
use serde_json::{Value, json};

/// Reasons that would have been signs in an old log.
const REASONS: [&str; 3] = ["undoes 12", "acl set web: again", "as agreed"];

pub(super) struct Company {
    pub(super) admin: Caller,
    shop: Caller,
    rng: Rng,
    /// The last offset of each accepted command.
    offsets: Vec<u64>,
}

impl Company {
    pub(super) async fn new(admin: Caller, rng: Rng) -> Self {
        let read = json!({"key": "shop.order.read", "description": "Read", "object_types": ["folder"]});
        let catalog = json!({"permissions": [read]});
        let application = json!({"name": "shop", "folder": "shop", "catalog": catalog});
        let created = admin.post("/api/v1/integrations", &application).await.unwrap().expect(201).unwrap();
        let shop = Caller::new(admin.url(), created.text("secret").map(str::to_owned));
        let office =
            json!({"changes": [{"object": {"type": "folder", "external_id": "office", "home": true}}]});
        admin.post("/api/v1/changes", &office).await.unwrap().expect(200).unwrap();
        Self { admin, shop, rng, offsets: Vec::new() }
    }

    pub(super) fn continue_as(&mut self, admin: Caller) {
        self.shop = self.shop.with_url(admin.url());
        self.admin = admin;
    }

    pub(super) async fn change(&mut self) {
        let (caller, (method, path, body)) = match self.rng.below(10) {
            0..3 => (self.shop.clone(), self.change_of_shop()),
            3..6 => (self.admin.clone(), self.change_of_account().await),
            6..9 => (self.admin.clone(), self.change_of_access().await),
            _ => (self.admin.clone(), self.undo()),
        };
        let request = caller.request(method, &format!("/api/v1{path}"));
        let request = request.header("if-match", "*").header("x-reason", *self.rng.pick(&REASONS));
        let response = caller.send(if body.is_null() { request } else { request.json(&body) }).await.unwrap();
        assert!(response.status < 500, "{path}: {response:?}");
        self.offsets.extend(response.version.filter(|_| response.status < 300));
    }

    fn name(&mut self, prefix: &str) -> String {
        format!("{prefix}{}", self.rng.below(5))
    }

    async fn any_id(&mut self, path: &str) -> String {
        let items = list(&self.admin, path).await;
        let item = self.rng.any(&items.iter().collect::<Vec<_>>());
        item.and_then(|item| item["id"].as_str()).unwrap_or("none").to_owned()
    }

    fn change_of_shop(&mut self) -> (Method, String, Value) {
        let user = self.name("buyer");
        let customer = self.name("firm");
        let home = format!("folder:{customer}");
        let mut item = match self.rng.below(9) {
            0 | 1 => json!({"user": {"external_id": user, "active": self.rng.percent(70)}}),
            2 | 3 => json!({"customer": {"external_id": customer, "parent": "folder:shop"}}),
            4 | 5 => json!({"member": {"customer": home, "user": user}}),
            6 => json!({"group": {"slug": self.name("team")}}),
            7 => share(&format!("user:{user}"), &home),
            _ => share("group:@users", "folder:shop"),
        };
        if self.rng.percent(20) {
            item["remove"] = json!(true);
        }
        (Method::POST, "/changes".to_owned(), json!({"changes": [item]}))
    }

    async fn change_of_account(&mut self) -> (Method, String, Value) {
        let user = self.name("user");
        let of_user = |verb: &str, body| (Method::POST, format!("/users/{user}/{verb}"), body);
        match self.rng.below(11) {
            0 | 1 => {
                let kind = if self.rng.percent(80) { "person" } else { "service" };
                (Method::POST, "/users".to_owned(), json!({"username": user, "kind": kind}))
            }
            2 => (Method::POST, "/invitations".to_owned(), json!({"username": self.name("guest")})),
            3 => (
                Method::DELETE,
                format!("/invitations/{}", self.any_id("/users?status=invited&").await),
                Value::Null,
            ),
            4 => of_user("suspend", Value::Null),
            5 | 6 => of_user("reactivate", Value::Null),
            7 => of_user("schedule-deletion", json!({})),
            8 => of_user("restore", Value::Null),
            _ => of_user("offboard", json!({})),
        }
    }

    async fn change_of_access(&mut self) -> (Method, String, Value) {
        let user = self.name("user");
        let group = self.any_id("/groups?").await;
        match self.rng.below(12) {
            0 | 1 => {
                let prefix = *self.rng.pick(&["crew", "office/crew"]);
                (Method::POST, "/groups".to_owned(), json!({"slug": self.name(prefix), "name": "Crew"}))
            }
            2 => (Method::DELETE, format!("/groups/{group}"), Value::Null),
            3 => (Method::PATCH, format!("/groups/{group}"), json!({"name": self.name("Name ")})),
            4 | 5 => (Method::PUT, format!("/groups/{group}/members/{user}"), Value::Null),
            6 => (Method::DELETE, format!("/ceilings/{}", self.any_id("/ceilings?").await), Value::Null),
            7 => (
                Method::DELETE,
                format!("/grants/{}", self.any_id("/grants?scope=folder:office&").await),
                Value::Null,
            ),
            _ => {
                let subjects = [format!("user:{user}"), format!("group:{group}"), "group:@people".to_owned()];
                let mut grant =
                    json!({"subject": self.rng.pick(&subjects), "role": "viewer", "scope": "folder:office"});
                if self.rng.percent(30) {
                    grant["affects"] = json!("self_only");
                    grant["expires_at"] = json!("2099-01-01T00:00:00Z");
                }
                (Method::POST, "/grants".to_owned(), grant)
            }
        }
    }

    fn undo(&mut self) -> (Method, String, Value) {
        let offset = self.offsets.iter().rev().nth(self.rng.below(4));
        (Method::POST, "/history/undo".to_owned(), json!({"offset": offset}))
    }
}

fn share(subject: &str, scope: &str) -> Value {
    json!({"grant": {"subject": subject, "permissions": ["shop.order.read"], "scope": scope}})
}
