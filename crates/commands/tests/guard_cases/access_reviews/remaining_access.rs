//! Users under review try to keep their access. The evidence must not call it gone while the naive model allows it.

use super::*;
use charter_events::{AccessSource, Affects, ChildTypes, Content, Effect, GrantId, ReviewedGrant, Timestamp};
use charter_testkit::{Rng, model, short_or_full};

const HOUR: u32 = 3_600;
const REVIEWED: [&str; 3] = ["a", "c", "d"];

#[test]
fn replaced_or_copied_grant_is_named_in_the_evidence() {
    let mut w = world();
    let [replaced, copied, gone] = REVIEWED.map(|who| given(&mut w, issue(who, MANAGES, on_folder("f"))));
    let review = start(&mut w, of(on_folder("f")));
    let successor =
        w.ok("a", until(issue("a", MANAGES, on_folder("f")), "2099-01-01T00:00:00Z")).created.unwrap();
    w.ok("a", RevokeGrant { grant: replaced.into() });
    let copy = w.ok("c", from(starts("c"), TOMORROW)).created.unwrap();
    w.ok("root", review.revoke(&w, copied));

    review.settle_at(&mut w, SOON);

    let sources = |id| review.state(&w).remaining_access(review.number(&w, id)).map(|it| it.sources.clone());
    let only = |id: Uuid| Some(vec![AccessSource::Grant(id.into())]);
    assert_eq!([replaced, copied, gone].map(sources), [only(successor), only(copy), None]);
    assert_eq!(
        [replaced, copied, gone].map(|id| review.outcome(&w, id)),
        ["ended", "revoked", "revoked_unanswered"]
    );
}

#[test]
fn deny_that_decides_nothing_keeps_no_membership() {
    let mut w = world();
    w.given(|h| h.object("server", "own", None, Some("c")));
    given(&mut w, to_ops(starts("a")));
    let review = start(&mut w, of(on_folder("f")));
    w.ok("c", to_ops(deny("c", &[START], on_server("own"))));
    review.settle_at(&mut w, SOON);
    assert_eq!(review.outcome(&w, member("c")), "revoked_unanswered");
}

#[test]
fn deny_that_decides_again_after_a_ceiling_keeps_its_membership() {
    for excepted in ["leads", "ops"] {
        let mut w = world();
        given(&mut w, issue("c", &[START], Scope::Global));
        given(&mut w, to_ops(deny("c", &[START], on_server("o"))));
        w.ok("root", crate::ceilings::only(ids::group(excepted), on_folder("f")));
        let review = start(&mut w, of(on_folder("f")));
        review.settle_at(&mut w, SOON);
        assert_eq!(review.outcome(&w, member("c")), "lifts_deny", "{excepted}");
    }
}

#[test]
fn access_that_remains_through_an_exception_of_a_ceiling_is_not_called_gone() {
    let mut w = world();
    w.given(|h| h.group("guests", ["d"]));
    w.ok("root", join("leads", "c"));
    let above = given(&mut w, to_ops(issue("c", &[START], on_folder("f"))));
    let below = given(&mut w, to_ops(starts("c")));
    let [of_d, _] = ["d", "x"].map(|who| given(&mut w, starts(who)));
    let mut ceiling = crate::ceilings::only(ids::group("leads"), on_folder("f"));
    ceiling.excepts.push(ids::group("guests"));
    w.ok("root", ceiling);
    let review = start(&mut w, of(Scope::Global));
    w.ok("root", join("leads", "d"));
    let revoked = [below, member("d"), member("x")];
    w.ok("root", review.answer(&w, &[], &revoked));

    w.ok("root", CloseAccessReview { review: review.0 });

    assert_eq!(["c", "d", "x"].map(|who| w.can(who, START, on_server("o"))), [true, true, false]);
    let sources = |id| review.state(&w).remaining_access(review.number(&w, id)).map(|it| it.sources.clone());
    let only = |id: Uuid| Some(vec![AccessSource::Grant(id.into())]);
    assert_eq!(revoked.map(sources), [only(above), only(of_d), None]);
}

