//! The jobs of a customer's administrator and of an application, with the catalog of `examples/customers`.

use super::Jobs;
use crate::{
    integrations::Docs,
    safe_defaults::default_config,
    support::{Api, Reply},
};
use serde_json::{Value, json};

const CATALOG: &str = include_str!("../../../../../examples/customers/catalog.yaml");
pub(super) const READ: &str = "tracker.task.read";
pub(super) const MANAGE: &str = "core.grant.manage";

/// The application `tracker`. `ann` administers the customer `organisation:1`, and `zoe` the customer `organisation:2`.
pub(super) struct Tracker(pub(super) Docs);

pub(super) fn member(customer: u32, user: &str) -> Value {
    json!({"member": {"customer": format!("organisation:{customer}"), "user": user}})
}

pub(super) fn access(user: &str, role: &str, scope: &str) -> Value {
    json!({"access": {"subject": format!("user:{user}"), "role": role, "scope": scope}})
}

pub(super) fn object(name: &str, members: Value) -> Value {
    let (object_type, key) = name.split_once(':').unwrap();
    let mut item = json!({"type": object_type, "external_id": key});
    item.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
    json!({"object": item})
}

pub(super) fn removal(mut item: Value) -> Value {
    item["remove"] = json!(true);
    item
}

fn customer(number: u32, administrator: &str) -> Value {
    json!({"customer": {
        "type": "organisation", "external_id": number.to_string(), "parent": "folder:tracker",
        "administrator": administrator, "role": "admin", "keep_administrator": true,
    }})
}

impl Tracker {
    pub(super) async fn new() -> Self {
        let api = Api::populated_with(default_config()).await;
        let new = json!({"name": "tracker", "folder": "tracker", "catalog": {}});
        let token =
            api.admin("POST", "/integrations", new).await.ok(201).body["secret"].as_str().unwrap().to_owned();
        let tracker = Self(Docs { api, token });
        tracker.0.send("POST", "/catalog", json!({"file": CATALOG})).await.ok(200);
        let users =
            ["ann", "bob", "gus", "mia", "yan", "zoe"].map(|key| json!({"user": {"external_id": key}}));
        tracker.0.apply(json!(users)).await;
        tracker.0.apply(json!([customer(1, "ann"), customer(2, "zoe")])).await;
        let projects =
            ["project:1", "project:2"].map(|name| object(name, json!({"parent": "organisation:1"})));
        tracker.0.apply(json!(projects)).await;
        tracker.0.apply(json!([object("task:1", json!({"parent": "project:1"}))])).await;
        tracker
    }

    pub(super) async fn apply_for(&self, user: &str, changes: Value) -> Reply {
        self.0.send_for(user, "POST", "/changes", json!({"changes": changes})).await
    }

    /// Sends changes that the permission to manage a project guards.
    pub(super) async fn guarded(&self, user: &str, project: &str, changes: Value) -> Reply {
        let check = json!({"permission": "tracker.project.manage", "object": project});
        self.0.send_for(user, "POST", "/changes", json!({"check": check, "changes": changes})).await
    }

    pub(super) async fn can(&self, user: &str, permission: &str, object: &str) -> bool {
        crate::customers::can(&self.0, user, permission, object).await
    }

    /// Compares items without looking for a surplus, and returns the differences.
    pub(super) async fn compare(&self, changes: Value, dry_run: bool) -> Vec<Value> {
        let begun = self.0.send("POST", "/comparisons", json!({"dry_run": dry_run})).await.ok(200).body;
        let page = json!({"cursor": begun["cursor"], "changes": changes});
        let compared = self.0.send("POST", "/comparisons", page).await.ok(200).body;
        compared["differences"].as_array().cloned().unwrap_or_default()
    }
}

