//! The built-in group of an integration's users, and that of the installation beside it.

use crate::{commands::*, escalation::unattended, fixture::*, integration_fixture::*};
use charter_commands::*;
use charter_events::{Event, GroupId, Scope, Subject};
use charter_testkit::{history::parsed, ids};

fn all_users() -> GroupId {
    GroupId::all_users_of(user("docs"))
}

fn to(group: GroupId, grant: IssueGrant) -> IssueGrant {
    IssueGrant { subject: Subject::Group(group), ..grant }
}

cases! {
    fn group_of_an_integration_has_its_active_users_and_no_others() {
        let (mut w, docs) = Docs::new();
        let doc = Scope::Object(docs.doc);
        let events = w.ok_as(&through_docs("alice"), to(all_users(), issue("", &[READ], doc))).events;
        let types: Vec<_> = events.iter().map(Event::type_name).collect();
        assert_eq!(types, ["integration.acted", "group.built_in_created", "grant.issued"]);
        w.ok("docs", register("eve"));
        w.ok("root", new_integration("wikis", "wikis"));
        w.ok("wikis", register("walt"));
        w.ok("docs", suspend("bob"));
        assert_eq!(w.policy.members(all_users()).collect::<Vec<_>>(), [user("alice"), user("eve")]);
        assert!(w.can("eve", READ, doc) && !w.can("a", READ, doc) && !w.can("walt", READ, doc));
        w.ok("docs", ReactivateUser { user: user("bob") });
        assert!(w.can("bob", READ, doc));

        assert_eq!(w.policy.group_by_name(&caller("docs"), "@users"), Some(all_users()));
        assert_eq!(w.policy.group_by_name(&caller("root"), "@docs.users"), Some(all_users()));
        assert_eq!(w.policy.group_by_name(&caller("wikis"), "@docs.users"), None);
    }

    fn users_of_an_integration_are_not_among_all_people() {
        let (mut w, _) = Docs::new();
        w.ok("root", to(GroupId::ALL_PEOPLE, issue("", &[READ], on_folder("other"))));
        let before = w.policy.group(GroupId::ALL_PEOPLE).unwrap().changed_at;
        w.ok("docs", register("eve"));
        assert!(w.can("a", READ, on_folder("other")));
        assert!(!w.can("alice", READ, on_folder("other")) && !w.can("eve", READ, on_folder("other")));
        assert_eq!(w.policy.group(GroupId::ALL_PEOPLE).unwrap().changed_at, before);
    }

    fn group_of_an_integration_takes_only_allows_in_its_folder() {
        let (mut w, docs) = Docs::new();
        let doc = Scope::Object(docs.doc);
        w.refused("docs", to(all_users(), deny("", &[READ], doc)), Code::BuiltInGroup);
        w.refused("root", to(all_users(), issue("", &[READ], on_folder("other"))), Code::IntegrationBoundary);
        w.ok("docs", to(all_users(), issue("", &[READ], doc)));
        w.refused("docs", AddMember { group: all_users(), user: user("a") }, Code::BuiltInGroup);
        w.refused("docs", RemoveMember { group: all_users(), user: user("bob") }, Code::BuiltInGroup);
        w.refused("docs", DeleteGroup { group: all_users() }, Code::BuiltInGroup);
        let subject = Subject::Group(all_users());
        w.refused("root", GiveEligibility { subject, role: ids::role("viewer"), scope: doc, rules: unattended() }, Code::BuiltInGroup);
        let acts_for = vec![all_users()];
        w.refused("root", CreateIntegration { acts_for, ..new_integration("wikis", "wikis") }, Code::IntegrationBoundary);
    }

    fn integration_that_acts_for_all_people_shares_with_them_in_its_folder() {
        let (mut w, docs) = Docs::new();
        let share = to(GroupId::ALL_PEOPLE, issue("", &[READ], Scope::Object(docs.doc)));
        w.refused("docs", share.clone(), Code::NotFound);
        w.ok("root", ChangeIntegration { name: parsed("docs"), max_age_seconds: None, acts_for: Some(vec![GroupId::ALL_PEOPLE]), quota: None });
        w.ok("docs", docs.make_editor("c"));
        w.accepts("c", share.clone());
        w.accepts("docs", share.clone());
        assert!(w.decide(&through_docs("c"), share.clone()).is_ok());
        w.ok("root", ChangeIntegration { name: parsed("docs"), max_age_seconds: None, acts_for: Some(Vec::new()), quota: None });
        w.refused("c", share, Code::NotHeld);
    }

    fn group_of_an_integration_is_removed_with_it() {
        let (mut w, docs) = Docs::new();
        w.ok("docs", to(all_users(), issue("", &[READ], Scope::Object(docs.folder))));
        let removal = RemoveIntegration { name: parsed("docs"), previewed_at: w.policy.version() };
        while w.policy.integration("docs").is_some() {
            w.ok("root", removal.clone());
        }
        assert!(w.policy.group(all_users()).is_none());
    }
}
