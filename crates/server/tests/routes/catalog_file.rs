//! The one file that describes an application: types, permissions, roles and a revision.

use crate::{
    integrations::{Docs, READ, create_empty},
    support::{Api, Reply},
};
use charter_control::Config;
use serde_json::{Value, json};

const PRINT: &str = "docs.doc.print";

fn file(revision: u32, more_keys: &[&str]) -> Value {
    let keys = [&[READ], more_keys].concat();
    let mut permissions: Vec<Value> =
        keys.iter().map(|key| json!({"key": key, "object_types": ["doc"]})).collect();
    permissions.push(json!({"key": "docs.project.use", "object_types": ["project"]}));
    let object_type = |name: &str, key: &str| json!({"name": name, "container": name == "project", "read": key, "create": key, "manage": key});
    json!({
        "namespace": "docs", "revision": revision, "permissions": permissions,
        // The name `server` is taken by another namespace.
        "object_types": [
            object_type("doc", READ), object_type("server", READ), object_type("project", "docs.project.use"),
        ],
        "roles": [{"slug": "viewer", "permissions": keys}],
    })
}

/// Creates the application `docs` from its first file, on a server that records decisions.
pub(crate) async fn application() -> Docs {
    let api = Api::populated_with(Config::default().with(|config| config.decision_log.days = 90)).await;
    let new = json!({"name": "docs", "folder": "docs", "catalog": file(1, &[])});
    let created = api.admin("POST", "/integrations", new).await.ok(201);
    Docs { token: created.body["secret"].as_str().unwrap().to_owned(), api }
}

/// Returns a valid body for `PUT /catalog/{namespace}` or `POST /catalog`.
pub(crate) fn body(method: &str) -> Value {
    match method {
        "PUT" => crate::support::catalog(),
        _ => json!({"file": "namespace: shop\npermissions: [{key: shop.report.read}]"}),
    }
}

async fn apply(docs: &Docs, file: &(impl ToString + ?Sized)) -> Reply {
    docs.send("POST", "/catalog", json!({"file": file.to_string()})).await
}

async fn exported(docs: &Docs) -> Value {
    docs.send("GET", "/catalog/docs", Value::Null).await.ok(200).body
}

