//! The registry of event types, and their payloads, one file for each area. One line here defines an event: the enum
//! variant, type name, version, decoder, schema and export all result from it, and every `match` on its area without
//! the new variant stops compiling.
//!
//! An area under `features` changes no access, so consumers match all of those in one arm, [`Area::Feature`].
//! Escalation is potential access, and belongs to the core.
//!
//! A released version never changes. A new member makes a new version: the old struct moves to `old_versions.rs`, with
//! a `From` to the current one, and `upcast` names it here. A new version is held back during a rolling upgrade. So a
//! new fact about a grant or a membership is a separate event, and access can still be taken away during an upgrade.

mod access_request;
mod access_review;
mod agent;
mod app;
mod catalog;
mod ceiling;
mod credential;
mod customer;
mod escalation;
mod factor;
mod grant;
mod group;
mod history;
mod home;
mod installation;
mod integration;
mod keeper;
mod module;
mod object;
pub(crate) mod old_versions;
mod operations;
mod role;
mod user;

pub use access_request::LapseCause;
pub use access_review::{
    AccessSource, ItemWithAccess, ReviewItem, ReviewedAccess, ReviewedEligibility, ReviewedGrant,
    ReviewedMembership, SinceLastReview, UnansweredItem,
};
pub use agent::{AgentCertificate, AgentConnection, AgentRuntime, BootstrapToken, JobOrder, JobOutcome};
pub use app::{AppClass, AppSwitch};
pub use catalog::{AliasDefinition, ObjectTypeDefinition, PermissionDefinition};
pub use escalation::{Eligibility, EscalationRequest, EscalationRules};
pub use factor::FactorKind;
pub use grant::EndedBy;
pub use group::BuiltInGroupKind;
pub use integration::{Grantee, IntegrationCounts, IntegrationResource, IntegrationRow, WithheldAccess};
pub use module::{ModuleHost, ModuleRelease};
pub use operations::KeyPurpose;
pub use role::SeededRole;

use crate::registry::{DecodeError, EventType, areas, from_json, registry};
use old_versions::{BackupRestoredV1, GroupBuiltInCreatedV1, GroupCreatedV1};

