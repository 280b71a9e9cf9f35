//! Lets a manager of a home remove a user from that home, and give the user's objects to an heir.
//!
//! The guards judge the manager on the home, as they do for a customer, so the manager need not hold the `*` of an
//! owner. Behind an object whose inheritance is off, and under a deny that they can't revoke, the manager takes over
//! only what an ordinary transfer would let them. What stays with the user is counted in the result.
//!
//! Refusals: `not_found`; `forbidden` without `core.group.manage` or `core.object.transfer` on the home; `not_held` or
//! `outlives_holder`; `invalid_state` for the heir; `limit_exceeded`.

use super::{
    CustomerMember, ItemResult, Leaver, LeftBehind,
    leavers::{Remnant, groups_giving_access},
    staged::StagedChanges,
};
use crate::{
    Code, Command, Guard, Refusal, RemoveMember, RevokeGrant, TransferObject, WithdrawEligibility,
    authorize::{can_see, has_global, require_permission},
    delegation::{items, require_content_held, require_grant_held, require_held},
    groups::removal_guard::require_may_remove_from_home,
};
use charter_events::{
    CorePermission, Effect, GrantId, GroupId, ObjectId, ObjectType, PermissionKey, Reach, Scope, Subject,
    UserId, names::ANY_TYPE,
};
use charter_policy::{FOLDER_PERMISSIONS, PermissionView, Policy, RequiredDuration};
use std::collections::BTreeSet;

const PERMANENT: RequiredDuration = RequiredDuration::Until(None);

/// What a removal does. It is planned before the first change, because callers can also remove themselves.
#[derive(Default)]
struct Removal {
    /// The objects that pass to the heir because the caller manages the home.
    managed_objects: Vec<ObjectId>,
    remnants: Vec<Remnant>,
    withdrawals: Vec<WithdrawEligibility>,
    left_behind: LeftBehind,
}

impl StagedChanges<'_, '_> {
    pub(super) fn remove_from_home(&mut self, leaver: &Leaver) -> Result<ItemResult, Refusal> {
        let Leaver { user, heir, .. } = *leaver;
        let policy = self.policy();
        let home = self.names().find_object(&leaver.home).filter(|home| can_see(policy, self.ctx, home));
        let home = home.ok_or_else(|| Refusal::not_found("home"))?.id;
        if !policy.is_home(home) {
            let detail = "this folder is no home: ask an administrator to make it a home";
            return Err(Refusal::for_field(Code::InvalidState, "home", detail));
        }
        if policy.members_of_customer(home).is_some() && policy.integration_of_object(home).is_some() {
            return self
                .remove_from_customer(&CustomerMember { home: leaver.home.clone(), user }, Some(heir));
        }
        if self.ctx.caller.user() != Some(user) {
            self.require_manages_home(home, user)?;
        }
        if policy.user(user).is_none() && has_global(policy, self.ctx, CorePermission::UserRead) {
            return Err(Refusal::not_found("user"));
        }
        if heir == user || !self.can_inherit(heir, Scope::Object(home)) {
            let detail = "the heir must be another active user, whom no ceiling shuts out of this home";
            return Err(Refusal::for_field(Code::InvalidState, "heir", detail));
        }

        let removal = self.plan_removal(home, leaver)?;
        self.ctx.guard(Guard::HoldToNameHeir, || self.require_keys_of(home, &removal.managed_objects))?;
        let Removal { remnants, withdrawals, left_behind, .. } = removal;
        let had_anything = !remnants.is_empty() || !withdrawals.is_empty();
        self.on_callers_behalf(|own| {
            withdrawals.into_iter().try_for_each(|withdrawal| own.send_for("user", withdrawal))?;
            remnants.into_iter().try_for_each(|remnant| own.clear(remnant, user, Some(heir)))
        })?;
        Ok(ItemResult { left_behind, ..ItemResult::gone(had_anything) })
    }

