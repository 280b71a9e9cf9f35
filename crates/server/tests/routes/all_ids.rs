//! Ids in requests. On every route, a caller without access gets the same response for existing and missing resources.
//! Where a request names two resources, the caller needs access to both.

use crate::{
    route_fixture::{ADMIN, MISSING_ID, PreparedRequest, RouteFixture, UNPRIVILEGED},
    support::{Api, Reply, access_table, catalog, parameter_names},
};
use charter_http::{Gate, RouteRule};
use charter_test_installation::eventually;
use serde_json::{Value, json};

/// Asserts that two responses have the same status, body and headers, except the headers that identify a request.
fn assert_same_response(existing: &Reply, missing: &Reply, about: &str) {
    assert_eq!(
        (existing.status, existing.text_without_name()),
        (missing.status, missing.text_without_name()),
        "{about}"
    );
    let headers = |reply: &Reply| {
        let skipped = ["x-request-id", "date", "content-length"];
        let all = reply.headers.iter().filter(|(name, _)| !skipped.contains(&name.as_str()));
        let mut all: Vec<_> =
            all.map(|(name, value)| (name.to_string(), value.to_str().unwrap().to_owned())).collect();
        all.sort();
        all
    };
    assert_eq!(headers(existing), headers(missing), "{about}");
}

/// Ids of existing resources, by kind.
struct ExistingIds {
    grant: String,
    ceiling: String,
    eligibility: String,
    escalation: String,
    access_request: String,
    access_review: String,
    token: String,
    session: String,
    operation: String,
    job: String,
    user: String,
    group: String,
}

impl ExistingIds {
    async fn create(api: &Api) -> Self {
        let job = crate::agents::queue_job(api, "eu-1", "server:s1").await;
        api.user("dana").await;
        let group = api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
        api.admin("PUT", "/groups/ops/members/dana", Value::Null).await.ok(204);
        let grant = api.grant("user:dana", &["minecraft.server.restart"], "server:s2").await;
        let issued = api.admin("POST", "/user/me/tokens", json!({"name": "ada's"})).await.ok(201);
        let sessions = api.admin("GET", "/user/me/sessions", Value::Null).await.ok(200);
        let projections = api.admin("GET", "/projections", Value::Null).await.ok(200);
        let name = projections.texts("items", "name").into_iter().next().unwrap_or_default();
        let rebuild =
            api.admin("POST", &format!("/projections/{name}/rebuild"), json!({"switch": true})).await;
        // The rebuild appends an event at its end, which a test must not take for the effect of its own request.
        let operation = format!("/operations/{}", rebuild.body["id"].as_str().unwrap());
        let read = || api.admin("GET", &operation, Value::Null);
        eventually("the rebuild has ended", read, |reply| reply.body["state"] != "running").await;
        let eligibility = crate::escalations::make_eligible(api, "fixer", ["ada", "dana"], json!({})).await;
        let escalation = api
            .admin("POST", "/escalations", json!({"role": "fixer", "seconds": 60, "reason": "a test"}))
            .await;
        let wanted = json!({"object": "server:s1", "permissions": ["minecraft.server.restart"]});
        let access_request = api.admin("POST", "/access-requests", wanted).await.ok(201);
        Self {
            grant,
            access_request: access_request.body["id"].as_str().unwrap().to_owned(),
            access_review: crate::access_reviews::start(api, "global").await,
            ceiling: crate::ceilings::create_unused(api, 0).await,
            eligibility: eligibility["id"].as_str().unwrap().to_owned(),
            escalation: escalation.ok(201).body["id"].as_str().unwrap().to_owned(),
            token: issued.body["token"]["id"].as_str().unwrap().to_owned(),
            session: sessions.ids("items").remove(0),
            operation: rebuild.body["id"].as_str().unwrap_or(MISSING_ID).to_owned(),
            job: job.to_string(),
            user: api.id_of("dana").to_string(),
            group: group.body["id"].as_str().unwrap().to_owned(),
        }
    }

