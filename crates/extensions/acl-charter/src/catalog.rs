//! Translates rights into the permission keys and roles of a server, and back.

use crate::{
    api::{Api, ROWS_MAX},
    mapping::{ANY_TYPE, Mapping},
};
use charter_acl::{Dialect, Error, Right};
use charter_api_types::{ObjectTypeInfo, Permission, Permissions, Role};
use charter_events::{Effect, ObjectType, PermissionKey, Reach};
use std::{borrow::Cow, collections::BTreeSet};

pub(crate) type Keys = BTreeSet<PermissionKey>;

#[derive(Clone)]
pub(crate) struct Catalog<'a> {
    mapping: Cow<'a, Mapping>,
    permissions: Vec<Permission>,
    types: Vec<ObjectTypeInfo>,
    roles: Vec<Role>,
}

/// What a grant allows or denies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Content {
    Role(String),
    Keys(Keys),
}

/// Where and how rights are used.
#[derive(Clone, Copy)]
pub(crate) struct Usage<'a> {
    pub(crate) object_type: &'a ObjectType,
    pub(crate) reach: Reach,
    pub(crate) effect: Effect,
    pub(crate) dialect: Dialect,
}

/// What rights stand for.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Meaning {
    pub(crate) keys: Keys,
    pub(crate) roles: BTreeSet<String>,
}

fn is_container(known: &ObjectTypeInfo) -> bool {
    known.container || known.name.is_folder()
}

impl<'a> Catalog<'a> {
    pub(crate) async fn read(api: &Api, mapping: &'a Mapping) -> Result<Self, Error> {
        let page: Permissions = api.get("/permissions", &[("limit", "1".to_owned())]).await?;
        let catalog = Self {
            mapping: Cow::Borrowed(mapping),
            permissions: api.all("/permissions", &[], ROWS_MAX).await?,
            types: page.object_types,
            roles: api.all("/roles", &[], ROWS_MAX).await?,
        };
        catalog.check_mapping().map_err(|cause| Error::Failed(format!("`{}`: {cause}", mapping.file)))?;
        Ok(catalog)
    }

    /// Returns the catalog in which each right has its documented meaning.
    pub(crate) fn with_default_mapping(&self) -> Self {
        Self { mapping: Cow::Owned(self.mapping.only_default()), ..self.clone() }
    }

    pub(crate) fn roles(&self) -> &[Role] {
        &self.roles
    }

    /// Refuses what stands for nothing in the user's mapping: a slip there would weaken a deny without a sign.
    fn check_mapping(&self) -> Result<(), String> {
        for (name, items) in self.mapping.own_items() {
            let types: Vec<_> =
                self.types.iter().filter(|known| name == ANY_TYPE || known.name.as_str() == name).collect();
            if types.is_empty() {
                return Err(format!("the catalog has no object type `{name}`"));
            }
            for item in items {
                let mut meaning = Meaning::default();
                self.add_item(&mut meaning, item, &types, Effect::Deny)?;
                if meaning.keys.is_empty() {
                    return Err(format!("`{item}` stands for no permission on the type `{name}`"));
                }
            }
        }
        Ok(())
    }

    /// Whether objects of a type hold other objects.
    pub(crate) fn is_container_type(&self, name: &str) -> bool {
        self.types(true).any(|known| known.name.as_str() == name)
    }

    /// Returns the container types with `folder`, or all other types.
    pub(crate) fn types(&self, containers: bool) -> impl Iterator<Item = &ObjectTypeInfo> {
        self.types.iter().filter(move |known| is_container(known) == containers)
    }

    fn reached_types(&self, usage: Usage<'_>) -> Vec<&ObjectTypeInfo> {
        if !self.is_container_type(usage.object_type.as_str()) {
            return self.types(false).filter(|known| known.name == *usage.object_type).collect();
        }
        let is_reached = |known: &&ObjectTypeInfo| {
            (known.name == *usage.object_type && usage.reach.reaches(0, true))
                || usage.reach.reaches(1, is_container(known))
        };
        self.types.iter().filter(is_reached).collect()
    }