    fn require_manages_home(&self, home: ObjectId, user: UserId) -> Result<(), Refusal> {
        let policy = self.policy();
        let scope = Scope::Object(home);
        require_permission(policy, self.ctx, CorePermission::GroupManage.key(), scope)?;
        self.ctx.guard(Guard::HoldToRemoveFromCustomer, || {
            require_may_remove_from_home(policy, self.ctx, home, user)
        })?;
        self.ctx.guard(Guard::HoldToNameHeir, || {
            let transfer = [CorePermission::ObjectTransfer.into()];
            require_held(policy, self.ctx, &transfer, scope, Reach::ALL, PERMANENT).map_err(|refusal| {
                refusal.describe_not_held("to name an heir, you must be able to transfer the home's objects")
            })
        })
    }

    fn plan_removal(&mut self, home: ObjectId, leaver: &Leaver) -> Result<Removal, Refusal> {
        let Leaver { user, heir, .. } = *leaver;
        let policy = self.policy().clone();
        let mut remnants = Remnant::all_of(&policy, user, home);
        let is_bound = |group: &GroupId| {
            policy.is_bound_by_ceiling(*group) && policy.customer_with_members(*group).is_none()
        };
        let bound_groups = groups_giving_access(&policy, user, home).into_iter().filter(is_bound);
        remnants.extend(bound_groups.map(Remnant::Membership));
        remnants.retain(|it| !matches!(it, Remnant::Membership(group) if only_denies(&policy, *group)));
        self.count_following_changes("user", remnants.len())?;

        let manager = self.ctx.caller.user().filter(|caller| *caller != user);
        let is_open = |scope: Scope| manager.is_some_and(|manager| !policy.is_shut_out(manager, scope));
        let is_managed = |object| is_open(Scope::Object(object)) && policy.inherits_from(object, home);
        let mut removal = Removal::default();
        for remnant in remnants {
            let (may_clear, left_behind) = match remnant {
                Remnant::Object(object) if !self.can_inherit(heir, Scope::Object(object)) => {
                    (false, &mut removal.left_behind.objects)
                }
                Remnant::Object(object) if is_managed(object) && self.may_overrule_denies(object, heir) => {
                    removal.managed_objects.push(object);
                    (true, &mut removal.left_behind.objects)
                }
                Remnant::Object(object) => {
                    (self.may_send(TransferObject { object, owner: heir }), &mut removal.left_behind.objects)
                }
                // The heir would get this role, so the caller must be able to reach its private object.
                Remnant::CreatorRole(grant) => {
                    (self.may_pass_on_role(grant, heir), &mut removal.left_behind.objects)
                }
                Remnant::Allow(grant) => {
                    let is_open = policy.grant(grant).is_some_and(|grant| is_open(grant.scope));
                    (is_open || self.may_send(RevokeGrant { grant }), &mut removal.left_behind.grants)
                }
                Remnant::Membership(group) => {
                    (self.may_send(RemoveMember { group, user }), &mut removal.left_behind.groups)
                }
            };
            if may_clear {
                removal.remnants.push(remnant);
            } else {
                *left_behind += 1;
            }
        }
        let eligibilities = policy.eligibilities_naming(user.as_uuid());
        for eligibility in eligibilities.filter(|it| policy.is_within(it.scope, Scope::Object(home))) {
            let withdrawal = WithdrawEligibility { eligibility: eligibility.id };
            if self.may_send(withdrawal.clone()) {
                removal.withdrawals.push(withdrawal);
            } else {
                removal.left_behind.eligibilities += 1;
            }
        }
        Ok(removal)
    }

    /// Whether the caller could revoke each deny to themselves or to the heir that reaches an object. An owner's grant
    /// ends or outranks those denies.
    fn may_overrule_denies(&self, object: ObjectId, heir: UserId) -> bool {
        let policy = self.policy();
        let users = self.ctx.caller.user().into_iter().chain([heir]);
        let subjects: BTreeSet<Subject> = users
            .flat_map(|user| policy.groups_of(user).map(Subject::Group).chain([Subject::User(user)]))
            .collect();
        let scopes = policy.ancestors(object).chain([object]).map(Scope::Object).chain([Scope::Global]);
        scopes
            .flat_map(|scope| subjects.iter().flat_map(move |subject| policy.grants_at_for(scope, *subject)))
            .filter(|grant| grant.effect == Effect::Deny && !grant.has_ended(self.ctx.now))
            .all(|deny| require_grant_held(policy, self.ctx, &deny, PERMANENT).is_ok())
    }

