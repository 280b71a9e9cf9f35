//! The search for escalations through an integration. Its service, the users that it acts for, other users and the
//! administrator send commands of every kind, while time passes. [`oracle`] says what must hold after each.

mod customer_oracle;
mod customer_turns;
mod oracle;
mod turns;

use super::{
    gain_oracle::AcceptedCommand,
    home_turns::FIRST_WORLD_WITH_HOMES,
    origins::Origins,
    report::{format_events, with_names},
};
use crate::{
    random_commands::{CommandGenerator, keys},
    undo::record_as,
};
use charter_commands::{
    ApplyChanges, Command, CreateObject, OpenAccessRequest, RenameObject,
    goals::{AccessGoal, Goal, GrantGoal, SubjectName},
};
use charter_events::{Effect, Event, GroupId, ObjectCreated, Subject, UserId};
use charter_policy::{Caller, Policy};
use charter_testkit::model::{Columns, Integration, World};

const COMMANDS_PER_WORLD: usize = 100;
pub(crate) const FIRST_WORLD_WITH_CUSTOMERS: u64 = 3_000_000;

/// How many commands were accepted.
#[derive(Debug, Default)]
pub(crate) struct Accepted {
    of_service: usize,
    for_users: usize,
    goals: usize,
    grants_to_all_users: usize,
    guarded: usize,
    repairs: usize,
    customer_items_for_users: usize,
    /// Admissions of users who had something in the customer before.
    returning_members: usize,
    refused_at_quota: usize,
}

impl Accepted {
    fn count(&mut self, caller: &Caller, command: &Command, events: &[Event]) {
        let is_of_service = *caller == Caller::of(turns::service());
        let is_for_user = matches!(caller, Caller::ActingFor { .. });
        let all_users = Subject::Group(GroupId::all_users_of(turns::service()));
        let is_to_all_users =
            |event: &&Event| matches!(event, Event::GrantIssued(e) if e.subject == all_users);
        self.of_service += usize::from(is_of_service);
        self.for_users += usize::from(is_for_user);
        self.goals +=
            usize::from((is_of_service || is_for_user) && matches!(command, Command::ApplyChanges(_)));
        self.grants_to_all_users += events.iter().filter(is_to_all_users).count();
        let takes_away = |event: &Event| matches!(event, Event::GrantRevoked(_) | Event::GrantEnded(_));
        let admits = events.iter().any(|event| matches!(event, Event::GroupMemberAdded(_)));
        self.returning_members += usize::from(admits && events.iter().any(takes_away));
        self.guarded += usize::from(matches!(command, Command::ApplyGuardedChanges(_)));
        self.repairs += usize::from(matches!(command, Command::RepairDifferences(_)));
        self.customer_items_for_users +=
            usize::from(is_for_user && customer_oracle::customer_item(command).is_some());
    }
}

/// 10,000 commands, and 200,000 with `CHARTER_TEST_FULL=1`. As many follow in worlds with homes.
#[test]
#[expect(clippy::disallowed_methods, reason = "only the length of the search depends on the environment")]
fn no_integration_reaches_beyond_its_folder_and_no_user_gains_through_one() {
    let worlds = if std::env::var_os("CHARTER_TEST_FULL").is_some() { 2_000 } else { 100 };
    let accepted = run_worlds((0..worlds).chain(FIRST_WORLD_WITH_HOMES..FIRST_WORLD_WITH_HOMES + worlds))
        .unwrap_or_else(|violation| panic!("{violation}"));
    println!("{accepted:?}");
    let Accepted { of_service, for_users, goals, grants_to_all_users, .. } = accepted;
    assert!(
        of_service >= 500 && for_users >= 200 && goals >= 100 && grants_to_all_users >= 20,
        "too few to be conclusive: {accepted:?}"
    );
}

/// 20,000 commands, and 200,000 with `CHARTER_TEST_FULL=1`.
#[test]
#[expect(clippy::disallowed_methods, reason = "only the length of the search depends on the environment")]
fn no_user_gains_through_a_customer_or_beyond_the_check_of_an_application() {
    let worlds = if std::env::var_os("CHARTER_TEST_FULL").is_some() { 2_000 } else { 200 };
    let accepted = run_worlds(FIRST_WORLD_WITH_CUSTOMERS..FIRST_WORLD_WITH_CUSTOMERS + worlds)
        .unwrap_or_else(|violation| panic!("{violation}"));
    println!("{accepted:?}");
    let Accepted { guarded, repairs, customer_items_for_users, returning_members, .. } = accepted;
    assert!(
        guarded >= 100 && repairs >= 100 && customer_items_for_users >= 50 && returning_members >= 10,
        "too few to be conclusive: {accepted:?}"
    );
}