    /// Returns the row's path with the ids of existing resources.
    fn path(&self, row: &RouteRule) -> String {
        let (id, user) = match row.path {
            path if path.contains("/me/tokens/") => (self.token.as_str(), ""),
            path if path.contains("/me/sessions/") => (self.session.as_str(), ""),
            path if path.contains("/users/") || path.contains("/invitations/") => ("dana", ""),
            path if path.contains("/scim/v2/Users/") => (self.user.as_str(), ""),
            path if path.contains("/scim/v2/Groups/") => (self.group.as_str(), ""),
            path if path.contains("/roles/") => ("viewer", ""),
            path if path.contains("/groups/") => ("ops", "dana"),
            path if path.contains("/objects/") => ("s1", ""),
            path if path.contains("/access-requests/") => (self.access_request.as_str(), ""),
            path if path.contains("/access-reviews/") => (self.access_review.as_str(), ""),
            path if path.contains("/grants/") => (self.grant.as_str(), ""),
            path if path.contains("/operations/") => (self.operation.as_str(), ""),
            path if path.contains("/jobs/") => (self.job.as_str(), ""),
            path if path.contains("/agents/") => ("eu-1", ""),
            path if path.contains("/ceilings/") => (self.ceiling.as_str(), ""),
            path if path.contains("/eligibilities/") => (self.eligibility.as_str(), ""),
            path if path.contains("/escalations/") || path.contains("/requests/") => {
                (self.escalation.as_str(), "")
            }
            _ => ("", ""),
        };
        row.path
            .replace("{id}", id)
            .replace("{user}", user)
            .replace("{type}", "server")
            .replace("{namespace}", "minecraft")
            .replace("{name}", "directory")
            .replace("{*tile}", "0/000.p/1")
    }
}

/// Returns a value for a path parameter that names no resource.
fn missing_value(segment: &str) -> &'static str {
    match segment {
        "{type}" => "boat",
        "{namespace}" => "boats",
        "{name}" => "none",
        "{*tile}" => "0/999",
        "{user}" => "ghost",
        _ => MISSING_ID,
    }
}

fn may_create_object(row: &RouteRule) -> bool {
    row.method == "PUT" && row.path == "/api/v1/objects/{type}/{id}"
}

/// These succeed for a hidden object and for a missing one. `access_requests` compares their responses.
fn asks_for_access(row: &RouteRule) -> bool {
    row.path.ends_with("/request-options") || row.path == "/api/v1/access-requests"
}

fn names_resource(row: &RouteRule) -> bool {
    // The files of the dashboard, and resources that the SCIM standard defines, exist for every caller.
    let public = ["/assets/", "/scim/v2/Schemas/", "/scim/v2/ResourceTypes/"];
    row.path.contains('{') && !public.iter().any(|path| row.path.starts_with(path))
}

/// Returns the secrets of two callers who may read nothing that the fixture creates: one has no permissions, the other
/// has every permission on another object, so that all gates pass.
async fn unprivileged_callers(fixture: &RouteFixture) -> [String; 2] {
    let api = &fixture.api;
    let odd = fixture.api.user("odd").await;
    let role = json!({"slug": "odd", "scope": "object", "permissions": ["core.*", "minecraft.*"]});
    api.admin("POST", "/roles", role).await.ok(201);
    let grant = json!({"subject": "user:odd", "role": "odd", "scope": "server:s2"});
    api.admin("POST", "/grants", grant).await.ok(201);
    [fixture.secrets[UNPRIVILEGED].clone().unwrap(), odd]
}

