//! A role in a catalog file can include other roles of that file. Reading the file expands them, so every program and
//! the stored roles see only flat roles.

use crate::CatalogRole;
use charter_events::{DisplayName, Pattern, Slug};
use serde::{Deserialize, Deserializer, de::Error};
use std::collections::{BTreeMap, BTreeSet};
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{RefOr, Schema},
};

/// The longest chain of roles in which each role includes the next.
const DEPTH_MAX: usize = 32;
/// How many permissions all roles of a file may take from the roles that they include.
const INCLUDED_PERMISSIONS_MAX: usize = 100_000;

/// A role of an application, which is granted on objects.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct WrittenRole {
    /// The application's name for the role.
    #[schema(value_type = String, example = "editor")]
    slug: Slug,
    /// The display name. Without it, an existing role keeps its name, and a new role shows its slug.
    #[serde(default, deserialize_with = "crate::written_text::in_one_line")]
    #[schema(value_type = Option<String>, max_length = 128)]
    name: Option<DisplayName>,
    /// The permissions of the role, besides those that it includes: at most 1,000 keys and patterns in all.
    #[schema(value_type = Vec<String>, max_items = 1000)]
    permissions: Vec<Pattern>,
    /// The slugs of other roles of the file, whose permissions this role has too. No response has this member.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    includes: Vec<Slug>,
}

impl PartialSchema for CatalogRole {
    fn schema() -> RefOr<Schema> {
        WrittenRole::schema()
    }
}

impl ToSchema for CatalogRole {}

/// Reads the roles of a file.
pub(crate) fn expand<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<CatalogRole>, D::Error> {
    let written = Vec::<WrittenRole>::deserialize(deserializer)?;
    let mut expansion = Expansion {
        by_slug: written.iter().map(|role| (&role.slug, role)).collect(),
        expanded: BTreeMap::new(),
        including: Vec::new(),
        included_count: 0,
    };
    let mut roles = Vec::with_capacity(written.len());
    for role in &written {
        let permissions = expansion.permissions_of(role).map_err(D::Error::custom)?;
        let permissions = permissions.into_iter().cloned().collect();
        roles.push(CatalogRole { slug: role.slug.clone(), name: role.name.clone(), permissions });
    }
    Ok(roles)
}

struct Expansion<'a> {
    by_slug: BTreeMap<&'a Slug, &'a WrittenRole>,
    /// The permissions of the roles that have been included so far.
    expanded: BTreeMap<&'a Slug, Vec<&'a Pattern>>,
    /// The chain of roles that has led to the present role.
    including: Vec<&'a Slug>,
    included_count: usize,
}

impl<'a> Expansion<'a> {
    /// Returns the role's own permissions as they are written, and then those that only its included roles have.
    fn permissions_of(&mut self, role: &'a WrittenRole) -> Result<Vec<&'a Pattern>, String> {
        if self.including.contains(&&role.slug) {
            return Err(format!("the role `{}` includes itself, directly or through other roles", role.slug));
        }
        if self.including.len() == DEPTH_MAX {
            return Err(format!("roles include each other more than {DEPTH_MAX} levels deep"));
        }
        let mut permissions: Vec<&Pattern> = role.permissions.iter().collect();
        let mut present: BTreeSet<&Pattern> = role.permissions.iter().collect();
        self.including.push(&role.slug);
        for slug in &role.includes {
            let included = self.included_by(role, slug)?;
            permissions.extend(included.into_iter().filter(|item| present.insert(item)));
        }
        self.including.pop();
        Ok(permissions)
    }

    fn included_by(&mut self, role: &WrittenRole, slug: &'a Slug) -> Result<Vec<&'a Pattern>, String> {
        let permissions = match (self.expanded.get(slug), self.by_slug.get(slug)) {
            (Some(known), _) => known.clone(),
            (None, Some(included)) => self.permissions_of(included)?,
            (None, None) => {
                return Err(format!(
                    "the role `{}` includes `{slug}`, which is no role of this file",
                    role.slug
                ));
            }
        };
        self.included_count += permissions.len();
        if self.included_count > INCLUDED_PERMISSIONS_MAX {
            return Err(format!("the roles include more than {INCLUDED_PERMISSIONS_MAX} permissions in all"));
        }
        self.expanded.entry(slug).or_insert_with(|| permissions.clone());
        Ok(permissions)
    }
}
