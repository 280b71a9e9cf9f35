//! Changes the slug of a group. Scripts and files grant access by slug, so a user who could swap two slugs could direct
//! those grants to their own group. Therefore only administrators may.
//!
//! Refusals: those of renaming; `not_held` unless the caller is a permanent administrator; `reserved_name`;
//! `name_taken`; `outside_home`.

use super::{RenameGroup, find_group, require_free_slug};
use crate::{
    Code, CommandEvents, Context, command::Decide, delegation::require_administrator,
    homes::management::require_for_group, refusal::Refusal,
};
use charter_events::{CorePermission, DisplayName, GroupId, GroupSlugChanged, Slug, SlugInHome};
use charter_policy::{Policy, RequiredDuration};

/// Changes the slug of a group, and perhaps its display name with it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeGroupSlug {
    /// The group to change.
    pub group: GroupId,
    /// The new slug.
    pub slug: Slug,
    /// The new display name, if it changes too.
    pub name: Option<DisplayName>,
}

impl Decide for ChangeGroupSlug {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_for_group(policy, ctx, self.group, CorePermission::GroupEdit)?;
        let group = find_group(policy, self.group)?;
        let name = self.name.as_ref().unwrap_or(group.name).clone();
        let mut decided = RenameGroup { group: group.id, name }.decide(policy, ctx)?;
        if *group.slug != self.slug {
            require_administrator(policy, ctx, RequiredDuration::Until(None)).map_err(|refusal| {
                refusal.advise_not_held("only an administrator can change the slug of a group")
            })?;
            if SlugInHome::parse(self.slug.as_str()).map(|slug| slug.home) != policy.home_of_group(group.id) {
                let detail = "a group can't enter or leave a home";
                return Err(Refusal::for_field(Code::OutsideHome, "slug", detail));
            }
            require_free_slug(policy, ctx, &self.slug)?;
            decided.events.push(GroupSlugChanged { group: group.id, slug: self.slug.clone() }.into());
        }
        Ok(decided)
    }
}
