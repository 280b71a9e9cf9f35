//! All servers of one host, and the tasks on them.

use super::{files, game::Game, server::Server};
use crate::{
    settings::{HostSettings, RestartPolicy, if_found},
    tasks::{Action, MOD, SERVER, Status, WORLD, WORLD_BACKUP, is_code},
};
use charter_module_sdk::{Capabilities, Error, Progress, Result, Task, log_error};
use serde_json::json;
use std::{
    collections::{HashMap, hash_map::Entry},
    io,
    net::UdpSocket,
    path::PathBuf,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::Mutex,
    task::JoinSet,
    time::{Instant, timeout},
};
use uuid::Uuid;

pub(crate) const SUPERVISE_EVERY: Duration = Duration::from_secs(1);
const CALL_WAIT: Duration = Duration::from_secs(3);
/// A game that crashes again within this time stays off.
const CRASH_WINDOW: Duration = Duration::from_secs(60);

/// What was done about a game that should run, and did not.
#[derive(Clone, Copy)]
pub(crate) enum Recovery {
    Restarted,
    GaveUp,
}

impl Recovery {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Restarted => "restarted",
            Self::GaveUp => "gave up restarting",
        }
    }
}

struct Slot {
    server: Mutex<Server>,
    /// What is shown while a long task has the server.
    last_status: Mutex<Status>,
}

pub(crate) struct Games {
    data_folder: PathBuf,
    by_id: Mutex<HashMap<String, Arc<Slot>>>,
    /// Held from the choice of a port until the game has bound it.
    starting: Mutex<()>,
}

impl Games {
    pub(crate) fn new(data_folder: PathBuf) -> Self {
        Self { data_folder, by_id: Mutex::default(), starting: Mutex::default() }
    }

    pub(crate) fn host_settings(&self) -> Result<HostSettings> {
        HostSettings::read(&self.data_folder)
    }

    pub(crate) fn capabilities(&self) -> Result<Capabilities> {
        let kinds = [WORLD, WORLD_BACKUP].into_iter().chain(self.host_settings()?.mods.then_some(MOD));
        Ok(Capabilities {
            version: env!("CARGO_PKG_VERSION").into(),
            server_types: vec![SERVER.into()],
            resource_kinds: kinds.map(Into::into).collect(),
        })
    }

    /// Returns the servers that have a folder.
    pub(crate) fn stored_ids(&self) -> io::Result<Vec<String>> {
        files::ids_in(&self.data_folder.join("servers"))
    }

    async fn slot(&self, id: &str) -> Result<Arc<Slot>> {
        let id = Uuid::try_parse(id).map_err(|_| Error::invalid("the id of a server is a UUID"))?.to_string();
        Ok(match self.by_id.lock().await.entry(id) {
            Entry::Occupied(known) => Arc::clone(known.get()),
            Entry::Vacant(place) => {
                let mut server = Server::open(self.data_folder.join("servers").join(place.key()))?;
                Arc::clone(
                    place.insert(Arc::new(Slot {
                        last_status: server.status().into(),
                        server: server.into(),
                    })),
                )
            }
        })
    }

    /// Does a task. Those of one server run one at a time.
    pub(crate) async fn run(&self, task: Task, progress: Progress<'_>) -> Result<Vec<u8>> {
        let (action, slot) = (Action::of(&task)?, self.slot(&task.object).await?);
        let mut server = match slot.server.try_lock() {
            Ok(server) => server,
            Err(_) if action == Action::Show => {
                let status = slot.last_status.lock().await;
                return Ok(json!(*status).to_string().into());
            }
            Err(_) if action.is_job() || action == Action::Delete => slot.server.lock().await,
            // A call must not run long after its caller has given up.
            Err(_) => timeout(CALL_WAIT, slot.server.lock()).await.map_err(|_| {
                Error::refused(503, "node_unavailable", "the server is busy, so nothing was done")
            })?,
        };
        // A stop that arrives during a start must not look needless.
        slot.last_status.lock().await.should_run |= action == Action::Start;
        let output = self.act(&mut server, action, &task, progress).await;
        *slot.last_status.lock().await = server.status();
        output
    }

