//! Tells the repairs that may give access from those that can only take access away.
//!
//! An application may tell Charter of a revocation before its transaction commits. A comparison that reads the database
//! in between would undo the revocation. So a repair that may give access can be made to wait, and no other repair
//! ever waits.

use super::{Comparison, Finding, Thing};
use crate::goals::{Goal, GrantGoal, ItemOutcome, ObjectGoal, RoleGoal, RoleName, absence::ABSENT};
use charter_events::{Content, Effect, GroupId, ObjectId, Pattern, Scope, Subject};
use charter_policy::GrantView;

impl Comparison<'_> {
    /// Whether the repair of a difference may give any user more access.
    pub fn may_give_access(&self, goal: &Goal, finding: &Finding) -> bool {
        let is_new = finding.outcome == ItemOutcome::Created;
        let changes = |member: &str| finding.changed.contains(&member);
        match goal {
            Goal::Object(object) => self.object_gives_access(object, finding),
            Goal::Customer(_) => is_new || changes("parent") || changes(ABSENT),
            Goal::Grant(grant) if grant.effect == Effect::Deny => !is_new,
            Goal::Grant(grant) => !self.is_already_allowed(grant),
            Goal::Access(access) => access.role.is_some() && !self.is_already_allowed(&access.to_grant()),
            Goal::Ceiling(_) => !is_new,
            Goal::Group { members, .. } => changes("members") || (is_new && members.is_some()),
            Goal::Member(_) | Goal::CustomerMember(_) => true,
            Goal::Role(role) => !is_new && !self.only_narrows(role),
            Goal::User { active, .. } => *active != Some(false) && (is_new || changes("active")),
            Goal::NoObject(_)
            | Goal::NoCustomer(_)
            | Goal::NoGrant(_)
            | Goal::NoCeiling(_)
            | Goal::NoGroup(_)
            | Goal::NoMember(_)
            | Goal::NoCustomerMember { .. }
            | Goal::NoRole(_)
            | Goal::NoUser(_) => finding.things.iter().any(|thing| self.restricts_access(*thing)),
            Goal::Absent { .. } => false,
            Goal::Leaver(_) | Goal::UnownedObject { .. } => true,
        }
    }

    /// Whether a thing keeps a user from access, so that its removal may give access.
    pub fn restricts_access(&self, thing: Thing) -> bool {
        let policy = self.names.policy;
        match thing {
            Thing::Grant(id) => has_deny(policy.grant(id).into_iter()),
            Thing::Membership { .. } if thing.customer_of_member(policy).is_some() => false,
            Thing::Membership { group, .. } | Thing::Group(group) => self.limits_its_members(group),
            Thing::Ceiling(_) => true,
            Thing::Role(id) => has_deny(policy.grants_of_role(id)),
            Thing::Object(id) => policy.members_of_customer(id).is_none() && self.hides_its_row(id),
            Thing::User(_) => false,
        }
    }

    fn object_gives_access(&self, goal: &ObjectGoal, finding: &Finding) -> bool {
        let is_private = goal.inherits == Some(false);
        let has_owner = goal.owner.is_some_and(|owner| owner != self.application.service);
        if finding.outcome == ItemOutcome::Created {
            return !is_private || has_owner;
        }
        let changes = |member: &str| finding.changed.contains(&member);
        changes("parent") || (changes("owner") && has_owner) || (changes("inherits") && !is_private)
    }

    fn limits_its_members(&self, group: GroupId) -> bool {
        let policy = self.names.policy;
        policy.is_bound_by_ceiling(group) || has_deny(policy.grants_of(Subject::Group(group)))
    }

    /// Whether a row would get more from its parent if Charter did not know its object.
    fn hides_its_row(&self, object: ObjectId) -> bool {
        let policy = self.names.policy;
        let scope = Scope::Object(object);
        policy.object(object).is_some_and(|it| !it.inherits)
            || has_deny(policy.grants_at(scope))
            || policy.ceilings_at(scope).next().is_some()
    }

    /// Whether the subject has all that a grant would allow, for at least as long, from one grant on the same scope.
    fn is_already_allowed(&self, goal: &GrantGoal) -> bool {
        let policy = self.names.policy;
        if goal.expires_at.is_some_and(|end| end <= self.names.now) {
            return true;
        }
        let issue = self.names.issue_of(goal);
        let wanted: Vec<Pattern> = match &issue.content {
            Content::Role(id) => match policy.role(*id) {
                Some(role) => role.permissions.to_vec(),
                None => return false,
            },
            Content::Keys(keys) => keys.iter().cloned().map(Pattern::from).collect(),
        };
        let covers = |present: GrantView<'_>| {
            let begins_in_time = present.not_before <= goal.not_before.max(Some(self.names.now));
            let lasts = present.expires_at.is_none_or(|end| goal.expires_at.is_some_and(|it| it <= end));
            let content = policy.grant_content(present.id);
            present.effect == Effect::Allow
                && present.reach == goal.reach
                && begins_in_time
                && lasts
                && wanted.iter().all(|pattern| content.contains(pattern))
        };
        policy.grants_at_for(issue.scope, issue.subject).any(covers)
    }

    fn only_narrows(&self, goal: &RoleGoal) -> bool {
        let policy = self.names.policy;
        let stored = self.names.stored_slug(&goal.slug).unwrap_or_default();
        policy.role(self.names.role_id(&RoleName::Slug(stored))).is_some_and(|present| {
            goal.permissions.iter().all(|pattern| present.permissions.contains(pattern))
                && !has_deny(policy.grants_of_role(present.id))
        })
    }
}

fn has_deny<'g>(mut grants: impl Iterator<Item = GrantView<'g>>) -> bool {
    grants.any(|grant| grant.effect == Effect::Deny)
}
