//! Measures adding a member to a group with many grants, beside a group with none.

use super::{
    application::{FOLDER, READ, send_items, start_server},
    client::request_by,
    pairs::{Pair, compare},
};
use crate::{report::Report, world::World};
use anyhow::{Context, ensure};
use serde_json::{Value, json};

const GRANTS: usize = 12_000;
const MEMBERS_PER_CALLER: usize = 100;
const RATIO_MAX: f64 = 2.0;

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = start_server(world)?;
    send_items(&server, &items(), "created")?;
    let user = |number| json!({"user": {"external_id": format!("member-{number}")}});
    let users = send_items(&server, &(0..2 * MEMBERS_PER_CALLER).map(user).collect::<Vec<_>>(), "created")?;
    let group = |slug: &str| server.ask(&format!("/api/v1/groups/application.{slug}"), None);
    let id_of = |slug: &str| anyhow::Ok(group(slug)?["id"].as_str().context("a group has an id")?.to_owned());
    let large = id_of("large")?;
    let empty = id_of("empty")?;
    server.wait_for_tables()?;
    report.section("Adding a member");
    report.head(&["by", "to a group with 12,000 grants", "to one with none", "ratio"]);
    let callers =
        [("an administrator", &server.administrator_token), ("an integration", &server.service_token)];
    for ((caller, token), users) in callers.into_iter().zip(users.chunks(MEMBERS_PER_CALLER)) {
        let add = |group: &str, user: &str| {
            request_by("PUT", &format!("/api/v1/groups/{group}/members/{user}"), token, None)
        };
        let pairs = users.iter().map(|user| Pair { request: add(&large, user), limit: add(&empty, user) });
        let share = compare(report, caller, server.port(), pairs)?;
        let what = format!("{caller} adds a member to a group with 12,000 grants");
        report.at_most(&what, RATIO_MAX, "one with none", share);
    }
    ensure!(group("large")?["members"] == 2 * MEMBERS_PER_CALLER, "not all members were added");
    report.paragraph("");
    Ok(())
}

fn items() -> Vec<Value> {
    let mut items = vec![json!({"group": {"slug": "large"}}), json!({"group": {"slug": "empty"}})];
    for number in 0..GRANTS {
        let scope = format!("doc:d{number}");
        items.push(json!({"object": {"type": "doc", "external_id": format!("d{number}"), "parent": FOLDER}}));
        items.push(json!({"grant": {"subject": "group:large", "permissions": [READ], "scope": scope}}));
    }
    items
}
