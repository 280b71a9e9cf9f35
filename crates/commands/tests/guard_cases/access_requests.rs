//! Asking for access, answering, and what ends a request.
#![expect(clippy::unwrap_used, reason = "a mistake in a case's own data should stop it at once")]

use crate::{commands::*, fixture::*};
use charter_commands::*;
use charter_events::{AccessRequestId, Content, Event, LapseCause, ObjectId, RoleScope};
use charter_policy::AccessRequestState as State;
use charter_testkit::{history::parsed, ids};

const START: &str = "srv.server.start";
const READ: &str = "srv.server.read";
const MANAGE: &str = "core.grant.manage";
const NEXT_WEEK: &str = "2026-03-08T12:00:00Z";

/// `b` owns the server `o`, which `a` can see and `c` can't. The role `starter` starts servers.
fn world() -> World {
    let mut w = World::with(|h| allow_on(server_of_b(h), "a", "o", &[READ]));
    w.ok("root", new_role("starter", RoleScope::Object, &[START]));
    w
}

fn ask_on(w: &World, name: &str, object: Option<ObjectId>) -> OpenAccessRequest {
    OpenAccessRequest {
        object_type: parsed("server"),
        name: parsed(name),
        object,
        content: Content::Role(w.policy.role_by_slug("starter").unwrap()),
        seconds: None,
        reason: "the lobby\nis down".to_owned(),
    }
}

fn ask(w: &World) -> OpenAccessRequest {
    ask_on(w, "o", Some(server("o")))
}

fn open(w: &mut World, who: &str, command: OpenAccessRequest) -> AccessRequestId {
    w.ok(who, command).created.unwrap().into()
}

fn opened_by(w: &mut World, who: &str) -> AccessRequestId {
    let command = ask(w);
    open(w, who, command)
}

fn grant(request: AccessRequestId, seconds: Option<u32>) -> GrantAccessRequest {
    GrantAccessRequest { request, seconds, reason: String::new() }
}

fn decline(request: AccessRequestId) -> DeclineAccessRequest {
    DeclineAccessRequest { request, reason: "no".to_owned() }
}

fn known_state(w: &World, request: AccessRequestId) -> State {
    w.policy.access_request(request).unwrap().state_for_requester(w.now)
}

fn grow(w: &World, item: &str) -> ChangeRole {
    ChangeRole { role: w.policy.role_by_slug("starter").unwrap(), ..add_to_role("starter", &[item]) }
}

