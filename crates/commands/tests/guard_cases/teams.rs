//! Teams that run themselves: additions on trust, heirs, returning members and denies in a customer.
#![expect(clippy::unwrap_used, reason = "a mistake in a case's own data should stop it at once")]

use crate::{
    ceilings::{never, only},
    commands::*,
    fixture::*,
    goals::{changes, named},
    homes::{MANAGER, group_in, to_group},
    removals::{home_team, issued},
};
use charter_commands::{goals::*, *};
use charter_events::{Effect, EscalationRules, GroupId, Scope, Subject};
use charter_policy::{Caller, Policy};
use charter_testkit::{at, history::parsed, ids};

const START: &str = "srv.server.start";
const DELETE: &str = "srv.server.delete";
const SHARE: &str = "core.grant.manage";
const TRANSFER: &str = "core.object.transfer";

fn add(group: GroupId, who: &str) -> AddMember {
    AddMember { group, user: user(who) }
}

fn leaver(who: &str, heir: &str) -> ApplyChanges {
    let home = named(&format!("folder:{}", ids::folder("f")));
    changes([Goal::Leaver(Leaver { home, user: user(who), heir: user(heir) })])
}

/// `directory` provisions the group, with which `b` has shared their server.
fn provisioned_team(keys: &[&str]) -> (World, GroupId) {
    let keys = [&MANAGER[..], keys].concat();
    let mut w = World::with(|h| allow(server_of_b(h).service("directory"), "directory", &keys));
    let create = CreateGroup { slug: parsed("sales"), name: ids::shown("Sales") };
    let group = w.ok("directory", create).created.unwrap().into();
    w.ok("b", to_group(group, &[DELETE], on_server("o")));
    (w, group)
}

/// Like `home_team`, but the server inherits, and `a` finds the home.
fn open_team() -> World {
    let (mut w, _) = home_team();
    w.ok("b", inherits(server("o"), true));
    w.ok("root", issue("a", &["core.folder.read"], on_folder("f")));
    w
}

/// Only the members `a`, `b` and `c` have access in the home.
fn customer() -> (World, GroupId) {
    let (mut w, group) = home_team();
    w.ok("a", add(group, "a"));
    w.ok("root", only(group, on_folder("f")));
    (w, group)
}

