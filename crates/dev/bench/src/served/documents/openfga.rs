//! OpenFGA over HTTP: without caches, with them, and with its experimental algorithms too.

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
use anyhow::Context;
use charter_test_services::{Postgres, free_port};
use serde_json::{Map, Value, json};
use std::{path::Path, process::Command};

pub(super) const WITHOUT_CACHES: &str = "OpenFGA";
pub(super) const WITH_CACHES: [&str; 2] = ["OpenFGA with caches", "the same with experimental algorithms"];

/// No list is cut, connections to the database stay open, and nothing but the API listens.
const OPTIONS: &str = "--log-level warn --authn-method preshared --playground-enabled=false --metrics-enabled=false \
                       --trace-enabled=false --listObjects-max-results 0 --listUsers-max-results 0 \
                       --listObjects-deadline 30s --listUsers-deadline 30s --request-timeout 30s \
                       --max-tuples-per-write 1000 --datastore-min-open-conns 30";
const CACHES: &str = "--check-query-cache-enabled --check-iterator-cache-enabled --list-objects-iterator-cache-enabled \
                      --check-cache-limit 1000000";
const EXPERIMENTS: &str = "--experimentals weighted_graph_check,pipeline_list_objects";
/// After so many writes the planner gets new statistics, without which loading slows down.
const ANALYZED_AFTER: [usize; 2] = [2, 40];

/// Three servers on one database. The first has no caches.
pub(super) struct OpenFga {
    pub(super) processes: Vec<Process>,
    api: OpenFgaApi,
}

impl OpenFga {
    pub(super) fn load(
        program: &Path,
        postgres: &Postgres,
        model: &Model,
    ) -> anyhow::Result<(Self, Footprint)> {
        let database = Database::create(postgres, "openfga")?;
        let store = ["--datastore-engine", "postgres", "--datastore-uri", &database.url];
        run_to_end(Command::new(program).arg("migrate").args(store))?;
        let key = uuid::Uuid::new_v4().to_string();
        let start = |options: &[&str]| {
            let port = free_port()?;
            let mut command = Command::new(program);
            command.env_clear().arg("run").args(store).args(["--authn-preshared-keys", &key]);
            command.args(["--http-addr", &loopback(port), "--grpc-addr", &loopback(free_port()?)]);
            command.args(options.iter().flat_map(|options| options.split(' ')));
            Process::start(&mut command, port, &request("/healthz", "", None))
        };
        let plain = start(&[OPTIONS])?;
        let mut client = Client::connect(plain.port)?;
        let api = OpenFgaApi::create_store(&mut client, &key)?;
        let relationships = model.relationships();
        let (written, loading_nanos) = once(|| {
            for (number, part) in relationships.chunks(ITEMS_PER_REQUEST).enumerate() {
                if ANALYZED_AFTER.contains(&number) {
                    database.analyze()?;
                }
                client.ask(&api.write(part))?;
            }
            anyhow::Ok(())
        });
        written?;
        let footprint = Footprint { product: "OpenFGA", loading_nanos, database_bytes: database.settle()? };
        let processes = vec![plain, start(&[OPTIONS, CACHES])?, start(&[OPTIONS, CACHES, EXPERIMENTS])?];
        Ok((Self { processes, api }, footprint))
    }

    pub(super) fn contenders(&self) -> impl Iterator<Item = Contender> {
        let names = [WITHOUT_CACHES].into_iter().chain(WITH_CACHES);
        names.zip(&self.processes).map(|(name, process)| Contender {
            name,
            port: process.port,
            api: Box::new(self.api.clone()),
            is_cached: name != WITHOUT_CACHES,
        })
    }
}

#[derive(Clone)]
struct OpenFgaApi {
    key: String,
    store: String,
    model: Value,
}

impl OpenFgaApi {
    fn create_store(client: &mut Client, key: &str) -> anyhow::Result<Self> {
        let created = client.ask(&request("/stores", key, Some(&json!({"name": "documents"}))))?;
        let store = format!("/stores/{}", created["id"].as_str().context("a store has an id")?);
        let path = format!("{store}/authorization-models");
        let mut written = client.ask(&request(&path, key, Some(&authorization_model())))?;
        Ok(Self { key: key.to_owned(), store, model: written["authorization_model_id"].take() })
    }

