//! An app in a bucket, and nodes that follow it.

use crate::{Node, Options, faults::Mutant};
use bytes::Bytes;
use charter_deploy_bucket::{App, Bucket, Current, Deploy, Values};
use charter_test_services::S3;
use clap::Parser;
use serde_json::Value;
use std::{
    path::PathBuf,
    sync::atomic::{AtomicU32, Ordering},
    time::Duration,
};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::watch,
};

const PROBE: &[u8] = include_bytes!("../../tests/probe.wasm");
/// Only a test that fails waits this long.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the probe as other code, which reports this build.
pub(super) fn probe(build: u32) -> Bytes {
    let mut bytes = PROBE.to_vec();
    let at = bytes.windows(10).position(|window| window == b"BUILD-0000").unwrap();
    bytes[at..at + 10].copy_from_slice(format!("BUILD-{build:04}").as_bytes());
    bytes.into()
}

pub(super) async fn until(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let wait = async {
        while !holds().await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, wait).await.unwrap_or_else(|_| panic!("it never happened that {what}"));
}

pub(super) struct World {
    pub(super) app: App,
    folder: tempfile::TempDir,
    flags: Vec<String>,
    /// Whether the proxy before the S3 server passes anything on.
    is_reachable: Option<watch::Sender<bool>>,
    files: AtomicU32,
}

impl World {
    pub(super) fn on_folder() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let address = folder.path().join("bucket").display().to_string();
        Self::new(folder, &address, "", None)
    }

    pub(super) async fn on_s3(server: &S3, prefix: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = server.port();
        let address = server.address_through(listener.local_addr().unwrap().port(), prefix);
        let (is_reachable, watched) = watch::channel(true);
        tokio::spawn(async move {
            while let Ok((mut client, _)) = listener.accept().await {
                let mut watched = watched.clone();
                tokio::spawn(async move {
                    let mut server = TcpStream::connect(("127.0.0.1", port)).await?;
                    client.set_nodelay(true).and(server.set_nodelay(true))?;
                    tokio::select! {
                        biased;
                        _ = watched.wait_for(|is_reachable| !is_reachable) => Ok((0, 0)),
                        copied = tokio::io::copy_bidirectional(&mut client, &mut server) => copied,
                    }
                });
            }
        });
        let credentials: String =
            server.credentials().iter().map(|(name, value)| format!("{name}={value}\n")).collect();
        Self::new(tempfile::tempdir().unwrap(), &address, &credentials, Some(is_reachable))
    }

    fn new(
        folder: tempfile::TempDir,
        address: &str,
        credentials: &str,
        is_reachable: Option<watch::Sender<bool>>,
    ) -> Self {
        let file = folder.path().join("credentials");
        std::fs::write(&file, credentials).unwrap();
        let bucket = Bucket::open(address, Some(&Values::read(&file).unwrap())).unwrap();
        let flags = vec![format!("--bucket={address}"), format!("--bucket-credentials={}", file.display())];
        Self {
            app: App::new(bucket, "acme/chat".parse().unwrap()),
            folder,
            flags,
            is_reachable,
            files: 0.into(),
        }
    }

    pub(super) fn set_reachable(&self, is_reachable: bool) {
        let [there, away] = ["bucket", "away"].map(|name| self.folder.path().join(name));
        match &self.is_reachable {
            Some(proxy) => drop(proxy.send_replace(is_reachable)),
            None if is_reachable => std::fs::rename(away, there).unwrap(),
            None => std::fs::rename(there, away).unwrap(),
        }
    }

    pub(super) fn file(&self, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.folder.path().join(self.files.fetch_add(1, Ordering::Relaxed).to_string());
        std::fs::write(&path, content).unwrap();
        path
    }

    /// Deploys words such as `actor:room=1` (a build of the probe), `access:room=internal` and `config:room=A=b`.
    pub(super) async fn deploy(&self, words: &str) -> Current {
        let plan = self.app.plan_deploy(deploy_of(words)).await.unwrap();
        self.app.upload(&plan).await.unwrap();
        self.app.switch(&plan).await.unwrap();
        plan.target
    }

    /// Deploys, and waits until nodes have applied it.
    pub(super) async fn deploy_to(&self, nodes: &[&Node], words: &str) -> Current {
        let current = self.deploy(words).await;
        for node in nodes {
            until("the node applies the deploy", async || node.has_reached(current.sequence)).await;
        }
        current
    }

    pub(super) async fn try_start(&self, flags: &[&str]) -> anyhow::Result<Node> {
        let usual = ["serve", "--listen=127.0.0.1:0", "--heartbeat=200ms"];
        let lacks = |name: &str| !flags.iter().any(|flag| flag.starts_with(name));
        // No lease lapses because the machine is busy, unless the test is about leases.
        let defaults =
            [lacks("--actor").then_some("--app=acme/chat"), lacks("--lease").then_some("--lease=2m")];
        let all = usual
            .into_iter()
            .chain(defaults.into_iter().flatten())
            .chain(self.flags.iter().map(String::as_str))
            .chain(flags.iter().copied());
        Node::start(Options::try_parse_from(all)?).await
    }

    pub(super) async fn start(&self, flags: &[&str]) -> Node {
        let node = self.try_start(flags).await.unwrap();
        until("the node is ready", async || node.get("/readyz").await.status == 200).await;
        node
    }

    pub(super) async fn start_mutant(&self, mutant: Option<Mutant>) -> Node {
        let node = self.start(&[]).await;
        mutant.inspect(|mutant| node.router.node_state.faults.mutant.set(*mutant).unwrap());
        node
    }

    pub(super) async fn keys(&self, prefix: &str) -> Vec<String> {
        self.app.bucket().list(prefix).await.unwrap().into_iter().map(|entry| entry.name).collect()
    }
}

