//! Homes: who manages the groups and roles of a folder, and where those can be used.
#![expect(clippy::unwrap_used, reason = "a mistake in a case's own data should stop it at once")]

use crate::{ceilings::only, commands::*, fixture::*, integration_fixture::*, undo::execute};
use charter_commands::*;
use charter_events::{Content, GroupId, ObjectId, RoleId, RoleScope, Scope, Slug, SlugInHome, Subject};
use charter_testkit::{history::parsed, ids, to_user};

const START: &str = "srv.server.start";
const DELETE: &str = "srv.server.delete";
pub(crate) const MANAGER: [&str; 9] = [
    "core.group.create",
    "core.group.delete",
    "core.group.edit",
    "core.group.manage",
    "core.group.read",
    "core.role.create",
    "core.role.delete",
    "core.role.edit",
    "core.role.read",
];

pub(crate) fn in_home(home: ObjectId, local: &str) -> Slug {
    SlugInHome { home, local }.to_slug().unwrap()
}

pub(crate) fn group_in(home: ObjectId, local: &str) -> CreateGroup {
    CreateGroup { slug: in_home(home, local), name: ids::shown(local) }
}

fn role_in(home: ObjectId, local: &str, items: &[&str]) -> CreateRole {
    CreateRole { slug: in_home(home, local), ..new_role(local, RoleScope::Object, items) }
}

pub(crate) fn to_group(group: GroupId, keys: &[&str], scope: Scope) -> IssueGrant {
    IssueGrant { subject: Subject::Group(group), ..issue("a", keys, scope) }
}

/// `a` manages the home `f`, and may start its servers, but not `b`'s server `o`, which does not inherit.
struct Department {
    w: World,
    home: ObjectId,
    group: GroupId,
    role: RoleId,
}

fn department() -> Department {
    let keys = [&MANAGER[..], &[START]].concat();
    let mut w = World::with(|h| allow_in(server_of_b(h).folder("other", None), "a", "f", &keys));
    let home = ids::folder("f");
    w.ok("root", DeclareHome { folder: home });
    w.ok("b", inherits(server("o"), false));
    let group = w.ok("a", group_in(home, "team")).created.unwrap().into();
    let role = w.ok("a", role_in(home, "starter", &[])).created.unwrap().into();
    Department { w, home, group, role }
}

cases! {
    fn only_a_permanent_administrator_makes_a_home() {
        let mut w = World::with(|h| h.object("folder", "f", None, Some("a")));
        w.given(|h| h.grant("t", to_user("x").role("administrator").until(SOON)));
        let folder = ids::folder("f");
        w.refused("a", DeclareHome { folder }, Code::NotHeld);
        w.refused("x", DeclareHome { folder }, Code::OutlivesHolder);
        w.refused("a", group_in(folder, "team"), Code::InvalidState);
        w.ok("root", DeclareHome { folder });
        w.ok("a", group_in(folder, "team"));
        w.refused("a", group_in(folder, "team"), Code::NameTaken);
        w.refused("a", DeleteObject { object: folder }, Code::InUse);
    }

    fn manager_gives_what_they_hold_on_the_home_also_where_nothing_inherits() {
        let Department { mut w, group, role, .. } = department();
        w.ok("root", IssueGrant { content: Content::Role(role), ..to_group(group, &[], on_server("o")) });
        w.ok("a", ChangeRole { role, ..add_to_role("", &[START]) });
        w.ok("a", AddMember { group, user: user("c") });
        assert!(w.can("c", START, on_server("o")));
        w.refused("a", ChangeRole { role, ..add_to_role("", &[DELETE]) }, Code::NotHeld);
        w.ok("root", to_group(group, &[DELETE], on_server("o")));
        w.refused("a", AddMember { group, user: user("d") }, Code::NotHeld);
    }

    fn group_and_role_stay_at_or_below_their_home() {
        let Department { mut w, group, role, home } = department();
        for scope in [Scope::Global, on_folder("other")] {
            w.refused("root", to_group(group, &[START], scope), Code::OutsideHome);
        }
        let of_role = IssueGrant { content: Content::Role(role), ..issue("c", &[], on_folder("other")) };
        w.refused("root", of_role, Code::OutsideHome);
        w.refused("root", only(group, on_folder("other")), Code::OutsideHome);
        w.refused("root", ChangeGroupSlug { group, slug: parsed("team"), name: None }, Code::OutsideHome);
        let acting = CreateIntegration { acts_for: vec![group], ..new_integration("docs", "docs") };
        w.refused("root", acting, Code::OutsideHome);
        w.accepts("root", move_to(server("o"), Some("other")));
        w.ok("root", to_group(group, &[START], on_server("o")));
        w.refused("root", move_to(server("o"), Some("other")), Code::OutsideHome);
        w.accepts("root", move_to(home, Some("other")));
    }

    fn hidden_group_is_refused_as_a_missing_group_is() {
        let Department { mut w, group, home, .. } = department();
        w.given(|h| allow(h, "d", &MANAGER));
        w.ok("root", inherits(home, false));
        for (who, code) in [("c", Code::Forbidden), ("d", Code::NotFound)] {
            let missing = w.refused(who, DeleteGroup { group: GroupId::UNKNOWN }, code);
            assert_eq!(w.refused(who, DeleteGroup { group }, code), missing);
        }
    }

    fn undo_puts_a_deleted_group_back_into_its_home() {
        let Department { mut w, group, home, .. } = department();
        let deletion = execute(&mut w, "a", DeleteGroup { group });
        w.ok("root", deletion.undo());
        assert_eq!(w.policy.groups_of_home(home).count(), 1);
    }

    fn home_of_an_integration_stays_inside_and_goes_with_the_integration() {
        let (mut w, docs) = Docs::new();
        let folder = w.ok("docs", new_object("folder", "acme", docs.folder)).created.unwrap().into();
        w.refused_as(&through_docs("alice"), DeclareHome { folder }, Code::IntegrationBoundary);
        w.ok("docs", DeclareHome { folder });
        let group = w.ok("docs", group_in(folder, "team")).created.unwrap().into();
        w.ok("docs", role_in(folder, "reader", &[READ]));
        w.ok("docs", AddMember { group, user: user("alice") });
        w.refused("root", move_to(folder, None), Code::InUse);
        w.ok("docs", only(group, Scope::Object(folder)));
        let usage = w.policy.integration("docs").unwrap().usage;
        assert_eq!([usage.groups, usage.roles], [2, 1]);

        let removal = RemoveIntegration { name: parsed("docs"), previewed_at: w.policy.version() };
        while w.policy.integration("docs").is_some() {
            w.ok("root", removal.clone());
        }
        assert!(!w.policy.has_groups_or_roles(folder));
    }
}

#[test]
fn home_has_at_most_a_thousand_groups_and_a_hundred_roles() {
    let Department { mut w, home, .. } = department();
    (1..1_000).for_each(|number| drop(w.ok("a", group_in(home, &format!("g{number}")))));
    (1..100).for_each(|number| drop(w.ok("a", role_in(home, &format!("r{number}"), &[]))));
    w.refused("a", group_in(home, "more"), Code::LimitExceeded);
    w.refused("a", role_in(home, "more", &[]), Code::LimitExceeded);
}
