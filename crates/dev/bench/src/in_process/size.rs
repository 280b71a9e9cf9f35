//! Measures one size of RBAC-W, after all engines have given the same decisions.

use super::{
    agreement::{self, Counts, Engines},
    casbin::Casbin,
    cedar::Cedar,
};
use crate::{
    baseline::{Baseline, Numbers, object_index},
    charter::{self, Kind, Writer},
    child,
    facts::Facts,
    measure::{self, REPEATS, Spread, shown, time},
    peers::Index,
    questions::{Question, Workload},
    report::Report,
};
use anyhow::ensure;
use charter_events::Timestamp;
use charter_policy::Policy;
use charter_testkit::workload::{RbacW, Size};
use std::{hint::black_box, path::Path};

const QUESTIONS: usize = 100_000;
const CEDAR_QUESTIONS: usize = 2_000;
const CASBIN_QUESTIONS: usize = 500;
const LIST_QUESTIONS: usize = 500;
const COMMANDS: usize = 2_000;
const BATCH_QUESTIONS: usize = 100;
/// The repeats for the uses of peers that no goal refers to, which are slow and have little spread.
const PEER_REPEATS: usize = 3;
/// The passes over the questions in one repeat. Their median counts, so it does not matter that the engine before has
/// filled the processor's caches.
const PASSES: usize = 3;

/// Median nanoseconds of each kind of command at a size.
pub(crate) type Commands = Vec<(Kind, f64)>;

/// Measures one size.
pub(crate) fn run(
    report: &mut Report,
    folder: &Path,
    name: &str,
    size: Size,
    seed: u64,
) -> anyhow::Result<Commands> {
    let rbac = RbacW::new(size, seed);
    let workload = Workload::rbac(size, seed);
    let now = workload.now();
    report.section(&format!("RBAC-W {name}"));
    let (users, objects) = size.counts();
    let facts = Facts::of(workload.events())?;
    report.paragraph(&format!(
        "Seed {seed}: {users} users, {} groups, {objects} objects, {} grants, {} keys.",
        facts.members.len(),
        facts.grants.len(),
        facts.keys.len()
    ));
    let policy = fold(report, folder, name, &workload)?;

    let questions = workload.questions(&facts, seed, QUESTIONS)?;
    let baseline = Baseline::new(&facts);
    let index = Index::new(&facts, now);
    let cedar = Cedar::new(&index)?;
    let casbin = Casbin::new(&index)?;
    let engines =
        Engines { policy: &policy, baseline: &baseline, cedar: &cedar, casbin: &casbin, index: &index };
    let counts = Counts { all: QUESTIONS, cedar: CEDAR_QUESTIONS, casbin: CASBIN_QUESTIONS };
    report.paragraph("Agreement first:\n");
    agreement::show(report, &workload, &engines, &questions, &counts, None)?;

    let samples = Samples::take(&engines, &questions, now)?;
    decisions(report, &samples, &engines, &questions)?;
    visited(report, &policy, &questions, now);
    lists(report, &policy, &questions[..LIST_QUESTIONS], now);
    if name == "S" {
        counted(report, folder, &questions[..1_000], now)?;
    }
    commands(report, &policy, &rbac, now)
}

fn fold(report: &mut Report, folder: &Path, name: &str, workload: &Workload) -> anyhow::Result<Policy> {
    let replay = charter::replay(workload)?;
    let per_second = |nanos: f64| measure::count(replay.events as f64 / nanos * 1e9);
    let both = replay.decode_nanos + replay.apply_nanos;
    let (snapshot, save_nanos) = measure::once(|| replay.policy.to_snapshot());
    let snapshot = snapshot?;
    let (loaded, load_nanos) = measure::once(|| Policy::from_snapshot(&snapshot));
    let loaded = loaded?;
    let (digest, digest_nanos) = measure::once(|| loaded.digest());
    ensure!(digest == replay.policy.digest(), "a loaded snapshot is another policy");
    let path = folder.join(format!("{name}.snapshot"));
    std::fs::write(&path, &snapshot)?;
    let resident = child::resident_in_child(&path)? as f64;

    report.head(&["folding", "figure"]);
    let rows = [
        ("events", replay.events.to_string()),
        ("decode alone, events/s", per_second(replay.decode_nanos)),
        ("apply alone, events/s", per_second(replay.apply_nanos)),
        ("decode and apply, events/s", per_second(both)),
        ("snapshot, MiB", format!("{:.1}", snapshot.len() as f64 / 1024.0 / 1024.0)),
        ("snapshot save / load", format!("{} / {}", time(save_nanos), time(load_nanos))),
        ("digest", time(digest_nanos)),
        ("resident after loading it, MiB", format!("{:.1}", resident / 1024.0 / 1024.0)),
    ];
    for (what, value) in rows {
        report.row(&[what.to_owned(), value]);
    }
    report.paragraph("");
    Ok(replay.policy)
}

