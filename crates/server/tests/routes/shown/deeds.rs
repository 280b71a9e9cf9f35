//! The kinds of request that the search sends. The function of each kind returns the request together with the sentence
//! that the history must have for it. A new command does not compile until it is in the table below.

use super::world::{Sent, World};
use charter_commands::Command;

macro_rules! deeds {
    (
        $($weight:literal $deed:ident => $build:ident [$($command:ident)*];)+
        rare [$($rare:ident)+];
        $(_ $why:literal [$($other:ident)+];)+
    ) => {
        /// The commands with which each world ends.
        pub(super) const RARE: &[&str] = &[$(stringify!($rare)),+];

        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Deed { $($deed),+ }

        impl Deed {
            pub(super) const ALL: &[Self] = &[$(Self::$deed),+];

            /// How often the deed is chosen.
            pub(super) const fn weight(self) -> usize {
                match self { $(Self::$deed => $weight),+ }
            }

            /// Returns a request with its expected sentence, unless the world lacks what the deed needs.
            pub(super) fn request(self, world: &mut World) -> Option<Sent> {
                match self { $(Self::$deed => world.$build()),+ }
            }

            /// Returns the deed that sends a command, or else who sends it.
            #[expect(dead_code, reason = "the compiler demands a value for each command")]
            const fn of(command: &Command) -> Result<Self, &'static str> {
                match command {
                    $($(Command::$command(_) => Ok(Self::$deed),)*)+
                    $(Command::$rare(_))|+ => Err("`rare_commands.rs`"),
                    $($(Command::$other(_))|+ => Err($why),)+
                }
            }
        }
    };
}

deeds! {
    1 ApplyCatalog => apply_catalog [ApplyCatalog ApplyCatalogFile];
    2 CreateRole => create_role [CreateRole];
    4 ChangeRole => change_role [ChangeRole];
    1 DeleteRole => delete_role [DeleteRole];
    2 CreateGroup => create_group [CreateGroup];
    1 RenameGroup => rename_group [RenameGroup];
    1 ChangeGroupSlug => change_group_slug [ChangeGroupSlug];
    1 SetGroupExternalId => set_group_external_id [SetGroupExternalId];
    1 DeleteGroup => delete_group [DeleteGroup];
    9 AddMember => add_member [AddMember];
    3 RemoveMember => remove_member [RemoveMember];
    5 CreateObject => create_object [CreateObject];
    2 RenameObject => rename_object [RenameObject];
    4 MoveObject => move_object [MoveObject];
    2 TransferObject => transfer_object [TransferObject];
    3 SetInheritance => set_inheritance [SetInheritance];
    2 DeleteObject => delete_object [DeleteObject];
    16 IssueGrant => issue_grant [IssueGrant];
    3 RevokeGrant => revoke_grant [RevokeGrant];
    4 SwapGrants => swap_grants [CommandBatch];
    2 SetCeiling => set_ceiling [SetCeiling];
    2 RemoveCeiling => remove_ceiling [RemoveCeiling];
    1 DeclareHome => declare_home [DeclareHome];
    4 ApplyChanges => apply_changes [ApplyChanges];
    3 Undo => undo [Undo];
    4 GiveEligibility => give_eligibility [GiveEligibility];
    2 WithdrawEligibility => withdraw_eligibility [WithdrawEligibility];
    5 RequestEscalation => request_escalation [RequestEscalation];
    5 ActOnEscalation => act_on_escalation [ActOnEscalation];
    3 OpenAccessRequest => open_access_request [OpenAccessRequest];
    4 AnswerAccessRequest => answer_access_request [GrantAccessRequest DeclineAccessRequest WithdrawAccessRequest];
    1 StartReview => start_review [StartAccessReview];
    3 AnswerReview => answer_review [AnswerAccessReview];
    1 ChangeReview => change_review [ChangeAccessReview];
    1 CloseReview => close_review [CloseAccessReview];
    3 RegisterUser => register_user [RegisterUser];
    4 InviteUser => invite_user [InviteUser];
    2 AcceptInvitation => accept_invitation [AcceptInvitation];
    2 RenewInvitation => renew_invitation [RenewInvitation];
    2 WithdrawInvitation => withdraw_invitation [WithdrawInvitation];
    2 RenameUser => rename_user [EditUser];
    2 CopyAccess => copy_access [];
    1 HandOver => hand_over [HandOver];
    3 SuspendUser => suspend_user [SuspendUser];
    2 SuspendByDirectory => suspend_by_directory [];
    6 ReactivateUser => reactivate_user [ReactivateUser];
    1 ScheduleDeletion => schedule_deletion [ScheduleDeletion];
    2 CancelDeletion => cancel_deletion [CancelDeletion];
    3 OffboardUser => offboard_user [OffboardUser LockOut];
    1 SetPassword => set_password [ChangePassword];
    2 SendResetLink => send_reset_link [SendResetLink];
    3 UseResetLink => use_reset_link [UseResetLink];
    1 EndSessions => end_sessions [EndSessions EndListedSessions];
    1 IssueToken => issue_token [IssueToken];
    1 RevokeToken => revoke_token [RevokeToken];
    1 CreateIntegration => create_integration [CreateIntegration];
    1 ChangeIntegration => change_integration [ChangeIntegration];
    1 IssueBootstrapToken => issue_bootstrap_token [IssueBootstrapToken];
    1 RotateKeys => rotate_keys [RotateKeys];

    rare [
        RemovePermissions RemoveNamespace RemoveObjectType KeepToken RenewToken AcceptAccounts ConfirmIdentity AddFactor
        RemoveFactors EndSession StateRevision StartSync RepairDifferences ApplyGuardedChanges ConfirmRows
        RemoveIntegration LinkCluster InstallModule UpgradeModule RecordModuleAction RequestUninstall AbandonUninstall
        EnrollAgent QueueJob CancelJob RequestRotation RevokeAgent StartDeploy SkipEvent RecoverAdministrator
        CorrectClock
    ];

    // The search lets time pass, and then expects one of the sentences in `OF_TIME`.
    _ "the server" [
        ExpireGrants ExpireEscalations LapseAccessRequests EraseUser RepeatAccessReview RemindReviewers
        SettleAccessReview
    ];
    // Only programs send these commands. The tests of each feature check its entries in the history.
    _ "a server that starts" [ChangeFormat CreateInstallation UpsertCoreCatalog Setup];
    _ "a server that has finished an operation" [RecordRebuild RecordBackup RecordRestore];
    _ "the host of modules" [AssignModule ReportModule ContinueUninstall];
    _ "the host of agents" [ReportAgent DisconnectAgent RecordSupersededUse EndQueuedJobs];
    _ "the host of deploys" [RecordSwitch];
    _ "a cluster" [ReportDirectEscalation ConfirmEscalationEnd];
    _ "a webhook" [RecordNotified];
}

pub(super) const OF_TIME: [&str; 7] = [
    "the grant to * expired",
    "the deny to * expired",
    "the escalation of * expired",
    "system made * changes",
    "system erased *",
    "* access review *",
    "* request *",
];
