//! Servers with a bucket, the command line of their administrator, and a look into the bucket and the log.

use super::proxy::proxy_to;
use charter_deploy_bucket::{App, Bucket, Current, Manifest, Values};
use charter_events::{Actor, AppSwitch, Event, StoredEvent};
use charter_test_services::{Proxy, ProxyMode, S3};
use charter_tests::{Caller, DatabaseKind, Fleet, Installation, Log, eventually};
use serde_json::json;
use std::{fs, path::PathBuf, process::Stdio};
use tokio::process::{Child, Command};

const PROBE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/extensions/actors/tests/probe.wasm");

pub(crate) struct Fixture {
    pub(crate) fleet: Fleet,
    /// The app that the current case deploys.
    pub(crate) app: String,
    /// The bucket's address, as the servers have it.
    pub(crate) address: String,
    pub(crate) proxy: Option<Proxy>,
    bucket: Bucket,
    folder: tempfile::TempDir,
}

/// How a run of the command line ended.
#[derive(Debug)]
pub(crate) struct Ran {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Ran {
    pub(crate) async fn of(child: Child) -> Self {
        let output = child.wait_with_output().await.unwrap();
        let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        Self { code: output.status.code().unwrap(), stdout, stderr }
    }

    #[track_caller]
    pub(crate) fn done(self) -> Self {
        assert_eq!(self.code, 0, "{self:?}");
        self
    }

    #[track_caller]
    pub(crate) fn fails(&self, code: i32, message: &str) {
        assert!(self.code == code && self.stderr.contains(message), "{self:?}");
    }

    pub(crate) fn json(self) -> serde_json::Value {
        serde_json::from_str(&self.done().stdout).unwrap()
    }
}

/// Keeps the servers from writing `current` until it is dropped.
pub(crate) struct Hold<'a> {
    proxy: Option<&'a Proxy>,
    _lock: Option<fs::File>,
}

impl Drop for Hold<'_> {
    fn drop(&mut self) {
        self.proxy.iter().for_each(|proxy| proxy.set(ProxyMode::Pass));
    }
}

/// A switch in the log.
#[derive(Debug)]
pub(crate) struct Recorded {
    pub(crate) switch: AppSwitch,
    pub(crate) rollback: bool,
    pub(crate) actor: Actor,
    pub(crate) reason: Option<String>,
}

