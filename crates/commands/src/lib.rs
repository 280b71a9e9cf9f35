//! Commands, their guards, and the events that result from them.
//!
//! Pure and sync. Owns every rule on who may change what. Must not know where events are stored, how a request
//! arrived, or what time it is: the caller passes the time, the ids and the limits. This crate writes nothing. A
//! command is decided against one [`Policy`], and the result is a list of events or a
//! [`Refusal`].
//!
//! The list at the end of this file has one line for each command. [`Command`], the dispatch and the export follow from
//! it.

mod access_request_lapses;
pub mod access_requests;
pub mod agents;
mod applicability;
pub mod apps;
mod authorize;
mod batch;
pub mod catalog;
pub mod changes;
mod command;
mod confinement;
mod context;
pub mod core_catalog;
pub mod credentials;
mod decide;
mod delegation;
pub mod escalations;
mod free_text;
pub mod grants;
pub mod groups;
mod guard;
pub mod history;
pub mod installation;
pub mod integrations;
mod issuer_limit;
mod item_result;
mod last_administrator;
mod limits;
pub mod modules;
pub mod objects;
pub mod offboarding;
pub mod operations;
mod purpose;
mod recorded_reason;
mod refusal;
mod reserved;
pub mod roles;
pub mod users;

pub use agents::{AGENTS_MAX, AgentReport};
pub use apps::PlannedSwitch;
pub use batch::{BATCH_COMMANDS_MAX, BatchStep};
pub use context::{CommandEvents, Context, Ids};
pub use decide::decide;
pub use escalations::{EscalationAction, EscalationPlan, EscalationTarget, effective_rules, may_report_on};
pub use guard::Guard;
#[cfg(feature = "mutants")]
pub use guard::{Guards, STAGED_EVENTS};
pub use history::{NotUndoable, NotUndoableReason, REASONS_LISTED_MAX, UNDO_EVENTS_MAX, UndoBlocker};
pub use integrations::{ACTS_FOR_GROUPS_MAX, DEFAULT_QUOTA, INTEGRATIONS_MAX};
pub use issuer_limit::link_exceeds_issuer;
pub use limits::Limits;
pub use modules::{MODULES_MAX, ModuleReport, UninstallPlan, module_with_files_of, require_may_install};
pub use operations::CLOCK_TOLERANCE_MICROS;
pub use recorded_reason::{Purpose, RecordedReason, Undoes};
pub use refusal::{Class, Code, REFUSALS, Refusal};

use charter_policy::Policy;
use command::commands;

commands! {
    "installation.create" installation::CreateInstallation;
    "installation.upsert_core_catalog" installation::UpsertCoreCatalog;
    "installation.setup" installation::Setup;
    "installation.recover_administrator" installation::RecoverAdministrator;
    "catalog.apply" catalog::ApplyCatalog;
    "catalog.remove_permissions" catalog::RemovePermissions;
    "catalog.remove_namespace" catalog::RemoveNamespace;
    "module.install" modules::InstallModule;
    "module.upgrade" modules::UpgradeModule;
    "module.assign" modules::AssignModule;
    "module.report" modules::ReportModule;
    "module.record_action" modules::RecordModuleAction;
    "module.request_uninstall" modules::RequestUninstall;
    "module.abandon_uninstall" modules::AbandonUninstall;
    "module.continue_uninstall" modules::ContinueUninstall;
    "agent.issue_bootstrap_token" agents::IssueBootstrapToken;
    "agent.enroll" agents::EnrollAgent;
    "agent.request_rotation" agents::RequestRotation;
    "agent.revoke" agents::RevokeAgent;
    "agent.report" agents::ReportAgent;
    "agent.disconnect" agents::DisconnectAgent;
    "agent.record_superseded_use" agents::RecordSupersededUse;
    "agent.queue_job" agents::QueueJob;
    "agent.cancel_job" agents::CancelJob;
    "agent.end_queued_jobs" agents::EndQueuedJobs;
    "app.start_deploy" apps::StartDeploy;
    "app.record_switch" apps::RecordSwitch;
    "integration.create" integrations::CreateIntegration;
    "integration.change" integrations::ChangeIntegration;
    "integration.remove" integrations::RemoveIntegration;
    "escalation.give_eligibility" escalations::GiveEligibility;
    "escalation.withdraw_eligibility" escalations::WithdrawEligibility;
    "escalation.request" escalations::RequestEscalation;
    "escalation.act" escalations::ActOnEscalation;
    "escalation.expire" escalations::ExpireEscalations;
    "escalation.record_notified" escalations::RecordNotified;
    "escalation.report_direct" escalations::ReportDirectEscalation;
    "escalation.confirm_end" escalations::ConfirmEscalationEnd;
    "escalation.link_cluster" escalations::LinkCluster;
    "access_request.open" access_requests::OpenAccessRequest;
    "access_request.grant" access_requests::GrantAccessRequest;
    "access_request.decline" access_requests::DeclineAccessRequest;
    "access_request.withdraw" access_requests::WithdrawAccessRequest;
    "access_request.lapse" access_request_lapses::LapseAccessRequests;
    "role.create" roles::CreateRole;
    "role.change" roles::ChangeRole;
    "role.delete" roles::DeleteRole;
    "group.create" groups::CreateGroup;
    "group.rename" groups::RenameGroup;
    "group.change_slug" groups::ChangeGroupSlug;
    "group.set_external_id" groups::SetGroupExternalId;
    "group.delete" groups::DeleteGroup;
    "group.add_member" groups::AddMember;
    "group.remove_member" groups::RemoveMember;
    "object.create" objects::CreateObject;
    "object.rename" objects::RenameObject;
    "object.move" objects::MoveObject;
    "object.transfer" objects::TransferObject;
    "object.set_inheritance" objects::SetInheritance;
    "object.delete" objects::DeleteObject;
    "grant.issue" grants::IssueGrant;
    "grant.revoke" grants::RevokeGrant;
    "grant.expire" grants::ExpireGrants;
    "user.register" users::RegisterUser;
    "user.invite" users::InviteUser;
    "user.accept_invitation" users::AcceptInvitation;
    "user.renew_invitation" users::RenewInvitation;
    "user.withdraw_invitation" users::WithdrawInvitation;
    "user.edit" users::EditUser;
    "user.confirm_identity" users::ConfirmIdentity;
    "user.suspend" users::SuspendUser;
    "user.reactivate" users::ReactivateUser;
    "user.schedule_deletion" users::ScheduleDeletion;
    "user.cancel_deletion" users::CancelDeletion;
    "user.erase" users::EraseUser;
    "user.offboard" offboarding::OffboardUser;
    "credential.change_password" credentials::ChangePassword;
    "credential.issue_token" credentials::IssueToken;
    "credential.renew_token" credentials::RenewToken;
    "credential.revoke_token" credentials::RevokeToken;
    "credential.end_session" credentials::EndSession;
    "credential.end_sessions" credentials::EndSessions;
    "credential.end_listed_sessions" credentials::EndListedSessions;
    "credential.send_reset_link" credentials::SendResetLink;
    "credential.use_reset_link" credentials::UseResetLink;
    "operations.record_rebuild" operations::RecordRebuild;
    "operations.record_backup" operations::RecordBackup;
    "operations.record_restore" operations::RecordRestore;
    "operations.skip_event" operations::SkipEvent;
    "operations.correct_clock" operations::CorrectClock;
    "history.undo" history::Undo;
    "changes.apply" changes::ApplyChanges;
    "several" batch::CommandBatch;
}
