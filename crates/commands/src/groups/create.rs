//! Creates a group.
//!
//! Refusals: `forbidden` without `core.group.create`; `name_taken`; `reserved_name`.

use crate::{CommandEvents, Context, authorize::require_global, command::Decide, refusal::Refusal};
use charter_events::{DisplayName, GroupCreated, GroupId, Slug};
use charter_policy::Policy;

/// Creates a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateGroup {
    /// The unique slug of the group.
    pub slug: Slug,
    /// The display name of the group.
    pub name: DisplayName,
}

impl Decide for CreateGroup {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, "core.group.create")?;
        super::require_free_slug(policy, ctx, &self.slug)?;
        let group = GroupId::new(ctx.ids.next());
        let created = GroupCreated { group, slug: self.slug.clone(), name: self.name.clone() };
        Ok(CommandEvents::created(group.as_uuid(), vec![created.into()]))
    }
}
