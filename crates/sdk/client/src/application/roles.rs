//! The roles that an application states in its code.

use super::{arguments::path, charter::Charter, error::Error};
use serde::Serialize;
use serde_json::json;

#[derive(Serialize)]
struct RoleItem<'a> {
    slug: &'a str,
    permissions: Vec<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<u32>,
}

impl<'a> RoleItem<'a> {
    fn new(slug: &'a str, permissions: &'a [impl AsRef<str>]) -> Self {
        Self {
            slug,
            permissions: permissions.iter().map(AsRef::as_ref).collect(),
            name: None,
            revision: None,
        }
    }
}

impl Charter {
    /// Makes a role for objects have these permissions, whether or not it exists.
    pub async fn put_role(&self, slug: &str, permissions: &[impl AsRef<str>]) -> Result<(), Error> {
        self.state_role(RoleItem::new(slug, permissions)).await
    }

    /// Like [`Self::put_role`], but does nothing once the application has stated a higher revision. So a process of an
    /// earlier revision that starts late takes no permission away.
    pub async fn put_role_at(
        &self,
        revision: u32,
        slug: &str,
        permissions: &[impl AsRef<str>],
    ) -> Result<(), Error> {
        self.state_role(RoleItem { revision: Some(revision), ..RoleItem::new(slug, permissions) }).await
    }

    /// Like [`Self::put_role`] or, with a revision, [`Self::put_role_at`]. It also states the role's display name.
    pub async fn put_named_role(
        &self,
        slug: &str,
        name: &str,
        permissions: &[impl AsRef<str>],
        revision: Option<u32>,
    ) -> Result<(), Error> {
        self.state_role(RoleItem { name: Some(name), revision, ..RoleItem::new(slug, permissions) }).await
    }

    async fn state_role(&self, role: RoleItem<'_>) -> Result<(), Error> {
        path(&[role.slug])?;
        self.apply_one(json!({"role": role})).await
    }
}
