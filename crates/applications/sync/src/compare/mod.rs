//! Makes Charter equal to the tables for one job.

mod absent_customers;
mod dry_run;
mod failed_denies;
mod lesser;
mod order;
mod removals;
mod repairs;
mod round;
mod survey;

pub(crate) use survey::{Pass, survey};

use crate::{
    context::Context,
    error::Error,
    item::{Item, Kind},
    part::{Job, Part},
    report::{Difference, Report},
    tables::Reader,
};
use dry_run::Differing;
use failed_denies::{DeniedUsers, is_admission};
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
    /// Whether Charter has refused to take away access that the tables don't give.
    pub(crate) leaves_access: bool,
    /// The other places in which Charter has grants or groups of the job's users.
    pub(crate) places_of_users: BTreeSet<Part>,
    /// The users of a batch who are to become active. Each needs a job of their own, which brings their places along.
    pub(crate) users_left_out: BTreeSet<Part>,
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
    let mut compared = Compared::default();
    for _ in 0..ROUNDS_MAX {
        compared.next = match run_round(context, reader, job, &mut compared).await {
            Ok(next) => next,
            Err(Error::TableReplaced(_)) => Next::Continue,
            Err(error) if error.is_of_query() => {
                reader.recover(&error).await?;
                removals::take_access_away(context, reader, job).await?;
                return Err(error);
            }
            Err(error) => return Err(error),
        };
        if !matches!(compared.next, Next::Continue) {
            break;
        }
    }
    Ok(compared)
}

async fn run_round(
    context: &Context,
    reader: &mut Reader,
    job: &Job,
    compared: &mut Compared,
) -> Result<Next, Error> {
    // All statements begin before the tables are read, so that the server leaves alone what changes afterwards.
    let (round, repairs) = tokio::try_join!(Round::begin(context, job), Repairs::begin(context))?;
    let mut findings = round.find(reader).await?;
    compared.places_of_users = findings.places_of_users.difference(&job.parts).cloned().collect();
    compared.users_left_out = std::mem::take(&mut findings.users_left_out);
    if findings.wider != *job {
        if let Some(mut repairs) = repairs {
            repairs.carry_out(before_widening(job, &mut findings), false).await?;
            compared.report.add(repairs.finish().report);
        }
        compared.report.faults.clear();
        return Ok(Next::Widen(findings.wider));
    }
    compared.report.faults = std::mem::take(&mut findings.found.invalid.faults);
    let Some(repairs) = repairs else {
        compared.report.faults.append(&mut findings.found.foreseen_refusals);
        compared.report.differences = findings.found.differing.into_iter().map(to_difference).collect();
        return Ok(Next::Nothing);
    };
    repair(context, reader, job, repairs, findings, compared).await
}

async fn repair(
    context: &Context,
    reader: &mut Reader,
    job: &Job,
    mut repairs: Repairs<'_>,
    findings: Findings,
    compared: &mut Compared,
) -> Result<Next, Error> {
    let Findings { found, absent, is_all_new, mut has_postponed, .. } = findings;
    let mut differing = found.differing;
    let mut failed_denies = found.invalid.failed_denies;
    let is_waiting = !context.suspended().is_known()
        && differing.extract_if(.., |it| order::activates_user(it)).count() > 0;
    // A user comes in only after the denies that name them, because Charter may refuse such a deny.
    if differing.iter().any(|it| is_admission(it) || order::activates_user(it)) {
        let new_denies =
            differing.iter().map(|it| &it.item).filter(|it| it.kind == Kind::Deny && !it.is_removal);
        let unmade: Vec<Item> = new_denies.chain(&failed_denies).cloned().collect();
        has_postponed |= DeniedUsers::of(context, reader, &unmade, &absent).await?.hold_back(&mut differing);
    }
    let refused = repairs.carry_out(differing, is_all_new).await?;
    failed_denies.extend(refused.into_iter().filter(|it| it.kind == Kind::Deny && !it.is_removal));
    let denied = DeniedUsers::of(context, reader, &failed_denies, &absent).await?;
    repairs.carry_out(denied.removals(context), false).await?;

    let Repaired { report, must_repeat, has_side_effects, leaves_access } = repairs.finish();
    compared.leaves_access = leaves_access || denied.is_incomplete;
    // A refused or postponed repair may only have lacked another repair of this round.
    let may_get_further =
        report.repairs() > 0 && (has_side_effects || has_postponed || !report.faults.is_empty());
    compared.report.add(report);
    let users = denied.note_suspensions(context, job, !must_repeat);
    if !users.is_subset(&job.parts) {
        compared.report.faults.clear();
        return Ok(Next::Widen(Job { parts: &job.parts | &users, ..job.clone() }));
    }
    let is_finished =
        !(may_get_further || must_repeat || found.is_incomplete || is_waiting) && users.is_empty();
    Ok(if is_finished { Next::Nothing } else { Next::Continue })
}

/// Returns the repairs that don't wait for the wider job. A revocation never waits for another container, but the
/// grants on a moved object stay, because the other container may have their rows. So do a removed member's shares.
fn before_widening(job: &Job, findings: &mut Findings) -> Vec<Differing> {
    let Findings { found, wider, .. } = findings;
    let activated = found.differing.iter().filter(|it| order::activates_user(it));
    let mut first: Vec<Differing> = activated.map(|it| order::suspension(&it.item)).collect();
    let is_revocation = |it: &mut Differing| {
        let is_on_moved = it.item.place.as_deref().is_some_and(|place| wider.moved.contains(place));
        let ends_access = it.item.is_removal && matches!(it.item.kind, Kind::Allow | Kind::CustomerMember);
        (ends_access && !is_on_moved) || order::is_shutting_out(&it.item)
    };
    if wider.places().ne(job.places()) {
        // The widened job first withholds what an absent user has, which their removal would destroy.
        let keeps_shares = !wider.moved.is_empty() || wider.users().ne(job.users());
        let sparing_shares = |it: Differing| order::shutting_out(&it).filter(|_| keeps_shares).unwrap_or(it);
        first.extend(found.differing.extract_if(.., is_revocation).map(sparing_shares));
    }
    first
}

fn to_difference(differing: Differing) -> Difference {
    let Differing { item, outcome, changed } = differing;
    Difference { outcome, description: item.describe(), changed, change: item.json }
}
