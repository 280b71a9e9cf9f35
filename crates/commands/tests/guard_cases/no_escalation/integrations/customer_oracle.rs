//! What must hold when a user borrows some of the application's power, by the naive model.

use super::{
    oracle::{change_outside, without_administration},
    turns::service,
};
use crate::{
    fixture::{self, key},
    no_escalation::gain_oracle::AcceptedCommand,
};
use charter_commands::{
    ApplyGuardedChanges, Command, CommandEvents,
    goals::{Goal, comparison::Comparison},
};
use charter_events::{Area, Event, ObjectId, Scope, Timestamp, UserId};
use charter_policy::Caller;
use charter_testkit::model::{Columns, Integration, Target, World};

/// Returns the item of a request that creates a customer or removes a member.
pub(super) fn customer_item(command: &Command) -> Option<&Goal> {
    let Command::ApplyChanges(changes) = command else { return None };
    changes.items.iter().find(|item| {
        matches!(
            item,
            Goal::Customer(_) | Goal::NoCustomerMember { .. } | Goal::CustomerMember(_) | Goal::Leaver(_)
        )
    })
}

pub(super) fn uses_power_of_application(caller: &Caller, command: &Command) -> bool {
    matches!(caller, Caller::ActingFor { .. })
        && (matches!(command, Command::ApplyGuardedChanges(_)) || customer_item(command).is_some())
}

pub(super) fn violation(
    world: &fixture::World,
    integration: &Integration,
    act: &AcceptedCommand<'_>,
    command: &Command,
    columns: &mut Columns,
) -> Option<String> {
    if let Command::ApplyGuardedChanges(guarded) = command {
        return guarded_violation(world, integration, act, guarded, columns);
    }
    change_outside(integration, act, columns).or_else(|| match customer_item(command)? {
        Goal::Customer(_) => creation_violation(act, columns),
        Goal::NoCustomerMember { heir, .. } => removal_violation(act, *heir, columns),
        Goal::Leaver(leaver) => removal_violation(act, Some(leaver.heir), columns),
        // Admitting a member is an ordinary addition to a group.
        _ => act.violation(columns).or_else(|| act.home_violation()),
    })
}

fn guarded_violation(
    world: &fixture::World,
    integration: &Integration,
    act: &AcceptedCommand<'_>,
    guarded: &ApplyGuardedChanges,
    columns: &mut Columns,
) -> Option<String> {
    let Some(Event::IntegrationChecked(checked)) = act.events.get(1) else {
        return Some("the log does not record the check".to_owned());
    };
    let user = act.caller.user()?;
    let reduced = without_administration(act.before);
    let passes = |time: Timestamp| {
        reduced.check(user, &guarded.permission, Scope::Object(checked.object), time).allowed
    };
    if !passes(act.now) {
        return Some("the user does not pass the check".to_owned());
    }
    let is_untouchable = |event: &&Event| {
        matches!(event.area(), Area::Ceiling(_) | Area::User(_))
            || matches!(event, Event::HomeDeclared(_) | Event::HomeRuleSet(_))
    };
    if let Some(event) = act.events.iter().find(is_untouchable) {
        return Some(format!("a guarded change writes `{}`", event.type_name()));
    }
    let folder = nearest_home(world, act.before, checked.object)
        .filter(|home| integration.contains(act.before, *home));
    let boundary = Integration { folder: folder.unwrap_or(integration.folder), ..integration.clone() };
    let mut after_check = act.times().into_iter().skip_while(|time| passes(*time));
    if folder.is_none() && act.events.iter().any(|event| changes_home(world, act.after, event, integration)) {
        return Some("a check outside all homes guards a change inside a home".to_owned());
    }
    change_outside(&boundary, act, columns).or_else(|| {
        after_check.find_map(|time| {
            gainer(act, time, None, columns).map(|user| format!("{user} gains beyond the check"))
        })
    })
}

/// Whether an event gives a grant, a member or an object to a home in the application's folder.
fn changes_home(world: &fixture::World, model: &World, event: &Event, integration: &Integration) -> bool {
    let place = match event {
        Event::GrantIssued(e) => e.scope.object(),
        Event::GroupMemberAdded(e) => model.group_homes.get(&e.group).copied(),
        Event::ObjectCreated(e) => e.parent,
        Event::ObjectMoved(e) => e.parent,
        _ => None,
    };
    let home = place.and_then(|object| nearest_home(world, model, object));
    home.is_some_and(|home| home != integration.folder && integration.contains(model, home))
}

