//! Agents, with real processes and the real game, and with a client that speaks their protocol.

mod credentials;
mod moves;
mod network;
mod outages;
mod runtime;
mod survival;

use super::*;
use charter_test_services::signal;
use std::{
    io::Write,
    process::{Child, Command, Stdio},
};

/// An agent with the Minetest runtime, in the fixture's folder.
struct Node {
    name: &'static str,
    folder: PathBuf,
    /// The program and arguments that the agent is started through.
    launcher: String,
    process: Option<Child>,
}

impl Node {
    fn new(fixture: &Fixture, launcher: &str, host_settings: &str) -> Self {
        Self::named("eu-1", fixture, launcher, host_settings)
    }

    /// Enrolls a node and starts it.
    async fn connected(name: &'static str, fixture: &Fixture) -> Self {
        let mut node = Self::named(name, fixture, "", "");
        node.enroll(fixture, fixture.agent_addresses());
        node.start(fixture).await;
        node
    }

    fn named(name: &'static str, fixture: &Fixture, launcher: &str, host_settings: &str) -> Self {
        let folder = fixture.folder.path().join(name);
        let node = Self { name, folder, launcher: launcher.to_owned(), process: None };
        fs::create_dir_all(node.data()).unwrap();
        // Another user may not be able to read the checkout.
        for program in ["charter-agent", "charter-runtime-minetest"] {
            fs::copy(companion(program).unwrap(), node.folder.join(program)).unwrap();
        }
        let port = charter_test_services::free_port().unwrap();
        fs::write(node.data().join("host.toml"), host_settings_from(port) + host_settings).unwrap();
        node
    }

    fn data(&self) -> PathBuf {
        self.folder.join("runtimes/minetest")
    }

    /// Changes `host.toml`, which a runtime that is reading it must see whole.
    fn change_settings(&self, change: impl FnOnce(String) -> String) {
        let path = self.data().join("host.toml");
        fs::write(path.with_extension("new"), change(fs::read_to_string(&path).unwrap())).unwrap();
        fs::rename(path.with_extension("new"), path).unwrap();
    }

    fn server_folders(&self) -> Vec<PathBuf> {
        let entries = fs::read_dir(self.data().join("servers")).into_iter().flatten();
        entries.map(|entry| entry.unwrap().path()).collect()
    }

    fn command(&self, verb: &str) -> Command {
        let mut command = Command::new("env");
        command
            .args(self.launcher.split_whitespace())
            .arg(self.folder.join("charter-agent"))
            .args([verb, "--state", "."])
            .current_dir(&self.folder);
        command
    }

    fn enroll(&self, fixture: &Fixture, servers: &[String]) {
        let mut child = self
            .command("enroll")
            .args(["--server", &servers.join(",")])
            .stdin(Stdio::piped())
            .spawn()
            .unwrap();
        let token = fixture.cli(&format!("system agent enroll {} -q", self.name));
        child.stdin.take().unwrap().write_all(token.as_bytes()).unwrap();
        assert!(child.wait().unwrap().success());
    }

    async fn start(&mut self, fixture: &Fixture) {
        self.process = Some(self.command("run").spawn().unwrap());
        fixture.until_printed("system agent ls", &format!("{} connected", self.name)).await;
    }

    /// Returns whether the agent exited in order.
    fn end(&mut self, name: &str) -> bool {
        let Some(mut process) = self.process.take() else { return true };
        signal(process.id(), name).unwrap();
        process.wait().unwrap().success()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.end("KILL");
    }
}

impl Fixture {
    fn agent_addresses(&self) -> &[String] {
        self.fleet.installation().agent_addresses()
    }

    /// Installs the module, and lets olga create `survival` on the node. Returns that user.
    async fn create_server_on_node(&self) -> Caller {
        self.cli(&format!("application module install {}", self.program()));
        fs::write(self.data().join("host.toml"), "default_node = 'eu-1'").unwrap();
        let olga = self.user("olga").await;
        self.cli("grant allow olga -p NAME.server.create --on global");
        self.call(&olga, "POST servers", json!({"name": "survival"}), 201).await;
        olga
    }

    async fn queue(&self, user: &Caller, action: &str, seconds: u32) -> Value {
        self.call(
            user,
            &format!("POST servers/survival/{action}"),
            json!({"wait": false, "expires_in": seconds}),
            202,
        )
        .await["job"]["id"]
            .clone()
    }

    /// Waits until the user sees a job in a state.
    async fn until_job(&self, user: &Caller, id: &Value, state: &str) {
        let jobs = async || self.try_call(user, "GET servers/survival/jobs", Value::Null).await.body;
        let is_reached = async || {
            jobs().await["items"]
                .as_array()
                .into_iter()
                .flatten()
                .any(|job| job["id"] == *id && job["state"] == state)
        };
        assert!(eventually(state, 90, is_reached).await.is_ok(), "{id} is not {state}: {}", jobs().await);
    }

    async fn put_mod(&self, code: &str) {
        let request = self.admin.request(
            reqwest::Method::PUT,
            "/api/v1/modules/minetest/api/servers/survival/files/worldmods/mine/init.lua",
        );
        self.admin.send(request.body(code.to_owned())).await.unwrap().expect(204).unwrap();
    }
}
