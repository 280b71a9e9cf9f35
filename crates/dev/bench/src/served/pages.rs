//! Measures the later pages of a long list of allowed objects, beside those of a short one.

use super::{
    application::{FOLDER, READ, send_items, start_server},
    client::{Client, request},
    pairs::{Pair, compare},
    server::Server,
};
use crate::{report::Report, world::World};
use anyhow::ensure;
use serde_json::{Value, json};

const DOCUMENTS: usize = 100_000;
const FOLDERS: usize = 200;
const PAGE_ROWS: usize = 100;
/// Timing every page would reach the default rate limit.
const TIMED_PAGE_EVERY: usize = 5;
const RATIO_MAX: f64 = 2.0;

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = start_server(world)?;
    send_items(&server, &items(), "created")?;
    server.wait_for_tables()?;
    report.section("Later pages of allowed objects");
    report.paragraph(&format!(
        "{DOCUMENTS} documents lie in {FOLDERS} folders, and a page has {PAGE_ROWS} rows."
    ));
    report.head(&["out of", "a page", "one out of 500 rows", "ratio"]);
    let short = later_pages(&server, "few", 500)?;
    for (user, rows, what) in [
        ("folders", 50_000, "50,000 rows, by grants on folders"),
        ("direct", 50_000, "50,000 rows, by a grant on each"),
        ("sparse", 5_000, "5,000 rows, every twentieth document"),
    ] {
        let long = later_pages(&server, user, rows)?.into_iter().step_by(TIMED_PAGE_EVERY);
        let pairs = long.zip(short.iter().cloned().cycle()).map(|(request, limit)| Pair { request, limit });
        let share = compare(report, what, server.port(), pairs)?;
        if rows == 50_000 {
            report.at_most(&format!("a later page out of {what}"), RATIO_MAX, "one out of 500", share);
        }
    }
    report.paragraph("");
    Ok(())
}

/// Reads a user's whole list, and returns the requests for its pages after the first.
fn later_pages(server: &Server, user: &str, expected_rows: usize) -> anyhow::Result<Vec<Vec<u8>>> {
    let mut client = Client::connect(server.port())?;
    let mut body = json!({"user": user, "permission": READ, "type": "doc", "limit": PAGE_ROWS});
    let mut requests = Vec::new();
    let mut rows = 0;
    while requests.is_empty() || !body["cursor"].is_null() {
        let asking = request("/api/v1/allowed-objects", &server.service_token, Some(&body));
        let mut page = client.ask(&asking)?;
        requests.push(asking);
        rows += page["objects"].as_array().map_or(0, Vec::len);
        body["cursor"] = page["next"].take();
    }
    ensure!(rows == expected_rows, "`{user}` has {rows} rows, not {expected_rows}");
    Ok(requests.split_off(1))
}

fn items() -> Vec<Value> {
    let folder = |number: usize| format!("folder:f{}", number % FOLDERS);
    let mut items =
        ["few", "folders", "direct", "sparse"].map(|user| json!({"user": {"external_id": user}})).to_vec();
    items.extend((0..FOLDERS).map(|number| object("folder", format!("f{number}"), FOLDER)));
    items.extend((0..DOCUMENTS).map(|number| object("doc", format!("d{number}"), &folder(number))));
    for (user, every) in [("few", FOLDERS), ("folders", 2), ("sparse", 20)] {
        items.extend((0..FOLDERS).step_by(every).map(|number| grant(user, folder(number))));
    }
    items.extend((0..DOCUMENTS).step_by(2).map(|number| grant("direct", format!("doc:d{number}"))));
    items
}

fn object(object_type: &str, key: String, parent: &str) -> Value {
    json!({"object": {"type": object_type, "external_id": key, "parent": parent}})
}

fn grant(user: &str, scope: String) -> Value {
    json!({"grant": {"subject": format!("user:{user}"), "permissions": [READ], "scope": scope}})
}
