//! The file that describes an application: its types, permissions, roles and revision.

use super::{arguments::path, changes::post, charter::Charter, error::Error};
use crate::request::Request;
use charter_api_types::{CatalogApplied, CatalogDocument, CatalogFile};
use reqwest::Method;

impl Charter {
    /// Applies the text of the catalog file, in YAML or JSON, completely or not at all. Call this at each start. A file
    /// with a lower revision than an earlier file changes nothing, and the result then says `outdated`.
    pub async fn apply_catalog(&self, file: &str) -> Result<CatalogApplied, Error> {
        self.send_catalog(file, &[]).await
    }

    /// Returns what [`Self::apply_catalog`] would do, and changes nothing.
    pub async fn dry_run_catalog(&self, file: &str) -> Result<CatalogApplied, Error> {
        self.send_catalog(file, &[("dry_run", "true".to_owned())]).await
    }

    /// Returns the catalog file as the server has it. The namespace is the application's name.
    pub async fn catalog(&self, namespace: &str) -> Result<CatalogDocument, Error> {
        let request = Request::new(Method::GET, &path(&["catalog", namespace])?);
        self.transport.send(request, None, |file: &CatalogDocument| file.namespace.is_some()).await
    }

    async fn send_catalog(&self, file: &str, query: &[(&str, String)]) -> Result<CatalogApplied, Error> {
        let request = post("/catalog", &CatalogFile { file: file.to_owned() })?.query(query);
        self.transport.send(request, self.acts_for.as_deref(), |_| true).await
    }
}
