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
        let steps = steps_of(self.policy(), leaver, home);
        self.count_following_changes("user", steps.len())?;
        let had_anything = !steps.is_empty();
        for step in steps {
            match &step {
                Command::TransferObject(_) if leaver.heir == leaver.user => {
                    return Err(Refusal::for_field(
                        Code::InvalidState,
                        "heir",
                        "the heir must be another user",
                    ));
                }
                Command::TransferObject(_) => self.send_for("heir", step)?,
                // Skip a grant that is already gone. An earlier command of this loop may have ended an escalation,
                // which also revokes the grants that depend on the escalation.
                Command::RevokeGrant(it) if self.policy().grant(it.grant).is_none() => {}
                _ => self.send_for("user", step)?,
            }
        }
        Ok(ItemResult::gone(had_anything))
    }
}

fn steps_of(policy: &Policy, leaver: &Leaver, home: ObjectId) -> Vec<Command> {
    let user = leaver.user;
    let is_inside = |scope| policy.is_within(scope, Scope::Object(home));
    let objects = policy.owned_objects(user).filter(|object| is_inside(Scope::Object(*object)));
    let allows = policy
        .grants_of(Subject::User(user))
        .filter(|grant| grant.effect == Effect::Allow && !grant.is_owner_grant && is_inside(grant.scope));
    let groups = policy.joined_groups_of(user).filter(|group| is_inside(policy.scope_of_group(*group)));

    let mut steps: Vec<Command> = Vec::new();
    steps.extend(objects.map(|object| TransferObject { object, owner: leaver.heir }.into()));
    steps.extend(allows.map(|grant| RevokeGrant { grant: grant.id }.into()));
    steps.extend(groups.map(|group| RemoveMember { group, user }.into()));
    steps
}
