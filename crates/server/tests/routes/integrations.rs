//! An application as an integration: what it does with its token, as itself and for its users.

use crate::{
    route_fixture::{ADMIN, PreparedRequest, RouteFixture},
    support::{Api, Reply, access_table},
};
use charter_http::RouteRule;
use serde_json::{Value, json};

pub(crate) const READ: &str = "docs.doc.read";

fn empty(name: &str) -> Value {
    json!({"name": name, "folder": name, "catalog": {}})
}

/// Creates an integration without permissions, and returns its token.
pub(crate) async fn create_empty(api: &Api, name: &str) -> String {
    create_empty_in_session(api, &api.admin, name).await
}

async fn create_empty_in_session(api: &Api, session: &str, name: &str) -> String {
    let created = api.by(session, "POST", "/integrations", empty(name)).await.ok(201);
    created.body["secret"].as_str().unwrap().to_owned()
}

/// The administrator of the fixture has a token, which can't issue another one.
pub(crate) async fn create_in_fixture(fixture: &RouteFixture, name: &str) -> String {
    create_empty_in_session(&fixture.api, &fixture.new_session("ada").await.0, name).await
}

/// Prepares a request to one of the routes that manage integrations.
pub(crate) async fn prepare(
    fixture: &RouteFixture,
    row: &RouteRule,
    username: &str,
    mut prepared: PreparedRequest,
) -> PreparedRequest {
    let name = format!("i{}", prepared.n);
    if row.path.contains("{name}") {
        create_in_fixture(fixture, &name).await;
        prepared.set("{name}", &name);
    }
    prepared.body = match (row.method, row.path.ends_with("/remove")) {
        ("GET", _) => None,
        ("PATCH", _) => Some(json!({"quota": {"users": 7}})),
        (_, true) => Some(json!({"name": name, "policy_version": fixture.api.head()})),
        (_, false) => {
            // A token can't issue another one.
            prepared.secret = Some(fixture.new_session(username).await.0);
            Some(empty(&name))
        }
    };
    prepared
}

/// The integration `docs`, with the users `alice` and `bob`, the role `editor`, and Alice's `doc:plan` in its folder
/// `eu`. It also acts for the group `staff`, with `ada`.
pub(crate) struct Docs {
    pub(crate) api: Api,
    pub(crate) token: String,
}

impl Docs {
    pub(crate) async fn new() -> Self {
        let api = Api::populated_with(crate::safe_defaults::default_config()).await;
        api.admin("POST", "/groups", json!({"slug": "staff"})).await.ok(201);
        api.admin("PUT", "/groups/staff/members/ada", Value::Null).await.ok(204);
        let keys = ["read", "create", "manage"]
            .map(|it| json!({"key": format!("docs.doc.{it}"), "object_types": ["doc"]}));
        let doc =
            json!({"name": "doc", "read": READ, "create": "docs.doc.create", "manage": "docs.doc.manage"});
        let catalog = json!({"permissions": keys, "object_types": [doc]});
        let new = json!({"name": "docs", "folder": "docs", "catalog": catalog, "acts_for": ["staff"]});
        let created = api.admin("POST", "/integrations", new).await.ok(201);
        let docs = Self { token: created.body["secret"].as_str().unwrap().to_owned(), api };
        for name in ["alice", "bob"] {
            docs.send("POST", "/users", json!({"username": name})).await.ok(201);
        }
        let editor = json!({"slug": "editor", "scope": "object", "permissions": [READ, "core.grant.manage", "core.grant.read"]});
        docs.send("POST", "/roles", editor).await.ok(201);
        let folder =
            json!({"type": "folder", "name": "Europe", "external_id": "eu", "parent": "folder:docs"});
        docs.send("POST", "/objects", folder).await.ok(201);
        let creates =
            json!({"subject": "user:alice", "permissions": ["docs.doc.create"], "scope": "folder:eu"});
        docs.send("POST", "/grants", creates).await.ok(201);
        let plan = json!({"type": "doc", "name": "Plan", "external_id": "plan", "parent": "folder:eu"});
        docs.send_for("alice", "POST", "/objects", plan).await.ok(201);
        docs
    }

