//! Takes from a user their groups, allows and objects at or below a home. Their denies stay, in case they return. Their
//! eligibilities stay too, because an integration can neither give nor withdraw those.

use super::{ItemResult, Leaver, staged::StagedChanges};
use crate::{
    Code, Command, Refusal, RemoveMember, RevokeGrant, TransferObject, authorize::require_unrestricted_token,
};
use charter_events::{Effect, ObjectId, Scope, Subject};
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
        Ok(ItemResult::gone(had_anything))
    }
}

fn subcommands_of(policy: &Policy, leaver: &Leaver, home: ObjectId) -> Vec<Command> {
    let user = leaver.user;
    let is_inside = |scope| policy.is_within(scope, Scope::Object(home));
    let objects = policy.owned_objects(user).filter(|object| is_inside(Scope::Object(*object)));
    let allows = policy
        .grants_of(Subject::User(user))
        .filter(|grant| grant.effect == Effect::Allow && !grant.is_owner_grant && is_inside(grant.scope));
    let groups = policy.joined_groups_of(user).filter(|group| is_inside(policy.scope_of_group(*group)));

    let mut subcommands: Vec<Command> = Vec::new();
    subcommands.extend(objects.map(|object| TransferObject { object, owner: leaver.heir }.into()));
    subcommands.extend(allows.map(|grant| RevokeGrant { grant: grant.id }.into()));
    subcommands.extend(groups.map(|group| RemoveMember { group, user }.into()));
    subcommands
}
