//! The problems of apps.

use crate::{
    codes::{self, Code},
    error::AppError,
};
use charter_deploy_bucket::Error;
use charter_http_core::problem::Problem;

pub(super) fn deploys_disabled() -> Problem {
    let detail = "this server has no bucket for apps: start it with `--bucket` or `CHARTER_BUCKET`";
    Problem::new(codes::DEPLOYS_DISABLED, detail)
}

/// Too many deploys are running, or their bodies are too large together.
pub(super) fn too_many_deploys() -> Problem {
    Problem::overloaded(codes::OVERLOADED, "too many deploys are running: try again later")
}

pub(super) fn bucket_problem(error: Error) -> Problem {
    problem_with_detail(&error, error.to_string())
}

fn problem_with_detail(error: &Error, detail: String) -> Problem {
    let code = match error {
        Error::Invalid(_) => codes::INVALID_DEPLOY,
        Error::Damaged { .. } => codes::DAMAGED_VERSION,
        Error::NoSuchVersion(_) => codes::NO_SUCH_VERSION,
        Error::NoPreviousVersion => codes::NO_PREVIOUS_VERSION,
        Error::Reopens(_) => codes::REOPENS,
        Error::NoSuchBucket => codes::NO_SUCH_BUCKET,
        Error::Conflict | Error::OtherSequence { .. } => Code::Conflict.error_code(),
        Error::IgnoresConditions(_) => codes::BUCKET_IGNORES_CONDITIONS,
        Error::Throttled => {
            return Problem::overloaded(
                codes::BUCKET_UNAVAILABLE,
                "the bucket limits its writes: try again later",
            );
        }
        // The cause names the bucket's address, which is for operators.
        Error::Unavailable(_) | Error::Archived => {
            tracing::error!(%error, "the bucket can't be reached");
            return Problem::overloaded(
                codes::BUCKET_UNAVAILABLE,
                "the bucket can't be reached: try again later",
            );
        }
    };
    Problem::new(code, detail)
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
                Self::new(codes::OUTCOME_UNKNOWN, detail)
            }
        }
    }
}
