//! The calls that share, and that state items, roles or the catalog.

use crate::failure::{Failure, access_of};
use charter_client::{
    application::{Access, Charter, Error, RoleOptions, Timestamp},
    types::{CatalogChange, ChangeItem, ItemResult},
};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
pub(crate) struct Sharing {
    object: String,
    subject: String,
    role: Option<String>,
    permissions: Option<Vec<String>>,
    expires_at: Option<Timestamp>,
}

impl Sharing {
    pub(crate) async fn share(&self, client: &Charter) -> Result<(), Failure> {
        Ok(client.share(&self.object, &self.subject, &self.access()?, self.expires_at).await?)
    }

    pub(crate) async fn unshare(&self, client: &Charter) -> Result<(), Failure> {
        Ok(client.unshare(&self.object, &self.subject, &self.access()?).await?)
    }

    fn access(&self) -> Result<Access, Failure> {
        access_of(self.role.as_deref(), self.permissions.as_deref())
    }
}

#[derive(Deserialize)]
pub(crate) struct Applying {
    changes: Vec<ChangeItem>,
    #[serde(default)]
    dry_run: bool,
}

impl Applying {
    pub(crate) async fn make(&self, client: &Charter) -> Result<Value, Error> {
        let results = if self.dry_run {
            client.dry_run(&self.changes).await?
        } else {
            client.apply(&self.changes).await?
        };
        Ok(outcomes(&results))
    }
}

#[derive(Deserialize)]
pub(crate) struct Guarding {
    permission: String,
    object: String,
    #[serde(flatten)]
    applying: Applying,
}

impl Guarding {
    pub(crate) async fn make(&self, client: &Charter) -> Result<Value, Error> {
        let Applying { changes, dry_run } = &self.applying;
        let results = if *dry_run {
            client.dry_run_guarded(&self.permission, &self.object, changes).await?
        } else {
            client.apply_guarded(&self.permission, &self.object, changes).await?
        };
        Ok(outcomes(&results))
    }
}

fn outcomes(results: &[ItemResult]) -> Value {
    results.iter().map(|result| json!(result.outcome)).collect()
}

#[derive(Deserialize)]
pub(crate) struct RoleTerms {
    slug: String,
    permissions: Vec<String>,
    revision: Option<u32>,
    name: Option<String>,
}

impl RoleTerms {
    pub(crate) async fn make(&self, client: &Charter) -> Result<(), Error> {
        let mut options = RoleOptions::default();
        if let Some(name) = &self.name {
            options = options.name(name);
        }
        if let Some(revision) = self.revision {
            options = options.revision(revision);
        }
        client.put_role(&self.slug, &self.permissions, options).await
    }
}

#[derive(Deserialize)]
pub(crate) struct CatalogFile {
    file: String,
    #[serde(default)]
    dry_run: bool,
}

impl CatalogFile {
    pub(crate) async fn make(&self, client: &Charter) -> Result<Value, Error> {
        let applied = if self.dry_run {
            client.dry_run_catalog(&self.file).await?
        } else {
            client.apply_catalog(&self.file).await?
        };
        let changes: Vec<String> = applied.changes.iter().map(describe).collect();
        Ok(json!({"revision": applied.revision, "outdated": applied.outdated, "changes": changes}))
    }
}

fn describe(change: &CatalogChange) -> String {
    let word = |value: Value| value.as_str().unwrap_or_default().to_owned();
    format!("{} {} {}", word(json!(change.change)), word(json!(change.kind)), change.name)
}