    /// Whether the guards would accept a command from the caller.
    fn may_send(&mut self, command: impl Into<Command>) -> bool {
        crate::decide(self.staged.policy(), &command.into(), &mut self.ctx.for_next_command()).is_ok()
    }

    fn may_pass_on_role(&mut self, grant: GrantId, heir: UserId) -> bool {
        let mut ctx = self.ctx.for_next_command();
        let mut trial = StagedChanges::new(self.staged.policy(), &mut ctx);
        trial.clear(Remnant::CreatorRole(grant), UserId::UNKNOWN, Some(heir)).is_ok()
    }

    /// Requires the permissions that the heir gains on the objects and on their contents.
    fn require_keys_of(&self, home: ObjectId, objects: &[ObjectId]) -> Result<(), Refusal> {
        let policy = self.policy();
        let contents = objects.iter().flat_map(|object| policy.subtree(*object).chain([*object]));
        let types: BTreeSet<&ObjectType> =
            contents.filter_map(|object| policy.type_of_object(object)).collect();
        let is_needed = |permission: &PermissionView<'_>| types.iter().any(|it| is_use_of(permission, it));
        let mut keys: BTreeSet<PermissionKey> =
            policy.permissions().filter(is_needed).map(|permission| permission.key.clone()).collect();
        if let Some(manager) = self.ctx.caller.user().filter(|_| !objects.is_empty()) {
            keys.extend(keys_capped_through_groups(policy, manager, home));
        }
        require_content_held(policy, self.ctx, &items(&keys), Scope::Object(home), Reach::ALL, PERMANENT)
            .map_err(|refusal| {
                refusal.describe_not_held("the heir would gain permissions that you don't have on this home")
            })
    }
}

/// Whether a group has a deny and gives nothing. Leaving such a group could only give a user access.
fn only_denies(policy: &Policy, group: GroupId) -> bool {
    let subject = Subject::Group(group);
    let mut grants = policy.grants_of(subject).chain(policy.potential_grants_of(subject)).peekable();
    grants.peek().is_some()
        && grants.all(|grant| grant.effect == Effect::Deny)
        && policy.ceilings_excepting(group).next().is_none()
        && policy.eligibilities_naming(group.as_uuid()).next().is_none()
}

/// Whether a permission lets a user work with objects of a type, and not just share and arrange them. For apps and sets
/// of ACLs, those permissions belong to `core`.
fn is_use_of(permission: &PermissionView<'_>, object_type: &ObjectType) -> bool {
    let key = permission.key.as_str();
    if key.starts_with("core.") {
        return permission.lists_type(object_type) && !FOLDER_PERMISSIONS.contains(&key);
    }
    permission.lists_type(object_type) || permission.object_types.iter().any(|it| it.as_str() == ANY_TYPE)
}

/// Returns what ceilings cap for a manager in a home because of their groups. An heir must not gain those permissions
/// from the manager, who could name a second account of their own.
fn keys_capped_through_groups(policy: &Policy, manager: UserId, home: ObjectId) -> Vec<PermissionKey> {
    let home = Scope::Object(home);
    let ceilings = policy.joined_groups_of(manager).flat_map(|group| policy.ceilings_binding(group));
    let in_home = ceilings.filter(|it| policy.is_within(it.scope, home) || policy.is_within(home, it.scope));
    let applying = in_home.filter(|it| !it.excepts.iter().any(|group| policy.is_member(*group, manager)));
    applying.flat_map(|ceiling| ceiling.permissions.unwrap_or_default()).collect()
}
