//! Tokens, certificates and connections. Times are printed, and only a generous bound is asserted.

use super::*;
use charter_agent_protocol::{
    Authority, CallResult, CertificateRequest, Client, Heartbeat, JobReport, NodeKey, Outcome, Token, Work,
    connect,
};
use charter_module_protocol::{Capabilities, Task, TaskResult};
use futures_util::{StreamExt, future::join_all, stream::FuturesUnordered};
use std::collections::HashSet;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::{Instant, sleep, timeout},
};
use tonic::{Code, Status, Streaming};

const BOUND: Duration = Duration::from_secs(5);

fn token(fixture: &Fixture, name: &str) -> Token {
    Token::parse(fixture.cli(&format!("system agent enroll {name} -q")).as_bytes()).unwrap()
}

fn new_key() -> NodeKey {
    NodeKey::generate().unwrap()
}

async fn enroll(address: &str, token: Token, key: &NodeKey) -> Result<String, Status> {
    let request = CertificateRequest { public_key: key.public_key(), secret: token.secret.into() };
    Ok(connect(address, &token.authority, None).await?.enroll(request).await?.into_inner().pem)
}

struct Enrolled {
    token: Token,
    key: NodeKey,
    certificate: String,
}

impl Enrolled {
    async fn new(fixture: &Fixture, name: &str) -> Self {
        let token = token(fixture, name);
        let key = new_key();
        Self { certificate: enroll(&fixture.agent_addresses()[0], token, &key).await.unwrap(), token, key }
    }

    async fn client(&self, address: &str) -> Result<Client, Status> {
        Ok(connect(address, &self.token.authority, Some((&self.certificate, &self.key))).await?)
    }

    /// Connects as a new process.
    async fn attach(&self, address: &str) -> Result<Streaming<Work>, Status> {
        let runtime = Capabilities {
            version: "1".into(),
            server_types: vec!["minetest-server".into()],
            resource_kinds: Vec::new(),
        };
        let heartbeat = Heartbeat {
            process: uuid::Uuid::new_v4().to_string(),
            version: "1".into(),
            runtimes: [("minetest".into(), runtime), ("faulty".into(), Capabilities::default())].into(),
        };
        let heartbeats = tokio_stream::StreamExt::throttle(
            futures_util::stream::repeat(heartbeat),
            Duration::from_secs(1),
        );
        let mut work = self.client(address).await?.attach(heartbeats).await?.into_inner();
        work.message().await?.unwrap();
        Ok(work)
    }
}

/// An accepted agent learns that it has no such job.
async fn probe(client: &mut Client) -> Code {
    client.claim(JobReport::default()).await.unwrap_err().code()
}

async fn next<T>(work: &mut Streaming<Work>, part: fn(Work) -> Option<T>) -> T {
    let found = async {
        loop {
            if let Some(found) = part(work.message().await.unwrap().unwrap()) {
                return found;
            }
        }
    };
    timeout(6 * BOUND, found).await.unwrap()
}

async fn race(addresses: &[String], token: Token, keys: &[NodeKey]) -> Vec<Result<String, Status>> {
    join_all(keys.iter().zip(addresses.iter().cycle()).map(|(key, address)| enroll(address, token, key)))
        .await
}

