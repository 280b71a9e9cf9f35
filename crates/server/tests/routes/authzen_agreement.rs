//! On random installations, AuthZEN evaluations agree with the API's own checks, and searches find exactly what
//! evaluations permit.

use crate::{
    authzen::question,
    support::{Api, Reply},
};
use charter_testkit::{Rng, short_or_full};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const GRANTS: usize = 14;
pub(crate) const USERS: [&str; 4] = ["u0", "u1", "u2", "u3"];
/// Permission keys with their aliases on a `doc`: two, one or none.
pub(crate) const KEYS: [(&str, &[&str]); 4] = [
    ("lib.doc.read", &["GET", "view"]),
    ("lib.doc.edit", &["can_edit"]),
    ("lib.doc.share", &[]),
    ("core.grant.read", &[]),
];
pub(crate) const OBJECTS: [(&str, &str); 7] = [
    ("folder", "top"),
    ("shelf", "inner"),
    ("folder", "apart"),
    ("doc", "a"),
    ("doc", "b"),
    ("doc", "c"),
    ("doc", "d"),
];

/// An installation with random content: a tree of objects, two groups, and grants of every kind, some of them of the
/// permission to evaluate others.
pub(crate) struct RandomInstallation {
    pub(crate) api: Api,
    /// An administrator, a user who may evaluate others everywhere, and one who may do so on some objects.
    callers: Vec<String>,
}

impl RandomInstallation {
    pub(crate) async fn new(seed: u64) -> Self {
        Self::on(Api::new().await, seed).await
    }

    pub(crate) async fn on(api: Api, seed: u64) -> Self {
        api.admin("PUT", "/catalog/lib", catalog()).await.ok(200);
        for (kind, name) in OBJECTS {
            let parent = match name {
                "inner" | "a" => json!("folder:top"),
                "b" => json!("shelf:inner"),
                "c" => json!("folder:apart"),
                _ => Value::Null,
            };
            let object = json!({"type": kind, "name": name, "external_id": name, "parent": parent});
            api.admin("POST", "/objects", object).await.ok(201);
        }
        let mut callers = vec![api.admin.clone()];
        for user in USERS {
            let secret = api.user(user).await;
            if ["u0", "u1"].contains(&user) {
                callers.push(secret);
            }
        }
        let mut installation = Self { api, callers };
        installation.populate(&mut Rng::part(seed, 71, 0)).await;
        installation
    }

    async fn populate(&mut self, rng: &mut Rng) {
        let api = &self.api;
        for (role, scope, held) in [
            ("asks", "global", "core.decision.read"),
            ("reads", "both", "lib.doc.read"),
            ("all", "both", "lib.*"),
        ] {
            let role = json!({"slug": role, "scope": scope, "permissions": [held]});
            api.admin("POST", "/roles", role).await.ok(201);
        }
        for group in ["g0", "g1"] {
            api.admin("POST", "/groups", json!({"slug": group})).await.ok(201);
            for user in USERS.iter().filter(|_| rng.percent(50)) {
                api.admin("PUT", &format!("/groups/{group}/members/{user}"), Value::Null).await.ok(204);
            }
        }
        let evaluator_grant = json!({"subject": "user:u0", "role": "asks", "scope": "global"});
        api.admin("POST", "/grants", evaluator_grant).await.ok(201);
        for _ in 0..GRANTS {
            let reply = api.admin("POST", "/grants", grant(rng)).await;
            // A random grant can be a duplicate, or have a permission that does not fit its scope.
            assert!([201, 409, 422].contains(&reply.status), "{}", reply.text);
        }
        for (kind, name) in OBJECTS.iter().filter(|_| rng.percent(15)) {
            let inheritance = format!("/objects/{kind}/{name}/inheritance");
            api.admin("POST", &inheritance, json!({"inherits": false})).await.ok(200);
        }
        if rng.percent(40) {
            api.admin("POST", "/users/u3/suspend", Value::Null).await.ok(200);
        }
    }

    async fn native(&self, caller: &str, path: &str, body: Value) -> Reply {
        self.api.by(caller, "POST", path, body).await
    }

    async fn authzen(&self, caller: &str, path: &str, body: Value) -> Reply {
        self.api.by(caller, "POST", &format!("/access/v1/{path}"), body).await
    }

