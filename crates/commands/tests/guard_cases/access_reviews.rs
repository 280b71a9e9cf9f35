//! Access reviews: what they cover, who answers, and what happens at their date.
#![expect(clippy::unwrap_used, reason = "a mistake in a case's own data should stop it at once")]

mod remaining_access;
mod terms;

use crate::{
    commands::*,
    escalation::{START, ask_for, give, unattended},
    fixture::*,
};
use charter_commands::{
    access_reviews::{Assignment, ReviewTerms},
    *,
};
use charter_events::{
    AccessReviewId, EscalationRules, Event, ReviewedAccess, Scope, SinceLastReview, Subject, UserId, UserKind,
};
use charter_policy::{AccessReview, ReviewOutcome};
use charter_testkit::{history::parsed, ids};
use uuid::Uuid;

const READ: &str = "srv.server.read";
const MANAGES: &[&str] = &["core.grant.manage", "core.grant.read", START];

/// `b` owns the server `o` in the folder `f`. `c` is in the group `ops`.
fn world() -> World {
    World::with(|h| {
        server_of_b(h).group("ops", ["c"]).group("leads", ["x"]).role(
            "fixer",
            "both",
            [START, "core.grant.manage"],
        )
    })
}

fn given(w: &mut World, command: impl Into<Command>) -> Uuid {
    w.ok("root", command).created.unwrap()
}

fn starts(who: &str) -> IssueGrant {
    issue(who, &[START], on_server("o"))
}

fn to_ops(grant: IssueGrant) -> IssueGrant {
    IssueGrant { subject: Subject::Group(ids::group("ops")), ..grant }
}

fn of(scope: Scope) -> StartAccessReview {
    StartAccessReview {
        name: "Autumn".to_owned(),
        scope,
        due_at: Some(parsed(SOON)),
        only_scope: false,
        only_changed: false,
        revoke_unanswered: true,
        terms: ReviewTerms::default(),
    }
}

/// A review whose items are named by the id of their grant, their eligibility or their member.
#[derive(Clone, Copy)]
struct Review(AccessReviewId);

fn start(w: &mut World, command: StartAccessReview) -> Review {
    Review(given(w, command).into())
}

fn member(who: &str) -> Uuid {
    user(who).as_uuid()
}

impl Review {
    fn state(self, w: &World) -> &AccessReview {
        w.policy.access_review(self.0).unwrap()
    }

    fn listed(self, w: &World) -> Vec<Uuid> {
        let ids = self.state(w).items().iter().map(|item| match &item.access {
            ReviewedAccess::Grant(it) => it.grant.as_uuid(),
            ReviewedAccess::Eligibility(it) => it.eligibility.as_uuid(),
            ReviewedAccess::Membership(it) => it.user.as_uuid(),
        });
        ids.collect()
    }

    fn number(self, w: &World, id: Uuid) -> u32 {
        (1..).zip(self.listed(w)).find(|(_, listed)| *listed == id).unwrap().0
    }

    fn answer(self, w: &World, keep: &[Uuid], revoke: &[Uuid]) -> AnswerAccessReview {
        let numbers = |ids: &[Uuid]| ids.iter().map(|id| self.number(w, *id)).collect();
        AnswerAccessReview {
            review: self.0,
            keep: numbers(keep),
            revoke: numbers(revoke),
            note: String::new(),
        }
    }

    fn keep(self, w: &World, id: Uuid) -> AnswerAccessReview {
        self.answer(w, &[id], &[])
    }

    fn revoke(self, w: &World, id: Uuid) -> AnswerAccessReview {
        self.answer(w, &[], &[id])
    }

    fn reviewer(self, w: &World, id: Uuid) -> Option<UserId> {
        let review = self.state(w);
        Assignment::new(&w.policy, review, w.now).reviewer_of(review.item(self.number(w, id)).unwrap())
    }

    /// Returns why an item stayed, or else its outcome.
    fn outcome(self, w: &World, id: Uuid) -> &str {
        let outcome = self.state(w).outcome(self.number(w, id)).unwrap();
        outcome.stayed_because().unwrap_or(outcome.as_str())
    }

