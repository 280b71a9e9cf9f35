//! Events that a projection can't process: it stops there and reports that, and the others continue. It continues once
//! an administrator skips the event.

use super::{
    rebuild::{create_group, with_groups},
    test_projections::{
        Quirk, active_generation, config_with, projection_state, server, slugs, test_projection,
        unprivileged_user, wait_until, wait_until_done, wait_until_ended, with_reason,
    },
};
use crate::{ControlPlane, OnBuilt, ProjectionStatus, tests::fleet::start_server};
use charter_events::Offset;
use charter_policy::Caller;
use charter_store::{MemoryStore, OperationState};
use charter_tables::Projection;

/// Creates the group that a projection can't process, and returns the event's offset.
fn create_bad_group(control: &ControlPlane, admin: &Caller) -> impl Future<Output = Offset> {
    let control = control.clone();
    let admin = admin.clone();
    async move { create_group(&control, &admin, "bad").await }
}

async fn assert_stops_and_resumes(quirk: Quirk, expected: &str) {
    let (store, admin) = with_groups(10).await;
    let healthy = test_projection("healthy", 1, Quirk::None);
    let faulty = test_projection("faulty", 1, quirk);
    let control = server(&store, &[healthy, faulty]).await;
    slugs(&control, faulty).await;
    let at = create_bad_group(&control, &admin).await;
    let last = create_group(&control, &admin, "after").await;
    wait_until("it stops", || async {
        projection_state(&control, faulty).await.status == ProjectionStatus::Stopped
    })
    .await;
    let stopped = projection_state(&control, faulty).await.generations.remove(0);
    let fault = stopped.fault.clone().unwrap();
    assert_eq!((fault.offset, stopped.offset.plus(1)), (at, Some(at)));
    assert!(fault.why.contains(expected), "{}", fault.why);
    // Nothing else is affected.
    assert_eq!(slugs(&control, healthy).await.len(), 12);
    assert!(control.readiness().is_ready());
    wait_until("it is reported", || async {
        control.projector().degraded() == [format!("projection `faulty` stopped at offset {at}")]
    })
    .await;
    // It is still stopped after a restart.
    control.shutdown().await;
    let control = server(&store, &[healthy, faulty]).await;
    assert_eq!(slugs(&control, healthy).await.len(), 12);
    assert_eq!(projection_state(&control, faulty).await.status, ProjectionStatus::Stopped);
    assert_refusals(&control, &admin, at, last).await;
    assert_resumes(&control, &admin, faulty, at).await;
}

async fn assert_refusals(control: &ControlPlane, admin: &Caller, at: Offset, last: Offset) {
    let skip = |offset: u64, caller: &Caller, why: &str| {
        let control = control.clone();
        let caller = caller.clone();
        let meta = with_reason(why);
        async move { control.projector().skip_event("faulty", offset, &caller, meta).await }
    };
    let before = control.head();
    for (offset, why, code) in [
        (0, "why", "unknown_offset"),
        (last.get() + 1_000, "why", "unknown_offset"),
        (u64::MAX, "why", "unknown_offset"),
        (at.get() - 1, "why", "not_stopped_there"),
        (at.get(), "  ", "reason_required"),
    ] {
        assert_eq!(skip(offset, admin, why).await.unwrap_err().code(), code, "{offset}");
    }
    assert_eq!(skip(at.get(), &unprivileged_user(), "why").await.unwrap_err().code(), "forbidden");
    let unknown = control.projector().skip_event("nothing", at.get(), admin, with_reason("why")).await;
    assert_eq!(unknown.unwrap_err().code(), "not_found");
    assert_eq!(control.head(), before);
}

async fn assert_resumes(control: &ControlPlane, admin: &Caller, faulty: &'static dyn Projection, at: Offset) {
    control.projector().skip_event("faulty", at.get(), admin, with_reason("it is broken")).await.unwrap();
    let seen = slugs(control, faulty).await;
    assert_eq!(seen.len(), 11);
    assert!(seen.contains(&"after".to_owned()) && !seen.contains(&"bad".to_owned()));
    let recorded = control.store().read(Offset::ZERO, 10_000).await.unwrap();
    let skipped: Vec<_> =
        recorded.iter().filter(|event| event.type_name == "operations.projection_skipped").collect();
    assert_eq!(skipped.len(), 1);
    assert_eq!(skipped[0].command.reason.as_deref(), Some("it is broken"));
    // A rebuild skips the event too, and results in the same rows.
    wait_until_done(control, control.projector().rebuild("faulty", OnBuilt::Switch, admin).await.unwrap().id)
        .await;
    assert_eq!((slugs(control, faulty).await, active_generation(control, faulty).await), (seen, Some(2)));
    wait_until("there are no problems any longer", || async { control.projector().degraded().is_empty() })
        .await;
}

#[tokio::test]
async fn projection_that_refuses_an_event_stops_until_it_is_skipped() {
    assert_stops_and_resumes(Quirk::Refuses("bad"), "no `bad` here").await;
}

#[tokio::test]
async fn projection_that_panics_at_an_event_stops_until_skipped() {
    assert_stops_and_resumes(Quirk::Panics("bad"), "the projection panicked").await;
}

#[tokio::test]
async fn projection_with_an_invalid_row_stops_until_event_is_skipped() {
    assert_stops_and_resumes(Quirk::EmptyKey("bad"), "slug").await;
}

async fn assert_found_in_old_log(store: MemoryStore, admin: Caller, quirk: Quirk, batch: usize) {
    let healthy = test_projection("healthy", 1, Quirk::None);
    let faulty = test_projection("faulty", 1, quirk);
    let config =
        config_with(&[healthy, faulty]).with(|config| config.projector.tables_batch_events_max = batch);
    let control = start_server(store, config).await;
    assert_eq!(slugs(&control, healthy).await.len(), 40);
    let stopped = || async { projection_state(&control, faulty).await.status == ProjectionStatus::Stopped };
    wait_until("it stops", stopped).await;
    let stopped = projection_state(&control, faulty).await;
    let generation = &stopped.generations[0];
    let fault = generation.fault.clone().unwrap();
    assert_eq!(generation.offset.plus(1), Some(fault.offset), "all before it is there");
    let events = control.store().read(generation.offset, 1).await.unwrap();
    let text = String::from_utf8(events[0].payload.clone()).unwrap();
    assert!(text.contains("\"g023\""), "{text}");
    // There are no active tables yet. The operation that builds them was cancelled, and continues by itself once the
    // event is skipped.
    let builder = control.operations().list().await.unwrap();
    let builder = builder.iter().find(|one| one.target.starts_with("faulty/")).unwrap();
    let builder = wait_until_ended(&control, builder.id).await;
    assert_eq!(builder.state, OperationState::Cancelled, "{builder:?}");
    assert_eq!(active_generation(&control, faulty).await, None);
    control
        .projector()
        .skip_event("faulty", fault.offset.get(), &admin, with_reason("broken"))
        .await
        .unwrap();
    assert_eq!(slugs(&control, faulty).await.len(), 39);
    wait_until_done(&control, builder.id).await;
}

#[tokio::test]
async fn invalid_row_is_found_for_any_batch_size() {
    for batch in [1, 3, 16, 5_000] {
        let (store, admin) = with_groups(40).await;
        assert_found_in_old_log(store, admin, Quirk::EmptyKey("g023"), batch).await;
    }
}

#[tokio::test]
async fn panicking_event_is_found_for_any_batch_size() {
    for batch in [1, 16, 5_000] {
        let (store, admin) = with_groups(40).await;
        assert_found_in_old_log(store, admin, Quirk::Panics("g023"), batch).await;
    }
}
