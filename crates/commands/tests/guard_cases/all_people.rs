//! The built-in group of all people.

use crate::{
    commands::*,
    escalation::{give, unattended},
    fixture::*,
    undo::execute,
};
use charter_commands::*;
use charter_events::{EscalationRules, Event, GroupId, Scope, Subject, UserKind};
use charter_testkit::{History, ids};

const READ: &str = "srv.server.read";
const PEOPLE: GroupId = GroupId::ALL_PEOPLE;

fn to_all(grant: IssueGrant) -> IssueGrant {
    IssueGrant { subject: Subject::Group(PEOPLE), ..grant }
}

fn share() -> IssueGrant {
    to_all(issue("", &[READ], on_server("o")))
}

/// Returns a world in which all people may read `b`'s server.
fn shared(more: impl FnOnce(History) -> History) -> World {
    let mut w = World::with(|h| more(server_of_b(h).service("robot")));
    w.ok("root", share());
    w
}

cases! {
    fn sharing_with_all_people_takes_a_platform_wide_permission() {
        let mut w = World::with(server_of_b);
        w.accepts("b", issue("c", &[READ], on_server("o")));
        w.refused("b", share(), Code::NotHeld);
        w.ok("root", until(issue("b", &["core.grant.manage"], Scope::Global), TOMORROW));
        w.refused("b", share(), Code::OutlivesHolder);
        w.accepts("b", until(share(), SOON));
        // The permission does not replace holding what is shared.
        w.given(|h| allow(h, "a", &["core.grant.manage"]));
        w.refused("a", share(), Code::NotHeld);
    }

    fn all_people_take_only_allows_on_objects() {
        let mut w = World::with(server_of_b);
        w.refused("root", to_all(deny("", &[READ], on_server("o"))), Code::BuiltInGroup);
        w.refused("root", to_all(issue("", &[READ], Scope::Global)), Code::BuiltInGroup);
    }

    fn first_grant_to_all_people_begins_with_a_new_event_type() {
        let mut w = World::with(server_of_b);
        let types = |decided: CommandEvents| decided.events.iter().map(Event::type_name).collect::<Vec<_>>();
        assert_eq!(types(w.ok("root", share())), ["group.built_in_created", "grant.issued"]);
        assert_eq!(types(w.ok("root", until(share(), SOON))), ["grant.issued"]);
        assert_eq!(w.policy.group_by_slug("@people"), Some(PEOPLE));
    }

    fn members_are_the_active_people() {
        let mut w = shared(|h| h);
        assert!(w.can("c", READ, on_server("o")) && !w.can("robot", READ, on_server("o")));
        w.given(|h| h.user("later"));
        assert!(w.can("later", READ, on_server("o")));
        w.ok("root", turn_into("c", UserKind::Service));
        assert!(!w.can("c", READ, on_server("o")));
        w.ok("root", suspend("d"));
        assert!(!w.policy.is_member(PEOPLE, user("d")));
        w.ok("root", ReactivateUser { user: user("d") });
        assert!(w.can("d", READ, on_server("o")));
        w.ok("root", deny("d", &[READ], on_server("o")));
        assert!(!w.can("d", READ, on_server("o")), "an entry for the user comes before one for a group");
    }

    fn group_of_all_people_cannot_be_changed() {
        let mut w = shared(|h| h);
        w.refused("root", AddMember { group: PEOPLE, user: user("robot") }, Code::BuiltInGroup);
        w.refused("c", RemoveMember { group: PEOPLE, user: user("c") }, Code::BuiltInGroup);
        w.refused("root", RenameGroup { group: PEOPLE, name: ids::shown("Mine") }, Code::BuiltInGroup);
        w.refused("root", DeleteGroup { group: PEOPLE }, Code::BuiltInGroup);
    }

    fn all_people_are_neither_eligible_nor_approvers() {
        let mut w = shared(|h| h);
        let rules = EscalationRules { approvers: None, ..unattended() };
        let eligible = GiveEligibility { subject: Subject::User(user("c")), ..give("viewer", rules) };
        w.accepts("root", eligible.clone());
        let for_all = GiveEligibility { subject: Subject::Group(PEOPLE), ..eligible.clone() };
        w.refused("root", for_all, Code::BuiltInGroup);
        let mut approved = eligible;
        approved.rules.approvals = 1;
        approved.rules.approvers = Some(PEOPLE);
        w.refused("root", approved, Code::BuiltInGroup);
    }

    fn grants_to_all_people_do_not_stop_a_help_desk() {
        let mut w = shared(|h| allow(h, "a", &["core.user.edit"]));
        w.ok("root", deny("a", &[READ, "srv.server.start"], on_server("o")));
        w.ok("a", reset("c"));
    }

    fn undo_of_the_first_grant_to_all_people_revokes_it() {
        let mut w = World::with(server_of_b);
        let logged = execute(&mut w, "root", share());
        w.ok("root", logged.undo());
        assert!(!w.can("c", READ, on_server("o")));
    }
}
