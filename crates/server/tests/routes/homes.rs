//! Homes in the API: a department with a manager, and a customer of an integration.

use crate::{
    integrations::{Docs, READ},
    route_fixture::PreparedRequest,
    support::Api,
};
use serde_json::{Value, json};

async fn make_home(api: &Api, key: &str) {
    let item = json!({"object": {"type": "folder", "external_id": key, "home": true}});
    api.admin("POST", "/changes", json!({"changes": [item]})).await.ok(200);
}

pub(crate) async fn prepare(api: &Api, mut prepared: PreparedRequest) -> PreparedRequest {
    make_home(api, "eu").await;
    prepared.set("{id}", "eu");
    prepared
}

impl Docs {
    /// Creates a customer with the administrator `<key>0`, and the further members `<key>1` and `<key>2`.
    pub(crate) async fn add_customer(&self, key: &str) {
        let users = [0, 1, 2].map(|number| format!("{key}{number}"));
        let group = format!("{key}/members");
        let folder = format!("folder:{key}");
        let new_users = users.iter().map(|user| json!({"user": {"external_id": user, "username": user}}));
        self.apply(new_users.collect()).await;
        self.apply(json!([
            {"object": {"type": "folder", "external_id": key, "parent": "folder:docs", "home": true}},
            {"group": {"slug": group, "members": users}},
            {"ceiling": {"slug": "only", "scope": folder, "excepts": [group]}},
            {"grant": {"subject": format!("user:{key}0"), "role": "admin", "scope": folder}},
            {"grant": {"subject": format!("group:{group}"), "permissions": ["docs.doc.create"], "scope": folder}},
        ])).await;
    }

    pub(crate) async fn with_acme() -> Self {
        let docs = Self::new().await;
        let permissions = [charter_policy::FOLDER_PERMISSIONS, &["docs.*"]].concat();
        docs.send("POST", "/roles", json!({"slug": "admin", "scope": "object", "permissions": permissions}))
            .await
            .ok(201);
        docs.add_customer("acme").await;
        docs
    }
}

#[tokio::test]
async fn manager_of_a_department_manages_and_reviews_only_its_groups() {
    let api = Api::populated().await;
    for key in ["eu", "sales"] {
        make_home(&api, key).await;
    }
    api.admin("POST", "/groups", json!({"slug": "sales/leads"})).await.ok(201);
    let manager = api.user("mia").await;
    let keys = ["create", "read", "manage"].map(|action| format!("core.group.{action}"));
    api.admin("POST", "/grants", json!({"subject": "user:mia", "permissions": keys, "scope": "folder:eu"}))
        .await
        .ok(201);

    let created = api.by(&manager, "POST", "/groups", json!({"slug": "eu/leads"})).await.ok(201);
    assert_eq!(created.body["home"]["external_id"], "eu");
    api.by(&manager, "PUT", "/groups/eu%2Fleads/members/ada", Value::Null).await.ok(204);
    let listed = api.by(&manager, "GET", "/groups?home=folder:eu", Value::Null).await.ok(200);
    assert_eq!(listed.texts("items", "slug"), ["eu/leads"]);
    api.by(&manager, "GET", "/groups/sales%2Fleads", Value::Null).await.refused(404, "not_found");
    api.by(&manager, "POST", "/groups", json!({"slug": "leads"})).await.refused(403, "forbidden");
    assert!(!api.admin("GET", "/scim/v2/Groups", Value::Null).await.ok(200).text.contains("leads"));

    let review = crate::access_reviews::start(&api, "folder:eu").await;
    let items =
        api.by(&manager, "GET", &format!("/access-reviews/{review}/items"), Value::Null).await.ok(200);
    let [item] = items.body["items"].as_array().unwrap().as_slice() else { panic!("{}", items.text) };
    assert_eq!(item["group"]["slug"], "eu/leads");
    assert_eq!(item["reviewer"]["username"], "mia", "{item}");
}

#[tokio::test]
async fn member_with_a_role_in_place_of_ownership_cannot_turn_inheritance_off() {
    let docs = Docs::with_acme().await;
    let new = json!({"type": "doc", "external_id": "a", "parent": "folder:acme", "creator_role": "editor"});
    docs.send("POST", "/objects", new.clone()).await.refused(403, "integration_boundary");
    let created = docs.send_for("acme1", "POST", "/objects", new.clone()).await.ok(201);
    assert_eq!(created.body["owner"], Value::Null);
    assert_eq!(
        created.body["permissions"],
        json!(["core.grant.manage", "core.grant.read", "docs.doc.create", READ])
    );
    docs.send_for("acme1", "POST", "/objects", new).await.refused(409, "name_taken");
    let off = docs.send_for("acme1", "POST", "/objects/doc/a/inheritance", json!({"inherits": false})).await;
    off.refused(403, "not_held");
}

