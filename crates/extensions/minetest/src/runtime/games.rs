//! All servers of one host, and the tasks on them.

use super::{
    archive, backups,
    files::{self, ENTRY_BYTES_MIN},
    game::Game,
    quotas::{Quotas, Shortage},
    server::Server,
    transfer,
};
use crate::{
    settings::{HostSettings, RestartPolicy, if_found},
    tasks::{
        Action, Adoption, Arrival, DATA_FOLDERS, MOD, NEW_SERVERS, Part, READ_BYTES_MAX, Restoration, SERVER,
        Status, WORLD, WORLD_BACKUP, input_of, invalid_state, may_hold_lua,
    },
};
use charter_module_sdk::{Capabilities, Error, Progress, Result, Task, log_error};
use serde_json::json;
use std::{
    collections::{HashMap, hash_map::Entry},
    io,
    net::UdpSocket,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::Mutex,
    task::{JoinSet, block_in_place},
    time::{Instant, sleep, timeout},
};
use uuid::Uuid;

pub(crate) const SUPERVISE_EVERY: Duration = Duration::from_secs(1);
const CALL_WAIT: Duration = Duration::from_secs(3);
/// A game that crashes again within this time stays off.
const CRASH_WINDOW: Duration = Duration::from_secs(60);
const PATH_SEGMENTS_MAX: usize = 32;

/// What was done about a game without a user's request.
#[derive(Clone, Copy)]
pub(crate) enum Intervention {
    Restarted,
    GaveUp,
    Stopped(Shortage),
}

impl Intervention {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Restarted => "restarted",
            Self::GaveUp => "gave up restarting",
            Self::Stopped(Shortage::Disk) => "stopped, for lack of disk space,",
            Self::Stopped(Shortage::Quota) => "stopped, for its owner's quota,",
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
    quotas: Quotas,
}

impl Games {
    pub(crate) fn open(data_folder: PathBuf) -> io::Result<Self> {
        Ok(Self { quotas: Quotas::open(data_folder.clone())?, data_folder, by_id: Mutex::default() })
    }

    pub(crate) fn host_settings(&self) -> Result<HostSettings> {
        HostSettings::read(&self.data_folder)
    }

