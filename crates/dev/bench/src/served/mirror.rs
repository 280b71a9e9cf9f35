//! Measures how long an application takes to mirror its objects with their owners, and to send them again.

use super::{
    application::{FOLDER, ITEMS_PER_REQUEST, send_items, start_server},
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

/// One time that all items are sent.
struct Pass {
    what: &'static str,
    outcome: &'static str,
    writes_events: bool,
    goal_seconds: f64,
}

const PASSES: [Pass; 2] = [
    Pass { what: "mirroring", outcome: "created", writes_events: true, goal_seconds: 20.0 },
    Pass { what: "mirroring again", outcome: "unchanged", writes_events: false, goal_seconds: 5.0 },
];

/// Measures each pass. The time includes writing the requests and reading the responses, as an application's does.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = start_server(world)?;
    let items = items();
    report.section("Mirroring an application");
    report.paragraph(&format!(
        "{USERS} users, {FOLDERS} folders and {OBJECTS} objects with UUIDs as keys, each with a folder and an owner, \
         by `POST /changes` of {ITEMS_PER_REQUEST} items. One integration sends one request at a time, with default \
         limits, and the tables follow as usual."
    ));
    report.head(&["what", "seconds", "items per second", "events"]);
    for pass in PASSES {
        let before = version(&server)?;
        let started = Instant::now();
        send_items(&server, &items, pass.outcome)?;
        let seconds = started.elapsed().as_secs_f64();
        let events = version(&server)? - before;
        ensure!((events > 0) == pass.writes_events, "{} wrote {events} events", pass.what);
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

pub(super) fn items() -> Vec<Value> {
    let user = |number: usize| format!("mirrored-{}", number % USERS);
    let folder = |number: usize| format!("mirrored-{}", number % FOLDERS);
    let users = (0..USERS).map(|number| json!({"user": {"external_id": user(number)}}));
    let folders = (0..FOLDERS).map(|number| {
        json!({"object": {"type": "folder", "external_id": folder(number), "parent": FOLDER, "owner": user(number)}})
    });
    let objects = (0..OBJECTS).map(|number| {
        let parent = format!("folder:{}", folder(number));
        let key = Uuid::new_v4().to_string();
        json!({"object": {"type": "doc", "external_id": key, "parent": parent, "owner": user(number / 7)}})
    });
    users.chain(folders).chain(objects).collect()
}

fn version(server: &Server) -> anyhow::Result<u64> {
    let mut decision = server.ask("/api/v1/check", Some(&json!({"permission": "core.user.read"})))?;
    Ok(serde_json::from_value(decision["policy_version"].take())?)
}
