//! Measures checks over HTTP on a server that records them, in turns with one that does not.

use super::{
    checks::{BATCH_CHECKS, CONNECTIONS, QUESTIONS, batch_of_one_user, batch_request, single},
    load::Requests,
    server::Server,
};
use crate::{
    facts::Facts,
    measure::{Spread, count, ratio, shown},
    report::Report,
    world::World,
};
use anyhow::{anyhow, ensure};
use charter_testkit::workload::RbacW;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const SECONDS: f64 = 3.0;
/// A list makes the server write what it has recorded.
const LIST: &str = "/api/v1/decisions?limit=1";

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("The decision log at {}", world.name));
    report.paragraph(&format!(
        "A service repeats {QUESTIONS} different questions. The server is made to write in each load of {SECONDS} s, \
         which is ten times as often as by itself."
    ));
    let turns = Turns::begin(report, world)?;
    let recording = Server::start(world, &["--decision-days", "90"])?;
    recording.wait_until_idle()?;
    let mut measure = |what: &str, requests: &Requests, share_min: f64| {
        let share = turns.compare(report, what, requests, || rate_with_write(&recording, requests))?;
        report.at_least(&format!("{what}, recorded"), share_min, "not recorded", share);
        anyhow::Ok(())
    };
    measure("`POST /check`", &turns.singles, 0.9)?;
    measure("`POST /check/batch` of 100", &turns.batches, 0.85)?;
    ensure!(recording.ask(LIST, None)?["coverage"]["gap_count"] == 0, "decisions were dropped");
    report.paragraph("");
    report.paragraph(&time_reports(&recording)?);
    Ok(())
}

pub(crate) fn run_when_full(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("A full decision log at {}", world.name));
    let turns = Turns::begin(report, world)?;
    let singles = &turns.singles;
    // Its periods are so small that every question is a new row, and that they fill up while the store is locked.
    let small = Server::start(world, &["--decision-days", "90", "--decision-max-mib", "16"])?;
    small.wait_until_idle()?;
    turns.compare(report, "`POST /check`, each a new row, in 16 MiB", singles, || rate(&small, singles))?;
    let other_writer = rusqlite::Connection::open(small.data_folder().join("charter.db"))?;
    other_writer.execute_batch("BEGIN IMMEDIATE")?;
    turns
        .compare(report, "`POST /check`, while the database is locked", singles, || rate(&small, singles))?;
    report.paragraph("");
    Ok(())
}

/// The server that does not record, and the requests for both servers.
struct Turns {
    plain: Server,
    singles: Requests,
    batches: Requests,
    repeats: u8,
}

impl Turns {
    fn begin(report: &mut Report, world: &World<'_>) -> anyhow::Result<Self> {
        let workload = world.workload();
        let questions = workload.questions(&Facts::of(workload.events())?, world.options.seed, QUESTIONS)?;
        let rbac = RbacW::new(world.size, world.options.seed);
        let plain = Server::start(world, &[])?;
        let token = &plain.service_token;
        let singles: Vec<_> = questions.iter().map(|question| single(&rbac, token, question)).collect();
        let batches = questions
            .chunks(BATCH_CHECKS)
            .map(|batch| batch_request(&rbac, token, &batch_of_one_user(batch)));
        let singles = Requests::repeatable(&world.folder, &singles)?;
        let batches = Requests::repeatable(&world.folder, &batches.collect::<Vec<_>>())?;
        report.head(&["what", "not recorded, requests/s", "recorded", "ratio"]);
        Ok(Self { plain, singles, batches, repeats: world.options.repeats })
    }

    /// Prints a row, and returns its ratio.
    fn compare(
        &self,
        report: &mut Report,
        what: &str,
        requests: &Requests,
        recorded_rate: impl Fn() -> anyhow::Result<f64>,
    ) -> anyhow::Result<Spread> {
        let mut plain = Vec::new();
        let mut recorded = Vec::new();
        for _ in 0..self.repeats {
            plain.push(rate(&self.plain, requests)?);
            recorded.push(recorded_rate()?);
        }
        let share = Spread::of_ratios(&recorded, &plain);
        let text = |rates| Spread::of(rates).text(count);
        report.row(&[what.to_owned(), text(plain), text(recorded), share.text(ratio)]);
        Ok(share)
    }
}

fn rate(server: &Server, requests: &Requests) -> anyhow::Result<f64> {
    Ok(requests.load(server.port(), CONNECTIONS, SECONDS)?.per_second)
}

fn rate_with_write(server: &Server, requests: &Requests) -> anyhow::Result<f64> {
    std::thread::scope(|scope| {
        let writing = scope.spawn(|| {
            std::thread::sleep(Duration::from_secs_f64(SECONDS / 2.0));
            server.ask(LIST, None)
        });
        let measured = rate(server, requests)?;
        writing.join().map_err(|_| anyhow!("the request for a list panicked"))??;
        Ok(measured)
    })
}

fn time_reports(server: &Server) -> anyhow::Result<String> {
    let time = |path: &str, body: Option<&Value>| {
        let mut nanos = Vec::new();
        for _ in 0..3 {
            let started = Instant::now();
            server.ask(path, body)?;
            nanos.push(started.elapsed().as_secs_f64() * 1e9);
        }
        anyhow::Ok(shown(Spread::of(nanos)))
    };
    let change = json!({"method": "POST", "path": "/api/v1/groups", "body": {"slug": "previewed"}});
    let preview = time("/api/v1/commands/preview", Some(&change))?;
    let findings = time("/api/v1/findings", None)?;
    Ok(format!("With those rows, a preview takes {preview}, and a page of findings {findings}."))
}