    pub(crate) async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.api.by(&self.token, method, path, body).await
    }

    pub(crate) async fn send_for(&self, user: &str, method: &str, path: &str, body: Value) -> Reply {
        let call = self.api.call(method, path).by(&self.token).header("charter-acting-for", user);
        if body.is_null() { call.send().await } else { call.json(&body).send().await }
    }

    /// Sends changes, and returns their outcomes.
    pub(crate) async fn apply(&self, changes: Value) -> Vec<String> {
        self.try_apply(changes).await.ok(200).texts("results", "outcome")
    }

    pub(crate) async fn try_apply(&self, changes: Value) -> Reply {
        self.send("POST", "/changes", json!({"changes": changes})).await
    }

    /// Lets the administrator name the only group that the integration acts for.
    pub(crate) async fn act_for_members_of(&self, group: &str) {
        let change = self.api.call("PATCH", "/integrations/docs").by(&self.api.admin).header("if-match", "*");
        change.json(&json!({"acts_for": [group]})).send().await.ok(200);
    }

    pub(crate) async fn reads_plan(&self, user: &str) -> bool {
        let check = json!({"user": user, "permission": READ, "object": "doc:plan"});
        self.send("POST", "/check", check).await.ok(200).body["allowed"].as_bool().unwrap()
    }
}

/// Returns a grant that lets a user read `doc:plan`.
pub(crate) fn share_with(user: &str) -> Value {
    json!({"subject": format!("user:{user}"), "permissions": [READ], "scope": "doc:plan"})
}

fn make_editor(user: &str) -> Value {
    json!({"subject": format!("user:{user}"), "role": "editor", "scope": "doc:plan"})
}

#[tokio::test]
async fn user_shares_under_the_guards_and_the_history_names_both() {
    let docs = Docs::new().await;
    docs.send_for("bob", "POST", "/grants", make_editor("bob")).await.refused(403, "forbidden");
    let mut for_an_hour = make_editor("bob");
    for_an_hour["expires_at"] = json!(docs.api.control.now().plus_seconds(3_600));
    docs.send_for("alice", "POST", "/grants", for_an_hour).await.ok(201);
    assert!(docs.reads_plan("bob").await);

    docs.send_for("bob", "POST", "/grants", make_editor("bob")).await.refused(403, "outlives_holder");

    let entries = docs.api.admin("GET", "/audit?limit=2", Value::Null).await.ok(200);
    assert_eq!(entries.texts("items", "type"), ["grant.issued", "integration.acted"]);
    for entry in entries.body["items"].as_array().unwrap() {
        assert_eq!(
            (&entry["actor"]["user"]["username"], &entry["actor"]["through"]),
            (&json!("docs:alice"), &json!("docs"))
        );
    }
    docs.send("POST", "/grants", make_editor("alice")).await.ok(201);
    let own = docs.api.admin("GET", "/audit?limit=1", Value::Null).await.ok(200);
    assert_eq!(own.body["items"][0]["actor"]["through"], Value::Null);
}