    fn settle_at(self, w: &mut World, time: &str) {
        w.at(time);
        w.ok("system", SettleAccessReview { review: self.0 });
        assert!(self.state(w).closed.is_some());
    }
}

cases! {
    fn review_covers_its_scope_and_the_members_of_its_groups() {
        let mut w = world();
        let on_top = given(&mut w, issue("a", &[READ], on_folder("f")));
        let below = given(&mut w, to_ops(starts("a")));
        let eligible = given(&mut w, GiveEligibility { scope: on_server("o"), ..give("fixer", unattended()) });
        w.ok("c", ask_for("fixer", false, 60));
        given(&mut w, issue("d", &[READ], Scope::Global));

        let mut listed = start(&mut w, of(on_folder("f"))).listed(&w);

        let mut expected = [on_top, below, eligible, member("c"), member("x")];
        listed.sort();
        expected.sort();
        assert_eq!(listed, expected);
        assert_eq!(start(&mut w, StartAccessReview { only_scope: true, ..of(on_folder("f")) }).listed(&w), [on_top]);
    }

    fn only_an_administrator_starts_and_closes_a_review() {
        let mut w = world();
        let grant = given(&mut w, starts("a"));
        w.refused("b", of(on_server("o")), Code::NotHeld);
        w.refused_as(&limited_token("root", MANAGES), of(on_server("o")), Code::NotHeld);
        w.refused("root", StartAccessReview { name: " ".to_owned(), ..of(Scope::Global) }, Code::Empty);
        for time in [NOW, "2028-01-01T00:00:00Z"] {
            w.refused("root", StartAccessReview { due_at: Some(parsed(time)), ..of(Scope::Global) }, Code::InvalidTime);
        }
        let review = start(&mut w, of(on_server("o")));
        w.refused("b", CloseAccessReview { review: review.0 }, Code::NotHeld);
        w.refused("root", SettleAccessReview { review: review.0 }, Code::SystemOnly);
        assert_eq!(w.ok("system", SettleAccessReview { review: review.0 }).events, []);

        w.ok("root", CloseAccessReview { review: review.0 });

        assert_eq!(review.outcome(&w, grant), "closed_early");
        assert!(w.can("a", START, on_server("o")));
        w.refused("root", review.keep(&w, grant), Code::InvalidState);
    }

    fn no_user_reviews_their_own_access() {
        let mut w = world();
        w.ok("root", join("ops", "b"));
        let own = given(&mut w, starts("b"));
        let of_group = given(&mut w, to_ops(starts("b")));
        let other = given(&mut w, starts("a"));
        let review = start(&mut w, of(on_server("o")));
        w.accepts("b", review.keep(&w, other));
        assert_eq!([other, own, of_group].map(|id| review.reviewer(&w, id).unwrap()), ["b", "root", "root"].map(user));

        w.refused("b", review.answer(&w, &[other, own], &[]), Code::SeparationOfDuties);
        w.refused("b", review.keep(&w, of_group), Code::SeparationOfDuties);
        w.ok("b", leave("ops", "b"));
        w.refused("b", review.keep(&w, of_group), Code::SeparationOfDuties);
    }

    fn second_account_is_no_independent_reviewer() {
        let mut w = world();
        let [of_a, of_d, _] = ["a", "d", "x"].map(|who| given(&mut w, issue(who, MANAGES, on_server("o"))));
        given(&mut w, issue("a", &["core.user.edit"], Scope::Global));
        let review = start(&mut w, of(on_server("o")));
        w.accepts("d", review.keep(&w, of_a));
        w.accepts("x", review.keep(&w, of_a));

        w.ok("a", reset("d"));
        w.ok("d", reset("d"));
        w.ok("root", turn_into("x", UserKind::Service));

        w.refused("d", review.keep(&w, of_a), Code::SeparationOfDuties);
        w.refused("a", review.keep(&w, of_d), Code::SeparationOfDuties);
        w.refused("x", review.keep(&w, of_a), Code::SeparationOfDuties);
    }

    fn keeping_takes_what_revoking_takes() {
        let mut w = world();
        let held = given(&mut w, starts("a"));
        let not_held = given(&mut w, issue("a", &[READ], on_server("o")));
        let denied = given(&mut w, to_ops(deny("c", &[START], on_server("o"))));
        given(&mut w, until(issue("d", MANAGES, on_server("o")), TOMORROW));
        let review = start(&mut w, of(on_server("o")));
        w.accepts("d", review.keep(&w, held));
        for (id, code) in [(not_held, Code::NotHeld), (denied, Code::OutlivesHolder), (member("c"), Code::NotFound)] {
            w.refused("d", review.keep(&w, id), code);
            w.refused("d", review.revoke(&w, id), code);
        }
        w.refused("x", review.keep(&w, held), Code::NotFound);
        w.refused_as(&limited_token("b", &[START]), review.keep(&w, held), Code::NotFound);
    }

    fn item_moves_on_when_its_reviewer_loses_the_right() {
        let mut w = world();
        let grant = given(&mut w, starts("a"));
        let review = start(&mut w, of(on_server("o")));
        w.ok("root", transfer("o", "d"));
        assert_eq!(review.reviewer(&w, grant), Some(user("d")));
        w.refused("b", review.keep(&w, grant), Code::NotFound);
        w.ok("root", suspend("d"));
        assert_eq!(review.reviewer(&w, grant), Some(user("root")));
    }

    fn kept_item_can_be_revoked_and_an_ended_one_is_not_kept() {
        let mut w = world();
        let grant = given(&mut w, starts("a"));
        let review = start(&mut w, of(on_server("o")));
        w.refused("b", review.answer(&w, &[grant], &[grant]), Code::Duplicate);
        w.refused("b", review.answer(&w, &[], &[]), Code::Empty);
        w.refused("b", review.answer(&w, &[grant; 501], &[]), Code::LimitExceeded);
        w.ok("b", review.keep(&w, grant));
        assert_eq!(w.ok("root", review.keep(&w, grant)).events, []);

        w.ok("b", review.revoke(&w, grant));

        assert!(!w.can("a", START, on_server("o")));
        assert_eq!(review.outcome(&w, grant), "revoked");
        assert_eq!(w.ok("b", review.revoke(&w, grant)).events, []);
        w.refused("b", review.keep(&w, grant), Code::InvalidState);
    }

    fn silence_revokes_allows_and_lifts_no_deny() {
        let mut w = world();
        let [kept, silent] = ["a", "d"].map(|who| given(&mut w, starts(who)));
        let expiring = given(&mut w, until(starts("x"), SOON));
        let denied = given(&mut w, to_ops(deny("c", &[START], on_server("o"))));
        given(&mut w, issue("c", &[START], on_folder("f")));
        let listing = start(&mut w, StartAccessReview { revoke_unanswered: false, ..of(on_server("o")) });
        let review = start(&mut w, of(on_server("o")));
        w.ok("b", review.keep(&w, kept));
        listing.settle_at(&mut w, SOON);
        assert_eq!(listing.outcome(&w, silent), "unanswered");
        w.refused("b", review.keep(&w, silent), Code::InvalidState);

        review.settle_at(&mut w, SOON);

        let outcomes = [kept, silent, expiring, denied, member("c")].map(|id| review.outcome(&w, id));
        assert_eq!(outcomes, ["kept", "revoked_unanswered", "ended", "lifts_deny", "lifts_deny"]);
        assert_eq!(["a", "d"].map(|who| w.can(who, START, on_server("o"))), [true, false]);
        assert_eq!(w.ok("system", SettleAccessReview { review: review.0 }).events, []);
    }

    fn silence_lifts_no_deny_that_rests_on_an_escalation() {
        let mut w = world();
        let eligible = given(&mut w, give("fixer", EscalationRules { max_seconds: 86_400, ..unattended() }));
        let review = start(&mut w, of(Scope::Global));
        w.ok("c", ask_for("fixer", false, 86_400));
        w.ok("c", until(deny("a", &[START], Scope::Global), TOMORROW));
        review.settle_at(&mut w, SOON);
        assert_eq!([eligible, member("c")].map(|id| review.outcome(&w, id)), ["lifts_deny"; 2]);
    }

    fn silence_has_only_the_power_that_the_starter_has_at_the_date() {
        let mut w = world();
        let grant = given(&mut w, starts("a"));
        given(&mut w, issue("d", &["core.grant.read", READ], Scope::Global));
        given(&mut w, until(issue_role("d", "administrator", Scope::Global), SOON));
        let [demoted, suspended] = ["d"; 2].map(|who| Review(w.ok(who, of(on_server("o"))).created.unwrap().into()));
        let late = start(&mut w, of(on_server("o")));

        demoted.settle_at(&mut w, SOON);
        w.ok("root", suspend("d"));
        suspended.settle_at(&mut w, SOON);
        late.settle_at(&mut w, "2026-03-03T12:00:00Z");

        let outcomes = [demoted, suspended, late].map(|review| review.outcome(&w, grant));
        assert_eq!(outcomes, ["forbidden", Code::InactiveCaller.as_str(), "closed_late"]);
        assert!(w.can("a", START, on_server("o")));
    }

    fn review_leaves_the_last_administrator() {
        let mut w = world();
        let of_root = w.policy.grants_at_for(Scope::Global, Subject::User(user("root"))).next().unwrap().id.as_uuid();
        let alone = start(&mut w, of(Scope::Global));
        let with_guest = start(&mut w, StartAccessReview { due_at: Some(parsed(TOMORROW)), ..of(Scope::Global) });
        assert_eq!(alone.reviewer(&w, of_root), None);
        alone.settle_at(&mut w, SOON);

        given(&mut w, until(issue_role("d", "administrator", Scope::Global), "2026-04-01T12:00:00Z"));
        w.accepts("d", with_guest.keep(&w, of_root));
        w.refused("d", with_guest.revoke(&w, of_root), Code::LastAdministrator);
        with_guest.settle_at(&mut w, TOMORROW);

        assert_eq!([alone, with_guest].map(|it| it.outcome(&w, of_root)), ["no_reviewer", "last_administrator"]);
    }

    fn review_is_no_way_round_a_demanded_proof() {
        let mut w = world();
        let eligible = given(&mut w, give("fixer", EscalationRules { requires_proof: true, ..unattended() }));
        let review = start(&mut w, of(Scope::Global));
        w.limits.proof_demands.insert(ProofDemand::Weakening);
        w.accepts("root", review.revoke(&w, eligible));
        w.has_fresh_proof = false;
        let code = ProofDemand::Weakening.refusal().code;
        w.refused("root", review.revoke(&w, eligible), code);
        w.has_fresh_proof = true;
        review.settle_at(&mut w, SOON);
        assert_eq!(review.outcome(&w, eligible), code.as_str());
    }

    fn next_review_leaves_out_only_what_was_kept_and_is_unchanged() {
        let mut w = world();
        let [same, unanswered, of_leaver] = ["a", "b", "x"].map(|who| given(&mut w, starts(who)));
        let of_role = given(&mut w, issue_role("a", "fixer", on_server("o")));
        let of_group = given(&mut w, to_ops(starts("a")));
        let first = start(&mut w, of(on_server("o")));
        w.ok("root", first.answer(&w, &[same, of_leaver, of_role, of_group, member("c")], &[]));
        w.ok("root", CloseAccessReview { review: first.0 });
        let changes = StartAccessReview { only_changed: true, ..of(on_server("o")) };
        assert_eq!(start(&mut w, changes.clone()).listed(&w), [unanswered]);

        w.ok("root", add_to_role("fixer", &[READ]));
        w.ok("root", join("ops", "d"));
        w.ok("root", suspend("x"));
        given(&mut w, to_ops(issue("a", &[READ], Scope::Global)));
        let next = start(&mut w, changes);

        let since_last = |id| next.state(&w).item(next.number(&w, id)).unwrap().since_last;
        assert_eq!([of_leaver, of_role, of_group, member("c")].map(since_last), [SinceLastReview::Changed; 4]);
        assert_eq!([unanswered, member("d")].map(since_last), [SinceLastReview::New; 2]);
        assert_eq!((next.state(&w).started.items, next.state(&w).started.left_out), (6, 1));
    }

    fn membership_has_changed_once_a_ceiling_excepts_its_group() {
        let mut w = world();
        let first = start(&mut w, of(Scope::Global));
        w.ok("root", first.answer(&w, &[member("c"), member("x")], &[]));
        w.ok("root", crate::ceilings::only(ids::group("ops"), on_folder("f")));

        let next = start(&mut w, of(Scope::Global));

        let since_last = |who| next.state(&w).item(next.number(&w, member(who))).unwrap().since_last;
        assert_eq!(["c", "x"].map(since_last), [SinceLastReview::Changed, SinceLastReview::Unchanged]);
    }

    fn grant_has_changed_once_a_ceiling_no_longer_caps_it() {
        for scope in [on_server("o"), on_folder("f"), Scope::Global] {
            for is_removed in [true, false] {
                let mut w = world();
                let grant = given(&mut w, issue("a", &[START], scope));
                let ceiling = given(&mut w, crate::ceilings::only(ids::group("ops"), on_folder("f"))).into();
                let first = start(&mut w, of(scope));
                w.ok("root", first.answer(&w, &[grant], &[]));
                let since_last = |w: &mut World| {
                    let next = start(w, of(scope));
                    next.state(w).item(next.number(w, grant)).unwrap().since_last
                };
                assert_eq!(since_last(&mut w), SinceLastReview::Unchanged);

                let lift: Command = if is_removed { RemoveCeiling { ceiling }.into() } else { join("ops", "a").into() };
                w.ok("root", lift);

                assert_eq!(since_last(&mut w), SinceLastReview::Changed, "{scope:?} {is_removed}");
            }
        }
    }

    fn reviewers_are_reminded_once_a_week_and_once_a_day_before() {
        let mut w = world();
        given(&mut w, starts("a"));
        let review = start(&mut w, StartAccessReview { due_at: None, ..of(on_server("o")) }).0;
        w.refused("root", RemindReviewers { review }, Code::SystemOnly);
        let reminded = (1..20).flat_map(|day| [day; 2]).filter(|day| {
            w.at(&format!("2026-03-{day:02}T12:00:00Z"));
            !w.ok("system", RemindReviewers { review }).events.is_empty()
        });
        assert_eq!(reminded.collect::<Vec<_>>(), [8, 14]);
    }
}

