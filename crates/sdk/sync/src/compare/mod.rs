//! Makes Charter equal to the tables for one job.

mod dry_run;
mod lesser;
mod order;
mod repairs;
mod round;
mod survey;

pub(crate) use survey::{Pass, survey};

use crate::{
    api::Beginning,
    context::Context,
    error::Error,
    item::Kind,
    part::{Job, Part},
    report::{Difference, Report},
    tables::Reader,
};
use dry_run::Differing;
use repairs::{Repaired, Repairs};
use round::{Findings, Round};
use std::collections::BTreeSet;

/// A job that needs more rounds makes way for other jobs, and is continued later.
const ROUNDS_MAX: usize = 4;

/// How a job has ended.
#[derive(Debug, Default)]
pub(crate) struct Compared {
    pub(crate) report: Report,
    pub(crate) next: Next,
    /// The other places in which Charter has grants or groups of the job's users.
    pub(crate) places_of_users: BTreeSet<Part>,
}

#[derive(Debug, Default)]
pub(crate) enum Next {
    /// Charter equals the tables, apart from the report's faults.
    #[default]
    Nothing,
    /// The job needs further parts. It must wait until no other job has them.
    Widen(Job),
    /// The last round still had something to repair.
    Continue,
}

/// The caller makes sure that no other job has one of this job's parts.
pub(crate) async fn run(context: &Context, reader: &mut Reader, job: &Job) -> Result<Compared, Error> {
    let mut compared = Compared { next: Next::Continue, ..Compared::default() };
    for _ in 0..ROUNDS_MAX {
        // All statements begin before the tables are read, so that the server leaves alone what changes afterwards.
        let begin_repairs = async {
            let Some(lock) = &context.lock else { return Ok(None) };
            Ok(Some(Repairs::new(context.api().begin(&Beginning::default()).await?, lock)))
        };
        let (round, repairs) = tokio::try_join!(Round::begin(context, job), begin_repairs)?;
        let mut findings = round.find(reader).await?;
        compared.places_of_users = findings.places_of_users.difference(&job.parts).cloned().collect();
        if findings.wider != *job {
            if let Some(repairs) = repairs {
                let first = before_widening(job, &mut findings);
                compared.report.add(repairs.carry_out(first, false).await?.report);
            }
            compared.report.faults.clear();
            compared.next = Next::Widen(findings.wider);
            break;
        }
        let Findings { found, is_all_new, has_postponed, .. } = findings;
        compared.report.faults = found.invalid.faults;
        let Some(repairs) = repairs else {
            compared.report.differences = found.differing.into_iter().map(to_difference).collect();
            compared.next = Next::Nothing;
            break;
        };
        let Repaired { report, must_repeat, has_side_effects } =
            repairs.carry_out(found.differing, is_all_new).await?;
        // A refused or postponed repair may only have lacked another repair of this round.
        let may_get_further =
            report.repairs() > 0 && (has_side_effects || has_postponed || !report.faults.is_empty());
        compared.report.add(report);
        if !(may_get_further || must_repeat || found.is_incomplete) {
            compared.next = Next::Nothing;
            break;
        }
    }
    Ok(compared)
}

/// Returns the repairs that don't wait for the wider job. A revocation never waits for another container, but the
/// grants on a moved object stay, because the other container may have their rows. So do a removed member's shares.
fn before_widening(job: &Job, findings: &mut Findings) -> Vec<Differing> {
    let Findings { found, wider, .. } = findings;
    let activated = found.differing.iter().filter(|it| order::activates_user(it));
    let mut first: Vec<Differing> = activated.map(|it| order::suspension(&it.item)).collect();
    let is_revocation = |it: &mut Differing| {
        let is_on_moved = it.item.place.as_deref().is_some_and(|place| wider.moved.contains(place));
        it.item.is_removal && matches!(it.item.kind, Kind::Allow | Kind::CustomerMember) && !is_on_moved
    };
    if wider.places().ne(job.places()) {
        let has_moves = !wider.moved.is_empty();
        let sparing_moved = |it: Differing| order::shutting_out(&it).filter(|_| has_moves).unwrap_or(it);
        first.extend(found.differing.extract_if(.., is_revocation).map(sparing_moved));
    }
    first
}

fn to_difference(differing: Differing) -> Difference {
    let Differing { item, outcome, changed } = differing;
    Difference { outcome, description: item.describe(), changed, change: item.json }
}
