//! Says what each event does to access and to accounts. The rules and the consequences match these few meanings, so a
//! new event is judged once, here. A new meaning does not compile until each of them has judged it.

use charter_events::{
    Area, CatalogEvent, CeilingEvent, CeilingId, CeilingSet, CredentialEvent, Eligibility, EscalationEvent,
    Event, FactorEvent, FeatureEvent, GrantEvent, GrantId, GrantIssued, GroupEvent, GroupId,
    GroupMemberAdded, ObjectEvent, ObjectId, ObjectMoved, PermissionsRegistered, RoleEvent, RoleId,
    RolePermissionsChanged, UserEvent, UserId, UserProfileChanged,
};

/// What an event does. A deny or a ceiling restricts, so its start takes access away, and its end gives access.
#[derive(Clone, Copy)]
pub(crate) enum Meaning<'e> {
    Starts(Start<'e>),
    Ends(End),
    /// Changes which permissions the existing grants give.
    Redefines(Definition<'e>),
    /// Changes which grants reach an object.
    Places(Placement<'e>),
    Changes(UserId, AccountChange<'e>),
    /// Changes neither access nor a way into an account.
    Nothing,
}

#[derive(Clone, Copy)]
pub(crate) enum Start<'e> {
    Grant(&'e GrantIssued),
    Membership(&'e GroupMemberAdded),
    /// A new eligibility, or new rules for an existing eligibility.
    Eligibility(&'e Eligibility),
    /// A new ceiling, or new terms for an existing ceiling.
    Ceiling(&'e CeilingSet),
}

#[derive(Clone, Copy)]
pub(crate) enum End {
    Grant(GrantId),
    Membership(GroupId, UserId),
    Ceiling(CeilingId),
    /// An eligibility, or an escalation before its time.
    Escalation,
    Role(RoleId),
    Group,
    Object(ObjectId),
}

#[derive(Clone, Copy)]
pub(crate) enum Definition<'e> {
    Role(&'e RolePermissionsChanged),
    /// A wildcard also covers the permissions that are registered later.
    Catalog(&'e PermissionsRegistered),
}

#[derive(Clone, Copy)]
pub(crate) enum Placement<'e> {
    Move(&'e ObjectMoved),
    Inheritance,
}

#[derive(Clone, Copy)]
pub(crate) enum AccountChange<'e> {
    Suspension,
    ScheduledDeletion,
    Erasure,
    /// A suspension or a scheduled deletion is lifted.
    Return,
    Profile(&'e UserProfileChanged),
    NewPassword,
    RemovedPassword,
    NewToken,
    /// A reset link, or a new link for an invitation.
    NewLink,
    RemovedFactor,
}

impl AccountChange<'_> {
    /// Whether the account is inactive afterwards.
    pub(crate) const fn stops_account(self) -> bool {
        matches!(self, Self::Suspension | Self::ScheduledDeletion | Self::Erasure)
    }
}

#[deny(clippy::wildcard_enum_match_arm)]
pub(crate) const fn meaning_of(event: &Event) -> Meaning<'_> {
    match event.area() {
        Area::Catalog(event) => of_catalog(event),
        Area::Role(event) => of_role(event),
        Area::Group(event) => of_group(event),
        Area::Grant(event) => of_grant(event),
        Area::Object(event) => of_object(event),
        Area::User(event) => of_user(event),
        Area::Credential(event) => of_credential(event),
        Area::Ceiling(CeilingEvent::Set(e)) => Meaning::Starts(Start::Ceiling(e)),
        Area::Ceiling(CeilingEvent::Removed(e)) => Meaning::Ends(End::Ceiling(e.ceiling)),
        Area::Escalation(event) => of_escalation(event),
        Area::Feature(FeatureEvent::Factor(FactorEvent::Removed(e))) => {
            Meaning::Changes(e.user, AccountChange::RemovedFactor)
        }
        Area::Feature(_) | Area::Installation(_) | Area::Operations(_) | Area::History(_) => Meaning::Nothing,
    }
}

/// Other events of the same command take a removed permission out of roles and grants.
const fn of_catalog(event: CatalogEvent<'_>) -> Meaning<'_> {
    match event {
        CatalogEvent::PermissionsRegistered(e) => Meaning::Redefines(Definition::Catalog(e)),
        CatalogEvent::PermissionsDeprecated(_)
        | CatalogEvent::PermissionsRemoved(_)
        | CatalogEvent::ObjectTypesRegistered(_)
        | CatalogEvent::ContainerTypesRegistered(_)
        | CatalogEvent::ObjectTypesRemoved(_) => Meaning::Nothing,
    }
}

const fn of_role(event: RoleEvent<'_>) -> Meaning<'_> {
    match event {
        RoleEvent::PermissionsChanged(e) => Meaning::Redefines(Definition::Role(e)),
        RoleEvent::Deleted(e) => Meaning::Ends(End::Role(e.role)),
        RoleEvent::Created(_) | RoleEvent::Renamed(_) => Meaning::Nothing,
    }
}

const fn of_group(event: GroupEvent<'_>) -> Meaning<'_> {
    match event {
        GroupEvent::MemberAdded(e) => Meaning::Starts(Start::Membership(e)),
        GroupEvent::MemberRemoved(e) => Meaning::Ends(End::Membership(e.group, e.user)),
        GroupEvent::Deleted(_) => Meaning::Ends(End::Group),
        GroupEvent::Created(_)
        | GroupEvent::BuiltInCreated(_)
        | GroupEvent::Renamed(_)
        | GroupEvent::SlugChanged(_)
        | GroupEvent::ExternalIdChanged(_) => Meaning::Nothing,
    }
}

/// An expired grant has had no effect since its end, and a permission that has left the catalog allows nothing.
const fn of_grant(event: GrantEvent<'_>) -> Meaning<'_> {
    match event {
        GrantEvent::Issued(e) => Meaning::Starts(Start::Grant(e)),
        GrantEvent::Revoked(e) => Meaning::Ends(End::Grant(e.grant)),
        GrantEvent::Ended(e) => Meaning::Ends(End::Grant(e.grant)),
        GrantEvent::Expired(_) | GrantEvent::KeysRemoved(_) => Meaning::Nothing,
    }
}

/// An owner's access starts and ends by the events of their grant.
const fn of_object(event: ObjectEvent<'_>) -> Meaning<'_> {
    match event {
        ObjectEvent::Moved(e) => Meaning::Places(Placement::Move(e)),
        ObjectEvent::InheritanceChanged(_) => Meaning::Places(Placement::Inheritance),
        ObjectEvent::Deleted(e) => Meaning::Ends(End::Object(e.object)),
        ObjectEvent::Created(_) | ObjectEvent::Renamed(_) | ObjectEvent::Transferred(_) => Meaning::Nothing,
    }
}

/// A new account has no access yet, and the commands that create one have guards of their own. An offboarding
/// and a handover change the account by their other events.
const fn of_user(event: UserEvent<'_>) -> Meaning<'_> {
    match event {
        UserEvent::Suspended(e) => Meaning::Changes(e.user, AccountChange::Suspension),
        UserEvent::DeletionScheduled(e) => Meaning::Changes(e.user, AccountChange::ScheduledDeletion),
        UserEvent::Erased(e) => Meaning::Changes(e.user, AccountChange::Erasure),
        UserEvent::Reactivated(e) => Meaning::Changes(e.user, AccountChange::Return),
        UserEvent::DeletionCancelled(e) => Meaning::Changes(e.user, AccountChange::Return),
        UserEvent::ProfileChanged(e) => Meaning::Changes(e.user, AccountChange::Profile(e)),
        UserEvent::Invited(_)
        | UserEvent::Registered(_)
        | UserEvent::SuspendedAgain(_)
        | UserEvent::Offboarded(_)
        | UserEvent::HandedOver(_) => Meaning::Nothing,
    }
}

const fn of_credential(event: CredentialEvent<'_>) -> Meaning<'_> {
    match event {
        CredentialEvent::PasswordChanged(e) if e.has_password => {
            Meaning::Changes(e.user, AccountChange::NewPassword)
        }
        CredentialEvent::PasswordChanged(e) => Meaning::Changes(e.user, AccountChange::RemovedPassword),
        CredentialEvent::TokenIssued(e) => Meaning::Changes(e.user, AccountChange::NewToken),
        CredentialEvent::LinkMade(e) => Meaning::Changes(e.user, AccountChange::NewLink),
        CredentialEvent::LinkUsed(_)
        | CredentialEvent::TokenRenewed(_)
        | CredentialEvent::TokenKept(_)
        | CredentialEvent::TokenRevoked(_)
        | CredentialEvent::SessionEnded(_)
        | CredentialEvent::SessionsEnded(_) => Meaning::Nothing,
    }
}

/// An escalation's access starts by the event of its grant.
const fn of_escalation(event: EscalationEvent<'_>) -> Meaning<'_> {
    match event {
        EscalationEvent::EligibilityGiven(e) => Meaning::Starts(Start::Eligibility(&e.eligibility)),
        EscalationEvent::EligibilityWithdrawn(_) | EscalationEvent::Revoked(_) => {
            Meaning::Ends(End::Escalation)
        }
        EscalationEvent::Requested(_)
        | EscalationEvent::Clamped(_)
        | EscalationEvent::Denied(_)
        | EscalationEvent::Approved(_)
        | EscalationEvent::Activated(_)
        | EscalationEvent::AlarmRaised(_)
        | EscalationEvent::Extended(_)
        | EscalationEvent::Cancelled(_)
        | EscalationEvent::Expired(_)
        | EscalationEvent::Reviewed(_)
        | EscalationEvent::Notified(_)
        | EscalationEvent::DirectReported(_)
        | EscalationEvent::DirectEnded(_)
        | EscalationEvent::EndConfirmed(_)
        | EscalationEvent::ClusterLinked(_) => Meaning::Nothing,
    }
}