#[test]
fn large_review_is_listed_and_settled_in_parts_and_a_larger_one_is_divided() {
    let mut w = world();
    let add_grants = |w: &mut World, numbers: std::ops::Range<usize>| {
        let Event::GrantIssued(first) = w.decide(&caller("root"), starts("d")).unwrap().events.remove(0)
        else {
            panic!("no grant")
        };
        for number in numbers {
            let grant = ids::grant(&format!("many-{number}"));
            w.apply(
                &charter_events::GrantIssued { grant, subject: Subject::User(user("a")), ..first.clone() }
                    .into(),
            );
        }
    };
    add_grants(&mut w, 0..1_000);
    let review = start(&mut w, of(on_server("o")));
    w.at(SOON);
    let settle = |_: &u32| !w.ok("system", SettleAccessReview { review: review.0 }).events.is_empty();
    assert_eq!((0..10).take_while(settle).count(), 5);
    assert!(
        (1..=1_000).all(|number| review.state(&w).outcome(number) == Some(&ReviewOutcome::RevokedUnanswered))
    );
    assert!(review.state(&w).closed.is_some() && !w.can("a", START, on_server("o")));

    let next = StartAccessReview { due_at: None, ..of(on_server("o")) };
    add_grants(&mut w, 1_000..21_000);
    w.accepts("root", next.clone());
    add_grants(&mut w, 21_000..21_001);
    let events = w.ok("root", next).events;
    assert_eq!(events.iter().filter(|event| matches!(event, Event::AccessReviewStarted(_))).count(), 2);
}
