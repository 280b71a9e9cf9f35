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
///
/// Each guard has the seed of a world that exposes it. The search tries that world first, and goes through the others
/// only if a change of the commands has made the seed outdated. It prints the new seed then.
const ESCALATION_GUARDS: [(Guard, u64); 27] = [
    (Guard::ActiveCaller, 3),
    (Guard::SystemOnly, 0),
    (Guard::HoldToIssue, 1),
    (Guard::ShareWithAllPeople, 13),
    (Guard::HoldToRevoke, 0),
    (Guard::HoldPermanentlyToLiftDeny, 76),
    (Guard::HoldRoleAtGrants, 31),
    (Guard::HoldToAddMember, 0),
    (Guard::HoldToRemoveMember, 8),
    (Guard::LeaveWithDeny, 13),
    (Guard::HoldToDeleteGroup, 12),
    (Guard::HoldGainedAllows, 2),
    (Guard::HoldLostDenies, 84),
    (Guard::HoldToTransfer, 4),
    (Guard::HoldToRename, 12),
    (Guard::HoldToReset, 0),
    (Guard::HoldToLink, 2),
    (Guard::WithinTokenPermissions, 149),
    (Guard::CredentialWithinIssuer, 3),
    (Guard::RestoreAdministrator, 20),
    (Guard::LastAdministrator, 0),
    (Guard::InheritedCredentialEnds, 15),
    (Guard::TokenEndsWithItsSignIn, 1),
    (Guard::HoldAsLongAsService, 31),
    (Guard::EligibilityEndsForItsGiver, 51),
    (Guard::EligibilityReachesNamespace, 10),
    (Guard::LastingWayIn, 28),
];

#[test]
fn random_commands_detect_every_escalation_guard() {
    let worlds = 1_000;
    let untested: Vec<_> = ESCALATION_GUARDS
        .into_iter()
        .filter(|(guard, seed)| {
            DISABLED_GUARDS.set(Guards::only(*guard));
            let found = crate::no_escalation::run_worlds(std::iter::once(*seed).chain(0..worlds)).err();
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
