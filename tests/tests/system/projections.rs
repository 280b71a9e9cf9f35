//! Projections are rebuilt while commands run at full rate. At random times operations are cancelled and resumed, the
//! server is killed, and generations are switched and rolled back. Readers never see a mixture of generations, nor
//! older rows than before. At the end all generations have the same rows.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "a test")]

use charter_events::Offset;
use charter_store::{GenerationRef, Query, RowPage, Store, TABLE_ROWS_MAX};
use charter_store_postgres::PostgresStore;
use charter_store_sqlite::SqliteStore;
use charter_tables::{PROJECTIONS, Projection, Spec, Value, projection};
use charter_test_services::free_port;
use charter_testkit::{Rng, short_or_full};
use charter_tests::{
    Caller, DatabaseKind, Installation, Load, Log, Response, Server, Urls, eventually, on_both_databases,
};
use serde_json::json;
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

const CALLERS: usize = 16;
const SECONDS_MAX: u64 = 120;
const READ_EVERY: Duration = Duration::from_millis(20);
/// One of so many actions is to kill the server.
const KILL_ONCE_IN: usize = 6;
/// How often the reader must see another generation.
const SWITCHES_MIN: usize = 2;

fn commands_each() -> usize {
    short_or_full(100, 300)
}

fn directory_spec() -> &'static Spec {
    projection("directory").unwrap().spec()
}

/// Opens the installation's store for reading, while the server runs.
async fn open_store(installation: &Installation) -> Arc<dyn Store> {
    match installation.kind() {
        DatabaseKind::Sqlite => {
            let access = charter_store_sqlite::Access::ReadOnly;
            SqliteStore::open(&installation.data_folder(0), access).await.unwrap()
        }
        DatabaseKind::Postgres => {
            let url = installation.database().unwrap().server_url.parse().unwrap();
            let access = charter_store_postgres::Access::ReadOnly;
            PostgresStore::open(&url, &installation.data_folder(0), access).await.unwrap()
        }
    }
}

/// Reads a page with all groups.
async fn read_groups(store: &dyn Store) -> Option<RowPage> {
    let spec = directory_spec();
    let (table, _) = spec.table("groups").unwrap();
    let query =
        Query { spec, table, filters: Vec::new(), descending: false, after: None, limit: TABLE_ROWS_MAX };
    // The database may be busy for a short time after a server was killed.
    store.list_rows(&query).await.ok().flatten()
}

/// Reads pages until `stop` is set. Returns the offset, the generation and the number of groups of each page, and
/// counts how often the generation changes.
async fn reader(
    store: Arc<dyn Store>,
    stop: Arc<AtomicBool>,
    switches: Arc<AtomicUsize>,
) -> Vec<(Offset, u32, usize)> {
    let mut pages: Vec<(Offset, u32, usize)> = Vec::new();
    while !stop.load(Ordering::Relaxed) {
        if let Some(RowPage { rows, checkpoint, generation }) = read_groups(store.as_ref()).await {
            if pages.last().is_some_and(|(_, before, _)| *before != generation) {
                switches.fetch_add(1, Ordering::Relaxed);
            }
            pages.push((checkpoint.offset, generation, rows.len()));
        }
        tokio::time::sleep(READ_EVERY).await;
    }
    pages
}

async fn post(caller: &Caller, path: &str, body: Option<&serde_json::Value>) -> Response {
    let request = caller.request(reqwest::Method::POST, path);
    let request = match body {
        Some(body) => request.json(body),
        None => request,
    };
    caller.send(request).await.unwrap()
}

async fn newest_operation(admin: &Caller) -> String {
    let all = admin.get("/api/v1/operations").await.unwrap().expect(200).unwrap();
    all.body["items"][0]["id"].as_str().unwrap().to_owned()
}

/// Sends a random request that concerns projections. Most are refused, and must have no effect then.
async fn send_random_request(admin: &Caller, rng: &mut Rng) {
    // Most requests concern the projection that is read.
    let watched = rng.below(3) > 0;
    let name =
        if watched { directory_spec().name } else { PROJECTIONS[rng.below(PROJECTIONS.len())].spec().name };
    let projection = |verb: &str| format!("/api/v1/projections/{name}/{verb}");
    let response = match rng.below(7) {
        0 | 1 => post(admin, &projection("rebuild"), Some(&json!({}))).await,
        2 => post(admin, &projection("rebuild"), Some(&json!({"switch": false}))).await,
        3 => post(admin, &projection("switch"), None).await,
        4 => post(admin, &projection("rollback"), None).await,
        5 => post(admin, &format!("/api/v1/operations/{}/cancel", newest_operation(admin).await), None).await,
        _ => post(admin, &format!("/api/v1/operations/{}/resume", newest_operation(admin).await), None).await,
    };
    assert!(matches!(response.status, 200 | 202 | 409 | 503), "{response:?}");
    if response.status == 202 && rng.below(2) == 0 {
        wait_for_end(admin, &response).await;
    }
}