async fn one_credential_for_200_uses(servers: usize) {
    let mut fixture = Fixture::new("minetest", servers).await;
    let addresses = fixture.agent_addresses().to_vec();
    let mut tokens = Vec::new();
    for (round, kill_after) in
        [None, Some(0), Some(50), Some(150), Some(300), Some(600)].into_iter().enumerate()
    {
        let token = token(&fixture, &format!("eu-{round}"));
        let keys = [(); 200].map(|()| new_key());
        let kill = async {
            if let Some(millis) = kill_after {
                sleep(Duration::from_millis(millis)).await;
                fixture.fleet.kill(0).unwrap();
                fixture.fleet.restart(0).await.unwrap();
            }
        };
        let first = tokio::join!(race(&addresses, token, &keys), kill).0;
        // All repeat their request, as after a lost response.
        let second = race(&addresses, token, &keys).await;
        let winners: Vec<_> = second.iter().flatten().collect();
        assert_eq!(winners.len(), 1, "{second:?}");
        assert!(first.iter().flatten().all(|certificate| certificate == winners[0]));
        assert!(
            second
                .iter()
                .filter_map(|result| result.as_ref().err())
                .all(|status| status.code() == Code::Unauthenticated),
            "{second:?}"
        );
        tokens.push(token.expose());
    }
    let log = fixture.fleet.installation().run_ok(&["system", "replay", "export"]).unwrap();
    assert_eq!(log.matches("agent.enrolled").count(), tokens.len());
    let written = log + &fixture.fleet.server(0).unwrap().output();
    assert!(tokens.iter().all(|token| !written.contains(&token[4..40])));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn token_gives_one_credential_on_sqlite() {
    one_credential_for_200_uses(1).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn token_gives_one_credential_on_two_servers() {
    one_credential_for_200_uses(2).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn restore_revives_no_token_and_no_certificate() {
    let mut fixture = Fixture::new("minetest", 1).await;
    let kept = Enrolled::new(&fixture, "kept").await;
    let stolen = Enrolled::new(&fixture, "stolen").await;
    let token = token(&fixture, "late");
    let backup: Value = serde_json::from_str(&fixture.cli("system backup -q -o json")).unwrap();
    let keys = [(); 200].map(|()| new_key());
    assert_eq!(race(fixture.agent_addresses(), token, &keys).await.iter().flatten().count(), 1);
    fixture.cli("system agent revoke stolen --yes");
    fixture.fleet.kill(0).unwrap();

    let restored = Installation::new(DatabaseKind::Postgres).unwrap().with_agents(1).unwrap();
    let [file, key_file] = ["file", "keys_file"].map(|member| backup["result"][member].as_str().unwrap());
    restored.run_ok(&["system", "restore", file, "--keys", key_file, "--keep-passwords"]).unwrap();
    let server = charter_tests::Server::start(&restored).await.unwrap();
    fixture.admin = server.sign_in(charter_tests::ADMIN, PASSWORD).await.unwrap();
    for result in race(restored.agent_addresses(), token, &keys).await {
        assert_eq!(result.unwrap_err().code(), Code::Unauthenticated);
    }
    fixture.until_printed("system agent ls", "kept suspended").await;
    fixture.cli("system agent rotate kept");
    let address = &restored.agent_addresses()[0];
    assert!(next(&mut kept.attach(address).await.unwrap(), Some).await.rotate);
    assert!(stolen.attach(address).await.unwrap_err().message().contains("suspended"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn stalled_handshakes_keep_no_agent_out_and_are_cut() {
    let fixture = Fixture::new("minetest", 1).await;
    let address = &fixture.agent_addresses()[0];
    let tokens = ["eu-1", "eu-2"].map(|name| token(&fixture, name));
    let timed = async |token| {
        let began = Instant::now();
        timeout(BOUND, enroll(address, token, &new_key())).await.unwrap().unwrap();
        began.elapsed()
    };
    let mut connected = Enrolled::new(&fixture, "earlier").await.client(address).await.unwrap();
    let alone = timed(tokens[0]).await;
    let mut stalled = Vec::new();
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    let config = rustls::ClientConfig::builder_with_provider(provider.into())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(rustls::RootCertStore::empty())
        .with_no_client_auth();
    let mut hello = Vec::new();
    rustls::ClientConnection::new(config.into(), "localhost".try_into().unwrap())
        .unwrap()
        .write_tls(&mut hello)
        .unwrap();
    for sent in [0, 1, 50, hello.len()].into_iter().cycle().take(1_000) {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(&hello[..sent]).await.unwrap();
        stalled.push(stream);
    }
    eprintln!("enrollment: {alone:?} alone, {:?} behind 1,000 stalled handshakes", timed(tokens[1]).await);
    for (number, mut stream) in stalled.into_iter().enumerate() {
        let is_over_the_cap = number < 700;
        assert!(
            timeout(if is_over_the_cap { BOUND } else { 6 * BOUND }, stream.read_to_end(&mut Vec::new()))
                .await
                .is_ok()
        );
    }
    assert_eq!(probe(&mut connected).await, Code::NotFound);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn revocation_cuts_one_agent_off_from_every_server() {
    let fixture = Fixture::new("minetest", 2).await;
    let lost = Enrolled::new(&fixture, "lost").await;
    let other = Enrolled::new(&fixture, "other").await;
    let addresses = fixture.agent_addresses();
    let mut work = lost.attach(&addresses[1]).await.unwrap();
    assert!(lost.attach(&addresses[0]).await.unwrap_err().message().contains("another process"));
    let mut idle = join_all(addresses.iter().map(async |address| lost.client(address).await.unwrap())).await;
    for client in &mut idle {
        assert_eq!(probe(client).await, Code::NotFound);
    }

    let began = Instant::now();
    fixture
        .admin
        .send(fixture.admin.request(reqwest::Method::POST, "/api/v1/agents/lost/revoke"))
        .await
        .unwrap()
        .expect(204)
        .unwrap();
    for address in addresses {
        assert_eq!(lost.attach(address).await.unwrap_err().code(), Code::Unauthenticated);
    }
    timeout(BOUND, async { while let Ok(Some(_)) = work.message().await {} }).await.unwrap();
    for client in &mut idle {
        eventually("the connection is cut", BOUND.as_secs(), async || {
            !matches!(probe(client).await, Code::NotFound | Code::Unauthenticated)
        })
        .await
        .unwrap();
    }
    eprintln!("revocation: refused and cut on both servers after {:?}", began.elapsed());
    other.attach(&addresses[1]).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn only_a_certificate_of_the_installation_is_a_credential() {
    let fixture = Fixture::new("minetest", 1).await;
    let mut agent = Enrolled::new(&fixture, "eu-1").await;
    let address = &fixture.agent_addresses()[0];
    let unused = token(&fixture, "eu-2");
    let mut anonymous = connect(address, &unused.authority, None).await.unwrap();
    let codes = [
        probe(&mut anonymous).await,
        anonymous.report(JobReport::default()).await.unwrap_err().code(),
        anonymous.answer(CallResult::default()).await.unwrap_err().code(),
        anonymous.rotate(CertificateRequest::default()).await.unwrap_err().code(),
        anonymous.attach(futures_util::stream::pending()).await.unwrap_err().code(),
    ];
    assert_eq!(codes, [Code::Unauthenticated; 5]);
    let session = CertificateRequest {
        public_key: new_key().public_key(),
        secret: fixture.admin.secret().unwrap().into(),
    };
    assert_eq!(anonymous.enroll(session).await.unwrap_err().code(), Code::Unauthenticated);
    let large = CertificateRequest { public_key: Vec::new(), secret: vec![0; 2_000] };
    assert_eq!(anonymous.enroll(large).await.unwrap_err().code(), Code::OutOfRange);
    assert_eq!(
        Caller::new(fixture.admin.url(), Some(unused.expose())).get("/api/v1/agents").await.unwrap().status,
        401
    );

    let foreign = Authority::from_seed(&[1; 32]).unwrap();
    let id = fixture.admin.get("/api/v1/agents/eu-1").await.unwrap();
    assert!(
        connect(address, &foreign.public_key(), None)
            .await
            .unwrap_err()
            .to_string()
            .contains("of this installation")
    );
    let forged = foreign.certify(
        id.text("id").unwrap(),
        agent.key.public_key().try_into().unwrap(),
        Duration::ZERO..Duration::from_secs(1 << 32),
    );
    let genuine = std::mem::replace(&mut agent.certificate, forged.unwrap().pem());
    assert!(agent.attach(address).await.is_err());
    Enrolled { certificate: genuine, ..agent }.attach(address).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn parallel_rotations_have_one_successor_and_raise_the_alarm() {
    let fixture = Fixture::new("minetest", 2).await;
    let agent = Enrolled::new(&fixture, "eu-1").await;
    let addresses = fixture.agent_addresses();
    let keys = [new_key(), new_key()];
    let rotate = async |number: usize| {
        let request = CertificateRequest { public_key: keys[number].public_key(), secret: Vec::new() };
        agent
            .client(&addresses[number])
            .await
            .unwrap()
            .rotate(request)
            .await
            .ok()
            .map(tonic::Response::into_inner)
    };
    assert!(rotate(0).await.is_none(), "no rotation is due");
    fixture.cli("system agent rotate eu-1");
    let results = tokio::join!(rotate(0), rotate(1));
    assert_ne!(results.0.is_some(), results.1.is_some());
    assert_eq!(tokio::join!(rotate(0), rotate(1)), results);
    fixture.until_printed("system agent ls", "its key may have been copied").await;
    agent.attach(&addresses[1]).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn agent_gets_only_its_own_work_and_nothing_about_users() {
    let fixture = Fixture::new("minetest", 1).await;
    let own = Enrolled::new(&fixture, "eu-1").await;
    let other = Enrolled::new(&fixture, "eu-2").await;
    let address = &fixture.agent_addresses()[0];
    let mut work = own.attach(address).await.unwrap();
    let olga = fixture.create_server_on_node().await;
    let finn = fixture.user("finn").await;
    let repeated = async || {
        let request =
            olga.request(reqwest::Method::POST, "/api/v1/modules/minetest/api/servers/survival/start");
        olga.send(request.header("idempotency-key", "once").json(&json!({"wait": false})))
            .await
            .unwrap()
            .expect(202)
            .unwrap()
            .body
    };
    assert_eq!(repeated().await, repeated().await);
    let job = next(&mut work, |mut work| work.jobs.pop()).await;
    let object = fixture.admin.get("/api/v1/objects/minetest-server/survival").await.unwrap();
    let task = job.task.unwrap();
    let pseudonym = task.pseudonym.clone();
    assert_eq!(pseudonym.len(), 64, "it is a hash, and no id or name");
    assert_eq!(task, Task { pseudonym, ..Task::new("start", object.text("id").unwrap()) });
    assert_eq!(next(&mut other.attach(address).await.unwrap(), Some).await, Work::default());
    fixture.cli("grant allow finn -p NAME.server.restart --on NAME-server:survival");
    for route in ["GET servers/survival/jobs", "GET servers/missing/jobs"] {
        assert_eq!(fixture.call(&finn, route, Value::Null, 200).await, json!({"items": []}));
    }
    let waiting = fixture.queue(&finn, "restart", 600).await;
    fixture.until_job(&finn, &waiting, "queued").await;
    let cancel = |job: &str| fixture.try_cli(&finn, &format!("system agent cancel-job {job}"));
    assert!(!cancel(&job.id).0, "it is another user's");
    assert!(cancel(waiting.as_str().unwrap()).0);
    fixture.until_printed("audit --events -q --actor finn", "restart on node eu-1 was cancelled").await;

    let mut own = own.client(address).await.unwrap();
    let mut other = other.client(address).await.unwrap();
    let report = JobReport { job: job.id, outcome: Outcome::Succeeded.into(), detail: String::new() };
    let mut disguised = tonic::Request::new(report.clone());
    disguised.metadata_mut().insert("agent", "eu-1".parse().unwrap());
    assert_eq!(other.claim(disguised).await.unwrap_err().code(), Code::NotFound);
    let claims = join_all(vec![own.clone(); 8].iter_mut().map(|client| client.claim(report.clone()))).await;
    assert_eq!(claims.iter().flatten().count(), 1);
    assert_eq!(other.report(report.clone()).await.unwrap_err().code(), Code::NotFound);
    own.report(report).await.unwrap();

    let answer = async {
        let result =
            Some(TaskResult::from(charter_module_protocol::Problem::new(401, "invalid_token", "sign in")));
        let result = CallResult { call: next(&mut work, |work| work.call).await.id, result };
        assert_eq!(other.answer(result.clone()).await.unwrap_err().code(), Code::NotFound);
        own.answer(result).await.unwrap();
    };
    tokio::join!(fixture.call(&olga, "GET servers/survival/console", Value::Null, 502), answer);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn one_user_cannot_exhaust_a_nodes_call_slots() {
    let fixture = Fixture::new("minetest", 2).await;
    let node = Enrolled::new(&fixture, "eu-1").await;
    // The module runs on the other server, so the user has to be passed on with each call.
    let address = &fixture.agent_addresses()[1];
    let mut work = node.attach(address).await.unwrap();
    let mut client = node.client(address).await.unwrap();
    let mut answer = async |call: String| {
        client.answer(CallResult { call, result: Some(TaskResult::default()) }).await.unwrap();
    };
    let adoption = async { answer(next(&mut work, |work| work.call).await.id).await };
    let (olga, ()) = tokio::join!(fixture.create_server_on_node(), adoption);

    let route = "GET servers/survival/console";
    let mut flood: FuturesUnordered<_> =
        (0..16).map(|_| fixture.try_call(&olga, route, Value::Null)).collect();
    for _ in 0..7 {
        assert_eq!(flood.next().await.unwrap().status, 503);
    }
    let answers = async {
        let mut calls = Vec::new();
        for _ in 0..10 {
            calls.push(next(&mut work, |work| work.call).await);
        }
        let users: HashSet<_> = calls.iter().map(|call| call.task.clone().unwrap().pseudonym).collect();
        assert_eq!(users.len(), 2);
        for call in calls {
            answer(call.id).await;
        }
    };
    let (_, rest, ()) = tokio::join!(
        fixture.call(&fixture.admin, route, Value::Null, 200),
        flood.collect::<Vec<_>>(),
        answers
    );
    assert!(rest.iter().all(|response| response.status == 200));
}
