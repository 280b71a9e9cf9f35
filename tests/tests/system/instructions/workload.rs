//! An application with users, folders and documents, and the requests that are counted.

use anyhow::{Context, ensure};
use charter_tests::{Caller, Response};
use serde_json::{Value, json};

const USERS: usize = 20;
const FOLDERS: usize = 4;
const DOCUMENTS: usize = 100;
const READ: &str = "docs.doc.read";

#[derive(Debug, Clone, Copy)]
pub(super) enum Request {
    /// A service asks with Charter's ids.
    Check,
    /// The application asks with its own ids.
    ApplicationCheck,
    /// A service asks about all documents for one user.
    Batch,
    Filter,
    /// The application gives a user a role on a document.
    Share,
}

impl Request {
    pub(super) const ALL: [Self; 5] =
        [Self::Check, Self::ApplicationCheck, Self::Batch, Self::Filter, Self::Share];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Check => "check",
            Self::ApplicationCheck => "application-check",
            Self::Batch => "batch",
            Self::Filter => "filter",
            Self::Share => "share",
        }
    }

    /// How many requests a round has.
    pub(super) const fn repeats(self) -> usize {
        match self {
            Self::Check | Self::ApplicationCheck | Self::Filter => 200,
            Self::Batch | Self::Share => 40,
        }
    }
}

pub(super) struct Workload {
    application: Caller,
    service: Caller,
    user_ids: Vec<String>,
    document_ids: Vec<String>,
    /// Counts the shares, so that none repeats an earlier share.
    shares: usize,
}

async fn post(caller: &Caller, path: &str, body: Value) -> anyhow::Result<Response> {
    let response = caller.post(&format!("/api/v1{path}"), &body).await?;
    ensure!(matches!(response.status, 200 | 201), "{path}: {response:?}");
    Ok(response)
}

/// Sends a request that returns a token, and returns the token's caller.
async fn caller_from(administrator: &Caller, path: &str, body: Value) -> anyhow::Result<Caller> {
    let response = post(administrator, path, body).await?;
    let secret = response.text("secret").context("the response has no secret")?;
    Ok(Caller::new(administrator.url(), Some(secret.to_owned())))
}

/// Applies changes, and returns the ids of what they created.
async fn create(application: &Caller, changes: impl Iterator<Item = Value>) -> anyhow::Result<Vec<String>> {
    let response = post(application, "/changes", json!({"changes": Vec::from_iter(changes)})).await?;
    let results = response.body["results"].as_array().context("the response has no results")?;
    Ok(results.iter().filter_map(|result| result["id"].as_str().map(str::to_owned)).collect())
}

fn object(object_type: &str, id: &str, parent: &str) -> Value {
    json!({"object": {"type": object_type, "external_id": id, "name": id, "parent": format!("folder:{parent}")}})
}

/// Each user may read half of the folders.
const fn may_read(user: usize, folder: usize) -> bool {
    (user + folder).is_multiple_of(2)
}

fn catalog() -> Value {
    let permission = |key: &str, on: &str| json!({"key": key, "description": key, "object_types": [on]});
    let [create, manage] = ["docs.doc.create", "docs.doc.manage"];
    json!({
        "namespace": "docs",
        "permissions": [permission(READ, "doc"), permission(create, "folder"), permission(manage, "doc")],
        "object_types": [{"name": "doc", "read": READ, "create": create, "manage": manage}],
        "roles": [{"slug": "viewer", "permissions": [READ]}],
    })
}

impl Workload {
    pub(super) async fn create(administrator: &Caller) -> anyhow::Result<Self> {
        let new_application = json!({"name": "docs", "folder": "docs", "catalog": catalog()});
        let application = caller_from(administrator, "/integrations", new_application).await?;
        post(administrator, "/users", json!({"username": "asker", "kind": "service"})).await?;
        let to_ask =
            json!({"subject": "user:asker", "permissions": ["core.decision.read"], "scope": "global"});
        post(administrator, "/grants", to_ask).await?;
        let service = caller_from(administrator, "/users/asker/tokens", json!({"name": "checks"})).await?;

        let users = (0..USERS).map(|user| json!({"user": {"external_id": format!("u{user}")}}));
        let user_ids = create(&application, users).await?;
        create(&application, (0..FOLDERS).map(|folder| object("folder", &format!("f{folder}"), "docs")))
            .await?;
        let documents =
            (0..DOCUMENTS).map(|it| object("doc", &format!("d{it}"), &format!("f{}", it % FOLDERS)));
        let document_ids = create(&application, documents).await?;
        let pairs = (0..USERS).flat_map(|user| (0..FOLDERS).map(move |folder| (user, folder)));
        let access = pairs.filter(|&(user, folder)| may_read(user, folder)).map(|(user, folder)| {
            let subject = format!("user:u{user}");
            json!({"access": {"subject": subject, "scope": format!("folder:f{folder}"), "role": "viewer"}})
        });
        create(&application, access).await?;
        Ok(Self { application, service, user_ids, document_ids, shares: 0 })
    }

    pub(super) async fn send_round(&mut self, request: Request) -> anyhow::Result<()> {
        for number in 0..request.repeats() {
            self.send(request, number % USERS, number / USERS).await?;
        }
        Ok(())
    }

    async fn send(&mut self, request: Request, user: usize, document: usize) -> anyhow::Result<()> {
        let user_id = &self.user_ids[user];
        let by_id = |id: &String| json!({"permission": READ, "object": format!("doc:{id}")});
        let is_allowed = may_read(user, document % FOLDERS);
        match request {
            Request::Check => {
                let mut check = by_id(&self.document_ids[document]);
                check["user"] = json!(user_id);
                assert_eq!(post(&self.service, "/check", check).await?.body["allowed"], is_allowed);
            }
            Request::ApplicationCheck => {
                let object = format!("doc:d{document}");
                let check = json!({"user": format!("u{user}"), "permission": READ, "object": object});
                assert_eq!(post(&self.application, "/check", check).await?.body["allowed"], is_allowed);
            }
            Request::Batch => {
                let checks: Vec<Value> = self.document_ids.iter().map(by_id).collect();
                let batch = json!({"user": user_id, "checks": checks});
                let answers = post(&self.service, "/check/batch", batch).await?.body;
                assert_eq!(answers["results"][document]["allowed"], is_allowed);
            }
            Request::Filter => {
                let question = json!({"user": format!("u{user}"), "permission": READ, "type": "doc"});
                post(&self.application, "/filter", question).await?;
            }
            Request::Share => {
                let subject = format!("user:u{}", self.shares % USERS);
                let scope = format!("doc:d{}", self.shares / USERS);
                self.shares += 1;
                post(
                    &self.application,
                    "/grants",
                    json!({"subject": subject, "role": "viewer", "scope": scope}),
                )
                .await?;
            }
        }
        Ok(())
    }
}