    pub(crate) fn capabilities(&self) -> Result<Capabilities> {
        let kinds = [WORLD, WORLD_BACKUP].into_iter().chain(self.host_settings()?.mods.then_some(MOD));
        // Every agent has this runtime, also that of a file server.
        let kinds = kinds.chain(self.data_folder.join("host.toml").exists().then_some(NEW_SERVERS));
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

    /// A server that was never used has only an owner.
    fn list_servers(&self) -> Result<Vec<u8>> {
        let ids = [self.stored_ids()?, files::ids_in(&self.data_folder.join("owners"))?].concat();
        Ok(json!(ids).to_string().into())
    }

    async fn slot(&self, id: &str) -> Result<Arc<Slot>> {
        let id = Uuid::try_parse(id).map_err(|_| Error::invalid("the id of a server is a UUID"))?.to_string();
        Ok(match self.by_id.lock().await.entry(id) {
            Entry::Occupied(known) => Arc::clone(known.get()),
            Entry::Vacant(vacant) => {
                let folder = self.data_folder.join("servers").join(vacant.key());
                let mut server = Server::open(vacant.key().clone(), folder)?;
                Arc::clone(
                    vacant.insert(Arc::new(Slot {
                        last_status: server.status().into(),
                        server: server.into(),
                    })),
                )
            }
        })
    }

    /// Does a task. Those of one server run one at a time.
    pub(crate) async fn run(&self, task: Task, progress: Progress<'_>) -> Result<Vec<u8>> {
        let action = Action::of(&task)?;
        if action == Action::ListServers {
            return self.list_servers();
        }
        let slot = self.slot(&task.object).await?;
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
        let output = self.claim_and_act(&mut server, action, &task, progress).await;
        self.note(&slot, &mut server).await;
        output
    }

    /// Publishes the state of a server before its lock is released.
    async fn note(&self, slot: &Slot, server: &mut Server) {
        let port = server.game.as_ref().map(|game| game.address.port());
        self.quotas.note_game(&server.id, server.stored.should_run, port);
        *slot.last_status.lock().await = server.status();
    }

    async fn claim_and_act(
        &self,
        server: &mut Server,
        action: Action,
        task: &Task,
        progress: Progress<'_>,
    ) -> Result<Vec<u8>> {
        // A server that has moved away may come back.
        server.is_deleted &= action != Action::Receive;
        if server.is_deleted && !matches!(action, Action::Show | Action::Delete | Action::Stop) {
            return Err(Error::refused(404, "not_found", "the server was deleted"));
        }
        let bytes = bytes_needed(server, action, task).await?;
        if let Some(bytes) = bytes {
            let host = self.host_settings()?;
            // A node that was away when a server was created has not heard whose it is.
            if !self.quotas.has_owner(&server.id) && !server.folder.exists() && !task.pseudonym.is_empty() {
                self.quotas.assign(&server.id, &task.pseudonym, &host).await?;
            }
            self.quotas.claim_bytes(&server.id, bytes, &host).await?;
        }
        let output = self.act(server, action, task, progress).await;
        if bytes.is_some() || matches!(action, Action::Stop | Action::DeleteFile | Action::DeleteBackup) {
            // The task is done, so this must not look like its failure. A claim stays until a measurement succeeds.
            self.quotas
                .measure(&server.id)
                .await
                .unwrap_or_else(|error| log_error(format_args!("server {}: {error}", server.id)));
        }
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
            Action::Configure => {
                server.stored.settings = server.stored.settings.with(input_of(task)?)?;
                server.save()?;
            }
            Action::Adopt => self.adopt(server, task).await?,
            Action::Delete => self.delete(server).await?,
            Action::Start if server.running().is_ok() => {}
            Action::Start => {
                self.quotas.claim_game(&server.id, &self.host_settings()?)?;
                self.start(server).await?;
            }
            Action::Stop if !server.stored.should_run && server.game.is_none() => {}
            Action::Stop => server.turn_off().await?,
            Action::Restart => {
                server.running()?;
                progress("stopping the game");
                server.stop_game().await?;
                progress("starting the game");
                self.start(server).await?;
            }
            Action::ReadLog => {
                return Ok(files::hide_folder(&files::end_of_log(&server.folder)?, &self.data_folder)?);
            }
            Action::SendCommand => {
                let reply = server.running()?.command(&String::from_utf8_lossy(&task.input)).await?;
                return Ok(files::hide_folder(&reply, &self.data_folder)?);
            }
            Action::ListBackups => return list(&server.folder.join("backups")),
            Action::Backup => return Ok(server.back_up()?.into()),
            Action::DeleteBackup => backups::delete(&server.folder, &task.arguments.join("/"))?,
            Action::ReadBackup | Action::SendPart => return read_part(server, action, &Part::of(task)?),
            Action::WriteBackup | Action::ReceivePart => self.write_part(server, action, task)?,
            Action::Restore => self.restore(server, input_of(task)?)?,
            Action::ListData => return list_data(server),
            Action::Receive => self.receive(server, input_of(task)?).await?,
            Action::ListServers => return self.list_servers(),
            Action::ListFiles => {
                let path = world_path(server, task)?;
                // A game that has never run has an empty world.
                let is_folder = path.is_dir() || task.arguments.is_empty();
                return if is_folder { list(&path) } else { Ok(json!(null).to_string().into()) };
            }
            Action::ReadFile => return files::read(&world_path(server, task)?),
            Action::WriteFile if may_hold_lua(&task.arguments) && !self.host_settings()?.mods => {
                return Err(Error::invalid("this node takes no mods"));
            }
            Action::WriteFile => files::write_atomically(&world_path(server, task)?, &task.input)?,
            Action::DeleteFile => {
                if_found(std::fs::remove_file(world_path(server, task)?))?;
            }
        }
        Ok(Vec::new())
    }

    async fn delete(&self, server: &mut Server) -> Result {
        server.stored.should_run = false;
        server.stop_game().await?;
        if_found(tokio::fs::remove_dir_all(&server.folder).await)?;
        server.is_deleted = true;
        Ok(self.quotas.forget(&server.id)?)
    }