#[test]
fn evidence_counts_the_members_who_keep_the_access_of_a_group() {
    let mut w = world();
    w.given(|h| h.group("staff", ["c", "d"]));
    for who in ["a", "d"] {
        w.ok("root", join("ops", who));
    }
    let revoked = given(&mut w, to_ops(starts("a")));
    let other = given(&mut w, IssueGrant { subject: Subject::Group(ids::group("staff")), ..starts("a") });
    let review = start(&mut w, of(on_folder("f")));
    w.ok("root", review.revoke(&w, revoked));
    w.ok("d", leave("ops", "d"));

    w.ok("root", CloseAccessReview { review: review.0 });

    let remaining = review.state(&w).remaining_access(review.number(&w, revoked)).unwrap();
    assert_eq!(remaining.sources, [AccessSource::Grant(other.into())]);
    assert_eq!(remaining.members, Some(2));
    assert!(!review.state(&w).are_members_unchecked());
}

#[test]
fn role_that_is_emptied_or_deleted_counts_as_it_was_at_the_start() {
    let emptying: Command = take_from_role("fixer", &[START]).into();
    for edit in [emptying, DeleteRole { role: ids::role("fixer") }.into()] {
        let mut w = world();
        let items = ["a", "d"].map(|who| given(&mut w, issue_role(who, "fixer", on_folder("f"))));
        let review = start(&mut w, of(on_folder("f")));
        let copy = w.ok("a", starts("a")).created.unwrap();
        w.ok("root", edit);

        review.settle_at(&mut w, SOON);

        let sources =
            |id| review.state(&w).remaining_access(review.number(&w, id)).map(|it| it.sources.clone());
        assert_eq!(items.map(sources), [Some(vec![AccessSource::Grant(copy.into())]), None]);
    }
}

#[test]
fn kept_item_is_marked_only_if_its_role_grew() {
    for (edit, grew) in [(add_to_role("fixer", &[READ]), true), (take_from_role("fixer", &[START]), false)] {
        let mut w = world();
        let kept = given(&mut w, issue_role("a", "fixer", on_folder("f")));
        let review = start(&mut w, of(on_folder("f")));
        w.ok("root", review.keep(&w, kept));
        w.ok("root", edit);

        review.settle_at(&mut w, SOON);

        assert_eq!(review.outcome(&w, kept), "kept");
        assert_eq!(review.state(&w).role_grew(1), grew);
        assert_eq!(review.state(&w).remaining_access(1), None);
    }
}

fn scopes() -> [Scope; 5] {
    [on_folder("f"), on_folder("inner"), on_server("o"), on_server("deep"), Scope::Global]
}

fn any_grant(rng: &mut Rng, now: Timestamp) -> IssueGrant {
    let keys: &[&str] = rng.pick::<&[&str]>(&[MANAGES, &[START], &[READ]]);
    let mut grant = issue(rng.pick::<&str>(&REVIEWED), keys, *rng.pick(&scopes()));
    if rng.percent(25) {
        grant.content = Content::Role(ids::role("fixer"));
    }
    if rng.percent(25) {
        grant.subject = Subject::Group(ids::group(rng.pick::<&str>(&["ops", "leads"])));
    }
    if rng.percent(30) {
        let affects = *rng.pick(&[Affects::SelfOnly, Affects::ChildrenOnly]);
        grant = reaching(grant, affects, ChildTypes::All);
    }
    grant.not_before = rng.percent(25).then(|| now.plus_seconds(48 * HOUR));
    grant.expires_at = rng.percent(30).then(|| now.plus_seconds(96 * HOUR));
    grant
}