/// The nanoseconds of one decision in each repeat. The engines take turns, so that a disturbance of the machine affects
/// both sides of a ratio.
#[derive(Default)]
struct Samples {
    floor: Vec<f64>,
    floor_by_ids: Vec<f64>,
    check: Vec<f64>,
    batch: Vec<f64>,
    cedar: Vec<f64>,
}

impl Samples {
    fn take(engines: &Engines<'_>, questions: &[Question], now: Timestamp) -> anyhow::Result<Self> {
        let Engines { policy, baseline, cedar, .. } = *engines;
        let micros = now.as_micros();
        let batches = charter::batches(questions, BATCH_QUESTIONS);
        let prepared: Vec<_> =
            questions[..CEDAR_QUESTIONS].iter().map(|q| cedar.prepare(q)).collect::<anyhow::Result<_>>()?;
        let numbers = Numbers::new(engines.index.facts);
        let mut samples = Self::default();
        for _ in 0..REPEATS {
            let floor = measure::each(questions, PASSES, |q| {
                black_box(baseline.check(black_box(q.user), q.key, object_index(q), micros));
            });
            let floor_by_ids = measure::each(questions, PASSES, |q| {
                let (user, key, object) = numbers.of(&q.request);
                black_box(baseline.check(user, key, object, micros));
            });
            let check = measure::each(questions, PASSES, |q| {
                black_box(policy.check(q.request.user, &q.request.key, q.request.scope, now));
            });
            let batch = measure::each(&batches, PASSES, |(user, pairs)| {
                black_box(policy.check_batch(*user, pairs, now));
            });
            let evaluation = measure::each(&prepared, PASSES, |p| {
                black_box(cedar.evaluate(p));
            });
            samples.floor.push(floor.median);
            samples.floor_by_ids.push(floor_by_ids.median);
            samples.check.push(check.median);
            samples.batch.push(batch.median / BATCH_QUESTIONS as f64);
            samples.cedar.push(evaluation.median);
        }
        Ok(samples)
    }
}

fn decisions(
    report: &mut Report,
    samples: &Samples,
    engines: &Engines<'_>,
    questions: &[Question],
) -> anyhow::Result<()> {
    report.head(&["one decision", "time", "× `Policy::check`"]);
    for (what, nanos) in [
        ("baseline: plain arrays of integers, no explanation", &samples.floor),
        ("the same behind plain hash tables, ids and text in, no explanation", &samples.floor_by_ids),
        ("`Policy::check`, ids and text in, full explanation out", &samples.check),
        ("the same in a batch of 100, each", &samples.batch),
        ("Cedar, the action's own policy, evaluation only", &samples.cedar),
    ] {
        let ratio = Spread::of_ratios(nanos, &samples.check).text(measure::ratio);
        report.row(&[what.to_owned(), shown(Spread::of(nanos.clone())), ratio]);
    }
    let check = Spread::of(samples.check.clone()).median;
    let (cedar_slice, cedar_all) = cedar(engines, questions)?;
    let (casbin, casbin_slice) = casbin(engines, questions)?;
    for (what, spread) in [
        ("Cedar, with building the entity slice", cedar_slice),
        ("Cedar, all policies loaded, evaluation only", cedar_all),
        ("Casbin, the question's rows, evaluation only", casbin),
        ("Casbin, with building the rows", casbin_slice),
    ] {
        report.row(&[what.to_owned(), shown(spread), spread.times(1.0 / check).text(measure::ratio)]);
    }
    report.paragraph("");
    Ok(())
}

