//! Customers can't see each other. Two worlds have the same customer `acme`. The customer `zenith` does random things
//! in the first world, and other things in the second world, or does not exist there. Acme gets the same responses.

mod requests;

use crate::{
    integrations::Docs,
    support::{Reply, access_table},
};
use charter_http::{Mark, RouteRule};
use charter_testkit::Rng;
use requests::{Request, Requests};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const ROUNDS: usize = 12;
const LISTS: [&str; 5] = ["access-requests", "ceilings", "grants", "groups", "roles"];
const MISSING_ID: &str = "01900000-0000-7000-8000-000000000000";
const VERSIONS_AND_TIMES: [&str; 6] =
    ["at", "command_index", "next", "offset", "policy_version", "request_id"];

struct World {
    docs: Docs,
    /// What each placeholder of [`Requests`] stands for.
    ids: BTreeMap<String, String>,
}

impl World {
    async fn new(has_zenith: bool) -> Self {
        let docs = Docs::with_acme().await;
        if has_zenith {
            docs.add_customer("zenith").await;
        }
        let placeholders =
            LISTS.iter().flat_map(|list| ["acme", "zenith"].map(|key| format!("${list}.{key}")));
        let mut ids: BTreeMap<_, _> = placeholders.map(|name| (name, MISSING_ID.to_owned())).collect();
        let ceilings = docs.send("GET", "/ceilings", Value::Null).await.ok(200).texts("items", "id");
        ids.extend(["$ceilings.acme", "$ceilings.zenith"].map(str::to_owned).into_iter().zip(ceilings));
        Self { docs, ids }
    }

    async fn send(&mut self, request: &Request) -> Reply {
        let with_ids = |text: String| self.ids.iter().fold(text, |text, (name, id)| text.replace(name, id));
        let body: Value = serde_json::from_str(&with_ids(request.body.to_string())).unwrap();
        let call = self.docs.api.call(request.method, &with_ids(request.path.clone())).by(&self.docs.token);
        let call = call.header("charter-acting-for", &request.user).header("if-match", "*");
        let reply = if body.is_null() { call.send().await } else { call.json(&body).send().await };
        let placeholder =
            format!("${}.{}", &request.path[1..], request.user.trim_end_matches(char::is_numeric));
        if let Some((known, id)) = self.ids.get_mut(&placeholder).zip(reply.body["id"].as_str()) {
            id.clone_into(known);
        }
        reply
    }
}

fn comparable(value: &Value) -> Value {
    match value {
        Value::Object(members) => {
            let varies = |name: &str| name.ends_with("_at") || VERSIONS_AND_TIMES.contains(&name);
            members
                .iter()
                .map(|(name, value)| (name.clone(), if varies(name) { json!("") } else { comparable(value) }))
                .collect()
        }
        Value::Array(items) => items.iter().map(comparable).collect(),
        Value::String(text) => {
            let words = text.split(|char: char| !char.is_alphanumeric() && char != '-');
            json!(words.filter(|word| word.parse::<uuid::Uuid>().is_err()).collect::<Vec<_>>().join(" "))
        }
        other => other.clone(),
    }
}

/// Returns the routes for users. Those that create something are repeated, so that the worlds fill up.
fn routes() -> Vec<&'static RouteRule> {
    let for_users = access_table().iter().filter(|row| row.has(Mark::ForUsers));
    let is_creation =
        |row: &RouteRule| row.writes && !row.path.contains('{') && !row.path.contains("requests");
    let repeats = |row: &RouteRule| match row.path {
        "/api/v1/changes" => 12,
        _ if is_creation(row) => 3,
        _ => 1,
    };
    for_users.flat_map(|row| vec![row; repeats(row)]).collect()
}

/// 4 pairs of worlds, and 40 pairs with `CHARTER_TEST_FULL=1`.
#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn customer_gets_the_same_responses_whatever_another_customer_does() {
    let pairs = if std::env::var_os("CHARTER_TEST_FULL").is_some() { 40 } else { 4 };
    let mut never_accepted: BTreeSet<_> = routes().iter().map(|row| [row.method, row.path]).collect();
    let mut differences = BTreeMap::new();
    for seed in 0..pairs {
        let mut worlds = [World::new(true).await, World::new(seed % 2 == 0).await];
        let mut of_acme = Requests { rng: Rng::part(seed, 1, 0), own: "acme", other: "zenith" };
        let mut of_zenith = Requests { rng: Rng::part(seed, 2, 0), own: "zenith", other: "acme" };
        for row in routes().repeat(ROUNDS) {
            let request = of_acme.for_route(row.method, row.path);
            let mut responses = Vec::new();
            for world in &mut worlds {
                if row.writes {
                    world.send(&of_zenith.for_route(row.method, row.path)).await;
                }
                let reply = world.send(&request).await;
                if reply.status < 300 {
                    never_accepted.remove(&[row.method, row.path]);
                }
                responses.push(format!("{} {}", reply.status, comparable(&reply.body)));
            }
            if responses[0] != responses[1] {
                let Request { user, method, path, body } = request;
                let report =
                    format!("seed {seed}: {user}: {method} {path} {body}\n{}\n", responses.join("\n"));
                differences.entry([row.method, row.path]).or_insert(report);
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.into_values().collect::<String>());
    println!("{} responses were compared", pairs as usize * ROUNDS * routes().len());
    assert!(never_accepted.len() <= 2, "too many routes refused everything: {never_accepted:?}");
}
