//! The port behind which every target stands.

use crate::{
    model::{Declaration, Location, Set},
    plan::{Lockout, Plan},
};
use serde::{Deserialize, Serialize};

/// A system that has paths with access control lists. It keeps each set's managed entries, and its own history.
pub trait Target {
    /// Returns the text by which users choose this target, without any secret.
    fn address(&self) -> String;

    /// Compares the set with the present state, and changes nothing.
    fn plan(&mut self, set: &Set) -> impl Future<Output = Result<Plan, Error>>;

    /// Makes exactly the changes of a plan. Callers use [`apply`], which has the checks that all targets share.
    ///
    /// A plan comes from a file that another user may have edited. So a target derives the changes from the steps
    /// again, and fails with [`Error::not_as_shown`] if the plan shows others.
    ///
    /// It fails with [`Error::Moved`], before any change, if the state is not the one that was planned on. A target
    /// that can't change everything at once fails with [`Error::Partial`], and continues when it gets the plan again.
    fn apply(&mut self, plan: &Plan, reason: Option<&str>) -> impl Future<Output = Result<Applied, Error>>;

    /// Reverses the apply with this id. It fails with [`Error::Moved`] if that would override a later change.
    fn undo(&mut self, id: &str, reason: Option<&str>) -> impl Future<Output = Result<Applied, Error>>;

    /// Returns the applies of a set and their undos, newest first.
    fn history(&mut self, set: &str) -> impl Future<Output = Result<Vec<Record>, Error>>;

    /// Returns what the target knows of the changes by others that the plan would reverse.
    fn causes(&mut self, plan: &Plan) -> impl Future<Output = Result<Vec<Cause>, Error>>;

    /// Describes the explicit entries of a path and of everything below it, parents first.
    fn pull(&mut self, path: &str) -> impl Future<Output = Result<Pulled, Error>>;
}

/// The result of [`Target::pull`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pulled {
    /// One declaration for each path that has explicit entries.
    pub declarations: Vec<Declaration>,
    /// What could not be seen, one line each.
    pub warnings: Vec<String>,
}

/// The result of an apply or an undo.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applied {
    /// What [`Target::undo`] takes.
    pub id: String,
    /// The paths that were changed.
    pub paths: Vec<String>,
    /// What came or went since the plan, and what could not be read, one line each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// One apply or undo in the history of a set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// What [`Target::undo`] takes.
    pub id: String,
    /// The time, as in RFC 3339.
    pub at: String,
    /// The user who made it.
    pub by: String,
    /// The reason that the user gave.
    pub reason: Option<String>,
    /// What it did, in a few words.
    pub summary: String,
}

/// A change that was made outside the set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// The path, in the target's spelling.
    pub path: String,
    /// What was changed.
    pub what: String,
    /// The user who changed it, if the target knows.
    pub by: Option<String>,
    /// The time as in RFC 3339, if the target knows.
    pub at: Option<String>,
    /// The reason that the user gave, if the target knows.
    pub reason: Option<String>,
}

/// Why something could not be read, planned or applied. Texts are one line in lower case, without a full stop.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Error {
    /// A file states something that is wrong, or that the target does not have.
    #[error("{location}: {cause}")]
    Invalid { location: Location, cause: String },
    /// The state is not the one that was planned on. Nothing was changed.
    #[error("the state has moved: {0}")]
    Moved(String),
    /// The plan would lock its user out. Nothing was changed.
    #[error("{} could no longer change the permissions of {}", .0.user, .0.path)]
    Lockout(Lockout),
    /// A rule or a limit of the target forbids the change. Nothing was changed.
    #[error("{0}")]
    Refused(String),
    /// The target's user lacks a permission. Nothing was changed.
    #[error("{0}")]
    Denied(String),
    /// The target's user is not signed in. Nothing was changed.
    #[error("{0}")]
    NotAuthenticated(String),
    /// Only a part of the plan was applied. Applying the same plan again continues it.
    #[error("only a part was applied: {cause}")]
    Partial {
        /// The part that was applied.
        applied: Applied,
        /// The paths that are left.
        remaining: Vec<String>,
        /// What stopped it.
        cause: String,
    },
    #[error("{0}")]
    Failed(String),
}

impl Error {
    /// Creates the error for something that a file states.
    pub fn invalid(location: &Location, cause: impl Into<String>) -> Self {
        Self::Invalid { location: location.clone(), cause: cause.into() }
    }

    /// Creates the error for a plan whose steps do something else than it shows.
    pub fn not_as_shown(difference: impl std::fmt::Display) -> Self {
        Self::Refused(format!(
            "the plan does not show what it would do, so nothing was changed: {difference}"
        ))
    }
}

/// Starts to apply a plan, unless it is for another target or locks its user out. `None` means that it has no changes.
pub fn apply<'a, T: Target>(
    target: &'a mut T,
    plan: &'a Plan,
    reason: Option<&'a str>,
    allow_lockout: bool,
) -> Result<Option<impl Future<Output = Result<Applied, Error>>>, Error> {
    let address = target.address();
    if plan.target != address {
        return Err(Error::Failed(format!("the plan was made for {}, not for {address}", plan.target)));
    }
    if let Some(lockout) = plan.lockouts.first().filter(|_| !allow_lockout) {
        return Err(Error::Lockout(lockout.clone()));
    }
    Ok((!plan.changes.is_empty()).then(|| target.apply(plan, reason)))
}