#[tokio::test]
async fn existing_and_missing_id_in_path_get_the_same_response() {
    let mut fixture = RouteFixture::new().await;
    let callers = unprivileged_callers(&fixture).await;
    for row in access_table().iter().filter(|row| names_resource(row) && !asks_for_access(row)) {
        // Personal resources such as sessions belong to the administrator.
        let prepared = fixture.prepare(row, ADMIN).await;
        let head = fixture.api.head();
        let names = prepared.names(row);
        assert!(!names.is_empty(), "{row:?}");
        for secret in [Some(&callers[0]), Some(&callers[1]), None] {
            let send = |prepared: &PreparedRequest| {
                let call = fixture.anonymous_call(row, prepared);
                match secret {
                    Some(secret) => call.by(secret).send(),
                    None => call.send(),
                }
            };
            let found = send(&prepared).await;
            assert!([401, 403, 404].contains(&found.status), "{row:?}: {} {}", found.status, found.text);
            // All callers may know the types, and a request that may create an object is told of a mistyped one.
            for name in names.iter().filter(|name| !(may_create_object(row) && **name == "{type}")) {
                let missing = send(&prepared.with_segment(name, missing_value(name))).await;
                assert_same_response(&found, &missing, &format!("{row:?} {name} {secret:?}"));
            }
        }
        fixture.api.unchanged_since(head);
    }
}

/// Query parameters that name a resource, with an existing and a missing one.
const NAMING_PARAMETERS: [(&str, &str, &str); 14] = [
    ("caller", "olga", "ghost"),
    ("approvers", "night-shift", "ghost"),
    ("subject", "user:olga", "user:ghost"),
    ("scope", "server:s1", "server:ghost"),
    ("role", "administrator", "ghost"),
    ("parent", "folder:eu", "folder:ghost"),
    ("home", "folder:eu", "folder:ghost"),
    ("folder", "eu", "ghost"),
    ("owner", "olga", "ghost"),
    ("user", "olga", "ghost"),
    ("object", "server:s1", "server:ghost"),
    ("actor", "olga", "ghost"),
    ("group", "night-shift", "ghost"),
    ("integration", "docs", "ghost"),
];
/// Query parameters that name no resource, or one that every permitted caller knows.
const OTHER_PARAMETERS: &[&str] = &[
    "source",
    "memberships",
    "limit",
    "cursor",
    "q",
    "sort",
    "kind",
    "status",
    "as_of",
    "shape",
    "namespace",
    "object_type",
    "type",
    "from",
    "to",
    "permission",
    "with",
    "eligible",
    "expires_before",
    "every_place",
    "commands",
    "contents",
    "rows",
    "lines",
    "lines_from",
    "names",
    "after",
    "details",
    "administrator",
    "inherited",
    "words",
    "digest",
    "grant",
    "verdict",
    "days",
    "id",
    "offset",
    "filter",
    "sortBy",
    "sortOrder",
    "startIndex",
    "count",
    "attributes",
    "excludedAttributes",
    "follow",
    "start",
    "wait",
    "view",
    "outcome",
    "format",
    "return_to",
    "fresh",
    "recent",
    "revision",
    "dry_run",
    "prune",
    // The routes of gateways are compared with it, and nothing is looked up.
    "request",
    // An identity provider sends these.
    "code",
    "state",
    "iss",
    "error",
    "*",
];

#[tokio::test]
async fn existing_and_missing_id_in_query_get_the_same_response() {
    let mut fixture = RouteFixture::new().await;
    fixture.api.admin("POST", "/groups", json!({"slug": "night-shift"})).await.ok(201);
    crate::integrations::create_in_fixture(&fixture, "docs").await;
    let callers = unprivileged_callers(&fixture).await;
    let mut tried = 0;
    for row in access_table() {
        let prepared = fixture.prepare(row, ADMIN).await;
        for parameter in &parameter_names(row) {
            let named = NAMING_PARAMETERS.iter().find(|(name, ..)| name == parameter);
            assert!(
                named.is_some() != OTHER_PARAMETERS.contains(parameter),
                "{row:?}: what does {parameter} name?"
            );
            let Some((_, existing, missing)) = named else { continue };
            // The second caller may share an object, and so may find out which users, groups and roles exist.
            let is_known_to_sharers = ["/api/v1/objects", "/api/v1/grants", "/api/v1/eligibilities"]
                .contains(&row.path)
                && ["owner", "subject", "role", "user"].contains(parameter);
            for secret in callers.iter().take(if is_known_to_sharers { 1 } else { 2 }) {
                let send = |value: &str| {
                    let path = prepared.path(row);
                    let path = path.split('?').next().unwrap().to_owned();
                    fixture.api.call(row.method, &format!("{path}?{parameter}={value}")).by(secret).send()
                };
                assert_same_response(
                    &send(existing).await,
                    &send(missing).await,
                    &format!("{row:?} {parameter} {secret}"),
                );
                tried += 1;
            }
        }
    }
    assert!(tried >= 20, "{tried} pairs");
}

