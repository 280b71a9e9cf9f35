//! Lists the access of a user or customer that the application's tables don't state. A reused id must not inherit it.

use super::Withholding;
use charter_events::{
    Content, Effect, GrantId, Grantee, GroupId, IntegrationRow, ObjectId, Scope, Subject, Timestamp, UserId,
    WithheldAccess,
};
use charter_policy::{ContentView, GrantView, Policy};

/// Access that is still in effect.
pub(super) struct RemainingAccess {
    pub(super) access: WithheldAccess,
    /// The grant, if the access is a grant.
    pub(super) grant: Option<GrantId>,
    /// Whether the tables give the access back by themselves, so that it only has to end.
    pub(super) is_stated: bool,
}

impl Withholding {
    /// Returns what still has to end, in the order in which a confirmation can give it back.
    pub(super) fn remaining(
        &self,
        policy: &Policy,
        row: IntegrationRow,
        now: Timestamp,
    ) -> Vec<RemainingAccess> {
        let memberships = if self.members { memberships(policy, row) } else { Vec::new() };
        let grants: Vec<GrantView<'_>> = match row {
            _ if !self.grants => Vec::new(),
            IntegrationRow::User(user) => policy.grants_of(Subject::User(user)).collect(),
            IntegrationRow::Customer(home) => {
                objects_of(policy, home).flat_map(|object| policy.grants_at(Scope::Object(object))).collect()
            }
        };
        let is_lasting_allow = |grant: &&GrantView<'_>| {
            grant.effect == Effect::Allow
                && !grant.is_owner_grant
                && !grant.has_ended(now)
                && !policy.is_escalation_grant(grant.id)
        };
        let without_grant = |access| RemainingAccess { access, grant: None, is_stated: false };
        (self.stated_members(policy, row))
            .chain(memberships.into_iter().map(without_grant))
            .chain(grants.iter().filter(is_lasting_allow).filter_map(of_grant))
            .chain(self.ownerships(policy, row).into_iter().map(without_grant))
            .collect()
    }

    /// An absent customer loses all its members, also those that the tables still state.
    fn stated_members(&self, policy: &Policy, row: IntegrationRow) -> impl Iterator<Item = RemainingAccess> {
        let group = match row {
            IntegrationRow::Customer(home) if !self.members => policy.members_of_customer(home),
            _ => None,
        };
        let members =
            group.into_iter().flat_map(|group| policy.members(group).map(move |user| (group, user)));
        members.map(|(group, user)| RemainingAccess {
            access: WithheldAccess::Membership { group, user },
            grant: None,
            is_stated: true,
        })
    }

    fn ownerships(&self, policy: &Policy, row: IntegrationRow) -> Vec<WithheldAccess> {
        let ownership = |id: ObjectId| {
            let object = policy.object(id).filter(|it| !self.stated_owners.contains(it.object_type))?;
            let user = object.owner.filter(|owner| policy.integration_of_service(*owner).is_none())?;
            Some(WithheldAccess::Ownership { object: id, user })
        };
        match row {
            IntegrationRow::User(user) => policy.owned_objects(user).filter_map(ownership).collect(),
            IntegrationRow::Customer(home) => objects_of(policy, home).filter_map(ownership).collect(),
        }
    }
}

fn objects_of(policy: &Policy, home: ObjectId) -> impl Iterator<Item = ObjectId> {
    std::iter::once(home).chain(policy.subtree(home))
}

fn of_grant(grant: &GrantView<'_>) -> Option<RemainingAccess> {
    let access = WithheldAccess::Grant {
        grantee: match grant.subject {
            Subject::User(user) => Grantee::User(user),
            Subject::Group(group) => Grantee::Group(group),
        },
        content: match &grant.content {
            ContentView::Role(role) => Content::Role(*role),
            ContentView::Keys(keys) => Content::Keys(keys.iter().copied().cloned().collect()),
        },
        object: grant.scope.object()?,
        not_before: grant.not_before,
        expires_at: grant.expires_at,
        affects: grant.reach.affects,
        child_types: grant.reach.child_types,
    };
    Some(RemainingAccess { access, grant: Some(grant.id), is_stated: false })
}

/// The members of customers come first, because a user who is no member can't be given anything there.
fn memberships(policy: &Policy, row: IntegrationRow) -> Vec<WithheldAccess> {
    let mut pairs: Vec<(GroupId, UserId)> = match row {
        IntegrationRow::User(user) => policy.joined_groups_of(user).map(|group| (group, user)).collect(),
        IntegrationRow::Customer(home) => {
            let of_group = |group| policy.members(group).map(move |user| (group, user));
            policy.groups_of_home(home).flat_map(of_group).collect()
        }
    };
    let kept: Vec<_> = pairs.extract_if(.., |(group, _)| must_keep_members(policy, *group)).collect();
    pairs.sort_by_cached_key(|(group, _)| policy.customer_with_members(*group).is_none());
    let mut all: Vec<_> =
        pairs.into_iter().map(|(group, user)| WithheldAccess::Membership { group, user }).collect();
    // A kept group in a customer gives nothing, because the membership of the customer is withheld.
    let gives_access = |(group, _): &(GroupId, UserId)| {
        let is_in_customer =
            policy.home_of_group(*group).and_then(|it| policy.members_of_customer(it)).is_some();
        !is_in_customer && policy.grants_of(Subject::Group(*group)).any(|it| it.effect == Effect::Allow)
    };
    if kept.iter().any(gives_access) && !is_account_withheld(policy, row) {
        all.push(WithheldAccess::Account);
    }
    all
}

/// A returning user keeps their denies, so they stay in a group that restricts them.
fn must_keep_members(policy: &Policy, group: GroupId) -> bool {
    policy.customer_with_members(group).is_none()
        && (policy.is_bound_by_ceiling(group)
            || policy.grants_of(Subject::Group(group)).any(|grant| grant.effect == Effect::Deny))
}

/// Whether a user stays suspended until an operator confirms their return.
pub(super) fn is_account_withheld(policy: &Policy, row: IntegrationRow) -> bool {
    policy.absence(row).is_some_and(|absence| absence.withheld().contains(&WithheldAccess::Account))
}
