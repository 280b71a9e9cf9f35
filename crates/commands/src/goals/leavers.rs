//! Takes from a user their groups, allows and objects at or below a home. Their denies stay in case they return, and so
//! do their memberships that a ceiling binds. Their eligibilities stay too, because an integration can neither give nor
//! withdraw those.

use super::{ItemResult, Leaver, objects::role_on, staged::StagedChanges};
use crate::{
    Code, IssueGrant, Refusal, RemoveMember, RevokeGrant, TransferObject,
    authorize::{require_token_permission, require_unrestricted_token},
};
use charter_events::{
    Actor, CorePermission, Effect, EndedBy, Event, GrantEnded, GrantId, GroupId, ObjectId, ObjectTransferred,
    Scope, Subject, UserId,
};
use charter_policy::{Caller, ContentView, GrantView, Policy};

/// Something that a user who leaves a home still has there.
#[derive(Debug, Clone, Copy)]
pub(super) enum Remnant {
    Object(ObjectId),
    /// The user's role on a private object that they have created or are the last to manage. Without a successor in
    /// that role, the customer could no longer reach the object.
    CreatorRole(GrantId),
    Allow(GrantId),
    Membership(GroupId),
}

impl Remnant {
    pub(super) fn all_of(policy: &Policy, user: UserId, home: ObjectId) -> Vec<Self> {
        let is_inside = |scope| policy.is_within(scope, Scope::Object(home));
        let objects = policy.owned_objects(user).filter(|object| is_inside(Scope::Object(*object)));
        let allows = policy
            .grants_of(Subject::User(user))
            .filter(|grant| grant.effect == Effect::Allow && !grant.is_owner_grant && is_inside(grant.scope));
        let groups = groups_within(policy, user, home).filter(|group| {
            !policy.is_bound_by_ceiling(*group) || policy.customer_with_members(*group).is_some()
        });
        let of_allow = |grant: GrantView<'_>| {
            if is_private_creator_role(policy, &grant) {
                Self::CreatorRole(grant.id)
            } else {
                Self::Allow(grant.id)
            }
        };
        objects.map(Self::Object).chain(allows.map(of_allow)).chain(groups.map(Self::Membership)).collect()
    }

    /// Whether the user still has this in a later state.
    pub(super) fn belongs_to(&self, policy: &Policy, user: UserId) -> bool {
        match *self {
            Self::Object(object) => policy.object(object).is_some_and(|it| it.owner == Some(user)),
            Self::CreatorRole(grant) | Self::Allow(grant) => policy.grant(grant).is_some(),
            Self::Membership(group) => policy.is_member(group, user),
        }
    }

    pub(super) const fn goes_to_heir(&self) -> bool {
        matches!(self, Self::Object(_) | Self::CreatorRole(_))
    }
}

/// Whether a grant is a user's role on an object that has no owner and that the grants on its home don't reach. The
/// user must have got the role by creating the object, or be the last who manages the object, as an earlier heir is.
pub(super) fn is_private_creator_role(policy: &Policy, grant: &GrantView<'_>) -> bool {
    let Subject::User(user) = grant.subject else { return false };
    let Some(object) = grant.scope.object().and_then(|id| policy.object(id)) else { return false };
    if grant.effect != Effect::Allow || object.owner.is_some() {
        return false;
    }
    let upwards = std::iter::once(object.id).chain(policy.ancestors(object.id));
    let below_home: Vec<ObjectId> = upwards.take_while(|id| !policy.is_home(*id)).collect();
    let is_sealed = |id: &ObjectId| policy.object(*id).is_some_and(|it| !it.inherits);
    let Some(seal) = below_home.iter().position(is_sealed) else { return false };
    let is_from_creation = grant.issued_at == object.created_at && *grant.issued_by == Actor::User(user);
    let can_act = |other: UserId| {
        other != user
            && policy.user(other).is_some_and(|it| it.is_active())
            && !policy.is_shut_out(other, grant.scope)
    };
    let makes_another_manager = |other: GrantView<'_>| {
        gives_lasting_management(policy, &other)
            && match other.subject {
                Subject::User(other) => can_act(other),
                Subject::Group(group) => policy.members(group).any(can_act),
            }
    };
    let is_last_manager = || {
        let reached_from = below_home.iter().take(seal + 1);
        gives_lasting_management(policy, grant)
            && !reached_from.flat_map(|id| policy.grants_at(Scope::Object(*id))).any(makes_another_manager)
    };
    is_from_creation || is_last_manager()
}