    fn write_part(&self, server: &Server, action: Action, task: &Task) -> Result {
        let part = Part::of(task)?;
        if action == Action::ReceivePart {
            let path = transfer::data_path(&server.folder, &part.path)?;
            return block_in_place(|| transfer::write(&path, &part, &task.input)).map(drop);
        }
        if !self.host_settings()?.mods {
            return Err(Error::invalid("this node takes no mods"));
        }
        block_in_place(|| backups::upload(&server.folder, &part, &task.input))
    }

    fn restore(&self, server: &mut Server, mut restoration: Restoration) -> Result {
        server.status().require_restorable()?;
        restoration.may_change_mods &= self.host_settings()?.mods;
        block_in_place(|| backups::restore(&server.folder, &restoration))
    }

    /// The room stays claimed while the parts arrive, until the server is started, stopped or deleted.
    async fn receive(&self, server: &mut Server, arrival: Arrival) -> Result {
        // They come from another node, so they are checked like a user's.
        server.stored.settings = arrival.settings.with(serde_json::Map::new())?;
        // A move claims again once its game has stopped. This releases its first claim.
        self.quotas.measure(&server.id).await?;
        self.quotas.claim_bytes(&server.id, arrival.bytes, &self.host_settings()?).await?;
        Ok(server.save()?)
    }

    async fn adopt(&self, server: &Server, task: &Task) -> Result {
        let Adoption { has_own_quota } = input_of(task)?;
        let owner = if has_own_quota { &server.id } else { &task.pseudonym };
        if owner.is_empty() {
            return Err(Error::invalid("the task names no user"));
        }
        self.quotas.assign(&server.id, owner, &self.host_settings()?).await
    }

    async fn start(&self, server: &mut Server) -> Result {
        let started = self.start_game(server).await;
        server.stored.should_run = started.is_ok();
        server.save()?;
        started
    }

    async fn start_game(&self, server: &mut Server) -> Result {
        let host = self.host_settings()?;
        // A game that has crashed must not keep its port if this start fails.
        server.game = None;
        let port = self.quotas.claim_port(&server.id, server.stored.port, &host)?;
        server.game = Some(Game::start(&server.folder, &host, port, &server.stored.settings).await?);
        server.stored.port = Some(port);
        Ok(())
    }

    /// Starts a game that should run and does not, as its restart policy says, and stops one that takes too much.
    pub(crate) async fn supervise(&self, id: &str) -> Result<Option<Intervention>> {
        let slot = self.slot(id).await?;
        // A user who keeps a server busy must not keep its game from being measured.
        let wait = if self.quotas.is_measurement_due(id) { CALL_WAIT } else { Duration::ZERO };
        let Ok(mut server) = timeout(wait, slot.server.lock()).await else { return Ok(None) };
        self.note(&slot, &mut server).await;
        let intervention = if server.game.is_some() && !server.stored.should_run {
            // An earlier supervisor died in the middle of a start or a stop.
            server.stop_game().await.map(|()| None).map_err(Error::from)
        } else if server.running().is_ok() {
            self.limit(&mut server).await
        } else if server.stored.should_run {
            self.recover(&mut server).await
        } else {
            Ok(None)
        };
        self.note(&slot, &mut server).await;
        intervention
    }

    async fn limit(&self, server: &mut Server) -> Result<Option<Intervention>> {
        if self.quotas.is_measurement_due(&server.id) {
            self.quotas.measure(&server.id).await?;
        }
        let shortage = self.quotas.shortage(&server.id, &self.host_settings()?).await?;
        match shortage {
            None => files::rotate_log(&server.folder)?,
            Some(Shortage::Disk) => {
                server.stop_game().await?;
                files::add_to_log(
                    &server.folder,
                    "The disk is nearly full. The game is off until there is room.",
                )?;
            }
            Some(Shortage::Quota) => {
                server.turn_off().await?;
                files::add_to_log(
                    &server.folder,
                    "The game was stopped: its owner's servers exceed their quota.",
                )?;
            }
        }
        Ok(shortage.map(Intervention::Stopped))
    }

