//! One server: its folder, what is stored of it, and its game.

use crate::{
    files::{self, write_atomically},
    game::Game,
    settings::{ServerSettings, if_found},
};
use charter_module_sdk::{Error, Result};
use rustix::process::Signal;
use serde::{Deserialize, Serialize};
use std::{io, path::PathBuf};
use tokio::time::Instant;

const STORED: &str = "server.json";

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Stored {
    /// Whether the game is started again after a crash, and with the module.
    pub(crate) should_run: bool,
    /// The port that it had last, and gets again if that is free.
    pub(crate) port: Option<u16>,
    pub(crate) settings: ServerSettings,
}

pub(crate) struct Server {
    pub(crate) folder: PathBuf,
    pub(crate) stored: Stored,
    pub(crate) game: Option<Game>,
    /// When the module last restarted the game on its own initiative.
    pub(crate) recovered_at: Option<Instant>,
}

impl Server {
    pub(crate) fn open(folder: PathBuf) -> io::Result<Self> {
        let stored =
            if_found(std::fs::read(folder.join(STORED)))?.map(|bytes| serde_json::from_slice(&bytes));
        Ok(Self { folder, stored: stored.transpose()?.unwrap_or_default(), game: None, recovered_at: None })
    }

    pub(crate) fn save(&self) -> io::Result<()> {
        write_atomically(&self.folder.join(STORED), &serde_json::to_vec(&self.stored)?)
    }

    pub(crate) fn running(&mut self) -> Result<&mut Game> {
        self.game.take_if(|game| !game.is_running());
        self.game.as_mut().ok_or_else(|| Error::refused(409, "invalid_state", "the server is not running"))
    }

    pub(crate) async fn stop_game(&mut self) -> io::Result<()> {
        match self.game.take() {
            Some(game) => game.stop().await,
            None => Ok(()),
        }
    }

    /// Stops the game until a user starts it.
    pub(crate) async fn turn_off(&mut self) -> io::Result<()> {
        self.stored.should_run = false;
        self.stop_game().await?;
        self.save()
    }

    /// The game is paused meanwhile, so that all files are of one instant.
    pub(crate) fn back_up(&self) -> io::Result<String> {
        self.game.iter().try_for_each(|game| game.signal(Signal::STOP))?;
        let name = tokio::task::block_in_place(|| files::back_up(&self.folder));
        self.game.iter().try_for_each(|game| game.signal(Signal::CONT))?;
        name
    }
}