pub(super) async fn administrator(jobs: &mut Jobs) {
    let tracker = Tracker::new().await;
    let team = json!({"group": {"slug": "organisation:1/team", "members": ["bob"]}});
    let share = json!({"grant": {"subject": "group:organisation:1/team", "role": "writer", "scope": "organisation:1"}});
    tracker.apply_for("ann", json!([member(1, "bob"), team, share])).await.ok(200);
    jobs.succeeds("admit a colleague to a team");

    let role = json!({"role": {"slug": "organisation:1/reviewer", "permissions": [READ]}});
    let guest = json!([role, member(1, "gus"), access("gus", "organisation:1/reviewer", "task:1")]);
    tracker.apply_for("ann", guest).await.ok(200);
    jobs.succeeds("make a role, and give a guest one task");

    let steps_down = access("ann", "writer", "organisation:1");
    tracker
        .apply_for("ann", json!([member(1, "mia"), access("mia", "admin", "organisation:1"), steps_down]))
        .await
        .ok(200);
    jobs.succeeds("appoint a successor and step down");

    let team = json!({"group": {"slug": "organisation:1/team", "name": "Builders"}});
    tracker.apply_for("mia", json!([object("organisation:1", json!({"name": "Acme"})), team])).await.ok(200);
    jobs.succeeds("rename the organisation and a team");

    tracker.apply_for("mia", json!([object("task:1", json!({"parent": "project:2"}))])).await.ok(200);
    jobs.succeeds("move a task to another project");

    let private =
        json!([access("mia", "admin", "project:1"), object("project:1", json!({"inherits": false}))]);
    jobs.is_refused(
        "make a project private",
        &tracker.apply_for("mia", private.clone()).await.refused(403, "not_held"),
        "let the application make the change, guarded by a check of its own",
        &tracker.guarded("mia", "project:1", private).await,
    );

    tracker.apply_for("bob", json!([object("task:2", json!({"parent": "project:2"}))])).await.ok(200);
    let leaver = json!({"member": {"customer": "organisation:1", "user": "bob", "heir": "ann"}});
    tracker.apply_for("mia", json!([removal(leaver)])).await.ok(200);
    assert!(tracker.can("ann", MANAGE, "task:2").await);
    jobs.succeeds("remove a member, with an heir");
}

pub(super) async fn application(jobs: &mut Jobs) {
    let tracker = Tracker::new().await;
    tracker.0.apply(json!([customer(3, "yan")])).await;
    jobs.succeeds("sign up a customer");

    let writers = json!({"grant": {"subject": "group:organisation:1/members", "role": "writer", "scope": "organisation:1"}});
    tracker.0.apply(json!([writers])).await;
    let export = "permissions:\n  - {key: tracker.task.export, object_types: [task]}\n";
    let next = CATALOG.replace("revision: 1", "revision: 2").replacen("permissions:\n", export, 1);
    tracker.0.send("POST", "/catalog", json!({"file": next})).await.ok(200);
    tracker.apply_for("ann", json!([member(1, "bob")])).await.ok(200);
    jobs.succeeds("ship a new permission, after which administrators still invite");

    assert_eq!(tracker.compare(json!([member(1, "bob"), member(1, "gus")]), false).await.len(), 1);
    assert!(tracker.can("gus", READ, "task:1").await);
    jobs.succeeds("compare a customer and repair it");

    let owned = |name, parent| object(name, json!({"parent": parent, "owner": "bob"}));
    let things =
        json!([member(2, "bob"), owned("project:3", "organisation:1"), owned("project:4", "organisation:2")]);
    tracker.0.apply(things).await;
    let erasure = json!({"user": {"external_id": "bob", "erase": true, "objects": "delete"}});
    assert_eq!(tracker.0.apply(json!([removal(erasure)])).await, ["removed"]);
    jobs.succeeds("erase a user who owns things at two customers");

    let lock = json!({"ceiling": {"scope": "organisation:1", "slug": "locked"}});
    for (item, has_access) in [(lock.clone(), false), (removal(lock), true)] {
        tracker.0.apply(json!([item])).await;
        assert_eq!(tracker.can("ann", READ, "task:1").await, has_access);
    }
    jobs.succeeds("lock and unlock a customer");
}