/// Waits until all projections follow the log and no operation on them runs.
async fn wait_until_idle(admin: &Caller) {
    let is_idle = async || {
        let Ok(all) = admin.get("/api/v1/projections").await else { return false };
        let Some(items) = all.body["items"].as_array() else { return false };
        let follows = |one: &serde_json::Value| one["status"] == "following" && one["behind"] == 0;
        items.len() == PROJECTIONS.len() && items.iter().all(|one| one["operation"].is_null() && follows(one))
    };
    let waited = eventually("the projections are idle", SECONDS_MAX, is_idle).await;
    if let Err(error) = waited {
        panic!("{error:#}: {:#}", admin.get("/api/v1/projections").await.unwrap().body);
    }
}

/// Waits until an operation ends, and returns its final state.
async fn wait_for_end(admin: &Caller, started: &Response) -> serde_json::Value {
    let at = format!("/api/v1/operations/{}", started.text("id").unwrap());
    let has_ended = async || admin.get(&at).await.is_ok_and(|operation| operation.body["state"] != "running");
    eventually("the operation ends", SECONDS_MAX, has_ended).await.unwrap();
    admin.get(&at).await.unwrap().body
}

async fn expect_done(admin: &Caller, started: Response) {
    let operation = wait_for_end(admin, &started.expect(202).unwrap()).await;
    assert_eq!(operation["state"], "done", "{operation:#}");
}

async fn disturb(
    installation: &Installation,
    admin: &Caller,
    load: &Load,
    mut server: Server,
    port: u16,
    switches: &AtomicUsize,
) -> Server {
    let mut rng = Rng::new(4);
    let mut kills = 0;
    let needs_switches = || switches.load(Ordering::Relaxed) < SWITCHES_MIN;
    let started = std::time::Instant::now();
    while load.count() < CALLERS * commands_each() || kills < 3 || needs_switches() {
        assert!(!needs_switches() || started.elapsed().as_secs() < SECONDS_MAX, "no rebuild is activated");
        // Rebuilds yield to commands. So half of the load waits for them, however fast the server is.
        load.set_throttled(needs_switches() && load.count() > CALLERS * commands_each() / 2);
        tokio::time::sleep(Duration::from_millis(20 + u64::try_from(rng.below(250)).unwrap())).await;
        if rng.below(KILL_ONCE_IN) == 0 {
            server.kill().unwrap();
            server = Server::start_nth(installation, 0, port).await.unwrap();
            kills += 1;
        } else {
            send_random_request(admin, &mut rng).await;
        }
    }
    server
}

/// Checks that every page has the groups that the log had at its offset, and that no page is older than the one before.
fn check_pages(pages: &[(Offset, u32, usize)], log: &Log) {
    let mut created = 0;
    let mut count = BTreeMap::from([(Offset::ZERO, 0)]);
    for (event, _) in &log.events {
        created += usize::from(event.type_name == "group.created");
        count.insert(event.offset, created);
    }
    let mut last = Offset::ZERO;
    for (at, generation, rows) in pages {
        assert!(*at >= last, "readers went back from {last} to {at}");
        assert_eq!(*rows, count[at], "a mixture at {at} in generation {generation}");
        last = *at;
    }
    let mut generations: Vec<u32> = pages.iter().map(|(_, generation, _)| *generation).collect();
    generations.dedup();
    assert!(pages.len() > 20 && generations.len() > 2, "{} pages of {generations:?}", pages.len());
}

/// Rebuilds each projection and switches between its generations. Checks that they have the same rows.
async fn check_generations_are_equal(admin: &Caller, store: &dyn Store) {
    for of in PROJECTIONS {
        let name = of.spec().name;
        for verb in ["rebuild", "rollback", "rollback"] {
            let body = (verb == "rebuild").then(|| json!({}));
            expect_done(
                admin,
                post(admin, &format!("/api/v1/projections/{name}/{verb}"), body.as_ref()).await,
            )
            .await;
        }
        wait_until_idle(admin).await;
        assert_eq!(digests(*of, store).await.len(), 2, "{name}");
    }
    let failed = admin.get("/api/v1/operations").await.unwrap().body;
    let failed: Vec<_> =
        failed["items"].as_array().unwrap().iter().filter(|one| one["state"] == "failed").collect();
    assert!(failed.is_empty(), "{failed:#?}");
}

