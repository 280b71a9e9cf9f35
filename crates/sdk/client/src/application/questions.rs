//! What an application asks: checks, and filters for its lists.

use super::{
    arguments::{ObjectName, require_user},
    charter::Charter,
    error::Error,
};
use crate::request::Request;
use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The most checks of one request.
const BATCH_CHECKS_MAX: usize = 1_000;

/// A condition on the id and the folder of your rows. As JSON it is the parameter of the manual's queries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Filter {
    /// Whether every row is selected.
    pub all: bool,
    /// Whether the rows in no folder are selected, except those in `deny`.
    pub top: bool,
    /// The folders whose direct children are selected, except those in `deny`.
    pub parents: BTreeSet<String>,
    /// The further rows that are selected.
    pub allow: BTreeSet<String>,
    /// The exceptions of `parents` and `top`.
    pub deny: BTreeSet<String>,
    /// `false` if the user may also use objects that the caller may not ask about. Those are not selected.
    pub complete: bool,
    /// The one version that all of it was evaluated at.
    pub policy_version: u64,
    /// The next start or end of a grant to the user or their groups. The filter must not be used from then on.
    pub valid_until: Option<Timestamp>,
}

impl Filter {
    /// Whether it selects the row with this id, in this folder or in none.
    pub fn selects(&self, id: &str, folder: Option<&str>) -> bool {
        let folder_allows = folder.map_or(self.top, |folder| self.parents.contains(folder));
        self.all || self.allow.contains(id) || (folder_allows && !self.deny.contains(id))
    }
}

#[derive(Deserialize)]
struct Answers {
    allowed: Vec<bool>,
}

impl Charter {
    /// Whether a user has a permission on an object. An object that Charter doesn't know is denied.
    pub async fn can(&self, user: &str, permission: impl AsRef<str>, object: &str) -> Result<bool, Error> {
        Ok(self.can_each(user, &[(permission.as_ref(), object)]).await? == [true])
    }

    /// Fails with the kind `Denied` unless the user [can](Self::can).
    pub async fn require(&self, user: &str, permission: impl AsRef<str>, object: &str) -> Result<(), Error> {
        let permission = permission.as_ref();
        if self.can(user, permission, object).await? { Ok(()) } else { Err(Error::denied(permission)) }
    }

    /// Answers each pair of a permission and an object, in their order. Each 1,000 are answered at one version.
    pub async fn can_each(
        &self,
        user: &str,
        checks: &[(impl AsRef<str>, impl AsRef<str>)],
    ) -> Result<Vec<bool>, Error> {
        require_user(user)?;
        let mut items = Vec::with_capacity(checks.len());
        for (permission, object) in checks {
            ObjectName::parse(object.as_ref())?;
            items.push(json!({"permission": permission.as_ref(), "object": object.as_ref()}));
        }
        let mut allowed = Vec::with_capacity(items.len());
        for batch in items.chunks(BATCH_CHECKS_MAX) {
            let body = json!({"user": user, "checks": batch, "deny_unknown_objects": true});
            let fits = |answers: &Answers| answers.allowed.len() == batch.len();
            allowed.extend(
                self.transport.send(question("/check/batch/short", &body)?, None, fits).await?.allowed,
            );
        }
        Ok(allowed)
    }

    /// Returns the condition that selects the objects of a type on which a user has a permission. With `within`, such
    /// as `folder:acme`, it selects only what lies below that folder.
    pub async fn filter(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object_type: impl AsRef<str>,
        within: Option<&str>,
    ) -> Result<Filter, Error> {
        require_user(user)?;
        within.map(ObjectName::parse).transpose()?;
        let body = json!({"user": user, "permission": permission.as_ref(), "type": object_type.as_ref(), "within": within});
        self.transport.send(question("/filter", &body)?, None, |_| true).await
    }
}

fn question(path: &str, body: &Value) -> Result<Request, Error> {
    Request::question(path).json(body).map_err(Error::invalid_argument)
}