    async fn act(
        &self,
        server: &mut Server,
        action: Action,
        task: &Task,
        progress: Progress<'_>,
    ) -> Result<Vec<u8>> {
        match action {
            Action::Show => return Ok(json!(server.status()).to_string().into()),
            _ if server.is_deleted && !matches!(action, Action::Delete | Action::Stop) => {
                return Err(Error::refused(404, "not_found", "the server was deleted"));
            }
            Action::Configure => {
                server.stored.settings = server
                    .stored
                    .settings
                    .with(serde_json::from_slice(&task.input).map_err(io::Error::from)?)?;
                server.save()?;
            }
            Action::Delete => {
                server.stored.should_run = false;
                server.stop_game().await?;
                if_found(tokio::fs::remove_dir_all(&server.folder).await)?;
                server.is_deleted = true;
            }
            Action::Start if server.running().is_ok() => {}
            Action::Start => self.start(server).await?,
            Action::Stop if !server.stored.should_run => {}
            Action::Stop => server.turn_off().await?,
            Action::Restart => {
                server.running()?;
                progress("stopping the game");
                server.stop_game().await?;
                progress("starting the game");
                self.start(server).await?;
            }
            Action::ReadLog => return Ok(files::end_of_log(&server.folder)?),
            Action::SendCommand => {
                return server.running()?.command(&String::from_utf8_lossy(&task.input)).await;
            }
            Action::ListBackups => {
                return Ok(json!(files::names_in(&server.folder.join("backups"))?).to_string().into());
            }
            Action::Backup => return Ok(server.back_up()?.into()),
            Action::ListFiles => {
                let path = world_path(server, task)?;
                return Ok(json!(path.is_dir().then(|| files::names_in(&path)).transpose()?)
                    .to_string()
                    .into());
            }
            Action::ReadFile => return files::read(&world_path(server, task)?),
            Action::WriteFile if is_code(&task.arguments) && !self.host_settings()?.mods => {
                return Err(Error::invalid("this node takes no mods"));
            }
            Action::WriteFile => files::write_atomically(&world_path(server, task)?, &task.input)?,
            Action::DeleteFile => {
                if_found(std::fs::remove_file(world_path(server, task)?))?;
            }
        }
        Ok(Vec::new())
    }

    async fn start(&self, server: &mut Server) -> Result {
        let started = self.start_game(server).await;
        server.stored.should_run = started.is_ok();
        server.save()?;
        started
    }

    async fn start_game(&self, server: &mut Server) -> Result {
        let (_starting, host) = (self.starting.lock().await, self.host_settings()?);
        let range = host.first_port..=host.last_port;
        let mut ports = server.stored.port.filter(|port| range.contains(port)).into_iter().chain(range);
        let port = ports.find(|port| UdpSocket::bind((host.address, *port)).is_ok());
        let port =
            port.ok_or_else(|| Error::refused(409, "no_port", "the host has no free port for another game"))?;
        server.game = Some(Game::start(&server.folder, &host, port, &server.stored.settings).await?);
        server.stored.port = Some(port);
        Ok(())
    }

    /// Starts a game that should run and does not, as its restart policy says.
    pub(crate) async fn recover(&self, id: &str) -> Result<Option<Recovery>> {
        let slot = self.slot(id).await?;
        let Ok(mut server) = slot.server.try_lock() else { return Ok(None) };
        *slot.last_status.lock().await = server.status();
        if !server.stored.should_run || server.running().is_ok() {
            files::rotate_log(&server.folder)?;
            return Ok(None);
        }
        // A fault of the host is no reason to give a game up: it starts once the fault is fixed.
        UdpSocket::bind((self.host_settings()?.address, 0))?;
        if server.game.take().is_some() {
            server.stored.crashes = server.stored.crashes.saturating_add(1);
            let is_repeated =
                server.recovered_at.replace(Instant::now()).is_some_and(|last| last.elapsed() < CRASH_WINDOW);
            if is_repeated || server.stored.settings.restart == RestartPolicy::Never {
                server.turn_off().await?;
                return Ok(Some(Recovery::GaveUp));
            }
        }
        let started =
            self.start(&mut server).await.map_err(|error| log_error(format_args!("server {id}: {error}")));
        Ok(Some(if started.is_ok() { Recovery::Restarted } else { Recovery::GaveUp }))
    }

    /// Stops all games in order. They start again with the runtime.
    pub(crate) async fn stop_all(&self) -> Result {
        let mut stopping = JoinSet::new();
        for slot in self.by_id.lock().await.clone().into_values() {
            stopping.spawn(async move { slot.server.lock().await.stop_game().await });
        }
        Ok(stopping.join_all().await.into_iter().collect::<io::Result<()>>()?)
    }
}

fn world_path(server: &Server, task: &Task) -> Result<PathBuf> {
    if task.arguments.iter().any(|name| matches!(name.as_str(), "" | "." | "..") || name.contains('/')) {
        return Err(Error::invalid("the path leaves the world"));
    }
    Ok(server.folder.join("world").join(task.arguments.join("/")))
}
