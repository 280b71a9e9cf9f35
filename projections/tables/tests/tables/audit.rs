//! Tests the content of audit entries.

use crate::{full_history::full_history, support::fold};
use charter_tables::{Row, Value};
use charter_testkit::{History, ids};
use serde_json::{Value as Json, json};

/// Returns an entry as JSON by column names. JSON columns are parsed, and `NULL` is left out.
fn as_json(row: &Row) -> Json {
    let spec = charter_tables::projection("audit_history").unwrap().spec();
    let mut members = serde_json::Map::new();
    for (column, value) in spec.tables[0].columns.iter().zip(row) {
        let value = match value {
            Value::Null => continue,
            Value::Uuid(id) => json!(id.to_string()),
            Value::Int(number) => json!(number),
            Value::Bool(truth) => json!(truth),
            Value::Text(text) if ["names", "old_value", "new_value"].contains(&column.name) => {
                serde_json::from_str(text).unwrap()
            }
            Value::Text(text) => json!(text),
            Value::Bytes(_) => panic!("the table has no bytes"),
        };
        members.insert(column.name.to_owned(), value);
    }
    Json::Object(members)
}

/// Returns the first entry of an event type.
fn entry(event_type: &str) -> Json {
    let entries = fold(&full_history(), 1).rows("audit_history", "audit_entries");
    let mut entries = entries.iter().map(as_json);
    entries.find(|entry| entry["event_type"] == event_type).unwrap()
}

#[test]
fn audit_entry_has_actor_target_time_and_reason() {
    let entry = entry("user.suspended");
    assert_eq!(entry["actor_kind"], "user");
    assert_eq!(entry["actor_id"], ids::user("anna").to_string());
    assert_eq!(entry["user_id"], ids::user("tom").to_string());
    assert_eq!(entry["recorded_at"], charter_testkit::at("2026-02-11T00:00:00Z").as_micros());
    assert_eq!((entry["via"].as_str(), entry["request_id"].as_str()), (Some("api"), Some("request-1")));
    assert_eq!(entry["reason"], "Because of Night shift");
    assert_eq!(
        (&entry["old_value"], &entry["new_value"]),
        (&json!({"status": "active"}), &json!({"status": "suspended"}))
    );
    assert_eq!(entry["search"], "user.suspended\nbecause of night shift");
}

#[test]
fn audit_entry_of_a_change_has_old_and_new_values() {
    let tom = ids::user("tom").to_string();
    let anna = ids::user("anna").to_string();
    let games = ids::folder("Games").to_string();
    let old = ids::folder("Old").to_string();
    for (event_type, before, after) in [
        ("role.renamed", json!({"name": "runner"}), json!({"name": "Runs Servers"})),
        (
            "role.permissions_changed",
            json!({"removed": ["mc.server.start"]}),
            json!({"added": ["mc.server.read"]}),
        ),
        ("group.renamed", json!({"name": "crew"}), json!({"name": "The Crew"})),
        ("group.external_id_changed", Json::Null, json!({"external_id": "crew-7"})),
        (
            "object.renamed",
            json!({"name": "survival", "external_id": "survival"}),
            json!({"name": "Survival World", "external_id": "mc-17"}),
        ),
        (
            "object.moved",
            json!({"parent": games, "parent_name": "Games"}),
            json!({"parent": old, "parent_name": "Old"}),
        ),
        ("object.transferred", json!({"owner": tom}), json!({"owner": anna})),
        ("object.inheritance_changed", json!({"inherits": true}), json!({"inherits": false})),
        ("user.profile_changed", Json::Null, json!({"changed": ["username", "email"]})),
        (
            "user.deletion_cancelled",
            json!({"status": "awaiting_deletion", "erase_at": "2026-03-11T00:00:00Z"}),
            json!({"status": "active"}),
        ),
        ("user.erased", json!({"status": "active"}), json!({"status": "erased"})),
        ("credential.password_changed", json!({"has_password": false}), json!({"has_password": true})),
        ("grant.keys_removed", json!({"removed": ["mc.server.start"]}), Json::Null),
        (
            "grant.expired",
            json!({"effect": "allow", "permissions": ["mc.server.read"], "expires_at": "2026-02-10T00:00:00Z"}),
            Json::Null,
        ),
    ] {
        let entry = entry(event_type);
        assert_eq!((&entry["old_value"], &entry["new_value"]), (&before, &after), "{event_type}");
    }
}

#[test]
fn audit_entry_of_a_grant_has_the_names_at_that_time() {
    let revoked = entry("grant.revoked");
    assert_eq!(revoked["group_id"], ids::group("crew").to_string());
    assert_eq!(revoked["role_id"], ids::role("runner").to_string());
    assert_eq!(revoked["object_id"], ids::folder("Games").to_string());
    assert_eq!(revoked["grant_id"], ids::grant("crew runs").to_string());
    assert_eq!(revoked["scope"], "object");
    let names =
        json!({"group": "The Crew", "role": "Runs Servers", "object": "Games", "object_type": "folder"});
    assert_eq!(revoked["names"], names);
    assert_eq!(revoked["old_value"], json!({"effect": "allow", "affects": "children_only"}));
    for word in ["the crew", "crew", "runs servers", "runner", "games", "folder", "grant.revoked"] {
        assert!(revoked["search"].as_str().unwrap().contains(word), "{word}");
    }
    let ended = entry("grant.ended");
    let object = ids::object("server", "survival").to_string();
    assert_eq!(ended["new_value"], json!({"ended_by": {"kind": "transfer", "id": object}}));
    assert_eq!(entry("grant.issued")["scope"], "global");
}

#[test]
fn long_list_in_an_audit_entry_is_whole_and_counted() {
    let keys: Vec<String> = (0..250).map(|number| format!("mc.server.a{number:03}")).collect();
    let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
    let events = History::new().keys(&keys, &["any"]).role("many", "both", keys.clone()).into_events();
    let entries = fold(&events, 1).rows("audit_history", "audit_entries");
    let created = as_json(entries.last().unwrap());
    assert_eq!(created["new_value"]["permissions"].as_array().unwrap().len(), 250);
    assert_eq!(created["new_value"]["permissions_count"], 250);
    assert!(created["search"].as_str().unwrap().contains("mc.server.a249"), "all items are searchable");
    let system = as_json(&entries[0]);
    assert_eq!((system["actor_kind"].as_str(), &system["actor_id"]), (Some("system"), &Json::Null));
}

#[test]
fn audit_entry_of_a_system_act_has_the_requesting_user() {
    let anna = ids::user("anna").to_string();
    let rebuilt = entry("operations.projection_rebuilt");
    assert_eq!((&rebuilt["asked_by_id"], &rebuilt["new_value"]["asked_by"]), (&json!(anna), &json!(anna)));
    let suspended = entry("user.suspended");
    assert_eq!(suspended["asked_by_id"], suspended["actor_id"]);
    // No user requested it, or the actor is not a user.
    assert_eq!(
        entry("operations.backup_taken").get("asked_by_id"),
        entry("operations.backup_taken").get("actor_id")
    );
    let system = fold(&History::new().into_events(), 1).rows("audit_history", "audit_entries");
    assert_eq!(as_json(&system[0]).get("asked_by_id"), None);
}
