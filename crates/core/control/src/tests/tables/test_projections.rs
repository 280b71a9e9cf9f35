//! Small projections with quirks, and helpers for the tests of their runner.

use crate::{
    Config, ControlPlane, ProjectionState, RequestMeta,
    tests::{
        fixture::{ManualClock, quiet_config},
        fleet::{TIMEOUT, start_server},
    },
};
use charter_events::{Event, Offset, Via};
use charter_policy::{Caller, Policy};
use charter_store::{MemoryStore, Operation, OperationState, Query, RowPage, Store};
use charter_tables::{
    ApplyError, Changes, Column, Kind, Projection, RecordedEvent, RowsDigest, Spec, TableSpec, Value,
};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};
use uuid::Uuid;

/// How a projection misbehaves at the group with this slug.
#[derive(Clone, Copy)]
pub(super) enum Quirk {
    None,
    Refuses(&'static str),
    Panics(&'static str),
    /// It returns a row that no database accepts.
    EmptyKey(&'static str),
    /// It returns other rows once this is set.
    ChangesRows(&'static AtomicBool),
    /// It waits until this is set.
    WaitsFor(&'static str, &'static AtomicBool),
    /// It is slow.
    Slow,
}

/// A projection with one row for each group, and the offset of the event that created it.
pub(super) struct TestProjection {
    spec: &'static Spec,
    quirk: Quirk,
}

fn leak(text: String) -> &'static str {
    Box::leak(text.into_boxed_str())
}

const COLUMNS: &[Column] = &[
    Column::new("group_id", Kind::Uuid, "The group."),
    Column::new("slug", Kind::Text, "Its slug."),
    Column::new("made_at", Kind::Int, "The event it was made by."),
    Column::new("value", Kind::Int, "The value that changes."),
];

pub(super) fn test_projection(name: &str, version: u32, quirk: Quirk) -> &'static dyn Projection {
    static UNIQUE: AtomicU64 = AtomicU64::new(0);
    let number = UNIQUE.fetch_add(1, Ordering::Relaxed);
    let table = TableSpec {
        name: leak(format!("{name}_{number}_groups")),
        about: "The groups.",
        columns: COLUMNS,
        key: 1,
        indexes: &[&["slug"]],
    };
    let spec = Spec {
        name: leak(name.to_owned()),
        about: "The groups there are.",
        version,
        tables: Box::leak(Box::new([table])),
    };
    Box::leak(Box::new(TestProjection { spec: Box::leak(Box::new(spec)), quirk }))
}

impl Projection for TestProjection {
    fn spec(&self) -> &'static Spec {
        self.spec
    }

    fn apply(&self, _: &Policy, recorded: RecordedEvent<'_>, out: &mut Changes) -> Result<(), ApplyError> {
        if matches!(self.quirk, Quirk::Slow) {
            std::thread::sleep(Duration::from_micros(500));
        }
        match recorded.event {
            Event::GroupCreated(made) => {
                let slug = made.slug.as_str();
                let mut value = 0;
                match self.quirk {
                    Quirk::Refuses(at) if at == slug => {
                        return Err(ApplyError { why: format!("no `{slug}` here") });
                    }
                    Quirk::Panics(at) if at == slug => panic!("no `{slug}` here"),
                    Quirk::ChangesRows(on) if on.load(Ordering::SeqCst) => value = 1,
                    _ => {}
                }
                while matches!(self.quirk, Quirk::WaitsFor(at, set) if at == slug && !set.load(Ordering::Relaxed))
                {
                    std::thread::sleep(Duration::from_millis(1));
                }
                let empty = matches!(self.quirk, Quirk::EmptyKey(at) if at == slug);
                let shown = if empty { Value::Null } else { Value::text(slug) };
                let offset = i64::try_from(recorded.stored.offset.get()).unwrap();
                let id = Value::Uuid(made.group.as_uuid());
                out.put(0, 1, vec![id, shown, Value::Int(offset), Value::Int(value)]);
            }
            Event::GroupDeleted(deleted) => out.delete(0, vec![Value::Uuid(deleted.group.as_uuid())]),
            _ => {}
        }
        Ok(())
    }
}

/// The configuration of a server that updates these projections, and often checks for work.
pub(super) fn config_with(projections: &[&'static dyn Projection]) -> Config {
    quiet_config(ManualClock::new()).with(|config| {
        config.projector.projections = projections.to_vec();
        config.projector.tables_poll_every = Duration::from_millis(5);
        config.engine.version_wait = TIMEOUT;
    })
}

pub(super) async fn server(store: &MemoryStore, projections: &[&'static dyn Projection]) -> ControlPlane {
    start_server(store.clone(), config_with(projections)).await
}

pub(super) async fn wait_until<F: Future<Output = bool>>(what: &str, mut is_so: impl FnMut() -> F) {
    let waiting = async {
        while !is_so().await {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    assert!(tokio::time::timeout(TIMEOUT, waiting).await.is_ok(), "{what}");
}

/// Waits until no operation is running: a first build is activated shortly before it is done.
pub(super) async fn wait_until_idle(control: &ControlPlane) {
    wait_until("no operation is running", || async {
        let all = control.operations().list().await.unwrap();
        all.iter().all(|one| one.state != OperationState::Running)
    })
    .await;
}

/// Returns the first page of a projection's only table, sorted by slug.
pub(super) async fn first_page(store: &dyn Store, projection: &'static dyn Projection) -> Option<RowPage> {
    let query = Query {
        spec: projection.spec(),
        table: 0,
        filters: Vec::new(),
        descending: false,
        after: None,
        limit: 10_000,
    };
    let mut page = store.list_rows(&query).await.unwrap()?;
    page.rows.sort_by_key(|row| row.get(1).cloned());
    Some(page)
}

/// Returns the slugs in the active tables, once these have reached the head.
pub(super) async fn slugs(control: &ControlPlane, projection: &'static dyn Projection) -> Vec<String> {
    let store = control.store();
    let head = control.head().offset;
    let mut found = Vec::new();
    let name = projection.spec().name;
    for _ in 0..10_000 {
        if let Some(page) =
            first_page(store.as_ref(), projection).await.filter(|page| page.checkpoint.offset >= head)
        {
            found.extend(page.rows.iter().map(|row| match row.get(1) {
                Some(Value::Text(slug)) => slug.clone(),
                other => panic!("{other:?}"),
            }));
            return found;
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    panic!("`{name}` never reached {head}: {:?}", control.projector().projection(name).await);
}

pub(super) async fn projection_state(
    control: &ControlPlane,
    projection: &'static dyn Projection,
) -> ProjectionState {
    control.projector().projection(projection.spec().name).await.unwrap()
}

/// Returns the number of the active generation.
pub(super) async fn active_generation(
    control: &ControlPlane,
    projection: &'static dyn Projection,
) -> Option<u32> {
    let generations = projection_state(control, projection).await.generations;
    generations.iter().find(|one| one.active).map(|one| one.number)
}

/// Waits until an operation is no longer running.
pub(super) async fn wait_until_ended(control: &ControlPlane, id: Uuid) -> Operation {
    let not_running =
        || async { control.operations().get(id).await.unwrap().state != OperationState::Running };
    wait_until("the operation ends", not_running).await;
    control.operations().get(id).await.unwrap()
}

pub(super) async fn wait_until_done(control: &ControlPlane, id: Uuid) -> Operation {
    let operation = wait_until_ended(control, id).await;
    assert_eq!(operation.state, OperationState::Done, "{operation:?}");
    assert!(
        operation.done == operation.total && operation.done > 0,
        "its last progress is stale: {operation:?}"
    );
    operation
}

/// Returns the digests of all generations of a projection.
pub(super) async fn digests(
    control: &ControlPlane,
    projection: &'static dyn Projection,
) -> Vec<(Offset, RowsDigest)> {
    let spec = projection.spec();
    let numbers = projection_state(control, projection).await.generations.into_iter().map(|one| one.number);
    let targets: Vec<_> = numbers.map(|number| charter_store::GenerationRef { spec, number }).collect();
    let digests = control.store().digest_rows(&targets).await.unwrap();
    digests.into_iter().map(|(at, digest)| (at.offset, digest)).collect()
}

pub(super) fn with_reason(why: &str) -> RequestMeta {
    RequestMeta { reason: Some(why.to_owned()), ..RequestMeta::new(Via::Api) }
}

pub(super) fn unprivileged_user() -> Caller {
    Caller::of(charter_testkit::ids::user("nobody"))
}

pub(super) fn as_store(store: &MemoryStore) -> Arc<dyn Store> {
    Arc::new(store.clone())
}
