//! Moves a server to another node: stops it, copies its files, starts it there, and only then changes its placement.
//! Whatever fails or crashes, [`settle`] keeps the copy that the placement names, and deletes the other.

use super::{
    adoption,
    catalog::{CHOOSE_NODE, CREATE, INSTALL_MODS, MANAGE},
    move_state::{MoveLock, MoveProgress, MoveRecord},
    placement,
    servers::{Servers, unless_removed},
    work::require_support,
};
use crate::{
    runtime::{files::ENTRY_BYTES_MIN, games::SUPERVISE_EVERY},
    settings::ServerSettings,
    tasks::{Action, Arrival, Part, StoredFile, invalid_state, is_of_a_mod},
};
use charter_module_sdk::{Error, Job, Node, Object, Request, Response, Result, Task, log_error};
use serde::Deserialize;
use serde_json::json;
use std::{io, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep, timeout_at};

/// Less than a request may take.
const WAIT_MAX: Duration = Duration::from_secs(20);
/// Less than a task may have.
const PART_BYTES: u64 = 1024 * 1024;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct MoveOrder {
    node: String,
    /// For a server whose node was removed: it begins again without its world.
    #[serde(default)]
    empty: bool,
}

struct Move {
    servers: Arc<Servers>,
    object: Object,
    target: Node,
    record: MoveRecord,
    settings: ServerSettings,
    is_empty: bool,
    may_bring_mods: bool,
    _lock: MoveLock,
}

/// Answers the request of a user who manages the server.
pub(crate) async fn begin(servers: &Arc<Servers>, request: &Request, object: Object) -> Result<Response> {
    let deadline = Instant::now() + WAIT_MAX;
    let planned = Move::plan(servers, request, object.clone()).await?;
    let node = planned.target.name.clone();
    let running = planned.record.should_run;
    let moved = json!({"id": object.external_id, "name": object.name, "node": node, "running": running});
    let bytes = room_for(&planned.files().await?);
    request.host.record(MANAGE, &object.reference(), &format!("began to move, to node {node},")).await?;
    servers.moves.save(&object.id, &planned.record)?;
    servers.moves.set_progress(&object.id, MoveProgress::Running { copied_bytes: 0 });
    // Before the game is stopped, so that a node without room costs its players nothing.
    let prepared = async {
        planned.make_room(bytes).await?;
        adoption::assign_to_caller(servers, request, &object, &planned.target.id).await
    };
    let prepared = prepared.await;
    match timeout_at(deadline, tokio::spawn(planned.run(prepared))).await {
        Ok(ended) => ended.map_err(io::Error::from)?.map(|()| Response::json(&moved)),
        Err(_) => {
            let progress = servers.moves.progress(&object.id);
            Ok(Response { status: 202, ..Response::json(&json!({"move": progress})) })
        }
    }
}

impl Move {
    /// Checks all that can be checked without a change.
    async fn plan(servers: &Arc<Servers>, request: &Request, object: Object) -> Result<Self> {
        request.host.require_global(CHOOSE_NODE).await?;
        let order: MoveOrder = request.json()?;
        let target = placement::node_named(servers, &order.node).await?;
        require_support(Some(&target), CREATE)?;
        adoption::require_may_use(request, &target.id).await?;
        let lock = servers.moves.lock(&object.id).await?;
        let from = servers.node_of(&object.id).await?;
        if from == target.id {
            return Err(invalid_state("the server is on this node already"));
        }
        if servers.moves.record(&object.id)?.is_some() {
            return Err(invalid_state("the last move still has to clean up: connect both of its nodes"));
        }
        placement::require_not_lost(servers, request, &object).await?;
        if servers.host.jobs(&object.reference()).await?.iter().any(Job::is_open) {
            return Err(invalid_state("the server has open jobs: wait for them, or cancel them"));
        }
        if servers.ids_on(&target.id, Some(request)).await?.contains(&object.id) {
            return Err(invalid_state("that node has files of this server already: try `POST find-servers`"));
        }
        let status = unless_removed(servers.status(Some(request), &object.id).await)?;
        if status.is_some() && order.empty {
            return Err(invalid_state("`empty` is only for a server whose node was removed"));
        }
        if status.is_none() && !order.empty {
            let detail = "the server's node was removed: with `\"empty\": true` it moves without its world";
            return Err(Error::refused(410, "node_removed", detail));
        }
        let record = MoveRecord {
            should_run: status.as_ref().is_some_and(|status| status.should_run),
            was_stored: !order.empty && servers.ids_on(&from, Some(request)).await?.contains(&object.id),
            from,
            to: target.id.clone(),
        };
        let takes_mods = require_support(Some(&target), INSTALL_MODS).is_ok();
        Ok(Self {
            servers: Arc::clone(servers),
            object,
            target,
            record,
            settings: status.map(|status| status.settings).unwrap_or_default(),
            is_empty: order.empty,
            may_bring_mods: takes_mods && adoption::has_global(request, INSTALL_MODS).await?,
            _lock: lock,
        })
    }

    async fn files(&self) -> Result<Vec<StoredFile>> {
        if self.is_empty {
            return Ok(Vec::new());
        }
        let files: Vec<StoredFile> = self.servers.ask(None, Action::ListData.task(&self.object.id)).await?;
        if !self.may_bring_mods && files.iter().any(|file| file.bytes.is_some() && is_of_a_mod(&file.path)) {
            let detail =
                format!("the world has mods: that needs `{INSTALL_MODS}`, and a node that takes mods");
            return Err(invalid_state(detail));
        }
        Ok(files)
    }

