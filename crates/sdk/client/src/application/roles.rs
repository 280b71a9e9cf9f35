//! The roles that an application states in its code.

use super::{
    arguments::{all_parsed, optional, path},
    charter::Charter,
    error::Error,
};
use charter_api_types::RoleItem;

/// What [`Charter::put_role`] may also be told.
#[derive(Debug, Clone, Copy, Default)]
#[must_use]
pub struct RoleOptions<'a> {
    name: Option<&'a str>,
    revision: Option<u32>,
}

impl<'a> RoleOptions<'a> {
    /// States the role's display name.
    pub const fn name(self, name: &'a str) -> Self {
        Self { name: Some(name), ..self }
    }

    /// Lets the call do nothing once the application has stated a higher revision. So a process of an earlier revision
    /// that starts late takes no permission away.
    pub const fn revision(self, revision: u32) -> Self {
        Self { revision: Some(revision), ..self }
    }
}

impl Charter {
    /// Makes a role for objects have these permissions, whether or not it exists.
    pub async fn put_role(
        &self,
        slug: &str,
        permissions: &[impl AsRef<str>],
        options: RoleOptions<'_>,
    ) -> Result<(), Error> {
        path(&[slug])?;
        let mut role = RoleItem::new(slug);
        role.permissions = Some(all_parsed("permissions", permissions)?);
        role.name = optional("name", options.name)?;
        role.revision = options.revision;
        self.apply_one(role.into()).await
    }
}