impl Fixture {
    /// Starts one server on SQLite.
    pub(crate) async fn on_folder() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let address = folder.path().join("bucket").display().to_string();
        let bucket = Bucket::open(&address, None).unwrap();
        let installation = Installation::new(DatabaseKind::Sqlite);
        Self::start(installation.unwrap(), address, bucket, None, folder).await
    }

    /// Starts two servers on PostgreSQL.
    pub(crate) async fn on_s3(s3: &S3) -> Self {
        let proxy = proxy_to(s3).await;
        let credentials = Values::from_pairs(s3.credentials()).unwrap();
        let bucket = Bucket::open(&s3.address("cli"), Some(&credentials)).unwrap();
        let installation = Installation::new(DatabaseKind::Postgres).unwrap();
        let installation = credentials
            .iter()
            .fold(installation, |installation, (name, value)| installation.with_env(name, value));
        let address = s3.address_through(proxy.port(), "cli");
        Self::start(installation, address, bucket, Some(proxy), tempfile::tempdir().unwrap()).await
    }

    pub(crate) async fn start(
        installation: Installation,
        address: String,
        bucket: Bucket,
        proxy: Option<Proxy>,
        folder: tempfile::TempDir,
    ) -> Self {
        let installation = installation.with_env("CHARTER_BUCKET", &address).with_env(
            "CHARTER_LOG",
            "info,charter=debug,charter_deploy_host=debug,charter_http=debug,object_store=debug",
        );
        let fleet = Fleet::start(installation, if proxy.is_some() { 2 } else { 1 }).await.unwrap();
        let fixture = Self { fleet, app: "acme/chat".to_owned(), address, proxy, bucket, folder };
        let mut probe = fs::read(PROBE).unwrap();
        let build = probe.windows(10).position(|bytes| bytes == b"BUILD-0000").unwrap();
        fixture.write("x.wasm", &probe);
        probe[build + 9] = b'1';
        fixture.write("y.wasm", &probe);
        fixture
    }

    /// Returns a path in the folder that the command line runs in. It has the components `x.wasm` and `y.wasm`.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).unwrap();
    }

    pub(crate) fn admin(&self) -> Caller {
        self.fleet.admin(0).unwrap()
    }

    /// Returns the administrator at the second server, if there is one.
    pub(crate) fn admin_elsewhere(&self) -> Caller {
        self.fleet.admin(usize::from(self.proxy.is_some())).unwrap()
    }

    /// Starts `charter` with arguments that are separated by spaces. `APP` stands for the app.
    pub(crate) fn spawn(&self, caller: &Caller, arguments: &str) -> Child {
        let mut command = Command::from(self.fleet.installation().command().unwrap());
        command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
        // A shell on a server's host has this, and `deploy --config` must not take it.
        command.env("CHARTER_SERVER_CONFIG", "charter.toml");
        command.args(arguments.replace("APP", &self.app).split_whitespace()).current_dir(self.folder.path());
        command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .unwrap()
    }

    pub(crate) async fn run_as(&self, caller: &Caller, arguments: &str) -> Ran {
        Ran::of(self.spawn(caller, arguments)).await
    }

    pub(crate) async fn run(&self, arguments: &str) -> Ran {
        self.run_as(&self.admin(), arguments).await
    }

    pub(crate) async fn deploy(&self, flags: &str) -> Ran {
        self.run(&format!("deploy --app APP {flags}")).await
    }

    /// Creates a service without permissions. Returns it with its id.
    pub(crate) async fn service(&self, name: &str) -> (Caller, String) {
        let admin = self.admin();
        let user = admin.post("/api/v1/users", &json!({"username": name, "kind": "service"})).await.unwrap();
        let token =
            admin.post(&format!("/api/v1/users/{name}/tokens"), &json!({"name": "ci"})).await.unwrap();
        let secret = token.expect(201).unwrap().text("secret").unwrap().to_owned();
        (Caller::new(admin.url(), Some(secret)), user.text("id").unwrap().to_owned())
    }

    /// Creates a service that may deploy the app. Returns it with its id, and the id of its grant.
    pub(crate) async fn deployer(&self) -> (Caller, String, String) {
        let name = self.app.replace('/', "-");
        let (caller, id) = self.service(&name).await;
        let grant = json!({"subject": format!("user:{name}"), "scope": format!("core-app:{}", self.app),
                           "permissions": ["core.app.deploy", "core.app.read"]});
        let grant = self.admin().post("/api/v1/grants", &grant).await.unwrap().expect(201).unwrap();
        (caller, id, grant.text("id").unwrap().to_owned())
    }

    pub(crate) fn stored(&self) -> App {
        App::new(self.bucket.clone(), self.app.parse().unwrap())
    }

    pub(crate) async fn current(&self) -> Current {
        self.stored().current().await.unwrap().unwrap()
    }

    pub(crate) async fn manifest(&self) -> Manifest {
        self.stored().manifest(&self.current().await.version).await.unwrap()
    }

    pub(crate) async fn rule(&self, class: &str) -> String {
        self.manifest().await.classes[&class.parse().unwrap()].access.to_string()
    }

    pub(crate) fn hold_switches(&self) -> Hold<'_> {
        self.proxy.iter().for_each(|proxy| proxy.set(ProxyMode::HoldAllCommits));
        let lock = self.proxy.is_none().then(|| {
            let file = fs::File::create(format!("{}/apps/{}/current#0", self.address, self.app)).unwrap();
            file.lock().unwrap();
            file
        });
        Hold { proxy: self.proxy.as_ref(), _lock: lock }
    }

    pub(crate) async fn events(&self) -> Vec<StoredEvent> {
        Log::read(&self.admin(), 0).await.unwrap().events.into_iter().map(|(stored, _)| stored).collect()
    }

    /// Waits until this many deploys to a sequence have been permitted.
    pub(crate) async fn wait_for_started(&self, sequence: u64, count: usize) {
        let is_one = |stored: &&StoredEvent| {
            matches!(stored.decode().unwrap(),
                     Event::AppDeployStarted(e) if e.app.as_str() == self.app && e.sequence == sequence)
        };
        let have_begun = async || self.events().await.iter().filter(is_one).count() == count;
        eventually("the deploys have begun", 60, have_begun).await.unwrap();
    }

    /// Waits until the log has a sequence, and returns all switches of the app.
    pub(crate) async fn recorded_up_to(&self, sequence: u64) -> Vec<Recorded> {
        let is_there = async || self.recorded().await.iter().any(|it| it.switch.sequence == sequence);
        eventually("the switch is recorded", 60, is_there).await.unwrap();
        self.recorded().await
    }

    pub(crate) async fn recorded(&self) -> Vec<Recorded> {
        let switches = self.events().await.into_iter().filter_map(|stored| {
            let (app, switch, rollback) = match stored.decode().unwrap() {
                Event::AppDeployed(e) => (e.app, e.switch, false),
                Event::AppRolledBack(e) => (e.app, e.switch, true),
                _ => return None,
            };
            let actor = stored.command.actor;
            let reason = stored.command.reason;
            (app.as_str() == self.app).then_some(Recorded { switch, rollback, actor, reason })
        });
        switches.collect()
    }
}

pub(crate) fn sequences(recorded: &[Recorded]) -> Vec<u64> {
    recorded.iter().map(|it| it.switch.sequence).collect()
}
