//! Answers a request for one server, once its permission has been required.

use super::{
    adoption, backups,
    catalog::{INSTALL_MODS, supported_by},
    jobs, listings, placement,
    servers::Servers,
};
use crate::{
    settings::{LOCAL_NODE, ServerSettings},
    tasks::{Action, Listing, Part, Status, WITH_DETAILS, is_code, may_hold_lua, not_running},
};
use charter_module_sdk::{Error, Node, Object, QueueJob, Request, Response, Result, Task, log_error};
use serde::Deserialize;
use serde_json::{Map, Value, json};

const COMMAND_BYTES_MAX: usize = 1_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ConsoleCommand {
    command: String,
}

pub(crate) struct Work<'a> {
    pub(crate) request: &'a Request,
    pub(crate) servers: &'a Servers,
    pub(crate) permission: &'static str,
    pub(crate) action: Action,
    /// The segments after `files` or `backups`.
    pub(crate) arguments: Vec<String>,
    pub(crate) object: Object,
    pub(crate) node_id: String,
    /// It is missing if it was removed, or has lost its runtime. Charter then refuses tasks for it.
    pub(crate) node: Option<Node>,
}

/// `running` is `None` if it is not known.
pub(crate) fn summary(object: &Object, running: Option<bool>) -> Value {
    json!({"id": object.external_id, "name": object.name, "running": running})
}

pub(crate) fn require_support(node: Option<&Node>, permission: &str) -> Result {
    if node
        .and_then(|node| node.capabilities.as_ref())
        .is_none_or(|runtime| supported_by(runtime).contains(&permission))
    {
        return Ok(());
    }
    Err(Error::refused(409, "not_supported", format!("the node does not offer what `{permission}` is for")))
}

