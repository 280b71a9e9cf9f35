//! A process of `charter-actors serve`, and what its clients get.

use crate::deploy_cli::fixture::Fixture;
use charter_test_services::{free_port, signal};
use charter_tests::{Background, Caller, Metrics, companion, eventually};
use reqwest::{Method, RequestBuilder};
use serde_json::Value;
use std::{
    fs,
    path::PathBuf,
    process::Command,
    time::{Duration, Instant},
};

/// How long anything may take that has to happen. A machine that runs other tests is slow.
pub(super) const TIMEOUT_SECONDS: u64 = 120;

/// A node. It is killed when this is dropped.
pub(super) struct Node {
    pub(super) client: Client,
    command: Command,
    process: Background,
    log: PathBuf,
}

impl Node {
    /// Starts a node of the fixture's app with flags that are separated by spaces, and waits until it is ready.
    pub(super) async fn start(fixture: &Fixture, flags: &str) -> Self {
        Self::spawn(fixture, &fixture.address, flags).ready(TIMEOUT_SECONDS).await
    }

    pub(super) fn spawn(fixture: &Fixture, bucket: &str, flags: &str) -> Self {
        let port = free_port().unwrap();
        let mut command = Command::new(program("actors"));
        let log = fixture.path(&format!("node-{port}.log"));
        command.env_clear().envs(credentials(fixture)).current_dir(fixture.path("."));
        command.args(["serve", "--app", &fixture.app, "--bucket", bucket, "--heartbeat", "300ms"]);
        command.args(["--listen", &format!("127.0.0.1:{port}"), "--event-timeout", "60s"]);
        let output = fs::File::create(&log).unwrap();
        command.args(flags.split_whitespace()).stdout(output.try_clone().unwrap()).stderr(output);
        Self { client: Client::new(port), process: Background(command.spawn().unwrap()), command, log }
    }

    pub(super) async fn ready(mut self, seconds_max: u64) -> Self {
        let is_ready = async || {
            assert_eq!(self.process.0.try_wait().unwrap(), None, "the node has exited");
            self.client.ready_sequence().await.is_some()
        };
        eventually("the node is ready", seconds_max, is_ready).await.unwrap();
        self
    }

    /// Waits until the process ends by itself, and returns its exit code.
    pub(super) async fn exit_code(&mut self) -> Option<i32> {
        let has_ended = async || self.process.0.try_wait().unwrap().is_some();
        eventually("the node exits", TIMEOUT_SECONDS, has_ended).await.unwrap();
        self.process.0.wait().unwrap().code()
    }

    pub(super) fn signal(&self, name: &str) {
        signal(self.process.0.id(), name).unwrap();
    }

    /// Starts the same command again, after the process was killed.
    pub(super) fn restart(&mut self) {
        self.process.0.wait().unwrap();
        self.process = Background(self.command.spawn().unwrap());
    }

    pub(super) fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap()
    }

    /// Waits until the log has all lines so far, which a thread writes. The line about SIGHUP comes after them.
    fn wait_for_log(&self) {
        let signals = || self.log().matches("SIGHUP is ignored").count();
        let before = signals();
        self.signal("HUP");
        let deadline = Instant::now() + Duration::from_secs(60);
        while signals() == before {
            assert!(Instant::now() < deadline, "the node does not log SIGHUP");
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    /// Returns how many lines of the log have a level and a text.
    pub(super) fn logged(&self, level: &str, text: &str) -> usize {
        self.wait_for_log();
        self.log().lines().filter(|line| line.contains(&format!(" {level} ")) && line.contains(text)).count()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("--- {}\n{}", self.client.url(), fs::read_to_string(&self.log).unwrap_or_default());
        }
    }
}

/// Where a node offers its metrics.
pub(super) struct Scraper(pub(super) Caller);

impl Scraper {
    pub(super) fn new() -> Self {
        Self(Caller::new(&format!("http://127.0.0.1:{}", free_port().unwrap()), None))
    }

    pub(super) fn flag(&self) -> String {
        self.0.url().replace("http://", "--metrics-listen ")
    }

    /// Returns the value of `charter_actors_NAME`. A name without labels means the sum.
    pub(super) async fn value(&self, name: &str) -> u64 {
        let metrics = Metrics::fetch(&self.0).await.unwrap();
        metrics.value(&format!("charter_actors_{name}")).unwrap_or_default() as u64
    }
}

