//! Runs the interop suites of the AuthZEN working group against a real server, and compares every response with the
//! expected one. `CHARTER_VECTORS` names the folder that holds the suites.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, PASSWORD, Server};
use serde_json::{Map, Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};
use uuid::Uuid;

/// The subject type that the suites use for users, besides `user`.
const SUBJECT_TYPE: &str = "identity";

fn vectors_folder() -> PathBuf {
    charter_test_services::Tool::VECTORS.require().unwrap();
    std::env::var_os("CHARTER_VECTORS").unwrap().into()
}

fn read(file: &str) -> Value {
    let path = vectors_folder().join("authzen-http").join(file);
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

/// The scenario of a suite: its users, objects, roles and grants.
fn scenario(name: &str) -> Value {
    let text = std::fs::read_to_string(vectors_folder().join("authzen.jsonl")).unwrap();
    let mut scenarios = text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    scenarios.find(|scenario| scenario["name"] == name).unwrap()
}

fn object(value: &Value) -> &Map<String, Value> {
    value.as_object().unwrap()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// A server with the scenario of a suite, whose users and objects are named as the suite names them.
struct SuiteServer {
    _installation: Installation,
    server: Server,
    admin: Caller,
    gateway: Caller,
    names: Value,
    /// The suite's name of each object type, by its name in the scenario.
    types: BTreeMap<String, String>,
    /// How requests name each object, by its name in the scenario.
    objects: BTreeMap<String, String>,
    /// The server's ids of the objects whose id in the suite is a UUID.
    ids: BTreeMap<String, String>,
}

impl SuiteServer {
    async fn start(suite: &str, scenario_name: Option<&str>) -> Self {
        // Decisions are made in memory, so a second database would repeat them.
        let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
        let installation = installation.with_env("CHARTER_AUTHZEN_SUBJECT_TYPE", SUBJECT_TYPE);
        let server = Server::start(&installation).await.unwrap();
        let admin = server.set_up().await.unwrap();
        let names = read("names.json")[suite].clone();
        let scenario = scenario(scenario_name.unwrap_or(text(&names["scenario"])));
        let mut suite_server = Self {
            gateway: admin.clone(),
            _installation: installation,
            server,
            admin,
            names,
            types: BTreeMap::new(),
            objects: BTreeMap::new(),
            ids: BTreeMap::new(),
        };
        suite_server.create_catalog(&scenario).await;
        suite_server.create_users(&scenario).await;
        suite_server.create_objects(&scenario).await;
        suite_server.create_grants(&scenario).await;
        suite_server.gateway = suite_server.create_gateway().await;
        suite_server
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        self.admin.post(&format!("/api/v1{path}"), &body).await.unwrap().expect(201).unwrap().body
    }

    async fn put(&self, path: &str, body: Value, status: u16) {
        self.admin.put(&format!("/api/v1{path}"), &body).await.unwrap().expect(status).unwrap();
    }

    fn type_of(&self, scenario_name: &str) -> String {
        self.types.get(scenario_name).cloned().unwrap_or_else(|| scenario_name.to_owned())
    }

    /// Registers the permissions and object types, with the suite's names of actions as aliases.
    async fn create_catalog(&mut self, scenario: &Value) {
        for (suite_name, scenario_name) in object(&self.names["resources"]) {
            let kind = suite_name.split_once(':').unwrap().0;
            let of = text(scenario_name).split_once(':').unwrap().0;
            self.types.insert(of.to_owned(), kind.to_owned());
        }
        let keys = list(&scenario["catalog"]);
        let types_of = |key: &Value| -> Vec<String> {
            list(&key["object_types"]).iter().map(|of| self.type_of(text(of))).collect()
        };
        let namespace = text(&keys[0]["key"]).split('.').next().unwrap();
        let permissions: Vec<Value> =
            keys.iter().map(|key| json!({"key": key["key"], "object_types": types_of(key)})).collect();
        let kinds: BTreeSet<String> = keys.iter().flat_map(types_of).collect();
        let object_types: Vec<Value> = kinds
            .iter()
            .map(|kind| {
                let own: Vec<&Value> =
                    keys.iter().filter(|key| types_of(key).contains(kind)).map(|key| &key["key"]).collect();
                let aliases: Map<String, Value> = object(&self.names["actions"])
                    .iter()
                    .filter(|(_, key)| own.contains(key))
                    .map(|(alias, key)| (alias.clone(), key.clone()))
                    .collect();
                json!({"name": kind, "read": own[0], "create": own[0], "manage": own[0], "aliases": aliases})
            })
            .collect();
        let document = json!({"permissions": permissions, "object_types": object_types});
        self.put(&format!("/catalog/{namespace}"), document, 200).await;
    }

    async fn create_users(&self, scenario: &Value) {
        let suite_names: BTreeMap<&str, &str> = object(&self.names["subjects"])
            .iter()
            .map(|(suite_name, scenario_name)| (text(scenario_name), suite_name.split_once(':').unwrap().1))
            .collect();
        for user in list(&scenario["users"]).iter().map(text) {
            let external = suite_names.get(user).filter(|name| **name != user);
            self.post("/users", json!({"username": user, "external_id": external})).await;
        }
        for (group, members) in object(&scenario["groups"]) {
            self.post("/groups", json!({"slug": group})).await;
            for member in list(members).iter().map(text) {
                let path = format!("/api/v1/groups/{group}/members/{member}");
                self.admin.put(&path, &json!({})).await.unwrap().expect(204).unwrap();
            }
        }
        for (role, what) in object(&scenario["roles"]) {
            let role = json!({"slug": role, "scope": what["scope"], "permissions": what["permissions"]});
            self.post("/roles", role).await;
        }
    }

    async fn create_objects(&mut self, scenario: &Value) {
        let suite_names: BTreeMap<String, String> = object(&self.names["resources"])
            .iter()
            .map(|(suite_name, scenario_name)| (text(scenario_name).to_owned(), suite_name.clone()))
            .collect();
        for entry in list(&scenario["objects"]) {
            let of = text(&entry["type"]);
            let name = text(&entry["name"]);
            let scenario_name = format!("{of}:{name}");
            let kind = self.type_of(of);
            let suite_name =
                suite_names.get(&scenario_name).cloned().unwrap_or_else(|| scenario_name.clone());
            let id = suite_name.split_once(':').unwrap().1;
            let external = Uuid::try_parse(id).is_err().then_some(id);
            let parent = entry["parent"].as_str().map(|parent| &self.objects[&format!("folder:{parent}")]);
            let new = json!({"type": kind, "name": name, "external_id": external, "parent": parent});
            let created = self.post("/objects", new).await;
            let created = text(&created["id"]);
            if let Some(owner) = entry["owner"].as_str() {
                let path = format!("/api/v1/objects/{kind}/{created}/transfer");
                self.admin.post(&path, &json!({"owner": owner})).await.unwrap().expect(200).unwrap();
            }
            if external.is_none() {
                self.ids.insert(suite_name, created.to_owned());
            }
            self.objects.insert(scenario_name, format!("{kind}:{created}"));
        }
    }

    async fn create_grants(&self, scenario: &Value) {
        for grant in list(&scenario["grants"]) {
            let mut new = Map::new();
            let scope = grant["on"].as_str().map_or("global", |on| &self.objects[on]);
            new.insert("scope".to_owned(), scope.into());
            for (member, scenario_name) in [
                ("subject", "to"),
                ("role", "role"),
                ("permissions", "keys"),
                ("effect", "effect"),
                ("affects", "affects"),
                ("child_types", "child_types"),
            ] {
                if let Some(value) = grant.get(scenario_name) {
                    new.insert(member.to_owned(), value.clone());
                }
            }
            self.post("/grants", new.into()).await;
        }
    }

    /// Creates the gateway: a caller that may only request decisions.
    async fn create_gateway(&self) -> Caller {
        self.post("/users", json!({"username": "gateway", "password": PASSWORD})).await;
        let role = json!({"slug": "gateways", "scope": "global", "permissions": ["core.decision.read"]});
        self.post("/roles", role).await;
        self.post("/grants", json!({"subject": "user:gateway", "role": "gateways", "scope": "global"})).await;
        let signed_in = self.server.sign_in("gateway", PASSWORD).await.unwrap();
        let token = signed_in.post("/api/v1/user/me/tokens", &json!({"name": "suite"})).await.unwrap();
        let token = token.expect(201).unwrap();
        Caller::new(self.admin.url(), Some(text(&token.body["secret"]).to_owned()))
    }

    /// Replaces the UUIDs in a suite's request with the ids on this server.
    fn translate(&self, mut request: Value) -> Value {
        let resource = &mut request["resource"];
        if resource.is_object() {
            let named = resource["id"].as_str().map(|id| format!("{}:{id}", text(&resource["type"])));
            if let Some(id) = named.and_then(|named| self.ids.get(&named)) {
                resource["id"] = json!(id);
            }
        } else {
            object_mut(&mut request).remove("resource");
        }
        if let Some(items) = request.get_mut("evaluations").and_then(Value::as_array_mut) {
            for item in items {
                *item = self.translate(item.take());
            }
        }
        request
    }

    async fn send(&self, path: &str, request: &Value) -> Value {
        let request = self.translate(request.clone());
        let response = self.gateway.post(&format!("/access/v1/{path}"), &request).await.unwrap();
        response.expect(200).unwrap().body
    }

    /// Checks every case of a file, single evaluations and batches. Returns their number.
    async fn check_evaluations(&self, file: &str) -> usize {
        let suite = read(file);
        for case in list(&suite["evaluation"]) {
            let response = self.send("evaluation", &case["request"]).await;
            assert_eq!(response, json!({"decision": case["expected"]}), "{}", case["request"]);
        }
        for case in list(&suite["evaluations"]) {
            let response = self.send("evaluations", &case["request"]).await;
            assert_eq!(response, json!({"evaluations": case["expected"]}), "{}", case["request"]);
        }
        list(&suite["evaluation"]).len() + list(&suite["evaluations"]).len()
    }

    /// Checks every search of a file. Returns their number.
    async fn check_searches(&self, path: &str, file: &str) -> usize {
        let suite = read(file);
        let cases = [list(&suite["evaluation"]), list(&suite["search"])].concat();
        for case in &cases {
            let response = self.send(path, &case["request"]).await;
            let mut found = sorted(&response["results"]);
            if path == "search/subject" {
                // Every installation has an administrator who has every permission. The suites don't expect one.
                let administrator =
                    found.iter().position(|row| row == &format!(r#"{{"id":"{ADMIN}","type":"user"}}"#));
                found.remove(administrator.unwrap());
            }
            assert_eq!(found, sorted(&case["expected"]["results"]), "{}", case["request"]);
            assert_eq!(response["page"]["next_token"], "");
        }
        cases.len()
    }
}

fn object_mut(value: &mut Value) -> &mut Map<String, Value> {
    value.as_object_mut().unwrap()
}

fn sorted(results: &Value) -> Vec<String> {
    let mut texts: Vec<String> = results.as_array().unwrap().iter().map(Value::to_string).collect();
    texts.sort();
    texts
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the files that CHARTER_VECTORS names: make test"]
async fn search_suite_gets_expected_results() {
    for scenario_name in [None, Some("authzen search, flat")] {
        let suite_server = SuiteServer::start("search", scenario_name).await;
        assert_eq!(suite_server.check_searches("search/subject", "search-subject.json").await, 60);
        assert_eq!(suite_server.check_searches("search/resource", "search-resource.json").await, 18);
        assert_eq!(suite_server.check_searches("search/action", "search-action.json").await, 120);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the files that CHARTER_VECTORS names: make test"]
async fn identity_provider_suite_gets_expected_results() {
    let suite_server = SuiteServer::start("idp", None).await;
    assert_eq!(suite_server.check_searches("search/resource", "idp-results.json").await, 6);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the files that CHARTER_VECTORS names: make test"]
async fn gateway_suite_gets_expected_decisions() {
    let suite_server = SuiteServer::start("gateway", None).await;
    assert_eq!(suite_server.check_evaluations("gateway-decisions.json").await, 25);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the files that CHARTER_VECTORS names: make test"]
async fn todo_suite_gets_expected_decisions() {
    let suite_server = SuiteServer::start("todo", None).await;
    assert_eq!(suite_server.check_evaluations("todo-decisions.json").await, 43);
}

#[tokio::test]
async fn authzen_configuration_names_the_endpoints() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let anonymous = Caller::new(&server.url, None);
    let path = "/.well-known/authzen-configuration";
    let configuration = anonymous.get(path).await.unwrap().expect(200).unwrap().body;
    assert_eq!(configuration["policy_decision_point"], json!(server.url));
    let endpoint = text(&configuration["access_evaluation_endpoint"]);
    let refused =
        anonymous.post(endpoint.strip_prefix(server.url.as_str()).unwrap(), &json!({})).await.unwrap();
    refused.expect(401).unwrap();
    let installation = installation.with_env("CHARTER_PUBLIC_URL", "https://pdp.example.com");
    drop(server);
    let server = Server::start(&installation).await.unwrap();
    let configuration = Caller::new(&server.url, None).get(path).await.unwrap().expect(200).unwrap().body;
    assert_eq!(configuration["policy_decision_point"], "https://pdp.example.com");
}