impl Work<'_> {
    pub(crate) async fn run(self) -> Result<Response> {
        require_support(self.node.as_ref(), self.permission)?;
        if self.action.takes_resources() {
            adoption::require_placed(self.servers, self.request, &self.object).await?;
        }
        // Settings on `local` would hide it from `find-servers`, and only its node knows whether it is protected.
        if matches!(self.action, Action::Configure | Action::Delete) {
            placement::require_not_lost(self.servers, self.request, &self.object).await?;
        }
        // Each part would be taken for the whole file.
        let is_part = self.request.query.split('&').any(|parameter| parameter.starts_with("offset="));
        if is_part && !matches!(self.action, Action::ReadBackup | Action::WriteBackup) {
            return Err(Error::invalid("only backups are sent in parts"));
        }
        match self.action {
            Action::Show => self.show().await,
            Action::Adopt => {
                adoption::adopt(self.servers, self.request, &self.object, &self.node_id).await?;
                Ok(Response::no_content())
            }
            Action::DeleteBackup => {
                self.recorded("deleted a backup of", Vec::new()).await?;
                Ok(Response::no_content())
            }
            Action::Configure => self.configure().await,
            Action::Delete => self.delete().await,
            action if action.is_job() && self.node_id != LOCAL_NODE => self.queue().await,
            Action::Start | Action::Stop | Action::Restart => self.switch().await,
            Action::Backup => {
                let name = self.recorded("backed up", Vec::new()).await?;
                Ok(Response::json(&json!({"name": String::from_utf8_lossy(&name)})))
            }
            Action::ReadLog => Ok(Response::ok("text/plain", self.call(self.task(self.action)).await?)),
            Action::SendCommand => self.send_command().await,
            Action::ListBackups => {
                let listing = self.listing(self.action).await?.unwrap_or_default();
                Ok(Response::json(&listings::of_backups(listing)))
            }
            Action::ListFiles | Action::ReadFile => Ok(match self.listing(Action::ListFiles).await? {
                Some(listing) => Response::json(&listings::of_folder(&listing)),
                None => {
                    Response::ok("application/octet-stream", self.call(self.task(Action::ReadFile)).await?)
                }
            }),
            Action::WriteFile | Action::DeleteFile => self.change_file().await,
            Action::ReadBackup => {
                let task = backups::download(self.request, &self.object, self.backup()).await?;
                Ok(Response::ok("application/x-tar", self.call(task).await?))
            }
            Action::WriteBackup => self.upload().await,
            Action::Restore => self.restore().await,
            Action::SendPart
            | Action::ReceivePart
            | Action::ListData
            | Action::Receive
            | Action::ListServers => Err(Error::no_route()),
        }
    }

    fn backup(&self) -> &str {
        self.arguments.first().map_or("", String::as_str)
    }

    fn task(&self, action: Action) -> Task {
        Task { arguments: self.arguments.clone(), ..action.task(&self.object.id) }
    }

    async fn call(&self, task: Task) -> Result<Vec<u8>> {
        self.servers.run(Some(self.request), task).await
    }

    async fn listing(&self, action: Action) -> Result<Option<Listing>> {
        self.servers.ask(Some(self.request), Task { input: WITH_DETAILS.into(), ..self.task(action) }).await
    }

    async fn status(&self) -> Result<Status> {
        self.servers.status(Some(self.request), &self.object.id).await
    }

    async fn recorded(&self, action: &str, input: Vec<u8>) -> Result<Vec<u8>> {
        self.record_and_call(action, Task { input, ..self.task(self.action) }).await
    }

    /// Records the action, and then does it. So a failure is recorded too.
    async fn record_and_call(&self, action: &str, task: Task) -> Result<Vec<u8>> {
        let object = self.object.reference();
        self.request.host.record(self.permission, &object, action).await?;
        let output = self.call(task).await;
        if output.is_err() {
            let failure = if matches!(self.action, Action::Start | Action::Restart) {
                "could not start"
            } else {
                "got an error from"
            };
            self.request.host.record(self.permission, &object, failure).await?;
        }
        output
    }

    async fn show(&self) -> Result<Response> {
        let permissions = self.request.host.effective(&self.object.reference()).await?;
        let Status { address, settings, crashes, .. } = self.status().await?;
        let state = self.servers.state(&self.object.id, Some(address.is_some()));
        Ok(Response::json(&json!({
            "id": self.object.external_id, "name": self.object.name, "running": address.is_some(), "address": address,
            "state": state,
            "node": self.node.as_ref().map(|node| &node.name), "crashes": crashes, "settings": settings,
            "permissions": permissions, "move": self.servers.moves.progress(&self.object.id),
        })))
    }

    async fn configure(&self) -> Result<Response> {
        let changes: Map<_, _> = self.request.json()?;
        if changes.contains_key("node") {
            return Err(Error::invalid("`POST servers/ID/move` takes a server to another node"));
        }
        ServerSettings::default().with(changes.clone())?;
        let is_running = self.status().await?.address.is_some();
        self.recorded("configured", json!(changes).to_string().into()).await?;
        Ok(Response::json(&summary(&self.object, Some(is_running))))
    }

    async fn upload(&self) -> Result<Response> {
        let task = backups::upload(self.request, &self.object, self.backup()).await?;
        require_support(self.node.as_ref(), INSTALL_MODS)?;
        if Part::of(&task)?.offset == 0 {
            self.record_and_call("began to upload a backup of", task).await?;
        } else {
            self.call(task).await?;
        }
        Ok(Response::no_content())
    }

    async fn restore(&self) -> Result<Response> {
        let task = backups::restore(self.request, &self.object, self.backup()).await?;
        self.status().await?.require_restorable()?;
        self.record_and_call("restored a backup of", task).await?;
        Ok(Response::json(&summary(&self.object, Some(false))))
    }

    async fn switch(&self) -> Result<Response> {
        let Status { address, should_run, .. } = self.status().await?;
        match self.action {
            Action::Restart if address.is_none() => return Err(not_running()),
            Action::Restart => self.recorded("restarted", Vec::new()).await?,
            Action::Start if address.is_none() => self.recorded("started", Vec::new()).await?,
            Action::Stop if should_run => self.recorded("stopped", Vec::new()).await?,
            _ => Vec::new(),
        };
        Ok(Response::json(&summary(&self.object, Some(self.action != Action::Stop))))
    }

    async fn queue(&self) -> Result<Response> {
        let order = QueueJob {
            node: self.node_id.clone(),
            permission: self.permission.into(),
            object: self.object.reference(),
            action: self.task(self.action).action,
            ..QueueJob::default()
        };
        let job =
            jobs::run(self.request, order, self.node.as_ref().is_some_and(|node| node.connected)).await?;
        Ok(match self.action {
            _ if job.is_open() => {
                Response { status: 202, ..Response::json(&json!({"job": jobs::view(&job)})) }
            }
            Action::Backup => Response::json(&json!({"name": job.detail})),
            action => Response::json(&summary(&self.object, Some(action != Action::Stop))),
        })
    }

    async fn delete(&self) -> Result<Response> {
        if self.servers.is_protected(Some(self.request), &self.object.id).await? {
            return Err(Error::refused(409, "invalid_state", "the server is protected"));
        }
        self.request.host.delete_object(&self.object.reference()).await?;
        self.servers.retire(Some(self.request), &self.object.id, Action::Delete).await.map_err(|error| {
            log_error(format_args!("server {}: {error}", self.object.id));
            Error::refused(
                502,
                "node_failed",
                "the server is deleted, but its world may still be on its node",
            )
        })?;
        Ok(Response::no_content())
    }

    async fn send_command(&self) -> Result<Response> {
        let ConsoleCommand { command } = self.request.json()?;
        if command.len() > COMMAND_BYTES_MAX || command.contains(char::is_control) {
            return Err(Error::invalid(format!(
                "`command` must be one line of at most {COMMAND_BYTES_MAX} bytes"
            )));
        }
        self.status().await?.address.ok_or_else(not_running)?;
        // The command may hold a player's name or password, so it stays out of the history.
        Ok(Response::ok("application/json", self.recorded("sent a command to", command.trim().into()).await?))
    }

    async fn change_file(&self) -> Result<Response> {
        let path = self.task(self.action).arguments;
        if is_code(&path) || (self.action == Action::WriteFile && may_hold_lua(&path)) {
            self.request.host.require_global(INSTALL_MODS).await?;
            require_support(self.node.as_ref(), INSTALL_MODS)?;
        }
        if self.listing(Action::ListFiles).await?.is_some() {
            return Err(Error::invalid("this is a folder"));
        }
        self.recorded("changed a file of", self.request.body.clone()).await?;
        Ok(Response::no_content())
    }
}
