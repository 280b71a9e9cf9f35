//! Refusals do not reveal resources that the caller may not see.

use crate::{commands::*, fixture::*};
use charter_commands::{Code, CreateObject, DeleteObject};
use charter_events::{ObjectId, Scope};

cases! {
    fn hidden_object_is_reported_as_not_found() {
        let mut w = World::with(|h| server_of_b(h).object("server", "own", None, Some("a")));
        let hidden = server("o");
        let missing = server("missing");
        let about = |object: ObjectId| -> Vec<charter_commands::Command> {
            vec![
                rename(object, "x").into(),
                DeleteObject { object }.into(),
                move_to(object, None).into(),
                charter_commands::TransferObject { object, owner: user("a") }.into(),
                inherits(object, false).into(),
                issue("c", &["srv.server.read"], Scope::Object(object)).into(),
                charter_commands::MoveObject { object: server("own"), parent: Some(object) }.into(),
                CreateObject { parent: Some(object), ..create("server", None) }.into(),
            ]
        };
        for (known, unknown) in about(hidden).into_iter().zip(about(missing)) {
            let known = w.refused("a", known, Code::NotFound);
            assert_eq!(known, w.refused("a", unknown, Code::NotFound));
        }
        let known = w.refused("a", revoke("owner:server:o"), Code::NotFound);
        assert_eq!(known, w.refused("a", revoke("missing"), Code::NotFound));
    }

    fn visible_object_reports_the_missing_permission() {
        let mut w = World::with(|h| {
            let h = allow_on(server_of_b(h), "a", "o", &["srv.server.read"]);
            allow_on(h, "c", "o", &["core.decision.read"])
        });
        for who in ["a", "c"] {
            assert_eq!(
                w.refused(who, rename(server("o"), "x"), Code::Forbidden).missing,
                ["srv.server.manage"]
            );
            assert_eq!(w.refused(who, transfer("o", who), Code::Forbidden).missing, ["core.object.transfer"]);
            let grant = issue("d", &["srv.server.read"], on_server("o"));
            assert_eq!(w.refused(who, grant, Code::Forbidden).missing, ["core.grant.manage"]);
        }
    }

    fn missing_and_existing_targets_get_the_same_refusal() {
        let mut w = World::with(|h| h.group("ops", ["c"]).role("r", "both", []));
        let pairs: [(charter_commands::Command, charter_commands::Command); 5] = [
            (join("ops", "a").into(), join("none", "a").into()),
            (leave("ops", "c").into(), leave("none", "c").into()),
            (add_to_role("r", &[]).into(), add_to_role("none", &[]).into()),
            (suspend("c").into(), suspend("nobody").into()),
            (reset("c").into(), reset("nobody").into()),
        ];
        for (there, missing) in pairs {
            let there = w.refused("a", there, Code::Forbidden);
            assert_eq!(there, w.refused("a", missing, Code::Forbidden));
        }
    }

    fn refused_grant_does_not_reveal_whether_a_user_exists() {
        let mut w =
            World::with(|h| allow_on(server_of_b(h), "a", "o", &["core.grant.manage", "srv.server.read"]));
        let share = |who: &str| issue(who, &["srv.server.start"], on_server("o"));
        let known = w.refused("a", share("c"), Code::NotHeld);
        assert_eq!(known, w.refused("a", share("nobody"), Code::NotHeld));
    }
}
