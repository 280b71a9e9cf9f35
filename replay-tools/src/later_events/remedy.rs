//! Says for each type of event what would take the same access away again.

use charter_commands::{
    AddMember, ChangePassword, ChangeRole, Command, DeleteGroup, DeleteObject, DeleteRole, IssueGrant,
    MoveObject, RemoveMember, RevokeAgent, RevokeGrant, RevokeToken, SetCeiling, SetInheritance, SuspendUser,
    WithdrawEligibility,
};
use charter_events::{
    Area, CeilingEvent, CeilingSet, Effect, EndedBy, EscalationEvent, Event, GrantEvent, GrantId,
    GrantIssued, GroupEvent, GroupId, ObjectEvent, ProfileField, RoleEvent, Scope, Subject, Timestamp,
    UserEvent, UserId, UserKind,
};
use charter_policy::{Policy, UserStatus};

pub(super) enum Remedy {
    /// The event took no access away that the backup has.
    None,
    /// The event took access away, and the restored installation does not have that access.
    InPlace,
    /// A command that can only take access away.
    Narrowing(Command),
    /// A command that may also give access, for example by ending a deny.
    IfNoGain(Command),
    /// Like [`Self::IfNoGain`], for a command that is repeated only for the access that it takes.
    IfOnlyLoss(Command),
    /// It is unsafe or impossible to repeat the event. The text says what to do.
    ByHand(&'static str),
}

const DELETE_AGAIN: &str = "an erasure can't be undone, so the account is at most suspended: delete it again";
const HAND_OVER_AGAIN: &str = "its earlier keepers, address and identity are back, and the account is at most \
                               suspended: hand it over again before it is used";
const CHECK_AND_REPEAT: &str = "it may have taken access away: check it, and repeat it";

/// Whether the effect of an event depends on denies and ceilings that may come after it.
pub(super) const fn is_judged_last(event: &Event) -> bool {
    matches!(event, Event::GroupMemberAdded(_) | Event::ObjectMoved(_) | Event::RolePermissionsChanged(_))
        || matches!(event.area(), Area::Escalation(_))
}

/// Returns what an operator has to do even though the event's command was repeated.
pub(super) fn remainder(policy: &Policy, event: &Event) -> Option<&'static str> {
    match event {
        Event::UserDeletionScheduled(_) => Some(DELETE_AGAIN),
        Event::UserProfileChanged(changed) if changed.sets_address_and_identity() => Some(HAND_OVER_AGAIN),
        Event::RolePermissionsChanged(changed) if !changed.added.is_empty() => {
            let is_denied = policy.grants_of_role(changed.role).any(|grant| grant.effect == Effect::Deny);
            is_denied
                .then_some("a deny names this role, so the added permissions were denied too: add them again")
        }
        _ => None,
    }
}

pub(super) fn remedy(policy: &Policy, event: &Event, now: Timestamp) -> Remedy {
    match event.area() {
        Area::Grant(event) => of_grant(policy, event, now),
        Area::Group(event) => of_group(policy, event),
        Area::Role(event) => of_role(policy, event),
        Area::Object(event) => of_object(policy, event),
        Area::User(event) => of_user(policy, event),
        Area::Ceiling(CeilingEvent::Set(set)) => of_ceiling(policy, set),
        Area::Escalation(event) => of_escalation(policy, event, now),
        Area::Catalog(_) | Area::Credential(_) | Area::Operations(_) | Area::Feature(_) => {
            of_other(policy, event)
        }
        Area::Installation(_) | Area::History(_) | Area::Ceiling(CeilingEvent::Removed(_)) => Remedy::None,
    }
}

fn while_it_exists(exists: bool, remedy: Remedy) -> Remedy {
    if exists { remedy } else { Remedy::InPlace }
}

fn has_scope(policy: &Policy, scope: Scope) -> bool {
    scope.object().is_none_or(|object| policy.object(object).is_some())
}

fn of_grant(policy: &Policy, event: GrantEvent<'_>, now: Timestamp) -> Remedy {
    match event {
        GrantEvent::Revoked(revoked) => revocation(policy, revoked.grant),
        // An owner's grant can't be revoked. The deletion or the transfer beside this event stands for it.
        GrantEvent::Ended(ended)
            if matches!(ended.by, EndedBy::Object(_) | EndedBy::Transfer(_))
                && policy.grant(ended.grant).is_some_and(|grant| grant.is_owner_grant) =>
        {
            Remedy::None
        }
        GrantEvent::Ended(ended) => revocation(policy, ended.grant),
        GrantEvent::Issued(issued) if issued.effect == Effect::Deny => denial(policy, issued, now),
        GrantEvent::Expired(_) => Remedy::InPlace,
        GrantEvent::Issued(_) | GrantEvent::KeysRemoved(_) => Remedy::None,
    }
}

fn revocation(policy: &Policy, grant: GrantId) -> Remedy {
    match policy.grant(grant).map(|grant| grant.effect) {
        Some(Effect::Allow) => Remedy::Narrowing(RevokeGrant { grant }.into()),
        Some(Effect::Deny) => Remedy::None,
        None => Remedy::InPlace,
    }
}

