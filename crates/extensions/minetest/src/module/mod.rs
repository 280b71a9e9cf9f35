//! The module: its API, and on which node each server is.

mod adoption;
mod backups;
mod catalog;
mod deleted;
mod jobs;
mod listings;
mod move_state;
mod moves;
mod placement;
mod routes;
mod screens;
mod servers;
mod uninstall;
mod work;

use charter_module_sdk::{
    Description, Host, Module, Object, Request, Response, Result, UninstallOutlook, screens::Screens,
};
use servers::Servers;
use std::{path::PathBuf, sync::Arc};
use tokio_util::task::AbortOnDropHandle;

/// The module, which a server runs.
pub struct MinetestModule {
    servers: Arc<Servers>,
    supervision: AbortOnDropHandle<()>,
    settling: AbortOnDropHandle<()>,
}

impl Module for MinetestModule {
    fn describe() -> Description {
        catalog::description()
    }

    fn screens() -> Option<Screens> {
        Some(screens::description())
    }

    async fn start(host: Host, data_folder: PathBuf) -> Result<Self> {
        let servers = Arc::new(Servers::open(host, data_folder)?);
        tokio::spawn(Arc::clone(&servers.local).renew_leases());
        Ok(Self {
            settling: AbortOnDropHandle::new(tokio::spawn(moves::keep_settling(Arc::clone(&servers)))),
            supervision: AbortOnDropHandle::new(tokio::spawn(Arc::clone(&servers).supervise())),
            servers,
        })
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        routes::handle(&self.servers, &request).await
    }

    async fn stop(&self) -> Result {
        self.supervision.abort();
        self.settling.abort();
        self.servers.local.leave().await
    }

    async fn pre_delete_object(&self, object: Object) -> Result<Option<String>> {
        Ok(self.servers.objection_to(&object.id, &object.name).await)
    }

    async fn preview_uninstall(&self) -> Result<UninstallOutlook> {
        uninstall::preview(&self.servers).await
    }

    async fn pre_uninstall(&self) -> Result<Option<String>> {
        uninstall::objection(&self.servers).await
    }

    async fn delete_data(&self) -> Result {
        self.supervision.abort();
        self.settling.abort();
        uninstall::delete_all(&self.servers).await
    }
}
