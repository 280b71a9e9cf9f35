//! What an application asks: checks, and filters for its lists.

use super::{
    arguments::{ObjectName, parsed, require_user},
    charter::Charter,
    error::Error,
};
use crate::request::Request;
use charter_api_types::{CheckBatchRequest, CheckItem, FilterRequest, ShortCheckBatchResponse};
use charter_events::{Timestamp, names::FOLDER};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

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
    /// The same as `parents`, for each other container type. Only [`Charter::filter_by_parents`] gets these.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub container_parents: BTreeMap<String, BTreeSet<String>>,
    /// The application's own folder, as `parents` would name it.
    #[serde(default, skip_serializing)]
    pub application_folder: Option<String>,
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
    /// The types of parent with which the filter was requested.
    #[serde(skip)]
    pub(super) parent_types: Option<Vec<String>>,
}

impl Filter {
    /// Whether it selects the row with this id, in this folder or in none.
    pub fn selects(&self, id: &str, folder: Option<&str>) -> bool {
        let folder_allows = folder.map_or(self.top, |folder| self.parents.contains(folder));
        self.selects_if(folder_allows, id)
    }

    /// Whether it selects the row with this id, whose direct parent is a container such as `project:7`.
    pub fn selects_in(&self, id: &str, parent: &str) -> bool {
        let parent_allows = parent.split_once(':').is_some_and(|(parent_type, key)| {
            self.parents_of_type(parent_type).is_some_and(|ids| ids.contains(key))
        });
        self.selects_if(parent_allows, id)
    }

    pub(super) fn parents_of_type(&self, parent_type: &str) -> Option<&BTreeSet<String>> {
        if parent_type == FOLDER { Some(&self.parents) } else { self.container_parents.get(parent_type) }
    }

    fn selects_if(&self, parent_allows: bool, id: &str) -> bool {
        self.all || self.allow.contains(id) || (parent_allows && !self.deny.contains(id))
    }
}

/// One check of [`Charter::check_each`].
#[derive(Debug, Clone, Copy)]
#[must_use]
pub struct Check<'a> {
    permission: &'a str,
    object: &'a str,
    parent: Option<&'a str>,
    is_private: Option<bool>,
}

impl<'a> Check<'a> {
    /// Creates the check of a permission on an object.
    pub const fn new(permission: &'a str, object: &'a str) -> Self {
        Self { permission, object, parent: None, is_private: None }
    }

    /// Names the object's parent, as [`Charter::can_in`] does. The check then also needs [`Self::private`].
    pub const fn in_parent(self, parent: &'a str) -> Self {
        Self { parent: Some(parent), ..self }
    }

    /// Says whether your table marks the row as private. A private row has nothing from the containers above it.
    pub const fn private(self, is_private: bool) -> Self {
        Self { is_private: Some(is_private), ..self }
    }

    pub(super) fn to_item(self) -> Result<CheckItem, Error> {
        ObjectName::parse(self.object)?;
        self.parent.map(ObjectName::parse).transpose()?;
        if self.parent.is_some() && self.is_private.is_none() {
            let detail = "`private` is required with a parent: pass `false` if the table has no private rows";
            return Err(Error::invalid_argument(detail));
        }
        let mut item = CheckItem::new(parsed("permission", self.permission)?);
        item.object = Some(self.object.to_owned());
        item.parent = self.parent.map(str::to_owned);
        item.private = self.is_private;
        Ok(item)
    }
}

/// Whether a server of release 0.6.0 has refused a check, because it does not know `private`.
pub(super) fn is_refusal_of_private(error: &Error) -> bool {
    error.code() == "unknown_member"
}