fn denial(policy: &Policy, issued: &GrantIssued, now: Timestamp) -> Remedy {
    let GrantIssued { subject, content, scope, effect, not_before, expires_at, affects, child_types, .. } =
        issued.clone();
    let is_of_lost_user = matches!(subject, Subject::User(user) if policy.user(user).is_none());
    if is_of_lost_user || !has_scope(policy, scope) || expires_at.is_some_and(|end| end <= now) {
        return Remedy::None;
    }
    Remedy::Narrowing(
        IssueGrant { subject, content, scope, effect, not_before, expires_at, affects, child_types }.into(),
    )
}

fn of_group(policy: &Policy, event: GroupEvent<'_>) -> Remedy {
    match event {
        GroupEvent::MemberRemoved(removed) => while_it_exists(
            policy.is_member(removed.group, removed.user),
            Remedy::IfNoGain(RemoveMember { group: removed.group, user: removed.user }.into()),
        ),
        GroupEvent::Deleted(deleted) => while_it_exists(
            policy.group(deleted.group).is_some(),
            Remedy::IfNoGain(DeleteGroup { group: deleted.group }.into()),
        ),
        GroupEvent::MemberAdded(added) => new_membership(policy, added.group, added.user),
        _ => Remedy::None,
    }
}

/// A membership takes access away if the group has a deny, or a ceiling binds it.
fn new_membership(policy: &Policy, group: GroupId, user: UserId) -> Remedy {
    let has_grant = |effect| policy.grants_of(Subject::Group(group)).any(|grant| grant.effect == effect);
    let restricts = has_grant(Effect::Deny) || policy.ceilings_binding(group).next().is_some();
    if !restricts || policy.user(user).is_none() {
        return Remedy::None;
    }
    if policy.is_member(group, user) {
        return Remedy::InPlace;
    }
    let gives = has_grant(Effect::Allow)
        || policy.ceilings_excepting(group).next().is_some()
        || policy.eligibilities_naming(group.as_uuid()).next().is_some()
        || policy.integrations().any(|integration| integration.acts_for.contains(&group));
    if gives {
        return Remedy::ByHand(
            "the group both gives and limits access: check the membership, and add it again",
        );
    }
    Remedy::Narrowing(AddMember { group, user }.into())
}

fn of_role(policy: &Policy, event: RoleEvent<'_>) -> Remedy {
    match event {
        RoleEvent::PermissionsChanged(changed) if policy.role(changed.role).is_some() => Remedy::IfNoGain(
            ChangeRole { role: changed.role, name: None, add: Vec::new(), remove: changed.removed.clone() }
                .into(),
        ),
        RoleEvent::Deleted(deleted) => while_it_exists(
            policy.role(deleted.role).is_some(),
            Remedy::IfNoGain(DeleteRole { role: deleted.role }.into()),
        ),
        RoleEvent::PermissionsChanged(_) | RoleEvent::Created(_) | RoleEvent::Renamed(_) => Remedy::None,
    }
}

fn of_object(policy: &Policy, event: ObjectEvent<'_>) -> Remedy {
    let exists = |object| policy.object(object).is_some();
    match event {
        ObjectEvent::Deleted(deleted) => while_it_exists(
            exists(deleted.object),
            Remedy::Narrowing(DeleteObject { object: deleted.object }.into()),
        ),
        ObjectEvent::Moved(moved) if exists(moved.object) => {
            Remedy::IfOnlyLoss(MoveObject { object: moved.object, parent: moved.parent }.into())
        }
        ObjectEvent::InheritanceChanged(changed) if exists(changed.object) => {
            let command = SetInheritance { object: changed.object, inherits: changed.inherits }.into();
            if changed.inherits { Remedy::IfOnlyLoss(command) } else { Remedy::IfNoGain(command) }
        }
        ObjectEvent::Transferred(transferred) => {
            match policy.object(transferred.object).and_then(|it| it.owner) {
                Some(owner) if owner != transferred.owner => Remedy::ByHand(
                    "its earlier owner has it again, and a transfer gives access: check it, and repeat it",
                ),
                _ => Remedy::None,
            }
        }
        _ => Remedy::None,
    }
}

fn of_user(policy: &Policy, event: UserEvent<'_>) -> Remedy {
    let is_present = |user| {
        policy
            .user(user)
            .is_some_and(|it| !matches!(it.status, UserStatus::AwaitingDeletion | UserStatus::Erased))
    };
    let suspension = |user| while_it_exists(is_present(user), Remedy::Narrowing(SuspendUser { user }.into()));
    match event {
        UserEvent::Suspended(suspended) => suspension(suspended.user),
        UserEvent::DeletionScheduled(scheduled) => suspension(scheduled.user),
        UserEvent::Erased(erased) => while_it_exists(is_present(erased.user), Remedy::ByHand(DELETE_AGAIN)),
        // Treat every such event as a handover. `Policy::is_handover` needs the state before the event, which is lost.
        UserEvent::ProfileChanged(changed) if changed.sets_address_and_identity() => {
            of_handover(policy, changed.user)
        }
        // The kind decides whether the grants to all people reach the account.
        UserEvent::ProfileChanged(changed)
            if is_present(changed.user)
                && policy.user(changed.user).is_some_and(|it| it.kind != changed.kind) =>
        {
            Remedy::ByHand(
                "the account has its earlier kind (person or service) and profile: check both, and change them again",
            )
        }
        UserEvent::ProfileChanged(changed)
            if is_present(changed.user)
                && changed
                    .changed
                    .iter()
                    .any(|field| !matches!(field, ProfileField::Username | ProfileField::DisplayName)) =>
        {
            Remedy::ByHand(
                "the earlier address or identity opens the account again: check it, and change it again",
            )
        }
        _ => Remedy::None,
    }
}