    /// Returns whether the caller may evaluate at all. A caller who may not is refused by both APIs.
    async fn may_evaluate(&self, caller: &str) -> bool {
        let reply = self.authzen(caller, "evaluation", question("u2", "view", "doc", "a")).await;
        assert!([200, 403].contains(&reply.status), "{}", reply.text);
        reply.status == 200
    }
}

fn catalog() -> Value {
    let key = |key: &str| json!({"key": key, "object_types": ["doc"]});
    let aliases: serde_json::Map<String, Value> = KEYS
        .iter()
        .flat_map(|(key, names)| names.iter().map(move |name| ((*name).to_owned(), json!(key))))
        .collect();
    json!({
        "permissions": [key("lib.doc.read"), key("lib.doc.edit"), key("lib.doc.share"),
                        {"key": "lib.shelf.read", "object_types": ["shelf"]},
                        {"key": "lib.shelf.edit", "object_types": ["shelf"]}],
        "object_types": [{"name": "doc", "read": "lib.doc.read", "create": "lib.doc.edit",
                          "manage": "lib.doc.edit", "aliases": aliases},
                         {"name": "shelf", "container": true, "read": "lib.shelf.read",
                          "create": "lib.shelf.edit", "manage": "lib.shelf.edit"}]
    })
}

pub(crate) fn grant(rng: &mut Rng) -> Value {
    let (kind, name) = *rng.pick(&OBJECTS);
    let scope = if rng.percent(15) { "global".to_owned() } else { format!("{kind}:{name}") };
    let subject = *rng.pick(&["user:u0", "user:u1", "user:u2", "user:u3", "group:g0", "group:g1"]);
    let mut grant = json!({"subject": subject, "scope": scope});
    if rng.percent(35) {
        grant["role"] = json!(rng.pick(&["reads", "all"]));
    } else {
        let key = if rng.percent(25) { "core.decision.read" } else { rng.pick(&KEYS).0 };
        grant["permissions"] = json!([key]);
        grant["effect"] = json!(if rng.percent(35) { "deny" } else { "allow" });
    }
    if kind != "doc" && scope != "global" && rng.percent(50) {
        let affects = ["children_only", "self_only", "direct_children_only", "self_and_direct_children"];
        grant["affects"] = json!(rng.pick(&affects));
    }
    grant
}

/// Returns the names in a response of the API's own; none if it is a 404.
fn names_of(native: &Reply, rows: &str, name: &dyn Fn(&Value) -> Option<String>) -> BTreeSet<String> {
    match native.status {
        200 => native.body[rows].as_array().unwrap().iter().filter_map(name).collect(),
        404 => BTreeSet::new(),
        _ => panic!("{}", native.text),
    }
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned)
}

/// Returns the names that a permission has on an object of a type.
fn action_names(kind: &str, key: &str) -> Vec<String> {
    let known = KEYS.iter().find(|(known, names)| *known == key && kind == "doc" && !names.is_empty());
    known.map_or(vec![key.to_owned()], |(_, names)| names.iter().map(|name| (*name).to_owned()).collect())
}

async fn evaluations_agree(
    installation: &RandomInstallation,
    caller: &str,
) -> BTreeSet<(String, String, String)> {
    let mut permitted = BTreeSet::new();
    for user in USERS.into_iter().chain(["ada", "ghost"]) {
        for (kind, name) in OBJECTS {
            for (key, _) in KEYS {
                let check = json!({"user": user, "permission": key, "object": format!("{kind}:{name}")});
                let native = installation.native(caller, "/check", check).await;
                let expected = native.status == 200 && native.body["allowed"] == true;
                let mut names = action_names(kind, key);
                names.push(key.to_owned());
                let items: Vec<Value> = names.iter().map(|name| json!({"action": {"name": name}})).collect();
                let mut batch = question(user, key, kind, name);
                batch["evaluations"] = json!(items);
                let batch_reply = installation.authzen(caller, "evaluations", batch).await.ok(200);
                for (index, action) in names.iter().enumerate() {
                    let single =
                        installation.authzen(caller, "evaluation", question(user, action, kind, name)).await;
                    let label = format!("{user} {action} {kind}:{name}: native {}", native.text);
                    assert_eq!(single.ok(200).body, json!({"decision": expected}), "{label}");
                    let item = &batch_reply.body["evaluations"][index];
                    assert_eq!(item["decision"], expected, "{label}");
                    if expected {
                        permitted.insert((user.to_owned(), action.clone(), format!("{kind}:{name}")));
                    }
                }
            }
        }
    }
    permitted
}

