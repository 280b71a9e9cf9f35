//! The registry of event types. One line here defines an event: the enum variant, type name, version, decoder and
//! schema all result from it, and every `match` on [`Event`] without the new variant stops compiling.
//!
//! A released version is frozen, except that it may gain an optional member. Any other change needs a new version: the
//! old struct stays, with a `From` to the current one, and `upcast` names it in the registry. It is converted when it
//! is read.

use crate::areas::{
    agent::*, app::*, catalog::*, credential::*, escalation::*, grant::*, group::*, history::*,
    installation::*, module::*, object::*, operations::*, role::*, user::*,
};

/// The maximum size of a payload, in bytes.
pub const PAYLOAD_BYTES_MAX: usize = 256 * 1024;

/// A payload that can't be read. Readers must stop at it and never skip it.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    /// The type is not in this build's registry.
    #[error("this version of Charter does not know the event type `{0}`")]
    UnknownType(String),
    /// The type is known, but not this version of it.
    #[error("this version of Charter does not know version {schema} of the event type `{type_name}`")]
    UnknownSchema {
        /// The event type.
        type_name: String,
        /// The version that is not known.
        schema: u16,
    },
    /// The payload does not match the version's format.
    #[error("the payload of a `{type_name}` event can't be read")]
    Payload {
        /// The event type.
        type_name: &'static str,
        /// Why it can't be read.
        #[source]
        source: serde_json::Error,
    },
}

/// An event type of the registry.
#[derive(Debug, Clone, Copy)]
pub struct EventType {
    /// The type name: `<area>.<past tense>`.
    pub name: &'static str,
    /// The version that this build writes.
    pub schema: u16,
    /// Older versions, which are read as the current one.
    pub upcast: &'static [u16],
    /// The name of the payload's struct, for documentation.
    pub payload: &'static str,
}

/// Checks the encoding of a payload once, which is faster than checking each of its strings.
fn from_json<T: serde::de::DeserializeOwned>(payload: &[u8]) -> Result<T, serde_json::Error> {
    serde_json::from_str(
        std::str::from_utf8(payload).map_err(<serde_json::Error as serde::de::Error>::custom)?,
    )
}

macro_rules! registry {
    ($( $name:literal v $version:literal $variant:ident $(, upcast { $($old:literal => $old_type:ty),+ })? ;)+) => {
        /// An event of any type.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[expect(missing_docs, reason = "each variant is documented at its payload")]
        pub enum Event { $($variant($variant)),+ }

        /// All event types, in the order of the registry.
        pub const EVENT_TYPES: &[EventType] = &[
            $(EventType {
                name: $name,
                schema: $version,
                upcast: &[$($($old),+)?],
                payload: stringify!($variant),
            }),+
        ];

        impl Event {
            /// Returns the type name, such as `grant.issued`.
            pub const fn type_name(&self) -> &'static str {
                match self { $(Self::$variant(_) => $name),+ }
            }

            /// Returns the version that this build writes.
            pub const fn schema(&self) -> u16 {
                match self { $(Self::$variant(_) => $version),+ }
            }

            /// Returns the payload as JSON bytes. These are stored, hashed and published.
            ///
            /// # Errors
            /// Only what `serde_json` reports; no payload defined here can cause it.
            pub fn encode(&self) -> Result<Vec<u8>, serde_json::Error> {
                match self { $(Self::$variant(payload) => serde_json::to_vec(payload)),+ }
            }

            /// Reads a payload of any released version as the current version.
            ///
            /// # Errors
            /// [`DecodeError`] when the type, its version or the payload is not known.
            pub fn decode(type_name: &str, schema: u16, payload: &[u8]) -> Result<Self, DecodeError> {
                match type_name {
                    $($name => match schema {
                        $version => from_json::<$variant>(payload).map(Self::$variant),
                        $($($old => from_json::<$old_type>(payload)
                            .map(|old| Self::$variant(old.into())),)+)?
                        _ => return Err(DecodeError::UnknownSchema { type_name: type_name.to_owned(), schema }),
                    }
                    .map_err(|source| DecodeError::Payload { type_name: $name, source }),)+
                    _ => Err(DecodeError::UnknownType(type_name.chars().take(128).collect())),
                }
            }
        }

        $(impl From<$variant> for Event {
            fn from(payload: $variant) -> Self {
                Self::$variant(payload)
            }
        })+

        /// Returns the JSON Schema of every version of every payload: type name, version, schema.
        #[cfg(feature = "schema")]
        pub fn schemas() -> Vec<(&'static str, u16, schemars::Schema)> {
            vec![
                $($($(($name, $old, schemars::schema_for!($old_type)),)+)?
                ($name, $version, schemars::schema_for!($variant)),)+
            ]
        }
    };
}