    /// Returns the permissions that mean something on at least one of the types.
    pub(crate) fn applying_to<'s>(
        &'s self,
        types: &'s [&ObjectTypeInfo],
    ) -> impl Iterator<Item = &'s Permission> {
        let is_wanted = |name: &ObjectType| {
            name.as_str() == ANY_TYPE
                || types.iter().any(|known| known.name == *name || (known.container && name.is_folder()))
        };
        self.permissions
            .iter()
            .filter(move |known| !types.is_empty() && known.object_types.iter().any(is_wanted))
    }

    fn role_gives(&self, slug: &str, key: &PermissionKey) -> bool {
        let role = self.roles.iter().find(|role| role.slug == slug);
        role.is_some_and(|role| role.permissions.iter().any(|pattern| pattern.matches(key)))
    }

    pub(crate) fn content_gives(&self, content: &Content, key: &PermissionKey) -> bool {
        match content {
            Content::Role(slug) => self.role_gives(slug, key),
            Content::Keys(keys) => keys.contains(key),
        }
    }

    /// Adds a role, a key, a pattern, `$read` or `$manage`. A deny takes no role, so it gets the role's keys.
    fn add_item(
        &self,
        to: &mut Meaning,
        item: &str,
        types: &[&ObjectTypeInfo],
        effect: Effect,
    ) -> Result<(), String> {
        let role = item.strip_prefix("role:");
        if let Some(slug) = role {
            if !self.roles.iter().any(|role| role.slug == slug) {
                return Err(format!("there is no role `{slug}`"));
            }
            if effect == Effect::Allow {
                to.roles.insert(slug.to_owned());
                return Ok(());
            }
        }
        let is_meant = |key: &PermissionKey| match (role, item) {
            (Some(slug), _) => self.role_gives(slug, key),
            (None, "$read") => types.iter().any(|known| known.read == *key),
            (None, "$manage") => types.iter().any(|known| known.manage == *key),
            (None, pattern) => matches(pattern, key),
        };
        let usable = self.applying_to(types).filter(|known| effect == Effect::Deny || !known.deprecated);
        to.keys.extend(usable.map(|known| &known.key).filter(|key| is_meant(key)).cloned());
        Ok(())
    }

    /// Returns what rights stand for, or the cause why one of them can't be used.
    pub(crate) fn meaning(&self, rights: &[Right], usage: Usage<'_>) -> Result<Meaning, String> {
        let types = self.reached_types(usage);
        let mut meaning = Meaning::default();
        for right in rights {
            let mut own = Meaning::default();
            match right {
                Right::Mask(_) => {
                    return Err(format!("`{right}` is an access mask, which only Windows targets take"));
                }
                Right::Key(key) if !key.contains('*') => own.keys = self.literal(key, usage.object_type)?,
                Right::Key(_) | Right::Role(_) => {
                    self.add_item(&mut own, &right.to_string(), &types, usage.effect)?;
                    if own == Meaning::default() {
                        return Err(format!("`{right}` stands for no permission here"));
                    }
                }
                named => {
                    own = self.meaning(included_in(named, usage.dialect), usage)?;
                    for known in &types {
                        for item in self.mapping.items(known, named) {
                            self.add_item(&mut own, item, &[known], usage.effect)?;
                        }
                    }
                }
            }
            meaning.keys.extend(own.keys);
            meaning.roles.extend(own.roles);
        }
        Ok(meaning)
    }

    fn literal(&self, key: &str, object_type: &ObjectType) -> Result<Keys, String> {
        let known = self.permissions.iter().find(|known| known.key.as_str() == key);
        let known = known.ok_or_else(|| format!("the catalog has no permission `{key}`"))?;
        // A container takes the keys of everything that it can hold.
        let fits = |name: &ObjectType| {
            name == object_type || name.as_str() == ANY_TYPE || self.is_container_type(object_type.as_str())
        };
        if !known.object_types.iter().any(fits) {
            return Err(format!("`{key}` does not apply to the type `{object_type}`"));
        }
        Ok(Keys::from([known.key.clone()]))
    }

    /// Returns rights that stand for exactly these keys: named ones as far as they fit, and the other keys.
    pub(crate) fn rights_for(&self, keys: &Keys, usage: Usage<'_>) -> Vec<Right> {
        let mut rights = Vec::new();
        let mut left = keys.clone();
        for right in Right::NAMED {
            let Ok(meaning) = self.meaning(std::slice::from_ref(&right), usage) else { continue };
            // `write` that is only reading on this type must not be the name for reading.
            let adds =
                self.meaning(included_in(&right, usage.dialect), usage).is_ok_and(|lower| lower != meaning);
            if adds
                && meaning.roles.is_empty()
                && meaning.keys.is_subset(keys)
                && !meaning.keys.is_disjoint(&left)
            {
                left.retain(|key| !meaning.keys.contains(key));
                rights.push(right);
            }
        }
        rights.extend(left.iter().map(|key| Right::Key(key.to_string())));
        rights
    }
}

const fn included_in(right: &Right, dialect: Dialect) -> &'static [Right] {
    match (right, dialect) {
        (Right::Full, _) => &[Right::Modify],
        (Right::Modify, _) => &[Right::Write, Right::Read, Right::Execute, Right::List],
        (Right::Write, Dialect::Arm16) => &[Right::Read, Right::Execute],
        _ => &[],
    }
}

/// Whether a pattern stands for a key. `*` is any one segment, and at the end also the following ones.
///
/// `*.*.configure` is about modules. In `core` the same actions are about access itself, so those keys must be named.
fn matches(pattern: &str, key: &PermissionKey) -> bool {
    if pattern.starts_with("*.") && key.namespace() == "core" {
        return false;
    }
    let mut segments = key.as_str().split('.');
    let fits =
        pattern.split('.').all(|part| segments.next().is_some_and(|segment| part == "*" || part == segment));
    fits && (pattern.ends_with('*') || segments.next().is_none())
}