/// In this world, the integration asks in a user's name for a home's role on an object outside its folder.
#[test]
fn request_outside_the_folder_is_judged_as_a_request_for_a_missing_object() {
    assert_eq!(run_worlds(std::iter::once(FIRST_WORLD_WITH_HOMES + 1_233)).err(), None);
}

/// In this world, the integration states a past end for the grant of a group that it may no longer name.
#[test]
fn comparison_finds_the_grant_that_a_past_end_revokes() {
    assert_eq!(run_worlds(std::iter::once(1_093)).err(), None);
}

/// In this world, a user is removed from a customer that holds another customer.
#[test]
fn removal_from_a_customer_ends_the_groups_in_a_customer_inside_it() {
    assert_eq!(run_worlds(std::iter::once(FIRST_WORLD_WITH_CUSTOMERS + 259)).err(), None);
}

/// Runs the worlds of these seeds. Returns the first violation with the events that lead to it.
pub(crate) fn run_worlds(seeds: impl Iterator<Item = u64>) -> Result<Accepted, String> {
    let mut accepted = Accepted::default();
    for seed in seeds {
        run_world(seed, &mut accepted)
            .map_err(|violation| with_names(format!("world {seed}: {violation}")))?;
    }
    Ok(accepted)
}

fn run_world(seed: u64, accepted: &mut Accepted) -> Result<(), String> {
    let mut generator = CommandGenerator::with_integration(seed);
    let has_homes = seed >= FIRST_WORLD_WITH_HOMES;
    let has_customers = seed >= FIRST_WORLD_WITH_CUSTOMERS;
    if has_homes {
        generator.add_home("inner");
        generator.add_home("f3");
    }
    if has_customers {
        generator.add_customers();
    }
    let mut columns = Columns::new(keys(&generator.world.policy));
    let mut before = World::of(generator.world.log());
    let mut origins = Origins::of(&generator.world);
    let mut log = Vec::new();
    for _ in 0..COMMANDS_PER_WORLD {
        let (caller, command) = if has_customers && generator.rng.percent(65) {
            generator.customer_turn()
        } else {
            generator.turn_beside_integration(&log, has_homes)
        };
        let decided = generator.world.decide(&caller, command.clone());
        #[cfg(feature = "mutants")]
        if let Err(refusal) = &decided {
            accepted.refused_at_quota += usize::from(refusal.code == charter_commands::Code::QuotaExceeded);
            customer_oracle::require_fair_quota(&mut generator.world, &caller, &command, refusal)?;
        }
        let Ok(decided) = decided else { continue };
        customer_oracle::require_comparison_agrees(&generator.world, &caller, &command, &decided)?;
        let events = decided.events;
        if events.is_empty() {
            continue;
        }
        let mut after = before.clone();
        events.iter().for_each(|event| after.apply(event));
        let Some(integration) =
            Integration::of(turns::service(), generator.world.log().iter().chain(&events))
        else {
            return Ok(());
        };
        let integration = integration.with_homes(&before).with_homes(&after);
        let act = AcceptedCommand {
            before: &before,
            after: &after,
            origins: &origins,
            caller: &caller,
            events: &events,
            now: generator.world.now,
        };
        if let Some(violation) = judge(&mut generator, &integration, &act, &command, &mut columns) {
            let given = format_events(generator.world.log());
            return Err(format!(
                "{violation}\ngiven\n{given}when {caller:?} sends\n  {command:?}\nthen\n{}",
                format_events(&events)
            ));
        }
        accepted.count(&caller, &command, &events);
        let actor = caller.attribution(&generator.world.policy);
        origins.record(&before, &actor, &events, generator.world.now);
        log.push(record_as(&mut generator.world, &actor, events));
        before = after;
        if let Some(violation) = oracle::miscount(&integration, &before, &generator.world.policy)
            .or_else(|| oracle::wrong_group(&integration, &before, &generator.world.policy))
        {
            return Err(format!("{violation} after {command:?}"));
        }
    }
    Ok(())
}

fn judge(
    generator: &mut CommandGenerator,
    integration: &Integration,
    act: &AcceptedCommand<'_>,
    command: &Command,
    columns: &mut Columns,
) -> Option<String> {
    if let Some(violation) = act.access_from_before().filter(|_| !matches!(command, Command::Undo(_))) {
        return Some(violation);
    }
    if customer_oracle::uses_power_of_application(act.caller, command) {
        return oracle::violation_of_any_caller(integration, act)
            .or_else(|| act.use_outside_home())
            .or_else(|| customer_oracle::violation(&generator.world, integration, act, command, columns));
    }
    let is_of_service = act.caller.user() == Some(turns::service());
    oracle::violation(integration, act, columns)
        .or_else(|| if is_of_service { act.use_outside_home() } else { act.home_violation() })
        .or_else(|| refusal_without_integration(generator, act.caller, command, act.events))
}