    fn post(&self, route: &str, mut body: Value) -> Vec<u8> {
        body["authorization_model_id"] = self.model.clone();
        request(&format!("{}/{route}", self.store), &self.key, Some(&body))
    }

    fn write(&self, relationships: &[Relationship]) -> Vec<u8> {
        let keys: Vec<Value> = relationships.iter().map(tuple_key).collect();
        self.post("write", json!({"writes": {"tuple_keys": keys, "on_duplicate": "ignore"}}))
    }
}

fn tuple_key(relationship: &Relationship) -> Value {
    json!({"object": relationship.object, "relation": relationship.relation, "user": relationship.subject})
}

fn authorization_model() -> Value {
    let users = json!([{"type": "user"}]);
    let subjects = json!([{"type": "user"}, {"type": "group", "relation": "member"}]);
    let folders = json!([{"type": "folder"}]);
    let of_folder = [("parent", &folders), ("viewer", &subjects), ("editor", &subjects)];
    let of_document = [of_folder.as_slice(), &[("owner", &users)]].concat();
    let types = [
        json!({"type": "user"}),
        type_definition("group", &[("member", &users)], &[]),
        type_definition("folder", &of_folder, &["viewer", "editor"]),
        type_definition("doc", &of_document, &["owner", "viewer", "editor"]),
    ];
    json!({"schema_version": "1.1", "type_definitions": types})
}

/// `stored` has each relation with the types of its subjects. The relations of `readers` give `read`, and so does
/// `read` on the parent.
fn type_definition(name: &str, stored: &[(&str, &Value)], readers: &[&str]) -> Value {
    let mut relations = Map::new();
    let mut metadata = Map::new();
    for (relation, types) in stored {
        relations.insert((*relation).to_owned(), json!({"this": {}}));
        metadata.insert((*relation).to_owned(), json!({"directly_related_user_types": types}));
    }
    if !readers.is_empty() {
        let own = readers.iter().map(|relation| json!({"computedUserset": {"relation": relation}}));
        let of_parent = json!({"tupleset": {"relation": "parent"}, "computedUserset": {"relation": "read"}});
        let ways: Vec<Value> = own.chain([json!({"tupleToUserset": of_parent})]).collect();
        relations.insert("read".to_owned(), json!({"union": {"child": ways}}));
    }
    json!({"type": name, "relations": relations, "metadata": {"relations": metadata}})
}

impl Api for OpenFgaApi {
    fn request(&self, call: &Call) -> Vec<u8> {
        let reads =
            |user: &usize, document: &usize| tuple_key(&Relationship::between(*user, "read", *document));
        match call {
            Call::Check { user, document } => self.post("check", json!({"tuple_key": reads(user, document)})),
            Call::Batch { user, documents } => {
                let check = |document| json!({"tuple_key": reads(user, document), "correlation_id": document.to_string()});
                self.post("batch-check", json!({"checks": documents.iter().map(check).collect::<Vec<_>>()}))
            }
            Call::Readers { document } => {
                let object = json!({"type": "doc", "id": document_key(*document)});
                let filters = json!([{"type": "user"}]);
                self.post(
                    "list-users",
                    json!({"object": object, "relation": "read", "user_filters": filters}),
                )
            }
            Call::Readable { user } | Call::ReadableWithNames { user } => {
                let user = format!("user:{}", user_key(*user));
                self.post("list-objects", json!({"type": "doc", "relation": "read", "user": user}))
            }
            Call::Share { user, document } => {
                self.write(&[Relationship::between(*user, "viewer", *document)])
            }
        }
    }

    fn read(&self, call: &Call, values: &[Value]) -> Option<Allowed> {
        let answer = values.first()?;
        match call {
            Call::Check { document, .. } => allowed_among(&[*document], |_| answer["allowed"].as_bool()),
            Call::Batch { documents, .. } => allowed_among(documents, |nth| {
                answer["result"][documents[nth].to_string()]["allowed"].as_bool()
            }),
            Call::Readers { .. } => {
                let key = |row: &Value| row["object"]["id"].as_str().map(str::to_owned);
                answer["users"].as_array()?.iter().map(key).collect()
            }
            Call::Readable { .. } | Call::ReadableWithNames { .. } => {
                let key = |name: &Value| name.as_str()?.strip_prefix("doc:").map(str::to_owned);
                answer["objects"].as_array()?.iter().map(key).collect()
            }
            Call::Share { .. } => None,
        }
    }
}
