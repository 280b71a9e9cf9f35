//! Compares the decisions of all engines before anything is measured.

use super::{casbin::Casbin, cedar::Cedar};
use crate::{
    baseline::{Baseline, object_index},
    facts::Facts,
    peers::Index,
    questions::{Question, Workload},
    report::Report,
};
use anyhow::{bail, ensure};
use charter_policy::Policy;
use charter_testkit::model::World;

/// All engines for one workload.
pub(crate) struct Engines<'a> {
    pub(crate) policy: &'a Policy,
    pub(crate) baseline: &'a Baseline,
    pub(crate) cedar: &'a Cedar<'a>,
    pub(crate) casbin: &'a Casbin<'a>,
    pub(crate) index: &'a Index<'a>,
}

/// How many questions each engine gets, from the start of the same list.
pub(crate) struct Counts {
    pub(crate) all: usize,
    pub(crate) cedar: usize,
    pub(crate) casbin: usize,
}

/// Compares all engines and writes a table. Fails if one has a different decision.
pub(crate) fn show(
    report: &mut Report,
    workload: &Workload,
    engines: &Engines<'_>,
    questions: &[Question],
    counts: &Counts,
    model: Option<&World>,
) -> anyhow::Result<()> {
    let now = workload.now();
    let ours =
        |q: &Question| engines.policy.check(q.request.user, &q.request.key, q.request.scope, now).allowed();
    let answers: Vec<bool> = questions.iter().take(counts.all).map(ours).collect();
    let allowed = answers.iter().filter(|a| **a).count();
    report.paragraph(&format!("{} questions, {} allowed.", answers.len(), percent(allowed, answers.len())));
    report.head(&["who", "questions", "agree with `Policy`", "modelled exactly"]);

    let mut faults = Vec::new();
    let mut compare = |engine: &str,
                       exact: &str,
                       count: usize,
                       evaluate: &mut dyn FnMut(&Question) -> anyhow::Result<bool>| {
        let mut agreed = 0;
        for (question, ours) in questions.iter().zip(&answers).take(count) {
            let theirs = evaluate(question)?;
            agreed += usize::from(theirs == *ours);
            if theirs != *ours && faults.len() < 5 {
                faults.push(format!("{engine}: {theirs}, `Policy`: {ours}: {:?}", question.request));
            }
        }
        let question_count = count.min(answers.len());
        report.row(&[engine.to_owned(), question_count.to_string(), agreed.to_string(), exact.to_owned()]);
        anyhow::Ok(())
    };
    let micros = now.as_micros();
    compare("baseline", "all of it", counts.all, &mut |q| {
        Ok(engines.baseline.check(q.user, q.key, object_index(q), micros))
    })?;
    if let Some(model) = model {
        compare("naive model", "all of it", counts.all, &mut |q| {
            Ok(model.check(q.request.user, &q.request.key, q.request.scope, now).allowed)
        })?;
    }
    compare(
        "Cedar",
        "the walk in its policy; time, reach and role content resolved while its slice is built",
        counts.cedar,
        &mut |q| {
            let prepared = engines.cedar.prepare(q)?;
            if let Some(fault) = engines.cedar.fault(&prepared) {
                bail!("cedar could not evaluate: {fault}");
            }
            Ok(engines.cedar.evaluate(&prepared))
        },
    )?;
    compare(
        "Casbin",
        "order and effect of the rows; chain, time, reach and role content resolved while its slice is built",
        counts.casbin,
        &mut |q| Casbin::evaluate(&engines.casbin.prepare(q)?),
    )?;
    ensure!(faults.is_empty(), "answers differ:\n{}", faults.join("\n"));

    let elsewhere =
        questions.iter().zip(&answers).filter(|(q, ours)| deny_overrides(engines, q) != **ours).count();
    report.paragraph(&format!(
        "\nAn evaluator that lets any deny on the chain win would answer {elsewhere} of them otherwise."
    ));
    Ok(())
}

/// Evaluates the grants with the other common rule: any deny on the chain wins, otherwise any allow.
fn deny_overrides(engines: &Engines<'_>, question: &Question) -> bool {
    let facts: &Facts = engines.index.facts;
    let slice = engines.index.slice(question);
    let applies = |grant: &crate::facts::Grant| match grant.to {
        crate::facts::Grantee::User(user) => user == question.user,
        crate::facts::Grantee::Group(group) => facts.groups_of[question.user as usize].contains(&group),
    };
    let on_chain: Vec<_> =
        slice.levels.iter().flat_map(|level| &level.grants).filter(|g| applies(g)).collect();
    facts.is_active[question.user as usize]
        && (slice.wild.iter().any(|g| applies(g))
            || (!on_chain.is_empty() && on_chain.iter().all(|grant| !grant.denies)))
}

fn percent(part: usize, whole: usize) -> String {
    format!("{:.1} %", 100.0 * part as f64 / whole as f64)
}