/// Returns a check for a server of release 0.6.0. A private row names no parent, so that it is denied until that server
/// knows it.
pub(super) fn without_private(mut item: CheckItem) -> CheckItem {
    if item.private.take() == Some(true) {
        item.parent = None;
    }
    item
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

    /// Like [`Self::can`], for a row that need not be registered. If Charter doesn't know the object, the answer is
    /// that for an object without grants in the parent, such as `project:7`. If your table marks the row as private,
    /// the row has nothing from the containers above it.
    ///
    /// Take both the object and the parent from the stored row. With ids from a URL, a user could name their own
    /// project for another user's task.
    pub async fn can_in(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object: &str,
        parent: &str,
        is_private: bool,
    ) -> Result<bool, Error> {
        let check = Check::new(permission.as_ref(), object).in_parent(parent).private(is_private);
        Ok(self.check_each(user, &[check]).await? == [true])
    }

    /// Fails with the kind `Denied` unless the user [can](Self::can_in).
    pub async fn require_in(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object: &str,
        parent: &str,
        is_private: bool,
    ) -> Result<(), Error> {
        let permission = permission.as_ref();
        if self.can_in(user, permission, object, parent, is_private).await? {
            Ok(())
        } else {
            Err(Error::denied(permission))
        }
    }

    /// Answers each pair of a permission and an object, in their order. Each 1,000 are answered at one version.
    pub async fn can_each(
        &self,
        user: &str,
        checks: &[(impl AsRef<str>, impl AsRef<str>)],
    ) -> Result<Vec<bool>, Error> {
        let mut items = Vec::with_capacity(checks.len());
        for (permission, object) in checks {
            items.push(Check::new(permission.as_ref(), object.as_ref()));
        }
        self.check_each(user, &items).await
    }

    /// Like [`Self::can_each`], for checks that may name a parent.
    pub async fn check_each(&self, user: &str, checks: &[Check<'_>]) -> Result<Vec<bool>, Error> {
        require_user(user)?;
        let items = checks.iter().map(|check| check.to_item()).collect::<Result<Vec<_>, _>>()?;
        let mut allowed = Vec::with_capacity(items.len());
        for batch in items.chunks(BATCH_CHECKS_MAX) {
            let answers = match self.send_batch(user, batch.to_vec()).await {
                Err(error) if is_refusal_of_private(&error) => {
                    self.send_batch(user, batch.iter().cloned().map(without_private).collect()).await
                }
                result => result,
            };
            allowed.extend(answers?.allowed);
        }
        Ok(allowed)
    }

    async fn send_batch(&self, user: &str, items: Vec<CheckItem>) -> Result<ShortCheckBatchResponse, Error> {
        let count = items.len();
        let mut body = CheckBatchRequest::new(items);
        body.user = Some(user.to_owned());
        body.deny_unknown_objects = true;
        let fits = |answers: &ShortCheckBatchResponse| answers.allowed.len() == count;
        self.transport.send(question("/check/batch/short", &body)?, None, fits).await
    }

    /// Returns the condition that selects the objects of a type on which a user has a permission. With `within`, such
    /// as `folder:acme`, it selects only what lies below that folder. It fails with `containers_not_understood` if the
    /// answer depends on the application's own containers.
    pub async fn filter(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object_type: impl AsRef<str>,
        within: Option<&str>,
    ) -> Result<Filter, Error> {
        let body = filter_request(user, permission.as_ref(), object_type.as_ref(), within)?;
        self.transport.send(question("/filter", &body)?, None, |_| true).await
    }

    /// Like [`Self::filter`], for a table that has a column for each of these types of parent, or for none. Rows that
    /// lie in other containers are selected only if they are registered.
    pub async fn filter_by_parents(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object_type: impl AsRef<str>,
        within: Option<&str>,
        parent_types: &[&str],
    ) -> Result<Filter, Error> {
        let mut body = filter_request(user, permission.as_ref(), object_type.as_ref(), within)?;
        body.parent_types = Some(parent_types.iter().map(ToString::to_string).collect());
        let filter: Filter = self.transport.send(question("/filter", &body)?, None, |_| true).await?;
        Ok(Filter { parent_types: body.parent_types, ..filter })
    }
}

fn filter_request(
    user: &str,
    permission: &str,
    object_type: &str,
    within: Option<&str>,
) -> Result<FilterRequest, Error> {
    require_user(user)?;
    within.map(ObjectName::parse).transpose()?;
    let mut request = FilterRequest::new(parsed("permission", permission)?, object_type);
    request.user = Some(user.to_owned());
    request.within = within.map(str::to_owned);
    Ok(request)
}

pub(super) fn question(path: &str, body: &impl Serialize) -> Result<Request, Error> {
    Request::question(path).json(body).map_err(Error::invalid_argument)
}
