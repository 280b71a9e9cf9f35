//! Ceilings: who sets them, and the ways out from under them.

use crate::{commands::*, escalation, fixture::*, integration_fixture::*, undo::execute};
use charter_commands::*;
use charter_events::{CeilingId, Content, Scope};
use charter_testkit::{history::parsed, ids, to_user};

const START: &str = "srv.server.start";
const SEE: &str = "srv.server.read";

pub(crate) fn never(group: &str, keys: &[&str], scope: Scope) -> SetCeiling {
    SetCeiling {
        scope,
        slug: parsed("never"),
        permissions: Some(keys.iter().map(|text| key(text)).collect()),
        binds: Some(vec![ids::group(group)]),
        excepts: Vec::new(),
    }
}

pub(crate) fn only(group: charter_events::GroupId, scope: Scope) -> SetCeiling {
    SetCeiling { scope, slug: parsed("only"), permissions: None, binds: None, excepts: vec![group] }
}

/// `a` owns the folder `top`, in which `f` has the server `o`. `a` and `b` are in `team`, and `d` is a help desk.
fn world() -> World {
    World::with(|h| {
        let h = h.object("folder", "top", None, Some("a")).folder("f", Some("top")).group("team", ["a", "b"]);
        allow(h.object("server", "o", Some("f"), Some("a")), "d", &["core.group.manage", "core.user.edit"])
    })
}

fn set(w: &mut World, who: &str, command: SetCeiling) -> CeilingId {
    w.ok(who, command).created.unwrap_or_default().into()
}

fn team_never_starts() -> SetCeiling {
    never("team", &[START], on_folder("f"))
}

fn ask_to_start() -> OpenAccessRequest {
    OpenAccessRequest {
        object_type: parsed("server"),
        name: parsed("o"),
        object: Some(server("o")),
        content: Content::Keys(vec![key(START)]),
        seconds: None,
        reason: String::new(),
    }
}

