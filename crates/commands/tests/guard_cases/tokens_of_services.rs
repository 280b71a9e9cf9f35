//! The issuer of a token keeps its service while the token is valid. No gain of the service ends the token.

use crate::{commands::*, fixture::*};
use charter_commands::*;
use charter_events::{Event, Scope, TokenId, UserKind};
use charter_policy::Caller;
use charter_testkit::{History, ids, to_user};

/// Creates a world in which `a` edits users and `robot` is a service.
fn world(more: impl FnOnce(History) -> History) -> World {
    World::with(|h| more(allow(h.service("robot"), "a", &["core.user.edit", "srv.server.read"])))
}

fn names(decided: &CommandEvents) -> Vec<&'static str> {
    decided.events.iter().map(Event::type_name).collect()
}

fn is_valid(w: &World, token: TokenId) -> bool {
    w.policy.token(token).is_some()
}

/// Returns every command that widens the access of `robot`, with the world that it needs.
fn gains() -> Vec<(&'static str, World, Command)> {
    let start = &["srv.server.start"];
    vec![
        ("a grant", world(|h| h), issue("robot", start, Scope::Global).into()),
        (
            "a group",
            world(|h| h.group("g", []).grant("g", charter_testkit::to_group("g").keys(start))),
            join("g", "robot").into(),
        ),
        (
            "a role's new content",
            world(|h| h.role("r", "global", ["srv.server.read"]).grant("r", to_user("robot").role("r"))),
            add_to_role("r", start).into(),
        ),
        (
            "a deny that is lifted",
            world(|h| {
                let h = h.grant("yes", to_user("robot").keys(start));
                h.grant("no", to_user("robot").keys(start).deny())
            }),
            revoke("no").into(),
        ),
        (
            // A group's deny overrides what another group allows, but not a direct grant.
            "a group with a deny that is left",
            world(|h| {
                let h = h.group("able", ["robot"]).group("g", ["robot"]);
                let h = h.grant("yes", charter_testkit::to_group("able").keys(start));
                h.grant("no", charter_testkit::to_group("g").keys(start).deny())
            }),
            leave("g", "robot").into(),
        ),
        (
            "an object that is moved",
            world(|h| {
                let h = h.object("folder", "f", None, None).object("server", "o", None, None);
                h.grant("f", to_user("robot").keys(start).on("folder", "f"))
            }),
            move_to(server("o"), Some("f")).into(),
        ),
        (
            "an object that inherits again",
            world(|h| {
                let h = h.object("folder", "f", None, None).object("server", "o", Some("f"), None);
                let h = h.inherits("server", "o", false);
                h.grant("f", to_user("robot").keys(start).on("folder", "f"))
            }),
            inherits(server("o"), true).into(),
        ),
        (
            "an object that is handed over",
            world(|h| h.object("server", "o", None, Some("b"))),
            transfer("o", "robot").into(),
        ),
    ]
}

cases! {
    fn no_gain_of_a_service_ends_its_token() {
        for (what, mut w, gain) in gains() {
            // Only an administrator may issue this token, because the service already holds permissions. The log then
            // names `a` as its issuer, who holds less.
            let new_token = token("robot", None, None);
            let issued = w.decide(&caller("root"), new_token.clone()).unwrap();
            for event in &issued.events {
                w.apply_by(event, &Caller::of(user("a")).attribution(&w.policy.clone()));
            }
            w.ok("root", gain);
            assert!(is_valid(&w, new_token.token), "{what}");
        }
    }

    fn owner_does_not_cut_off_an_application() {
        let mut w = world(|h| server_of_b(h).administrator("c"));
        w.ok("c", token("robot", None, None));
        w.ok("root", revoke("administrator:c"));
        assert_eq!(names(&w.ok("b", issue("robot", &["srv.server.start"], on_server("o")))), ["grant.issued"]);
    }

    fn issuer_keeps_a_service_only_while_the_token_is_valid() {
        let mut w = world(|h| h);
        let promotion = issue("robot", &["core.group.manage"], Scope::Global);
        w.ok("a", token("robot", Some(charter_testkit::at(SOON)), None));
        w.refused("root", promotion.clone(), Code::IdentityNotConfirmed);
        w.at(SOON);
        w.accepts("root", promotion);
    }

    fn service_that_becomes_a_person_loses_its_tokens() {
        let mut w = world(|h| h);
        let new_token = token("robot", None, None);
        w.ok("a", new_token.clone());
        assert_eq!(w.ok("root", turn_into("robot", UserKind::Person)).ended_credentials, 1);
        assert!(!is_valid(&w, new_token.token));
    }

    fn token_for_another_person_is_refused() {
        let mut w = world(|h| h);
        w.accepts("root", token("robot", None, None));
        w.refused("root", token("b", None, None), Code::InvalidCredential);
        w.refused("a", token("b", None, None), Code::InvalidCredential);
        w.accepts("b", token("b", None, None));
    }

    fn token_can_renew_itself_but_not_issue_another() {
        let mut w = world(|h| h);
        let first = token("b", None, None);
        w.ok("b", first.clone());
        let with_token = by_token("b", first.token);
        let second = IssueToken { token: ids::token("second"), ..first.clone() };
        w.accepts("b", second.clone());
        w.refused_as(&with_token, second, Code::SessionRequired);
        w.refused("b", RenewToken, Code::InvalidState);
        assert_eq!(names(&w.ok_as(&with_token, RenewToken)), ["credential.token_renewed"]);
        assert!(w.policy.token(first.token).unwrap().renewed_at.is_some());
    }

    fn renewed_token_keeps_its_issuer() {
        let mut w = world(|h| h);
        let new_token = token("robot", None, None);
        w.ok("a", new_token.clone());
        w.ok_as(&by_token("robot", new_token.token), RenewToken);
        assert_eq!(w.policy.keepers(user("robot"), w.now), [user("a")].into());
    }
}
