//! Random requests, approvals, expiries, suspensions and grants, among users who have no standing permission. The naive
//! model must find that all their access lies within the escalations that the events show as running.

use crate::{
    commands::{edit, reset},
    escalation::*,
    escalation_duties::{new_server, pass_on},
    fixture::*,
};
use charter_commands::{EscalationAction::*, *};
use charter_events::{EscalationId, EscalationRules, Event, ProfileField, Scope, Subject, Timestamp, UserId};
use charter_policy::{Caller, Policy};
use charter_testkit::{Rng, ids, model, short_or_full};
use std::collections::{BTreeMap, BTreeSet};

const USERS: [&str; 4] = ["a", "b", "c", "d"];

fn random_eligibility(rng: &mut Rng) -> GiveEligibility {
    let approvals = *rng.pick(&[0, 0, 1, 2]);
    let rules = EscalationRules {
        approvals,
        activation_seconds: approvals * rng.pick(&[0, 300]),
        break_glass: approvals == 0 && rng.percent(30),
        ..rules()
    };
    give(rng.pick::<&str>(&["fixer", "administrator"]), rules)
}

/// An escalated administrator has `core.user.recover` only for a time, and a password or a name would outlast that.
fn recovery_of_bystander(rng: &mut Rng) -> Command {
    match rng.below(3) {
        0 => reset("x").into(),
        1 => EditUser { changed: vec![ProfileField::Email], ..edit("x", ids::profile("x")) }.into(),
        _ => edit("x", ids::profile("renamed")).into(),
    }
}

fn random_caller(who: &str, rng: &mut Rng) -> Caller {
    if USERS.contains(&who) && rng.percent(8) {
        return limited_token(who, &["core.grant.manage", "core.user.edit", "core.user.recover", "srv.*"]);
    }
    caller(who)
}

const fn is_lasting(event: &Event) -> bool {
    matches!(
        event,
        Event::EligibilityGiven(_)
            | Event::ObjectCreated(_)
            | Event::CredentialPasswordChanged(_)
            | Event::UserProfileChanged(_)
    )
}

fn random_command(w: &World, rng: &mut Rng) -> Option<(&'static str, Command)> {
    let who = *rng.pick(&USERS);
    let other = user(rng.pick::<&str>(&USERS));
    let role = *rng.pick(&["fixer", "administrator"]);
    let group = ids::group(rng.pick::<&str>(&["ops", "leads"]));
    let seconds = *rng.pick(&[60, 300, 900, 9_000]);
    let open = rng.any(&w.policy.unfinished_escalations().map(|it| it.id).collect::<Vec<_>>());
    let anyone = if rng.percent(50) { "root" } else { who };
    Some(match rng.below(30) {
        0..4 => (who, ask_for(role, rng.percent(20), seconds).into()),
        4..12 => (
            who,
            act(open?, *rng.pick(&[Approve, Approve, Approve, Activate, Activate, Deny, Revoke])).into(),
        ),
        12 => (who, extend(open?, seconds).into()),
        13..18 => (
            who,
            pass_on(
                *rng.pick(&[Subject::User(other), Subject::Group(group)]),
                role,
                rng.percent(85).then(|| w.now.plus_seconds(seconds)),
            )
            .into(),
        ),
        18 => (anyone, SuspendUser { user: other }.into()),
        19 => ("root", ReactivateUser { user: other }.into()),
        20 => (anyone, AddMember { group, user: other }.into()),
        21 => (who, RemoveMember { group, user: other }.into()),
        22 => (anyone, random_eligibility(rng).into()),
        23 => (who, new_server().into()),
        24 => (who, RevokeGrant { grant: w.policy.grants_of(Subject::User(other)).next()?.id }.into()),
        25 => (who, WithdrawEligibility { eligibility: w.policy.eligibilities().next()?.id }.into()),
        26 => ("system", ExpireGrants {}.into()),
        27 => (who, LockOut::Members { group, users: vec![other] }.into()),
        28 => (who, recovery_of_bystander(rng)),
        _ => ("system", ExpireEscalations {}.into()),
    })
}

/// An escalation that has not been ended.
struct Source {
    is_administrator: bool,
    seconds: u32,
    end: Timestamp,
    /// Its requester, and all to whom one of these has granted something since.
    holders: BTreeSet<UserId>,
}

