//! The states of an escalation, and its rules.

use crate::fixture::*;
use charter_commands::{EscalationAction::*, *};
use charter_events::{EscalationId, EscalationRules, Scope, Subject};
use charter_policy::{EscalationState as State, Policy};
use charter_testkit::ids;

pub(crate) const START: &str = "srv.server.start";
const REASON: &str = "INC-1: the lobby is down for all players";

/// One approval of the leads.
pub(crate) fn rules() -> EscalationRules {
    EscalationRules {
        max_seconds: 3_600,
        reason_pattern: None,
        ticket_required: false,
        approvers: Some(ids::group("leads")),
        approvals: 1,
        denials: 1,
        pending_seconds: 600,
        activation_seconds: 0,
        cooldown_seconds: 0,
        extensions: 1,
        break_glass: false,
        requires_proof: false,
    }
}

pub(crate) fn unattended() -> EscalationRules {
    EscalationRules { approvals: 0, ..rules() }
}

pub(crate) fn give(role: &str, rules: EscalationRules) -> GiveEligibility {
    GiveEligibility {
        subject: Subject::Group(ids::group("ops")),
        role: ids::role(role),
        scope: Scope::Global,
        rules,
    }
}

/// `a` is eligible through `ops`. `a`, `b` and `c` are leads.
pub(crate) fn world(rules: EscalationRules) -> World {
    let mut w = World::with(|h| {
        h.folder("f", None).group("ops", ["a"]).group("leads", ["a", "b", "c"]).role(
            "fixer",
            "both",
            [START, "core.grant.manage"],
        )
    });
    w.ok("root", give("fixer", rules));
    w
}

pub(crate) fn ask_for(role: &str, break_glass: bool, seconds: u32) -> RequestEscalation {
    RequestEscalation {
        target: EscalationTarget::Role { role: ids::role(role), scope: None, break_glass },
        seconds,
        reason: REASON.into(),
        ticket: None,
    }
}

pub(crate) fn ask(seconds: u32) -> RequestEscalation {
    ask_for("fixer", false, seconds)
}

pub(crate) fn extend(id: EscalationId, seconds: u32) -> RequestEscalation {
    RequestEscalation { target: EscalationTarget::Extension(id), ..ask(seconds) }
}

pub(crate) fn act(escalation: EscalationId, action: EscalationAction) -> ActOnEscalation {
    ActOnEscalation { escalation, action, reason: "why".into(), seconds: None }
}

impl World {
    pub(crate) fn request(&mut self, command: RequestEscalation) -> EscalationId {
        self.ok("a", command).created.unwrap_or_default().into()
    }

    pub(crate) fn state(&self, id: EscalationId) -> &'static str {
        self.policy.escalation(id).map_or("missing", |it| it.state(self.now).as_str())
    }

    pub(crate) fn wait(&mut self, seconds: u32) {
        self.now = self.now.plus_seconds(seconds);
    }
}

const STEPS: [&str; 9] =
    ["approve", "deny", "activate", "revoke", "extend", "review", "wait", "suspend", "withdraw"];
/// Each state, the steps that lead to it, and the state after each of `STEPS`. A dash is a refusal.
#[rustfmt::skip]
const TRANSITIONS: [(State, &str, &str); 9] = [
    (State::Pending,   "",                        "approved denied - cancelled - - lapsed cancelled cancelled"),
    (State::Approved,  "approve",                 "- - active cancelled - - lapsed cancelled cancelled"),
    (State::Active,    "approve activate",        "- - - revoked extended - expired revoked revoked"),
    (State::Denied,    "deny",                    "- - - - - - denied denied denied"),
    (State::Cancelled, "revoke",                  "- - - - - - cancelled cancelled cancelled"),
    (State::Lapsed,    "wait",                    "- - - - - - lapsed lapsed lapsed"),
    (State::Expired,   "approve activate wait",   "- - - - - - expired expired expired"),
    (State::Revoked,   "approve activate revoke", "- - - - - - revoked revoked revoked"),
    (State::Extended,  "approve activate extend", "- - - - - - extended extended extended"),
];

