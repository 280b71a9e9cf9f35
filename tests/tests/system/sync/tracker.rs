//! A tracker with teams, projects and tasks, whose tables feed a real server.

use super::database::{Database, Kind};
use charter_tests::{Background, Caller, DatabaseKind, Installation, Server, eventually};
use serde_json::{Value, json};
use std::{
    fs::{self, File},
    path::PathBuf,
    process::{Command, Output},
};
use tempfile::TempDir;

pub(super) const READ: &str = "tracker.task.read";

pub(super) const TABLES: &str = "
    CREATE TABLE people (id integer PRIMARY KEY, active boolean, name varchar(200));
    CREATE TABLE teams (id integer PRIMARY KEY);
    CREATE TABLE memberships (team_id integer, user_id integer, is_reader boolean, is_lead boolean);
    CREATE TABLE projects (id integer PRIMARY KEY, team_id integer, for_leads boolean);
    CREATE TABLE tasks (id integer PRIMARY KEY, project_id integer, is_private boolean, owner_id integer);
    CREATE TABLE shares (task_id integer, user_id integer);
    CREATE TABLE blocks (project_id integer, user_id integer);";

pub(super) const FILE: &str = "
container_type: team
users: SELECT id AS external_id, active, name AS display_name FROM people
customers: SELECT id AS external_id FROM teams;
objects:
  task: >
    SELECT t.id AS external_id, 'project:' || project_id AS parent, NOT is_private AS inherits, owner_id AS owner,
    team_id AS container FROM tasks t JOIN projects p ON p.id = project_id
  project: SELECT id AS external_id, team_id AS container FROM projects -- a comment
groups: SELECT 'team:' || id || '/leads' AS slug, id AS container FROM teams
members:
  - SELECT user_id AS \"user\", team_id AS container FROM memberships
  - SELECT user_id AS \"user\", 'team:' || team_id || '/leads' AS \"group\", team_id AS container FROM memberships WHERE is_lead
grants:
  - SELECT 'user:' || user_id AS subject, 'reader' AS role, team_id AS container FROM memberships WHERE is_reader
  - >
    SELECT 'group:team:' || team_id || '/leads' AS subject, 'reader' AS role, 'project:' || id AS scope,
    team_id AS container FROM projects WHERE for_leads
  - >
    SELECT 'user:' || user_id AS subject, 'tracker.task.read' AS permissions, 'task:' || task_id AS scope,
    team_id AS container FROM shares JOIN tasks t ON t.id = task_id JOIN projects p ON p.id = t.project_id
  - >
    SELECT 'user:' || user_id AS subject, 'tracker.task.read' AS permissions, 'deny' AS effect,
    'project:' || project_id AS scope, team_id AS container FROM blocks JOIN projects p ON p.id = project_id
";

/// With this part of the file, the command's own triggers insert the marks.
pub(super) const LISTED_TABLES: &str = "
tables:
  people: {user: id, columns: [active, name]}
  teams: {container: id}
  memberships: {container: team_id}
  projects: {container: team_id, columns: [id, for_leads]}
  tasks: {container: SELECT team_id FROM projects WHERE id = row.project_id}
  blocks: {container: SELECT team_id FROM projects WHERE id = row.project_id}
  shares:
    container: SELECT team_id FROM tasks t JOIN projects p ON p.id = t.project_id WHERE t.id = row.task_id
";

pub(super) struct Tracker {
    /// The address that the command gets, if it is not that of the database's owner.
    pub(super) address: Option<String>,
    pub(super) database: Database,
    pub(super) application: Caller,
    pub(super) administrator: Caller,
    server: Option<Server>,
    installation: Installation,
    folder: TempDir,
}

fn catalog() -> Value {
    let names = ["team", "project", "task"];
    let key = |name: &str, action: &str| format!("tracker.{name}.{action}");
    let keys = names.iter().flat_map(|name| [key(name, "read"), key(name, "manage")]);
    let permissions: Vec<Value> = keys.map(|key| json!({"key": key, "object_types": ["any"]})).collect();
    let object_type = |name: &str| {
        let manage = key(name, "manage");
        json!({"name": name, "container": name != "task", "read": key(name, "read"), "create": manage, "manage": manage})
    };
    json!({
        "namespace": "tracker", "revision": 1, "permissions": permissions, "object_types": names.map(object_type),
        "roles": [{"slug": "reader", "permissions": [READ]}],
    })
}

