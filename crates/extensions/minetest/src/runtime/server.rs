//! One server: its folder, what is stored of it, and its game.

use super::{
    backups,
    files::{self, write_atomically},
    game::Game,
};
use crate::{
    settings::{ServerSettings, if_found},
    tasks::{Status, not_running},
};
use charter_module_sdk::Result;
use serde::{Deserialize, Serialize};
use std::{io, path::PathBuf};
use tokio::time::Instant;

const STORED: &str = "server.json";

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Stored {
    /// Whether the game is started again after a crash, and with the runtime.
    pub(crate) should_run: bool,
    /// The port that it had last, and gets again if that is free.
    pub(crate) port: Option<u16>,
    #[serde(default)]
    pub(crate) crashes: u32,
    pub(crate) settings: ServerSettings,
}

pub(crate) struct Server {
    pub(crate) id: String,
    pub(crate) folder: PathBuf,
    pub(crate) stored: Stored,
    /// A game that has ended stays here until that is noticed.
    pub(crate) game: Option<Game>,
    /// When the game was last restarted after a crash.
    pub(crate) recovered_at: Option<Instant>,
    /// A task that was on its way must not bring a deleted server back.
    pub(crate) is_deleted: bool,
}

impl Server {
    pub(crate) fn open(id: String, folder: PathBuf) -> io::Result<Self> {
        let stored =
            if_found(std::fs::read(folder.join(STORED)))?.map(|bytes| serde_json::from_slice(&bytes));
        backups::undo_interrupted_restore(&folder)?;
        let game = Game::find(&folder)?;
        Ok(Self {
            id,
            folder,
            stored: stored.transpose()?.unwrap_or_default(),
            game,
            recovered_at: None,
            is_deleted: false,
        })
    }

    pub(crate) fn save(&self) -> io::Result<()> {
        write_atomically(&self.folder.join(STORED), &serde_json::to_vec(&self.stored)?)
    }

    pub(crate) fn running(&mut self) -> Result<&mut Game> {
        self.game.as_mut().and_then(|game| game.is_running().then_some(game)).ok_or_else(not_running)
    }

    pub(crate) fn status(&mut self) -> Status {
        let Stored { should_run, crashes, .. } = self.stored;
        Status {
            address: self.running().ok().map(|game| game.address),
            should_run,
            crashes,
            settings: self.stored.settings.clone(),
        }
    }

    pub(crate) async fn stop_game(&mut self) -> io::Result<()> {
        if let Some(game) = &mut self.game {
            game.stop().await?;
        }
        self.game = None;
        Ok(())
    }

    /// Stops the game until a user starts it.
    pub(crate) async fn turn_off(&mut self) -> io::Result<()> {
        self.stored.should_run = false;
        let saved = self.save();
        self.stop_game().await.and(saved)
    }

    /// The game is paused meanwhile, so that all files are of one instant.
    pub(crate) fn back_up(&mut self) -> Result<String> {
        self.game.iter_mut().try_for_each(Game::pause)?;
        let name = tokio::task::block_in_place(|| files::back_up(&self.folder));
        self.game.iter().try_for_each(Game::resume)?;
        Ok(name?)
    }
}
