//! Measures an administrator's search for objects by name, beside reading a page of them.

use super::{
    client::{Client, request, request_by},
    pairs::{Pair, compare},
    server::Server,
};
use crate::{report::Report, world::World};
use anyhow::ensure;
use charter_testkit::workload::{OBJECT_TYPE, RbacW, Size};
use serde_json::json;

const SEARCHES: usize = 21;
const RATIO_MAX: f64 = 10.0;

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = Server::start(world, &[])?;
    make_objects_readable(&server, world)?;
    let (_, objects) = world.size.counts();
    let path = |query: &str| format!("/api/v1/objects?limit=50{query}");
    let list = |query: &str| request(&path(query), &server.administrator_token, None);
    let pair = |query: &str| Pair { request: list(query), limit: list("") };
    report.section(&format!("Searching objects at {}", world.name));
    report.head(&["search", "time", "a page of 50 objects", "ratio"]);
    compare(report, "the first, which builds the index", server.port(), [pair("&words=absent")].into_iter())?;
    for (what, prefix) in [
        ("`words`, one name", "&words=object-"),
        ("`words`, two parts of one name", "&words=object%20"),
        ("`q`, one name", "&q=object-"),
    ] {
        let queries: Vec<_> =
            (1..=SEARCHES).map(|nth| format!("{prefix}{}", objects - nth * objects / 29)).collect();
        let share = compare(report, what, server.port(), queries.iter().map(|query| pair(query)))?;
        for query in &queries {
            let found = server.ask(&path(query), None)?;
            ensure!(found["items"].as_array().map(Vec::len) == Some(1), "`{query}` found {found}");
        }
        if world.size == Size::L {
            report.at_most(&format!("searching a million objects: {what}"), RATIO_MAX, "a page", share);
        }
    }
    for (what, query) in [
        ("`words`, a part of every name", "&words=object"),
        ("`words`, two letters of no name", "&words=zz"),
        ("`q`, a part of every name", "&q=object"),
    ] {
        compare(report, what, server.port(), (0..world.options.repeats).map(|_| pair(query)))?;
    }
    report.paragraph("");
    Ok(())
}

/// The workload does not register the permissions that its type names, so not even an administrator has them.
fn make_objects_readable(server: &Server, world: &World<'_>) -> anyhow::Result<()> {
    let rbac = RbacW::new(world.size, world.options.seed);
    let namespace = rbac.keys()[0].namespace();
    let key = |action: &str| format!("{namespace}.{OBJECT_TYPE}.{action}");
    let known = rbac.keys().iter().filter(|key| key.namespace() == namespace).map(ToString::to_string);
    let keys = known.chain(["read", "manage"].map(key));
    let mut permissions: Vec<_> =
        keys.map(|key| json!({"key": key, "object_types": [OBJECT_TYPE]})).collect();
    permissions.push(json!({"key": key("create"), "object_types": ["folder"]}));
    let catalog = json!({
        "namespace": namespace,
        "permissions": permissions,
        "object_types": [{"name": OBJECT_TYPE, "read": key("read"), "create": key("create"), "manage": key("manage")}],
    });
    let path = format!("/api/v1/catalog/{namespace}");
    Client::connect(server.port())?.ask(&request_by(
        "PUT",
        &path,
        &server.administrator_token,
        Some(&catalog),
    ))?;
    server.wait_for_tables()
}
