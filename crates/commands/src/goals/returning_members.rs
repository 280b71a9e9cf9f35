//! Takes from a user who joins a customer what they had there before the request.
//!
//! A user can leave a customer's members in many ways, and only one of them cleans up. Their objects also wait for an
//! heir. So the admission clears what is left, or a removed administrator would return as an administrator.
//! Eligibilities stay, because an application can't withdraw what an administrator has given its support staff.
//!
//! Refusals: `limit_exceeded` if one request can't clear it all; `owns_objects` outside applications, where an object
//! can only pass to another user.

use super::{FOLLOWING_CHANGES_MAX, leavers::Remnant, staged::StagedChanges};
use crate::{
    Code, Command, Context, Guard, Refusal, batch::StagedPolicy, homes::management::makes_customer,
    staging::policy_after,
};
use charter_events::{CeilingSet, Event, ObjectId, Scope, Subject, UserId};
use charter_policy::{Caller, Policy};
use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Admission {
    user: UserId,
    home: ObjectId,
}

impl Command {
    /// Returns the clean-up for the users whom this command's events admit; `None` if they have nothing left from
    /// before. What the events take away themselves is not cleared, so a request can still name an heir.
    pub(crate) fn clear_before_admissions(
        &self,
        before: &Policy,
        events: &[Event],
        ctx: &mut Context<'_>,
    ) -> Result<Option<StagedPolicy>, Refusal> {
        if !before.has_ceilings() || !clears_access(before, self, ctx) {
            return Ok(None);
        }
        let admissions = admissions_with_past(before, events, ctx);
        if admissions.is_empty() {
            return Ok(None);
        }
        let after = policy_after(before, events, ctx)?;
        let mut as_system = ctx.for_next_command();
        as_system.caller = &Caller::System;
        let mut clean_up = StagedChanges::new(before, &mut as_system);
        for admission in admissions {
            clean_up.clear_past(admission, &after)?;
        }
        Ok(Some(clean_up.staged).filter(|staged| !staged.events.is_empty()))
    }
}

/// A repair decides each difference as a request of its own. An administrator's undo of a removal restores the member
/// as they were, which is the purpose of an undo, and so does the confirmation of a returned row.
fn clears_access(policy: &Policy, command: &Command, ctx: &Context<'_>) -> bool {
    let is_exempt = match command {
        Command::RepairDifferences(_) | Command::ConfirmRows(_) => true,
        Command::Undo(_) => policy.holds_any_content(ctx.caller, ctx.now),
        _ => ctx.is_subcommand,
    };
    !is_exempt && ctx.is_guard_enabled(Guard::NoAccessFromBefore)
}

/// Returns the admissions of users who have a grant or a group in the customer.
fn admissions_with_past(policy: &Policy, events: &[Event], ctx: &Context<'_>) -> BTreeSet<Admission> {
    let mut admissions = BTreeSet::new();
    for event in events {
        let Event::GroupMemberAdded(added) = event else { continue };
        let user = added.user;
        // No ceiling shuts out an administrator, except while an application acts for them.
        let was_shut_out = |home: &ObjectId| {
            policy.integration_of_object(*home).is_some() || !policy.is_administrator(user, ctx.now)
        };
        let customers =
            policy.ceilings_excepting(added.group).filter_map(|it| closed_customer(policy, &it, user));
        let customers: BTreeSet<ObjectId> = customers.filter(was_shut_out).collect();
        if !customers.is_empty() {
            let homes = homes_with_past(policy, user).filter(|home| customers.contains(home));
            admissions.extend(homes.map(|home| Admission { user, home }));
        }
    }
    admissions
}

/// Returns the customer that a ceiling closes to a user.
fn closed_customer(policy: &Policy, ceiling: &CeilingSet, user: UserId) -> Option<ObjectId> {
    let is_excepted = ceiling.excepts.iter().any(|group| policy.is_member(*group, user));
    ceiling.scope.object().filter(|_| !is_excepted && makes_customer(policy, ceiling))
}

fn homes_with_past(policy: &Policy, user: UserId) -> impl Iterator<Item = ObjectId> {
    let of_grants = policy.grants_of(Subject::User(user)).map(|grant| grant.scope);
    let of_groups = policy.joined_groups_of(user).map(|group| policy.scope_of_group(group));
    of_grants.chain(of_groups).filter_map(Scope::object).flat_map(|object| policy.homes_around(object))
}

impl StagedChanges<'_, '_> {
    fn clear_past(&mut self, admission: Admission, after: &Policy) -> Result<(), Refusal> {
        let Admission { user, home } = admission;
        let policy = self.policy();
        let mut remnants = Remnant::all_of(policy, user, home);
        remnants.retain(|remnant| remnant.belongs_to(after, user));
        let owns_objects = remnants.iter().any(|remnant| matches!(remnant, Remnant::Object(_)));
        if owns_objects && policy.integration_of_object(home).is_none() {
            let detail = "this user still owns objects here from before, and would get them back: first remove the \
                          user from the home with an heir";
            return Err(Refusal::for_field(Code::OwnsObjects, "user", detail));
        }
        self.count_following_changes("user", remnants.len()).map_err(|_| too_much_left())?;
        remnants.into_iter().try_for_each(|remnant| self.clear(remnant, user, None))
    }
}

fn too_much_left() -> Refusal {
    let detail = format!(
        "this request admits users who have more than {FOLLOWING_CHANGES_MAX} objects, grants and groups in the \
         customer from before: the application first has to send their removal until it is no longer `unfinished`"
    );
    Refusal::for_field(Code::LimitExceeded, "user", detail)
}