impl Tracker {
    pub(super) async fn start(kind: Kind) -> Self {
        Self::start_with_store(kind, DatabaseKind::Sqlite).await
    }

    /// `store` is where Charter keeps its own data.
    pub(super) async fn start_with_store(kind: Kind, store: DatabaseKind) -> Self {
        let mut database = Database::start(kind).await;
        database.run(TABLES).await;
        let installation = Installation::new(store).unwrap();
        let server =
            Server::start_nth(&installation, 0, charter_test_services::free_port().unwrap()).await.unwrap();
        let administrator = server.set_up().await.unwrap();
        let new = json!({"name": "tracker", "folder": "tracker", "catalog": catalog()});
        let created = administrator.post("/api/v1/integrations", &new).await.unwrap().expect(201).unwrap();
        let application = Caller::new(&server.url, Some(created.text("secret").unwrap().to_owned()));
        let folder = tempfile::tempdir().unwrap();
        let tracker = Self {
            address: None,
            database,
            application,
            administrator,
            server: Some(server),
            installation,
            folder,
        };
        tracker.set_file(FILE);
        tracker
    }

    pub(super) fn set_file(&self, text: &str) {
        fs::write(self.folder.path().join("sync.yaml"), text).unwrap();
    }

    fn command_of_application(&self) -> Command {
        let mut command = self.installation.command().unwrap();
        command
            .env("CHARTER_SERVER", self.application.url())
            .env("CHARTER_TOKEN", self.application.secret().unwrap());
        command
            .env("CHARTER_SYNC_DATABASE", self.address.clone().unwrap_or_else(|| self.database.url()))
            .current_dir(self.folder.path());
        command
    }

    fn command(&self, options: &[&str]) -> Command {
        let mut command = self.command_of_application();
        command.args(["application", "sync", "sync.yaml"]).args(options);
        command
    }

    /// Runs `charter import grants` for a file of CSV, and returns each line's outcome.
    pub(super) fn import_grants(&self, csv: &str, options: &[&str]) -> Vec<String> {
        fs::write(self.folder.path().join("grants.csv"), csv).unwrap();
        let mut command = self.command_of_application();
        let output =
            command.args(["import", "grants", "grants.csv", "-o", "json"]).args(options).output().unwrap();
        let lines: Vec<Value> =
            serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        lines.iter().map(|line| line["outcome"].as_str().unwrap().to_owned()).collect()
    }

