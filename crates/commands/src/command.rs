//! The registry of commands, one line each. It generates the enum, the names for logs and previews, and the dispatch.

use crate::{
    agents::*,
    apps::*,
    batch::CommandBatch,
    catalog::*,
    context::{CommandEvents, Context},
    credentials::*,
    escalations::*,
    grants::*,
    groups::*,
    history::*,
    installation::*,
    modules::*,
    objects::*,
    operations::*,
    refusal::Refusal,
    roles::*,
    users::*,
};
use charter_policy::Policy;

/// A command that can be decided. The file of each command holds the struct, its refusals and its rules.
pub(crate) trait Decide {
    /// Decides the command against the policy.
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal>;
}

macro_rules! commands {
    ($($name:literal $command:ident;)+) => {
        /// Every change that can be requested.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum Command { $($command($command)),+ }

        impl Command {
            /// The names of all commands.
            pub const NAMES: &'static [&'static str] = &[$($name),+];

            /// The command's name, such as `grant.issue`.
            pub const fn name(&self) -> &'static str {
                match self { $(Self::$command(_) => $name),+ }
            }

            /// Applies the rules of the contained command.
            pub(crate) fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
                match self { $(Self::$command(command) => Decide::decide(command, policy, ctx)),+ }
            }
        }

        $(impl From<$command> for Command {
            fn from(command: $command) -> Self {
                Self::$command(command)
            }
        })+
    };
}

commands! {
    "installation.create" CreateInstallation;
    "installation.upsert_core_catalog" UpsertCoreCatalog;
    "installation.setup" Setup;
    "installation.recover_administrator" RecoverAdministrator;
    "catalog.apply" ApplyCatalog;
    "catalog.remove_permissions" RemovePermissions;
    "catalog.remove_namespace" RemoveNamespace;
    "module.install" InstallModule;
    "module.upgrade" UpgradeModule;
    "module.assign" AssignModule;
    "module.report" ReportModule;
    "module.record_action" RecordModuleAction;
    "module.request_uninstall" RequestUninstall;
    "module.abandon_uninstall" AbandonUninstall;
    "module.continue_uninstall" ContinueUninstall;
    "agent.issue_bootstrap_token" IssueBootstrapToken;
    "agent.enroll" EnrollAgent;
    "agent.request_rotation" RequestRotation;
    "agent.revoke" RevokeAgent;
    "agent.report" ReportAgent;
    "agent.disconnect" DisconnectAgent;
    "agent.record_superseded_use" RecordSupersededUse;
    "agent.queue_job" QueueJob;
    "agent.cancel_job" CancelJob;
    "agent.end_queued_jobs" EndQueuedJobs;
    "app.start_deploy" StartDeploy;
    "app.record_switch" RecordSwitch;
    "escalation.give_eligibility" GiveEligibility;
    "escalation.withdraw_eligibility" WithdrawEligibility;
    "escalation.request" RequestEscalation;
    "escalation.act" ActOnEscalation;
    "escalation.expire" ExpireEscalations;
    "escalation.record_notified" RecordNotified;
    "role.create" CreateRole;
    "role.change" ChangeRole;
    "role.delete" DeleteRole;
    "group.create" CreateGroup;
    "group.rename" RenameGroup;
    "group.change_slug" ChangeGroupSlug;
    "group.set_external_id" SetGroupExternalId;
    "group.delete" DeleteGroup;
    "group.add_member" AddMember;
    "group.remove_member" RemoveMember;
    "object.create" CreateObject;
    "object.rename" RenameObject;
    "object.move" MoveObject;
    "object.transfer" TransferObject;
    "object.set_inheritance" SetInheritance;
    "object.delete" DeleteObject;
    "grant.issue" IssueGrant;
    "grant.revoke" RevokeGrant;
    "grant.expire" ExpireGrants;
    "user.register" RegisterUser;
    "user.invite" InviteUser;
    "user.accept_invitation" AcceptInvitation;
    "user.renew_invitation" RenewInvitation;
    "user.withdraw_invitation" WithdrawInvitation;
    "user.edit" EditUser;
    "user.confirm_identity" ConfirmIdentity;
    "user.suspend" SuspendUser;
    "user.reactivate" ReactivateUser;
    "user.schedule_deletion" ScheduleDeletion;
    "user.cancel_deletion" CancelDeletion;
    "user.erase" EraseUser;
    "credential.change_password" ChangePassword;
    "credential.issue_token" IssueToken;
    "credential.renew_token" RenewToken;
    "credential.revoke_token" RevokeToken;
    "credential.end_session" EndSession;
    "credential.end_sessions" EndSessions;
    "credential.send_reset_link" SendResetLink;
    "credential.use_reset_link" UseResetLink;
    "operations.record_rebuild" RecordRebuild;
    "operations.record_backup" RecordBackup;
    "operations.record_restore" RecordRestore;
    "operations.skip_event" SkipEvent;
    "operations.correct_clock" CorrectClock;
    "history.undo" Undo;
    "several" CommandBatch;
}
