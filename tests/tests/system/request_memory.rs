//! A body with a long list is refused before it takes much memory, on every route that takes a list.
#![cfg(target_os = "linux")]
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_tests::{Caller, DatabaseKind, Installation, Server};
use serde_json::Value;
use std::{collections::BTreeSet, fs};

const API: &str = include_str!("../../../crates/server/openapi.json");
const BODY_BYTES: usize = 1_000_000;
const TIMES_THE_BODY_MAX: usize = 16;
/// SCIM's largest valid messages need more, so its reader allows 20 times the body.
const SCIM_TIMES_THE_BODY_MAX: usize = 23;
/// The server also grows for other reasons, such as code that the kernel loads again. A request is therefore too costly
/// only if it passes its bound this many times in a row.
const MEASUREMENTS_MAX: usize = 3;
/// The shortest items of each type.
const ITEMS: [&str; 5] = ["{}", "0", "\"\"", "[0]", "{\"a\":0}"];

/// Collects a body for each list and each free object within a schema, with `%` in place of the list.
fn templates(api: &Value, schema: &Value, around: &str, depth: usize, found: &mut BTreeSet<String>) {
    if let Some(reference) = schema["$ref"].as_str() {
        return templates(api, api.pointer(&reference[1..]).unwrap(), around, depth, found);
    }
    if depth > 4 {
        return;
    }
    for variant in ["oneOf", "anyOf", "allOf"].iter().filter_map(|key| schema[key].as_array()).flatten() {
        templates(api, variant, around, depth, found);
    }
    if schema["items"].is_object() {
        found.insert(around.to_owned());
        templates(api, &schema["items"], &around.replace('%', "[%]"), depth + 1, found);
    }
    if schema["additionalProperties"].is_object() {
        found.insert(around.replace('%', "{\"a\":%}"));
    }
    for (name, member) in schema["properties"].as_object().into_iter().flatten() {
        templates(api, member, &around.replace('%', &format!("{{\"{name}\":%}}")), depth + 1, found);
    }
}

/// Returns the method, the path and the body of a request for each list of the API.
fn requests() -> Vec<(String, String, String)> {
    let api: Value = serde_json::from_str(API).unwrap();
    let mut requests = Vec::new();
    for (path, operations) in api["paths"].as_object().unwrap() {
        for (method, operation) in operations.as_object().unwrap() {
            let mut found = BTreeSet::new();
            for content in
                operation["requestBody"]["content"].as_object().into_iter().flat_map(|it| it.values())
            {
                templates(&api, &content["schema"], "%", 0, &mut found);
            }
            let path = path.replace(['{', '}'], "");
            requests.extend(found.into_iter().map(|body| (method.to_uppercase(), path.clone(), body)));
        }
    }
    requests
}

fn bytes_of(server: &Server, figure: &str) -> usize {
    let status = fs::read_to_string(format!("/proc/{}/status", server.pid())).unwrap();
    status.split_once(figure).unwrap().1.split_whitespace().next().unwrap().parse::<usize>().unwrap() * 1024
}

/// Returns the status of a request, and by how many bytes the server grew at most meanwhile.
async fn growth(server: &Server, admin: &Caller, method: &str, path: &str, body: String) -> (u16, usize) {
    let request = admin.request(method.parse().unwrap(), path).header("content-type", "application/json");
    let request = request.header("idempotency-key", uuid::Uuid::now_v7().to_string()).body(body);
    // This resets the peak.
    fs::write(format!("/proc/{}/clear_refs", server.pid()), "5").unwrap();
    let before = bytes_of(server, "VmRSS:");
    let status = admin.send(request).await.unwrap().status;
    (status, bytes_of(server, "VmHWM:").saturating_sub(before))
}

async fn assert_cheap_refusals(requests: &[(String, String, String)]) {
    // The allocator returns freed memory at once, so that no request can hide in the memory of an earlier request.
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_env("MIMALLOC_PURGE_DELAY", "0");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let mut too_costly = Vec::new();
    for (method, path, template) in requests {
        // The first request of a route also loads its code.
        growth(&server, &admin, method, path, template.replace('%', "[]")).await;
        for item in ITEMS {
            let list = format!("[{}]", vec![item; BODY_BYTES / (item.len() + 1)].join(","));
            let times = if path.contains("/scim/") { SCIM_TIMES_THE_BODY_MAX } else { TIMES_THE_BODY_MAX };
            for measurement in 1..=MEASUREMENTS_MAX {
                let body = template.replace('%', &list);
                let (status, bytes) = growth(&server, &admin, method, path, body).await;
                assert!(
                    (400..500).contains(&status) && status != 429 || status == 200,
                    "{path} {template} {item}: {status}"
                );
                if bytes <= times * BODY_BYTES {
                    break;
                }
                if measurement == MEASUREMENTS_MAX {
                    too_costly
                        .push(format!("{method} {path} {template} with {item}: {status}, {bytes} bytes"));
                }
            }
        }
    }
    assert!(too_costly.is_empty(), "{too_costly:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn long_list_of_changes_is_refused_cheaply() {
    assert_cheap_refusals(&[("POST".to_owned(), "/api/v1/changes".to_owned(), "{\"changes\":%}".to_owned())])
        .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes long: make test SUITE=slow"]
async fn every_long_list_is_refused_cheaply() {
    let requests = requests();
    assert!(requests.len() > 80, "{}", requests.len());
    assert_cheap_refusals(&requests).await;
}
