//! No new name gets an object past a ceiling or out of a home, and a ceiling for everyone stops no ordinary work.

use crate::{
    ceilings::{never, only},
    commands::*,
    fixture::*,
};
use charter_commands::*;
use charter_events::{RoleScope, Scope};
use charter_testkit::{history::parsed, ids, to_user};

const START: &str = "srv.server.start";

fn for_everyone(keys: &[&str]) -> SetCeiling {
    SetCeiling { binds: None, ..never("", keys, on_folder("f")) }
}

fn set_external_id(id: Option<&str>) -> RenameObject {
    RenameObject { object: server("o"), name: None, external_id: Some(id.map(parsed)) }
}

cases! {
    fn capped_user_frees_no_external_id() {
        let mut w = World::with(|h| allow(allow(server_of_b(h), "a", SERVER_KEYS), "c", SERVER_KEYS));
        w.given(|h| h.group("contractors", ["a", "root"]));
        w.ok("root", never("contractors", &[START], Scope::Global));
        w.ok("a", set_external_id(Some("survival")));
        w.ok("root", never("contractors", &[START], on_folder("f")));

        let deletion = Command::from(DeleteObject { object: server("o") });
        for freeing in [set_external_id(Some("old")).into(), set_external_id(None).into(), deletion.clone()] {
            w.refused("a", freeing.clone(), Code::NotHeld);
            w.accepts("c", freeing.clone());
            w.accepts("root", freeing);
        }
        w.accepts("a", rename(server("o"), "Survival"));
        w.ok("c", set_external_id(None));
        w.accepts("a", deletion);
    }

    fn ceiling_for_everyone_does_not_count_against_what_a_caller_passes_on() {
        let mut w = World::with(|h| server_of_b(h).role("runner", "both", ["srv.*"]).group("paying", ["d"]));
        w.ok("root", for_everyone(&[START]));
        w.accepts("b", transfer("o", "c"));
        w.accepts("b", inherits(server("o"), false));
        w.ok("b", issue_role("c", "runner", on_server("o")));
        assert!(!w.can("c", START, on_server("o")));

        w.ok("root", SetCeiling { excepts: vec![ids::group("paying")], ..for_everyone(&[START]) });
        w.refused("b", issue_role("d", "runner", on_server("o")), Code::NotHeld);
    }

    fn capped_permission_is_passed_on_only_by_a_caller_who_was_granted_it() {
        let mut w = World::with(|h| allow(h, "a", &["core.role.create"]));
        w.ok("root", SetCeiling { scope: Scope::Global, ..for_everyone(&[START]) });
        w.refused("a", new_role("starter", RoleScope::Object, &[START]), Code::NotHeld);
        w.given(|h| h.grant("start", to_user("a").keys([START])));
        w.accepts("a", new_role("starter", RoleScope::Object, &[START]));
    }

    fn ceiling_for_everyone_still_caps_a_commands_permission_and_the_guards_of_ceilings() {
        let mut w = World::with(|h| allow(server_of_b(h).group("team", ["c"]), "a", &["core.group.manage", START]));
        w.ok("root", SetCeiling { slug: parsed("team"), ..never("team", &[START], on_folder("f")) });
        w.accepts("a", leave("team", "c"));
        w.ok("root", for_everyone(&[START, "core.grant.manage"]));
        w.refused("a", leave("team", "c"), Code::NotHeld);
        w.refused("b", issue("c", &["srv.server.read"], on_server("o")), Code::Forbidden);
    }

    fn folder_leaves_no_home_in_the_command_that_makes_it_a_home_or_gives_it_a_ceiling() {
        let mut w = World::with(|h| h.folder("acme", None).folder("all", Some("acme")).folder("17", Some("all")));
        w.given(|h| h.group("team", []));
        w.ok("root", DeclareHome { folder: ids::folder("acme") });
        let folder = ids::folder("17");
        let claims: [Command; 2] = [DeclareHome { folder }.into(), only(ids::group("team"), on_folder("17")).into()];
        for claim in claims {
            for moved in [folder, ids::folder("all")] {
                w.refused("root", CommandBatch::of([move_to(moved, None).into(), claim.clone()]), Code::NameTaken);
            }
            w.accepts("root", CommandBatch::of([move_to(folder, Some("acme")).into(), claim]));
        }
        w.ok("root", move_to(folder, None));
        w.accepts("root", DeclareHome { folder });
    }
}