cases! {
    fn only_a_permanent_administrator_sets_or_removes_a_ceiling() {
        let mut w = world();
        w.given(|h| h.grant("t", to_user("x").role("administrator").until(SOON)));
        let ceiling = set(&mut w, "root", team_never_starts());
        for (who, code) in [("a", Code::NotHeld), ("x", Code::OutlivesHolder), ("module:srv", Code::NotHeld)] {
            w.refused(who, never("team", &[SEE], on_folder("top")), code);
            w.refused(who, RemoveCeiling { ceiling }, code);
        }
        assert!(w.ok("root", team_never_starts()).events.is_empty());
        assert!(!w.can("a", START, on_server("o")));
        w.ok("root", RemoveCeiling { ceiling });
        assert!(w.can("a", START, on_server("o")));
    }

    fn terms_are_checked_and_what_they_name_stays() {
        let mut w = world();
        let team = ids::group("team");
        w.refused("root", only(team, Scope::Global), Code::Empty);
        w.refused("root", only(team, on_server("o")), Code::NotAFolder);
        w.refused("root", never("ghosts", &[START], Scope::Global), Code::NotFound);
        w.refused("root", never("team", &["srv.server.fly"], Scope::Global), Code::UnknownPermission);
        w.refused("root", SetCeiling { binds: Some(Vec::new()), ..team_never_starts() }, Code::Empty);
        w.refused("root", SetCeiling { excepts: vec![team], ..team_never_starts() }, Code::Duplicate);
        let people = w.policy.resolve_group("@people").unwrap();
        w.refused("root", only(people, on_folder("f")), Code::BuiltInGroup);
        for number in 0..100 {
            w.ok("root", SetCeiling { slug: parsed(&format!("c{number}")), ..team_never_starts() });
        }
        w.refused("root", team_never_starts(), Code::LimitExceeded);
        w.ok("root", DeleteObject { object: server("o") });
        w.refused("root", DeleteObject { object: ids::folder("f") }, Code::InUse);
        w.refused("root", DeleteGroup { group: team }, Code::InUse);
    }

    fn bound_user_neither_leaves_nor_equips_a_second_account() {
        let mut w = world();
        w.accepts("a", leave("team", "a"));
        w.ok("root", team_never_starts());
        w.refused("a", leave("team", "a"), Code::NotHeld);
        w.refused("d", leave("team", "a"), Code::NotHeld);
        w.refused("a", issue("c", &[START], on_folder("top")), Code::NotHeld);
        w.refused("a", transfer("o", "c"), Code::NotHeld);
        w.accepts("d", join("team", "c"));
        w.ok("root", until(issue("d", &[START], on_folder("f")), SOON));
        w.refused("d", leave("team", "a"), Code::OutlivesHolder);
        w.ok("root", issue("d", &[START], on_folder("f")));
        w.accepts("d", leave("team", "a"));
    }

    fn help_desk_neither_joins_nor_takes_over_the_excepted() {
        let mut w = world();
        w.accepts("d", reset("b"));
        w.ok("root", only(ids::group("team"), on_folder("f")));
        w.refused("d", join("team", "d"), Code::NotHeld);
        w.refused("d", reset("b"), Code::NotHeld);
        w.accepts("d", leave("team", "b"));
        w.ok("root", issue("a", &["core.group.manage"], Scope::Global));
        w.accepts("a", join("team", "c"));
    }

    fn owner_moves_in_and_only_an_administrator_moves_out() {
        let mut w = world();
        let moves = ["core.object.move", "core.grant.manage", "srv.server.create"];
        w.given(|h| allow_in(h.object("server", "p", Some("top"), None), "b", "top", &moves));
        w.accepts("b", move_to(server("p"), Some("f")));
        w.ok("root", only(ids::group("team"), on_folder("f")));
        w.refused("b", move_to(server("p"), Some("f")), Code::NotHeld);
        w.accepts("a", move_to(server("p"), Some("f")));
        w.ok("a", inherits(server("o"), false));
        w.refused("a", move_to(server("o"), Some("top")), Code::NotHeld);
        w.accepts("root", move_to(server("o"), Some("top")));
    }

    fn allow_that_would_give_nothing_is_refused_after_the_whole_command() {
        let mut w = world();
        w.ok("root", team_never_starts());
        w.refused("root", issue("b", &[START], on_server("o")), Code::AboveCeiling);
        w.accepts("root", issue("b", &[START, SEE], on_server("o")));
        w.accepts("root", issue("b", &[START], on_folder("top")));
        w.accepts("root", deny("b", &[START], on_server("o")));
        w.ok("root", only(ids::group("team"), on_folder("f")));
        w.refused("root", transfer("o", "c"), Code::AboveCeiling);
        w.accepts("root", CommandBatch::of([transfer("o", "c").into(), join("team", "c").into()]));
        let then_leaves = CommandBatch::of([transfer("o", "b").into(), leave("team", "b").into()]);
        w.refused("root", then_leaves, Code::AboveCeiling);
    }

    fn capped_request_is_refused_unless_that_would_reveal_its_object() {
        let mut w = world();
        w.ok("root", team_never_starts());
        w.refused("a", ask_to_start(), Code::AboveCeiling);
        let request = w.ok("b", ask_to_start()).created.unwrap().into();
        w.refused("root", GrantAccessRequest { request, seconds: None, reason: String::new() }, Code::AboveCeiling);
        w.accepts("root", DeclineAccessRequest { request, reason: "A ceiling forbids it".to_owned() });
    }

    fn capped_escalation_is_neither_requested_nor_approved() {
        let mut w = escalation::world(escalation::rules());
        let pending = w.request(escalation::ask(600));
        w.ok("root", never("ops", &[START, "core.grant.manage"], Scope::Global));
        w.refused("b", escalation::act(pending, EscalationAction::Approve), Code::AboveCeiling);
        w.refused("a", escalation::ask(600), Code::AboveCeiling);
    }

    fn undo_restores_the_terms_unless_they_were_decided_again() {
        let mut w = world();
        let created = execute(&mut w, "root", team_never_starts());
        let changed = execute(&mut w, "root", never("team", &[SEE], on_folder("f")));
        w.ok("root", changed.undo());
        assert!(w.can("a", SEE, on_server("o")) && !w.can("a", START, on_server("o")));
        w.refused("root", created.undo(), Code::NotUndoable);

        let ceiling = w.policy.ceilings().next().unwrap().ceiling;
        let both = [RemoveCeiling { ceiling }.into(), DeleteGroup { group: ids::group("team") }.into()];
        let removed = execute(&mut w, "root", CommandBatch::of(both));
        w.ok("root", removed.undo());
        assert!(!w.can("a", START, on_server("o")));
    }

    fn undo_names_the_user_whose_grant_a_ceiling_would_cap() {
        let mut w = world();
        w.given(|h| h.role("starter", "both", [START]));
        w.ok("root", issue_role("b", "starter", on_server("o")));
        w.ok("root", issue_role("c", "starter", on_server("o")));
        w.ok("root", team_never_starts());
        let deleted = execute(&mut w, "root", DeleteRole { role: ids::role("starter") });

        let why = w.refused("root", deleted.undo(), Code::AboveCeiling);

        assert!(why.detail.contains(&format!("user {} on object {}", user("b"), server("o"))), "{}", why.detail);
        w.ok("root", leave("team", "b"));
        w.accepts("root", deleted.undo());
    }

    fn undo_returns_a_removed_ceiling_to_its_maker() {
        for (maker, integration) in [("docs", Some(user("docs"))), ("root", None)] {
            let (mut w, docs) = Docs::new();
            let ceiling = set(&mut w, maker, only(docs.team, Scope::Object(docs.folder)));
            let removed = execute(&mut w, "root", RemoveCeiling { ceiling });
            w.ok("root", removed.undo());
            assert_eq!(w.policy.ceilings().next().unwrap().integration, integration);
        }
    }

    fn integration_keeps_its_own_ceilings_in_its_own_folder() {
        let (mut w, docs) = Docs::new();
        let inside = Scope::Object(docs.folder);
        w.ok("docs", AddMember { group: docs.team, user: user("alice") });
        w.refused("docs", only(docs.team, on_folder("other")), Code::NotFound);
        w.refused("docs", never("staff", &[EDIT], Scope::Global), Code::IntegrationBoundary);
        w.refused_as(&through_docs("alice"), only(docs.team, inside), Code::IntegrationBoundary);
        let ceiling = set(&mut w, "root", never("staff", &[EDIT], inside));
        w.refused("docs", RemoveCeiling { ceiling }, Code::IntegrationBoundary);
        w.refused("docs", never("staff", &[READ], inside), Code::IntegrationBoundary);

        w.ok("docs", only(docs.team, inside));
        let mut share_with = |who| w.refused_as(&through_docs("alice"), docs.make_editor(who), Code::NotFound);
        assert_eq!(share_with("bob"), share_with("ghost"));
        w.refused("docs", docs.make_editor("bob"), Code::AboveCeiling);

        let removal = RemoveIntegration { name: parsed("docs"), previewed_at: w.policy.version() };
        w.refused("root", removal.clone(), Code::InUse);
        w.ok("root", RemoveCeiling { ceiling });
        while w.policy.integration("docs").is_some() {
            w.ok("root", removal.clone());
        }
        assert!(!w.policy.has_ceilings());
    }

    fn integration_neither_limits_nor_frees_users_outside_its_folder() {
        let (mut w, docs) = Docs::new();
        w.ok("root", issue("a", &["core.grant.manage", SEE], Scope::Global));
        w.ok("docs", never("staff", &["core.grant.manage"], Scope::Object(docs.folder)));
        w.accepts("a", issue("c", &[SEE], Scope::Global));

        w.ok("root", SetCeiling { excepts: vec![docs.team], ..never("staff", &[EDIT], Scope::Global) });
        w.refused("docs", AddMember { group: docs.team, user: user("a") }, Code::NotHeld);
    }
}
