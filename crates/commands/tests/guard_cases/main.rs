//! The cases of the guards. Each case is an attempt to gain permissions that an earlier version of a guard allowed, or
//! a rule of `docs/concepts/guards.md`. Where possible, a case starts with a control: the same command from a caller
//! who may send it.
//!
//! With the feature `mutants`, every guard is disabled once, and at least one case must fail.

#[macro_use]
mod cases;

mod access_requests;
mod access_reviews;
mod accounts;
mod agents;
mod all_people;
mod apps;
mod batch;
mod catalog;
mod ceilings;
mod ceilings_and_names;
mod commands;
mod customers;
mod escalation;
mod escalation_below_folder;
mod escalation_clusters;
mod escalation_duties;
mod escalation_random;
mod expiry;
mod factors;
mod fixture;
mod goals;
mod grants;
mod groups;
mod help_desks;
mod homes;
mod identity;
mod integration_absence;
mod integration_fixture;
mod integration_goals;
mod integration_groups;
mod integration_lifecycle;
mod integrations;
mod keepers;
#[cfg(feature = "mutants")]
mod large_groups;
mod last_administrator;
mod modules;
mod no_escalation;
mod offboarding;
mod old_logs;
mod presence;
mod random_commands;
mod removals;
#[cfg(feature = "mutants")]
mod removed_guards;
mod roles;
mod rules_catalog_and_users;
mod rules_grants_and_roles;
mod rules_objects;
mod step_up;
mod successors;
mod teams;
mod temporary_admin;
mod tokens_of_services;
mod transfer;
mod undo;
mod undo_later_changes;
mod undo_offers;
mod undo_restores;
mod visibility;
mod who_acts;
mod work_budget;

/// The cases of all files, except the slow ones.
#[cfg(feature = "mutants")]
fn all_cases() -> Vec<(&'static str, fn())> {
    [
        access_requests::CASES,
        access_reviews::CASES,
        accounts::CASES,
        all_people::CASES,
        catalog::CASES,
        ceilings::CASES,
        ceilings_and_names::CASES,
        customers::CASES,
        removals::CASES,
        teams::CASES,
        homes::CASES,
        expiry::CASES,
        factors::CASES,
        step_up::CASES,
        presence::CASES,
        grants::CASES,
        groups::CASES,
        identity::CASES,
        keepers::CASES,
        help_desks::CASES,
        successors::CASES,
        integration_groups::CASES,
        integration_lifecycle::CASES,
        integrations::CASES,
        tokens_of_services::CASES,
        last_administrator::CASES,
        modules::CASES,
        escalation::CASES,
        escalation_below_folder::CASES,
        escalation_clusters::CASES,
        escalation_duties::CASES,
        agents::CASES,
        apps::CASES,
        offboarding::CASES,
        roles::CASES,
        rules_catalog_and_users::CASES,
        rules_grants_and_roles::CASES,
        rules_objects::CASES,
        temporary_admin::CASES,
        transfer::CASES,
        undo::CASES,
        undo_later_changes::CASES,
        undo_restores::CASES,
        visibility::CASES,
    ]
    .concat()
}
