//! Proves that every guard is covered: each is disabled once, and at least one case must fail.

use crate::fixture::DISABLED_GUARDS;
use charter_commands::{Guard, Guards};
use std::panic::catch_unwind;

#[test]
fn every_disabled_guard_fails_a_case() {
    let all = crate::all_cases();
    std::panic::set_hook(Box::new(|_| {}));
    let mut untested = Vec::new();
    for guard in Guard::ALL {
        DISABLED_GUARDS.set(Guards::only(*guard));
        let failed_cases = all.iter().filter(|(_, case)| catch_unwind(case).is_err()).map(|(name, _)| *name);
        let failed_cases: Vec<_> = failed_cases.take(3).collect();
        if failed_cases.is_empty() {
            untested.push(*guard);
        } else {
            println!("{guard:?}: {}", failed_cases.join(", "));
        }
    }
    DISABLED_GUARDS.set(Guards::NONE);
    let failing: Vec<_> =
        all.iter().filter(|(_, case)| catch_unwind(case).is_err()).map(|(name, _)| *name).collect();
    drop(std::panic::take_hook());
    assert!(failing.is_empty(), "these cases fail with all guards enabled: {failing:?}");
    assert!(untested.is_empty(), "no case covers these guards: {untested:?}");
}

/// The guards that prevent permission gains. The random commands must find a violation for each of them. The guard of
/// the command permissions is not among them, because holding is checked separately.
const ESCALATION_GUARDS: [Guard; 27] = [
    Guard::ActiveCaller,
    Guard::SystemOnly,
    Guard::HoldToIssue,
    Guard::ShareWithAllPeople,
    Guard::HoldToRevoke,
    Guard::HoldPermanentlyToLiftDeny,
    Guard::HoldRoleAtGrants,
    Guard::HoldToAddMember,
    Guard::HoldToRemoveMember,
    Guard::LeaveWithDeny,
    Guard::HoldToDeleteGroup,
    Guard::HoldGainedAllows,
    Guard::HoldLostDenies,
    Guard::HoldToTransfer,
    Guard::HoldToRename,
    Guard::HoldToReset,
    Guard::HoldToLink,
    Guard::WithinTokenPermissions,
    Guard::CredentialWithinIssuer,
    Guard::RestoreAdministrator,
    Guard::LastAdministrator,
    Guard::InheritedCredentialEnds,
    Guard::TokenEndsWithItsSignIn,
    Guard::HoldAsLongAsService,
    Guard::EligibilityEndsForItsGiver,
    Guard::EligibilityReachesNamespace,
    Guard::LastingWayIn,
];

#[test]
fn random_commands_detect_every_escalation_guard() {
    let worlds = 1_000;
    let untested: Vec<_> = ESCALATION_GUARDS
        .into_iter()
        .filter(|guard| {
            DISABLED_GUARDS.set(Guards::only(*guard));
            let found = crate::no_escalation::run_worlds(0..worlds).err();
            println!("{guard:?}: {}", found.as_deref().and_then(|text| text.lines().next()).unwrap_or("-"));
            found.is_none()
        })
        .collect();
    DISABLED_GUARDS.set(Guards::NONE);
    assert!(untested.is_empty(), "not found in {worlds} worlds: {untested:?}");
}

#[test]
fn random_commands_detect_the_guards_of_integrations() {
    let guards = [
        Guard::AdministratorForIntegration,
        Guard::IntegrationCommands,
        Guard::IntegrationResourcesStayInside,
        Guard::HoldToIssue,
        Guard::HoldToTransfer,
        Guard::BuiltInGroupTakesAllows,
        Guard::ShareWithAllPeople,
    ];
    for guard in guards {
        DISABLED_GUARDS.set(Guards::only(guard));
        let found = crate::no_escalation::integrations::run_worlds(0..200).err();
        DISABLED_GUARDS.set(Guards::NONE);
        assert!(found.is_some(), "nothing was found without {guard:?}");
    }
}