cases! {
    fn share_trusts_a_homes_manager_unless_an_administrator_made_it() {
        let (mut w, group) = home_team();
        w.ok("b", to_group(group, &[DELETE], on_server("o")));
        w.accepts("a", add(group, "d"));
        w.refused("a", add(group, "a"), Code::NotHeld);
        w.refused_as(&limited_token("a", &MANAGER), add(group, "d"), Code::NotHeld);

        let grant = issued(&mut w, "root", to_group(group, &["srv.server.manage"], on_server("o")));
        w.policy = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();

        assert_eq!(*w.refused("a", add(group, "d"), Code::NotHeld).grants, [grant]);
    }

    fn share_trusts_no_manager_whom_a_ceiling_binds_or_whose_time_ends() {
        let (mut w, group) = home_team();
        w.ok("b", to_group(group, &[DELETE], on_server("o")));
        w.ok("root", until(issue("x", &[&MANAGER[..], &[SHARE]].concat(), on_folder("f")), SOON));
        w.refused("x", add(group, "d"), Code::OutlivesHolder);

        w.given(|h| h.group("contractors", ["a"]));
        w.ok("root", never("contractors", &[DELETE], Scope::Global));
        w.refused("a", add(group, "d"), Code::NotHeld);
    }

    fn eligibility_counts_against_a_trusted_manager_if_an_administrator_gave_it() {
        for (giver, is_trusted) in [("b", true), ("root", false)] {
            let (mut w, group) = home_team();
            w.given(|h| h.role("remover", "object", [DELETE]));
            let subject = Subject::Group(group);
            let rules = EscalationRules { approvers: None, ..crate::escalation::unattended() };
            w.ok(giver, GiveEligibility { subject, role: ids::role("remover"), scope: on_server("o"), rules });
            w.policy = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();

            assert_eq!(w.decide(&Caller::of(user("a")), add(group, "d")).is_ok(), is_trusted);
        }
    }

    fn directory_that_may_recover_accounts_is_judged_at_the_platform() {
        let (mut w, group) = provisioned_team(&[]);
        w.refused("directory", add(group, "c"), Code::NotHeld);

        let (mut w, group) = provisioned_team(&["core.user.recover"]);
        w.ok("root", to_group(group, &[START], on_folder("f")));
        w.accepts("directory", add(group, "c"));
        w.refused("directory", add(group, "directory"), Code::NotHeld);
        w.ok("root", to_group(group, &[START], Scope::Global));
        w.refused("directory", add(group, "c"), Code::NotHeld);
    }

    fn manager_names_an_heir_only_with_every_key_that_fits_the_objects() {
        let mut w = open_team();
        assert_eq!(w.refused("a", leaver("b", "a"), Code::NotHeld).missing, [TRANSFER]);
        w.ok("root", issue("a", &[TRANSFER], on_folder("f")));
        assert!(w.refused("a", leaver("b", "a"), Code::NotHeld).missing.contains(&DELETE.to_owned()));
        w.ok("root", issue("a", SERVER_KEYS, on_folder("f")));
        w.refused("a", leaver("b", "b"), Code::InvalidState);

        w.ok("a", leaver("b", "c"));

        assert_eq!(w.policy.object(server("o")).unwrap().owner, Some(user("c")));
        assert_eq!(w.policy.grant_count_of(Subject::User(user("b"))), 0);
        assert_eq!(w.policy.joined_groups_of(user("b")).count(), 0);
    }

    fn heir_gets_no_object_on_which_the_manager_is_denied() {
        for heir in ["a", "c"] {
            let mut w = open_team();
            w.ok("root", issue("a", &[SERVER_KEYS, &[TRANSFER]].concat(), on_folder("f")));
            w.ok("root", deny("c", &[START], on_server("o")));
            assert_eq!(w.decide(&Caller::of(user("a")), leaver("b", heir)).unwrap().items[0].left_behind, LeftBehind::NOTHING);
            w.ok("root", deny("a", &[START], on_server("o")));

            let removed = w.ok("a", leaver("b", heir));

            assert_eq!(removed.items[0].left_behind.objects, 1);
            assert_eq!(w.policy.object(server("o")).unwrap().owner, Some(user("b")));
        }
    }

    fn leaver_of_a_home_stays_in_a_group_that_only_denies() {
        let mut w = open_team();
        w.ok("root", issue("a", &[SERVER_KEYS, &[TRANSFER]].concat(), on_folder("f")));
        let temps = w.ok("a", group_in(ids::folder("f"), "temps")).created.unwrap().into();
        w.ok("a", add(temps, "d"));
        w.ok("b", IssueGrant { effect: Effect::Deny, ..to_group(temps, &[START], on_server("o")) });
        w.ok("a", issue("d", &[START], on_folder("f")));

        w.ok("a", leaver("d", "a"));

        assert!(w.policy.is_member(temps, user("d")));
        assert_eq!(w.policy.grant_count_of(Subject::User(user("d"))), 0);
    }

    fn private_object_stays_with_the_leaver_unless_they_name_the_heir_themselves() {
        let mut w = open_team();
        w.ok("b", inherits(server("o"), false));
        w.ok("root", issue("a", &[TRANSFER], on_folder("f")));
        w.ok("a", issue("b", &["core.folder.read"], on_folder("f")));

        assert_eq!(w.decide(&Caller::of(user("b")), leaver("b", "c")).unwrap().items[0].left_behind, LeftBehind::NOTHING);
        let removed = w.ok("a", leaver("b", "a"));

        assert_eq!(removed.items[0].left_behind, LeftBehind { objects: 1, ..LeftBehind::NOTHING });
        assert_eq!(w.policy.object(server("o")).unwrap().owner, Some(user("b")));
    }

    fn returning_member_has_no_access_from_before_and_an_owner_first_needs_an_heir() {
        let (mut w, group) = customer();
        let grant = issued(&mut w, "a", issue("c", &[START], on_folder("f")));
        for member in ["b", "c"] {
            w.ok("root", RemoveMember { group, user: user(member) });
        }

        w.ok("a", add(group, "c"));
        assert!(w.policy.grant(grant).is_none());
        w.refused("a", add(group, "b"), Code::OwnsObjects);
        w.ok("root", leaver("b", "c"));
        w.accepts("a", add(group, "b"));
    }

    fn deny_on_a_customers_home_needs_what_removing_the_user_needs() {
        let (mut w, _) = customer();
        w.ok("root", issue("c", &[DELETE], on_folder("f")));
        w.refused("a", deny("c", &[START], on_folder("f")), Code::NotHeld);
        w.accepts("a", deny("b", &[START], on_folder("f")));
    }

    fn owners_grant_in_a_customer_ends_with_the_right_to_create() {
        let (mut w, _) = customer();
        w.ok("root", until(issue("c", &["srv.server.create"], on_folder("f")), SOON));

        let object = w.ok("c", create("server", Some("f"))).created.unwrap().into();

        let grant = w.policy.object(object).unwrap().owner_grant.unwrap();
        assert_eq!(w.policy.grant(grant).unwrap().expires_at, Some(at(SOON)));
    }
}