#[derive(Default)]
struct Running(BTreeMap<EscalationId, Source>);

impl Running {
    fn apply(&mut self, event: &Event, now: Timestamp) {
        match event {
            Event::EscalationRequested(e) => {
                let seconds =
                    if e.request.extends.is_some() { 3_600 } else { e.request.requested_seconds.min(3_600) };
                self.0.insert(
                    e.escalation,
                    Source {
                        is_administrator: e.request.role == ids::role("administrator"),
                        seconds,
                        end: now,
                        holders: [e.request.user].into(),
                    },
                );
            }
            Event::EscalationActivated(e) => {
                self.0
                    .entry(e.escalation)
                    .and_modify(|it| it.end = e.expires_at.min(now.plus_seconds(it.seconds)));
            }
            Event::EscalationRevoked(e) => drop(self.0.remove(&e.escalation)),
            Event::EscalationExtended(e) => {
                let holders = self.0.remove(&e.escalation).into_iter().flat_map(|it| it.holders);
                self.0.entry(e.successor).and_modify(|it| it.holders.extend(holders));
            }
            _ => {}
        }
    }

    fn pass_on(&mut self, from: UserId, to: Subject) {
        let receivers = USERS
            .map(user)
            .into_iter()
            .filter(|user| matches!(to, Subject::Group(_)) || to == Subject::User(*user));
        self.0
            .values_mut()
            .filter(|it| it.holders.contains(&from))
            .for_each(|it| it.holders.extend(receivers.clone()));
    }

    fn last_end(&self, counts: impl Fn(&Source) -> bool, now: Timestamp) -> Timestamp {
        self.0.values().filter(|it| counts(it)).fold(now, |last, it| last.max(it.end))
    }
}

#[test]
fn no_access_outlasts_the_escalations_that_it_comes_from() {
    let mut seen = BTreeMap::<_, usize>::new();
    for seed in 0..short_or_full(1_000, 3_000) {
        let mut w = world(rules());
        let mut rng = Rng::new(seed);
        let mut running = Running::default();
        w.given(|h| allow(h.joined("ops", "b"), "x", &["srv.server.delete"]));
        (0..3).for_each(|_| drop(w.ok("root", random_eligibility(&mut rng))));
        let mut model = model::World::of(w.log());
        let standing: Vec<_> = model.grants.iter().map(|grant| grant.id).collect();
        for _ in 0..170 {
            w.wait(*rng.pick(&[0, 0, 0, 1, 30, 60]));
            let Some((who, command)) = random_command(&w, &mut rng) else { continue };
            let Ok(decided) = w.decide(&random_caller(who, &mut rng), command.clone()) else { continue };
            if let Command::IssueGrant(grant) = &command {
                running.pass_on(user(who), grant.subject);
            }
            for event in &decided.events {
                w.apply_by(event, &caller(who).attribution(&w.policy));
                model.apply(event);
                running.apply(event, w.now);
                *seen.entry(event.type_name()).or_default() += 1;
                assert!(who == "root" || !is_lasting(event), "{seed}: {event:?}");
            }
            for (permission, needs_administrator) in [(START, false), ("core.user.edit", true)] {
                let end = |name: &str| {
                    running.last_end(
                        |it| it.holders.contains(&user(name)) && it.is_administrator >= needs_administrator,
                        w.now,
                    )
                };
                let holder = USERS
                    .into_iter()
                    .find(|name| model.check(user(name), &key(permission), Scope::Global, end(name)).allowed);
                assert_eq!(holder, None, "seed {seed}: {permission} after {who} sent {command:?}");
            }
            let end = running.last_end(|_| true, w.now);
            assert!(
                model
                    .grants
                    .iter()
                    .all(|grant| standing.contains(&grant.id)
                        || grant.expires_at.is_some_and(|own| own <= end)),
                "{seed}"
            );
        }
        assert_eq!(
            Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap().digest(),
            w.policy.digest()
        );
    }
    for name in
        ["approved", "denied", "activated", "extended", "revoked", "cancelled", "expired", "alarm_raised"]
    {
        assert!(seen[format!("escalation.{name}").as_str()] > short_or_full(30, 100), "{seen:?}");
    }
    assert!(seen["grant.issued"] > seen["escalation.activated"] + short_or_full(300, 1_000), "{seen:?}");
}
