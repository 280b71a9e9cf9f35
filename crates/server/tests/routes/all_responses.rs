//! Compares the status that each row of the access table returns to each kind of caller with the committed text. Each
//! request is well-formed and concerns a resource of its own, so that it succeeds for every permitted caller. Rules
//! that hold for every row are asserted separately, so that `BLESS=1` can't commit a security hole.

use crate::{
    route_fixture::{ADMIN, COLUMNS, RouteFixture, UNPRIVILEGED},
    support::{Reply, access_table, parameter_names},
};
use charter_http::{Gate, RouteRule};
use serde_json::json;
use std::fmt::Write as _;

/// The columns of callers without a valid credential.
const UNAUTHENTICATED: [usize; 5] = [0, 4, 5, 6, 7];

/// Routes that can't succeed with this fixture, with the error code that a permitted caller gets.
const ALWAYS_REFUSED: [(&str, &str, &str); 9] = [
    ("POST", "/api/v1/setup", "setup_closed"),
    ("POST", "/api/v1/operations/{id}/resume", "not_resumable"),
    // No identity provider is configured here.
    ("GET", "/api/v1/session/oidc", "oidc_not_configured"),
    ("GET", "/api/v1/session/oidc/callback", "oidc_not_configured"),
    ("POST", "/api/v1/session/oidc/sign-out", "oidc_not_configured"),
    ("POST", "/api/v1/session/device", "oidc_not_configured"),
    ("POST", "/api/v1/session/device/token", "oidc_not_configured"),
    ("POST", "/api/v1/invitations/oidc", "oidc_not_configured"),
    // Nor are routes for gateways.
    ("POST", "/api/v1/gateway/sign-in", "unknown_application"),
];

/// Asserts the rules that one response must follow, by its row and the column of its caller.
fn assert_rules(row: &RouteRule, column: usize, reply: &Reply) {
    let kind = COLUMNS[column];
    let about = format!("{row:?}: {}", reply.text);
    let is_scim = row.path.starts_with("/scim/");
    if reply.status >= 400 {
        let content_type = if is_scim { "application/scim+json" } else { "application/problem+json" };
        assert_eq!(reply.header("content-type"), content_type, "{kind} {about}");
    }
    let always_refused =
        ALWAYS_REFUSED.iter().find(|(method, path, _)| (*method, *path) == (row.method, row.path));
    let always_refused =
        always_refused.map(|(.., code)| *code).or(crate::modules::code_without_prerequisite(row));
    match (column, row.gate) {
        (ADMIN, _) | (_, Gate::Public) if always_refused.is_some() => {
            assert_eq!(reply.code(), always_refused.unwrap(), "{kind} {about}");
        }
        (_, Gate::Public) => assert!((200..300).contains(&reply.status), "{kind} {about}"),
        (column, _) if UNAUTHENTICATED.contains(&column) => {
            assert_eq!(reply.status, 401, "{kind} {about}");
            assert!(reply.header("www-authenticate").starts_with("Bearer realm="), "{kind} {about}");
        }
        // SCIM errors have no `missing` member; the text names the permission.
        (UNPRIVILEGED, Gate::Key(key)) if is_scim => {
            assert_eq!(reply.status, 403, "{kind} {about}");
            assert!(reply.body["detail"].as_str().unwrap().contains(key.as_str()), "{kind} {about}");
        }
        (UNPRIVILEGED, Gate::Key(key)) => {
            assert_eq!((reply.status, reply.code()), (403, "forbidden"), "{kind} {about}");
            assert_eq!(reply.body["missing"], json!([key.as_str()]), "{kind} {about}");
        }
        (UNPRIVILEGED, Gate::TypeKey(_)) => assert!([403, 404].contains(&reply.status), "{kind} {about}"),
        // An administrator has every permission.
        (ADMIN, _) => assert!((200..300).contains(&reply.status), "{kind} {about}"),
        _ => assert_ne!(reply.status, 401, "{kind} {about}"),
    }
}

/// Returns the statuses that all kinds of callers get on one route.
async fn response_statuses(fixture: &mut RouteFixture, row: &RouteRule) -> Vec<u16> {
    let mut statuses = Vec::new();
    for column in 0..COLUMNS.len() {
        let prepared = fixture.prepare(row, column).await;
        let head = fixture.api.head();
        let reply = fixture.call(row, &prepared, column).send().await;
        let is_permitted = row.gate == Gate::Public || !UNAUTHENTICATED.contains(&column);
        if reply.status >= 400 || row.method == "GET" || !is_permitted {
            fixture.api.unchanged_since(head);
        }
        assert_rules(row, column, &reply);
        statuses.push(reply.status);
    }
    statuses
}

/// Returns a rule as the committed text has it.
fn rule_text(row: &RouteRule) -> String {
    let gate = match row.gate {
        Gate::Public => "public".to_owned(),
        Gate::SignedIn => "self".to_owned(),
        Gate::Key(key) => key.to_string(),
        Gate::TypeKey(which) => format!("type's {which:?} key").to_lowercase(),
    };
    let flags = [
        (row.writes, " writes"),
        (row.if_match, " if-match"),
        (row.is_decision, " decision"),
        (row.is_slow, " slow"),
        (row.is_upload, " upload"),
    ];
    let flags: String = flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, text)| text).collect();
    let marks: String = row.marks.iter().map(|mark| format!(" +{mark:?}")).collect();
    format!("{gate}{flags}{marks} {}", parameter_names(row).join(",")).trim_end().to_owned()
}

/// `BLESS=1` rewrites the committed copy; the rules above still apply.
#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn rules_and_the_statuses_of_each_caller_match_committed_text() {
    let mut fixture = RouteFixture::new().await;
    let mut table = format!("{:56}{}\n", "", COLUMNS.join(", "));
    for row in access_table() {
        let statuses: Vec<String> =
            response_statuses(&mut fixture, row).await.iter().map(u16::to_string).collect();
        writeln!(table, "{:6} {:48} {}  {}", row.method, row.path, statuses.join(" "), rule_text(row))
            .unwrap();
    }
    crate::openapi::assert_matches_committed("tests/routes/access_answers.txt", &table);
}

/// `HEAD` passes the same gate as `GET` and returns no body.
#[tokio::test]
async fn head_request_returns_status_of_get_without_body() {
    let mut fixture = RouteFixture::new().await;
    for row in access_table().iter().filter(|row| row.method == "GET") {
        let head = RouteRule { method: "HEAD", ..*row };
        for (column, kind) in COLUMNS.iter().enumerate() {
            let prepared = fixture.prepare(row, column).await;
            let get_reply = fixture.call(row, &prepared, column).send().await;
            let head_reply = fixture.call(&head, &prepared, column).send().await;
            assert_eq!(get_reply.status, head_reply.status, "{kind} {row:?}");
            assert_eq!(head_reply.text, "", "{kind} {row:?}");
        }
    }
}
