//! Takes from a user their groups, allows and objects at or below a home. Their denies stay in case they return, and so
//! do their memberships that a ceiling binds. Their eligibilities stay too, because an integration can neither give nor
//! withdraw those.

use super::{ItemResult, Leaver, staged::StagedChanges};
use crate::{
    Code, Command, Refusal, RemoveMember, RevokeGrant, TransferObject, authorize::require_unrestricted_token,
};
use charter_events::{Effect, GroupId, ObjectId, Scope, Subject, UserId};
use charter_policy::Policy;

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_has_left(&mut self, leaver: &Leaver) -> Result<ItemResult, Refusal> {
        // Only an integration that acts as itself may remove a leaver. Other callers may not see all of the leaver's
        // objects, grants and groups, and a refusal could reveal them.
        if self.policy().integration_served_by(self.ctx.caller).is_none() {
            let detail = "`leaver` is for an integration that acts as itself";
            return Err(Refusal::new(Code::IntegrationBoundary, detail));
        }
        require_unrestricted_token(self.ctx)?;
        let home = self.object_id(&leaver.home);
        if !self.policy().is_home(home) {
            return Err(Refusal::not_found("home"));
        }
        let subcommands = subcommands_of(self.policy(), leaver, home);
        self.count_following_changes("user", subcommands.len())?;
        let had_anything = !subcommands.is_empty();
        for subcommand in subcommands {
            match &subcommand {
                Command::TransferObject(_) if leaver.heir == leaver.user => {
                    return Err(Refusal::for_field(
                        Code::InvalidState,
                        "heir",
                        "the heir must be another user",
                    ));
                }
                Command::TransferObject(_) => self.send_for("heir", subcommand)?,
                // Skip a grant that is already gone. An earlier command of this loop may have ended an escalation,
                // which also revokes the grants that depend on the escalation.
                Command::RevokeGrant(it) if self.policy().grant(it.grant).is_none() => {}
                _ => self.send_for("user", subcommand)?,
            }
        }
        let had_bound_access = self.end_access_through_bound_groups(leaver.user, home)?;
        Ok(ItemResult::gone(had_anything || had_bound_access))
    }

    /// A home may have no ceiling that shuts the leaver out. They must then also leave the bound groups that give them
    /// access. Returns whether there were any.
    fn end_access_through_bound_groups(&mut self, user: UserId, home: ObjectId) -> Result<bool, Refusal> {
        let policy = self.policy();
        let gives_access = |group: &GroupId| {
            let subject = Subject::Group(*group);
            let mut grants = policy.grants_of(subject).chain(policy.potential_grants_of(subject));
            !policy.is_shut_out(user, policy.scope_of_group(*group))
                && (policy.ceilings_excepting(*group).next().is_some()
                    || grants.any(|grant| grant.effect == Effect::Allow))
        };
        let groups: Vec<GroupId> = groups_within(policy, user, home).filter(gives_access).collect();
        self.count_following_changes("user", groups.len())?;
        for &group in &groups {
            self.send_for("user", RemoveMember { group, user })?;
        }
        Ok(!groups.is_empty())
    }
}

fn subcommands_of(policy: &Policy, leaver: &Leaver, home: ObjectId) -> Vec<Command> {
    let user = leaver.user;
    let is_inside = |scope| policy.is_within(scope, Scope::Object(home));
    let objects = policy.owned_objects(user).filter(|object| is_inside(Scope::Object(*object)));
    let allows = policy
        .grants_of(Subject::User(user))
        .filter(|grant| grant.effect == Effect::Allow && !grant.is_owner_grant && is_inside(grant.scope));
    let groups = groups_within(policy, user, home).filter(|group| {
        !policy.is_bound_by_ceiling(*group) || policy.customer_with_members(*group).is_some()
    });

    let mut subcommands: Vec<Command> = Vec::new();
    subcommands.extend(objects.map(|object| TransferObject { object, owner: leaver.heir }.into()));
    subcommands.extend(allows.map(|grant| RevokeGrant { grant: grant.id }.into()));
    subcommands.extend(groups.map(|group| RemoveMember { group, user }.into()));
    subcommands
}

fn groups_within(policy: &Policy, user: UserId, home: ObjectId) -> impl Iterator<Item = GroupId> {
    policy
        .joined_groups_of(user)
        .filter(move |group| policy.is_within(policy.scope_of_group(*group), Scope::Object(home)))
}
