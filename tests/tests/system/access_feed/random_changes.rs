//! Random changes of everything that decides who may read a document.

use anyhow::ensure;
use charter_control::{Clock, SystemClock};
use charter_testkit::Rng;
use charter_tests::Caller;
use reqwest::Method;
use serde_json::{Value, json};

pub(super) const READ: &str = "docs.doc.read";
const USERS: usize = 8;
const GROUPS: usize = 3;
const FOLDERS: usize = 4;
const DOCUMENTS: usize = 10;
/// With more grants and ceilings than this, a new grant would rarely change anything.
const REMOVABLE_MAX: usize = 30;

pub(super) struct RandomChanges {
    rng: Rng,
    /// The paths of the grants and ceilings that were created.
    removable: Vec<String>,
    version: u64,
}

struct Change {
    method: Method,
    path: String,
    body: Value,
}

fn change(method: Method, path: impl Into<String>, body: Value) -> Change {
    Change { method, path: path.into(), body }
}

/// Returns the names of all objects that can exist.
pub(super) fn objects() -> Vec<String> {
    let folders = (0..FOLDERS).map(|number| format!("folder:f{number}"));
    folders.chain((0..DOCUMENTS).map(|number| format!("doc:d{number}"))).collect()
}

impl RandomChanges {
    /// Creates the catalog, a role, groups, folders and users. One username stays free for renaming.
    pub(super) async fn set_up(admin: &Caller) -> anyhow::Result<Self> {
        let keys = ["read", "create", "manage"]
            .map(|it| json!({"key": format!("docs.doc.{it}"), "object_types": ["doc"]}));
        let doc =
            json!({"name": "doc", "read": READ, "create": "docs.doc.create", "manage": "docs.doc.manage"});
        admin
            .put("/api/v1/catalog/docs", &json!({"permissions": keys, "object_types": [doc]}))
            .await?
            .expect(200)?;
        let role = json!({"slug": "reader", "scope": "both", "permissions": [READ]});
        admin.post("/api/v1/roles", &role).await?.expect(201)?;
        for number in 1..USERS {
            admin.post("/api/v1/users", &json!({"username": format!("u{number}")})).await?.expect(201)?;
        }
        for number in 0..GROUPS {
            admin.post("/api/v1/groups", &json!({"slug": format!("g{number}")})).await?.expect(201)?;
        }
        for number in 0..FOLDERS {
            admin.put(&format!("/api/v1/objects/folder/f{number}"), &json!({})).await?.expect(201)?;
        }
        Ok(Self { rng: Rng::new(1), removable: Vec::new(), version: 0 })
    }

    /// Sends random commands until a command is accepted and the log has grown.
    pub(super) async fn make_one(&mut self, admin: &Caller) -> anyhow::Result<()> {
        loop {
            let Change { method, path, body } = self.draw();
            let request = admin.request(method, &format!("/api/v1{path}")).header("if-match", "*");
            let response = admin.send(if body.is_null() { request } else { request.json(&body) }).await?;
            ensure!(
                matches!(response.status, 200..=204 | 403 | 404 | 409 | 412 | 422 | 503),
                "{path}: {response:?}"
            );
            if let ("/grants" | "/ceilings", Some(id)) = (path.as_str(), response.text("id")) {
                self.removable.push(format!("{path}/{id}"));
            }
            if let Some(version) = response.version.filter(|it| response.status < 300 && *it > self.version) {
                self.version = version;
                return Ok(());
            }
        }
    }

    fn draw(&mut self) -> Change {
        let rng = &mut self.rng;
        if self.removable.len() > rng.below(REMOVABLE_MAX) && rng.percent(40) {
            let path = self.removable.swap_remove(rng.below(self.removable.len()));
            return change(Method::DELETE, path, Value::Null);
        }
        let user = format!("u{}", rng.below(USERS));
        let group = format!("g{}", rng.below(GROUPS));
        let folder = format!("folder:f{}", rng.below(FOLDERS));
        let key = format!("d{}", rng.below(DOCUMENTS));
        let document = format!("/objects/doc/d{}", rng.below(DOCUMENTS));
        let object = format!("/objects/{}", rng.pick(&objects()).replace(':', "/"));
        match rng.below(30) {
            0..=2 => {
                let new = json!({"type": "doc", "name": "Document", "external_id": key, "parent": folder});
                change(Method::POST, "/objects", new)
            }
            3 => change(Method::DELETE, document, Value::Null),
            4 => change(Method::PATCH, document, json!({"external_id": key})),
            5 => change(Method::POST, format!("{document}/transfer"), json!({"owner": user})),
            6 | 7 => change(
                Method::POST,
                format!("{object}/move"),
                json!({"parent": rng.percent(80).then_some(folder)}),
            ),
            8 => change(Method::POST, format!("{object}/inheritance"), json!({"inherits": rng.percent(70)})),
            9 | 10 => change(Method::PUT, format!("/groups/{group}/members/{user}"), Value::Null),
            11 | 12 => change(Method::DELETE, format!("/groups/{group}/members/{user}"), Value::Null),
            13 => change(Method::POST, format!("/users/{user}/suspend"), Value::Null),
            14..=16 => change(Method::POST, format!("/users/{user}/reactivate"), Value::Null),
            17 => change(Method::PATCH, format!("/users/u{}", rng.below(USERS)), json!({"username": user})),
            18 => change(
                Method::PATCH,
                format!("/users/{user}"),
                json!({"kind": rng.pick(&["person", "service"])}),
            ),
            19 => {
                let permission = rng.pick(&[READ, "docs.*", "docs.doc.manage"]);
                change(Method::PATCH, "/roles/reader", json!({"permissions": [permission]}))
            }
            20 => {
                let mut ceiling = json!({"slug": "cap", "scope": folder, "permissions": [READ]});
                ceiling[*rng.pick(&["binds", "excepts"])] = json!([group]);
                change(Method::POST, "/ceilings", ceiling)
            }
            21 => grant(rng, "group:@people"),
            22..=25 => grant(rng, &format!("group:{group}")),
            _ => grant(rng, &format!("user:{user}")),
        }
    }
}

fn grant(rng: &mut Rng, subject: &str) -> Change {
    let scope = if rng.percent(10) { "global".to_owned() } else { rng.pick(&objects()).clone() };
    let mut grant = match rng.below(4) {
        0 => json!({"subject": subject, "scope": scope, "permissions": [READ], "effect": "deny"}),
        1 => json!({"subject": subject, "scope": scope, "role": "reader"}),
        _ => json!({"subject": subject, "scope": scope, "permissions": [READ]}),
    };
    let mut time = SystemClock.now();
    for member in ["not_before", "expires_at"] {
        if rng.percent(50) {
            time = time.saturating_add_micros(rng.between(20_000, 700_000) as i64);
            grant[member] = json!(time);
        }
    }
    change(Method::POST, "/grants", grant)
}