#[tokio::test]
async fn deprecating_a_capped_or_denied_permission_warns() {
    const SHARE: &str = "docs.doc.share";
    const RENAMED: &str = "docs.doc.export";
    let docs = application().await;
    let api = &docs.api;
    apply(&docs, &file(2, &[PRINT, SHARE, "docs.doc.other"])).await.ok(200);
    api.user("bob").await;
    api.admin("POST", "/ceilings", json!({"slug": "no-paper", "scope": "global", "permissions": [PRINT]}))
        .await
        .ok(200);
    let deny =
        json!({"subject": "user:bob", "permissions": [SHARE], "scope": "folder:docs", "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    let without_other = apply(&docs, &file(3, &[PRINT, SHARE])).await.ok(200);
    assert_eq!(without_other.body["warnings"], Value::Null);

    let planned = api.admin("PUT", "/catalog/docs?dry_run=true", file(4, &[RENAMED])).await.ok(200);
    let applied = apply(&docs, &file(4, &[RENAMED])).await.ok(200);

    for reply in [&planned, &applied] {
        let of_ceiling = reply.body["warnings"][0].as_str().unwrap();
        let of_deny = reply.body["warnings"][1].as_str().unwrap();
        assert!(of_ceiling.starts_with("a ceiling caps") && of_ceiling.contains(PRINT), "{of_ceiling}");
        assert!(of_deny.starts_with("a deny names") && of_deny.contains(SHARE), "{of_deny}");
    }
    // Only the administrator may see a platform-wide ceiling.
    assert!(planned.text.contains("no-paper") && !applied.text.contains("no-paper"), "{}", applied.text);
    assert_eq!(apply(&docs, &file(5, &[RENAMED])).await.ok(200).body["warnings"], Value::Null);
}

#[tokio::test]
async fn dry_run_reports_what_the_file_then_changes() {
    let docs = application().await;
    let head = docs.api.head();
    let planned = docs.send("PUT", "/catalog/docs?dry_run=true", file(2, &[PRINT])).await.ok(200);
    docs.api.unchanged_since(head);

    let expected = json!([
        {"kind": "permission", "name": PRINT, "change": "created"},
        {"kind": "role", "name": "viewer", "change": "changed", "added": [PRINT]},
        {"kind": "revision", "name": "2", "change": "changed"},
    ]);
    assert_eq!(planned.body["changes"], expected);
    assert_eq!(apply(&docs, &file(2, &[PRINT])).await.ok(200).body["changes"], expected);
    let reduced = apply(&docs, &file(3, &[])).await.ok(200).body;
    assert_eq!(reduced["changes"][0]["change"], "deprecated");
    assert_eq!(reduced["changes"][1]["removed"], json!([PRINT]));
}

#[tokio::test]
async fn file_that_the_server_gives_back_changes_nothing() {
    let docs = application().await;
    apply(&docs, &file(2, &[])).await.ok(200);
    let mut third = file(3, &[]);
    third["roles"] = json!([{"slug": "docs.docs.odd", "name": "Odd", "permissions": ["docs.*"]}]);
    let applied = docs.api.admin("PUT", "/catalog/docs", third).await.ok(200);
    assert!(applied.body["warnings"][0].as_str().unwrap().ends_with("viewer"));

    let given = docs.api.admin("GET", "/catalog/docs", Value::Null).await.ok(200);
    assert_eq!(given.body, exported(&docs).await);
    assert_eq!(given.texts("object_types", "name"), ["doc", "project", "server"]);
    assert_eq!(given.texts("roles", "slug"), ["docs.docs.odd", "viewer"]);
    let head = docs.api.head();
    assert_eq!(apply(&docs, &given.body).await.ok(200).body["changes"], json!([]));
    docs.api.unchanged_since(head);
}

#[tokio::test]
async fn export_loads_elsewhere_after_a_type_and_a_role_were_left_out() {
    let docs = application().await;
    apply(&docs, &file(2, &[PRINT, "docs.doc.unused"])).await.ok(200);
    let viewer = json!({"slug": "viewer", "permissions": [READ, PRINT]});
    docs.apply(json!([{"role": viewer}])).await;
    let only_report =
        json!({"namespace": "docs", "revision": 3, "permissions": [{"key": "docs.report.read"}]});
    apply(&docs, &only_report).await.ok(200);
    docs.api.admin("DELETE", "/catalog/docs/types/doc", Value::Null).await.ok(204);

    let given = exported(&docs).await;

    assert!(!given.to_string().contains("unused"), "{given}");
    let elsewhere = Api::populated().await;
    let new = json!({"name": "docs", "folder": "docs", "catalog": given});
    elsewhere.admin("POST", "/integrations", new).await.ok(201);
    assert_eq!(elsewhere.admin("GET", "/catalog/docs", Value::Null).await.ok(200).body, given);
}

#[tokio::test]
async fn type_without_objects_is_removed_and_registered_again_with_another_definition() {
    let docs = application().await;
    let remove = async |name: &str| {
        docs.api.admin("DELETE", &format!("/catalog/docs/types/{name}"), Value::Null).await
    };
    docs.apply(json!([{"object": {"type": "doc", "external_id": "1", "parent": "folder:docs"}}])).await;
    remove("doc").await.refused(409, "in_use");
    remove("folder").await.refused(404, "not_found");
    docs.send("DELETE", "/catalog/docs/types/project", Value::Null)
        .await
        .refused(403, "integration_boundary");
    let mut changed = file(2, &[]);
    changed["object_types"][2]["container"] = json!(false);
    changed["object_types"][2]["read"] = json!(READ);
    apply(&docs, &changed).await.refused(409, "already_registered");

    remove("project").await.ok(204);
    remove("server").await.ok(204);

    let given = docs.send("GET", "/catalog/docs", Value::Null).await.ok(200);
    assert_eq!(given.texts("object_types", "name"), ["doc"]);
    assert_eq!(given.body["permissions"][1], json!({"key": "docs.project.use"}));
    assert!(
        docs.api.admin("GET", "/catalog/minecraft", Value::Null).await.ok(200).text.contains("\"server\"")
    );
    apply(&docs, &changed).await.ok(200);
}

#[tokio::test]
async fn role_has_the_permissions_of_the_roles_that_it_includes() {
    let docs = application().await;
    let with_roles = |revision, roles: Value| {
        let mut file = file(revision, &[PRINT]);
        file["roles"] = roles;
        file
    };
    let role = |slug: &str, own: &[&str], includes: &[&str]| json!({"slug": slug, "permissions": own, "includes": includes});
    let admin = role("admin", &[], &["editor", "viewer"]);
    let editor = role("editor", &[PRINT], &["viewer"]);
    apply(&docs, &with_roles(2, json!([admin, editor, role("viewer", &[READ], &[])]))).await.ok(200);
    assert_eq!(exported(&docs).await["roles"][0]["permissions"], json!([PRINT, READ]));

    let grown = with_roles(3, json!([admin, editor, role("viewer", &[READ, "docs.project.use"], &[])]));
    let applied = docs.send("PUT", "/catalog/docs", grown).await.ok(200);
    assert_eq!(applied.texts("changes", "name"), ["admin", "editor", "viewer", "3"]);

    let link = |number: usize| role(&format!("r{number}"), &[READ], &[&format!("r{}", number + 1)]);
    for (roles, cause) in [
        (json!([editor]), "`viewer`, which is no role of this file"),
        (json!([editor, role("viewer", &[READ], &["editor"])]), "includes itself"),
        ((0..100).map(link).collect(), "levels deep"),
        (json!([role("a", &[], &["b"; 200]), role("b", &[READ; 1000], &[])]), "permissions in all"),
    ] {
        let refused = apply(&docs, &with_roles(4, roles)).await.ok(422);
        assert!(refused.text.contains(cause), "{}", refused.text);
    }
}

#[tokio::test]
async fn older_file_takes_nothing_away() {
    let docs = application().await;
    apply(&docs, &file(2, &[PRINT])).await.ok(200);
    let head = docs.api.head();
    let mut older = file(1, &[]);

    assert_eq!(apply(&docs, &older).await.ok(200).body["outdated"], true);
    assert_eq!(docs.api.admin("PUT", "/catalog/docs", older.clone()).await.ok(200).body["outdated"], true);
    older["revision"] = Value::Null;
    assert_eq!(apply(&docs, &older).await.ok(200).body["outdated"], true);
    older["roles"] = json!([]);
    assert!(apply(&docs, &older).await.ok(200).body["warnings"][0].as_str().unwrap().ends_with(PRINT));
    docs.api.unchanged_since(head);

    let as_in_earlier_releases = docs.send("PUT", "/catalog/docs", older).await.ok(200);
    assert_eq!(as_in_earlier_releases.texts("changes", "change"), ["deprecated"]);
}

#[tokio::test]
async fn refused_role_leaves_the_whole_file_unapplied() {
    let docs = application().await;
    let head = docs.api.head();
    let role = |slug: &str, key: &str| json!({"slug": slug, "permissions": [key]});
    let many = |count: usize| (0..count).map(|number| role(&format!("r{number}"), READ)).collect::<Value>();
    for (roles, code, field) in [
        (json!([role("viewer", "docs.doc.typo")]), "unknown_permission", "roles[0].permissions"),
        (json!([role("viewer", "core.user.edit")]), "integration_boundary", "roles[0].permissions"),
        (json!([role("new", "*")]), "integration_boundary", "roles[0].permissions"),
        (json!([role("new", READ), role("docs.new", READ)]), "duplicate", "roles[1].slug"),
        (many(1_000), "quota_exceeded", "roles["),
        (many(1_001), "limit_exceeded", "roles"),
    ] {
        let mut faulty = file(2, &[PRINT]);
        faulty["roles"] = roles;
        for caller in [&docs.token, &docs.api.admin] {
            let refused = docs.api.by(caller, "PUT", "/catalog/docs", faulty.clone()).await;
            assert_eq!(refused.body["code"], code, "{}", refused.text);
            assert!(refused.body["field"].as_str().unwrap().starts_with(field), "{}", refused.text);
        }
    }
    docs.api.unchanged_since(head);
}

#[tokio::test]
async fn application_neither_reads_nor_changes_the_file_of_another() {
    let docs = application().await;
    let other = create_empty(&docs.api, "other").await;

    docs.api.by(&other, "GET", "/catalog/docs", Value::Null).await.refused(404, "not_found");
    for revision in [0, 2] {
        docs.api
            .by(&other, "PUT", "/catalog/docs", file(revision, &[]))
            .await
            .refused(403, "foreign_namespace");
    }
    docs.api.admin("PUT", "/catalog/shop", json!({"revision": 1})).await.refused(403, "integration_boundary");
}

#[tokio::test]
async fn file_is_read_as_people_save_it_or_the_refusal_names_the_cause() {
    let docs = application().await;
    let saved = "\u{feff}# Docs\r\nnamespace: docs\r\nrevision: 2\r\npermissions: [{key: docs.doc.read}]\r\nroles:\r\n\
                 - {slug: a, permissions: &read [docs.doc.read]}\r\n- {slug: b, permissions: *read}\r\n";
    apply(&docs, saved).await.ok(200);
    assert_eq!(exported(&docs).await["roles"][1]["permissions"], json!([READ]));

    let repeated = format!("a: &a [{}]\nb: [{}]", "docs.doc.read,".repeat(1_000), "*a,".repeat(1_000));
    for (text, cause) in [
        ("permissions: []", "no `namespace`"),
        ("namespace: docs\nrole: []", "line 2"),
        ("namespace:\u{a0}docs", "U+00A0"),
        (&format!("{}{}", "[".repeat(50), "]".repeat(50)), "nested"),
        (&repeated, "aliases"),
    ] {
        let refused = apply(&docs, text).await.refused(422, "invalid_value");
        assert!(refused.text.contains(cause), "{}", refused.text);
    }
}

#[tokio::test]
async fn share_with_a_deprecated_permission_can_be_shortened_but_not_extended() {
    let docs = application().await;
    apply(&docs, &file(2, &[PRINT])).await.ok(200);
    let share = |seconds: Option<u32>| {
        let end = seconds.map(|seconds| docs.api.control.now().plus_seconds(seconds));
        json!([{"grant": {"subject": "user:eve", "scope": "doc:1", "permissions": [READ, PRINT], "expires_at": end}}])
    };
    docs.apply(json!([{"user": {"external_id": "eve"}}, {"object": {"type": "doc", "external_id": "1", "parent": "folder:docs"}}])).await;
    docs.apply(share(None)).await;
    apply(&docs, &file(3, &[])).await.ok(200);

    assert_eq!(docs.apply(share(Some(600))).await, ["changed"]);
    assert_eq!(docs.try_apply(share(Some(6_000))).await.body["code"], "deprecated_permission");
}

#[tokio::test]
async fn shorter_deny_of_a_permission_that_has_left_the_catalog_is_refused() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    api.admin("POST", "/catalog", body("POST")).await.ok(200);
    let mut deny = json!({"subject": "user:bob", "permissions": ["shop.report.read"], "scope": "global", "effect": "deny"});
    api.admin("POST", "/grants", deny.clone()).await.ok(201);
    assert!(api.admin("DELETE", "/catalog/shop", Value::Null).await.status < 300);

    deny["expires_at"] = json!(api.control.now().plus_seconds(600));
    let reply = api.admin("POST", "/grants", deny).await;

    assert_eq!(reply.body["code"], "unknown_permission", "{}", reply.text);
}
