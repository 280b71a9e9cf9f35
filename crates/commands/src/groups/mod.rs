//! Groups and their members. Each command has its own file.

mod add_member;
mod addition_guard;
pub(crate) mod built_in;
mod change_slug;
mod create;
mod delete;
pub(crate) mod removal_guard;
mod remove_member;
mod rename;
mod set_external_id;

pub use add_member::AddMember;
pub use change_slug::ChangeGroupSlug;
pub use create::CreateGroup;
pub use delete::DeleteGroup;
pub use remove_member::RemoveMember;
pub use rename::RenameGroup;
pub use set_external_id::SetGroupExternalId;

use crate::{
    Context, Guard,
    refusal::{Code, Refusal},
    reserved::require_not_an_id,
};
use charter_events::{GroupId, Slug};
use charter_policy::{GroupView, Policy};

/// Returns a group that is to be changed.
fn find_group(policy: &Policy, group: GroupId) -> Result<GroupView<'_>, Refusal> {
    built_in::require_not_built_in(
        policy,
        group,
        "group",
        "can't be changed, and no user joins or leaves it",
    )?;
    policy.group(group).ok_or_else(|| Refusal::not_found("group"))
}

fn require_free_slug(policy: &Policy, ctx: &Context<'_>, slug: &Slug) -> Result<(), Refusal> {
    require_not_an_id(ctx, "slug", slug.as_str())?;
    ctx.guard(Guard::NamesUnique, || match policy.group_by_slug(slug.as_str()) {
        Some(_) => {
            let slug = policy.slug_for(ctx.caller, slug.as_str());
            Err(Refusal::for_field(Code::NameTaken, "slug", format!("there is already a group `{slug}`")))
        }
        None => Ok(()),
    })
}
