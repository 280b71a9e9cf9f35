//! Finds the generation that an operation is about, and what that means for the stored generations. Pure functions.
//!
//! The target of an operation is `<projection>/<generation>`. So a server that continues it after a crash can't mistake
//! another generation for it.

use charter_store::{Generation, Operation, OperationState};
use charter_tables::Spec;

/// Builds a generation, compares it, and activates it.
pub(crate) const REBUILD: &str = "projection.rebuild";
/// The same, but activates the generation even if it differs from the active one.
pub(crate) const REPAIR: &str = "projection.repair";
/// Like a rebuild, but without the switch.
pub(crate) const BUILD: &str = "projection.build";
/// Activates a generation that was built before.
pub(crate) const SWITCH: &str = "projection.switch";
pub(crate) const ROLLBACK: &str = "projection.rollback";

pub(crate) fn target(projection: &str, generation: u32) -> String {
    format!("{projection}/{generation}")
}

/// Returns the projection and the generation that an operation is about. None for operations on something else.
pub(crate) fn generation_of(operation: &Operation) -> Option<(&str, u32)> {
    let ours = [REBUILD, REPAIR, BUILD, SWITCH, ROLLBACK].contains(&operation.kind.as_str());
    let (projection, number) = operation.target.rsplit_once('/').filter(|_| ours)?;
    Some((projection, number.parse().ok()?))
}

/// Returns the newest operation on a projection. `operations` must be sorted, newest first.
pub(crate) fn newest_operation<'a>(operations: &'a [Operation], projection: &str) -> Option<&'a Operation> {
    operations.iter().find(|operation| generation_of(operation).is_some_and(|(name, _)| name == projection))
}

pub(crate) fn generation<'a>(all: &'a [Generation], projection: &str, number: u32) -> Option<&'a Generation> {
    all.iter().find(|one| one.projection == projection && one.number == number)
}

pub(crate) fn active<'a>(all: &'a [Generation], projection: &str) -> Option<&'a Generation> {
    all.iter().find(|one| one.projection == projection && one.active)
}

/// Returns the generation that this release reads, or else the active generation of another release.
pub(crate) fn in_use<'a>(all: &'a [Generation], spec: &Spec) -> Option<&'a Generation> {
    Generation::readable(all, spec).or_else(|| active(all, spec.name))
}

/// Whether a generation was never active: it was abandoned, is being built, or waits for a switch.
pub(crate) fn was_never_active(operations: &[Operation], one: &Generation) -> bool {
    let about =
        |operation: &&Operation| generation_of(operation) == Some((one.projection.as_str(), one.number));
    let last = operations.iter().filter(about).find(|operation| operation.kind != ROLLBACK);
    !one.active && last.is_some_and(|last| last.state != OperationState::Done || last.kind == BUILD)
}

/// Returns the generation that was active before the current one, if it is still stored: of those that once were
/// active, the one that is furthest in the log.
pub(crate) fn previously_active<'a>(
    all: &'a [Generation],
    operations: &[Operation],
    projection: &str,
) -> Option<&'a Generation> {
    all.iter()
        .filter(|one| one.projection == projection && !one.active && one.indexed)
        .filter(|one| !was_never_active(operations, one))
        .max_by_key(|one| (one.checkpoint.offset, one.number))
}

/// Returns the generations of a projection that are no longer needed when a new one is created: those that were
/// abandoned, or built and never active. A generation that this release reads is still needed.
pub(crate) fn abandoned(all: &[Generation], operations: &[Operation], spec: &Spec) -> Vec<u32> {
    let read = Generation::readable(all, spec).map(|read| read.number);
    let of_it = all.iter().filter(|one| one.projection == spec.name && Some(one.number) != read);
    of_it.filter(|one| was_never_active(operations, one)).map(|one| one.number).collect()
}

/// Whether the tables of this version must be built without a request: none are active, or those of an earlier version
/// are, and no user has cancelled this. Tables of a newer build are left alone.
pub(crate) fn is_due(all: &[Generation], operations: &[Operation], projection: &str, version: u32) -> bool {
    if active(all, projection).is_some_and(|read| read.version >= version) {
        return false;
    }
    let Some(last) = newest_operation(operations, projection) else { return true };
    let about = generation_of(last).and_then(|(_, number)| generation(all, projection, number));
    match last.state {
        OperationState::Done => about.is_none_or(|one| one.active || one.version != version),
        OperationState::Running => false,
        OperationState::Cancelled | OperationState::Failed => about.is_none_or(|one| one.version != version),
    }
}
