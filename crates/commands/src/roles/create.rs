//! Creates a role.
//!
//! Refusals: `forbidden` without `core.role.create`; `not_held` or `outlives_holder` for content that the caller does
//! not permanently hold globally; `unknown_permission`; `deprecated_permission`; `limit_exceeded`; `name_taken`;
//! `reserved_name`. For a role of a home, the home takes the place of the platform.

use super::content::{ADDED_NOT_HELD, valid_items};
use crate::{
    CommandEvents, Context, Guard,
    command::Decide,
    delegation::require_content_held,
    homes::management::{ROLES_PER_HOME_MAX, require_may_create},
    refusal::{Code, Refusal},
    reserved::require_not_an_id,
};
use charter_events::{
    CorePermission, DisplayName, ObjectId, Pattern, Reach, RoleCreated, RoleId, RoleScope, Scope, Slug,
};
use charter_policy::{Policy, RequiredDuration};

/// Creates a role.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateRole {
    /// The unique slug of the role.
    pub slug: Slug,
    /// The display name of the role.
    pub name: DisplayName,
    /// The scopes on which the role can be assigned. It never changes.
    pub scope: RoleScope,
    /// The permissions of the role, in any order.
    pub permissions: Vec<Pattern>,
}

impl Decide for CreateRole {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let home = require_may_create(
            policy,
            ctx,
            &self.slug,
            CorePermission::RoleCreate,
            CorePermission::RoleRead,
        )?;
        require_not_an_id(ctx, "slug", self.slug.as_str())?;
        // Check the name before the permissions. A program that declares its roles at each start needs `NameTaken` to
        // go on and edit the existing role, even if one of the role's permissions has since been deprecated.
        ctx.guard(Guard::NamesUnique, || match policy.role_by_slug(self.slug.as_str()) {
            Some(_) => Err(Refusal::for_field(
                Code::NameTaken,
                "slug",
                format!("there is already a role `{}`", policy.slug_for(ctx.caller, self.slug.as_str())),
            )),
            None => Ok(()),
        })?;
        if let Some(home) = home {
            self.require_fits(policy, home)?;
        }
        let scope = home.map_or(Scope::Global, Scope::Object);
        let permissions = valid_items(policy, ctx, "permissions", &self.permissions)?;
        // The caller must hold the permissions permanently, because a role's permissions never expire.
        ctx.guard(Guard::HoldRoleGlobally, || {
            require_content_held(policy, ctx, &permissions, scope, Reach::ALL, RequiredDuration::Until(None))
                .map_err(|refusal| refusal.describe_not_held(ADDED_NOT_HELD))
        })?;
        let role = RoleId::new(ctx.ids.next());
        let created = RoleCreated {
            role,
            slug: self.slug.clone(),
            name: self.name.clone(),
            scope: self.scope,
            permissions,
            seeded: None,
        };
        Ok(CommandEvents::created(role.as_uuid(), vec![created.into()]))
    }
}

impl CreateRole {
    fn require_fits(&self, policy: &Policy, home: ObjectId) -> Result<(), Refusal> {
        if self.scope != RoleScope::Object {
            let detail = "a role that belongs to a folder is granted on objects: its scope must be `object`";
            return Err(Refusal::for_field(Code::OutsideHome, "scope", detail));
        }
        if policy.roles_of_home(home).count() >= ROLES_PER_HOME_MAX {
            return Err(Refusal::limit("slug", "roles in one home", ROLES_PER_HOME_MAX));
        }
        Ok(())
    }
}
