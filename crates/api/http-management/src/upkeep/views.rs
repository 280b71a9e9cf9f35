//! Projections and operations in responses.

use charter_api_types as dto;
use charter_control::{BuildProgress, GenerationState, ProjectionState, ProjectionStatus, operation_state};

/// Converts the result of a backup.
pub(crate) fn backup_result(made: charter_control::BackupResult) -> dto::BackupResult {
    let charter_control::BackupResult { file, offset, bytes, sha256, keys_file, keys } = made;
    dto::BackupResult { file, offset, bytes, sha256, keys_file, keys }
}

/// Converts the state of a projection.
pub(crate) fn projection(state: ProjectionState) -> dto::Projection {
    let status = match state.status {
        ProjectionStatus::Following => "following",
        ProjectionStatus::Stopped => "stopped",
        ProjectionStatus::NotBuilt => "not_built",
        ProjectionStatus::OtherVersion => "other_version",
    };
    dto::Projection {
        name: state.name.to_owned(),
        about: state.about.to_owned(),
        version: state.version,
        status: status.to_owned(),
        behind: state.behind,
        generations: state.generations.into_iter().map(generation).collect(),
        operation: state.operation,
    }
}

/// Converts one generation of its tables.
pub(crate) fn generation(state: GenerationState) -> dto::ProjectionGeneration {
    dto::ProjectionGeneration {
        number: state.number,
        version: state.version,
        active: state.active,
        is_new: state.is_new,
        offset: state.offset,
        error: state.fault.map(|fault| dto::ProjectionFault { offset: fault.offset, why: fault.why }),
        created_at: state.created_at,
    }
}

/// Converts an operation, with its result if it is a backup.
pub(crate) fn operation(operation: charter_store::Operation) -> dto::Operation {
    let made = charter_control::BackupResult::from_operation(&operation);
    let progress = BuildProgress::from_operation(&operation);
    let seconds_left = progress.as_ref().and_then(|progress| progress.seconds_left);
    let detail = progress.map_or(operation.detail, |progress| progress.step);
    dto::Operation {
        id: operation.id,
        kind: operation.kind,
        target: operation.target,
        state: operation_state(operation.state).to_owned(),
        detail: made.as_ref().map_or(detail, ToString::to_string),
        result: made.map(backup_result),
        done: operation.done,
        total: operation.total,
        seconds_left,
        asked_by: operation.requested_by,
        started_at: operation.started_at,
        updated_at: operation.updated_at,
    }
}
