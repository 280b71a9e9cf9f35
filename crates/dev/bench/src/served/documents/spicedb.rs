//! SpiceDB over HTTP. Each request chooses whether the answer must be current, or may come from its caches.

use super::{
    calls::{Allowed, Api, Call, allowed_among},
    contender::{Contender, Footprint, loopback, run_to_end},
    database::Database,
    model::{Model, Relationship, document_key, user_key},
};
use crate::{
    measure::once,
    served::{
        application::ITEMS_PER_REQUEST,
        client::{Client, request},
        process::Process,
    },
};
use charter_test_services::{Postgres, free_port};
use serde_json::{Value, json};
use std::{path::Path, process::Command, time::Duration};

const SCHEMA: &str = "
definition user {}
definition group {
  relation member: user
}
definition folder {
  relation parent: folder
  relation viewer: user | group#member
  relation editor: user | group#member
  permission read = viewer + editor + parent->read
}
definition doc {
  relation parent: folder
  relation viewer: user | group#member
  relation editor: user | group#member
  relation owner: user
  permission read = owner + viewer + editor + parent->read
}";
/// A cached answer may be from before a change for five seconds and a little more.
const CACHES_ARE_CURRENT_AFTER: Duration = Duration::from_secs(7);
const CURRENT: &str = "fullyConsistent";
const CACHED: &str = "minimizeLatency";

pub(super) struct SpiceDb {
    pub(super) process: Process,
    key: String,
}

impl SpiceDb {
    pub(super) fn load(
        program: &Path,
        postgres: &Postgres,
        model: &Model,
    ) -> anyhow::Result<(Self, Footprint)> {
        let database = Database::create(postgres, "spicedb")?;
        let store = ["--datastore-engine", "postgres", "--datastore-conn-uri", &database.url];
        let quietly = ["--skip-release-check", "--log-level", "warn"];
        run_to_end(Command::new(program).args(["datastore", "migrate", "head"]).args(store).args(quietly))?;
        let key = uuid::Uuid::new_v4().to_string();
        let port = free_port()?;
        let mut command = Command::new(program);
        command.env_clear().arg("serve").args(store).args(quietly).args(["--grpc-preshared-key", &key]);
        command.args(["--telemetry-endpoint", "", "--metrics-enabled=false", "--http-enabled"]);
        command.args(["--http-addr", &loopback(port), "--grpc-addr", &loopback(free_port()?)]);
        let process = Process::start(&mut command, port, &request("/healthz", "", None))?;

        let api = SpiceDbApi { key: key.clone(), consistency: CURRENT };
        let mut client = Client::connect(port)?;
        client.ask(&request("/v1/schema/write", &key, Some(&json!({"schema": SCHEMA}))))?;
        let relationships = model.relationships();
        let (written, loading_nanos) = once(|| {
            let mut parts = relationships.chunks(ITEMS_PER_REQUEST);
            parts.try_for_each(|part| client.ask(&api.write(part, "OPERATION_CREATE")).map(drop))
        });
        written?;
        let footprint = Footprint { product: "SpiceDB", loading_nanos, database_bytes: database.settle()? };
        std::thread::sleep(CACHES_ARE_CURRENT_AFTER);
        Ok((Self { process, key }, footprint))
    }

    pub(super) fn contenders(&self) -> impl Iterator<Item = Contender> {
        [("SpiceDB", CURRENT), ("SpiceDB with caches", CACHED)].into_iter().map(|(name, consistency)| {
            Contender {
                name,
                port: self.process.port,
                api: Box::new(SpiceDbApi { key: self.key.clone(), consistency }),
                is_cached: consistency == CACHED,
            }
        })
    }
}

struct SpiceDbApi {
    key: String,
    consistency: &'static str,
}

impl SpiceDbApi {
    fn ask(&self, route: &str, mut body: Value) -> Vec<u8> {
        body["consistency"] = json!({self.consistency: true});
        request(&format!("/v1/permissions/{route}"), &self.key, Some(&body))
    }

    fn write(&self, relationships: &[Relationship], operation: &str) -> Vec<u8> {
        let update = |it: &Relationship| {
            let relationship = json!({"resource": object(&it.object), "relation": it.relation, "subject": subject(&it.subject)});
            json!({"operation": operation, "relationship": relationship})
        };
        let updates: Vec<Value> = relationships.iter().map(update).collect();
        request("/v1/relationships/write", &self.key, Some(&json!({"updates": updates})))
    }
}

fn object(name: &str) -> Value {
    let (object_type, id) = name.split_once(':').unwrap_or_default();
    json!({"objectType": object_type, "objectId": id})
}

fn subject(name: &str) -> Value {
    match name.split_once('#') {
        Some((group, relation)) => json!({"object": object(group), "optionalRelation": relation}),
        None => json!({"object": object(name)}),
    }
}

impl Api for SpiceDbApi {
    fn request(&self, call: &Call) -> Vec<u8> {
        let resource = |document: &usize| object(&format!("doc:{}", document_key(*document)));
        let asker = |user: &usize| subject(&format!("user:{}", user_key(*user)));
        let check = |user, document| json!({"resource": resource(document), "permission": "read", "subject": asker(user)});
        match call {
            Call::Check { user, document } => self.ask("check", check(user, document)),
            Call::Batch { user, documents } => {
                let items: Vec<Value> = documents.iter().map(|document| check(user, document)).collect();
                self.ask("checkbulk", json!({"items": items}))
            }
            Call::Readers { document } => self.ask(
                "subjects",
                json!({"resource": resource(document), "permission": "read", "subjectObjectType": "user"}),
            ),
            Call::Readable { user } | Call::ReadableWithNames { user } => self.ask(
                "resources",
                json!({"resourceObjectType": "doc", "permission": "read", "subject": asker(user)}),
            ),
            Call::Share { user, document } => {
                self.write(&[Relationship::between(*user, "viewer", *document)], "OPERATION_TOUCH")
            }
        }
    }

    fn read(&self, call: &Call, values: &[Value]) -> Option<Allowed> {
        let decision =
            |item: &Value| Some(item["permissionship"].as_str()? == "PERMISSIONSHIP_HAS_PERMISSION");
        let keys_at = |pointer: &str| {
            values.iter().map(|line| line.pointer(pointer)?.as_str().map(str::to_owned)).collect()
        };
        match call {
            Call::Check { document, .. } => allowed_among(&[*document], |_| decision(values.first()?)),
            Call::Batch { documents, .. } => {
                allowed_among(documents, |nth| decision(&values.first()?["pairs"][nth]["item"]))
            }
            Call::Readers { .. } => keys_at("/result/subject/subjectObjectId"),
            Call::Readable { .. } | Call::ReadableWithNames { .. } => keys_at("/result/resourceObjectId"),
            Call::Share { .. } => None,
        }
    }
}
