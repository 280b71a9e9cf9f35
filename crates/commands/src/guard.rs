//! The list of guards: the rules that prevent callers from using the permission system to gain permissions.
//!
//! Each guard runs through [`Context::guard`](crate::Context), so that a test can disable them one by one and verify
//! that a case then fails. Only the feature `mutants` includes this switch.

macro_rules! guards {
    ($($(#[$doc:meta])* $name:ident),+ $(,)?) => {
        /// One guard. `docs/concepts/guards.md` explains the guards.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Guard { $($(#[$doc])* $name),+ }

        impl Guard {
            /// Every guard, in the order of the list.
            pub const ALL: &'static [Self] = &[$(Self::$name),+];
        }
    };
}

guards! {
    /// The caller has the permission that the command requires (see `docs/concepts/guards.md`).
    CommandPermission,
    /// The account of the caller is active.
    ActiveCaller,
    /// Only the control plane sends this command.
    SystemOnly,
    /// A resource that the caller may not see is reported like a missing one.
    HideExistence,
    /// The target still has the version of `If-Match`.
    IfMatch,
    /// To issue a grant, the caller holds its content over its reach.
    HoldToIssue,
    /// Only an administrator denies access to the owner of the object itself.
    OwnerDenied,
    /// A built-in group takes only allows on objects.
    BuiltInGroupTakesAllows,
    /// To share with all people, the caller holds `core.grant.manage` platform-wide.
    ShareWithAllPeople,
    /// The role `owner` is assigned only by creation and transfer.
    OwnerRoleNotGiven,
    /// An identical grant is not issued twice.
    NoDuplicateGrant,
    /// The number of grants of one subject on one scope is limited.
    GrantsPerSubject,
    /// A role is assigned only on the scopes that it allows.
    RoleScope,
    /// A permission fits the type of the object.
    PermissionFitsType,
    /// A deny contains permission keys, not roles.
    DenyNamesKeys,
    /// A deprecated permission is not granted again.
    NotDeprecated,
    /// A grant starts before it expires, and expires in the future.
    GrantPeriod,
    /// To revoke a grant, the caller holds its content over its reach.
    HoldToRevoke,
    /// To lift a deny, the caller holds its keys permanently.
    HoldPermanentlyToLiftDeny,
    /// The owner's grant ends only by a transfer or with the object.
    OwnerGrantNotRevocable,
    /// To create or extend a role, the caller holds the added permissions globally.
    HoldRoleGlobally,
    /// To extend a role, the caller holds the added permissions over the reach of each grant of the role, until that
    /// grant expires.
    HoldRoleAtGrants,
    /// To reduce or delete a role, the caller holds its whole content globally.
    HoldToReduceRole,
    /// Protected roles can't be edited or deleted.
    ProtectedRole,
    /// To add a member, the caller holds the content of each grant of the group over its reach.
    HoldToAddMember,
    /// To remove a member, the caller holds the group's grants at its own scope, and the denies of administrators.
    HoldToRemoveMember,
    /// Leaving a group with a deny requires the same as removing a member.
    LeaveWithDeny,
    /// To delete a group, the caller holds what removing its members takes, and the roles of its eligibilities.
    HoldToDeleteGroup,
    /// To move an object or turn its inheritance on, the caller has `core.grant.manage` on it.
    ManageToMove,
    /// To move an object or turn its inheritance on, the caller holds the allows that it then inherits.
    HoldGainedAllows,
    /// To move an object, the caller holds the keys of every deny that it no longer inherits.
    HoldLostDenies,
    /// No object contains itself.
    NoCycle,
    /// The depth of nested folders is limited.
    FolderDepth,
    /// To turn inheritance off, the caller holds `*` on the object and everything below it.
    HoldToStopInheritance,
    /// To transfer an object, the caller permanently holds `*` on it and everything below it.
    HoldToTransfer,
    /// The new owner's account is active.
    NewOwnerActive,
    /// A transfer ends the denies on the object that apply to the new owner.
    DeniesOnNewOwnerEnd,
    /// Only empty folders can be deleted.
    FolderEmpty,
    /// To set an external id, the caller holds the create permission of the type globally.
    ExternalIdNeedsCreate,
    /// To change a user's names or address, the caller holds the content of every allow grant of the user and their
    /// groups.
    HoldToRename,
    /// To reset, remove or issue another user's credential, the caller holds the content of every allow grant of that
    /// user.
    HoldToReset,
    /// To link another user to an identity, or unlink them, the caller holds the content of every allow grant of that
    /// user.
    HoldToLink,
    /// To link or unlink themselves, the caller is a permanent administrator.
    OwnIdentity,
    /// The reset link of a privileged account is only shown to another, trusted user.
    NoLinkToPrivileged,
    /// The caller's own token does not outlast the grants of the caller.
    OwnTokenWithinGrants,
    /// A token with limited permissions grants nothing beyond them.
    WithinTokenPermissions,
    /// A token can't issue another token.
    TokenIssuesNoToken,
    /// Users issue their own tokens. Other callers issue tokens for services only.
    UsersIssueOwnTokens,
    /// Only a trusted user opens a privileged account.
    TrustedToOpen,
    /// Only a trusted caller accepts the accounts of a former administrator.
    TrustedToAccept,
    /// An account is accepted only if its keeper just created it, and no secret from that keeper still works.
    OnlyCreatedAccepted,
    /// A limited token, or a caller without a demanded proof, leaves an untrusted keeper in the account that it opens.
    MarkUnvouched,
    /// Only an account whose keepers are all trusted gains or prolongs a privileged permission.
    ConfirmedToGain,
    /// A link that was made earlier does not open an account that has become privileged.
    LinkStillUsable,
    /// An offboarding ends the passwords and invitations that the leaver made for others.
    OffboardingEndsWaysIn,
    /// A directory lifts only its own suspensions and deletions.
    LiftsOnlyOwn,
    /// The tokens of a service end when it becomes a person.
    TokensEndWithService,
    /// An eligibility's demand for a proof binds all eligibilities for its role and scope.
    DemandBindsRole,
    /// Only an administrator suspends, deletes or edits a present or future administrator.
    ChangeAdministrator,
    /// Only a permanent administrator reactivates or restores a present or future administrator.
    RestoreAdministrator,
    /// A deletion can be cancelled for a minimum period, unless a permanent administrator shortens it.
    DeletionGracePeriod,
    /// A user who owns objects can't be deleted.
    OwnsNoObjects,
    /// Names are unique among users, and among roles, groups and objects of the same kind.
    NamesUnique,
    /// Names with a special meaning can't be used.
    NotReserved,
    /// A module changes only its own namespace, and no caller changes `core`.
    OwnNamespace,
    /// Only a module itself or an administrator changes a catalog.
    AdministratorForCatalog,
    /// An object type belongs to the namespace that registered it, and its meaning never changes.
    TypesNeverChange,
    /// Keys and aliases belong to the namespace that registers them.
    KeysInNamespace,
    /// A deny keeps a removed key and applies again if the key returns.
    DenyKeepsKey,
    /// At least one permanent administrator remains.
    LastAdministrator,
    /// Setup stays closed after the first administrator was created.
    SetupOnce,
    /// An eligibility takes its role and the permission to configure it, both without an end.
    HoldToMakeEligible,
    /// Only people who are independent of the requester, and of each other, decide on an escalation.
    SeparationOfDuties,
    /// An eligibility without approvals counts for the user who gave it only while they hold its role.
    EligibilityEndsForItsGiver,
    /// An eligibility on a folder counts for a namespace only while the folder's grant would give the whole role there.
    EligibilityReachesNamespace,
    /// To issue a service's token, the caller holds each permission of the service for as long as the service has it.
    HoldAsLongAsService,
    /// To make a credential of another account, or to bring an account back, the caller has the permission for as long
    /// as the result lasts.
    LastingWayIn,
    /// To turn a person into a service or back, the caller holds the content of every allow grant of that user.
    HoldToChangeKind,
    /// The queued jobs and bootstrap tokens that an API token may have ordered end when it is revoked.
    WorkEndsWithToken,
    /// Only a permanent administrator creates, changes or removes an integration, changes its service or issues its
    /// tokens, or moves an object into or out of its folder.
    AdministratorForIntegration,
    /// An integration sends only some commands, on what it may name, and within its quota.
    IntegrationCommands,
    /// The users, groups and roles of an integration have no effect outside its folder, and its users no credentials.
    IntegrationResourcesStayInside,
    /// The folder of an integration overlaps no other, and holds only folders and objects of its types.
    IntegrationFolder,
    /// The number of access requests that a user opens in a day is limited.
    AccessRequestsPerDay,
    /// To decline an access request, the caller could grant it.
    HoldToDecline,
    /// An access request lapses when its role gets more permissions.
    RequestLapsesWithItsRole,
    /// Only a user who may vouch removes another's factors, or gives a user with a factor an identity or a token.
    NoWayPastFactor,
    /// The caller has a fresh proof if the effect of the command demands one.
    FreshProof,
    /// A person makes a way into another's account only after a recent sign-in, and never with a token.
    PresentToOpen,
    /// Only an administrator, or the owner of a home within that home, starts an access review or closes it early.
    AdministratorForReview,
    /// An item of a review is answered by a person whose access it is not.
    IndependentReviewer,
    /// To keep an item of a review, the caller could revoke it.
    HoldToReview,
    /// What a review revokes at its date lifts no deny.
    SilenceLiftsNoDeny,
    /// Only a permanent administrator, or the integration that makes a ceiling, sets or removes the ceiling.
    AdministratorForCeiling,
    /// Only a caller who could remove a ceiling moves an object out from under the ceiling.
    AdministratorToMoveOut,
    /// To move an object under a ceiling, the caller holds `*` on the object and everything below it.
    HoldToMoveUnderCeiling,
    /// To take a user out of a bound group, the caller permanently holds what the ceiling caps.
    HoldToUnbind,
    /// To add a user to an excepted group, the caller permanently holds what the ceiling caps.
    HoldToExcept,
    /// To make a credential for a member of an excepted group, the caller permanently holds what the ceiling caps.
    HoldExceptionsOfUser,
    /// An allow to a user, a request, an escalation and a transfer must not be capped entirely.
    NothingAboveCeiling,
    /// Only a permanent administrator, or an integration in its folder, makes a folder a home.
    AdministratorForHome,
    /// The groups and roles of a home are used only at or below that home.
    StaysInHome,
    /// To remove another user from a customer's members, the caller could admit members, and holds what that user is
    /// allowed on the home.
    HoldToRemoveFromCustomer,
    /// To deny permissions on a customer's home, the caller holds what the denied users are allowed there.
    HoldToDenyInCustomer,
    /// To remove a user from a home with an heir, the caller permanently holds what the heir's new objects are good
    /// for.
    HoldToNameHeir,
    /// A user who joins a customer again has no access from before.
    NoAccessFromBefore,
    /// The owner's grant on a new object in a customer ends with the creator's right to create.
    OwnershipEndsWithSupport,
    /// A folder that becomes a home, or gets a ceiling, leaves no home in the same command.
    NoFolderTakenFromHome,
    /// A user under a folder's ceiling frees no external id there, unless they are a permanent administrator.
    AdministratorToFreeName,
    /// The user passes the check by which an integration guards a change.
    OwnCheckPasses,
    /// That check holds for as long as the access that the change gives.
    OwnCheckLasts,
    /// A change that an integration's check guards stays in the nearest home, and touches no ceiling, home or account.
    OwnCheckStaysInHome,
    /// No command for a user takes away the last administrator of a customer that keeps an administrator.
    CustomerKeepsAdministrator,
}

#[cfg(feature = "mutants")]
thread_local! {
    /// How many events this thread has applied to copies of a policy. Tests bound a command's work by it, without a
    /// clock.
    pub static STAGED_EVENTS: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
    /// How often this thread has read the content of a grant, for the same purpose.
    pub static EXAMINED_GRANTS: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

/// A set of disabled guards.
#[cfg(feature = "mutants")]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Guards(u128);

#[cfg(feature = "mutants")]
impl Guards {
    /// No guard is disabled.
    pub const NONE: Self = Self(0);

    /// Disables this guard only.
    pub const fn only(guard: Guard) -> Self {
        Self(1 << guard as u32)
    }

    /// Whether the guard is disabled.
    pub const fn contains(self, guard: Guard) -> bool {
        self.0 & (1 << guard as u32) != 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guards_fit_the_bit_set() {
        assert!(Guard::ALL.len() <= 128, "the set of removed guards holds 128");
        for (index, guard) in Guard::ALL.iter().enumerate() {
            assert_eq!(*guard as usize, index);
        }
    }
}