fn step(w: &mut World, id: EscalationId, name: &str, approver: &str) -> Result<(), Code> {
    let (who, command): (_, Command) = match name {
        "approve" => (approver, act(id, Approve).into()),
        "deny" => (approver, act(id, Deny).into()),
        "review" => (approver, act(id, Review).into()),
        "activate" => ("a", act(id, Activate).into()),
        "revoke" => ("a", act(id, Revoke).into()),
        "extend" => ("a", extend(id, 600).into()),
        "suspend" => ("root", SuspendUser { user: user("a") }.into()),
        "withdraw" => (
            "root",
            WithdrawEligibility { eligibility: w.policy.eligibilities().next().ok_or(Code::NotFound)?.id }
                .into(),
        ),
        _ => {
            w.wait(600);
            return Ok(());
        }
    };
    w.decide(&caller(who), command.clone()).map_err(|refusal| refusal.code)?;
    let extension = w.ok(who, command).created;
    extension.map_or(Ok(()), |id| {
        ["approve", "activate"].into_iter().try_for_each(|name| step(w, id.into(), name, approver))
    })
}

#[test]
fn every_state_has_exactly_these_transitions() {
    assert_eq!(TRANSITIONS.map(|(state, ..)| state), State::ALL);
    for ((state, path, expected), is_recorded) in
        TRANSITIONS.into_iter().flat_map(|row| [(row, false), (row, true)])
    {
        let results = STEPS.map(|name| {
            let mut w = world(EscalationRules { activation_seconds: 600, ..rules() });
            let id = w.request(ask(600));
            path.split_whitespace().for_each(|name| step(&mut w, id, name, "b").unwrap());
            if is_recorded {
                w.ok("system", ExpireGrants {});
                w.ok("system", ExpireEscalations {});
                w.policy = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();
            }
            assert_eq!(w.state(id), state.as_str());
            let result = step(&mut w, id, name, "c");
            assert!(matches!(result, Ok(()) | Err(Code::InvalidState)), "{state:?} {name}: {result:?}");
            assert_eq!(
                w.can("a", START, Scope::Global),
                w.policy.escalations().any(|it| it.state(w.now) == State::Active)
            );
            result.map_or("-", |()| w.state(id))
        });
        assert_eq!(results.join(" "), expected, "{state:?}");
    }
}