    async fn recover(&self, server: &mut Server) -> Result<Option<Intervention>> {
        // A fault of the host is no reason to give a game up: it starts once the fault is fixed.
        let host = self.host_settings()?;
        UdpSocket::bind((host.address, 0))?;
        if !self.quotas.has_reserve(&host)? {
            return Ok(None);
        }
        if server.game.take().is_some() {
            server.stored.crashes = server.stored.crashes.saturating_add(1);
            let is_repeated =
                server.recovered_at.replace(Instant::now()).is_some_and(|last| last.elapsed() < CRASH_WINDOW);
            if is_repeated || server.stored.settings.restart == RestartPolicy::Never {
                server.turn_off().await?;
                return Ok(Some(Intervention::GaveUp));
            }
        }
        let started = self
            .start(server)
            .await
            .map_err(|error| log_error(format_args!("server {}: {error}", server.id)));
        Ok(Some(if started.is_ok() { Intervention::Restarted } else { Intervention::GaveUp }))
    }

    /// Shows the games that they have a supervisor, for as long as this process runs. It waits for no task.
    pub(crate) async fn renew_leases(self: Arc<Self>) {
        loop {
            let slots = self.by_id.lock().await.clone();
            for (id, slot) in slots {
                if slot.last_status.lock().await.address.is_some() {
                    Game::renew_lease(&self.data_folder.join("servers").join(&id))
                        .unwrap_or_else(|error| log_error(format_args!("server {id}: {error}")));
                }
            }
            sleep(SUPERVISE_EVERY).await;
        }
    }

    /// Leaves the games to the next supervisor, unless they are set to stop with this one.
    pub(crate) async fn leave(&self) -> Result {
        if self.host_settings()?.unsupervised_seconds > 0 {
            return Ok(());
        }
        let mut stopping = JoinSet::new();
        for slot in self.by_id.lock().await.clone().into_values() {
            stopping.spawn(async move { slot.server.lock().await.stop_game().await });
        }
        Ok(stopping.join_all().await.into_iter().collect::<io::Result<()>>()?)
    }
}

/// Returns how much a task may add to its server's folder, or `None` if it adds nothing.
async fn bytes_needed(server: &mut Server, action: Action, task: &Task) -> Result<Option<u64>> {
    let is_running = server.running().is_ok();
    Ok(match action {
        Action::Configure if !server.folder.exists() => Some(ENTRY_BYTES_MIN),
        Action::Start if !is_running => Some(ENTRY_BYTES_MIN),
        // A restart that would be refused must not stop the game first.
        Action::Restart if is_running => Some(0),
        Action::Backup => Some(files::size_of(server.folder.join("world")).await? + ENTRY_BYTES_MIN),
        Action::WriteFile if task.arguments.len() > PATH_SEGMENTS_MAX => {
            return Err(Error::invalid(format!("a path has at most {PATH_SEGMENTS_MAX} segments")));
        }
        Action::WriteFile => Some(task.input.len() as u64 + task.arguments.len() as u64 * ENTRY_BYTES_MIN),
        Action::WriteBackup => {
            let part = Part::of(task)?;
            Some(part.total.unwrap_or_default().saturating_sub(part.offset).max(ENTRY_BYTES_MIN))
        }
        Action::Restore => {
            let backup = backups::find(&server.folder, &input_of::<Restoration>(task)?.backup)?;
            Some(block_in_place(|| archive::check(&backup))?)
        }
        _ => None,
    })
}

fn read_part(server: &Server, action: Action, part: &Part) -> Result<Vec<u8>> {
    let path = match action {
        Action::ReadBackup => backups::find(&server.folder, &part.path)?,
        _ => transfer::data_path(&server.folder, &part.path)?,
    };
    block_in_place(|| transfer::read(&path, part))
}

fn list(folder: &Path) -> Result<Vec<u8>> {
    Ok(json!(files::listing(folder)?).to_string().into())
}

fn list_data(server: &Server) -> Result<Vec<u8>> {
    let listed = block_in_place(|| transfer::list(&server.folder, &DATA_FOLDERS))?;
    let output = json!(listed).to_string();
    if output.len() as u64 > READ_BYTES_MAX {
        return Err(invalid_state("the list of the server's files is larger than 15 MiB"));
    }
    Ok(output.into())
}

fn world_path(server: &Server, task: &Task) -> Result<PathBuf> {
    if task.arguments.iter().any(|name| matches!(name.as_str(), "" | "." | "..") || name.contains('/')) {
        return Err(Error::invalid("the path leaves the world"));
    }
    Ok(server.folder.join("world").join(task.arguments.join("/")))
}