/// What is accepted for a user is accepted from the user too. Only the external ids are the integration's choice.
fn refusal_without_integration(
    generator: &mut CommandGenerator,
    caller: &Caller,
    command: &Command,
    events: &[Event],
) -> Option<String> {
    let Caller::ActingFor { user, .. } = caller else { return None };
    // A user who gives up their last allow on a scope no longer sees the scope. The rest of a direct request is then
    // refused as "not found", while an integration may know which of its own scopes exist. Nobody gains access.
    if only_give_up_own_allows(&generator.world.policy, *user, events) {
        return None;
    }
    let created = events.iter().find_map(|event| match event {
        Event::ObjectCreated(e) => Some(e.clone()),
        _ => None,
    });
    let asks_for_no_object =
        events.iter().any(|event| matches!(event, Event::AccessRequestOpened(e) if e.object.is_none()));
    let command = match (created, command) {
        (Some(ObjectCreated { object_type, name, parent, .. }), _) => {
            CreateObject { object_type, external_id: None, name, parent }.into()
        }
        (None, Command::RenameObject(it)) => RenameObject { external_id: None, ..it.clone() }.into(),
        // To an integration, an object outside its folder is a missing object. Such a request can't be approved.
        (None, Command::OpenAccessRequest(it)) if asks_for_no_object => {
            OpenAccessRequest { object: None, ..it.clone() }.into()
        }
        (None, Command::ApplyChanges(it)) => {
            let policy = &generator.world.policy;
            with_ids_of_scopes(policy, caller, with_ids_of_groups(policy, caller, it.clone())).into()
        }
        (None, other) => other.clone(),
    };
    let refusal = generator.world.decide(&Caller::of(*user), command.clone()).err()?;
    #[cfg(feature = "mutants")]
    if is_refused_only_for_freeing_an_id(generator, *user, command) {
        return None;
    }
    Some(format!("the user could not do this themselves: {refusal}"))
}

/// A capped user may free an external id through an integration, because the integration chooses who gets the id next.
#[cfg(feature = "mutants")]
fn is_refused_only_for_freeing_an_id(
    generator: &mut CommandGenerator,
    user: UserId,
    command: Command,
) -> bool {
    use crate::fixture::DISABLED_GUARDS;
    use charter_commands::{Guard, Guards};

    let earlier = DISABLED_GUARDS.replace(Guards::only(Guard::AdministratorToFreeName));
    let decided = generator.world.decide(&Caller::of(user), command);
    DISABLED_GUARDS.set(earlier);
    decided.is_ok()
}

/// An integration finds its own groups first, so the same name can mean another group in the user's own request.
fn with_ids_of_groups(policy: &Policy, caller: &Caller, mut changes: ApplyChanges) -> ApplyChanges {
    for goal in &mut changes.items {
        let name = match goal {
            Goal::Grant(GrantGoal { subject: SubjectName::Group(name), .. })
            | Goal::NoGrant(GrantGoal { subject: SubjectName::Group(name), .. })
            | Goal::Access(AccessGoal { subject: SubjectName::Group(name), .. }) => name,
            Goal::Member(membership) | Goal::NoMember(membership) => &mut membership.group,
            _ => continue,
        };
        if let Some(group) = policy.group_by_name(caller, name) {
            *name = group.to_string();
        }
    }
    changes
}

/// Only an integration names its folders without its prefix.
fn with_ids_of_scopes(policy: &Policy, caller: &Caller, mut changes: ApplyChanges) -> ApplyChanges {
    for goal in &mut changes.items {
        let name = match goal {
            Goal::Grant(GrantGoal { scope: Some(name), .. })
            | Goal::NoGrant(GrantGoal { scope: Some(name), .. })
            | Goal::Access(AccessGoal { object: name, .. }) => name,
            _ => continue,
        };
        if let Some(object) = policy.object_by_key(caller, name.object_type.as_str(), name.key.as_str()) {
            name.key = charter_testkit::history::parsed(&object.to_string());
        }
    }
    changes
}

fn only_give_up_own_allows(policy: &Policy, user: UserId, events: &[Event]) -> bool {
    events.iter().all(|event| match event {
        Event::IntegrationActed(_) => true,
        Event::GrantRevoked(revoked) => policy
            .grant(revoked.grant)
            .is_some_and(|grant| grant.subject == Subject::User(user) && grant.effect == Effect::Allow),
        _ => false,
    })
}
