//! Creating and removing an integration, and the rules for its folder and its service.

use crate::{commands::*, fixture::*, integration_fixture::*};
use charter_commands::*;
use charter_events::{ObjectId, Scope, UserKind};
use charter_policy::{Caller, UserStatus};
use charter_testkit::{history::parsed, ids, to_user};

fn removal(w: &World) -> RemoveIntegration {
    RemoveIntegration { name: parsed("docs"), previewed_at: w.policy.version() }
}

cases! {
    fn only_a_permanent_administrator_manages_an_integration_and_its_service() {
        let (mut w, _) = Docs::new();
        w.given(|h| h.grant("t", to_user("a").role("administrator").until(SOON)));
        w.given(|h| allow(h, "c", &["core.user.edit", "core.user.suspend"]));
        let change = ChangeIntegration { name: parsed("docs"), max_age_seconds: None, acts_for: Some(Vec::new()), quota: None };
        let commands: [Command; 6] = [
            RevokeToken { token: ids::token("docs") }.into(),
            new_integration("wikis", "wikis").into(),
            change.into(),
            removal(&w).into(),
            token("docs", Some(w.now.plus_seconds(60)), None).into(),
            suspend("docs").into(),
        ];
        for command in commands {
            w.accepts("root", command.clone());
            w.refused("a", command.clone(), Code::OutlivesHolder);
            w.refused("c", command, Code::NotHeld);
        }
        w.refused_as(&by_token("root", ids::token("ci")), new_integration("wikis", "wikis"), Code::SessionRequired);
        w.refused("root", turn_into("docs", UserKind::Person), Code::InUse);
        w.refused("root", schedule("docs", TOMORROW), Code::InUse);
    }

    fn only_a_permanent_administrator_moves_objects_across_the_boundary() {
        let (mut w, docs) = Docs::new();
        w.given(|h| h.object("folder", "mine", None, Some("a")).object("folder", "box", Some("mine"), Some("a")));
        w.ok("root", TransferObject { object: docs.doc, owner: user("a") });
        w.ok("root", issue("a", &["core.folder.create", "docs.doc.create"], Scope::Object(docs.folder)));
        let inwards = MoveObject { object: ids::folder("box"), parent: Some(docs.folder) };
        for command in [inwards, move_to(docs.doc, Some("mine"))] {
            w.accepts("root", command.clone());
            w.refused("a", command, Code::NotHeld);
        }
    }

    fn folder_overlaps_no_other_and_holds_only_its_types() {
        let (mut w, docs) = Docs::new();
        w.given(|h| h.object("server", "s", Some("other"), None).folder("top", None).folder("empty", None));
        let folder_of = |name: &str| ids::folder(name).to_string();
        w.refused("root", new_object("server", "t", docs.folder), Code::IntegrationBoundary);
        w.refused("root", MoveObject { object: ids::folder("other"), parent: Some(docs.folder) }, Code::IntegrationBoundary);
        w.refused("root", new_integration("wikis", &folder_of("other")), Code::IntegrationBoundary);
        w.refused("root", new_integration("wikis", "docs"), Code::IntegrationBoundary);
        w.refused("root", new_integration("docs", "more"), Code::NameTaken);
        w.ok("root", move_to(docs.folder, Some("top")));
        w.refused("root", new_integration("wikis", &folder_of("top")), Code::IntegrationBoundary);
        w.ok("root", new_integration("wikis", &folder_of("empty")));
        w.refused("root", move_to(ids::folder("top"), Some("empty")), Code::IntegrationBoundary);
        w.refused("root", DeleteObject { object: ids::folder("empty") }, Code::InUse);
    }

    fn no_folder_enters_with_a_key_that_the_integration_uses() {
        let (mut w, docs) = Docs::new();
        w.accepts("root", MoveObject { object: ids::folder("other"), parent: Some(docs.folder) });
        w.ok("docs", new_object("folder", "other", docs.folder));
        w.refused("root", MoveObject { object: ids::folder("other"), parent: Some(docs.folder) }, Code::NameTaken);
    }

    fn no_account_outlives_its_integration() {
        let (mut w, _) = Docs::new();
        w.ok("docs", schedule("bob", "2026-04-01T00:00:00Z"));
        let confirmed = removal(&w);
        while w.policy.integration("docs").is_some() {
            w.ok("root", confirmed.clone());
        }
        let again = CreateIntegration { service: user("next"), ..new_integration("docs", "docs") };
        assert!(w.decide(&Caller::of(user("root")), again).is_ok(), "the name is free at once");
        for name in ["alice", "bob", "docs"] {
            w.refused("root", CancelDeletion { user: user(name) }, Code::InvalidState);
            w.ok("system", EraseUser { user: user(name) });
            assert!(!w.policy.is_of_removed_integration(user(name)));
        }
    }

    fn removal_deletes_in_steps_what_the_preview_showed_and_nothing_else() {
        let (mut w, docs) = Docs::new();
        w.limits.uninstall_step_events = 2;
        let early = removal(&w);
        let inner = ObjectId::new(w.ok("docs", new_object("folder", "inner", docs.folder)).created.unwrap());
        w.ok_as(&through_docs("alice"), new_object("doc", "deep", inner));
        w.ok("docs", AddMember { group: docs.team, user: user("a") });
        w.ok("docs", IssueGrant { scope: Scope::Object(docs.folder), ..docs.make_editor("a") });
        w.refused("root", early, Code::Stale);
        let stray = ObjectId::new(w.ok("root", create("doc", None)).created.unwrap());
        let confirmed = removal(&w);
        w.refused("root", confirmed.clone(), Code::InUse);
        w.ok("root", DeleteObject { object: stray });

        w.ok("root", confirmed.clone());
        w.refused("docs", register("eve"), Code::InactiveCaller);
        let mut steps = 1;
        while w.policy.integration("docs").is_some() {
            assert!(!w.ok("root", confirmed.clone()).events.is_empty());
            steps += 1;
        }
        assert!(steps > 5, "{steps}");
        assert_eq!(w.policy.objects().map(|object| object.id).collect::<Vec<_>>(), [ids::folder("other")]);
        assert_eq!(w.policy.groups().map(|group| group.id).collect::<Vec<_>>(), [ids::group("staff")]);
        assert!(w.policy.role(docs.editor).is_none() && w.policy.permission(READ).is_none());
        for name in ["alice", "bob", "docs"] {
            assert_eq!(w.policy.user(user(name)).unwrap().status, UserStatus::AwaitingDeletion);
            w.ok("system", EraseUser { user: user(name) });
        }
        assert!(w.policy.user(user("a")).unwrap().is_active());
    }
}
