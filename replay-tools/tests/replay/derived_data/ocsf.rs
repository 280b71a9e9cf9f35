//! The export as OCSF. Each line is checked against the facts of the public schema.

use super::{exported, random};
use charter_events::{EVENT_TYPES, Event};
use charter_replay_tools::{
    export::Format,
    export_ocsf::{OCSF_VERSION, example},
};
use serde_json::{Value, json};
use std::{collections::BTreeSet, path::Path};

fn is_valid(line: &Value) {
    assert_eq!(charter_testkit::ocsf::faults(line), [""; 0], "{line:#}");
    assert_eq!(line.pointer("/metadata/version"), Some(&json!(OCSF_VERSION)));
}

#[tokio::test]
async fn lines_match_the_ocsf_schema() {
    let mut seen = BTreeSet::new();
    for seed in 0..4 {
        let store = random(seed, 1_500).await;
        for (at, line) in exported(&store, Format::Ocsf).await.iter().enumerate() {
            is_valid(line);
            assert_eq!(line["metadata"]["sequence"], json!(at + 1));
            let class = line["class_uid"].as_u64().unwrap();
            let activity = line["activity_id"].as_u64().unwrap();
            assert_eq!(line["type_uid"], json!(class * 100 + activity));
            seen.insert(class);
        }
    }
    assert_eq!(seen, BTreeSet::from([3001, 3004, 3005, 3006]));
}

#[test]
fn each_event_type_has_a_class() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../event-schemas/examples");
    for known in EVENT_TYPES {
        let file = folder.join(format!("{}.v{}.json", known.name, known.schema));
        let event = Event::decode(known.name, known.schema, &std::fs::read(file).unwrap()).unwrap();
        let line = example(&event);
        is_valid(&line);
        assert_ne!(line["entity"]["type"], "event", "`{}` was forgotten", known.name);
        if known.name.starts_with("factor.") {
            assert_eq!(line["type_uid"], if known.name == "factor.added" { 300_110 } else { 300_111 });
            assert_eq!(line["user"]["uid"], line["unmapped"]["payload"]["user"]);
        }
    }
}

#[tokio::test]
async fn ended_grant_lists_its_privileges() {
    let store = random(5, 1_500).await;
    let mut ended = 0;
    for line in exported(&store, Format::Ocsf).await {
        let code = line["metadata"]["event_code"].as_str().unwrap();
        if ["grant.revoked.v1", "grant.ended.v1", "grant.expired.v1"].contains(&code) {
            ended += 1;
            assert!(!line["privileges"].as_array().unwrap().is_empty(), "{line:#}");
            assert!(["Revoke Privileges", "Lift Denial"].contains(&line["activity_name"].as_str().unwrap()));
        }
    }
    assert!(ended > 50, "{ended}");
}

#[tokio::test]
async fn lines_contain_no_user_names() {
    let store = random(6, 500).await;
    let mut accounts = 0;
    for line in exported(&store, Format::Ocsf).await {
        let payload = &line["unmapped"]["payload"];
        assert!(payload.is_object(), "{line:#}");
        assert!(payload.get("profile").is_none() && !line.to_string().contains("sealed"), "{line:#}");
        accounts += usize::from(line["class_uid"] == 3001);
    }
    assert!(accounts > 20, "{accounts}");
}
