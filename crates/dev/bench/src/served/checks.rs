//! Measures checks over HTTP, in turns with a bare axum handler and with Cerbos, and while tables are rebuilt.

use super::{
    bare::WHOLE_ANSWER_PATH,
    bare_decisions,
    cerbos::{Cerbos, Model},
    client::{Client, request},
    load::{Measured, Requests},
    process::Process,
    server::{Server, object_name},
};
use crate::{
    baseline::{Baseline, object_index},
    facts::Facts,
    measure::{Spread, count, ratio, shown},
    peers::Index,
    questions::Question,
    report::Report,
    world::World,
};
use anyhow::{Context, ensure};
use charter_testkit::workload::{RbacW, Size};
use serde_json::{Value, json};
use std::{process::Command, time::Duration};

pub(super) const CONNECTIONS: usize = 16;
const SECONDS: f64 = 1.5;
pub(super) const QUESTIONS: usize = 100_000;
/// The questions that Cerbos gets, and on which all servers must agree first.
const COMPARED_QUESTIONS: usize = 2_000;
pub(super) const BATCH_CHECKS: usize = 100;
/// A rebuild gets this long without load between two measurements, so that they meet its different steps.
const REBUILD_PAUSE: Duration = Duration::from_millis(500);
/// The most measurements during one rebuild.
const REBUILD_LOADS_MAX: usize = 8;

/// One server with its requests, and what was measured.
struct Contender {
    name: &'static str,
    port: u16,
    requests: Requests,
    loads: Vec<Measured>,
}

impl Contender {
    fn new(world: &World<'_>, name: &'static str, port: u16, requests: &[Vec<u8>]) -> anyhow::Result<Self> {
        Ok(Self { name, port, requests: Requests::repeatable(&world.folder, requests)?, loads: Vec::new() })
    }

    fn load(&self) -> anyhow::Result<Measured> {
        self.requests.load(self.port, CONNECTIONS, SECONDS).context(self.name)
    }

    fn rates(&self) -> Vec<f64> {
        self.loads.iter().map(|load| load.per_second).collect()
    }

    fn rate(&self) -> Spread {
        Spread::of(self.rates())
    }
}

/// Measures all servers on the same questions.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Checks over HTTP at {}", world.name));
    let workload = world.workload();
    let facts = Facts::of(workload.events())?;
    let questions = workload.questions(&facts, world.options.seed, QUESTIONS)?;
    let baseline = Baseline::new(&facts);
    let index = Index::new(&facts, workload.now());
    let expect = |q: &Question| baseline.check(q.user, q.key, object_index(q), workload.now().as_micros());

    let server = Server::start(world, &[])?;
    let rbac = RbacW::new(world.size, world.options.seed);
    let token = &server.service_token;
    let singles: Vec<_> = questions.iter().map(|question| single(&rbac, token, question)).collect();
    let batches: Vec<_> = questions.chunks(BATCH_CHECKS).map(batch_of_one_user).collect();
    let batch_requests: Vec<_> = batches.iter().map(|batch| batch_request(&rbac, token, batch)).collect();
    let compared = &questions[..COMPARED_QUESTIONS];
    let expected: Vec<bool> = compared.iter().map(expect).collect();
    let mut client = Client::connect(server.port())?;
    for (request, expected) in singles.iter().zip(&expected) {
        ensure!(client.ask(request)?["allowed"] == *expected, "the server and the baseline disagree");
    }
    for (batch, request) in batches.iter().zip(&batch_requests).take(COMPARED_QUESTIONS / BATCH_CHECKS) {
        let results = &client.ask(request)?["results"];
        let agree =
            batch.iter().enumerate().all(|(nth, question)| results[nth]["allowed"] == expect(question));
        ensure!(agree, "a batch and the baseline disagree");
    }
    report.paragraph(&format!(
        "A service asks with its token, on {CONNECTIONS} connections. The server agrees with the baseline on all of \
         {COMPARED_QUESTIONS} questions, alone and in batches."
    ));

    let bare = start_bare(world, &singles[0])?;
    let on_bare = |name, path, requests| Contender::new(world, name, bare.port, &sent_to(path, requests));
    let mut contenders = vec![
        Contender::new(world, "`POST /check`", server.port(), &singles)?,
        on_bare("bare axum, with all members and headers", WHOLE_ANSWER_PATH, &singles)?,
        on_bare("the same, which also asks the policy", bare_decisions::PATH, &singles)?,
        Contender::new(world, "bare axum", bare.port, &singles)?,
        Contender::new(world, "`POST /check/batch` of 100", server.port(), &batch_requests)?,
        Contender::new(world, "bare axum, with 100 such answers", bare.port, &batch_requests)?,
        on_bare("the same, which also asks the policy", bare_decisions::PATH, &batch_requests)?,
    ];
    let cerbos = world.options.cerbos.as_ref().map(|program| Cerbos::start(program, &index)).transpose()?;
    if let Some(cerbos) = &cerbos {
        report.paragraph(&cerbos.agree(&index, compared, &expected)?);
        for model in Model::ALL {
            let requests: Vec<_> = compared.iter().map(|question| model.request(&index, question)).collect();
            contenders.push(Contender::new(world, model.name(), cerbos.port(), &requests)?);
        }
    } else {
        report.paragraph("Cerbos was not measured: `--cerbos` names its program.");
    }
    server.wait_until_idle()?;
    for _ in 0..world.options.repeats {
        for contender in &mut contenders {
            let load = contender.load()?;
            contender.loads.push(load);
        }
    }
    drop((bare, cerbos));
    let rebuilding = during_rebuild(&server, &contenders[0])?;
    show(report, &contenders, &rebuilding);
    if world.size == Size::M {
        goals(report, &contenders, &rebuilding);
    }
    Ok(())
}

