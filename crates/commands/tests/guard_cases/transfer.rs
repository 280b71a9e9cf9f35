//! Transferring and moving objects, and changing their inheritance: none of this gives callers more than they hold.

use crate::{commands::*, fixture::*};
use charter_commands::Code;
use charter_events::{Affects, ChildTypes};
use charter_testkit::{ids, to_user};

cases! {
    fn owner_blocks_no_transfer_by_filling_the_successors_limit_of_grants() {
        let mut w = World::with(server_of_b);
        w.limits.subject_scope_grants = 1;
        w.ok("b", issue("c", &["srv.server.read"], on_server("o")));
        w.refused("b", issue("c", &["srv.server.start"], on_server("o")), Code::LimitExceeded);
        w.ok("root", transfer("o", "c"));
        assert!(w.can("c", "srv.server.start", on_server("o")));
    }

    fn transfer_permission_alone_cannot_take_over_an_object() {
        let mut w = World::with(|h| allow_on(server_of_b(h), "a", "o", &["core.object.transfer"]));
        w.accepts("b", transfer("o", "c"));
        w.accepts("root", transfer("o", "a"));
        let why = w.refused("a", transfer("o", "a"), Code::NotHeld);
        assert_eq!(why.missing, ["*"]);
    }

    fn move_under_own_grant_is_refused() {
        let delegate = ["core.grant.manage", "core.object.move"];
        let mut w = World::with(|h| {
            let h = allow_on(server_of_b(h), "a", "o", &delegate).folder("mine", None).folder("other", None);
            let h = allow_in(h, "a", "mine", &["srv.server.create", "srv.server.delete"]);
            allow_in(h, "a", "other", &["srv.server.create"])
        });
        w.accepts("root", move_to(server("o"), Some("mine")));
        let why = w.refused("a", move_to(server("o"), Some("mine")), Code::NotHeld);
        assert_eq!(why.missing, ["srv.server.create", "srv.server.delete"]);
    }

    fn move_out_of_own_deny_is_refused() {
        let mut w = World::with(|h| {
            let h = allow_on(server_of_b(h), "a", "o", &["core.grant.manage", "core.object.move"]);
            let h = allow(h, "a", &["srv.server.create", "srv.server.start"]);
            h.grant("no", to_user("a").keys(["srv.server.start"]).on("folder", "f").deny())
        });
        w.accepts("root", move_to(server("o"), None));
        let why = w.refused("a", move_to(server("o"), None), Code::NotHeld);
        assert_eq!(why.missing, ["srv.server.start"]);
    }

    fn turning_inheritance_on_for_own_grant_is_refused() {
        let mut w = World::with(|h| {
            let h = server_of_b(h).inherits("server", "o", false);
            let h = allow_on(h, "a", "o", &["core.grant.manage"]);
            allow_in(h, "a", "f", &["srv.server.delete"])
        });
        w.accepts("root", inherits(server("o"), true));
        w.accepts("b", inherits(server("o"), true));
        let why = w.refused("a", inherits(server("o"), true), Code::NotHeld);
        assert_eq!(why.missing, ["srv.server.delete"]);
    }

    fn move_without_grant_management_is_refused() {
        let mut w = World::with(|h| {
            let h = allow_on(server_of_b(h), "a", "o", &["core.object.move", "srv.server.read"]);
            h.folder("empty", None).grant("in", to_user("a").keys(["srv.server.create"]).on("folder", "empty"))
        });
        let why = w.refused("a", move_to(server("o"), Some("empty")), Code::Forbidden);
        assert_eq!(why.missing, ["core.grant.manage"]);
    }

    fn transfer_ends_denies_on_the_new_owner() {
        let mut w = World::with(server_of_b);
        w.ok("b", deny("c", &["srv.server.read", "srv.server.start"], on_server("o")));
        w.ok("b", deny("d", &["srv.server.read"], on_server("o")));
        w.ok("b", transfer("o", "c"));
        for permission in SERVER_KEYS {
            assert!(w.can("c", permission, on_server("o")), "{permission}");
            assert!(!w.can("b", permission, on_server("o")), "{permission}");
        }
        assert!(
            w.policy.grants_at(on_server("o")).any(|g| g.subject == charter_events::Subject::User(user("d")))
        );
        let object = w.policy.object(server("o")).unwrap();
        assert_eq!(object.owner, Some(user("c")));
        assert!(object.owner_grant.is_some());
    }

    fn transfer_to_inactive_user_is_refused() {
        let mut w = World::with(|h| server_of_b(h).invited("i").suspended("d"));
        w.accepts("b", transfer("o", "c"));
        w.refused("b", transfer("o", "i"), Code::InvalidState);
        w.refused("b", transfer("o", "d"), Code::InvalidState);
        w.refused("b", transfer("o", "nobody"), Code::NotFound);
        assert!(w.ok("b", transfer("o", "b")).events.is_empty());
    }

    fn turning_inheritance_off_requires_every_permission() {
        let mut w = World::with(|h| {
            let h = h.folder("top", None).folder("sub", Some("top"));
            let h = allow_in(h, "a", "sub", &["core.grant.manage", "core.folder.read"]);
            h.grant("own", to_user("c").role("owner").on("folder", "sub"))
        });
        w.accepts("root", inherits(ids::folder("sub"), false));
        w.accepts("c", inherits(ids::folder("sub"), false));
        let why = w.refused("a", inherits(ids::folder("sub"), false), Code::NotHeld);
        assert_eq!(why.missing, ["*"]);
    }

    fn folder_move_under_grants_on_its_content_is_refused() {
        let mut w = World::with(|h| {
            let h = h.folder("f", None).object("folder", "sub", None, Some("b"));
            let h = h.object("server", "s", Some("sub"), Some("b"));
            let reach = to_user("c").keys(["srv.server.start"]).on("folder", "f");
            let h = h.grant("below", reach.affects(Affects::ChildrenOnly).child_types(ChildTypes::Objects));
            let mine = ["core.folder.read", "core.grant.manage", "core.object.move"];
            allow_in(allow_in(h, "x", "sub", &mine), "x", "f", &["core.folder.create"])
        });
        let sub = ids::folder("sub");
        w.accepts("root", move_to(sub, Some("f")));
        let why = w.refused("x", move_to(sub, Some("f")), Code::NotHeld);
        assert_eq!(why.missing, ["core.folder.create", "srv.server.start"]);
    }

    fn move_ignores_grants_that_applied_before() {
        let mut w = World::with(|h| {
            let h = h.folder("f", None).folder("sub", Some("f")).object("server", "s", Some("sub"), Some("b"));
            let everywhere = to_user("c").keys(["srv.server.start"]).on("folder", "f");
            let direct =
                to_user("d").keys(["srv.server.delete"]).on("folder", "f").affects(Affects::DirectChildrenOnly);
            let h = h.grant("all", everywhere).grant("direct", direct);
            let h = allow_on(h, "x", "s", &["core.grant.manage", "core.object.move", "srv.server.read"]);
            h.grant(
                "create",
                to_user("x").keys(["srv.server.create"]).on("folder", "f").affects(Affects::SelfOnly),
            )
        });
        let why = w.refused("x", move_to(server("s"), Some("f")), Code::NotHeld);
        assert_eq!(why.missing, ["srv.server.delete"], "only grants that start to apply are required");
        w.given(|h| h.revoked("direct"));
        w.accepts("x", move_to(server("s"), Some("f")));
    }
}