#[tokio::test]
async fn history_of_an_integration_has_what_it_sent_for_users() {
    let docs = Docs::new().await;
    docs.send_for("alice", "POST", "/grants", make_editor("bob")).await.ok(201);
    docs.send("POST", "/grants", make_editor("alice")).await.ok(201);
    docs.api.admin("POST", "/groups", json!({"slug": "later", "name": r#""through":"docs""#})).await.ok(201);

    let entries = docs.api.admin("GET", "/audit?actor=docs&limit=3", Value::Null).await.ok(200);
    assert_eq!(entries.texts("items", "type"), ["grant.issued", "grant.issued", "integration.acted"]);
    assert_eq!(entries.body["items"][0]["actor"]["through"], Value::Null);
    assert_eq!(entries.body["items"][1]["actor"]["through"], "docs");
}

#[tokio::test]
async fn service_sees_behind_inheritance_that_is_off_and_only_its_folder() {
    let docs = Docs::new().await;
    docs.send_for("alice", "POST", "/objects/doc/plan/inheritance", json!({"inherits": false})).await.ok(200);
    assert!(docs.reads_plan("alice").await);
    let question = json!({"user": "alice", "permission": READ, "type": "doc"});
    let listed = docs.send("POST", "/allowed-objects", question).await.ok(200);
    assert_eq!(listed.texts("objects", "external_id"), ["plan"]);
    let all = docs.send("GET", "/objects", Value::Null).await.ok(200);
    assert_eq!(all.texts("items", "external_id"), ["docs", "eu", "plan"]);
    docs.send("GET", "/objects/server/s1", Value::Null).await.refused(404, "not_found");
    let platform_wide = json!({"user": "ada", "permission": "core.user.read"});
    docs.send("POST", "/check", platform_wide).await.refused(403, "integration_boundary");
}

/// A check learns once that the application reads all decisions in its folder. A search evaluates that on the object.
#[tokio::test]
async fn application_may_check_exactly_where_it_may_search_for_users() {
    let docs = Docs::new().await;
    docs.send_for("alice", "POST", "/objects/doc/plan/inheritance", json!({"inherits": false})).await.ok(200);
    let limited_to = async |key| {
        let issued = docs.api.issue_token(docs.api.id_of("ada"), docs.api.id_of("docs"), Some(&[key])).await;
        issued.secret.expose().to_owned()
    };
    let asking = limited_to("core.decision.read").await;
    let reading = limited_to(READ).await;

    for (token, may_ask) in [(&docs.token, true), (&asking, true), (&reading, false)] {
        for (object, is_inside) in [("folder:docs", true), ("doc:plan", true), ("server:s1", false)] {
            let search = json!({"permission": READ, "object": object});
            let check = json!({"user": "alice", "permission": READ, "object": object});
            let searched = docs.api.by(token, "POST", "/who-can", search).await;
            let checked = docs.api.by(token, "POST", "/check", check).await;
            let is_answered = may_ask && is_inside;
            assert_eq!(
                (checked.status == 200, searched.status == 200),
                (is_answered, is_answered),
                "{object}"
            );
        }
    }
}

#[tokio::test]
async fn administrator_shows_nothing_of_their_own_through_an_integration() {
    let docs = Docs::new().await;
    for path in ["/objects", "/grants"] {
        let listed = docs.send_for("ada", "GET", path, Value::Null).await;
        assert!(listed.status == 403 || listed.ids("items").is_empty(), "{path}: {}", listed.text);
    }
    let own = json!({"permission": "core.grant.read", "type": "server"});
    let listed = docs.send_for("ada", "POST", "/allowed-objects", own).await.ok(200);
    assert_eq!((&listed.body["all"], &listed.body["objects"]), (&json!(false), &json!([])));
    docs.send_for("ada", "POST", "/grants", make_editor("bob")).await.refused(404, "not_found");

    docs.api.grant("group:staff", &[READ], "global").await;
    let question = json!({"permission": READ, "object": "doc:plan"});
    let explained = docs.send_for("ada", "POST", "/explain", question).await.ok(200).body;
    assert!(explained["decision"]["allowed"] == true && explained["grants"] == json!([]), "{explained}");
}

#[tokio::test]
async fn names_of_an_integration_collide_with_no_others() {
    let docs = Docs::new().await;
    let api = &docs.api;
    let outsider = api.user_without_token("carol").await;
    api.user_without_token("alice").await;
    let own_carol = docs
        .send("POST", "/users", json!({"username": "carol", "external_id": "c@example.org"}))
        .await
        .ok(201);
    assert_ne!(own_carol.body["id"], json!(outsider));
    docs.send("PATCH", "/users/c@example.org", json!({"display_name": "Carol"})).await.ok(200);
    assert_eq!(docs.send("GET", "/users/carol", Value::Null).await.ok(200).body["id"], own_carol.body["id"]);
    assert_eq!(api.admin("GET", "/users/docs:carol", Value::Null).await.ok(200).body["integration"], "docs");
    docs.send("GET", &format!("/users/{outsider}"), Value::Null).await.refused(404, "not_found");
    docs.send("POST", "/users", json!({"username": "dave", "email": "d@example.org"})).await.ok(422);
    assert_eq!(api.admin("GET", "/objects/folder/docs:eu", Value::Null).await.ok(200).body["name"], "Europe");
    let directory = api.admin("GET", "/scim/v2/Users", Value::Null).await.ok(200);
    assert_eq!(directory.body["totalResults"], 3, "{}", directory.text);
}

#[tokio::test]
async fn header_is_refused_unless_an_integration_may_act_for_the_user() {
    let docs = Docs::new().await;
    let api = &docs.api;
    api.user_without_token("carol").await;
    let head = api.head();
    for user in ["carol", "ghost", "docs"] {
        docs.send_for(user, "POST", "/grants", make_editor("bob")).await.refused(403, "integration_boundary");
    }
    docs.send_for("", "GET", "/objects", Value::Null).await.refused(400, "invalid_header");
    docs.send_for("alice", "POST", "/users", json!({"username": "eve"}))
        .await
        .refused(403, "integration_boundary");
    let by_administrator = api.call("GET", "/objects").by(&api.admin).header("charter-acting-for", "carol");
    by_administrator.send().await.refused(403, "integration_boundary");
    api.unchanged_since(head);
}

#[tokio::test]
async fn key_of_one_user_does_not_answer_for_another() {
    let docs = Docs::new().await;
    let send = |user| {
        let call = docs.api.call("POST", "/grants").by(&docs.token).header("charter-acting-for", user);
        call.header("idempotency-key", "share").json(&make_editor("bob")).send()
    };
    send("alice").await.ok(201);
    send("bob").await.refused(409, "already_granted");
}

/// The requests of the fixture concern what lies outside every integration.
#[tokio::test]
async fn no_route_lets_an_integration_change_what_is_not_its_own() {
    let mut fixture = RouteFixture::new().await;
    let token = create_in_fixture(&fixture, "outside").await;
    let is_quick = |row: &&RouteRule| {
        ["/projections/", "/operations/", "/apps/"].iter().all(|part| !row.path.contains(part))
    };
    for row in access_table()
        .iter()
        .filter(|row| row.writes && row.gate != charter_http::Gate::Public)
        .filter(is_quick)
    {
        let prepared = fixture.prepare(row, ADMIN).await;
        let is_own = matches!(
            (row.method, row.path),
            (
                "POST",
                "/api/v1/comparisons"
                    | "/api/v1/sync/confirmations"
                    | "/api/v1/groups"
                    | "/api/v1/user/me/tokens/renew"
            )
        );
        if is_own {
            continue;
        }
        let head = fixture.api.head();
        let reply = fixture.anonymous_call(row, &prepared).by(&token).send().await;
        assert!([403, 404, 422].contains(&reply.status), "{row:?}: {} {}", reply.status, reply.text);
        fixture.api.unchanged_since(head);
    }
}

#[tokio::test]
async fn removal_takes_the_name_and_the_version_of_its_preview() {
    let docs = Docs::new().await;
    let api = &docs.api;
    let remove = |name: &str, version: &Value| {
        api.admin("POST", "/integrations/docs/remove", json!({"name": name, "policy_version": version}))
    };
    let early = api.admin("GET", "/integrations/docs", Value::Null).await.ok(200).body;
    assert_eq!(early["usage"], json!({"users": 2, "groups": 0, "roles": 1, "objects": 2, "grants": 2}));
    docs.send("POST", "/groups", json!({"slug": "team"})).await.ok(201);
    remove("docs", &early["policy_version"]).await.refused(412, "stale");
    let version = json!(api.head());
    remove("other", &version).await.refused(422, "invalid_value");

    assert_eq!(remove("docs", &version).await.ok(200).body["removed"], false);
    docs.send("GET", "/objects", Value::Null).await.refused(401, "invalid_token");
    while remove("docs", &version).await.ok(200).body["removed"] == false {}

    api.admin("GET", "/integrations/docs", Value::Null).await.refused(404, "not_found");
    api.admin("GET", "/objects/folder/docs", Value::Null).await.refused(404, "not_found");
}

#[tokio::test]
async fn integration_renews_its_token_and_issues_no_other() {
    let docs = Docs::new().await;
    docs.send("POST", "/user/me/tokens", json!({"name": "more"})).await.refused(403, "integration_boundary");
    let renewed = docs.send("POST", "/user/me/tokens/renew", Value::Null).await.ok(200);
    docs.send("GET", "/objects", Value::Null).await.refused(401, "invalid_token");
    docs.api.by(renewed.body["secret"].as_str().unwrap(), "GET", "/objects", Value::Null).await.ok(200);
}

#[tokio::test]
async fn others_name_a_user_with_their_integration_also_in_the_past() {
    let docs = Docs::new().await;
    let api = &docs.api;
    let owner = |reply: Reply| reply.ok(200).body["owner"]["username"].clone();
    assert_eq!(owner(docs.send("GET", "/objects/doc/plan", Value::Null).await), "alice");
    assert_eq!(owner(api.admin("GET", "/objects/doc/plan", Value::Null).await), "docs:alice");
    let check = json!({"user": "docs:alice", "permission": READ, "object": "doc:plan"});
    let past = api.admin("POST", &format!("/check?as_of={}", api.head()), check).await.ok(200);
    assert_eq!(past.body["allowed"], true);
}

#[tokio::test]
async fn directory_sees_no_group_of_an_integration_and_that_sees_no_other_types() {
    let docs = Docs::new().await;
    let team = docs.send("POST", "/groups", json!({"slug": "team"})).await.ok(201);
    let listed = docs.api.admin("GET", "/scim/v2/Groups", Value::Null).await.ok(200);
    assert_eq!(listed.texts("Resources", "displayName"), ["staff"]);
    let path = format!("/scim/v2/Groups/{}", team.body["id"].as_str().unwrap());
    docs.api.admin("DELETE", &path, Value::Null).await.ok(404);

    let mut types = docs.send("GET", "/user/me", Value::Null).await.ok(200).texts("object_types", "name");
    types.sort();
    assert_eq!(types, ["doc", "folder"]);
}
