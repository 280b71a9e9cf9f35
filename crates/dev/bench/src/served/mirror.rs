//! Measures how long an application takes to mirror its objects with their owners, and to send them again.

use super::{
    client::{Client, request, request_with},
    server::Server,
};
use crate::{measure::count, report::Report, world::World};
use anyhow::ensure;
use serde_json::{Value, json};
use std::time::Instant;
use uuid::Uuid;

const USERS: usize = 2_000;
const FOLDERS: usize = 2_000;
const OBJECTS: usize = 100_000;
const ITEMS_PER_REQUEST: usize = 1_000;

/// One time that all items are sent.
struct Pass {
    what: &'static str,
    outcome: &'static str,
    events: usize,
    goal_seconds: f64,
}

const PASSES: [Pass; 2] = [
    Pass {
        what: "mirroring",
        outcome: "created",
        events: USERS + 2 * (FOLDERS + OBJECTS),
        goal_seconds: 20.0,
    },
    Pass { what: "mirroring again", outcome: "unchanged", events: 0, goal_seconds: 5.0 },
];

/// Sends the requests one after the other to a server with its default limits.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = Server::start(world, &[])?;
    let to_request = |part: &[Value]| {
        request("/api/v1/changes", &server.administrator_token, Some(&json!({"changes": part})))
    };
    let requests: Vec<Vec<u8>> = items().chunks(ITEMS_PER_REQUEST).map(to_request).collect();
    report.section("Mirroring an application");
    report.paragraph(&format!(
        "{USERS} users, {FOLDERS} folders and {OBJECTS} objects with UUIDs as keys, each with a folder and an owner, \
         by `POST /changes` of {ITEMS_PER_REQUEST} items. One caller, default limits, and the tables follow as usual."
    ));
    report.head(&["what", "seconds", "items per second", "events"]);
    let mut client = Client::connect(server.port())?;
    client.ask(&request_with(
        "PUT",
        "/api/v1/catalog/mirror",
        &server.administrator_token,
        Some(&catalog()),
    ))?;
    for pass in PASSES {
        let before = version(&server)?;
        let started = Instant::now();
        for request in &requests {
            let response = client.ask(request)?;
            let results = response["results"].as_array().map_or(&[][..], Vec::as_slice);
            let is_expected = |result: &Value| result["outcome"] == pass.outcome;
            ensure!(
                results.len() == ITEMS_PER_REQUEST && results.iter().all(is_expected),
                "{}: {response}",
                pass.what
            );
        }
        let seconds = started.elapsed().as_secs_f64();
        let events = version(&server)? - before;
        ensure!(events == pass.events as u64, "{} wrote {events} events, not {}", pass.what, pass.events);
        let rate = count((USERS + FOLDERS + OBJECTS) as f64 / seconds);
        report.row(&[pass.what.to_owned(), format!("{seconds:.1}"), rate, events.to_string()]);
        report.goal(
            &format!("{} 100,000 objects with their owners", pass.what),
            &format!("≤ {} s", pass.goal_seconds),
            &format!("{seconds:.1} s"),
            seconds <= pass.goal_seconds,
        );
    }
    Ok(())
}

fn catalog() -> Value {
    let key = |action: &str| format!("mirror.paper.{action}");
    let permission = |action| json!({"key": key(action), "object_types": ["paper"]});
    let permissions = ["read", "create", "manage"].map(permission);
    let paper =
        json!({"name": "paper", "read": key("read"), "create": key("create"), "manage": key("manage")});
    json!({"permissions": permissions, "object_types": [paper]})
}

fn items() -> Vec<Value> {
    let user = |number: usize| format!("mirrored-{}", number % USERS);
    let folder = |number: usize| format!("mirrored-{}", number % FOLDERS);
    let users = (0..USERS).map(|number| json!({"user": {"external_id": user(number)}}));
    let folders = (0..FOLDERS).map(
        |number| json!({"object": {"type": "folder", "external_id": folder(number), "owner": user(number)}}),
    );
    let objects = (0..OBJECTS).map(|number| {
        let parent = format!("folder:{}", folder(number));
        let key = Uuid::new_v4().to_string();
        json!({"object": {"type": "paper", "external_id": key, "parent": parent, "owner": user(number / 7)}})
    });
    users.chain(folders).chain(objects).collect()
}

fn version(server: &Server) -> anyhow::Result<u64> {
    let mut decision = server.ask("/api/v1/check", Some(&json!({"permission": "core.user.read"})))?;
    Ok(serde_json::from_value(decision["policy_version"].take())?)
}
