//! Brings users, customers, groups, roles, objects and grants to a stated goal: all items or none.
//!
//! Each item is compared with the state that the items before it left. What differs is changed by the ordinary
//! commands, with all their guards, so there is no second set of rules. What is already so writes no event.
//!
//! Refusals: those of the commands, with the place of the item; `empty`; `limit_exceeded` for more than
//! [`CHANGES_MAX`] items, and for items with so many grants to check, members to change or objects to hand over that
//! they would delay other requests.

mod absence;
mod ceilings;
pub mod comparison;
mod confirmation;
mod customer_members;
mod customers;
mod goal;
mod grants;
mod groups;
mod guarded;
mod home_leavers;
mod leavers;
mod names;
mod objects;
mod offboarding;
mod other_times;
mod returning_members;
mod roles;
mod staged;
mod unsharing;
mod users;
mod withholding;

pub use crate::item_result::{ItemOutcome, ItemResult, LeftBehind};
pub use comparison::RepairDifferences;
pub use confirmation::ConfirmRows;
pub use goal::{
    AccessGoal, CeilingGoal, ContentName, CustomerGoal, CustomerMember, FirstAdministrator, Goal, GrantGoal,
    Leaver, Membership, ObjectGoal, ObjectName, OtherTimes, OwnedObjects, RoleGoal, RoleName, SubjectName,
    UserGoal, UserRemoval, Withholding,
};
pub use guarded::ApplyGuardedChanges;
pub use other_times::note_other_times;

use crate::{
    CommandEvents, Context,
    command::Decide,
    refusal::{Code, Refusal},
};
use charter_policy::Policy;
use staged::StagedChanges;

/// The most items of one request.
pub const CHANGES_MAX: usize = 1_000;
/// The most memberships and owned objects that the items of one request change beyond what they name themselves.
pub const FOLLOWING_CHANGES_MAX: usize = 10_000;

/// Makes every goal hold, in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplyChanges {
    /// What should hold afterwards.
    pub items: Vec<Goal>,
}

impl Decide for ApplyChanges {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_item_count(&self.items)?;
        let mut staged = StagedChanges::new(policy, ctx);
        let mut items = Vec::with_capacity(self.items.len());
        for (index, goal) in self.items.iter().enumerate() {
            items.push(reach(&mut staged, goal).map_err(|refusal| refusal.at_item(Some(index)))?);
        }
        staged.take_from_other_shares(&self.items, &mut items)?;
        let created = match items.as_slice() {
            [only] if only.outcome == ItemOutcome::Created => only.id,
            _ => None,
        };
        Ok(CommandEvents { events: staged.into_events(), created, items, ..CommandEvents::default() })
    }
}

fn require_item_count(items: &[Goal]) -> Result<(), Refusal> {
    if items.is_empty() {
        return Err(Refusal::for_field(Code::Empty, "changes", "the request contains no changes"));
    }
    if items.len() > CHANGES_MAX {
        return Err(Refusal::limit("changes", "changes in one request", CHANGES_MAX));
    }
    Ok(())
}

fn reach(staged: &mut StagedChanges<'_, '_>, goal: &Goal) -> Result<ItemResult, Refusal> {
    match goal {
        Goal::Object(goal) => staged.ensure_object(goal),
        Goal::UnownedObject { create, creator_role } => staged.create_without_owner(create, *creator_role),
        Goal::NoObject(name) => staged.remove_object(name),
        Goal::Grant(goal) => staged.ensure_grant(goal),
        Goal::NoGrant(goal) => staged.remove_grant(goal),
        Goal::Access(goal) => staged.ensure_access(goal),
        Goal::Ceiling(goal) => staged.ensure_ceiling(goal),
        Goal::NoCeiling(goal) => staged.remove_ceiling(goal),
        Goal::Group { slug, name, members } => staged.ensure_group(slug, name.as_ref(), members.as_deref()),
        Goal::NoGroup(slug) => staged.remove_group(slug),
        Goal::Member(membership) => staged.ensure_member(membership),
        Goal::NoMember(membership) => staged.remove_member(membership),
        Goal::Leaver(leaver) => staged.ensure_has_left(leaver),
        Goal::Customer(goal) => staged.ensure_customer(goal),
        Goal::NoCustomer(home) => staged.remove_customer(home),
        Goal::CustomerMember(member) => staged.admit_member(member),
        Goal::NoCustomerMember { member, heir } => staged.dismiss_member(member, *heir),
        Goal::Role(goal) => staged.ensure_role(goal),
        Goal::NoRole(role) => staged.remove_role(role),
        Goal::User { names, active } => staged.ensure_user(names, *active),
        Goal::NoUser(removal) => staged.remove_user(removal),
        Goal::Absent { removal, withholding } => match absence::stage_of(staged.names(), removal) {
            absence::Stage::Kept(row) => staged.shut_out(row, withholding),
            absence::Stage::Removal(removal) => reach(staged, &removal),
        },
    }
}
