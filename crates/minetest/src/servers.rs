//! All servers of this host, and what the module does with them on its own initiative.

use crate::{
    catalog::{READ, RESTART, SERVER, START, STOP},
    game::Game,
    server::Server,
    settings::{HostSettings, if_found},
};
use charter_module_sdk::{Error, Host, Object, Result, log_error, log_info};
use std::{
    collections::{HashMap, hash_map::Entry},
    net::UdpSocket,
    path::PathBuf,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::{Mutex, OwnedMutexGuard},
    task::JoinSet,
    time::{Instant, sleep},
};

const SUPERVISE_EVERY: Duration = Duration::from_secs(1);
/// A game that crashes again within this time stays off.
const CRASH_WINDOW: Duration = Duration::from_secs(60);

pub(crate) struct Servers {
    host: Host,
    data_folder: PathBuf,
    by_id: Mutex<HashMap<String, Arc<Mutex<Server>>>>,
    /// Held from the choice of a port until the game has bound it.
    starting: Mutex<()>,
}

impl Servers {
    pub(crate) fn new(host: Host, data_folder: PathBuf) -> Self {
        Self { host, data_folder, by_id: Mutex::default(), starting: Mutex::default() }
    }

    /// Returns the server of an object, for one piece of work at a time.
    pub(crate) async fn lock(&self, object: &Object) -> Result<OwnedMutexGuard<Server>> {
        let server = match self.by_id.lock().await.entry(object.id.clone()) {
            Entry::Occupied(known) => Arc::clone(known.get()),
            Entry::Vacant(place) => {
                let server = Server::open(self.data_folder.join("servers").join(&object.id))?;
                Arc::clone(place.insert(Arc::new(Mutex::new(server))))
            }
        };
        Ok(server.lock_owned().await)
    }

    /// Starts the game. The start was recorded before it, so a failure is recorded too.
    pub(crate) async fn start(&self, object: &Object, server: &mut Server) -> Result {
        let started = self.start_game(server).await;
        server.stored.should_run = started.is_ok();
        server.save()?;
        if started.is_err() {
            self.host.record(START, &object.reference(), "could not start").await?;
        }
        started
    }

    async fn start_game(&self, server: &mut Server) -> Result {
        let (_starting, host) = (self.starting.lock().await, HostSettings::read(&self.data_folder)?);
        let range = host.first_port..=host.last_port;
        let mut ports = server.stored.port.filter(|port| range.contains(port)).into_iter().chain(range);
        let port = ports.find(|port| UdpSocket::bind((host.address, *port)).is_ok());
        let port =
            port.ok_or_else(|| Error::refused(409, "no_port", "the host has no free port for another game"))?;
        server.game = Some(Game::start(&server.folder, &host, port, &server.stored.settings).await?);
        server.stored.port = Some(port);
        Ok(())
    }

    pub(crate) async fn supervise(self: Arc<Self>) {
        loop {
            self.supervise_once().await.unwrap_or_else(log_error);
            sleep(SUPERVISE_EVERY).await;
        }
    }

    async fn supervise_once(&self) -> Result {
        // Taken before the objects are listed, so that a server created in between does not look deleted.
        let mut deleted = self.by_id.lock().await.clone();
        for object in self.host.allowed_objects(READ, SERVER).await? {
            deleted.remove(&object.id);
            self.recover(&object)
                .await
                .unwrap_or_else(|error| log_error(format_args!("server {}: {error}", object.id)));
        }
        for (id, server) in deleted {
            server.lock().await.stop_game().await?;
            self.by_id.lock().await.remove(&id);
            log_info(format_args!("server {id} was deleted"));
        }
        Ok(())
    }

    async fn recover(&self, object: &Object) -> Result {
        let mut server = self.lock(object).await?;
        if !server.stored.should_run || server.running().is_ok() {
            return Ok(());
        }
        if server.recovered_at.is_some_and(|last| last.elapsed() < CRASH_WINDOW) {
            self.host.record(STOP, &object.reference(), "gave up restarting").await?;
            return Ok(server.turn_off().await?);
        }
        self.host.record(RESTART, &object.reference(), "restarted").await?;
        server.recovered_at = Some(Instant::now());
        self.start(object, &mut server).await
    }

    pub(crate) async fn stop_games(&self) -> Result {
        let mut stopping = JoinSet::new();
        for server in self.by_id.lock().await.clone().into_values() {
            stopping.spawn(async move { server.lock().await.stop_game().await });
        }
        Ok(stopping.join_all().await.into_iter().collect::<std::io::Result<()>>()?)
    }

    pub(crate) async fn first_protected(&self) -> Result<Option<String>> {
        for object in self.host.allowed_objects(READ, SERVER).await? {
            if self.lock(&object).await?.stored.settings.protected {
                return Ok(Some(object.name));
            }
        }
        Ok(None)
    }

    pub(crate) async fn delete_all(&self) -> Result {
        if_found(tokio::fs::remove_dir_all(self.data_folder.join("servers")).await)?;
        Ok(())
    }
}
