//! Modules, with real processes: the Minetest module with the real game, and a module on Go's go-plugin.

mod abuse;
mod agents;
mod both;
mod ceilings;
mod lifecycle;
mod limits;
mod minetest;
mod names;
mod python;
mod restores;
mod screens;

use charter_tests::{Caller, DatabaseKind, Fleet, Installation, PASSWORD, Response, companion, eventually};
use serde_json::{Value, json};
use std::{
    fs,
    net::UdpSocket,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::Duration,
};

/// What a Minetest client sends first: the protocol's id, no peer id, channel 0, an empty packet.
const HELLO: &[u8] = b"\x4f\x45\x74\x03\x00\x00\x00\x01\x00\x00";

const LEASE: &str = "unsupervised_seconds = 120\n";

/// Returns the lines of a `host.toml` whose games take the ports from this one on.
fn host_settings_from(port: u16) -> String {
    let ports = format!("first_port = {port}\nlast_port = {}\n", port + 9);
    // A test that is killed cleans nothing up.
    ports + LEASE
}

struct Fixture {
    fleet: Fleet,
    admin: Caller,
    module: &'static str,
    /// It is dropped after the servers, which would start its games again.
    folder: ModuleFolder,
}

/// A temporary folder. Games outlive their supervisor, so those that work in it are ended with it.
struct ModuleFolder(tempfile::TempDir);

impl ModuleFolder {
    fn path(&self) -> &Path {
        self.0.path()
    }

    /// Returns the processes that work in this folder, and whose program contains a text.
    fn processes(&self, program: &str) -> Vec<u32> {
        let matches = |process: &Path| {
            let is_ours = fs::read_link(process.join("cwd")).is_ok_and(|cwd| cwd.starts_with(self.path()));
            is_ours
                && fs::read_link(process.join("exe")).is_ok_and(|exe| exe.to_string_lossy().contains(program))
        };
        let all = fs::read_dir("/proc").unwrap().flatten().filter(|entry| matches(&entry.path()));
        all.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect()
    }
}

impl Drop for ModuleFolder {
    fn drop(&mut self) {
        for process in self.processes("") {
            // It may have ended by itself in the meantime.
            drop(charter_test_services::signal(process, "KILL"));
        }
    }
}

impl Fixture {
    /// Starts one server on SQLite, or several on PostgreSQL with one module folder.
    async fn new(module: &'static str, servers: usize) -> Self {
        Self::configured(module, servers, |installation| installation).await
    }

    async fn configured(
        module: &'static str,
        servers: usize,
        configure: impl FnOnce(Installation) -> Installation,
    ) -> Self {
        match module {
            "echo" => charter_test_services::Tool::GO.require().unwrap(),
            "minetest" => charter_test_services::Tool::MINETEST.require().unwrap(),
            _ => {}
        }
        let kind = if servers == 1 { DatabaseKind::Sqlite } else { DatabaseKind::Postgres };
        let folder = ModuleFolder(tempfile::tempdir().unwrap());
        let installation = Installation::new(kind)
            .unwrap()
            .with_agents(servers)
            .unwrap()
            .with_env("CHARTER_DECISION_DAYS", "1")
            .with_env("CHARTER_MODULE_FOLDER", folder.path().to_str().unwrap());
        let fleet = Fleet::start(configure(installation), servers).await.unwrap();
        Self { admin: fleet.admin(0).unwrap(), fleet, module, folder }
    }

    /// Also installs the module, and lets olga create `survival`. Returns that user too.
    async fn with_server(module: &'static str, servers: usize) -> (Self, Caller) {
        let fixture = Self::new(module, servers).await;
        fixture.cli(&format!("application module install {}", fixture.program()));
        let port = charter_test_services::free_port().unwrap();
        fs::write(fixture.data().join("host.toml"), host_settings_from(port)).unwrap();
        let olga = fixture.user("olga").await;
        let local = if module == "minetest" { " -p NAME.node.local" } else { "" };
        fixture.cli(&format!("grant allow olga -p NAME.server.create{local} --on global"));
        fixture.call(&olga, "POST servers", json!({"name": "survival"}), 201).await;
        fixture.fleet.catch_up().await.unwrap();
        (fixture, olga)
    }