async fn searches_agree(
    installation: &RandomInstallation,
    caller: &str,
    permitted: &BTreeSet<(String, String, String)>,
) {
    for (kind, name) in OBJECTS {
        let object = format!("{kind}:{name}");
        for (key, _) in KEYS {
            let action = action_names(kind, key)[0].clone();
            let who = json!({"permission": key, "object": object});
            let native = installation.native(caller, "/who-can", who).await;
            let found =
                installation.authzen(caller, "search/subject", question("x", &action, kind, name)).await;
            if native.status == 403 {
                found.refused(403, "forbidden");
                continue;
            }
            let expected = names_of(&native, "users", &|row| text(&row["user"]["username"]));
            let found: BTreeSet<String> = found.ok(200).texts("results", "id").into_iter().collect();
            assert_eq!(found, expected, "who may {key} on {object}");
            // Callers may evaluate themselves also where they may not evaluate others.
            for user in USERS.iter().filter(|_| native.status == 200) {
                let is_permitted = permitted.contains(&((*user).to_owned(), action.clone(), object.clone()));
                assert_eq!(found.contains(*user), is_permitted, "{user} {key} {object}");
            }
        }
    }
    for user in USERS {
        for (kind, key) in
            ["doc", "folder", "shelf"].iter().flat_map(|kind| KEYS.map(|(key, _)| (*kind, key)))
        {
            let action = action_names(kind, key)[0].clone();
            let where_to = json!({"user": user, "permission": key, "type": kind});
            let native = installation.native(caller, "/allowed-objects", where_to).await;
            let found =
                installation.authzen(caller, "search/resource", question(user, &action, kind, "x")).await;
            if native.status == 403 {
                found.refused(403, "forbidden");
                continue;
            }
            let expected = names_of(&native, "objects", &|row| text(&row["external_id"]));
            let found: BTreeSet<String> = found.ok(200).texts("results", "id").into_iter().collect();
            assert_eq!(found, expected, "where {user} may {key}");
            for (_, name) in OBJECTS.iter().filter(|(of, _)| *of == kind) {
                let is_permitted =
                    permitted.contains(&(user.to_owned(), action.clone(), format!("{kind}:{name}")));
                assert_eq!(found.contains(*name), is_permitted, "{user} {key} {kind}:{name}");
            }
        }
        for (kind, name) in OBJECTS {
            let native = json!({"user": user, "object": format!("{kind}:{name}")});
            let native = installation.native(caller, "/effective", native).await;
            let found = installation.authzen(caller, "search/action", question(user, "x", kind, name)).await;
            if native.status == 403 {
                found.refused(403, "forbidden");
                continue;
            }
            let allowed = |row: &Value| (row["state"] == "allowed").then(|| text(&row["permission"]))?;
            let keys = names_of(&native, "permissions", &allowed);
            let own = |key: &&String| {
                key.starts_with(&format!("lib.{kind}.")) || (kind != "doc" && key.starts_with("core.folder."))
            };
            let expected: BTreeSet<String> =
                keys.iter().filter(own).flat_map(|key| searchable_action_names(kind, key)).collect();
            let found: BTreeSet<String> = found.ok(200).texts("results", "name").into_iter().collect();
            assert_eq!(found, expected, "what {user} may do on {kind}:{name}");
        }
    }
}

fn searchable_action_names(kind: &str, key: &str) -> Vec<String> {
    match key {
        "core.folder.read" => vec!["view".to_owned()],
        "core.folder.manage" => vec!["edit".to_owned()],
        key => action_names(kind, key),
    }
}

#[tokio::test]
async fn authzen_decisions_agree_with_native_checks() {
    let mut permitted_count = 0;
    let mut callers_tested = 0;
    for seed in 0..short_or_full(6, 24) {
        let installation = RandomInstallation::new(seed).await;
        for caller in &installation.callers {
            if !installation.may_evaluate(caller).await {
                continue;
            }
            let permitted = evaluations_agree(&installation, caller).await;
            searches_agree(&installation, caller, &permitted).await;
            permitted_count += permitted.len();
            callers_tested += 1;
        }
    }
    assert!(
        permitted_count > short_or_full(200, 1_000) && callers_tested > short_or_full(8, 40),
        "too few cases: {permitted_count} permitted, {callers_tested} callers"
    );
}
