//! The problems of apps.

use crate::error::AppError;
use axum::http::StatusCode;
use charter_deploy_bucket::Error;
use charter_http_core::problem::Problem;

pub(super) fn deploys_disabled() -> Problem {
    let detail = "this server has no bucket for apps: start it with `--bucket` or `CHARTER_BUCKET`";
    Problem::new(StatusCode::CONFLICT, "deploys_disabled", detail)
}

/// Too many deploys are running, or their bodies are too large together.
pub(super) fn too_many_deploys() -> Problem {
    Problem::overloaded("overloaded", "too many deploys are running: try again later")
}

pub(super) fn bucket_problem(error: Error) -> Problem {
    problem_with_detail(&error, error.to_string())
}

fn problem_with_detail(error: &Error, detail: String) -> Problem {
    let (status, code) = match error {
        Error::Invalid(_) => (StatusCode::UNPROCESSABLE_ENTITY, "invalid_deploy"),
        Error::Damaged { .. } => (StatusCode::CONFLICT, "damaged_version"),
        Error::NoSuchVersion(_) => (StatusCode::NOT_FOUND, "no_such_version"),
        Error::NoPreviousVersion => (StatusCode::CONFLICT, "no_previous_version"),
        Error::Reopens(_) => (StatusCode::CONFLICT, "reopens"),
        Error::NoSuchBucket => (StatusCode::CONFLICT, "no_such_bucket"),
        Error::Conflict | Error::OtherSequence { .. } => (StatusCode::CONFLICT, "conflict"),
        Error::IgnoresConditions(_) => (StatusCode::CONFLICT, "bucket_ignores_conditions"),
        Error::Throttled => {
            return Problem::overloaded(
                "bucket_unavailable",
                "the bucket limits its writes: try again later",
            );
        }
        // The cause names the bucket's address, which is for operators.
        Error::Unavailable(_) => {
            tracing::error!(%error, "the bucket can't be reached");
            return Problem::overloaded("bucket_unavailable", "the bucket can't be reached: try again later");
        }
    };
    Problem::new(status, code, detail)
}

impl From<AppError> for Problem {
    fn from(error: AppError) -> Self {
        match error {
            AppError::Command(error) => error.into(),
            AppError::Bucket(error) => bucket_problem(error),
            AppError::CurrentIsDamaged { ref cause, .. } => problem_with_detail(cause, error.to_string()),
            AppError::OutcomeUnknown(_) => {
                tracing::error!(%error, "the outcome of a deploy is unknown");
                let detail = "the bucket did not confirm the switch, which may still take effect: look at the app \
                              before you repeat it";
                Self::new(StatusCode::SERVICE_UNAVAILABLE, "outcome_unknown", detail)
            }
        }
    }
}
