//! Why a deploy or a read fails. No message contains a configuration value.

pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Why a deploy or a read fails.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("{0}")]
    Invalid(String),
    /// An object in the bucket is missing, or is not what it has to be.
    #[error("`{object}` can't be used: {problem}")]
    Damaged {
        /// The key of the object in the bucket.
        object: String,
        problem: String,
    },
    /// The bucket has no manifest of this version.
    #[error("version {0} is not in the bucket: it was collected, or never existed")]
    NoSuchVersion(String),
    #[error("there is no earlier version to roll back to")]
    NoPreviousVersion,
    /// A rollback would make these rules more open.
    #[error("the rollback would make access more open ({}): add --allow-reopen if that is intended", .0.join("; "))]
    Reopens(Vec<String>),
    /// Another deploy switched the version first.
    #[error("conflict: another deploy changed the app meanwhile, and this one changed nothing; run it again")]
    Conflict,
    /// The app is not where its deployer believes it to be.
    #[error(
        "the app is at sequence {found} and not at {expected}, so nothing was changed: look at its history first"
    )]
    OtherSequence { expected: u64, found: u64 },
    #[error("the bucket does not exist: check the name and the endpoint in its address, or create it")]
    NoSuchBucket,
    /// The bucket lists the object, but has moved its content into an archive.
    #[error("the object is archived: restore it in the bucket first")]
    Archived,
    /// A conditional write has certainly not happened, and never will.
    #[error("the bucket refused a write as too frequent (429), so nothing was written")]
    Throttled,
    /// The bucket does not do conditional writes as S3 does.
    #[error("the bucket can't be used, because it does not obey conditional writes: {0}")]
    IgnoresConditions(&'static str),
    /// The bucket did not answer. A write may have happened, or may still happen.
    #[error("the bucket is unavailable: {0}")]
    Unavailable(String),
}

pub(crate) fn invalid<T>(message: impl Into<String>) -> Result<T> {
    Err(Error::Invalid(message.into()))
}

impl Error {
    /// Creates the error for an object that can't be used.
    pub fn damaged(object: &str, problem: impl ToString) -> Self {
        Self::Damaged { object: object.to_owned(), problem: problem.to_string() }
    }
}

/// Returns a user's text so that a message can show it: short, and with control characters escaped.
pub(crate) fn shown(text: &str) -> String {
    const CHARS_MAX: usize = 80;
    let start: String = text.chars().take(CHARS_MAX).collect();
    format!("`{}{}`", start.escape_debug(), if start.len() < text.len() { "…" } else { "" })
}