fn gives_lasting_management(policy: &Policy, grant: &GrantView<'_>) -> bool {
    let manage = CorePermission::GrantManage.key();
    grant.effect == Effect::Allow
        && grant.expires_at.is_none()
        && policy.grant_content(grant.id).iter().any(|pattern| pattern.matches(manage))
}

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_has_left(&mut self, leaver: &Leaver) -> Result<ItemResult, Refusal> {
        if self.policy().integration_served_by(self.ctx.caller).is_none() {
            return self.remove_from_home(leaver);
        }
        require_unrestricted_token(self.ctx)?;
        let home = self.names().object_id(&leaver.home);
        if !self.policy().is_home(home) {
            return Err(Refusal::not_found("home"));
        }
        let remnants = Remnant::all_of(self.policy(), leaver.user, home);
        self.count_following_changes("user", remnants.len())?;
        let had_anything = !remnants.is_empty();
        for remnant in remnants {
            match remnant {
                Remnant::Object(_) if leaver.heir == leaver.user => {
                    return Err(Refusal::for_field(
                        Code::InvalidState,
                        "heir",
                        "the heir must be another user",
                    ));
                }
                Remnant::Object(object) => {
                    self.send_for("heir", TransferObject { object, owner: leaver.heir })?
                }
                _ => self.clear(remnant, leaver.user, Some(leaver.heir))?,
            }
        }
        let had_bound_access = self.end_access_through_bound_groups(leaver.user, home)?;
        Ok(ItemResult::gone(had_anything || had_bound_access))
    }

    /// Takes one remnant from a user. The caller is the application itself, or the server.
    pub(super) fn clear(
        &mut self,
        remnant: Remnant,
        user: UserId,
        heir: Option<UserId>,
    ) -> Result<(), Refusal> {
        let heir = heir.filter(|heir| *heir != user);
        match remnant {
            Remnant::Object(object) => {
                match heir.filter(|heir| self.can_inherit(*heir, Scope::Object(object))) {
                    Some(owner) => self.send_for("heir", TransferObject { object, owner }),
                    None => self.keep_for_application(object),
                }
            }
            // Skip a grant that is already gone. An earlier revocation may have ended an escalation, which also revokes
            // the grants that depend on the escalation.
            Remnant::CreatorRole(grant) | Remnant::Allow(grant) if self.policy().grant(grant).is_none() => {
                Ok(())
            }
            Remnant::CreatorRole(grant) => {
                heir.map_or(Ok(()), |heir| self.pass_on_role(grant, heir))?;
                self.send_for("user", RevokeGrant { grant })
            }
            Remnant::Allow(grant) => self.send_for("user", RevokeGrant { grant }),
            Remnant::Membership(group) => self.send_for("user", RemoveMember { group, user }),
        }
    }

    /// Whether a user is active, is known to the calling application, and is not shut out of a scope.
    pub(super) fn can_inherit(&self, heir: UserId, scope: Scope) -> bool {
        let policy = self.policy();
        policy.user(heir).is_some_and(|user| user.is_active())
            && policy.integration_of_caller(self.ctx.caller).is_none_or(|it| policy.may_act_for(it, heir))
            && !policy.is_shut_out(heir, scope)
    }

    /// Gives the heir the role of a grant, unless that would give them nothing.
    pub(super) fn pass_on_role(&mut self, grant: GrantId, heir: UserId) -> Result<(), Refusal> {
        let policy = self.policy();
        let Some(grant) = policy.grant(grant) else { return Ok(()) };
        let (ContentView::Role(role), Scope::Object(object)) = (&grant.content, grant.scope) else {
            return Ok(());
        };
        let content = policy.grant_content(grant.id);
        let is_capped = policy.is_wholly_capped(Subject::User(heir), &content, grant.scope, self.ctx.now);
        if grant.has_ended(self.ctx.now) || is_capped || !self.can_inherit(heir, grant.scope) {
            return Ok(());
        }
        let issue = IssueGrant {
            not_before: grant.not_before,
            affects: grant.reach.affects,
            child_types: grant.reach.child_types,
            ..role_on(object, heir, *role, grant.expires_at)
        };
        match self.send_for("heir", issue) {
            Err(refusal) if refusal.code == Code::AlreadyGranted => Ok(()),
            issued => issued,
        }
    }

    /// Makes the application the owner of an object that no user inherits. No event takes an owner away without naming
    /// another, and the application's service gets no grant, so every other user's access stays as it is.
    pub(super) fn keep_for_application(&mut self, object: ObjectId) -> Result<(), Refusal> {
        require_token_permission(self.ctx, CorePermission::ObjectTransfer.key())?;
        let policy = self.policy();
        let caller = self.ctx.caller;
        let application = policy
            .integration_of_object(object)
            .filter(|it| *caller == Caller::System || policy.integration_served_by(caller) == Some(it));
        let owner = application.ok_or_else(|| Refusal::not_found("object"))?.service;
        let owner_grant = policy.object(object).and_then(|object| object.owner_grant);
        let ended = owner_grant.map(|grant| Event::from(GrantEnded { grant, by: EndedBy::Transfer(object) }));
        let events = ended.into_iter().chain([ObjectTransferred { object, owner }.into()]).collect();
        self.staged.add(events, self.ctx)
    }

    /// A home may have no ceiling that shuts the leaver out. They must then also leave the bound groups that give them
    /// access. Returns whether there were any.
    fn end_access_through_bound_groups(&mut self, user: UserId, home: ObjectId) -> Result<bool, Refusal> {
        let groups = groups_giving_access(self.policy(), user, home);
        self.count_following_changes("user", groups.len())?;
        for &group in &groups {
            self.send_for("user", RemoveMember { group, user })?;
        }
        Ok(!groups.is_empty())
    }
}

/// Returns the user's groups at or below a home that allow something there, or that a ceiling excepts.
pub(super) fn groups_giving_access(policy: &Policy, user: UserId, home: ObjectId) -> Vec<GroupId> {
    let gives_access = |group: &GroupId| {
        let subject = Subject::Group(*group);
        let mut grants = policy.grants_of(subject).chain(policy.potential_grants_of(subject));
        !policy.is_shut_out(user, policy.scope_of_group(*group))
            && (policy.ceilings_excepting(*group).next().is_some()
                || grants.any(|grant| grant.effect == Effect::Allow))
    };
    groups_within(policy, user, home).filter(gives_access).collect()
}

fn groups_within(policy: &Policy, user: UserId, home: ObjectId) -> impl Iterator<Item = GroupId> {
    policy
        .joined_groups_of(user)
        .filter(move |group| policy.is_within(policy.scope_of_group(*group), Scope::Object(home)))
}
