//! Query parameters of every route. Search text is matched literally, and lists can be sorted and filtered only by what
//! the route names.

use crate::support::access_table;
use crate::{
    route_fixture::{ADMIN, RouteFixture},
    scim::percent_encode,
};
use charter_http::RouteRule;

/// Texts with a special meaning in a pattern or query language.
const SPECIAL_TEXTS: [&str; 14] =
    ["%", "_", "\\", "%%", "\\%", "'", "\"", "';--", "' OR '1'='1", "*", "?", ".*", "$1", "{\"$ne\":1}"];

/// Returns every `GET` route with its path filled in.
async fn get_routes(fixture: &mut RouteFixture) -> Vec<(&'static RouteRule, String)> {
    let mut routes = Vec::new();
    for row in access_table().iter().filter(|row| row.method == "GET") {
        let prepared = fixture.prepare(row, ADMIN).await;
        routes.push((row, prepared.path(row)));
    }
    routes
}

fn with_parameter(path: &str, parameter: &str) -> String {
    format!("{path}{}{parameter}", if path.contains('?') { '&' } else { '?' })
}

#[tokio::test]
async fn search_text_is_matched_literally() {
    let mut fixture = RouteFixture::new().await;
    let all = get_routes(&mut fixture).await;
    let head = fixture.api.head();
    let mut tried = 0;
    for (row, path) in all.iter().filter(|(row, _)| row.accepts("q")) {
        let list = if row.path.ends_with("/sharing") { "users" } else { "items" };
        for text in SPECIAL_TEXTS {
            let path = with_parameter(path, &format!("q={}", percent_encode(text)));
            let reply = fixture.api.call("GET", &path).by(&fixture.api.admin).send().await.ok(200);
            for found in reply.body[list].as_array().unwrap() {
                assert!(found.to_string().contains(text), "{row:?} {text}: {found}");
            }
            tried += 1;
        }
        for text in ["%".repeat(10_000), "\0".to_owned(), "a\0b".to_owned()] {
            let path = with_parameter(path, &format!("q={}", percent_encode(&text)));
            let reply = fixture.api.call("GET", &path).by(&fixture.api.admin).send().await;
            let empty = reply.body[list].as_array().is_some_and(Vec::is_empty);
            assert!(reply.status == 400 || (reply.status == 200 && empty), "{row:?}: {}", reply.text);
        }
    }
    assert!(tried >= 4 * SPECIAL_TEXTS.len(), "{tried}");
    fixture.api.unchanged_since(head);
}

#[tokio::test]
async fn unknown_parameter_or_sort_key_is_refused() {
    let mut fixture = RouteFixture::new().await;
    let all = get_routes(&mut fixture).await;
    let admin = fixture.secrets[ADMIN].clone().unwrap();
    let mut tried = 0;
    for (row, path) in &all {
        for name in
            ["password_hash", "token_hash", "hash", "secret_hash", "..", "%00", "limit%5B%5D", "LIMIT"]
        {
            // A route with `*` ignores unknown parameters, as the standard of identity providers requires.
            if row.accepts("*") {
                continue;
            }
            let reply =
                fixture.api.call("GET", &with_parameter(path, &format!("{name}=1"))).by(&admin).send().await;
            assert_eq!(reply.status, 400, "{row:?} {name}: {}", reply.text);
        }
        for sort_key in ["password_hash", "token_hash", "..", "name;drop", "name,id", "", "-"] {
            for parameter in ["sort", "sortBy"].iter().filter(|name| row.accepts(name)) {
                let path = with_parameter(path, &format!("{parameter}={}", percent_encode(sort_key)));
                let reply = fixture.api.call("GET", &path).by(&admin).send().await;
                let is_ignored = row.path.starts_with("/scim/") && sort_key.is_empty();
                assert!(reply.status == 400 || is_ignored, "{row:?} {parameter}={sort_key}: {}", reply.text);
                tried += 1;
            }
        }
        for number in ["0", "-1", "2147483648", "9223372036854775808", "1.5", "1e2", "NaN", "+1", ""] {
            if row.accepts("limit") {
                let path = with_parameter(path, &format!("limit={}", percent_encode(number)));
                let reply = fixture.api.call("GET", &path).by(&admin).send().await;
                assert_eq!(reply.status, 400, "{row:?} limit={number}: {}", reply.text);
                tried += 1;
            }
        }
        if row.accepts("cursor") {
            for cursor in ["", "A", "%", "../..", &"A".repeat(20_000), "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"] {
                let path = with_parameter(path, &format!("cursor={}", percent_encode(cursor)));
                let reply = fixture.api.call("GET", &path).by(&admin).send().await;
                assert_eq!(
                    (reply.status, reply.code()),
                    (400, "invalid_cursor"),
                    "{row:?} {cursor}: {}",
                    reply.text
                );
                tried += 1;
            }
        }
    }
    assert!(tried > 100, "{tried}");
}