/// The digests of a projection's generations. Checks that those at the same offset are equal.
async fn digests(of: &'static dyn Projection, store: &dyn Store) -> Vec<[u8; 32]> {
    let all = store.generations().await.unwrap();
    let numbers = all.iter().filter(|one| one.projection == of.spec().name).map(|one| one.number);
    let targets: Vec<GenerationRef> =
        numbers.map(|number| GenerationRef { spec: of.spec(), number }).collect();
    let digests = store.digest_rows(&targets).await.unwrap();
    for (at, digest) in &digests {
        let same = digests.iter().filter(|(other, _)| other == at);
        assert!(same.into_iter().all(|(_, other)| other == digest), "{}: {digests:?}", of.spec().name);
    }
    digests.into_iter().map(|(_, digest)| digest.finish()).collect()
}

async fn rebuilds_under_load_always_show_consistent_rows(installation: Installation) {
    // Three of four commands create a group. All groups fit into one page.
    let groups = CALLERS * commands_each() * 3 / 4;
    assert!(groups < TABLE_ROWS_MAX);
    let port = free_port().unwrap();
    let server = Server::start_nth(&installation, 0, port).await.unwrap();
    let admin = server.set_up().await.unwrap();
    wait_until_idle(&admin).await;
    let store = open_store(&installation).await;
    let stop = Arc::new(AtomicBool::new(false));
    let switches = Arc::new(AtomicUsize::new(0));
    let reading = tokio::spawn(reader(Arc::clone(&store), Arc::clone(&stop), Arc::clone(&switches)));
    let load = Load::new("g", Urls::new([server.url.clone()]), &admin);
    let callers = load.start(CALLERS, commands_each());
    let server = disturb(&installation, &admin, &load, server, port, &switches).await;
    Load::join(callers).await.unwrap();
    wait_until_idle(&admin).await;
    stop.store(true, Ordering::Relaxed);
    let pages = reading.await.unwrap();
    let acknowledged = load.acknowledged();
    let last = acknowledged.values().copied().max().unwrap();
    let log = Log::read(&admin, last).await.unwrap();
    log.check_commands(&acknowledged, load.name()).unwrap();
    check_pages(&pages, &log);
    assert_eq!(read_groups(store.as_ref()).await.unwrap().rows.len(), groups);
    check_generations_are_equal(&admin, store.as_ref()).await;
    server.stop().unwrap();
    installation.verify().unwrap();
}

on_both_databases!(
    ignore = "runs servers under load or faults: make test SUITE=faults",
    rebuilds_under_load_always_show_consistent_rows,
);

#[tokio::test]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn command_line_lists_and_rebuilds_projections() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    wait_until_idle(&admin).await;
    let charter = |arguments: &[&str]| {
        let mut command = installation.command().unwrap();
        command.env("CHARTER_SERVER", &server.url).env("CHARTER_TOKEN", admin.secret().unwrap());
        command.args(["-o", "json"]).args(arguments).output().unwrap()
    };
    let json = |output: &std::process::Output| -> serde_json::Value {
        assert!(output.status.success(), "{output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    };
    let listed = json(&charter(&["system", "projections", "ls"]));
    assert_eq!(listed.as_array().unwrap().len(), PROJECTIONS.len());
    let rebuilt = json(&charter(&["system", "projections", "rebuild", "directory"]));
    assert_eq!((&rebuilt["state"], &rebuilt["target"]), (&json!("done"), &json!("directory/2")));
    let held = json(&charter(&["system", "projections", "rebuild", "directory", "--hold"]));
    assert_eq!(held["kind"], "projection.build");
    assert_eq!(json(&charter(&["system", "projections", "switch", "directory"]))["state"], "done");
    assert_eq!(json(&charter(&["system", "projections", "rollback", "directory"]))["target"], "directory/2");
    assert_eq!(json(&charter(&["system", "projections", "operations"]))[0]["kind"], "projection.rollback");
    for (arguments, code, expected) in [
        (&["system", "projections", "rebuild", "nothing"][..], 1, "not_found"),
        (&["system", "projections", "cancel", "directory"], 5, "`directory` has no running operation"),
        (&["system", "projections", "resume", "directory"], 5, "not_resumable"),
        (&["system", "projections", "skip", "directory", "1", "--yes"], 2, "--reason"),
        (
            &["system", "projections", "skip", "directory", "1", "--yes", "--reason", "why"],
            5,
            "not_stopped_there",
        ),
        (
            &["system", "projections", "skip", "directory", "999999", "--yes", "--reason", "why"],
            1,
            "unknown_offset",
        ),
    ] {
        let output = charter(arguments);
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.code() == Some(code) && stderr.contains(expected), "{arguments:?}: {output:?}");
    }
    let row = read_groups(open_store(&installation).await.as_ref()).await.unwrap();
    assert!(row.rows.iter().all(|row| matches!(row[0], Value::Uuid(_))));
    server.stop().unwrap();
}
