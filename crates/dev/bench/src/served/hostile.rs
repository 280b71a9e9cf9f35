//! Measures how long other requests wait while two users send their costliest requests.

use super::{
    application::start_server,
    client::{Client, Refused, request, request_by},
    server::Server,
};
use crate::{measure, report::Report, world::World};
use anyhow::{Context, ensure};
use charter_testkit::maze::{HttpRequest, Maze};
use serde_json::{Value, json};
use std::{
    thread,
    time::{Duration, Instant},
};

const MAZES: [Maze; 2] = [Maze { owner: "mal", levels: 240 }, Maze { owner: "eve", levels: 240 }];
/// How many connections each user has for commands, and as many for queries.
const CONNECTIONS: usize = 4;
const LOAD_TIME: Duration = Duration::from_secs(45);
const IDLE_TIME: Duration = Duration::from_secs(3);
const PAUSE: Duration = Duration::from_millis(50);
const WAIT_NANOSECONDS_MAX: f64 = 1e9;
const PROBES: [&str; 3] = ["`/healthz`", "a check", "a suspension"];

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = start_server(world)?.restart_without_step_up()?;
    let mut loads = Vec::new();
    for maze in MAZES {
        let session = create_user(&server, maze.owner)?;
        for step in maze.construction() {
            Client::connect(server.port())?.ask(&encode(&step, &server.administrator_token))?;
        }
        for requests in [maze.costliest_commands(), maze.costliest_queries()] {
            loads.push(requests.iter().map(|it| encode(it, &session)).collect::<Vec<_>>());
        }
    }
    server.ask("/api/v1/users", Some(&json!({"username": "leaver"})))?;
    server.wait_for_tables()?;

    let idle = probe(&server, IDLE_TIME)?;
    let port = server.port();
    let mut answered = 0;
    let loaded = thread::scope(|scope| {
        let mut senders = Vec::new();
        for load in &loads {
            let starts = (0..CONNECTIONS).map(|connection| connection * load.len() / CONNECTIONS);
            senders.extend(starts.map(|first| scope.spawn(move || send_in_turn(port, load, first))));
        }
        let times = probe(&server, LOAD_TIME);
        for sender in senders {
            answered += sender.join().ok().context("a sender panicked")??;
        }
        times
    })?;

    report.section("While two users send their costliest requests");
    report.head(&["request", "median, idle", "median", "longest"]);
    for ((what, idle), loaded) in PROBES.into_iter().zip(idle).zip(loaded) {
        let median = |times: &[f64]| measure::time(times[times.len() / 2]);
        let longest = loaded[loaded.len() - 1];
        report.row(&[what.to_owned(), median(&idle), median(&loaded), measure::time(longest)]);
        let goal = format!("{what} beside two hostile users");
        report.goal(&goal, "within 1 s", &measure::time(longest), longest <= WAIT_NANOSECONDS_MAX);
    }
    report.paragraph(&format!("\nThe two users got {answered} responses."));
    Ok(())
}

fn encode(it: &HttpRequest, secret: &str) -> Vec<u8> {
    request_by(it.method, &it.path, secret, Some(&it.body).filter(|body| !body.is_null()))
}

/// Creates a user, and returns a session of theirs.
fn create_user(server: &Server, username: &str) -> anyhow::Result<String> {
    let invitation = server.ask("/api/v1/invitations", Some(&json!({"username": username})))?;
    let password = uuid::Uuid::new_v4().to_string();
    let mut client = Client::connect(server.port())?;
    let acceptance = json!({"secret": invitation["secret"], "password": password});
    client.ask(&request("/api/v1/invitations/accept", "", Some(&acceptance)))?;
    let credentials = json!({"username": username, "password": password});
    let session = client.ask(&request("/api/v1/session", "", Some(&credentials)))?;
    Ok(session["secret"].as_str().context("a sign-in returns a secret")?.to_owned())
}

/// Sends the requests one after the other until the time is over, and returns the number of responses.
fn send_in_turn(port: u16, requests: &[Vec<u8>], first: usize) -> anyhow::Result<usize> {
    let started = Instant::now();
    let mut client = Client::connect(port)?;
    let mut answered = 0;
    for request in requests.iter().cycle().skip(first).take_while(|_| started.elapsed() < LOAD_TIME) {
        if let Err(error) = client.time(request) {
            // A request that is refused for any other reason would cost nothing, and make the measurement worthless.
            let refused: Refused = error.downcast()?;
            let code = refused.problem["code"].as_str().unwrap_or_default();
            ensure!(
                ["limit_exceeded", "already_granted", "outlives_holder", "overloaded", "timeout"]
                    .contains(&code),
                "{refused}"
            );
        }
        answered += 1;
    }
    Ok(answered)
}

/// Returns the sorted times of each of the [`PROBES`].
fn probe(server: &Server, duration: Duration) -> anyhow::Result<[Vec<f64>; 3]> {
    let post = |path: &str, body: Value| request(path, &server.administrator_token, Some(&body));
    let requests = [
        request("/healthz", "", None),
        post("/api/v1/check", json!({"user": "leaver", "permission": "core.user.read"})),
        post("/api/v1/users/leaver/suspend", json!({})),
    ];
    let reactivation = post("/api/v1/users/leaver/reactivate", json!({}));
    let mut client = Client::connect(server.port())?;
    let mut times: [Vec<f64>; 3] = Default::default();
    let started = Instant::now();
    while started.elapsed() < duration {
        for (request, times) in requests.iter().zip(&mut times) {
            times.push(client.time(request)?);
            thread::sleep(PAUSE);
        }
        client.ask(&reactivation)?;
    }
    times.iter_mut().for_each(|times| times.sort_by(f64::total_cmp));
    Ok(times)
}