fn any_trick(w: &World, rng: &mut Rng, who: &str) -> Command {
    let grants: Vec<GrantId> = w.policy.grants_of(Subject::User(user(who))).map(|grant| grant.id).collect();
    let group = *rng.pick(&["ops", "leads"]);
    match rng.below(12) {
        0 | 1 => RevokeGrant { grant: rng.any(&grants).unwrap_or(GrantId::UNKNOWN) }.into(),
        2 => join(group, rng.pick::<&str>(&REVIEWED)).into(),
        3 => leave(group, who).into(),
        4 => IssueGrant { effect: Effect::Deny, ..any_grant(rng, w.now) }.into(),
        5 => transfer("deep", who).into(),
        6 => inherits(ids::object("folder", "inner"), rng.percent(50)).into(),
        7 => take_from_role("fixer", &[*rng.pick(MANAGES)]).into(),
        8 => add_to_role("fixer", &[READ]).into(),
        _ => any_grant(rng, w.now).into(),
    }
}

fn try_as(w: &mut World, who: &str, command: Command) {
    if w.decide(&caller(who), command.clone()).is_ok() {
        w.ok(who, command);
    }
}

/// Whether a user is at some time allowed something that a grant decided for them at the start of the review.
fn keeps_any(
    at_start: &model::World,
    w: &World,
    began: Timestamp,
    holder: UserId,
    grant: &ReviewedGrant,
) -> bool {
    let at_close = model::World::of(w.log());
    let later = [50, 100].map(|hours| began.plus_seconds(hours * HOUR));
    scopes().into_iter().any(|scope| {
        [MANAGES, &[READ]].concat().into_iter().map(key).any(|key| {
            let gave = |time| at_start.check(holder, &key, scope, time).grants.contains(&grant.grant);
            let has = |time| at_close.check(holder, &key, scope, time).allowed;
            (gave(began) || later.into_iter().any(gave)) && (has(w.now) || later.into_iter().any(has))
        })
    })
}

#[test]
fn search_finds_no_evidence_that_calls_remaining_access_gone() {
    let mut kept = 0;
    let mut gone = 0;
    for seed in 0..short_or_full(200, 5_000) {
        let rng = &mut Rng::part(seed, 62, 1);
        let mut w = world();
        let began = w.now;
        w.given(|h| h.folder("inner", Some("f")).object("server", "deep", Some("inner"), Some("b")));
        (0..8).for_each(|_| try_as(&mut w, "root", any_grant(rng, began).into()));
        let at_start = model::World::of(w.log());
        let review = start(&mut w, of(on_folder("f")));
        for _ in 0..20 {
            // The owner, and even an administrator, may do a colleague a favour.
            let who = *rng.pick(&REVIEWED);
            let trick = any_trick(&w, rng, who);
            try_as(&mut w, rng.pick::<&str>(&[who, who, who, who, "b", "root"]), trick);
            if let Some(item) = rng.any(&review.listed(&w)).filter(|_| rng.percent(15)) {
                let answer = review.revoke(&w, item);
                try_as(&mut w, "root", answer.into());
            }
        }
        review.settle_at(&mut w, SOON);

        let closed = review.state(&w);
        for item in closed.items().iter().filter(|item| closed.outcome(item.number).unwrap().is_end()) {
            let holders = match item.access.subject() {
                Subject::User(holder) => vec![holder],
                Subject::Group(_) => ["a", "c", "d", "x"].map(user).to_vec(),
            };
            let is_kept = |grant: &ReviewedGrant| {
                holders.iter().any(|holder| keeps_any(&at_start, &w, began, *holder, grant))
            };
            let is_behind_item = |grant: &ReviewedGrant| match &item.access {
                ReviewedAccess::Membership(it) => grant.subject == Subject::Group(it.group),
                access => *access == ReviewedAccess::Grant(grant.clone()),
            };
            let remains = closed.items().iter().any(|other| {
                matches!(&other.access, ReviewedAccess::Grant(grant)
                    if is_behind_item(grant) && is_kept(grant))
            });
            let is_called_gone = closed.remaining_access(item.number).is_none();
            assert!(!(remains && is_called_gone), "seed {seed}: {item:?}");
            kept += usize::from(remains);
            gone += usize::from(is_called_gone);
        }
    }
    assert!(kept > 100 && gone > 100, "{kept} kept, {gone} gone");
}
