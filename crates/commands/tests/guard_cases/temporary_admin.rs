//! An administrator for an hour creates nothing permanent, but can take access away.

use crate::{commands::*, fixture::*};
use charter_commands::*;
use charter_events::{ProfileField, Scope, Subject, UserKind};
use charter_testkit::{History, at, ids, to_group, to_user};

/// Creates a world in which `t` is an administrator for an hour and `root` permanently.
pub(crate) fn with_temporary_administrator(more: impl FnOnce(History) -> History) -> World {
    World::with(|h| {
        let h = server_of_b(h).user("t").event(password("t"));
        more(h.grant("hour", to_user("t").role("administrator").until(SOON)))
    })
}

cases! {
    fn administrator_by_a_timed_grant_becomes_no_permanent_owner() {
        let mut w = World::with(|h| h.folder("f", None));
        w.ok("root", until(issue_role("a", "administrator", Scope::Global), SOON));
        w.refused("a", create("folder", Some("f")), Code::OutlivesHolder);
        w.ok("root", issue("a", &["core.folder.create"], on_folder("f")));
        w.accepts("a", create("folder", Some("f")));
        w.ok("root", until(issue("b", &["srv.server.create"], on_folder("f")), SOON));
        w.accepts("b", create("server", Some("f")));
    }

    fn temporary_admin_cannot_let_another_user_become_a_permanent_owner() {
        let mut w = with_temporary_administrator(|h| h.group("ops", ["a"]));
        let may_create = |scope| until(issue("a", &["core.folder.create"], scope), SOON);
        let new_folder = create("folder", Some("f"));
        w.ok("t", may_create(on_folder("f")));
        w.refused("a", new_folder.clone(), Code::OutlivesHolder);
        w.ok("t", IssueGrant { subject: Subject::Group(ids::group("ops")), ..may_create(on_folder("f")) });
        w.refused("a", new_folder.clone(), Code::OutlivesHolder);
        // A timed grant from a permanent administrator is enough, although the nearer grants decide the check.
        w.ok("root", may_create(Scope::Global));
        w.accepts("a", new_folder);
    }

    fn temporary_admin_becomes_no_permanent_owner_after_giving_up_the_role() {
        let mut w = with_temporary_administrator(|h| h);
        w.ok("t", until(issue("t", &["core.folder.create"], on_folder("f")), SOON));
        w.ok("t", revoke("hour"));
        w.refused("t", create("folder", Some("f")), Code::OutlivesHolder);
    }

    fn manager_with_a_timed_grant_creates_and_lets_others_create() {
        let mut w = World::with(|h| h.folder("f", None));
        let may_create = |who| until(issue(who, &["core.folder.create"], on_folder("f")), SOON);
        w.ok("root", until(issue("a", &["core.folder.create", "core.grant.manage"], Scope::Global), SOON));
        w.ok("a", may_create("a"));
        w.ok("a", may_create("b"));
        w.accepts("a", create("folder", Some("f")));
        w.accepts("b", create("folder", Some("f")));
    }

    fn temporary_admin_cannot_add_members_to_permanent_grants() {
        let mut w = with_temporary_administrator(|h| {
            h.group("ops", []).grant("ops", to_group("ops").keys(["srv.server.start"]))
        });
        w.accepts("root", join("ops", "a"));
        w.refused("t", join("ops", "a"), Code::OutlivesHolder);
    }

    fn temporary_admin_cannot_create_or_extend_roles() {
        let mut w = with_temporary_administrator(|h| h.role("r", "both", ["srv.server.read"]));
        w.accepts("root", add_to_role("r", &["srv.server.start"]));
        w.refused("t", add_to_role("r", &["srv.server.start"]), Code::OutlivesHolder);
        let role = new_role("made", charter_events::RoleScope::Both, &["srv.server.start"]);
        w.accepts("root", role.clone());
        w.refused("t", role, Code::OutlivesHolder);
    }

    fn temporary_admin_cannot_lift_own_permanent_deny() {
        let mut w =
            with_temporary_administrator(|h| h.grant("no", to_user("t").keys(["srv.server.start"]).deny()));
        w.accepts("root", revoke("no"));
        w.refused("t", revoke("no"), Code::OutlivesHolder);
    }

    fn temporary_admin_cannot_leave_group_with_deny() {
        let mut w = with_temporary_administrator(|h| {
            let h = h.group("kept", ["t"]).grant("kept", to_group("kept").keys(["srv.server.start"]).deny());
            h.group("free", ["t"]).grant("free", to_group("free").keys(["srv.server.start"]))
        });
        w.accepts("root", leave("kept", "t"));
        w.accepts("t", leave("free", "t"));
        w.refused("t", leave("kept", "t"), Code::OutlivesHolder);
    }

    fn temporary_admin_cannot_delete_group_with_deny() {
        let mut w = with_temporary_administrator(|h| {
            h.group("kept", ["a"]).grant("kept", to_group("kept").keys(["srv.server.start"]).deny())
        });
        let delete = DeleteGroup { group: ids::group("kept") };
        w.accepts("root", delete.clone());
        w.refused("t", delete, Code::OutlivesHolder);
    }

    fn temporary_admin_cannot_move_or_transfer_objects() {
        let mut w =
            with_temporary_administrator(|h| allow_in(h.folder("g", None), "c", "g", &["srv.server.start"]));
        w.accepts("root", move_to(server("o"), Some("g")));
        w.refused("t", move_to(server("o"), Some("g")), Code::OutlivesHolder);
        w.accepts("root", transfer("o", "t"));
        w.refused("t", transfer("o", "t"), Code::OutlivesHolder);
    }

    fn temporary_admin_issues_only_grants_and_tokens_that_expire() {
        let mut w = with_temporary_administrator(|h| h);
        w.accepts("root", issue("a", &["srv.server.start"], Scope::Global));
        w.refused("t", issue("a", &["srv.server.start"], Scope::Global), Code::OutlivesHolder);
        w.accepts("t", until(issue("a", &["srv.server.start"], Scope::Global), SOON));
        let longer = until(issue_role("t", "administrator", Scope::Global), TOMORROW);
        w.refused("t", longer, Code::OutlivesHolder);
        w.accepts("root", token("root", None, None));
        w.accepts("t", token("t", Some(at(SOON)), None));
        w.refused("t", token("t", None, None), Code::OutlivesHolder);
        w.refused("t", token("t", Some(at(TOMORROW)), None), Code::OutlivesHolder);
        w.accepts("a", token("a", None, None));
    }

    fn temporary_admin_cannot_reset_users_with_permanent_grants() {
        let mut w = with_temporary_administrator(|h| allow(h, "a", &["srv.server.start"]));
        w.accepts("root", reset("a"));
        w.refused("t", reset("a"), Code::OutlivesHolder);
    }

    fn temporary_admin_opens_no_lasting_way_into_an_account() {
        let mut w = with_temporary_administrator(|h| h.suspended("d").service("robot").event(password("c")));
        w.ok("root", schedule("x", TOMORROW));
        let new = user("new");
        let profile = ids::profile("new");
        let kind = UserKind::Person;
        let register = |has_password| {
            RegisterUser { user: new, kind, profile: profile.clone(), has_password, has_address: false }
        };
        let lasting: [Command; 9] = [
            register(true).into(),
            InviteUser { user: new, kind, profile: profile.clone() }.into(),
            reset("c").into(),
            SendResetLink { user: user("c"), show_link: true }.into(),
            link("c", Some("of t")).into(),
            EditUser { changed: vec![ProfileField::Email], ..edit("c", ids::profile("c")) }.into(),
            token("robot", None, None).into(),
            ReactivateUser { user: user("d") }.into(),
            CancelDeletion { user: user("x") }.into(),
        ];
        for command in lasting {
            w.accepts("root", command.clone());
            w.refused("t", command, Code::OutlivesHolder);
        }
        w.accepts("t", register(false));
        w.accepts("t", SendResetLink { user: user("c"), show_link: false });
        w.accepts("t", ChangePassword { user: user("c"), has_password: false });
        w.accepts("t", token("robot", Some(at(SOON)), None));
    }

    fn short_token_of_a_service_gives_nothing_for_longer() {
        let short = || token("robot", Some(at(SOON)), None);
        let mut w = with_temporary_administrator(|h| h.service("robot").administrator("robot"));
        w.accepts("root", short());
        w.refused("t", short(), Code::OutlivesHolder);
        // The same holds if the service gets the role afterwards.
        let mut w = with_temporary_administrator(|h| h.service("robot"));
        w.ok("t", short());
        w.refused("root", issue_role("robot", "administrator", Scope::Global), Code::IdentityNotConfirmed);
    }

    fn temporary_admin_can_reduce_access() {
        let mut w = World::with(|h| {
            let h = h.user("t").grant("hour", to_user("t").role("administrator").until(SOON));
            let h = allow(h, "a", &["srv.server.start"]).group("ops", ["c"]).role(
                "r",
                "both",
                ["srv.server.start"],
            );
            h.grant("ops", to_group("ops").role("r")).object("server", "o", None, Some("b"))
        });
        for contain in [
            revoke("a:global").into(),
            leave("ops", "c").into(),
            take_from_role("r", &["srv.server.start"]).into(),
            DeleteRole { role: ids::role("r") }.into(),
            DeleteGroup { group: ids::group("ops") }.into(),
            inherits(server("o"), false).into(),
            suspend("a").into(),
        ] {
            let contain: Command = contain;
            w.accepts("t", contain);
        }
    }
}
