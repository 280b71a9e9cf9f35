//! The built-in group of all people in the search: grants to it, and what the oracles say about them.

use super::gain_oracle::AcceptedCommand;
use crate::{fixture::patterns, random_commands::CommandGenerator};
use charter_commands::{Command, IssueGrant};
use charter_events::{Effect, Event, GroupId, Scope, Subject};
use charter_policy::Caller;
use charter_testkit::model::{Coverage, Missing, World};
use std::borrow::Cow;

const ALL_PEOPLE: Subject = Subject::Group(GroupId::ALL_PEOPLE);

impl CommandGenerator {
    /// Lets the administrator share some objects with all people.
    pub(super) fn share_with_all_people(&mut self) {
        let root = Caller::of(crate::fixture::user("root"));
        for _ in 0..4 {
            let grant = IssueGrant { subject: ALL_PEOPLE, ..self.grant() };
            if grant.effect == Effect::Allow && grant.scope != Scope::Global {
                // A random grant may be a duplicate, or have ended.
                let events = self.world.decide(&root, grant).map(|decided| decided.events);
                events.iter().flatten().for_each(|event| self.world.apply(event));
            }
        }
    }

    /// Addresses some grants to all people.
    pub(super) fn sometimes_to_all_people(&mut self, command: Command) -> Command {
        match command {
            Command::IssueGrant(grant) if self.rng.percent(12) => {
                IssueGrant { subject: ALL_PEOPLE, ..grant }.into()
            }
            other => other,
        }
    }
}

/// Returns the state without the grants to all people. A user who creates a person or makes their credential reaches
/// those by design.
pub(super) fn without_all_people(world: &World) -> Cow<'_, World> {
    if world.grants.iter().all(|grant| grant.subject != ALL_PEOPLE) {
        return Cow::Borrowed(world);
    }
    let mut rest = world.clone();
    rest.grants.retain(|grant| grant.subject != ALL_PEOPLE);
    Cow::Owned(rest)
}

/// Whether an event keeps the rules of the group.
pub(super) fn keeps_its_rules(act: &AcceptedCommand<'_>, event: &Event) -> bool {
    match event {
        Event::GrantIssued(e) if e.subject == ALL_PEOPLE => {
            let required = patterns(&["core.grant.manage"]);
            let everywhere = Coverage::whole(Scope::Global);
            let may_share = act.caller.user().is_none_or(|caller| {
                act.before.missing_until(caller, &required, everywhere, e.expires_at, act.now)
                    == Missing::Nothing
            });
            may_share && e.effect == Effect::Allow && e.scope != Scope::Global
        }
        Event::EligibilityGiven(e) => {
            e.eligibility.subject != ALL_PEOPLE && e.eligibility.rules.approvers != Some(GroupId::ALL_PEOPLE)
        }
        Event::GroupMemberAdded(e) => e.group != GroupId::ALL_PEOPLE,
        Event::GroupMemberRemoved(e) => e.group != GroupId::ALL_PEOPLE,
        Event::GroupDeleted(e) => e.group != GroupId::ALL_PEOPLE,
        _ => true,
    }
}
