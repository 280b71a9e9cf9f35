//! The problems of apps.

use super::Problem;
use axum::http::StatusCode;
use charter_deploy_bucket::Error;
use charter_deploy_host::AppError;

impl Problem {
    /// The server has no bucket.
    pub fn deploys_disabled() -> Self {
        let detail = "this server has no bucket for apps: start it with `--bucket` or `CHARTER_BUCKET`";
        Self::new(StatusCode::CONFLICT, "deploys_disabled", detail)
    }

    /// Too many deploys are running, or their bodies are too large together.
    pub fn too_many_deploys() -> Self {
        Self::overloaded("overloaded", "too many deploys are running: try again later")
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        let (status, code) = match &error {
            Error::Invalid(_) => (StatusCode::UNPROCESSABLE_ENTITY, "invalid_deploy"),
            Error::Damaged { .. } => (StatusCode::CONFLICT, "damaged_version"),
            Error::NoSuchVersion(_) => (StatusCode::NOT_FOUND, "no_such_version"),
            Error::NoPreviousVersion => (StatusCode::CONFLICT, "no_previous_version"),
            Error::Reopens(_) => (StatusCode::CONFLICT, "reopens"),
            Error::Conflict => (StatusCode::CONFLICT, "conflict"),
            Error::IgnoresConditions(_) => (StatusCode::CONFLICT, "bucket_ignores_conditions"),
            // The cause names the bucket's address, which is for operators.
            Error::Unavailable(_) => {
                tracing::error!(%error, "the bucket can't be reached");
                return Self::overloaded(
                    "bucket_unavailable",
                    "the bucket can't be reached: try again later",
                );
            }
        };
        Self::new(status, code, error.to_string())
    }
}

impl From<AppError> for Problem {
    fn from(error: AppError) -> Self {
        match error {
            AppError::Command(error) => error.into(),
            AppError::Bucket(error) => error.into(),
            AppError::OutcomeUnknown(_) => {
                tracing::error!(%error, "the outcome of a deploy is unknown");
                let detail = "the bucket did not confirm the switch, which may still take effect: look at the app \
                              before you repeat it";
                Self::new(StatusCode::SERVICE_UNAVAILABLE, "outcome_unknown", detail)
            }
        }
    }
}