cases! {
    fn yes_is_an_ordinary_grant_that_names_its_request() {
        let mut w = world();
        let command = OpenAccessRequest { seconds: Some(3_600), ..ask(&w) };
        let request = open(&mut w, "a", command);
        assert_eq!(w.policy.access_request(request).unwrap().asked.reason, "the lobby is down");
        assert!(!w.can("a", START, on_server("o")));
        w.refused("a", grant(request, None), Code::SeparationOfDuties);
        w.refused("c", grant(request, None), Code::NotFound);

        let issued = w.ok("b", grant(request, Some(86_400))).created.unwrap().into();

        assert_eq!(w.policy.access_request_of_grant(issued), Some(request));
        assert!(w.can("a", START, on_server("o")));
        w.refused("b", grant(request, None), Code::InvalidState);
        w.at(SOON);
        assert!(!w.can("a", START, on_server("o")), "a yes never lasts longer than was asked for");
    }

    fn answer_takes_what_the_grant_takes() {
        let mut w = world();
        w.ok("b", issue("d", &[MANAGE, READ], on_server("o")));
        w.ok("b", until(issue("x", &[MANAGE, START], on_server("o")), TOMORROW));
        let request = opened_by(&mut w, "a");
        w.refused("d", grant(request, None), Code::NotHeld);
        w.refused("d", decline(request), Code::NotHeld);
        w.refused("x", grant(request, None), Code::OutlivesHolder);
        w.refused_as(&limited_token("b", &[MANAGE]), grant(request, None), Code::NotHeld);
        assert_eq!(w.policy.answerers(w.policy.access_request(request).unwrap(), w.now), ["b", "x", "root"].map(user));
        w.ok("x", grant(request, Some(60)));
    }

    fn grant_that_was_shared_meanwhile_answers_the_request() {
        let mut w = world();
        let request = opened_by(&mut w, "a");
        let shared = IssueGrant { content: ask(&w).content, ..issue("a", &[START], on_server("o")) };
        let existing = w.ok("b", shared).created.unwrap().into();
        let events = w.ok("b", grant(request, None)).events;
        assert!(matches!(events[..], [Event::AccessRequestGranted(ref e)] if e.grant == existing));
    }

    fn request_lapses_when_its_role_grows() {
        let mut w = world();
        let request = opened_by(&mut w, "a");
        let growth = CommandBatch::of([grow(&w, "srv.server.delete").into(), grow(&w, "srv.server.manage").into()]);
        let events = w.ok("root", growth).events;
        assert_eq!(events.iter().filter(|event| matches!(event, Event::AccessRequestLapsed(_))).count(), 1);
        assert_eq!(known_state(&w, request), State::Lapsed(LapseCause::RoleGrew));
        w.refused("b", grant(request, None), Code::InvalidState);
    }

    fn request_lapses_with_its_time_its_object_and_its_requester() {
        let mut w = world();
        let suspended = opened_by(&mut w, "d");
        w.ok("root", suspend("d"));
        w.ok("root", ReactivateUser { user: user("d") });
        assert_eq!(known_state(&w, suspended), State::Lapsed(LapseCause::RequesterInactive));

        let late = opened_by(&mut w, "a");
        w.at(NEXT_WEEK);
        w.refused("b", grant(late, None), Code::InvalidState);
        w.refused("root", LapseAccessRequests {}, Code::SystemOnly);
        assert_eq!(w.ok("system", LapseAccessRequests {}).events.len(), 1);

        let deleted = opened_by(&mut w, "a");
        w.ok("b", DeleteObject { object: server("o") });
        assert_eq!(known_state(&w, deleted), State::Lapsed(LapseCause::ObjectDeleted));
        assert_eq!(w.policy.unfinished_access_requests().count(), 0);
    }

    fn correction_of_the_clock_revives_no_request() {
        let mut w = world();
        let before = w.now;
        let old = opened_by(&mut w, "a");
        w.at(NEXT_WEEK);
        let new = opened_by(&mut w, "c");
        w.ok("root", CorrectClock { to: before });
        w.now = before;
        assert_eq!(known_state(&w, old), State::Lapsed(LapseCause::Time));
        assert_eq!(known_state(&w, new), State::Lapsed(LapseCause::ClockCorrected));
    }

    fn hidden_and_missing_object_have_the_same_fate() {
        let mut w = world();
        let commands = [ask(&w), ask_on(&w, "none", None)];
        let requests = commands.clone().map(|command| open(&mut w, "c", command));
        let visible = opened_by(&mut w, "a");
        w.ok("b", decline(requests[0]));
        w.ok("b", decline(visible));
        w.refused("b", grant(requests[0], None), Code::InvalidState);
        w.ok("b", DeleteObject { object: server("o") });

        assert_eq!(known_state(&w, visible), State::Declined);
        for (command, request) in commands.into_iter().zip(requests) {
            assert_eq!(known_state(&w, request), State::Pending);
            w.refused("c", command, Code::AlreadyRequested);
            w.refused("c", grant(request, None), Code::SeparationOfDuties);
            w.accepts("c", WithdrawAccessRequest { request });
        }
        w.at(NEXT_WEEK);
        assert_eq!(w.ok("system", LapseAccessRequests {}).events.len(), 2);
        assert_eq!(requests.map(|request| known_state(&w, request)), [State::Lapsed(LapseCause::Time); 2]);
    }

    fn asking_is_limited_for_each_user() {
        let mut w = world();
        w.limits.access_requests_a_day = 2;
        for _ in 0..2 {
            let request = opened_by(&mut w, "a");
            w.refused("b", WithdrawAccessRequest { request }, Code::Forbidden);
            w.ok("a", WithdrawAccessRequest { request });
        }
        w.refused("a", ask(&w), Code::TooManyAccessRequests);
        w.accepts("c", ask(&w));
        w.at(TOMORROW);
        w.accepts("a", ask(&w));
        w.refused_as(&limited_token("a", &[START]), ask(&w), Code::TokenTooNarrow);
        w.limits.access_requests_a_day = 0;
        w.refused("a", ask(&w), Code::Forbidden);
    }

    fn only_what_fits_the_type_can_be_asked_for() {
        let mut w = world();
        let asking = |w: &World, content| OpenAccessRequest { content, ..ask(w) };
        for role in ["owner", "administrator"] {
            w.refused("a", asking(&w, Content::Role(ids::role(role))), Code::NotFound);
        }
        w.refused("a", asking(&w, Content::Keys(vec![key("core.user.read")])), Code::TypeMismatch);
        w.refused("a", asking(&w, Content::Keys(Vec::new())), Code::Empty);
        w.refused("a", OpenAccessRequest { seconds: Some(0), ..ask(&w) }, Code::InvalidTime);
        w.refused("a", OpenAccessRequest { object_type: parsed("ship"), ..ask(&w) }, Code::UnknownObjectType);
    }
}