pub(super) fn start_bare(world: &World<'_>, probe: &[u8]) -> anyhow::Result<Process> {
    let snapshot = tempfile::NamedTempFile::new_in(&world.folder)?;
    std::fs::write(&snapshot, crate::charter::replay(&world.workload())?.policy.to_snapshot()?)?;
    let port = charter_test_services::free_port()?;
    let mut command = Command::new(std::env::current_exe()?);
    Process::start(command.args(["bare", &port.to_string()]).arg(snapshot.path()), port, probe)
}

fn check(rbac: &RbacW, question: &Question) -> Value {
    let object = question.object.map(|number| object_name(rbac, number as usize));
    json!({"permission": question.request.key, "object": object})
}

pub(super) fn single(rbac: &RbacW, token: &str, question: &Question) -> Vec<u8> {
    let mut body = check(rbac, question);
    body["user"] = json!(question.request.user);
    request("/api/v1/check", token, Some(&body))
}

/// Returns the same requests for another handler.
pub(super) fn sent_to(path: &str, requests: &[Vec<u8>]) -> Vec<Vec<u8>> {
    let texts = requests.iter().map(|request| String::from_utf8_lossy(request));
    texts.map(|text| text.replacen("/api/v1/check", path, 1).into_bytes()).collect()
}

/// A batch is about one user, so all of its questions get the user of the first.
pub(super) fn batch_of_one_user(questions: &[Question]) -> Vec<Question> {
    let mut batch = questions.to_vec();
    for question in &mut batch {
        question.user = questions[0].user;
        question.request.user = questions[0].request.user;
    }
    batch
}

pub(super) fn batch_request(rbac: &RbacW, token: &str, batch: &[Question]) -> Vec<u8> {
    let checks: Vec<_> = batch.iter().map(|question| check(rbac, question)).collect();
    request("/api/v1/check/batch", token, Some(&json!({"user": batch[0].request.user, "checks": checks})))
}

/// Rebuilds all projections, and returns the loads that began and ended while that went on.
fn during_rebuild(server: &Server, checks: &Contender) -> anyhow::Result<Vec<Measured>> {
    for projection in server.projections()? {
        let name = projection["name"].as_str().context("a projection has a name")?;
        server.ask(&format!("/api/v1/projections/{name}/rebuild"), Some(&json!({})))?;
    }
    let mut loads = Vec::new();
    while loads.len() < REBUILD_LOADS_MAX {
        let load = checks.load()?;
        if server.projections()?.iter().all(|projection| projection["operation"].is_null()) {
            break;
        }
        loads.push(load);
        std::thread::sleep(REBUILD_PAUSE);
    }
    Ok(loads)
}

fn show(report: &mut Report, contenders: &[Contender], rebuilding: &[Measured]) {
    report.head(&["what", "requests/s", "median latency", "p99"]);
    let rows = contenders.iter().map(|contender| (contender.name, contender.loads.as_slice()));
    for (name, loads) in rows.chain([("`POST /check` while all tables are rebuilt", rebuilding)]) {
        let spread = |figure: fn(&Measured) -> f64| Spread::of(loads.iter().map(figure).collect());
        if !loads.is_empty() {
            let rate = spread(|load| load.per_second).text(count);
            report.row(&[
                name.to_owned(),
                rate,
                shown(spread(|load| load.median)),
                shown(spread(|load| load.p99)),
            ]);
        }
    }
    report.paragraph("");
}

fn goals(report: &mut Report, contenders: &[Contender], rebuilding: &[Measured]) {
    let [checks, bare, _, _, batches, bare_batches, _, cerbos @ ..] = contenders else { return };
    let mut beside = |ours: &Contender, limit: &Contender, goal: f64| {
        report.at_least(ours.name, goal, limit.name, Spread::of_ratios(&ours.rates(), &limit.rates()));
    };
    beside(checks, bare, 0.8);
    beside(batches, bare_batches, 0.85);
    if let Some(better) = cerbos.iter().max_by(|a, b| a.rate().median.total_cmp(&b.rate().median)) {
        beside(checks, better, 15.0);
    }
    let what = "`POST /check` while tables are built";
    let goal = "≥ 0.8 × undisturbed, p99 ≤ 10 ms";
    if rebuilding.is_empty() {
        report.goal(what, goal, "the rebuild ended before a measurement did", false);
    } else {
        let share =
            Spread::of(rebuilding.iter().map(|load| load.per_second / checks.rate().median).collect());
        let p99 = Spread::of(rebuilding.iter().map(|load| load.p99).collect());
        let measured = format!("{} ×, p99 {}", share.text(ratio), shown(p99));
        report.goal(what, goal, &measured, share.median >= 0.8 && p99.max <= 10e6);
    }
}