/// Returns the path of `charter-NAME`.
pub(super) fn program(name: &str) -> PathBuf {
    companion(&format!("charter-{name}")).unwrap()
}

/// Returns the variables with which the fixture's servers reach the bucket.
pub(super) fn credentials(fixture: &Fixture) -> Vec<(String, String)> {
    let server = fixture.fleet.installation().command().unwrap();
    let variables = server.get_envs().filter_map(|(name, value)| Some((name.to_str()?, value?.to_str()?)));
    let wanted = variables.filter(|(name, _)| name.starts_with("AWS_"));
    wanted.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// Returns whether any object of the fixture's bucket contains a text.
pub(super) async fn is_in_bucket(fixture: &Fixture, text: &str) -> bool {
    let app = fixture.stored();
    for entry in app.bucket().list("").await.unwrap() {
        let object = app.bucket().get(&entry.name, usize::MAX).await.unwrap();
        if object.is_some_and(|object| String::from_utf8_lossy(&object.bytes).contains(text)) {
            return true;
        }
    }
    false
}

#[derive(Clone)]
pub(super) struct Client(Caller);

#[derive(Debug, Clone)]
pub(super) struct Answer {
    pub(super) status: u16,
    /// The headers `charter-version` and `charter-sequence`.
    pub(super) decided_by: Option<(String, u64)>,
    /// A string, unless it was JSON.
    pub(super) body: Value,
}

impl Answer {
    pub(super) async fn of(request: RequestBuilder) -> reqwest::Result<Self> {
        let response = request.send().await?;
        let header = |name: &str| Some(response.headers().get(name)?.to_str().unwrap().to_owned());
        let sequence = header("charter-sequence").map(|number| number.parse().unwrap());
        let status = response.status().as_u16();
        let decided_by = header("charter-version").zip(sequence);
        let text = response.text().await?;
        Ok(Self { status, decided_by, body: serde_json::from_str(&text).unwrap_or_else(|_| text.into()) })
    }

    #[track_caller]
    pub(super) fn done(self) -> Value {
        assert!((200..300).contains(&self.status), "{self:?}");
        self.body
    }

    #[track_caller]
    pub(super) fn refused(&self, status: u16, code: &str) {
        assert!(self.status == status && self.body["code"] == code, "{self:?}");
    }
}

impl Client {
    pub(super) fn new(port: u16) -> Self {
        Self(Caller::new(&format!("http://127.0.0.1:{port}"), None))
    }

    pub(super) fn with_credential(&self, secret: &str) -> Self {
        Self(Caller::new(self.url(), Some(secret.to_owned())))
    }

    pub(super) fn url(&self) -> &str {
        self.0.url()
    }

    /// Begins a request to a path below `/actors`.
    pub(super) fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.0.request(method, &format!("/actors/{path}"))
    }

    pub(super) async fn get(&self, path: &str) -> Answer {
        Answer::of(self.request(Method::GET, path)).await.unwrap()
    }

    pub(super) async fn post(&self, path: &str, body: &str) -> Answer {
        Answer::of(self.request(Method::POST, path).body(body.to_owned())).await.unwrap()
    }

    /// Repeats a request that changes nothing until the actor answers it.
    pub(super) async fn read_patiently(&self, path: &str, body: &str) -> Value {
        let mut last = None;
        let is_answered = async || ![502, 503].contains(&last.insert(self.post(path, body).await).status);
        eventually("the actor answers", TIMEOUT_SECONDS, is_answered).await.unwrap();
        last.unwrap().done()
    }

    /// Returns the node's sequence, if it listens and is ready.
    pub(super) async fn ready_sequence(&self) -> Option<u64> {
        self.0.get("/readyz").await.ok().filter(|response| response.status == 200)?.body["sequence"].as_u64()
    }

    pub(super) async fn until_ready_at(&self, sequence: u64) {
        let has_reached = async || self.ready_sequence().await >= Some(sequence);
        eventually("the node applies the sequence", TIMEOUT_SECONDS, has_reached).await.unwrap();
    }

    pub(super) async fn until_it_has_a_problem(&self) {
        let has_one = async || self.0.get("/readyz").await.is_ok_and(|it| it.text("problem").is_some());
        eventually("the node has a problem", TIMEOUT_SECONDS, has_one).await.unwrap();
    }

    pub(super) async fn is_listening(&self) -> bool {
        self.0.get("/healthz").await.is_ok()
    }
}
