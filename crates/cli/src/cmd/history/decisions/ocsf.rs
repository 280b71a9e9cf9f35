//! A recorded decision as an event of OCSF's class API Activity. As in the export of the log, it has only ids.

use charter_api_types::RecordedDecision;
use charter_events::{LogId, Timestamp};
use charter_replay_tools::export_ocsf::OCSF_VERSION;
use serde_json::{Value, json};

const CATEGORY_APPLICATION: u32 = 6;
const CLASS_API_ACTIVITY: u32 = 6003;
const ACTIVITY_OTHER: u32 = 99;

pub(super) fn api_activity(decision: &RecordedDecision, log_id: LogId) -> Value {
    let millis = |time: Timestamp| time.as_micros().div_euclid(1_000);
    let is_refused = decision.allowed == Some(false);
    let operation = decision.permission.as_ref().map_or("*", |key| key.as_str());
    // The class requires a source. No address is recorded, so it is the caller.
    let source = match &decision.caller {
        Some(caller) => json!({"uid": caller.id}),
        None => json!({"name": "(erased)"}),
    };
    let mut event = json!({
        "activity_id": ACTIVITY_OTHER,
        "activity_name": "Authorize",
        "category_uid": CATEGORY_APPLICATION,
        "category_name": "Application Activity",
        "class_uid": CLASS_API_ACTIVITY,
        "class_name": "API Activity",
        "type_uid": CLASS_API_ACTIVITY * 100 + ACTIVITY_OTHER,
        "type_name": "API Activity: Other",
        "time": millis(decision.at),
        "start_time": millis(decision.at),
        "end_time": millis(decision.last_at),
        "count": decision.count,
        "severity_id": 1,
        "severity": "Informational",
        "status_id": if is_refused { 2 } else { 1 },
        "status": if is_refused { "Failure" } else { "Success" },
        "status_code": decision.reason_code,
        "actor": {"user": {"uid": decision.user.id}},
        "api": {"operation": operation, "service": {"name": "Charter", "uid": log_id}},
        "resources": decision.object_id.map(|object| json!([resource(decision, object)])),
        "src_endpoint": source,
        "metadata": {
            "version": OCSF_VERSION,
            "product": {"name": "Charter", "vendor_name": "Charter", "version": env!("CARGO_PKG_VERSION")},
            // A row is exported again when its count has grown, and the schema wants one id for each event.
            "uid": format!("{}:{}", decision.id, decision.count),
            "correlation_uid": decision.id,
            "log_name": "charter-decisions",
            "tenant_uid": log_id,
        },
        "unmapped": unmapped(decision),
    });
    if let Some(members) = event.as_object_mut() {
        members.retain(|_, value| !value.is_null());
    }
    event
}

fn unmapped(decision: &RecordedDecision) -> Value {
    json!({
        "kind": decision.kind,
        "via": decision.via,
        "grants": decision.grants,
        "policy_version": decision.policy_version,
        "policy_hash": decision.policy_hash,
    })
}

/// An unregistered object has only a name, and the recorded id is that of its parent.
fn resource(decision: &RecordedDecision, id: charter_events::ObjectId) -> Value {
    match &decision.unregistered_object {
        Some(name) => json!({"name": name, "data": {"parent": id}}),
        None => json!({"uid": id}),
    }
}
