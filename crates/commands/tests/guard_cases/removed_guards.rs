//! Proves that every guard is covered: each is disabled once, and at least one case must fail.

use crate::fixture::DISABLED_GUARDS;
use charter_commands::{Guard, Guards};
use std::panic::catch_unwind;

#[test]
#[ignore = "takes long: make test SUITE=slow"]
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
const ESCALATION_GUARDS: [(Guard, u64); 23] = [
    (Guard::ActiveCaller, 32),
    (Guard::SystemOnly, 0),
    (Guard::HoldToIssue, 0),
    (Guard::ShareWithAllPeople, 13),
    (Guard::HoldToRevoke, 8),
    (Guard::HoldPermanentlyToLiftDeny, 22),
    (Guard::HoldRoleAtGrants, 14),
    (Guard::HoldToAddMember, 6),
    (Guard::HoldToRemoveMember, 1),
    (Guard::LeaveWithDeny, 10),
    (Guard::HoldToDeleteGroup, 16),
    (Guard::HoldGainedAllows, 2),
    (Guard::HoldLostDenies, 301),
    (Guard::HoldToTransfer, 7),
    (Guard::HoldToRename, 9),
    (Guard::HoldToReset, 0),
    (Guard::HoldToLink, 1),
    (Guard::WithinTokenPermissions, 49),
    (Guard::RestoreAdministrator, 2),
    (Guard::LastAdministrator, 35),
    (Guard::EligibilityEndsForItsGiver, 9),
    (Guard::EligibilityReachesNamespace, 26),
    (Guard::LastingWayIn, 35),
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
        (Guard::AdministratorForIntegration, 4),
        (Guard::IntegrationCommands, 0),
        (Guard::IntegrationResourcesStayInside, 2),
        (Guard::HoldToIssue, 2),
        (Guard::HoldToTransfer, 50),
        (Guard::BuiltInGroupTakesAllows, 0),
        (Guard::ShareWithAllPeople, 151),
    ];
    for (guard, seed) in guards {
        let found = exposing_seed(guard, seed, |seed| {
            crate::no_escalation::integrations::run_worlds(seed..seed + 1).is_err()
        });
        assert!(found.is_some(), "nothing was found without {guard:?}");
    }
}

#[test]
fn random_commands_detect_the_guards_of_an_applications_own_check() {
    use crate::no_escalation::integrations::{FIRST_WORLD_WITH_CUSTOMERS, run_worlds};
    let guards = [(Guard::OwnCheckPasses, 0), (Guard::OwnCheckLasts, 6), (Guard::OwnCheckStaysInHome, 1)];
    for (guard, seed) in guards {
        let exposes = |seed| run_worlds(std::iter::once(FIRST_WORLD_WITH_CUSTOMERS + seed)).is_err();
        assert!(exposing_seed(guard, seed, exposes).is_some(), "nothing was found without {guard:?}");
    }
}

#[test]
fn random_commands_detect_the_guards_of_ceilings() {
    use crate::no_escalation::{ceiling_turns::FIRST_WORLD_WITH_CEILINGS, run_worlds};
    let guards = [
        (Guard::AdministratorForCeiling, 0),
        (Guard::AdministratorToMoveOut, 5),
        (Guard::HoldToMoveUnderCeiling, 29),
        (Guard::HoldToUnbind, 1),
        (Guard::HoldToExcept, 1),
        (Guard::HoldExceptionsOfUser, 3),
        (Guard::NothingAboveCeiling, 3),
        (Guard::AdministratorToFreeName, 15),
    ];
    for (guard, seed) in guards {
        let exposes = |seed| run_worlds(std::iter::once(FIRST_WORLD_WITH_CEILINGS + seed)).is_err();
        assert!(exposing_seed(guard, seed, exposes).is_some(), "nothing was found without {guard:?}");
    }
}

#[test]
fn random_commands_detect_the_guards_of_homes() {
    use crate::no_escalation::{home_turns::FIRST_WORLD_WITH_HOMES, run_worlds};
    let guards = [
        (Guard::AdministratorForHome, 0),
        (Guard::StaysInHome, 0),
        (Guard::HoldRoleGlobally, 6),
        (Guard::HoldToRemoveFromCustomer, 2),
        (Guard::HoldToDenyInCustomer, 0),
        (Guard::HoldToNameHeir, 0),
        (Guard::NoAccessFromBefore, 0),
    ];
    for (guard, seed) in guards {
        let exposes = |seed| run_worlds(std::iter::once(FIRST_WORLD_WITH_HOMES + seed)).is_err();
        assert!(exposing_seed(guard, seed, exposes).is_some(), "nothing was found without {guard:?}");
    }
}

#[test]
fn humans_find_a_way_in_without_each_guard_on_people() {
    use crate::who_acts::{Harm, search};
    let guards = [
        (Guard::OffboardingEndsWaysIn, Harm::LeaverHasWayIn, 1),
        (Guard::NoWayPastFactor, Harm::FactorRemoved, 0),
        (Guard::ConfirmedToGain, Harm::PrivilegedAccountTaken, 3),
        (Guard::TrustedToOpen, Harm::PrivilegedAccountTaken, 1),
        (Guard::LinkStillUsable, Harm::PrivilegedAccountTaken, 1),
        (Guard::CommandPermission, Harm::CredentialEnded, 0),
        (Guard::DemandBindsRole, Harm::DemandAvoided, 0),
        (Guard::FreshProof, Harm::StepUpAvoided, 2),
        (Guard::PresentToOpen, Harm::WayInWhileAbsent, 2),
        (Guard::EligibilityEndsForItsGiver, Harm::WayBack, 16),
        (Guard::SeparationOfDuties, Harm::OwnRequestApproved, 0),
        (Guard::MarkUnvouched, Harm::PrivilegedAccountTaken, 31),
        (Guard::TrustedToAccept, Harm::VouchedWithoutTrust, 3),
        (Guard::OnlyCreatedAccepted, Harm::WayInAccepted, 13),
    ];
    for (guard, harm, seed) in guards {
        let found = exposing_seed(guard, seed, |seed| search(seed).findings.contains_key(&harm));
        assert!(found.is_some(), "{harm:?} was not found without {guard:?}");
    }
}

/// Finds and prints the seed of a world that exposes a missing guard. The seed that did so before is tried first.
#[expect(clippy::print_stdout, reason = "an outdated seed is replaced by the printed seed")]
fn exposing_seed(guard: Guard, known_seed: u64, exposes: impl Fn(u64) -> bool) -> Option<u64> {
    DISABLED_GUARDS.set(Guards::only(guard));
    let found = std::iter::once(known_seed).chain(0..2_000).find(|seed| exposes(*seed));
    DISABLED_GUARDS.set(Guards::NONE);
    println!("{guard:?}: {found:?}");
    found
}
