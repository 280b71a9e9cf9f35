//! The module that runs Minetest servers on the host of Charter. It uses only the SDK, like any other module.

mod catalog;
mod files;
mod game;
mod routes;
mod server;
mod servers;
mod settings;

use charter_module_sdk::{Description, Host, Module, Request, Response, Result};
use servers::Servers;
use std::{path::PathBuf, process::ExitCode, sync::Arc};
use tokio_util::task::AbortOnDropHandle;

struct Minetest {
    servers: Arc<Servers>,
    supervision: AbortOnDropHandle<()>,
}

impl Module for Minetest {
    fn describe() -> Description {
        catalog::description()
    }

    async fn start(host: Host, data_folder: PathBuf) -> Result<Self> {
        let servers = Arc::new(Servers::new(host, data_folder));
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
        self.servers.stop_games().await
    }

    async fn pre_uninstall(&self) -> Result<Option<String>> {
        Ok(self.servers.first_protected().await?.map(|name| format!("server {name} is protected")))
    }

    async fn delete_data(&self) -> Result {
        self.stop().await?;
        self.servers.delete_all().await
    }
}

fn main() -> ExitCode {
    charter_module_sdk::serve::<Minetest>()
}
