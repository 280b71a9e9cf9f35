//! Finds out which jobs a whole pass consists of. It repairs nothing, because each job reads its rows again.

use super::{dry_run::Found, order::activates_user, round::dry_run};
use crate::{
    api::Beginning,
    context::Context,
    error::Error,
    item::Source,
    part::{Job, Part},
    report::Fault,
    tables::Reader,
};
use std::collections::BTreeSet;

/// How many new or changed users one job has.
const USERS_IN_JOB: usize = 500;

/// The jobs of a pass.
#[derive(Debug, Default)]
pub(crate) struct Pass {
    /// Each phase names what the earlier phases create: users, the rest, the containers, and deleted containers.
    pub(crate) phases: Vec<Vec<Job>>,
    /// The invalid rows that no job would report.
    pub(crate) faults: Vec<Fault>,
}

pub(crate) async fn survey(context: &Context, reader: &mut Reader) -> Result<Pass, Error> {
    let file = context.file();
    // A container that is no customer counts too, because no other job looks into it.
    let of_containers =
        Beginning { types: file.container_type.as_deref().into_iter().collect(), ..dry_run(context) };
    let mut of_containers = context.api().begin(&of_containers).await?;
    // Without `split_by` in the statement about users, the server would walk through all objects.
    let mut of_users = context.api().begin(&Beginning { kinds: vec!["user"], ..dry_run(context) }).await?;
    let overview = reader.overview().await?;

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

    let of_container = |id: &str| Job::of([Part::Container(id.to_owned())]);
    let phases = vec![
        jobs_of_users(&users),
        vec![Job::of([Part::Rest])],
        overview.container_ids.iter().map(|id| of_container(id)).collect(),
        gone.into_iter().map(of_container).collect(),
    ];
    Ok(Pass { phases, faults: [users.invalid.faults, overview.containers.invalid.faults].concat() })
}

/// An activated user brings their containers into their job, so each such user gets a job of their own.
fn jobs_of_users(found: &Found) -> Vec<Job> {
    let mut differing: Vec<_> = found.differing.iter().collect();
    differing.sort_by_key(|it| !(it.item.is_removal || it.changes("active")));
    let (activated, others): (Vec<_>, Vec<_>) = differing.into_iter().partition(|it| activates_user(it));
    let together = others.chunks(USERS_IN_JOB).chain(activated.chunks(1));
    together.map(|users| Job::of(users.iter().map(|it| Part::User(it.item.external_id())))).collect()
}