    async fn on_target(&self, task: Task) -> Result {
        self.servers.run_on(&self.target.id, None, task).await.map(drop)
    }

    async fn make_room(&self, bytes: u64) -> Result {
        let arrival = Arrival { settings: self.settings.clone(), bytes };
        self.on_target(Action::Receive.task_with(&self.object.id, &arrival)).await
    }

    /// It may outlast its request, so it acts on the module's own initiative.
    async fn run(self, prepared: Result) -> Result {
        let id = &self.object.id;
        let moved = if prepared.is_ok() { self.copy_and_switch().await } else { prepared };
        // Neither of the next two changes the outcome. Settling is tried again until it succeeds.
        let report = |error: Error| log_error(format_args!("server {id}: {error}"));
        settle(&self.servers, id).await.unwrap_or_else(report);
        let verb = if moved.is_ok() { "moved" } else { "could not move" };
        let action = format!("{verb}, to node {},", self.target.name);
        self.servers.host.record(MANAGE, &self.object.reference(), &action).await.unwrap_or_else(report);
        let progress = match &moved {
            Ok(()) => MoveProgress::Succeeded,
            Err(Error::Refused(problem)) => MoveProgress::Failed { detail: problem.detail.clone() },
            Err(Error::Failed(error)) => {
                log_error(format_args!("server {id}: {error}"));
                MoveProgress::Failed { detail: "the log of the module's host has the details".to_owned() }
            }
        };
        self.servers.moves.set_progress(id, progress);
        moved
    }

    async fn copy_and_switch(&self) -> Result {
        let id = &self.object.id;
        if !self.is_empty {
            self.servers.run(None, Action::Stop.task(id)).await?;
        }
        // The game has saved its world since the first list.
        let files = self.files().await?;
        self.make_room(room_for(&files)).await?;
        let mut copied_bytes = 0;
        for file in files {
            let size = file.bytes.unwrap_or_default();
            // An empty file and a folder have one part too.
            for offset in (0..size.div_ceil(PART_BYTES).max(1)).map(|index| index * PART_BYTES) {
                copied_bytes += self.copy_part(&file, offset).await?;
                self.servers.moves.set_progress(id, MoveProgress::Running { copied_bytes });
            }
        }
        // A stop makes the node measure what has arrived.
        self.on_target(Action::Stop.task(id)).await?;
        if self.record.should_run {
            self.on_target(Action::Start.task(id)).await?;
        }
        self.servers.set_placement(id, &self.target.id).await
    }

    /// Returns the size of the part.
    async fn copy_part(&self, file: &StoredFile, offset: u64) -> Result<u64> {
        let id = &self.object.id;
        let expected = PART_BYTES.min(file.bytes.unwrap_or_default() - offset);
        let part = Part { path: file.path.clone(), offset, length: Some(PART_BYTES), total: file.bytes };
        let input = match expected {
            0 => Vec::new(),
            _ => self.servers.run(None, part.task(Action::SendPart, id)).await?,
        };
        if input.len() as u64 != expected {
            return Err(Error::refused(502, "node_failed", "a file changed while it was copied"));
        }
        self.on_target(Task { input, ..part.task(Action::ReceivePart, id) }).await?;
        Ok(expected)
    }
}

fn room_for(files: &[StoredFile]) -> u64 {
    files.iter().map(|file| file.bytes.unwrap_or_default().max(ENTRY_BYTES_MIN)).fold(0, u64::saturating_add)
}

/// Leaves a server on one node after a move that has succeeded, failed or was interrupted.
async fn settle(servers: &Servers, id: &str) -> Result {
    let Some(mut record) = servers.moves.record(id)? else { return Ok(()) };
    let keeper = servers.node_of(id).await?;
    let has_moved = keeper == record.to;
    // If that node was removed, or this record is from an old copy of the data folder, the other may have all there is.
    let stored = unless_removed(servers.ids_on(&keeper, None).await)?;
    if record.was_stored && !stored.is_some_and(|ids| ids.contains(id)) {
        log_error(format_args!("server {id} is not on its node, so the other copy of its move is kept"));
        return Ok(servers.moves.forget(id)?);
    }
    if !has_moved && record.should_run {
        // Only once, or it would undo a later stop.
        record.should_run = false;
        servers.moves.save(id, &record)?;
        servers.run(None, Action::Start.task(id)).await?;
    }
    let other = if has_moved { &record.from } else { &record.to };
    unless_removed(servers.run_on(other, None, Action::Delete.task(id)).await)?;
    Ok(servers.moves.forget(id)?)
}

pub(crate) async fn keep_settling(servers: Arc<Servers>) {
    loop {
        for id in servers.moves.recorded_ids().map_err(log_error).unwrap_or_default() {
            let Ok(_no_move) = servers.moves.hold_in_place(&id) else { continue };
            match settle(&servers, &id).await {
                // It is tried again until the node is back.
                Err(Error::Refused(problem)) if problem.code == "node_unavailable" => {}
                Err(error) => log_error(format_args!("server {id}: {error}")),
                Ok(()) => {}
            }
        }
        sleep(SUPERVISE_EVERY).await;
    }
}