pub(super) fn deploy_of(words: &str) -> Deploy {
    let mut deploy = Deploy::default();
    for word in words.split(' ') {
        let (kind, rest) = word.split_once(':').unwrap();
        let (class, value) = rest.split_once('=').unwrap();
        let class = class.parse().unwrap();
        match kind {
            "actor" => drop(deploy.components.insert(class, probe(value.parse().unwrap()))),
            "access" => drop(deploy.access.insert(class, value.parse().unwrap())),
            _ => drop(
                deploy.config.insert(class, Values::from_file(value.replace(';', "\n").as_bytes()).unwrap()),
            ),
        }
    }
    deploy
}

#[derive(Debug)]
pub(super) struct Answer {
    pub(super) status: u16,
    pub(super) headers: reqwest::header::HeaderMap,
    pub(super) text: String,
}

impl Answer {
    pub(super) async fn of(request: reqwest::RequestBuilder) -> Self {
        let response = request.send().await.unwrap();
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        Self { status, headers, text: response.text().await.unwrap() }
    }

    pub(super) fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|_| panic!("{self:?}"))
    }

    /// Returns the status with the code of a problem, such as `404 no_such_actor`.
    pub(super) fn problem(&self) -> String {
        format!("{} {}", self.status, self.json()["code"].as_str().unwrap_or("-"))
    }
}

impl Node {
    pub(super) fn request(&self, path: &str) -> reqwest::RequestBuilder {
        let client =
            reqwest::Client::builder().tls_certs_only([]).no_proxy().timeout(TIMEOUT).build().unwrap();
        client.post(format!("{}/actors/{path}", self.url))
    }

    pub(super) async fn get(&self, path: &str) -> Answer {
        let client = reqwest::Client::builder().tls_certs_only([]).no_proxy().build().unwrap();
        Answer::of(client.get(format!("{}{path}", self.url))).await
    }

    /// Sends a request to `CLASS/NAME/PATH`.
    pub(super) async fn ask(&self, path: &str) -> Answer {
        Answer::of(self.request(path)).await
    }

    pub(super) async fn send(&self, path: &str, body: &str) -> Answer {
        Answer::of(self.request(path).body(body.to_owned())).await
    }

    /// Returns the state that the probe reports.
    pub(super) async fn state(&self, path: &str) -> Value {
        let answer = self.ask(path).await;
        assert_eq!(answer.status, 200, "{path}: {answer:?}");
        answer.json()
    }

    pub(super) fn has_reached(&self, sequence: u64) -> bool {
        self.router.node_state.version_watcher.status().has_reached(sequence)
    }
}
