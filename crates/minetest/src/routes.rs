//! The module's API. `action` names the permission of every route of a server, and it is required before any work.

use crate::{catalog::*, files, server::Server, servers::Servers, settings::if_found};
use charter_module_sdk::{Error, GLOBAL, Object, Request, Response, Result};
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::PathBuf;
use tokio::sync::OwnedMutexGuard;

/// The only node so far: the host of Charter.
const LOCAL_NODE: &str = "local";
const COMMAND_BYTES_MAX: usize = 1_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewServer {
    name: String,
    folder: Option<String>,
    node: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ConsoleCommand {
    command: String,
}

enum Action {
    Show,
    Configure,
    Delete,
    Start,
    Stop,
    Restart,
    ReadLog,
    SendCommand,
    ListBackups,
    BackUp,
    ReadFile,
    ChangeFile,
}

fn action(method: &str, path: &[&str]) -> Result<(&'static str, Action)> {
    Ok(match (method, path) {
        ("GET", []) => (READ, Action::Show),
        ("PATCH", []) => (CONFIGURE, Action::Configure),
        ("DELETE", []) => (MANAGE, Action::Delete),
        ("POST", ["start"]) => (START, Action::Start),
        ("POST", ["stop"]) => (STOP, Action::Stop),
        ("POST", ["restart"]) => (RESTART, Action::Restart),
        ("GET", ["console"]) => (CONSOLE, Action::ReadLog),
        ("POST", ["console"]) => (CONSOLE, Action::SendCommand),
        ("GET", ["backups"]) => (BACKUP, Action::ListBackups),
        ("POST", ["backups"]) => (BACKUP, Action::BackUp),
        ("GET", ["files", ..]) => (READ_FILES, Action::ReadFile),
        ("PUT" | "DELETE", ["files", _, ..]) => (WRITE_FILES, Action::ChangeFile),
        _ => return Err(Error::no_route()),
    })
}

pub(crate) async fn handle(servers: &Servers, request: &Request) -> Result<Response> {
    match (request.method.as_str(), &request.segments()[..]) {
        ("GET", ["servers"]) => {
            let mut items = Vec::new();
            for object in request.host.allowed_objects(READ, SERVER).await? {
                items.push(state(&object, &mut *servers.lock(&object).await?));
            }
            Ok(Response::json(&json!({"items": items})))
        }
        ("POST", ["servers"]) => {
            let object = create(request).await?;
            let mut server = servers.lock(&object).await?;
            Ok(Response { status: 201, ..Response::json(&state(&object, &mut server)) })
        }
        (method, ["servers", id, path @ ..]) => {
            let (permission, action) = action(method, path)?;
            let object = request.host.require(permission, &format!("{SERVER}:{id}")).await?;
            Work { server: servers.lock(&object).await?, object, permission, request, servers }
                .run(action)
                .await
        }
        _ => Err(Error::no_route()),
    }
}

async fn create(request: &Request) -> Result<Object> {
    let NewServer { name, folder, node } = request.json()?;
    if let Some(node) = node {
        request.host.require_global(CHOOSE_NODE).await?;
        if node != LOCAL_NODE {
            return Err(Error::invalid(format!("the only node is `{LOCAL_NODE}`")));
        }
    }
    let parent = folder.map_or_else(
        || GLOBAL.to_owned(),
        |folder| format!("folder:{}", folder.trim_start_matches("folder:")),
    );
    // The name is the id too, if it fits into a path and the user may choose ids.
    let fits = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    match request.host.create_object(SERVER, &name, fits.then_some(&name), &parent).await {
        Err(Error::Refused(problem)) if matches!(problem.code.as_str(), "not_held" | "outlives_holder") => {
            request.host.create_object(SERVER, &name, None, &parent).await
        }
        created => created,
    }
}

fn state(object: &Object, server: &mut Server) -> Value {
    json!({"id": object.external_id, "name": object.name, "running": server.running().is_ok()})
}

/// A request whose permission has been required, with its server.
struct Work<'a> {
    request: &'a Request,
    servers: &'a Servers,
    permission: &'static str,
    object: Object,
    server: OwnedMutexGuard<Server>,
}

