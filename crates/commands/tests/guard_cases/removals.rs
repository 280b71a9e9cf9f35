//! Removals from groups: no owner can block a manager, and no member frees themselves from a deny.
#![expect(clippy::unwrap_used, reason = "a mistake in a case's own data should stop it at once")]

use crate::{
    ceilings::only,
    commands::*,
    fixture::*,
    homes::{MANAGER, group_in, to_group},
    undo::execute,
};
use charter_commands::*;
use charter_events::{Effect, GrantId, GroupId, Scope};
use charter_policy::{Policy, work};
use charter_testkit::{history::parsed, ids, to_user};

const START: &str = "srv.server.start";
const DELETE: &str = "srv.server.delete";
const SHARE: &str = "core.grant.manage";

pub(crate) fn deny_to(group: GroupId, keys: &[&str], scope: Scope) -> IssueGrant {
    IssueGrant { effect: Effect::Deny, ..to_group(group, keys, scope) }
}

pub(crate) fn issued(w: &mut World, who: &str, grant: IssueGrant) -> GrantId {
    w.ok(who, grant).created.unwrap().into()
}

/// `a` manages all groups, and holds nothing else. `b` owns the server `o`, and is in `team` with `c`.
fn platform_team() -> (World, GroupId) {
    let w = World::with(|h| allow(server_of_b(h).group("team", ["b", "c"]), "a", &MANAGER));
    (w, ids::group("team"))
}

/// `a` manages the home `f`, whose group has `b` and `c`. `b` owns the private server `o` there.
pub(crate) fn home_team() -> (World, GroupId) {
    let keys = [&MANAGER[..], &[START, SHARE]].concat();
    let mut w =
        World::with(|h| allow_in(allow_in(server_of_b(h), "a", "f", &keys), "b", "f", &["core.group.read"]));
    w.ok("root", DeclareHome { folder: ids::folder("f") });
    w.ok("b", inherits(server("o"), false));
    let group = w.ok("a", group_in(ids::folder("f"), "team")).created.unwrap().into();
    for member in ["b", "c"] {
        w.ok("a", AddMember { group, user: user(member) });
    }
    (w, group)
}