fn cedar(engines: &Engines<'_>, questions: &[Question]) -> anyhow::Result<(Spread, Spread)> {
    let cedar = engines.cedar;
    let with_slice = measure::each(&questions[..CEDAR_QUESTIONS], PEER_REPEATS, |q| {
        black_box(cedar.prepare(q).map(|p| cedar.evaluate(&p)).is_ok());
    });
    let prepared: Vec<_> =
        questions[..200].iter().map(|q| cedar.prepare(q)).collect::<anyhow::Result<_>>()?;
    let all = measure::each(&prepared, PEER_REPEATS, |p| {
        black_box(cedar.evaluate_with(p, &cedar.all));
    });
    Ok((with_slice, all))
}

fn casbin(engines: &Engines<'_>, questions: &[Question]) -> anyhow::Result<(Spread, Spread)> {
    let casbin = engines.casbin;
    let questions = &questions[..CASBIN_QUESTIONS];
    let prepared: Vec<_> = questions.iter().map(|q| casbin.prepare(q)).collect::<anyhow::Result<_>>()?;
    let alone = measure::each(&prepared, PEER_REPEATS, |p| {
        black_box(Casbin::evaluate(p).is_ok());
    });
    let with_rows = measure::each(questions, PEER_REPEATS, |q| {
        black_box(casbin.prepare(q).and_then(|p| Casbin::evaluate(&p)).is_ok());
    });
    Ok((alone, with_rows))
}

/// Reports the work of a check as a count, which does not depend on the machine.
fn visited(report: &mut Report, policy: &Policy, questions: &[Question], now: Timestamp) {
    let entries = questions.iter().map(|q| {
        let (_, entries) = policy.check_counted(q.request.user, &q.request.key, q.request.scope, now);
        entries
    });
    let mean = entries.sum::<u64>() as f64 / questions.len() as f64;
    report.paragraph(&format!("Entries that a check visits, on average: **{mean:.1}**."));
}

fn lists(report: &mut Report, policy: &Policy, questions: &[Question], now: Timestamp) {
    let lists = charter::lists(policy, questions, now);
    report.head(&["one list", "median", "99 of 100", "rows: median, most", "within 50 µs + 1 µs a row"]);
    for (what, answers) in [
        ("`effective`", lists.effective),
        ("`who_can`", lists.who_can),
        ("`allowed_objects`", lists.allowed_objects),
        ("`allows_anywhere`", lists.allows_anywhere),
    ] {
        let within =
            answers.iter().filter(|(nanos, rows)| *nanos <= 50_000.0 + 1_000.0 * *rows as f64).count();
        let mut nanos: Vec<f64> = answers.iter().map(|(nanos, _)| *nanos).collect();
        nanos.sort_by(f64::total_cmp);
        let mut rows: Vec<usize> = answers.iter().map(|(_, rows)| *rows).collect();
        rows.sort_unstable();
        let share = 100.0 * within as f64 / answers.len() as f64;
        let median = nanos[nanos.len() / 2];
        report.row(&[
            what.to_owned(),
            time(median),
            time(nanos[nanos.len() * 99 / 100]),
            format!("{}, {}", rows[rows.len() / 2], rows[rows.len() - 1]),
            format!("{share:.1} %"),
        ]);
    }
    report.paragraph("");
}

fn counted(report: &mut Report, folder: &Path, questions: &[Question], now: Timestamp) -> anyhow::Result<()> {
    let path = folder.join("questions");
    child::write_questions(&path, questions, now)?;
    let counted = child::instructions(&folder.join("S.snapshot"), &path, questions.len())?;
    report.paragraph(&counted.map_or_else(
        || "Instructions of one check: valgrind is not installed.".to_owned(),
        |count| {
            format!("Instructions of one check, counted over 1,000 questions by callgrind: **{count:.0}**.")
        },
    ));
    Ok(())
}

fn commands(report: &mut Report, policy: &Policy, rbac: &RbacW, now: Timestamp) -> anyhow::Result<Commands> {
    let mut writer = Writer::new(policy, now)?;
    report.head(&["one command: decide, clone, apply, publish (2,000 of each)", "time"]);
    let mut medians = Vec::new();
    for kind in [Kind::IssueGrant, Kind::CreateObject, Kind::AddMember, Kind::RevokeGrant] {
        let spread = writer.time(kind, rbac, COMMANDS)?;
        report.row(&[format!("{kind:?}"), shown(spread)]);
        medians.push((kind, spread.median));
    }
    report.paragraph("");
    Ok(medians)
}
