//! Deploys and supervises the games of one host.

mod archive;
mod backups;
pub(crate) mod files;
mod game;
pub(crate) mod games;
mod process;
mod quotas;
mod server;
#[cfg(test)]
mod tests;
mod transfer;

use charter_module_sdk::{Capabilities, Progress, Result, Runtime, Task, log_error, log_info};
use games::{Games, SUPERVISE_EVERY};
use std::{path::PathBuf, sync::Arc};
use tokio_util::task::AbortOnDropHandle;

/// The runtime behind an agent. It keeps its games running without a connection too.
pub struct MinetestRuntime {
    games: Arc<Games>,
    supervision: AbortOnDropHandle<()>,
}

impl Runtime for MinetestRuntime {
    async fn start(data_folder: PathBuf) -> Result<Self> {
        let games = Arc::new(Games::open(data_folder)?);
        tokio::spawn(Arc::clone(&games).renew_leases());
        Ok(Self { supervision: AbortOnDropHandle::new(tokio::spawn(supervise(Arc::clone(&games)))), games })
    }

    fn capabilities(&self) -> Result<Capabilities> {
        self.games.capabilities()
    }

    async fn run(&self, task: Task, progress: Progress<'_>) -> Result<Vec<u8>> {
        self.games.run(task, progress).await
    }

    async fn stop(&self) -> Result {
        self.supervision.abort();
        self.games.leave().await
    }
}

async fn supervise(games: Arc<Games>) {
    loop {
        for id in games.stored_ids().map_err(log_error).unwrap_or_default() {
            match games.supervise(&id).await {
                Ok(None) => {}
                Ok(Some(done)) => log_info(format_args!("{} server {id}", done.as_str())),
                Err(error) => log_error(format_args!("server {id}: {error}")),
            }
        }
        tokio::time::sleep(SUPERVISE_EVERY).await;
    }
}
