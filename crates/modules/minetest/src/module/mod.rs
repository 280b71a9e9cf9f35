//! The module: its API, and on which node each server is.

mod adoption;
mod catalog;
mod deleted;
mod jobs;
mod routes;
mod servers;
mod work;

use charter_module_sdk::{Description, Host, Module, Object, Request, Response, Result};
use servers::Servers;
use std::{path::PathBuf, sync::Arc};
use tokio_util::task::AbortOnDropHandle;

/// The module, which a server runs.
pub struct MinetestModule {
    servers: Arc<Servers>,
    supervision: AbortOnDropHandle<()>,
}

impl Module for MinetestModule {
    fn describe() -> Description {
        catalog::description()
    }

    async fn start(host: Host, data_folder: PathBuf) -> Result<Self> {
        let servers = Arc::new(Servers::open(host, data_folder)?);
        Ok(Self {
            supervision: AbortOnDropHandle::new(tokio::spawn(Arc::clone(&servers).supervise())),
            servers,
        })
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        routes::handle(&self.servers, &request).await
    }

    async fn stop(&self) -> Result {
        self.supervision.abort();
        self.servers.local.stop_all().await
    }

    async fn pre_delete_object(&self, object: Object) -> Result<Option<String>> {
        Ok(self.servers.objection_to(&object.id, &object.name).await)
    }

    async fn pre_uninstall(&self) -> Result<Option<String>> {
        self.servers.objection().await
    }

    async fn delete_data(&self) -> Result {
        self.stop().await?;
        self.servers.delete_all().await
    }
}
