//! Measures the evaluator in one process, beside Cedar and Casbin. It needs the feature `peers`.

mod agreement;
mod casbin;
mod cedar;
pub(crate) mod size;

use self::casbin::Casbin;
use crate::{
    baseline::Baseline, charter, facts::Facts, measure, peers::Index, questions::Workload, report::Report,
    served, world::Options,
};
use agreement::{Counts, Engines};
use cedar::Cedar;

/// The number of questions for workload X.
const CONFLICT_QUESTIONS: usize = 20_000;

/// Compares the commands at the last size with those at the first.
pub(crate) fn growth(report: &mut Report, commands: &[(&String, size::Commands)]) {
    let [(first, base), .., (last, grown)] = commands else { return };
    report.section("Commands as the policy grows");
    report.head(&["one command, in process", first, last, "ratio"]);
    for ((kind, small), (_, large)) in base.iter().zip(grown) {
        let ratio = measure::ratio(large / small);
        report.row(&[format!("{kind:?}"), measure::time(*small), measure::time(*large), ratio]);
    }
}

pub(crate) fn conflict(report: &mut Report, options: &Options) -> anyhow::Result<()> {
    let seed = options.seed;
    report.section("X: agreement where it is hard");
    report.paragraph(
        "100 users, 1,000 objects, folders carry grants, a third deny; grants begin and end, reach down so far or so \
         far, objects are sealed, users suspended. Nothing is timed here.",
    );
    let workload = Workload::conflict(seed);
    let facts = Facts::of(workload.events())?;
    let policy = charter::replay(&workload)?.policy;
    let events: Vec<_> = workload.events().map(|(_, event)| event).collect();
    let model = charter_testkit::model::World::of(&events);
    let questions = workload.questions(&facts, seed, CONFLICT_QUESTIONS)?;
    let baseline = Baseline::new(&facts);
    let index = Index::new(&facts, workload.now());
    let cedar = Cedar::new(&index)?;
    let casbin = Casbin::new(&index)?;
    let engines =
        Engines { policy: &policy, baseline: &baseline, cedar: &cedar, casbin: &casbin, index: &index };
    let counts = Counts { all: CONFLICT_QUESTIONS, cedar: 5_000, casbin: 2_000 };
    agreement::show(report, &workload, &engines, &questions, &counts, Some(&model))?;
    served::cerbos::agree_on_conflicts(report, options, &policy, &index, &questions, workload.now())
}
