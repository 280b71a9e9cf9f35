//! Charter on PostgreSQL, which an application asks with its own ids.

use super::{
    calls::{Allowed, Api, Call, PAGE_ROWS, allowed_among},
    contender::{Contender, Footprint},
    database::Database,
    model::{Model, Subject, document_key, folder_key, group_key, user_key},
};
use crate::{
    measure::once,
    served::{
        application::{FOLDER, MANAGE, READ, catalog, send_items_to},
        client::request,
        process::Process,
        server::{ADMINISTRATOR_TOKEN, SERVICE_TOKEN, install_on, serve, wait_for_tables},
    },
    world::World,
};
use charter_store_postgres::migrate;
use charter_test_services::Postgres;
use serde_json::{Value, json};
use tempfile::TempDir;

/// The quotas limit how much an application stores, and have no effect on its speed.
const CREATE_APPLICATION: &str = "application create application --folder application --catalog catalog.json \
                                  --max-objects 9000000 --max-users 900000 --max-grants 9000000";

pub(super) struct Charter {
    pub(super) process: Process,
    token: String,
    administrator_token: String,
    url: String,
    folder: TempDir,
}

impl Charter {
    /// Starts a server with its default settings on a new database, and mirrors the model to it.
    pub(super) fn load(
        world: &World<'_>,
        postgres: &Postgres,
        model: &Model,
    ) -> anyhow::Result<(Self, Footprint)> {
        let name = format!("charter_{}", model.users);
        let database = postgres.database(&name)?;
        let owner = database.owner_url.parse()?;
        tokio::runtime::Runtime::new()?.block_on(migrate(&owner, Some(&database.server_role)))?;
        let folder = world.private_folder()?;
        let store = ["--database-url", &database.server_url];
        // The first start writes the first events.
        serve(folder.path(), &store)?.stop()?;
        std::fs::write(folder.path().join("catalog.json"), catalog().to_string())?;
        install_on(folder.path(), &store, &[CREATE_APPLICATION])?;
        let charter = Self {
            process: serve(folder.path(), &store)?,
            token: std::fs::read_to_string(folder.path().join(SERVICE_TOKEN))?,
            administrator_token: std::fs::read_to_string(folder.path().join(ADMINISTRATOR_TOKEN))?,
            url: database.server_url.clone(),
            folder,
        };
        let items = items(model);
        let (sent, loading_nanos) =
            once(|| send_items_to(charter.process.port, &charter.token, &items, "created"));
        sent?;
        charter.settle()?;
        let database_bytes = Database::existing(postgres, &name)?.settle()?;
        Ok((charter, Footprint { product: "Charter", loading_nanos, database_bytes }))
    }

    pub(super) fn restart(self, options: &[&str]) -> anyhow::Result<Self> {
        self.process.stop()?;
        let process = serve(self.folder.path(), &[&["--database-url", &self.url], options].concat())?;
        let restarted = Self { process, ..self };
        restarted.settle()?;
        Ok(restarted)
    }

    /// Waits for the tables, and for the server's other work.
    pub(super) fn settle(&self) -> anyhow::Result<()> {
        wait_for_tables(self.process.port, &self.administrator_token)?;
        self.process.wait_until_idle()
    }

    pub(super) fn contender(&self) -> Contender {
        let api = Box::new(CharterApi { token: self.token.clone() });
        Contender { name: "Charter", port: self.process.port, api, is_cached: false }
    }

    pub(super) fn filter(&self, user: usize) -> Vec<u8> {
        let body = json!({"user": user_key(user), "type": "doc", "permission": READ});
        request("/api/v1/filter", &self.token, Some(&body))
    }
}

fn items(model: &Model) -> Vec<Value> {
    let mut items = vec![
        json!({"role": {"slug": "viewer", "permissions": [READ]}}),
        json!({"role": {"slug": "editor", "permissions": [READ, MANAGE]}}),
    ];
    items.extend((0..model.users).map(|user| json!({"user": {"external_id": user_key(user)}})));
    for (group, members) in model.groups.iter().enumerate() {
        let group = group_key(group);
        items.push(json!({"group": {"slug": group}}));
        items.extend(members.iter().map(|user| json!({"member": {"group": group, "user": user_key(*user)}})));
    }
    for object in model.objects() {
        let parent =
            object.parent.map_or(FOLDER.to_owned(), |folder| format!("folder:{}", folder_key(folder)));
        let mut item = json!({"type": object.object_type, "external_id": object.key, "parent": parent});
        if let Some(owner) = object.owner {
            item["owner"] = user_key(owner).into();
        }
        items.push(json!({"object": item}));
    }
    for object in model.objects() {
        let scope = format!("{}:{}", object.object_type, object.key);
        items.extend(object.shares.iter().map(|share| grant(share.subject, share.role, &scope)));
    }
    items
}

fn grant(subject: Subject, role: &str, scope: &str) -> Value {
    let subject = match subject {
        Subject::User(user) => format!("user:{}", user_key(user)),
        Subject::Group(group) => format!("group:{}", group_key(group)),
    };
    json!({"grant": {"subject": subject, "role": role, "scope": scope}})
}

struct CharterApi {
    token: String,
}

impl Api for CharterApi {
    fn request(&self, call: &Call) -> Vec<u8> {
        let object = |document: &usize| format!("doc:{}", document_key(*document));
        let post = |route: &str, body: Value| request(&format!("/api/v1/{route}"), &self.token, Some(&body));
        let list = |user: &usize| json!({"user": user_key(*user), "type": "doc", "permission": READ, "limit": PAGE_ROWS});
        match call {
            Call::Check { user, document } => post(
                "check",
                json!({"user": user_key(*user), "permission": READ, "object": object(document)}),
            ),
            Call::Batch { user, documents } => {
                let check = |document| json!({"permission": READ, "object": object(document)});
                let checks: Vec<Value> = documents.iter().map(check).collect();
                post("check/batch/short", json!({"user": user_key(*user), "checks": checks}))
            }
            Call::Readers { document } => {
                post("who-can", json!({"object": object(document), "permission": READ, "limit": PAGE_ROWS}))
            }
            Call::Readable { user } => post("allowed-objects/short", list(user)),
            Call::ReadableWithNames { user } => post("allowed-objects", list(user)),
            Call::Share { user, document } => post(
                "changes",
                json!({"changes": [grant(Subject::User(*user), "viewer", &object(document))]}),
            ),
        }
    }

    fn read(&self, call: &Call, values: &[Value]) -> Option<Allowed> {
        let answer = values.first()?;
        let key = |row: &Value| row["external_id"].as_str().map(str::to_owned);
        match call {
            Call::Check { document, .. } => allowed_among(&[*document], |_| answer["allowed"].as_bool()),
            Call::Batch { documents, .. } => allowed_among(documents, |nth| answer["allowed"][nth].as_bool()),
            // The installation's administrator reads every document too, and has no key in the application.
            Call::Readers { .. } => {
                Some(answer["users"].as_array()?.iter().filter_map(|row| key(&row["user"])).collect())
            }
            Call::Readable { .. } => serde_json::from_value(answer["external_ids"].clone()).ok(),
            Call::ReadableWithNames { .. } => answer["objects"].as_array()?.iter().map(key).collect(),
            Call::Share { .. } => None,
        }
    }
}
