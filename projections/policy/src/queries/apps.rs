//! Queries for apps.

use crate::{AppDeploys, Policy};
use charter_events::{ExternalId, ObjectId, names::APP};
use std::sync::Arc;

impl Policy {
    /// Returns the deploys of the app `TENANT/APP`.
    pub fn app(&self, name: &str) -> Option<&AppDeploys> {
        self.apps.get(name).map(Arc::as_ref)
    }

    /// Returns all apps with a deploy, ordered by name.
    pub fn apps(&self) -> impl Iterator<Item = (&ExternalId, &AppDeploys)> {
        self.apps.iter().map(|(name, deploys)| (name, deploys.as_ref()))
    }

    /// Returns the object on which the permissions for an app are checked. Objects of a type that another namespace
    /// registered under the same name are no apps.
    pub fn app_object(&self, name: &str) -> Option<ObjectId> {
        self.object_type(APP).filter(|known| known.namespace.is_core())?;
        self.object_by_external_id(APP, name)
    }
}