/// Defines the registry by area, and the view by which consumers match an area as a whole.
macro_rules! areas {
    ($($area:ident($view:ident) {
        $($short:ident = $name:literal v $version:literal $variant:ident $(, upcast $old:tt)? ;)+
    })+) => {
        registry! { $($($name v $version $variant $(, upcast $old)?;)+)+ }

        /// An event, by the area it belongs to. A consumer names the areas that don't concern it, and matches the
        /// events of the others. So a new event stops only those consumers from compiling that care about its area.
        #[derive(Debug, Clone, Copy)]
        #[expect(missing_docs, reason = "each variant is named after its area")]
        pub enum Area<'a> {
            $($area($view<'a>)),+
        }

        $(
            #[doc = concat!("An event of [`Area::", stringify!($area), "`].")]
            #[derive(Debug, Clone, Copy)]
            #[expect(missing_docs, reason = "each variant is documented at its payload")]
            pub enum $view<'a> {
                $($short(&'a $variant)),+
            }
        )+

        impl Event {
            /// Returns the event by its area.
            pub const fn area(&self) -> Area<'_> {
                match self { $($(Self::$variant(payload) => Area::$area($view::$short(payload)),)+)+ }
            }
        }
    };
}

areas! {
    Installation(InstallationEvent) {
        Created = "installation.created" v 1 InstallationCreated;
    }
    Catalog(CatalogEvent) {
        PermissionsRegistered = "catalog.permissions_registered" v 1 PermissionsRegistered;
        PermissionsDeprecated = "catalog.permissions_deprecated" v 1 PermissionsDeprecated;
        PermissionsRemoved = "catalog.permissions_removed" v 1 PermissionsRemoved;
        ObjectTypesRegistered = "catalog.object_types_registered" v 1 ObjectTypesRegistered;
        ObjectTypesRemoved = "catalog.object_types_removed" v 1 ObjectTypesRemoved;
    }
    Role(RoleEvent) {
        Created = "role.created" v 1 RoleCreated;
        Renamed = "role.renamed" v 1 RoleRenamed;
        PermissionsChanged = "role.permissions_changed" v 1 RolePermissionsChanged;
        Deleted = "role.deleted" v 1 RoleDeleted;
    }
    Group(GroupEvent) {
        Created = "group.created" v 1 GroupCreated;
        Renamed = "group.renamed" v 1 GroupRenamed;
        SlugChanged = "group.slug_changed" v 1 GroupSlugChanged;
        ExternalIdChanged = "group.external_id_changed" v 1 GroupExternalIdChanged;
        MemberAdded = "group.member_added" v 1 GroupMemberAdded;
        MemberRemoved = "group.member_removed" v 1 GroupMemberRemoved;
        Deleted = "group.deleted" v 1 GroupDeleted;
    }
    Grant(GrantEvent) {
        Issued = "grant.issued" v 1 GrantIssued;
        Revoked = "grant.revoked" v 1 GrantRevoked;
        Ended = "grant.ended" v 1 GrantEnded;
        Expired = "grant.expired" v 1 GrantExpired;
        KeysRemoved = "grant.keys_removed" v 1 GrantKeysRemoved;
    }
    Object(ObjectEvent) {
        Created = "object.created" v 1 ObjectCreated;
        Renamed = "object.renamed" v 1 ObjectRenamed;
        Moved = "object.moved" v 1 ObjectMoved;
        Transferred = "object.transferred" v 1 ObjectTransferred;
        InheritanceChanged = "object.inheritance_changed" v 1 ObjectInheritanceChanged;
        Deleted = "object.deleted" v 1 ObjectDeleted;
    }
    User(UserEvent) {
        Invited = "user.invited" v 1 UserInvited;
        Registered = "user.registered" v 1 UserRegistered;
        ProfileChanged = "user.profile_changed" v 1 UserProfileChanged;
        Suspended = "user.suspended" v 1 UserSuspended;
        Reactivated = "user.reactivated" v 1 UserReactivated;
        DeletionScheduled = "user.deletion_scheduled" v 1 UserDeletionScheduled;
        DeletionCancelled = "user.deletion_cancelled" v 1 UserDeletionCancelled;
        Erased = "user.erased" v 1 UserErased;
    }
    Credential(CredentialEvent) {
        PasswordChanged = "credential.password_changed" v 1 CredentialPasswordChanged;
        TokenIssued = "credential.token_issued" v 1 CredentialTokenIssued;
        TokenRenewed = "credential.token_renewed" v 1 CredentialTokenRenewed;
        TokenRevoked = "credential.token_revoked" v 1 CredentialTokenRevoked;
        SessionEnded = "credential.session_ended" v 1 CredentialSessionEnded;
        SessionsEnded = "credential.sessions_ended" v 1 CredentialSessionsEnded;
    }
    Operations(OperationsEvent) {
        ProjectionRebuilt = "operations.projection_rebuilt" v 1 ProjectionRebuilt;
        ProjectionSkipped = "operations.projection_skipped" v 1 ProjectionSkipped;
        BackupTaken = "operations.backup_taken" v 1 BackupTaken;
        BackupRestored = "operations.backup_restored" v 1 BackupRestored;
        ClockCorrected = "operations.clock_corrected" v 1 ClockCorrected;
    }
    History(HistoryEvent) {
        Undone = "history.undone" v 1 HistoryUndone;
        SetApplied = "history.set_applied" v 1 HistorySetApplied;
    }
    Module(ModuleEvent) {
        Installed = "module.installed" v 1 ModuleInstalled;
        Upgraded = "module.upgraded" v 1 ModuleUpgraded;
        Assigned = "module.assigned" v 1 ModuleAssigned;
        Connected = "module.connected" v 1 ModuleConnected;
        Disconnected = "module.disconnected" v 1 ModuleDisconnected;
        Acted = "module.acted" v 1 ModuleActed;
        UninstallRequested = "module.uninstall_requested" v 1 ModuleUninstallRequested;
        UninstallRefused = "module.uninstall_refused" v 1 ModuleUninstallRefused;
        UninstallAbandoned = "module.uninstall_abandoned" v 1 ModuleUninstallAbandoned;
        DataDeleted = "module.data_deleted" v 1 ModuleDataDeleted;
        Uninstalled = "module.uninstalled" v 1 ModuleUninstalled;
    }
    Agent(AgentEvent) {
        BootstrapIssued = "agent.bootstrap_issued" v 1 AgentBootstrapIssued;
        Enrolled = "agent.enrolled" v 1 AgentEnrolled;
        RotationRequested = "agent.rotation_requested" v 1 AgentRotationRequested;
        CredentialRotated = "agent.credential_rotated" v 1 AgentCredentialRotated;
        SupersededCredentialUsed = "agent.superseded_credential_used" v 1 AgentSupersededCredentialUsed;
        Connected = "agent.connected" v 1 AgentConnected;
        JobQueued = "agent.job_queued" v 1 AgentJobQueued;
        JobStarted = "agent.job_started" v 1 AgentJobStarted;
        JobProgressed = "agent.job_progressed" v 1 AgentJobProgressed;
        JobFinished = "agent.job_finished" v 1 AgentJobFinished;
        Disconnected = "agent.disconnected" v 1 AgentDisconnected;
        FleetSuspended = "agent.fleet_suspended" v 1 AgentFleetSuspended;
        BootstrapRevoked = "agent.bootstrap_revoked" v 1 AgentBootstrapRevoked;
        CredentialRevoked = "agent.credential_revoked" v 1 AgentCredentialRevoked;
        Removed = "agent.removed" v 1 AgentRemoved;
    }
    Escalation(EscalationEvent) {
        EligibilityGiven = "escalation.eligibility_given" v 1 EligibilityGiven;
        Requested = "escalation.requested" v 1 EscalationRequested;
        Clamped = "escalation.clamped" v 1 EscalationClamped;
        Denied = "escalation.denied" v 1 EscalationDenied;
        Approved = "escalation.approved" v 1 EscalationApproved;
        Activated = "escalation.activated" v 1 EscalationActivated;
        AlarmRaised = "escalation.alarm_raised" v 1 EscalationAlarmRaised;
        Extended = "escalation.extended" v 1 EscalationExtended;
        Revoked = "escalation.revoked" v 1 EscalationRevoked;
        Cancelled = "escalation.cancelled" v 1 EscalationCancelled;
        Expired = "escalation.expired" v 1 EscalationExpired;
        Reviewed = "escalation.reviewed" v 1 EscalationReviewed;
        EligibilityWithdrawn = "escalation.eligibility_withdrawn" v 1 EligibilityWithdrawn;
        Notified = "escalation.notified" v 1 EscalationNotified;
    }
    App(AppEvent) {
        DeployStarted = "app.deploy_started" v 1 AppDeployStarted;
        Deployed = "app.deployed" v 1 AppDeployed;
        RolledBack = "app.rolled_back" v 1 AppRolledBack;
    }
}

#[cfg(test)]
pub mod upcasting;
