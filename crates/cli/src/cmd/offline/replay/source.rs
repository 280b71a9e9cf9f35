//! A log to read: in a store, or in an exported file, which is first checked and read into memory.

use super::{open_reader, tool_failure};
use crate::{app::App, exit::Outcome};
use charter_events::Offset;
use charter_replay_tools::{Progress, import::load};
use charter_server::store::{Access, OpenStore, StoreArgs, store_failure};
use charter_store::{LogStore, MemoryStore, SecretStore};
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct LogSourceArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Read an exported log instead of a store; `-` is stdin. It is loaded into memory
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
}

pub(crate) enum Log {
    /// A log in a store.
    InStore(OpenStore),
    /// A log that was read from a file.
    InMemory(MemoryStore),
}

impl LogSourceArgs {
    /// Opens the log for reading only.
    pub(crate) async fn open(&self, app: &App) -> Outcome<Log> {
        match &self.file {
            Some(path) => {
                self.store.refuse_beside_file(path)?;
                from_file(app, path).await.map(Log::InMemory)
            }
            None => Ok(self.store.location()?.open(Access::ReadOnly).await.map(Log::InStore)?),
        }
    }
}

async fn from_file(app: &App, path: &Path) -> Outcome<MemoryStore> {
    let mut bar = None;
    let read = load(open_reader(path)?.as_mut(), |Progress { at, end }| {
        bar.get_or_insert_with(|| app.out.progress("reading", Some(end.get()))).set_position(at.get());
    })
    .await;
    if let Some(bar) = bar {
        bar.finish();
    }
    read.map_err(|error| tool_failure(&error))
}

impl Log {
    pub(crate) fn store(&self) -> &dyn LogStore {
        match self {
            Self::InStore(opened) => opened.store.as_ref(),
            Self::InMemory(store) => store,
        }
    }

    /// Returns the secrets that are stored beside the log. A file has none.
    pub(crate) fn secrets(&self) -> Option<&dyn SecretStore> {
        match self {
            Self::InStore(opened) => Some(opened.store.as_ref()),
            Self::InMemory(_) => None,
        }
    }

    pub(crate) async fn head_offset(&self) -> Outcome<Offset> {
        Ok(self.store().head().await.map_err(|error| store_failure(&error))?.offset)
    }

    pub(crate) async fn close(self) {
        if let Self::InStore(opened) = self {
            opened.close().await;
        }
    }
}
