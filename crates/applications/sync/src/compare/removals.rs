//! What a job still does while one of its queries fails: it suspends users, and shuts former members out of their
//! customers. Both need one kind of query, and neither destroys anything.

use super::{
    dry_run::{Differing, Found},
    order::{shutting_out, suspension},
    repairs::Repairs,
    round::{begin_container, dry_run},
};
use crate::{
    context::Context,
    error::Error,
    item::Source,
    metrics,
    part::{Job, Part},
    tables::Reader,
};
use charter_client::types::{ComparedKind, ComparisonRequest};

pub(super) async fn take_access_away(context: &Context, reader: &mut Reader, job: &Job) -> Result<(), Error> {
    let users: Vec<&str> = job.users().collect();
    let has_members = context.file().has(&Source::Customers) && context.file().has(&Source::Members);
    let customers: Vec<&str> = job.parts.iter().filter_map(Part::container).filter(|_| has_members).collect();
    if users.is_empty() && customers.is_empty() {
        return Ok(());
    }
    let Some(mut repairs) = Repairs::begin(context).await? else { return Ok(()) };
    let suspensions = suspensions(context, reader, &users).await;
    let mut removals = unless_query_fails(reader, suspensions).await?;
    for customer in customers {
        let former = former_members(context, reader, customer).await;
        removals.extend(unless_query_fails(reader, former).await?);
    }
    repairs.carry_out(removals, false).await?;
    metrics::count_repairs(repairs.finish().report.repairs());
    Ok(())
}

/// The job already reports a failed query.
async fn unless_query_fails(
    reader: &mut Reader,
    found: Result<Vec<Differing>, Error>,
) -> Result<Vec<Differing>, Error> {
    match found {
        Err(error) if error.is_of_query() => reader.recover(&error).await.map(|()| Vec::new()),
        other => other,
    }
}

async fn suspensions(context: &Context, reader: &mut Reader, ids: &[&str]) -> Result<Vec<Differing>, Error> {
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let mut statement =
        context.api().begin(&ComparisonRequest { split_by: None, ..dry_run(context) }).await?;
    let mut users = reader.read_users(ids).await?.items;
    users.retain(|user| !user.is_active_user());
    let mut found = Found::default();
    found.state(&mut statement, &users).await?;
    let ending = |it: Differing| match it.item.is_removal {
        true => it.changes_absence().then_some(it),
        false => it.changes("active").then(|| suspension(&it.item)),
    };
    Ok(found.differing.into_iter().filter_map(ending).collect())
}

async fn former_members(
    context: &Context,
    reader: &mut Reader,
    customer: &str,
) -> Result<Vec<Differing>, Error> {
    let container = Some(context.file().container_reference(customer));
    let beginning =
        ComparisonRequest { container, kinds: Some(vec![ComparedKind::Member]), ..dry_run(context) };
    let Some(mut statement) = begin_container(context, &beginning).await? else { return Ok(Vec::new()) };
    let members = reader.read_members(customer).await?;
    let mut found = Found::default();
    found.state(&mut statement, &members).await?;
    found.end(&mut statement).await?;
    Ok(found.differing.iter().filter_map(shutting_out).collect())
}