impl Work<'_> {
    async fn run(mut self, action: Action) -> Result<Response> {
        match action {
            Action::Show => return self.show().await,
            Action::Configure => {
                let settings = self.server.stored.settings.with(self.request.json()?)?;
                self.record("configured").await?;
                self.server.stored.settings = settings;
                self.server.save()?;
            }
            Action::Delete => return self.delete().await,
            Action::Start if self.server.running().is_ok() => {}
            Action::Start => {
                self.record("started").await?;
                self.servers.start(&self.object, &mut self.server).await?;
            }
            Action::Stop if !self.server.stored.should_run => {}
            Action::Stop => {
                self.record("stopped").await?;
                self.server.turn_off().await?;
            }
            Action::Restart => {
                self.server.running()?;
                self.record("restarted").await?;
                self.server.stop_game().await?;
                self.servers.start(&self.object, &mut self.server).await?;
            }
            Action::ReadLog => {
                return Ok(Response::ok("text/plain", files::end_of_log(&self.server.folder)?));
            }
            Action::SendCommand => return self.send_command().await,
            Action::ListBackups => {
                let items = files::names_in(&self.server.folder.join("backups"))?;
                return Ok(Response::json(&json!({"items": items})));
            }
            Action::BackUp => {
                self.record("backed up").await?;
                return Ok(Response::json(&json!({"name": self.server.back_up()?})));
            }
            Action::ReadFile => return files::read(&self.file()),
            Action::ChangeFile => return self.change_file().await,
        }
        Ok(Response::json(&state(&self.object, &mut self.server)))
    }

    async fn record(&self, action: &str) -> Result {
        self.request.host.record(self.permission, &self.object.reference(), action).await
    }

    async fn show(mut self) -> Result<Response> {
        let permissions = self.request.host.effective(&self.object.reference()).await?;
        let address = self.server.running().ok().map(|game| game.address);
        Ok(Response::json(&json!({
            "id": self.object.external_id, "name": self.object.name, "running": address.is_some(), "address": address,
            "node": LOCAL_NODE, "settings": self.server.stored.settings, "permissions": permissions,
        })))
    }

    async fn delete(mut self) -> Result<Response> {
        if self.server.stored.settings.protected {
            return Err(Error::refused(409, "invalid_state", "the server is protected"));
        }
        self.request.host.delete_object(&self.object.reference()).await?;
        self.server.turn_off().await?;
        tokio::fs::remove_dir_all(&self.server.folder).await?;
        Ok(Response::no_content())
    }

    async fn send_command(mut self) -> Result<Response> {
        let ConsoleCommand { command } = self.request.json()?;
        if command.len() > COMMAND_BYTES_MAX || command.contains(char::is_control) {
            return Err(Error::invalid(format!(
                "`command` must be one line of at most {COMMAND_BYTES_MAX} bytes"
            )));
        }
        self.server.running()?;
        // The command may hold a player's name or password, so it stays out of the history.
        self.record("sent a command to").await?;
        Ok(Response::ok("application/json", self.server.running()?.command(command.trim()).await?))
    }

    /// Returns the segments after `servers/ID/files`. Charter lets none through that could leave the world.
    fn file_segments(&self) -> &[String] {
        self.request.path.get(3..).unwrap_or_default()
    }

    fn file(&self) -> PathBuf {
        self.server.folder.join("world").join(self.file_segments().join("/"))
    }

    async fn change_file(self) -> Result<Response> {
        if self.file_segments().first().is_none_or(|name| files::is_code(name)) {
            self.request.host.require_global(INSTALL_MODS).await?;
        }
        if self.file().is_dir() {
            return Err(Error::invalid("this is a folder"));
        }
        self.record("changed a file of").await?;
        if self.request.method == "PUT" {
            files::write_atomically(&self.file(), &self.request.body)?;
        } else {
            if_found(std::fs::remove_file(self.file()))?;
        }
        Ok(Response::no_content())
    }
}