cases! {
    fn clock_starts_at_activation_under_the_lowest_ceiling_of_the_request() {
        for (global, own, lowest) in [(900, 1_800, 900), (86_400, 1_800, 1_800), (86_400, 7_200, 3_600)] {
            let mut w = world(rules());
            w.limits.escalation_seconds = global;
            let own = give("fixer", EscalationRules { max_seconds: own, ..unattended() });
            w.ok("root", GiveEligibility { subject: Subject::User(user("a")), ..own });
            let id = w.request(ask(u32::MAX));
            assert_eq!((w.state(id), w.log().last().unwrap().type_name()), ("pending", "escalation.clamped"));
            w.ok("root", give("fixer", EscalationRules { max_seconds: 1, approvals: 2, ..rules() }));
            w.wait(599);
            w.ok("b", act(id, Approve));
            let end = w.now.plus_seconds(lowest);
            for (micros, is_allowed) in [(-1_000, true), (-1, true), (0, false), (1_000, false)] {
                w.now = end.saturating_add_micros(micros);
                assert_eq!((w.can("a", START, Scope::Global), w.state(id) == "active"), (is_allowed, is_allowed));
            }
        }
    }

    fn refusal_names_all_that_is_missing() {
        let pattern = |text: &str| EscalationRules { reason_pattern: Some(text.into()), ..rules() };
        let mut w = world(EscalationRules { ticket_required: true, approvals: 3, ..pattern(r"^CHG-\d+") });
        let detail = w.refused("a", ask(60), Code::UnmetCondition).detail;
        assert!(["must match", "ticket", "2 of 3"].iter().all(|part| detail.contains(part)), "{detail}");
        w.refused("a", ask(0), Code::InvalidTime);
        w.refused("a", ask_for("fixer", true, 60), Code::NotEligible);
        let unknown = w.refused("a", ask_for("ghost", false, 60), Code::NotEligible);
        assert_eq!(w.refused("b", ask(60), Code::NotEligible), unknown);
        w.refused_as(&limited_token("a", &[START]), ask(60), Code::TokenTooNarrow);
        for rules in [pattern("("), pattern("(a{999}){999}"), EscalationRules { break_glass: true, ..rules() }] {
            w.refused("root", give("fixer", rules), Code::InvalidRules);
        }
    }

    fn extensions_are_counted_and_a_cooldown_follows() {
        let mut w = world(EscalationRules { cooldown_seconds: 100, ..unattended() });
        let first = w.request(ask(3_600));
        w.refused("a", ask(60), Code::InvalidState);
        w.refused("a", extend(first, 60), Code::InvalidState);
        w.wait(1_000);
        w.refused("b", extend(first, 60), Code::Forbidden);
        let second = w.request(extend(first, 3_600));
        w.wait(3_599);
        assert!(w.refused("a", extend(second, 60), Code::InvalidState).detail.contains("no extension is left"));
        w.wait(100);
        assert!(w.refused("a", ask(60), Code::InvalidState).detail.contains("cool-down"));
        w.wait(1);
        w.accepts("a", ask(60));
    }

    fn break_glass_overlaps_and_stays_open_until_another_person_reviews_it() {
        let mut w = world(unattended());
        w.ok("root", give("fixer", EscalationRules { break_glass: true, ..unattended() }));
        let ordinary = w.request(ask(60));
        let emergency = ask_for("fixer", true, 60);
        let padded = format!("a{}b", " ".repeat(40));
        w.refused("a", RequestEscalation { reason: padded, ..emergency.clone() }, Code::UnmetCondition);
        let id = w.request(emergency);
        assert_eq!(w.log().last().unwrap().type_name(), "escalation.alarm_raised");
        w.refused("b", ActOnEscalation { reason: String::new(), ..act(ordinary, Revoke) }, Code::UnmetCondition);
        w.ok("b", act(ordinary, Revoke));
        assert_eq!(w.policy.escalation(ordinary).unwrap().early_end.as_ref().unwrap().by, Some(user("b")));
        assert!(w.can("a", START, Scope::Global));
        w.refused("b", act(id, Review), Code::InvalidState);
        w.wait(86_400 * 400);
        w.refused("a", act(id, Review), Code::SeparationOfDuties);
        w.accepts("b", act(id, Review));
        w.ok("root", DeleteGroup { group: ids::group("leads") });
        w.ok("root", act(id, Review));
        w.refused("root", act(id, Review), Code::InvalidState);
    }

    fn escalation_and_its_extension_end_with_their_basis() {
        for number in 0..6 {
            let mut w = World::with(|h| {
                h.folder("f", None).group("ops", ["a"]).group("leads", ["b"]).role("fixer", "both", [START])
            });
            w.ok("root", GiveEligibility { scope: on_folder("f"), ..give("fixer", rules()) });
            let id = w.request(ask(60));
            w.ok("b", act(id, Approve));
            let extension = w.request(extend(id, 60));
            let commands: [Command; 6] = [
                RevokeGrant { grant: w.policy.escalation(id).unwrap().grant().unwrap() }.into(),
                RemoveMember { group: ids::group("ops"), user: user("a") }.into(),
                DeleteGroup { group: ids::group("ops") }.into(),
                DeleteGroup { group: ids::group("leads") }.into(),
                DeleteRole { role: ids::role("fixer") }.into(),
                DeleteObject { object: ids::folder("f") }.into(),
            ];
            w.ok("root", commands[number].clone());
            assert_eq!((w.state(id), w.state(extension)), ("revoked", "cancelled"));
            assert_eq!(w.policy.grant_count_of(Subject::User(user("a"))), 0);
            assert_eq!(w.policy.eligibilities().count(), usize::from(number < 2));
        }
    }
}

#[test]
fn shortest_approval_counts_and_none_makes_an_escalation_longer() {
    let approve_for = |id, seconds| ActOnEscalation { seconds: Some(seconds), ..act(id, Approve) };
    for activation_seconds in [0, 60] {
        for (first, second, lasts) in [(100, 300, 100), (300, 100, 100), (900, 900, 600)] {
            let mut w = world(EscalationRules { approvals: 2, activation_seconds, ..rules() });
            let id = w.request(ask(600));
            w.refused("b", approve_for(id, 0), Code::InvalidTime);
            w.ok("b", approve_for(id, first));
            w.ok("c", approve_for(id, second));
            if activation_seconds > 0 {
                w.ok("a", act(id, Activate));
            }

            let escalation = w.policy.escalation(id).unwrap();
            let grant = w.policy.grant(escalation.grant().unwrap()).unwrap();
            assert_eq!(grant.expires_at, Some(w.now.plus_seconds(lasts)));
            assert_eq!(escalation.request.seconds, lasts);
            assert_eq!(escalation.request.requested_seconds, 600);
        }
    }
}