/// Returns copies of a body, each with a missing resource in place of an existing one.
fn with_missing_names(body: &str, n: usize) -> Vec<String> {
    let object = format!("t{n}");
    let pairs = [
        (format!("\"server:{object}\""), "\"server:ghost\""),
        (format!("\"{object}\""), "\"ghost\""),
        ("\"user:nobody\"".to_owned(), "\"user:ghost\""),
        ("\"nobody\"".to_owned(), "\"ghost\""),
        ("\"ada\"".to_owned(), "\"ghost\""),
        (format!("\"u{n}\""), "\"ghost\""),
    ];
    let changed = pairs.iter().map(|(existing, missing)| body.replace(existing, missing));
    changed.filter(|changed| changed != body).collect()
}

#[tokio::test]
async fn existing_and_missing_id_in_body_get_the_same_response() {
    let mut fixture = RouteFixture::new().await;
    let callers = unprivileged_callers(&fixture).await;
    let mut tried = 0;
    // Public routes are left out: a sign-in shows whether it succeeds, and each client has a separate limit on
    // attempts.
    for row in access_table().iter().filter(|row| row.gate != Gate::Public && !asks_for_access(row)) {
        let prepared = fixture.prepare(row, ADMIN).await;
        let Some(body) = prepared.body().map(Value::to_string) else { continue };
        for other in with_missing_names(&body, prepared.n) {
            for secret in &callers {
                let head = fixture.api.head();
                let send = |body: &str| {
                    let call =
                        fixture.api.call(row.method, &prepared.path(row)).by(secret).header("if-match", "*");
                    call.raw("application/json", body.as_bytes()).send()
                };
                assert_same_response(
                    &send(&body).await,
                    &send(&other).await,
                    &format!("{row:?} {other} {secret}"),
                );
                fixture.api.unchanged_since(head);
                tried += 1;
            }
        }
    }
    assert!(tried >= 20, "{tried} pairs");
}

/// `olga` owns the folder `mine` with the server `m1` in it, and the server `m2`; `ada` owns all other objects.
async fn two_owners() -> (Api, String) {
    let api = Api::populated().await;
    let olga = api.user("olga").await;
    api.user("dave").await;
    let folder = json!({"type": "folder", "name": "Mine", "external_id": "mine"});
    api.admin("POST", "/objects", folder).await.ok(201);
    for (name, parent) in [("m1", json!("folder:mine")), ("m2", Value::Null)] {
        let server = json!({"type": "server", "name": name, "external_id": name, "parent": parent});
        api.admin("POST", "/objects", server).await.ok(201);
    }
    for object in ["folder/mine", "server/m1", "server/m2"] {
        api.admin("POST", &format!("/objects/{object}/transfer"), json!({"owner": "olga"})).await.ok(200);
    }
    (api, olga)
}

