//! Repairs the differences of a statement. Each difference is decided like a request of its own, so that a refused
//! difference keeps no other access alive. The result of its item then has the refusal.
//!
//! Refusals: `integration_boundary` unless the caller is an integration that acts as itself; `stale` if the changes
//! since the statement began are no longer known; `empty`; `limit_exceeded`.

use super::{Comparison, changed_meanwhile};
use crate::{
    ApplyChanges, Code, CommandEvents, Context, Refusal,
    allowance::{Allowance, SharedSteps, too_costly},
    batch::StagedPolicy,
    command::Decide,
    goals::{Goal, ItemResult, names::Names, require_item_count, withholding::is_account_withheld},
    users::suspended_by_another,
};
use charter_events::{IntegrationRow, Offset, UserId};
use charter_policy::{Policy, old_logs, work};

/// Makes each goal hold, unless Charter's side of it has changed since a version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RepairDifferences {
    /// The version at which the statement began.
    pub since: Offset,
    /// What should hold afterwards.
    pub items: Vec<Goal>,
}

impl Decide for RepairDifferences {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_item_count(&self.items)?;
        // Compare with the state before the first repair, so that a repair does not count as a later change.
        let comparison = Comparison::new(policy, ctx.caller, self.since, ctx.now)?;
        let mut staged = StagedPolicy::new(policy);
        let mut steps = SharedSteps::quarter_of(Allowance::Large);
        let mut items = Vec::with_capacity(self.items.len());
        for goal in &self.items {
            let is_outdated = comparison.find(goal).is_outdated;
            items.push(if is_outdated {
                ItemResult::refused(changed_meanwhile())
            } else {
                repair(&mut staged, goal, &mut steps, ctx)?
            });
        }
        // Try once more what a ceiling refused, because a later item may have made its user a member. That admission
        // has also ended the memberships that earlier items gave the user in the customer.
        for (goal, result) in self.items.iter().zip(&mut items) {
            let was_capped =
                result.refusal.as_ref().is_some_and(|refusal| refusal.code == Code::AboveCeiling);
            let was_cleared = result.refusal.is_none() && lacks_member(staged.policy(), goal, ctx);
            if was_capped || was_cleared {
                *result = repair(&mut staged, goal, &mut steps, ctx)?;
            }
        }
        Ok(CommandEvents { events: staged.events, items, ..CommandEvents::default() })
    }
}

fn lacks_member(policy: &Policy, goal: &Goal, ctx: &Context<'_>) -> bool {
    let names = Names { policy, caller: ctx.caller, now: ctx.now };
    match goal {
        Goal::Member(membership) => !policy.is_member(names.group_id(&membership.group), membership.user),
        Goal::Group { slug, members: Some(members), .. } => {
            let group = names.group_id(&names.stored_slug(slug).unwrap_or_default());
            members.iter().any(|user| !policy.is_member(group, *user))
        }
        _ => false,
    }
}

fn repair(
    staged: &mut StagedPolicy,
    goal: &Goal,
    steps: &mut SharedSteps,
    ctx: &mut Context<'_>,
) -> Result<ItemResult, Refusal> {
    let mut goal = goal.clone();
    if let Goal::NoGrant(removal) = &mut goal {
        // The statement may have another share with the same permission, on any of its pages.
        removal.spares_other_shares = true;
    }
    let command = ApplyChanges { items: vec![goal] }.into();
    let decide = || {
        let mut whole = ctx.for_next_command();
        whole.is_subcommand = false;
        crate::decide(staged.policy(), &command, &mut whole)
    };
    // Stop a costly difference early, so that it can't make the whole command fail.
    let start = work::steps_taken();
    let decided = work::within(steps.left(), decide).unwrap_or_else(|_| Err(too_costly()));
    steps.spend_since(start);
    match decided {
        // During an upgrade, the writer would refuse the whole command for this difference.
        Ok(decided)
            if old_logs::needs_new_format(staged.policy(), ctx.caller.user(), None, &decided.events) =>
        {
            let detail = "this change has to wait until all servers have been upgraded";
            Ok(ItemResult::refused(Refusal::new(Code::InvalidState, detail)))
        }
        Ok(mut decided) => {
            staged.add(decided.events, ctx)?;
            let mut result = decided.items.pop().unwrap_or(ItemResult::gone(false));
            // The item has succeeded, but the difference remains.
            let awaits_confirmation =
                |id| is_account_withheld(staged.policy(), IntegrationRow::User(UserId::new(id)));
            let is_refused = result.stays_inactive && !result.id.is_some_and(awaits_confirmation);
            result.refusal = is_refused.then(|| Box::new(suspended_by_another("an application")));
            Ok(result)
        }
        Err(refusal) => Ok(ItemResult::refused(refusal)),
    }
}