areas! {
    core {
        Installation(InstallationEvent) in installation {
            Created = "installation.created" v 1 InstallationCreated;
            FormatChanged = "installation.format_changed" v 1 FormatChanged;
        }
        Catalog(CatalogEvent) in catalog {
            PermissionsRegistered = "catalog.permissions_registered" v 1 PermissionsRegistered;
            PermissionsDeprecated = "catalog.permissions_deprecated" v 1 PermissionsDeprecated;
            PermissionsRemoved = "catalog.permissions_removed" v 1 PermissionsRemoved;
            ObjectTypesRegistered = "catalog.object_types_registered" v 1 ObjectTypesRegistered;
            ObjectTypesRemoved = "catalog.object_types_removed" v 1 ObjectTypesRemoved;
            ContainerTypesRegistered = "catalog.container_types_registered" v 1 ContainerTypesRegistered;
        }
        Role(RoleEvent) in role {
            Created = "role.created" v 1 RoleCreated;
            Renamed = "role.renamed" v 1 RoleRenamed;
            PermissionsChanged = "role.permissions_changed" v 1 RolePermissionsChanged;
            Deleted = "role.deleted" v 1 RoleDeleted;
        }
        Group(GroupEvent) in group {
            Created = "group.created" v 2 GroupCreated, upcast { 1 => GroupCreatedV1 };
            Renamed = "group.renamed" v 1 GroupRenamed;
            SlugChanged = "group.slug_changed" v 1 GroupSlugChanged;
            ExternalIdChanged = "group.external_id_changed" v 1 GroupExternalIdChanged;
            MemberAdded = "group.member_added" v 1 GroupMemberAdded;
            MemberRemoved = "group.member_removed" v 1 GroupMemberRemoved;
            Deleted = "group.deleted" v 1 GroupDeleted;
            BuiltInCreated = "group.built_in_created" v 2 GroupBuiltInCreated, upcast { 1 => GroupBuiltInCreatedV1 };
        }
        Grant(GrantEvent) in grant {
            Issued = "grant.issued" v 1 GrantIssued;
            Revoked = "grant.revoked" v 1 GrantRevoked;
            Ended = "grant.ended" v 1 GrantEnded;
            Expired = "grant.expired" v 1 GrantExpired;
            KeysRemoved = "grant.keys_removed" v 1 GrantKeysRemoved;
        }
        Object(ObjectEvent) in object {
            Created = "object.created" v 1 ObjectCreated;
            Renamed = "object.renamed" v 1 ObjectRenamed;
            Moved = "object.moved" v 1 ObjectMoved;
            Transferred = "object.transferred" v 1 ObjectTransferred;
            InheritanceChanged = "object.inheritance_changed" v 1 ObjectInheritanceChanged;
            Deleted = "object.deleted" v 1 ObjectDeleted;
        }
        User(UserEvent) in user {
            Invited = "user.invited" v 1 UserInvited;
            Registered = "user.registered" v 1 UserRegistered;
            ProfileChanged = "user.profile_changed" v 1 UserProfileChanged;
            Suspended = "user.suspended" v 1 UserSuspended;
            Reactivated = "user.reactivated" v 1 UserReactivated;
            DeletionScheduled = "user.deletion_scheduled" v 1 UserDeletionScheduled;
            DeletionCancelled = "user.deletion_cancelled" v 1 UserDeletionCancelled;
            Erased = "user.erased" v 1 UserErased;
            SuspendedAgain = "user.suspended_again" v 1 UserSuspendedAgain;
            Offboarded = "user.offboarded" v 1 UserOffboarded;
            HandedOver = "user.handed_over" v 1 UserHandedOver;
        }
        Credential(CredentialEvent) in credential {
            PasswordChanged = "credential.password_changed" v 1 CredentialPasswordChanged;
            TokenIssued = "credential.token_issued" v 1 CredentialTokenIssued;
            TokenRenewed = "credential.token_renewed" v 1 CredentialTokenRenewed;
            TokenKept = "credential.token_kept" v 1 CredentialTokenKept;
            TokenRevoked = "credential.token_revoked" v 1 CredentialTokenRevoked;
            SessionEnded = "credential.session_ended" v 1 CredentialSessionEnded;
            SessionsEnded = "credential.sessions_ended" v 1 CredentialSessionsEnded;
            LinkMade = "credential.link_made" v 1 CredentialLinkMade;
            LinkUsed = "credential.link_used" v 1 CredentialLinkUsed;
        }
        Operations(OperationsEvent) in operations {
            ProjectionRebuilt = "operations.projection_rebuilt" v 1 ProjectionRebuilt;
            ProjectionSkipped = "operations.projection_skipped" v 1 ProjectionSkipped;
            BackupTaken = "operations.backup_taken" v 1 BackupTaken;
            BackupRestored = "operations.backup_restored" v 2 BackupRestored, upcast { 1 => BackupRestoredV1 };
            ClockCorrected = "operations.clock_corrected" v 1 ClockCorrected;
            KeyRotated = "operations.key_rotated" v 1 KeyRotated;
        }
        History(HistoryEvent) in history {
            Undone = "history.undone" v 1 HistoryUndone;
            SetApplied = "history.set_applied" v 1 HistorySetApplied;
            GrantRestored = "history.grant_restored" v 1 HistoryGrantRestored;
        }
        Ceiling(CeilingEvent) in ceiling {
            Set = "ceiling.set" v 1 CeilingSet;
            Removed = "ceiling.removed" v 1 CeilingRemoved;
        }
        Escalation(EscalationEvent) in escalation {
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
            DirectReported = "escalation.direct_reported" v 1 DirectEscalationReported;
            DirectEnded = "escalation.direct_ended" v 1 DirectEscalationEnded;
            EndConfirmed = "escalation.end_confirmed" v 1 EscalationEndConfirmed;
            ClusterLinked = "escalation.cluster_linked" v 1 ClusterLinked;
        }
    }
    features {
        Module(ModuleEvent) in module {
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
        Agent(AgentEvent) in agent {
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
        App(AppEvent) in app {
            DeployStarted = "app.deploy_started" v 1 AppDeployStarted;
            Deployed = "app.deployed" v 1 AppDeployed;
            RolledBack = "app.rolled_back" v 1 AppRolledBack;
        }
        Integration(IntegrationEvent) in integration {
            Created = "integration.created" v 1 IntegrationCreated;
            Changed = "integration.changed" v 1 IntegrationChanged;
            ResourceAdded = "integration.resource_added" v 1 IntegrationResourceAdded;
            Acted = "integration.acted" v 1 IntegrationActed;
            Checked = "integration.checked" v 1 IntegrationChecked;
            RemovalStarted = "integration.removal_started" v 1 IntegrationRemovalStarted;
            Removed = "integration.removed" v 1 IntegrationRemoved;
            SyncStarted = "integration.sync_started" v 1 IntegrationSyncStarted;
            MaxAgeChanged = "integration.max_age_changed" v 1 IntegrationMaxAgeChanged;
            RowVanished = "integration.row_vanished" v 1 IntegrationRowVanished;
            AccessWithheld = "integration.access_withheld" v 1 IntegrationAccessWithheld;
            RowReturned = "integration.row_returned" v 1 IntegrationRowReturned;
            RowConfirmed = "integration.row_confirmed" v 1 IntegrationRowConfirmed;
        }
        AccessRequest(AccessRequestEvent) in access_request {
            Opened = "access_request.opened" v 1 AccessRequestOpened;
            Granted = "access_request.granted" v 1 AccessRequestGranted;
            Declined = "access_request.declined" v 1 AccessRequestDeclined;
            Withdrawn = "access_request.withdrawn" v 1 AccessRequestWithdrawn;
            Lapsed = "access_request.lapsed" v 1 AccessRequestLapsed;
        }
        Factor(FactorEvent) in factor {
            Added = "factor.added" v 1 FactorAdded;
            Removed = "factor.removed" v 1 FactorRemoved;
        }
        AccessReview(AccessReviewEvent) in access_review {
            Started = "access_review.started" v 1 AccessReviewStarted;
            ItemsListed = "access_review.items_listed" v 1 AccessReviewItemsListed;
            Answered = "access_review.answered" v 1 AccessReviewAnswered;
            TermsSet = "access_review.terms_set" v 1 AccessReviewTermsSet;
            CeilingsListed = "access_review.ceilings_listed" v 1 AccessReviewCeilingsListed;
            Reminded = "access_review.reminded" v 1 AccessReviewReminded;
            Settled = "access_review.settled" v 1 AccessReviewSettled;
            Checked = "access_review.checked" v 1 AccessReviewChecked;
            Closed = "access_review.closed" v 1 AccessReviewClosed;
        }
        Home(HomeEvent) in home {
            Declared = "home.declared" v 1 HomeDeclared;
            RuleSet = "home.rule_set" v 1 HomeRuleSet;
        }
        Keeper(KeeperEvent) in keeper {
            Replaced = "keeper.replaced" v 1 KeeperReplaced;
            Distrusted = "keeper.distrusted" v 1 KeeperDistrusted;
        }
        Customer(CustomerEvent) in customer {
            Created = "customer.created" v 1 CustomerCreated;
            Ended = "customer.ended" v 1 CustomerEnded;
        }
    }
}