/// Builds a request that names two resources.
type BuildRequest = fn(&str, &str) -> (&'static str, String, Value);

/// A name, a request that names two resources, and a pair of values for each of them: the caller's own resource and
/// that of another user. If both values are equal, the resource belongs to no user in particular.
type TwoIds = (&'static str, BuildRequest, [(&'static str, &'static str); 2]);

fn requests_with_two_ids() -> [TwoIds; 7] {
    let servers = [("server:m2", "server:s2"), ("folder:mine", "folder:eu")];
    [
        (
            "move",
            |object, folder| {
                ("POST", format!("/objects/{}/move", object.replace(':', "/")), json!({"parent": folder}))
            },
            servers,
        ),
        (
            "create in a folder",
            |folder, _| ("POST", "/objects".into(), json!({"type": "server", "name": "x", "parent": folder})),
            [("folder:mine", "folder:eu"), ("", "")],
        ),
        (
            "batch",
            |one, other| {
                let check = |object| json!({"permission": "minecraft.server.read", "object": object});
                ("POST", "/check/batch".into(), json!({"checks": [check(one), check(other)]}))
            },
            [("server:m1", "server:s1"), ("server:m2", "server:s2")],
        ),
        (
            "type and id",
            |object_type, id| ("GET", format!("/objects/{object_type}/{id}"), Value::Null),
            [("server", "folder"), ("m1", "s1")],
        ),
        (
            "grant of a role on a scope",
            |scope, role| {
                ("POST", "/grants".into(), json!({"subject": "user:dave", "role": role, "scope": scope}))
            },
            [("server:m1", "server:s1"), ("viewer", "ghost")],
        ),
        (
            "grants of a user on a scope",
            |scope, subject| ("GET", format!("/grants?scope={scope}&subject={subject}"), Value::Null),
            [("server:m1", "server:s1"), ("user:olga", "user:olga")],
        ),
        (
            "check of another user",
            |object, user| {
                (
                    "POST",
                    "/check".into(),
                    json!({"user": user, "permission": "minecraft.server.read", "object": object}),
                )
            },
            [("server:m1", "server:s1"), ("dave", "dave")],
        ),
    ]
}

#[tokio::test]
async fn request_that_names_two_resources_needs_access_to_both() {
    let (api, olga) = two_owners().await;
    for (name, build_request, [(mine, theirs), (own, others)]) in requests_with_two_ids() {
        for (first, second, both_own) in
            [(theirs, own, false), (mine, others, own == others), (theirs, others, false), (mine, own, true)]
        {
            let (method, path, body) = build_request(first, second);
            let head = api.head();
            let reply = api.by(&olga, method, &path, body).await;
            let passed = (200..300).contains(&reply.status);
            assert_eq!(passed, both_own, "{name} ({first}, {second}): {} {}", reply.status, reply.text);
            if !both_own {
                assert!(
                    [403, 404, 422].contains(&reply.status),
                    "{name} ({first}, {second}): {}",
                    reply.text
                );
                api.unchanged_since(head);
            }
        }
    }
    // A transfer names an object and a user: owners may give their own objects to any active user.
    for (object, owner, status) in [
        ("server/s2", "olga", 404),
        ("server/m2", "ghost", 404),
        ("server/s2", "ghost", 404),
        ("server/m2", "dave", 200),
    ] {
        let path = format!("/objects/{object}/transfer");
        let reply = api.by(&olga, "POST", &path, json!({"owner": owner})).await;
        assert_eq!(reply.status, status, "{object} to {owner}: {}", reply.text);
    }
}

#[tokio::test]
async fn change_of_group_member_needs_permissions_of_the_group() {
    let (api, olga) = two_owners().await;
    for group in ["own", "other"] {
        api.admin("POST", "/groups", json!({"slug": group})).await.ok(201);
    }
    api.grant("user:olga", &["core.group.manage"], "global").await;
    api.grant("group:own", &["minecraft.server.read"], "server:m1").await;
    api.grant("group:other", &["minecraft.server.read"], "server:s1").await;
    let dave = api.id_of("dave").to_string();
    let ghost = "00000000-0000-7000-8000-000000000000";
    for (group, user, put, delete) in [
        ("own", dave.as_str(), 204, 204),
        ("own", ghost, 404, 204),
        ("other", dave.as_str(), 403, 204),
        ("other", ghost, 403, 204),
    ] {
        let path = format!("/groups/{group}/members/{user}");
        let reply = api.by(&olga, "PUT", &path, Value::Null).await;
        assert_eq!(reply.status, put, "{path}: {}", reply.text);
        let reply = api.by(&olga, "DELETE", &path, Value::Null).await;
        assert_eq!(reply.status, delete, "{path}: {}", reply.text);
    }
    api.admin("PUT", "/groups/other/members/dave", Value::Null).await.ok(204);
    // Only a platform-wide allow guards a removal.
    api.grant("group:other", &["minecraft.server.read"], "global").await;
    let head = api.head();
    let path = format!("/groups/other/members/{dave}");
    api.by(&olga, "DELETE", &path, Value::Null).await.refused(403, "not_held");
    api.unchanged_since(head);
}

#[tokio::test]
async fn credentials_and_grants_of_others_can_not_be_revoked() {
    let (api, olga) = two_owners().await;
    let existing = ExistingIds::create(&api).await;
    let head = api.head();
    for path in [
        format!("/user/me/tokens/{}", existing.token),
        format!("/user/me/sessions/{}", existing.session),
        format!("/grants/{}", existing.grant),
        format!("/operations/{}/cancel", existing.operation),
    ] {
        let method = if path.ends_with("cancel") { "POST" } else { "DELETE" };
        let reply = api.by(&olga, method, &path, Value::Null).await.refused(404, "not_found");
        let kind = path.replace(&existing.token, MISSING_ID).replace(&existing.session, MISSING_ID);
        let kind = kind.replace(&existing.grant, MISSING_ID).replace(&existing.operation, MISSING_ID);
        assert_same_response(&reply, &api.by(&olga, method, &kind, Value::Null).await, &path);
    }
    api.unchanged_since(head);
    api.admin("GET", "/user/me", Value::Null).await.ok(200);
}

/// A path is decoded once and never normalized, so that no spelling of an id names another resource.
#[tokio::test]
async fn unusual_spelling_of_id_is_refused_on_every_route() {
    let api = Api::populated().await;
    let existing = ExistingIds::create(&api).await;
    let boss = api.user("boss").await;
    let all = json!({"subject": "user:boss", "role": "administrator", "scope": "global"});
    api.admin("POST", "/grants", all).await.ok(201);
    let head = api.head();
    for row in access_table().iter().filter(|row| row.path.ends_with('}') || row.path.contains("{id}/")) {
        let path = existing.path(row);
        let last =
            row.path.split('/').position(|part| part == "{id}" || part == "{name}" || part == "{namespace}");
        // There, another spelling is the key of another object: see `changes`.
        let Some(at) = last.filter(|_| !may_create_object(row) && !asks_for_access(row)) else { continue };
        for spelling in [
            "%2e%2e%2fID",
            "..%2FID",
            "ID%2F",
            "%2FID",
            "ID%00",
            "ID;a=b",
            "%252FID",
            "ID%20",
            "%c0%aeID",
            "%ff",
            "ID%252e",
        ] {
            let mut parts: Vec<String> = path.split('/').map(str::to_owned).collect();
            parts[at] = spelling.replace("ID", &parts[at]);
            let path = parts.join("/");
            let call = api.call(row.method, &path).by(&boss).header("if-match", "*");
            let call = match row.method {
                "POST" | "PATCH" => call.json(&json!({})),
                "PUT" if row.path.contains("{namespace}") => call.json(&catalog()),
                "PUT" if row.path.starts_with("/scim/") => call.json(&json!({})),
                "PUT" if row.path.ends_with("/identity") => {
                    call.json(&json!({"issuer": "https://id.example.org", "subject": "s"}))
                }
                _ => call,
            };
            let reply = call.send().await;
            assert!([400, 404, 422].contains(&reply.status), "{} {path}: {}", row.method, reply.text);
        }
    }
    api.unchanged_since(head);
}
