//! Creates a group.
//!
//! Refusals: `forbidden` without `core.group.create`; `name_taken`; `reserved_name`. In a home: `not_found`;
//! `invalid_state` if the folder is no home; `limit_exceeded`.

use crate::{
    CommandEvents, Context,
    command::Decide,
    homes::management::{GROUPS_PER_HOME_MAX, require_may_create},
    refusal::Refusal,
};
use charter_events::{CorePermission, DisplayName, GroupCreated, GroupId, Slug};
use charter_policy::Policy;

/// Creates a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateGroup {
    /// The unique slug of the group. A [`SlugInHome`](charter_events::SlugInHome) makes it belong to that home.
    pub slug: Slug,
    /// The display name of the group.
    pub name: DisplayName,
}

impl Decide for CreateGroup {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let home = require_may_create(
            policy,
            ctx,
            &self.slug,
            CorePermission::GroupCreate,
            CorePermission::GroupRead,
        )?;
        super::require_free_slug(policy, ctx, &self.slug)?;
        if home.is_some_and(|home| policy.groups_of_home(home).count() >= GROUPS_PER_HOME_MAX) {
            return Err(Refusal::limit("slug", "groups in one home", GROUPS_PER_HOME_MAX));
        }
        let group = GroupId::new(ctx.ids.next());
        let owner = match home {
            Some(home) => policy.integration_of_object(home),
            None => policy.integration_of_caller(ctx.caller),
        };
        let integration = owner.map(|it| it.service);
        let created =
            GroupCreated { group, slug: self.slug.clone(), name: self.name.clone(), home, integration };
        Ok(CommandEvents::created(group.as_uuid(), vec![created.into()]))
    }
}
