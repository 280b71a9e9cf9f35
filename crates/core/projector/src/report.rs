//! Derives the state of each projection from its generations, for people and as metrics.

use crate::{
    projector::Projector,
    status::{GenerationState, ProjectionState, ProjectionStatus, fault_of},
    targets::{active, generation_of, in_use, newest_operation, was_never_active},
};
use charter_events::Offset;
use charter_store::{Generation, Operation, OperationState};
use charter_tables::{Projection, Spec};

fn is_stopped(projector: &Projector, all: &[Generation], spec: &Spec) -> bool {
    projector.store.are_tables_damaged() || fault_of(all, spec).is_some()
}

/// Returns the state of a projection at the published version.
pub(crate) fn state_of(
    projector: &Projector,
    projection: &'static dyn Projection,
    all: &[Generation],
    operations: &[Operation],
) -> ProjectionState {
    let version = projector.engine.version();
    let spec = projection.spec();
    let read = active(all, spec.name);
    let status = match read {
        _ if is_stopped(projector, all, spec) => ProjectionStatus::Stopped,
        None => ProjectionStatus::NotBuilt,
        Some(read) if read.version != spec.version => ProjectionStatus::OtherVersion,
        Some(_) => ProjectionStatus::Following,
    };
    let at = in_use(all, spec).map_or(Offset::ZERO, |read| read.checkpoint.offset);
    let running = |operation: &&Operation| operation.state == OperationState::Running;
    let generations = all.iter().filter(|one| one.projection == spec.name).map(|one| GenerationState {
        number: one.number,
        version: one.version,
        active: one.active,
        is_new: was_never_active(operations, one),
        offset: one.checkpoint.offset,
        fault: one.fault.clone(),
        created_at: one.created_at,
    });
    ProjectionState {
        name: spec.name,
        about: spec.about,
        version: spec.version,
        status,
        behind: version.get().saturating_sub(at.get()),
        generations: generations.collect(),
        operation: newest_operation(operations, spec.name)
            .filter(running)
            .filter(|operation| generation_of(operation).is_some())
            .map(|operation| operation.id),
    }
}

#[expect(clippy::cast_precision_loss, reason = "a gauge is a float; offsets stay far below 2^53")]
pub(crate) fn record_metrics(projector: &Projector, all: &[Generation], leads: bool) {
    let version = projector.engine.version();
    metrics::gauge!("charter_tables_leads").set(if leads { 1.0 } else { 0.0 });
    for spec in projector.config.projections.iter().map(|projection| projection.spec()) {
        let at = in_use(all, spec).map_or(Offset::ZERO, |used| used.checkpoint.offset);
        let behind = version.get().saturating_sub(at.get());
        metrics::gauge!("charter_projection_offset", "projection" => spec.name).set(at.get() as f64);
        metrics::gauge!("charter_projection_lag_events", "projection" => spec.name).set(behind as f64);
    }
    record_stopped(projector, all);
}

/// Records which projections have stopped. This also holds while their state can't be read.
pub(crate) fn record_stopped(projector: &Projector, all: &[Generation]) {
    for spec in projector.config.projections.iter().map(|projection| projection.spec()) {
        let stopped = if is_stopped(projector, all, spec) { 1.0 } else { 0.0 };
        metrics::gauge!("charter_projection_stopped", "projection" => spec.name).set(stopped);
    }
}
