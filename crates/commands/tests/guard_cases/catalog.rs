//! The catalog: keys and types keep their meaning.

use crate::fixture::*;
use charter_commands::{ApplyCatalog, Code, RemovePermissions};
use charter_events::{AliasDefinition, Event, ObjectTypeDefinition, PermissionDefinition};
use charter_testkit::{history::parsed, ids, to_user};

/// Returns the document that the module `srv` registered.
pub(crate) fn document() -> ApplyCatalog {
    let permission = |text: &&str| PermissionDefinition {
        key: key(text),
        description: ids::shown(text),
        object_types: vec![parsed("server")],
    };
    let definition = ObjectTypeDefinition {
        name: parsed("server"),
        read: key("srv.server.read"),
        create: key("srv.server.create"),
        manage: key("srv.server.manage"),
        aliases: Vec::new(),
    };
    ApplyCatalog {
        namespace: parsed("srv"),
        permissions: SERVER_KEYS.iter().map(permission).collect(),
        object_types: vec![definition],
        container_types: Vec::new(),
    }
}

cases! {
    fn object_type_definition_cannot_change() {
        let mut w = World::with(|h| allow(h, "a", &["core.module.install"]));
        assert!(w.ok("root", document()).events.is_empty(), "the same document again changes nothing");
        let mut other = document();
        other.object_types[0].manage = key("srv.server.read");
        w.refused("a", other.clone(), Code::NotHeld);
        w.refused("root", other.clone(), Code::AlreadyRegistered);
        w.refused("module:srv", other, Code::AlreadyRegistered);
        let alias = |to: &str| {
            let mut with = document();
            with.object_types[0].aliases = vec![AliasDefinition { alias: parsed("delete"), key: key(to) }];
            with
        };
        w.refused("a", alias("srv.server.read"), Code::NotHeld);
        w.ok("root", alias("srv.server.delete"));
        w.refused("root", alias("srv.server.read"), Code::AlreadyRegistered);
        assert!(w.ok("root", document()).events.is_empty(), "an omitted alias remains");
    }

    fn object_type_belongs_to_the_namespace_that_registered_it() {
        let mut w = World::with(|h| allow(h, "a", &["core.module.install"]));
        let mut foreign = document();
        foreign.namespace = parsed("other");
        for permission in &mut foreign.permissions {
            permission.key = parsed(&permission.key.to_string().replace("srv.", "other."));
        }
        let named = |namespace: &str| ObjectTypeDefinition {
            name: parsed("server"),
            read: parsed(&format!("{namespace}.server.read")),
            create: parsed(&format!("{namespace}.server.create")),
            manage: parsed(&format!("{namespace}.server.manage")),
            aliases: Vec::new(),
        };
        foreign.object_types = vec![named("other")];
        w.refused("root", foreign.clone(), Code::AlreadyRegistered);
        foreign.object_types.clear();
        w.accepts("root", foreign.clone());
        w.accepts("module:other", foreign.clone());
        w.refused("a", foreign.clone(), Code::NotHeld);
        w.refused("b", foreign.clone(), Code::Forbidden);
        w.refused("module:srv", foreign, Code::ForeignNamespace);
        let mut outside = document();
        outside.permissions[0].key = key("core.role.create");
        w.refused("root", outside, Code::OutsideNamespace);
        let mut outside = document();
        outside.object_types[0] = named("core");
        w.refused("root", outside, Code::OutsideNamespace);
        let core = ApplyCatalog { namespace: parsed("core"), permissions: vec![], object_types: vec![], ..document() };
        w.refused("root", core.clone(), Code::ForeignNamespace);
        w.refused("system", core, Code::ForeignNamespace);
    }

    fn deny_applies_again_when_a_removed_key_returns() {
        let mut w = World::with(|h| {
            let h = server_of_b(h).keys(&["srv.extra.x"], &["server"]).role("lit", "both", ["srv.extra.x"]);
            let h = h.role("wild", "object", ["srv.extra.*"]);
            let h = h.grant("wild", to_user("c").role("wild").on("server", "o"));
            let h = h.grant("no", to_user("c").keys(["srv.extra.x"]).on("server", "o").deny());
            let h = allow_on(h, "d", "o", &["srv.extra.x"]);
            allow_on(h, "a", "o", &["srv.extra.x", "srv.server.read"])
        });
        assert!(!w.can("c", "srv.extra.x", on_server("o")));
        assert!(w.can("a", "srv.extra.x", on_server("o")));
        let remove = RemovePermissions { namespace: parsed("srv"), keys: vec![key("srv.extra.x")] };
        w.refused("a", remove.clone(), Code::Forbidden);
        let decided = w.ok("root", remove);
        let names: Vec<_> = decided.events.iter().map(Event::type_name).collect();
        assert_eq!(
            names,
            ["role.permissions_changed", "grant.ended", "grant.keys_removed", "catalog.permissions_removed"]
        );
        assert!(!w.can("a", "srv.extra.x", on_server("o")));
        w.given(|h| h.keys(&["srv.extra.x"], &["server"]));
        assert!(!w.can("c", "srv.extra.x", on_server("o")), "the deny applies again");
        assert!(!w.can("a", "srv.extra.x", on_server("o")), "an allow is not restored");
        assert!(w.can("a", "srv.server.read", on_server("o")));
    }
}