/// A request that leaves no more grants than it found is never refused for the quota of grants.
#[cfg(feature = "mutants")]
pub(super) fn require_fair_quota(
    world: &mut fixture::World,
    caller: &Caller,
    command: &Command,
    refusal: &charter_commands::Refusal,
) -> Result<(), String> {
    use charter_commands::{Code, Guard, Guards};

    if refusal.code != Code::QuotaExceeded {
        return Ok(());
    }
    let earlier = fixture::DISABLED_GUARDS.replace(Guards::only(Guard::IntegrationCommands));
    let without_quota = world.decide(caller, command.clone());
    fixture::DISABLED_GUARDS.set(earlier);
    let Ok(decided) = without_quota else { return Ok(()) };
    let balance = |event: &Event| match event {
        Event::GrantIssued(_) | Event::AccessRequestOpened(_) => 1,
        Event::GrantRevoked(_) | Event::GrantEnded(_) => -1,
        _ => 0,
    };
    match decided.events.iter().map(balance).sum::<i32>() {
        1.. => Ok(()),
        _ => Err(format!("{command:?} adds no grant on balance, and gets {refusal}")),
    }
}

fn nearest_home(world: &fixture::World, model: &World, object: ObjectId) -> Option<ObjectId> {
    let is_home = |id: &ObjectId| {
        world.log().iter().any(|event| matches!(event, Event::HomeDeclared(e) if e.folder == *id))
    };
    let parent = |id: &ObjectId| model.objects.iter().find(|object| object.id == *id)?.parent;
    std::iter::successors(Some(object), parent).find(is_home)
}

/// Returns a user besides `apart` who gains anything on what existed before.
fn gainer(
    act: &AcceptedCommand<'_>,
    time: Timestamp,
    apart: Option<UserId>,
    columns: &mut Columns,
) -> Option<UserId> {
    let remaining = act.after.all_targets();
    let targets: Vec<Target> =
        act.before.all_targets().into_iter().filter(|it| remaining.contains(it)).collect();
    act.before.users.iter().map(|user| user.id).filter(|user| Some(*user) != apart).find(|user| {
        let before = act.before.answer_matrix(columns, *user, time);
        let after = act.after.answer_matrix(columns, *user, time);
        // A matrix reads only grants. A leaver sheds the denies of their groups, and gains nothing under the ceiling.
        targets.iter().any(|target| {
            let mut gained = Columns::set(after.at(*target) & !before.at(*target));
            gained.any(|column| act.after.ceilings_capping(*user, columns.key(column), *target).is_empty())
        })
    })
}

/// A user creates a customer only where they may create a folder, and it takes nothing that existed.
fn creation_violation(act: &AcceptedCommand<'_>, columns: &mut Columns) -> Option<String> {
    let created = act.events.iter().find_map(|event| match event {
        Event::ObjectCreated(e) => Some(e),
        _ => None,
    });
    let Some(created) = created else { return act.violation(columns) };
    let parent = Scope::Object(created.parent?);
    if !without_administration(act.before)
        .check(act.caller.user()?, &key("core.folder.create"), parent, act.now)
        .allowed
    {
        return Some("the user may not create a folder there".to_owned());
    }
    let gains = |time| gainer(act, time, None, columns).map(|user| format!("{user} gains by a new customer"));
    act.times().into_iter().find_map(gains)
}

/// Only a user who could admit the member removes them, and only the heir gains.
fn removal_violation(
    act: &AcceptedCommand<'_>,
    heir: Option<UserId>,
    columns: &mut Columns,
) -> Option<String> {
    let first_removal = act.events.iter().position(|event| matches!(event, Event::GroupMemberRemoved(_)));
    // The guard is about the state before the clean-up, so the oracle of homes gets only the removal itself.
    let removal = act.events.get(1..2).filter(|_| first_removal == Some(1));
    let by_weaker_user = removal.and_then(|events| {
        let mut after = act.before.clone();
        events.iter().for_each(|event| after.apply(event));
        AcceptedCommand { events, after: &after, ..*act }.home_violation()
    });
    by_weaker_user
        .or_else(|| gainer(act, act.now, heir, columns).map(|user| format!("{user} gains by a removal")))
}

/// A comparison finds a difference exactly if the command changes something, because they are separate code.
pub(super) fn require_comparison_agrees(
    world: &fixture::World,
    caller: &Caller,
    command: &Command,
    decided: &CommandEvents,
) -> Result<(), String> {
    let Command::ApplyChanges(changes) = command else { return Ok(()) };
    let ([goal], [result]) = (changes.items.as_slice(), decided.items.as_slice()) else { return Ok(()) };
    if *caller != Caller::of(service()) {
        return Ok(());
    }
    let comparison = Comparison::new(&world.policy, caller, world.policy.version(), world.now);
    let found = comparison.map_err(|refusal| refusal.to_string())?.find(goal);
    // A user whom another caller has suspended differs, and stays as they are. A comparison takes no `leaver`.
    if result.stays_inactive || matches!(goal, Goal::Leaver(_)) {
        return Ok(());
    }
    if found.outcome == result.outcome && found.changed == result.changed && !found.is_outdated {
        return Ok(());
    }
    Err(format!("{goal:?} is compared as {found:?}, and decided as {result:?}"))
}