    fn program(&self) -> String {
        companion(&format!("charter-module-{}", self.module)).unwrap().display().to_string()
    }

    /// Writes a program that runs a line of shell, and returns its path.
    fn script(&self, line: &str) -> String {
        let path = self.folder.path().join("charter-module-script");
        fs::write(&path, format!("#!/bin/sh\n{line}\n")).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        path.display().to_string()
    }

    fn data(&self) -> PathBuf {
        self.folder.path().join(self.module).join("data")
    }

    /// Runs `charter`, with the module's name for `NAME`. Returns whether it succeeded, and all it printed.
    fn try_cli(&self, caller: &Caller, arguments: &str) -> (bool, String) {
        let mut command = self.fleet.installation().command().unwrap();
        command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
        let output = command.args(arguments.replace("NAME", self.module).split(' ')).output().unwrap();
        (output.status.success(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    #[track_caller]
    fn cli(&self, arguments: &str) -> String {
        let (succeeded, output) = self.try_cli(&self.admin, arguments);
        assert!(succeeded, "{arguments}: {output}");
        output
    }

    #[track_caller]
    fn refused(&self, arguments: &str, reason: &str) {
        let (succeeded, output) = self.try_cli(&self.admin, arguments);
        assert!(!succeeded && output.contains(reason), "{arguments}: {output}");
    }

    async fn until_printed(&self, arguments: &str, text: &str) {
        let printed =
            || self.try_cli(&self.admin, arguments).1.split_whitespace().collect::<Vec<_>>().join(" ");
        let result = eventually(text, 60, async || printed().contains(text)).await;
        assert!(result.is_ok(), "`{text}` is not in: {}", printed());
    }

    async fn user(&self, name: &str) -> Caller {
        self.admin
            .post("/api/v1/users", &json!({"username": name, "password": PASSWORD}))
            .await
            .unwrap()
            .expect(201)
            .unwrap();
        self.fleet.server(0).unwrap().sign_in(name, PASSWORD).await.unwrap()
    }

    async fn try_call(&self, caller: &Caller, route: &str, body: Value) -> Response {
        let (method, path) = route.split_once(' ').unwrap();
        let request =
            caller.request(method.parse().unwrap(), &format!("/api/v1/modules/{}/api/{path}", self.module));
        caller.send(if body.is_null() { request } else { request.json(&body) }).await.unwrap()
    }

    async fn call(&self, caller: &Caller, route: &str, body: Value, status: u16) -> Value {
        let response = self.try_call(caller, route, body.clone()).await;
        assert_eq!(response.status, status, "{route} {body}: {}", response.body);
        response.body
    }

    async fn until_game_answers(&self) {
        self.until_game_answers_to(|| UdpSocket::bind("127.0.0.1:0").unwrap()).await;
    }

    async fn until_game_answers_to(&self, player: impl Fn() -> UdpSocket) {
        let answers = async || {
            let server = self.try_call(&self.admin, "GET servers/survival", Value::Null).await;
            let Some(address) = server.text("address") else { return false };
            let socket = player();
            let mut reply = [0; 512];
            socket.set_read_timeout(Some(Duration::from_secs(1))).unwrap();
            socket.send_to(HELLO, address).unwrap();
            socket.recv(&mut reply).is_ok() && reply[..4] == HELLO[..4]
        };
        eventually("the game answers", 60, answers).await.unwrap();
    }

    fn processes(&self, program: &str) -> Vec<u32> {
        self.folder.processes(program)
    }

    fn games(&self) -> Vec<u32> {
        self.processes("minetestserver")
    }

    async fn until_no_game_is_left(&self) {
        eventually("the games end", 90, async || self.games().is_empty()).await.unwrap();
    }

    async fn until_no_process_is_left(&self) {
        eventually("all processes end", 30, async || self.processes("").is_empty()).await.unwrap();
    }
}