#[tokio::test]
async fn answers_for_a_customer_name_no_staff_and_nothing_private() {
    let docs = Docs::with_acme().await;
    docs.add_customer("zenith").await;
    let own_grant = json!({"subject": "user:ada", "permissions": [READ], "scope": "folder:docs:acme"});
    let by_staff = docs.api.call("POST", "/grants").by(&docs.api.admin).header("x-reason", "ticket");
    by_staff.json(&own_grant).send().await.ok(201);
    let diary = json!({"type": "doc", "external_id": "diary", "parent": "folder:acme", "inherits": false});
    let moved = json!({"type": "doc", "external_id": "old", "parent": "folder:acme"});
    docs.apply(json!([{"object": diary}, {"object": moved}])).await;
    let elsewhere = json!({"type": "doc", "external_id": "old", "parent": "folder:zenith"});
    let renamed = json!({"type": "doc", "external_id": "old", "name": "Of zenith"});
    docs.apply(json!([{"object": diary, "remove": true}, {"object": elsewhere}, {"object": renamed}])).await;

    let history = docs.send_for("acme0", "GET", "/homes/acme/history", Value::Null).await.ok(200);
    assert_eq!(history.texts("items", "type")[..3], ["object.moved", "object.created", "grant.issued"]);
    assert_eq!(history.body["complete"], false);
    let question = json!({"permission": READ, "object": "folder:acme"});
    let readers = docs.send_for("acme0", "POST", "/who-can?details=true", question).await.ok(200);
    assert_eq!(
        [&readers.body["without_staff"], &readers.body["details"]["total"]],
        [&json!(true), &json!(1)]
    );
    let grants = docs.send_for("acme0", "GET", "/objects/folder/acme/access", Value::Null).await.ok(200);
    for answer in [history, readers, grants] {
        assert!(answer.text.contains("acme0"));
        for hidden in ["\"ada\"", "ticket", "zenith", "diary"] {
            assert!(!answer.text.contains(hidden), "{hidden}: {}", answer.text);
        }
    }
    docs.send_for("acme1", "GET", "/homes/acme/history", Value::Null).await.refused(404, "not_found");
}

#[tokio::test]
async fn group_that_a_user_cannot_read_is_never_reported_as_left() {
    let docs = Docs::with_acme().await;
    let removal =
        json!({"changes": [{"member": {"group": "acme/members", "user": "acme2"}, "remove": true}]});
    docs.send_for("acme1", "POST", "/changes", removal.clone()).await.refused(404, "not_found");
    let removed = docs.send_for("acme0", "POST", "/changes", removal).await.ok(200);
    assert_eq!(removed.texts("results", "outcome"), ["removed"]);
}

#[tokio::test]
async fn leaver_loses_an_escalation_and_the_ceiling_caps_the_eligibility_that_stays() {
    let docs = Docs::with_acme().await;
    let api = &docs.api;
    let mia = api.user("mia").await;
    api.admin("PUT", "/groups/staff/members/mia", Value::Null).await.ok(204);
    let membership = json!([{"member": {"group": "acme/members", "user": "mia"}}]);
    docs.apply(membership.clone()).await;
    api.admin("POST", "/roles", json!({"slug": "support", "scope": "object", "permissions": [READ]}))
        .await
        .ok(201);
    let eligibility = json!({"subject": "user:mia", "role": "support", "scope": "folder:docs:acme", "rules": {"approvals": 0}});
    api.admin("POST", "/eligibilities", eligibility).await.ok(200);
    let request = json!({"role": "support", "scope": "folder:docs:acme", "seconds": 600, "reason": "INC-42"});
    let begun = api.by(&mia, "POST", "/escalations", request.clone()).await.ok(201);

    docs.apply(json!([{"leaver": {"home": "folder:acme", "user": "mia", "heir": "acme0"}}])).await;

    let path = format!("/escalations/{}", begun.body["id"].as_str().unwrap());
    assert_eq!(api.admin("GET", &path, Value::Null).await.ok(200).body["state"], "revoked");
    api.by(&mia, "POST", "/escalations", request.clone()).await.refused(409, "above_ceiling");
    docs.apply(membership).await;
    api.by(&mia, "POST", "/escalations", request).await.ok(201);
}

#[tokio::test]
async fn preview_warns_an_owner_that_a_groups_managers_can_free_members_from_a_deny() {
    let api = Api::populated().await;
    let mia = api.user("mia").await;
    let diary = json!({"type": "folder", "external_id": "diary", "owner": "mia"});
    let changes = json!({"changes": [{"object": diary}, {"group": {"slug": "interns"}}]});
    api.admin("POST", "/changes", changes).await.ok(200);
    let deny = json!({
        "subject": "group:interns", "permissions": ["core.folder.read"], "scope": "folder:diary", "effect": "deny",
    });
    for (caller, is_warned) in [(&mia, true), (&api.admin, false)] {
        let request = json!({"method": "POST", "path": "/api/v1/grants", "body": deny});
        let preview = api.by(caller, "POST", "/commands/preview", request).await.ok(200);
        assert_eq!(preview.text.contains("the group's managers can free"), is_warned, "{}", preview.text);
    }
}

/// `charter grant revoke` and the dashboard ask for this preview first.
#[tokio::test]
async fn managers_preview_of_revoking_a_private_share_names_no_object() {
    let api = Api::populated().await;
    make_home(&api, "eu").await;
    let mia = api.user("mia").await;
    let manages = ["core.grant.manage", "core.group.manage", "core.group.read"];
    let changes = json!({"changes": [
        {"object": {"type": "folder", "external_id": "diary", "parent": "folder:eu", "inherits": false}},
        {"user": {"external_id": "ned", "username": "ned"}},
        {"group": {"slug": "eu/team", "members": ["ned"]}},
        {"grant": {"subject": "user:mia", "permissions": manages, "scope": "folder:eu"}},
    ]});
    api.admin("POST", "/changes", changes).await.ok(200);
    let share =
        json!({"subject": "group:eu/team", "permissions": ["core.folder.read"], "scope": "folder:diary"});
    let shared = api.admin("POST", "/grants", share).await.ok(201);
    let path = format!("/api/v1/grants/{}", shared.body["id"].as_str().unwrap());

    let preview =
        api.by(&mia, "POST", "/commands/preview", json!({"method": "DELETE", "path": path})).await.ok(200);

    assert_eq!(preview.body["event_count"], 1);
    assert!(!preview.text.contains("diary"), "{}", preview.text);
}
