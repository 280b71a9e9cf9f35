//! Finds out which jobs a whole pass consists of. It repairs nothing, because each job reads its rows again.

use super::{
    dry_run::{Differing, Found},
    order::activates_user,
    round::dry_run,
};
use crate::{
    context::Context,
    error::Error,
    item::Source,
    part::{Job, Part},
    report::Fault,
    schedule::USERS_IN_JOB,
    tables::Reader,
};
use charter_client::types::{ComparedKind, ComparisonRequest};
use std::collections::BTreeSet;

/// How often the survey is tried while a migration replaces tables.
const ATTEMPTS_MAX: usize = 3;

/// The jobs of a pass.
#[derive(Debug, Default)]
pub(crate) struct Pass {
    /// Each phase names what the earlier phases create: users, unknown containers, the rest, the containers, and
    /// deleted containers. Users become active again last, when the denies that can't be applied are known.
    pub(crate) phases: Vec<Vec<Job>>,
    /// The invalid rows that no job would report.
    pub(crate) faults: Vec<Fault>,
    /// The failures of queries whose rows in unknown containers were therefore not found.
    pub(crate) failures: Vec<Error>,
}

pub(crate) async fn survey(context: &Context, reader: &mut Reader) -> Result<Pass, Error> {
    for _ in 1..ATTEMPTS_MAX {
        match attempt(context, reader).await {
            Err(Error::TableReplaced(_)) => {}
            result => return result,
        }
    }
    attempt(context, reader).await
}

async fn attempt(context: &Context, reader: &mut Reader) -> Result<Pass, Error> {
    let file = context.file();
    // A container that is no customer counts too, because no other job looks into it.
    let of_containers =
        ComparisonRequest { types: Some(file.split_by.iter().cloned().collect()), ..dry_run(context) };
    let mut of_containers = context.api().begin(&of_containers).await?;
    // Without `split_by` in the statement about users, the server would walk through all objects.
    let mut of_users = context
        .api()
        .begin(&ComparisonRequest { kinds: Some(vec![ComparedKind::User]), ..dry_run(context) })
        .await?;
    let overview = reader.overview().await?;
    let mut unknown = reader.unknown_containers(&overview.container_ids).await?;

    let mut users = Found { invalid: overview.users.invalid, ..Found::default() };
    if file.has(&Source::Users) {
        users.state(&mut of_users, &overview.users.items).await?;
        users.end(&mut of_users).await?;
    }
    let mut containers = Found::default();
    if file.container_type.is_some() {
        containers.state(&mut of_containers, &overview.containers.items).await?;
        containers.end(&mut of_containers).await?;
    }
    let removed =
        containers.differing.iter().filter(|it| it.item.is_removal).filter_map(|it| it.item.place.as_deref());
    let gone: BTreeSet<&str> = removed.filter_map(|reference| file.container_id(reference)).collect();
    if overview.container_ids.is_empty() && gone.len() > 1 {
        let source = file.source_of_containers();
        let query = file.all.iter().find(|query| Some(&query.source) == source.as_ref());
        return Err(Error::Empty { query: query.map(|it| it.name.to_string()).unwrap_or_default() });
    }

    let mut suspended = context.suspended();
    unknown
        .ids
        .extend(suspended.containers().filter(|id| !overview.container_ids.contains(*id)).map(str::to_owned));
    // A container that Charter still has is removed after its objects have moved away.
    unknown.ids.retain(|id| !gone.contains(id.as_str()));
    if !unknown.may_lack_deny {
        suspended.note_unknown_containers(&unknown.ids);
    }

    let of_container = |id: &str| Job::of([Part::Container(id.to_owned())]);
    let (activated, others): (Vec<&Differing>, Vec<&Differing>) =
        users.differing.iter().partition(|it| activates_user(it));
    let phases = vec![
        jobs_of_users(others, USERS_IN_JOB),
        unknown.ids.iter().map(|id| of_container(id)).collect(),
        vec![Job::of([Part::Rest])],
        overview.container_ids.iter().map(|id| of_container(id)).collect(),
        gone.into_iter().map(of_container).collect(),
        // An activated user brings their containers into their job, so each such user gets a job of their own.
        jobs_of_users(activated, 1),
    ];
    let faults = [users.invalid.faults, overview.containers.invalid.faults].concat();
    Ok(Pass { phases, faults, failures: unknown.failures })
}

/// The users who lose their access come first.
fn jobs_of_users(mut differing: Vec<&Differing>, users_in_job: usize) -> Vec<Job> {
    differing.sort_by_key(|it| !(it.item.is_removal || it.changes("active")));
    let job = |users: &[&Differing]| Job::of(users.iter().map(|it| Part::User(it.item.external_id())));
    differing.chunks(users_in_job).map(job).collect()
}