    /// Runs `charter application confirm`, and returns what it prints.
    #[track_caller]
    pub(super) fn confirm(&self, arguments: &[&str]) -> String {
        let output =
            self.command_of_application().args(["application", "confirm"]).args(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    pub(super) async fn set_max_age(&self, seconds: u32) {
        let patch = json!({"max_age_seconds": seconds});
        self.administrator.patch("/api/v1/integrations/tracker", &patch).await.unwrap().expect(200).unwrap();
    }

    /// Returns how current the server says that the application is.
    pub(super) async fn status(&self) -> Value {
        self.administrator.get("/api/v1/integrations/tracker").await.unwrap().body["sync"].take()
    }

    /// Waits until the maximum age applies.
    pub(super) async fn wait_for_first_report(&self) {
        let has_age = async || self.status().await["age_seconds"].is_u64();
        assert!(eventually("the application has an age", 60, has_age).await.is_ok(), "{}", self.log());
    }

    pub(super) fn run(&self, options: &[&str]) -> Output {
        self.command(options).output().unwrap()
    }

    /// Repairs everything once, and returns what the command prints.
    #[track_caller]
    pub(super) fn sync(&self) -> String {
        let output = self.run(&[]);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Repairs everything once, and returns the messages. The command must end with this exit code.
    #[track_caller]
    pub(super) fn sync_with_exit(&self, code: i32) -> String {
        let output = self.run(&[]);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    }

    #[track_caller]
    pub(super) fn install_triggers(&self) {
        let output = self.run(&["--install-triggers"]);
        assert!(output.status.success(), "{output:?}");
    }

    pub(super) async fn version(&self) -> Option<u64> {
        self.application.get("/api/v1/customers").await.unwrap().version
    }

    pub(super) async fn username(&self, user: u8) -> String {
        let response = self.application.get(&format!("/api/v1/users/{user}")).await.unwrap();
        response.text("username").unwrap().trim_start_matches("tracker:").to_owned()
    }

    /// Returns the differences that a preview lists, and its messages if it fails.
    pub(super) fn differences(&self) -> String {
        let output = self.run(&["--preview", "-o", "name", "--quiet"]);
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap().trim().to_owned()
    }

    pub(super) fn follow(&self, options: &[&str]) -> Background {
        let log = File::options().create(true).append(true).open(self.folder.path().join("log")).unwrap();
        Background(self.command(&[&["--follow"], options].concat()).stderr(log).spawn().unwrap())
    }

    /// Returns what all copies with `--follow` have logged.
    pub(super) fn log(&self) -> String {
        fs::read_to_string(self.folder.path().join("log")).unwrap()
    }

    pub(super) fn kill_server(&mut self) {
        self.server.take().unwrap().kill().unwrap();
    }

    pub(super) async fn start_second_server(&self) -> Server {
        Server::start_nth(&self.installation, 1, charter_test_services::free_port().unwrap()).await.unwrap()
    }

    pub(super) fn data_folder(&self) -> PathBuf {
        self.installation.data_folder(0)
    }

    /// Restarts the server with a gateway that guards `/{task}`, and returns the gateway's address.
    pub(super) async fn restart_with_gateway(&mut self) -> String {
        let route = json!({"request": "GET /{id}", "permission": READ, "object": "task:{id}"});
        let routes = self.folder.path().join("routes.yaml");
        fs::write(&routes, json!({"routes": [route]}).to_string()).unwrap();
        let address = format!("127.0.0.1:{}", charter_test_services::free_port().unwrap());
        self.kill_server();
        let mut command = self.installation.command_for_server(0).unwrap();
        command.env("CHARTER_GATEWAY_ROUTES", routes).env("CHARTER_GATEWAY_LISTEN", &address);
        let server = Server::start_command(command, self.port()).await.unwrap();
        server.wait_for_readiness(true, 30).await.unwrap();
        self.server = Some(server);
        format!("http://{address}")
    }

    fn port(&self) -> u16 {
        self.application.url().rsplit_once(':').unwrap().1.parse().unwrap()
    }

    pub(super) async fn restart_server(&mut self) {
        self.server = Some(Server::start_nth(&self.installation, 0, self.port()).await.unwrap());
    }

    /// Asks about a task that is registered, or else is not readable.
    pub(super) async fn can(&self, user: u8, task: u8) -> bool {
        self.answer(user, task).await.unwrap_or_else(|| panic!("the data is stale: {}", self.log()))
    }

    /// Like [`Self::can`], but returns `None` if the check is refused as stale.
    pub(super) async fn answer(&self, user: u8, task: u8) -> Option<bool> {
        answer_of(&self.application, user, task).await
    }

    /// Asks about a task of a project, which need not be registered.
    pub(super) async fn can_in_project(&self, user: u8, task: u8, project: u8) -> bool {
        let question = json!({
            "user": user.to_string(), "permission": READ,
            "object": format!("task:{task}"), "parent": format!("project:{project}"), "private": false,
        });
        let response = self.application.post("/api/v1/check", &question).await.unwrap().expect(200).unwrap();
        response.body["allowed"] == true
    }

    pub(super) async fn object(&self, path: &str) -> Option<Value> {
        let response = self.application.get(&format!("/api/v1/objects/{path}")).await.unwrap();
        assert!([200, 404].contains(&response.status), "{}", response.body);
        (response.status == 200).then_some(response.body)
    }
}

/// Like [`Tracker::answer`], on any server.
pub(super) async fn answer_of(application: &Caller, user: u8, task: u8) -> Option<bool> {
    let question = json!({"user": user.to_string(), "permission": READ, "object": format!("task:{task}")});
    let response = application.post("/api/v1/check", &question).await.unwrap();
    if response.code() == "sync_stale" {
        return None;
    }
    assert!([200, 404].contains(&response.status), "{}", response.body);
    Some(response.body["allowed"] == true)
}