cases! {
    fn owners_share_and_deny_block_no_way_of_removing_a_member() {
        for (mut w, group) in [platform_team(), home_team()] {
            let addition = execute(&mut w, "a", AddMember { group, user: user("d") });
            w.ok("root", issue("a", &["core.audit.read"], Scope::Global));
            w.ok("b", to_group(group, &["srv.server.manage"], on_server("o")));
            w.ok("b", deny_to(group, &[DELETE], on_server("o")));

            let membership = goals::Membership { group: group.to_string(), user: user("b") };
            w.accepts("a", RemoveMember { group, user: user("b") });
            w.accepts("a", ApplyChanges { items: vec![goals::Goal::NoMember(membership)] });
            w.accepts("a", addition.undo());
            w.accepts("a", DeleteGroup { group });
        }
    }

    fn grants_at_the_groups_own_scope_guard_a_removal() {
        for effect in [Effect::Allow, Effect::Deny] {
            for (mut w, group) in [platform_team(), home_team()] {
                let scope = w.policy.scope_of_group(group);
                w.ok("root", issue("x", &[DELETE, SHARE, "core.group.read"], scope));
                w.ok("x", IssueGrant { effect, ..to_group(group, &[DELETE], scope) });
                w.refused("a", RemoveMember { group, user: user("c") }, Code::NotHeld);
                w.refused("a", DeleteGroup { group }, Code::NotHeld);
                w.ok("root", issue("a", &[DELETE], scope));
                w.accepts("a", RemoveMember { group, user: user("c") });
            }
        }
    }

    fn deny_guards_a_removal_if_its_issuer_was_an_administrator_at_the_time() {
        let (mut w, group) = platform_team();
        w.ok("b", deny_to(group, &[START], on_server("o")));
        w.given(|h| h.grant("promotion", to_user("b").role("administrator")));
        w.accepts("a", leave("team", "c"));

        let grant = issued(&mut w, "b", deny_to(group, &[DELETE], on_server("o")));
        w.ok("root", revoke("promotion"));
        w.refused("a", DeleteGroup { group }, Code::NotHeld);
        w.policy = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();
        assert_eq!(w.refused("a", leave("team", "c"), Code::NotHeld).missing, [DELETE]);

        w.ok("root", RevokeGrant { grant });
        w.accepts("a", leave("team", "c"));
    }

    fn directory_removes_an_owner_who_has_denied_its_group() {
        let mut w = World::with(|h| allow(server_of_b(h).service("directory"), "directory", &MANAGER));
        let create = CreateGroup { slug: parsed("sales"), name: ids::shown("Sales") };
        let group = w.ok("directory", create).created.unwrap().into();
        w.ok("directory", AddMember { group, user: user("b") });
        w.ok("root", to_group(group, &[START], Scope::Global));
        w.ok("b", deny_to(group, &[DELETE], on_server("o")));
        w.accepts("directory", RemoveMember { group, user: user("b") });
    }

    fn manager_does_not_free_themselves_from_an_owners_deny() {
        for (mut w, group) in [platform_team(), home_team()] {
            w.ok("a", AddMember { group, user: user("a") });
            w.ok("b", deny_to(group, &[DELETE], on_server("o")));
            w.refused("c", RemoveMember { group, user: user("c") }, Code::Forbidden);
            w.refused("a", RemoveMember { group, user: user("a") }, Code::NotHeld);
            w.refused("a", DeleteGroup { group }, Code::NotHeld);
        }
    }

    fn member_leaves_a_denied_group_only_if_leaving_puts_them_under_a_ceiling() {
        let (mut w, group) = platform_team();
        w.ok("b", deny_to(group, &[DELETE], on_server("o")));
        w.ok("root", SetCeiling { excepts: Vec::new(), ..only(group, on_folder("f")) });
        w.refused("c", leave("team", "c"), Code::Forbidden);
        w.ok("root", SetCeiling { permissions: Some(vec![key(START)]), ..only(group, on_folder("f")) });
        w.refused("c", leave("team", "c"), Code::Forbidden);
        w.ok("root", only(group, on_folder("f")));
        w.accepts("c", leave("team", "c"));
    }

    fn removal_from_a_customer_needs_what_the_users_other_groups_have_on_the_home() {
        let (mut w, group) = home_team();
        w.ok("a", AddMember { group, user: user("a") });
        w.ok("root", only(group, on_folder("f")));
        w.given(|h| h.group("leads", ["c"]));
        w.ok("root", to_group(ids::group("leads"), &[DELETE], on_folder("f")));
        w.ok("root", suspend("c"));
        w.refused("a", RemoveMember { group, user: user("c") }, Code::NotHeld);
        w.accepts("a", RemoveMember { group, user: user("b") });
    }

    fn only_a_permanent_manager_revokes_and_only_allows_to_groups_below_the_home() {
        let (mut w, group) = home_team();
        let share = issued(&mut w, "b", to_group(group, &[DELETE], on_server("o")));
        w.ok("root", issue("x", &MANAGER, on_folder("f")));
        w.ok("root", until(issue("x", &[SHARE], on_folder("f")), SOON));
        w.refused("x", RevokeGrant { grant: share }, Code::NotFound);
        assert!(w.refused("x", AddMember { group, user: user("d") }, Code::OutlivesHolder).grants.is_empty());
        w.refused_as(&limited_token("a", &[SHARE]), RevokeGrant { grant: share }, Code::NotFound);

        for other in [deny_to(group, &[START], on_server("o")), issue("c", &[START], on_server("o"))] {
            let grant = issued(&mut w, "b", other);
            w.refused("a", RevokeGrant { grant }, Code::NotFound);
        }
        let grant = issued(&mut w, "root", to_group(group, &[DELETE], on_folder("f")));
        w.refused("a", RevokeGrant { grant }, Code::NotHeld);
    }
}

#[test]
fn many_shares_cost_a_removal_nothing_and_a_refusal_lists_the_first_twenty() {
    let (mut w, group) = home_team();
    let steps_of_removal = |w: &mut World| {
        let before = work::steps_taken();
        w.accepts("a", RemoveMember { group, user: user("c") });
        work::steps_taken() - before
    };
    let without_shares = steps_of_removal(&mut w);
    for name in (0..21).map(|number| format!("s{number}")) {
        w.given(|h| h.object("server", &name, Some("f"), Some("b")));
        w.ok("b", to_group(group, &[DELETE], on_server(&name)));
        w.ok("b", deny_to(group, &[START], on_server(&name)));
    }

    assert_eq!(steps_of_removal(&mut w), without_shares);
    let why = w.refused("a", AddMember { group, user: user("a") }, Code::NotHeld);
    assert_eq!(why.grants.len(), 20);
}
