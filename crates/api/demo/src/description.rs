//! The format of `company.yaml`.

use charter_api_types::{CeilingTerms, DemoEscalation, EligibilityCreate, RoleCreate};
use charter_events::PermissionKey;
use serde::Deserialize;
use std::collections::BTreeMap;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Description {
    pub(crate) people_count: usize,
    pub(crate) object_count: usize,
    pub(crate) people: Vec<Person>,
    pub(crate) given_names: Vec<String>,
    pub(crate) family_names: Vec<String>,
    pub(crate) groups: Vec<GroupSize>,
    pub(crate) roles: Vec<RoleCreate>,
    pub(crate) regions: Vec<Folder>,
    pub(crate) environments: Vec<Folder>,
    pub(crate) folders: Vec<Folder>,
    /// The names that are not generated, by external id.
    pub(crate) object_names: BTreeMap<String, String>,
    pub(crate) sealed: Vec<String>,
    /// The usernames of owners, by external id.
    pub(crate) owners: BTreeMap<String, String>,
    pub(crate) grants: Vec<Grant>,
    pub(crate) eligibilities: Vec<EligibilityCreate>,
    pub(crate) ceilings: Vec<CeilingTerms>,
    pub(crate) escalations: Vec<DemoEscalation>,
}

/// A person of the company. They have no password.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Person {
    /// The unique name.
    pub username: String,
    /// The display name, which others may have too.
    pub name: String,
    /// The status that the account ends up with.
    #[serde(default)]
    pub status: Status,
    /// Whether they are left out of the group Everyone.
    #[serde(default)]
    pub(crate) outside: bool,
    #[serde(default)]
    pub(crate) groups: Vec<String>,
}

/// The status of an account.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// Their grants apply.
    #[default]
    Active,
    /// They have not accepted their invitation.
    Invited,
    /// They are suspended after they got their groups and grants.
    Suspended,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct GroupSize {
    pub(crate) slug: String,
    pub(crate) name: String,
    pub(crate) size: usize,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Folder {
    pub(crate) id: String,
    pub(crate) name: String,
    /// What the servers in it are called, before their number.
    #[serde(default)]
    pub(crate) servers: String,
}

/// The same grant on one or more scopes.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Grant {
    /// The subject: `user:<username>` or `group:<slug>`.
    pub to: String,
    /// The slug of the role, unless it has `keys`.
    pub role: Option<String>,
    /// The permissions, unless it has a `role`.
    pub keys: Option<Vec<PermissionKey>>,
    /// Whether it denies.
    #[serde(default)]
    pub deny: bool,
    /// The scopes: `global`, or `<type>:<external id>`.
    pub on: Vec<String>,
    /// How long it lasts, if it has an end.
    pub hours: Option<u32>,
}