/// The new address and identity may be forged, so they are not set again. A suspension keeps the earlier holder out.
fn of_handover(policy: &Policy, user: UserId) -> Remedy {
    match policy.user(user).map(|it| (it.kind, it.status)) {
        None | Some((_, UserStatus::Erased)) => Remedy::None,
        Some((UserKind::Person, UserStatus::Active)) => Remedy::Narrowing(SuspendUser { user }.into()),
        // These accounts have no way in now, because no token or invitation survives a restore.
        Some(_) => Remedy::ByHand(HAND_OVER_AGAIN),
    }
}

fn of_ceiling(policy: &Policy, set: &CeilingSet) -> Remedy {
    let CeilingSet { scope, slug, permissions, binds, excepts, .. } = set.clone();
    match policy.ceiling_by_slug(scope, &slug) {
        None if !has_scope(policy, scope) => Remedy::None,
        None => Remedy::Narrowing(SetCeiling { scope, slug, permissions, binds, excepts }.into()),
        Some(known)
            if known.permissions == permissions && known.binds == binds && known.excepts == excepts =>
        {
            Remedy::InPlace
        }
        // Other terms may be weaker, even if no user gains anything today.
        Some(_) => Remedy::ByHand(CHECK_AND_REPEAT),
    }
}

fn of_escalation(policy: &Policy, event: EscalationEvent<'_>, now: Timestamp) -> Remedy {
    let escalation = match event {
        EscalationEvent::EligibilityWithdrawn(withdrawn) => {
            let eligibility = withdrawn.eligibility;
            let withdrawal = Remedy::Narrowing(WithdrawEligibility { eligibility }.into());
            return while_it_exists(policy.eligibility(eligibility).is_some(), withdrawal);
        }
        EscalationEvent::Revoked(revoked) => revoked.escalation,
        EscalationEvent::Cancelled(cancelled) => cancelled.escalation,
        EscalationEvent::Denied(denied) => denied.escalation,
        _ => return Remedy::None,
    };
    let is_open = policy.escalation(escalation).is_some_and(|it| it.state(now).is_open());
    while_it_exists(is_open, Remedy::ByHand("the request is open again, and only a user can end it"))
}

fn of_other(policy: &Policy, event: &Event) -> Remedy {
    let revocation_of_agent = |agent| {
        while_it_exists(
            policy.agent(agent).is_some(),
            Remedy::Narrowing(RevokeAgent { agent, remove: false }.into()),
        )
    };
    match event {
        // No token works after a restore. But a revoked token must not be among those that get replaced.
        Event::CredentialTokenRevoked(revoked) => while_it_exists(
            policy.token(revoked.token).is_some(),
            Remedy::Narrowing(RevokeToken { token: revoked.token }.into()),
        ),
        Event::CredentialPasswordChanged(changed) if !changed.has_password => while_it_exists(
            policy.user(changed.user).is_some_and(|user| user.has_password),
            Remedy::Narrowing(ChangePassword { user: changed.user, has_password: false }.into()),
        ),
        // For a suspended or deleted account, this event is a second suspension, which a directory can't lift.
        Event::CredentialSessionsEnded(ended)
            if policy.suspended_only_by(ended.user).or(policy.deleted_only_by(ended.user)).is_some() =>
        {
            Remedy::Narrowing(SuspendUser { user: ended.user }.into())
        }
        Event::CredentialSessionEnded(_) | Event::CredentialSessionsEnded(_) => Remedy::InPlace,
        Event::AgentCredentialRevoked(revoked) => revocation_of_agent(revoked.agent),
        Event::AgentRemoved(removed) => revocation_of_agent(removed.agent),
        Event::FactorRemoved(removed) => while_it_exists(
            policy.factors_of(removed.user).iter().any(|factor| factor.id == removed.factor),
            Remedy::ByHand(
                "the factor works again, and a forged removal would weaken the account: ask its user",
            ),
        ),
        Event::KeyRotated(_) => {
            Remedy::ByHand("the replaced key is in use again: run `charter system keys rotate`")
        }
        Event::PermissionsRemoved(_)
        | Event::IntegrationChanged(_)
        | Event::IntegrationRemovalStarted(_)
        | Event::ModuleUninstalled(_) => Remedy::ByHand(CHECK_AND_REPEAT),
        _ => Remedy::None,
    }
}
