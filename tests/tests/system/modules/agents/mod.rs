//! Agents, with real processes and the real game, and with a client that speaks their protocol.

mod credentials;
mod network;
mod outages;
mod runtime;

use super::*;
use charter_test_services::signal;
use std::{
    io::Write,
    process::{Child, Command, Stdio},
};

/// An agent with the Minetest runtime, in the fixture's folder.
struct Node {
    folder: PathBuf,
    /// The program and arguments that the agent is started through.
    launcher: String,
    process: Option<Child>,
}

impl Node {
    fn new(fixture: &Fixture, launcher: &str, host_settings: &str) -> Self {
        let node =
            Self { folder: fixture.folder.path().join("node"), launcher: launcher.to_owned(), process: None };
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
        child.stdin.take().unwrap().write_all(fixture.cli("agent enroll eu-1 -q").as_bytes()).unwrap();
        assert!(child.wait().unwrap().success());
    }

    async fn start(&mut self, fixture: &Fixture) {
        self.process = Some(self.command("run").spawn().unwrap());
        fixture.until_printed("agent ls", "eu-1 connected").await;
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
        self.cli(&format!("module install {}", self.program()));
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
