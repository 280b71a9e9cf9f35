//! Objects and folders: their positions, and what remains after they are deleted.

use crate::{commands::*, fixture::*};
use charter_commands::{Code, CreateObject, DeleteObject, RenameObject, TransferObject};
use charter_events::{Event, ObjectId, Scope, Subject};
use charter_testkit::{History, history::parsed, ids, to_user};

fn nested(h: History) -> History {
    h.folder("top", None).folder("sub", Some("top")).folder("low", Some("sub")).object(
        "server",
        "s",
        Some("low"),
        Some("b"),
    )
}

cases! {
    fn folder_cannot_be_moved_into_itself() {
        let mut w = World::with(nested);
        let top = ids::folder("top");
        w.accepts("root", move_to(ids::folder("low"), Some("top")));
        w.refused("root", move_to(top, Some("top")), Code::Cycle);
        w.refused("root", move_to(top, Some("sub")), Code::Cycle);
        w.refused("root", move_to(top, Some("low")), Code::Cycle);
        assert!(w.ok("root", move_to(top, None)).events.is_empty());
    }

    fn only_folders_contain_objects() {
        let mut w = World::with(|h| nested(h).object("server", "t", None, Some("b")));
        let inside = CreateObject { parent: Some(server("s")), ..create("server", None) };
        w.refused("root", inside, Code::NotAFolder);
        let into = charter_commands::MoveObject { object: server("t"), parent: Some(server("s")) };
        w.refused("root", into, Code::NotAFolder);
        w.refused("root", create("nothing", None), Code::UnknownObjectType);
    }

    fn folder_depth_limit_includes_the_moved_subtree() {
        let mut w = World::with(|h| nested(h).folder("other", None).folder("under", Some("other")));
        w.limits.folder_depth_levels = 4;
        w.accepts("root", create("server", Some("low")));
        w.accepts("root", move_to(ids::folder("other"), Some("sub")));
        w.refused("root", move_to(ids::folder("other"), Some("low")), Code::LimitExceeded);
        w.limits.folder_depth_levels = 3;
        w.accepts("root", create("server", Some("sub")));
        w.refused("root", create("server", Some("low")), Code::LimitExceeded);
        w.refused("root", move_to(ids::folder("other"), Some("sub")), Code::LimitExceeded);
    }

    fn folder_with_content_cannot_be_deleted() {
        let mut w = World::with(nested);
        let delete = |object: ObjectId| DeleteObject { object };
        w.refused("root", delete(ids::folder("low")), Code::NotEmpty);
        w.ok("b", delete(server("s")));
        w.ok("root", delete(ids::folder("low")));
    }

    fn created_object_is_accessible_to_its_creator_only() {
        let mut w = World::with(|h| allow(h, "a", &["srv.server.create"]));
        let decided = w.ok("a", create("server", None));
        let object = ObjectId::new(decided.created.unwrap());
        assert_eq!(decided.events.len(), 2);
        for who in ["a", "b", "c", "root"] {
            let expected = who == "a" || who == "root";
            assert_eq!(w.can(who, "srv.server.start", Scope::Object(object)), expected, "{who}");
        }
        w.refused("b", create("server", None), Code::Forbidden);
        assert_eq!(w.policy.object(object).unwrap().owner, Some(user("a")));
        assert!(w.policy.grants_at(Scope::Object(object)).all(|grant| grant.is_owner_grant));
    }

    fn recreated_object_has_no_old_grants() {
        let mut w = World::with(|h| h.object("server", "s", None, Some("b")));
        w.ok("b", issue("c", &["srv.server.start"], on_server("s")));
        let decided = w.ok("b", DeleteObject { object: server("s") });
        let names: Vec<_> = decided.events.iter().map(Event::type_name).collect();
        assert_eq!(names, ["grant.ended", "grant.ended", "object.deleted"]);
        let again = CreateObject { external_id: Some(parsed("s")), ..create("server", None) };
        let object = ObjectId::new(w.ok("root", again).created.unwrap());
        assert_ne!(object, server("s"));
        assert!(!w.can("c", "srv.server.start", Scope::Object(object)));
        assert!(!w.can("b", "srv.server.start", Scope::Object(object)));
        assert_eq!(w.policy.grants_of(Subject::User(user("c"))).count(), 0);
    }

    fn external_id_is_unique_per_type_and_not_the_id_of_an_object() {
        let mut w =
            World::with(|h| nested(h).object_type("srv", "world").keys(&["srv.world.create"], &["world"]));
        let named = |object_type: &str, id: &str| CreateObject {
            external_id: Some(parsed(id)),
            ..create(object_type, None)
        };
        w.accepts("root", named("world", "s"));
        w.refused("root", named("server", "s"), Code::NameTaken);
        w.accepts("root", named("server", "S"));
        w.refused("root", named("server", &server("s").to_string()), Code::ReservedName);
        let rename =
            |id: &str| RenameObject { object: server("s"), name: None, external_id: Some(Some(parsed(id))) };
        w.accepts("root", rename(&server("s").to_string()));
        assert!(w.ok("root", rename("s")).events.is_empty());
        w.accepts("root", named("server", "3f2b8c1e-5d4a-4b6f-9e7d-0a1b2c3d4e5f"));
        w.ok("root", DeleteObject { object: server("s") });
        w.refused("root", named("server", &server("s").to_string().to_uppercase()), Code::ReservedName);
    }

    fn top_level_object_requires_global_create_permission() {
        let mut w = World::with(|h| nested(h).object("folder", "mine", None, Some("a")));
        w.accepts("a", create("server", Some("mine")));
        assert_eq!(w.refused("a", create("server", None), Code::Forbidden).missing, ["srv.server.create"]);
        assert_eq!(w.refused("b", move_to(server("s"), None), Code::Forbidden).missing, ["srv.server.create"]);
    }

    fn owner_can_turn_inheritance_off_and_on() {
        let mut w = World::with(|h| allow_in(nested(h), "c", "top", &["srv.server.start"]));
        assert!(w.can("c", "srv.server.start", on_server("s")));
        w.ok("b", inherits(server("s"), false));
        assert!(!w.can("c", "srv.server.start", on_server("s")));
        assert!(w.ok("b", inherits(server("s"), false)).events.is_empty());
        w.ok("b", inherits(server("s"), true));
        assert!(w.can("c", "srv.server.start", on_server("s")));
    }

    fn object_without_inheritance_moves_without_extra_permissions() {
        let mut w = World::with(|h| {
            let h = allow_in(nested(h).folder("f", None), "c", "f", &["srv.server.start"]);
            let h = allow_on(h, "x", "s", &["core.grant.manage", "core.object.move"]);
            h.grant("create", to_user("x").keys(["srv.server.create"]).on("folder", "f"))
        });
        w.refused("x", move_to(server("s"), Some("f")), Code::NotHeld);
        w.given(|h| h.inherits("server", "s", false));
        w.accepts("x", move_to(server("s"), Some("f")));
    }

    fn move_out_of_isolated_folder_requires_global_permissions() {
        let mut w = World::with(|h| {
            let h = h.folder("vault", None).inherits("folder", "vault", false).object(
                "server",
                "s",
                Some("vault"),
                Some("b"),
            );
            let h = allow(h, "c", &["srv.server.start"]);
            let h = allow(h, "x", &["srv.server.create"]);
            allow_on(h, "x", "s", &["core.grant.manage", "core.object.move"])
        });
        let why = w.refused("x", move_to(server("s"), None), Code::NotHeld);
        assert_eq!(why.missing, ["srv.server.create", "srv.server.start"]);
        w.accepts("root", move_to(server("s"), None));
    }

    fn objects_created_by_modules_have_no_owner() {
        let mut w = World::new();
        let decided = w.ok("module:srv", create("server", None));
        assert_eq!(decided.events.len(), 1);
        let object = ObjectId::new(decided.created.unwrap());
        w.ok("root", TransferObject { object, owner: user("a") });
        assert!(w.can("a", "srv.server.start", Scope::Object(object)));
    }

    fn too_many_events_are_refused_with_their_number() {
        let mut w = World::with(|h| {
            let h = nested(h);
            allow_on(allow_on(h, "a", "s", &["srv.server.read"]), "c", "s", &["srv.server.read"])
        });
        w.limits.command_events = 4;
        w.accepts("b", DeleteObject { object: server("s") });
        w.limits.command_events = 3;
        let why = w.refused("b", DeleteObject { object: server("s") }, Code::TooManyConsequences);
        assert!(why.detail.contains('4'), "{why:?}");
    }

    fn external_id_requires_global_create_permission() {
        let mut w = World::with(|h| {
            let h = h.object("folder", "mine", None, Some("a")).object("server", "s", Some("mine"), Some("a"));
            allow(h, "c", &["srv.server.create"])
        });
        let named = |parent: Option<&str>| CreateObject {
            external_id: Some(parsed("prod-1")),
            ..create("server", parent)
        };
        w.accepts("root", named(Some("mine")));
        w.accepts("c", named(None));
        w.accepts("a", create("server", Some("mine")));
        let why = w.refused("a", named(Some("mine")), Code::NotHeld);
        assert_eq!(why.field.as_deref(), Some("external_id"));
        let rename =
            |external_id| RenameObject { object: server("s"), name: None, external_id: Some(external_id) };
        w.refused("a", rename(Some(parsed("prod-1"))), Code::NotHeld);
        w.refused("a", rename(None), Code::NotHeld);
        w.accepts("a", crate::commands::rename(server("s"), "shown"));
        w.accepts("root", rename(None));
        w.accepts("module:srv", named(Some("mine")));
        w.refused("module:other", named(Some("mine")), Code::ForeignNamespace);
    }
}
