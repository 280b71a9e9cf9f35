//! What an integration may do itself and for its users, and what others may do with what belongs to it.

use crate::{commands::*, escalation::unattended, fixture::*, integration_fixture::*};
use charter_commands::*;
use charter_events::{
    Actor, Event, IntegrationActed, IntegrationCounts, ObjectId, ProfileField, RoleScope, Scope, Subject,
};
use charter_policy::{AccessControl, Page};
use charter_testkit::{history::parsed, ids, to_user};

cases! {
    fn editor_for_two_seconds_cannot_stay() {
        let (mut w, docs) = Docs::new();
        let end = w.now.plus_seconds(2);
        w.ok_as(&through_docs("alice"), IssueGrant { expires_at: Some(end), ..docs.make_editor("bob") });
        let bob = through_docs("bob");
        w.refused_as(&bob, docs.make_editor("bob"), Code::OutlivesHolder);
        let to_team = IssueGrant { subject: Subject::Group(docs.team), ..docs.make_editor("bob") };
        w.refused_as(&bob, to_team, Code::OutlivesHolder);
        w.refused_as(&bob, AddMember { group: docs.team, user: user("bob") }, Code::IntegrationBoundary);
        w.ok_as(&bob, IssueGrant { expires_at: Some(end), ..docs.make_editor("a") });
        w.wait(2);
        assert!(!w.can("bob", EDIT, Scope::Object(docs.doc)));
    }

    fn command_for_a_user_names_both_once() {
        let (mut w, docs) = Docs::new();
        let batch = CommandBatch::of([docs.make_editor("bob").into(), docs.make_editor("a").into()]);
        let events = w.ok_as(&through_docs("alice"), batch).events;
        let types: Vec<_> = events.iter().map(Event::type_name).collect();
        assert_eq!(types, ["integration.acted", "grant.issued", "grant.issued"]);
        assert_eq!(events.first(), Some(&IntegrationActed { integration: user("docs") }.into()));
        assert_eq!(w.actors().last(), Some(&Actor::User(user("alice"))));
        assert!(w.ok_as(&through_docs("alice"), inherits(docs.doc, true)).events.is_empty());
    }

    fn user_owns_what_is_created_and_the_service_owns_nothing() {
        let (mut w, docs) = Docs::new();
        assert_eq!(w.policy.object(docs.doc).unwrap().owner, Some(user("alice")));
        let created = ObjectId::new(w.ok("docs", new_object("doc", "notes", docs.folder)).created.unwrap());
        assert_eq!(w.policy.object(created).unwrap().owner, None);
        w.ok("docs", TransferObject { object: created, owner: user("bob") });
        w.ok("docs", TransferObject { object: created, owner: user("a") });
    }

    fn service_reaches_behind_inheritance_that_is_off_and_nothing_outside() {
        let (mut w, docs) = Docs::new();
        w.ok_as(&through_docs("alice"), inherits(docs.doc, false));
        w.ok("docs", docs.make_editor("bob"));
        let service = caller("docs");
        let access = w.policy.at(w.now);
        let has = |permission, scope| access.is_allowed(&service, &key(permission), scope).unwrap().allowed();
        assert!(has("core.decision.read", Scope::Object(docs.doc)));
        assert!(!has("core.audit.read", Scope::Object(docs.doc)));
        assert!(!has("core.decision.read", on_folder("other")) && !has("core.user.create", Scope::Global));
        assert_eq!(access.allowed_objects(&service, &key(READ), "folder", Page::ALL).unwrap().objects, [docs.folder]);
        w.refused("docs", issue("a", &[READ], on_folder("other")), Code::NotFound);
        w.refused("docs", issue("a", &[READ], Scope::Global), Code::IntegrationBoundary);
        w.refused("docs", create("doc", None), Code::IntegrationBoundary);
        w.refused("docs", move_to(docs.doc, Some("other")), Code::NotFound);
        w.refused("docs", inherits(docs.folder, false), Code::IntegrationBoundary);
    }

    fn service_manages_only_its_own_users_groups_roles_and_catalog() {
        let (mut w, docs) = Docs::new();
        w.ok("docs", AddMember { group: docs.team, user: user("a") });
        w.ok("docs", suspend("bob"));
        w.ok("docs", ReactivateUser { user: user("bob") });
        w.ok("docs", schedule("bob", TOMORROW));
        w.ok("docs", catalog("docs", "doc", &["edit", "print"]));
        w.ok("docs", ChangeRole { role: docs.editor, ..add_to_role("editor", &["docs.doc.print"]) });
        w.refused("docs", suspend("a"), Code::NotFound);
        w.refused("docs", join("staff", "c"), Code::NotFound);
        w.refused("docs", AddMember { group: docs.team, user: user("c") }, Code::NotFound);
        w.refused("docs", docs.make_editor("c"), Code::NotFound);
        w.refused("docs", add_to_role("viewer", &[READ]), Code::NotFound);
        w.refused("docs", catalog("more", "thing", &[]), Code::ForeignNamespace);
        w.refused("docs", catalog("docs", "acl-set", &[]), Code::ReservedName);
        w.refused("docs", new_role("wide", RoleScope::Both, &[READ]), Code::IntegrationBoundary);
        w.refused("docs", new_role("all", RoleScope::Object, &["*"]), Code::IntegrationBoundary);
        w.refused("docs", issue("a", &["core.audit.read"], Scope::Object(docs.doc)), Code::IntegrationBoundary);
        w.refused("docs", RegisterUser { has_password: true, ..register("eve") }, Code::IntegrationBoundary);
        w.refused("docs", reset("alice"), Code::IntegrationBoundary);
    }

    fn user_keeps_neither_other_folders_nor_administration_through_an_integration() {
        let (mut w, docs) = Docs::new();
        w.given(|h| h.administrator("a").grant("b:other", to_user("b").keys([READ]).on("folder", "other")));
        w.accepts("a", docs.make_editor("b"));
        w.refused_as(&through_docs("a"), docs.make_editor("b"), Code::NotFound);
        w.accepts("b", revoke("b:other"));
        w.refused_as(&through_docs("b"), revoke("b:other"), Code::NotFound);
        let outside = w.policy.at(w.now).is_allowed(&through_docs("b"), &key(READ), on_folder("other"));
        assert!(!outside.unwrap().allowed());
        let is_prepared = |caller| w.policy.at(w.now).prepare(&caller, &key(READ)).is_some();
        assert!(is_prepared(caller("b")) && !is_prepared(through_docs("b")) && !is_prepared(caller("docs")));
        w.refused_as(&through_docs("b"), token("b", None, None), Code::IntegrationBoundary);
    }

    fn temporary_administrator_becomes_no_permanent_owner_through_an_integration() {
        let (mut w, docs) = Docs::new();
        let may_create = |who| issue(who, &["docs.doc.create"], Scope::Object(docs.folder));
        let new_doc = new_object("doc", "mine", docs.folder);
        w.ok("root", until(issue_role("a", "administrator", Scope::Global), SOON));
        w.ok("a", until(may_create("a"), SOON));
        w.refused("a", new_doc.clone(), Code::OutlivesHolder);
        w.refused_as(&through_docs("a"), new_doc.clone(), Code::OutlivesHolder);
        w.ok("root", may_create("a"));
        w.ok_as(&through_docs("a"), new_doc);
        // A permanent administrator uses the application like any other user, for whom a timed grant is enough.
        w.given(|h| h.administrator("b"));
        w.ok("root", until(may_create("b"), SOON));
        w.ok_as(&through_docs("b"), new_object("doc", "theirs", docs.folder));
    }

    fn integration_acts_only_for_its_users_and_present_members() {
        let (mut w, docs) = Docs::new();
        w.ok("root", docs.make_editor("b"));
        w.ok("root", docs.make_editor("c"));
        w.refused_as(&through_docs("c"), docs.make_editor("a"), Code::InactiveCaller);
        w.ok_as(&through_docs("b"), docs.make_editor("a"));
        w.ok("root", leave("staff", "b"));
        w.refused_as(&through_docs("b"), docs.make_editor("bob"), Code::InactiveCaller);
        w.ok("root", suspend("docs"));
        w.refused_as(&through_docs("alice"), docs.make_editor("bob"), Code::InactiveCaller);
    }

    fn users_groups_and_roles_of_an_integration_count_only_in_its_folder() {
        let (mut w, docs) = Docs::new();
        let outside = |grant| IssueGrant { scope: on_folder("other"), ..grant };
        w.accepts("root", outside(issue("a", &[READ], Scope::Global)));
        w.refused("root", outside(issue("alice", &[READ], Scope::Global)), Code::IntegrationBoundary);
        w.refused("root", outside(docs.make_editor("a")), Code::IntegrationBoundary);
        let to_team = IssueGrant { subject: Subject::Group(docs.team), ..issue("a", &[READ], Scope::Global) };
        w.refused("root", to_team, Code::IntegrationBoundary);
        w.refused("root", join("staff", "alice"), Code::IntegrationBoundary);
        w.refused("root", docs.make_editor("docs"), Code::IntegrationBoundary);
        w.refused("root", TransferObject { object: ids::folder("other"), owner: user("alice") }, Code::IntegrationBoundary);
        w.refused("root", move_to(docs.doc, Some("other")), Code::InUse);
        let eligibility = GiveEligibility {
            subject: Subject::User(user("a")),
            role: ids::role("viewer"),
            scope: Scope::Global,
            rules: charter_events::EscalationRules { approvers: Some(docs.team), ..unattended() },
        };
        w.refused("root", eligibility, Code::IntegrationBoundary);
    }

    fn users_of_an_integration_get_no_way_to_sign_in() {
        let (mut w, _) = Docs::new();
        w.refused("root", reset("alice"), Code::IntegrationBoundary);
        w.refused("root", SendResetLink { user: user("alice"), show_link: true }, Code::IntegrationBoundary);
        w.refused("root", link("alice", Some("alice")), Code::IntegrationBoundary);
        w.refused("system", token("alice", None, None), Code::IntegrationBoundary);
        let address = EditUser { changed: vec![ProfileField::Email], ..edit("alice", ids::profile("alice")) };
        w.refused("docs", address, Code::IntegrationBoundary);
    }

    fn names_of_an_integration_lie_in_its_own_space() {
        let (mut w, docs) = Docs::new();
        w.given(|h| h.group("admins", []));
        let group = |slug: &str| CreateGroup { slug: parsed(slug), name: ids::shown(slug) };
        w.ok("docs", group("admins"));
        let service = caller("docs");
        assert_eq!(w.policy.group_by_name(&service, "admins"), w.policy.group_by_slug("docs.admins"));
        assert_eq!(w.policy.role_by_name(&service, "editor"), Some(docs.editor));
        assert_eq!(w.policy.role_by_name(&service, "administrator"), None);
        w.refused("root", group("docs.later"), Code::ReservedName);

        let folder = w.ok("docs", new_object("folder", "other", docs.folder)).created.map(ObjectId::new);
        assert_eq!(w.policy.object_by_key(&service, "folder", "other"), folder);
        assert_eq!(w.policy.object_by_key(&caller("root"), "folder", "docs:other"), folder);
        assert_eq!(w.policy.key_of(&service, &w.policy.object(folder.unwrap()).unwrap()), Some("other"));
        assert_eq!(w.policy.object_by_key(&service, "folder", &ids::folder("other").to_string()), None);
        w.refused("docs", new_object("folder", "docs", docs.folder), Code::NameTaken);
        w.refused("root", new_object("folder", "docs:later", ids::folder("other")), Code::ReservedName);
    }

    fn quota_counts_what_exists() {
        let (mut w, docs) = Docs::new();
        let usage = w.policy.integration("docs").unwrap().usage;
        assert_eq!(usage, IntegrationCounts { users: 2, groups: 1, roles: 1, objects: 1, grants: 2 });
        w.ok("root", ChangeIntegration { name: parsed("docs"), max_age_seconds: None, acts_for: None, quota: Some(usage) });
        w.refused("docs", register("eve"), Code::QuotaExceeded);
        w.refused("docs", docs.make_editor("bob"), Code::QuotaExceeded);
        w.refused_as(&through_docs("alice"), new_object("doc", "more", docs.folder), Code::QuotaExceeded);
        w.ok_as(&through_docs("alice"), DeleteObject { object: docs.doc });
        w.ok_as(&through_docs("alice"), new_object("doc", "more", docs.folder));
    }

    fn deletion_of_its_group_or_role_is_not_undoable() {
        let (mut w, docs) = Docs::new();
        let deletions: [Command; 2] =
            [DeleteGroup { group: docs.team }.into(), DeleteRole { role: docs.editor }.into()];
        for deletion in deletions {
            let logged = crate::undo::execute(&mut w, "root", deletion);
            assert_eq!(logged.permanent_reasons(), [NotUndoableReason::Integration]);
        }
    }

    fn administrator_undoes_what_an_integration_did_for_a_user() {
        let (mut w, docs) = Docs::new();
        let decided = w.decide(&through_docs("alice"), docs.make_editor("bob")).unwrap();
        let logged = crate::undo::record_as(&mut w, &Actor::User(user("alice")), decided.events);
        w.ok("root", logged.undo());
        assert!(!w.can("bob", EDIT, Scope::Object(docs.doc)));
    }
}
