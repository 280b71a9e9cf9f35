//! A change of members examines a group's grants on objects only where they can change the result.

use crate::{commands::*, fixture::*, integration_fixture::*};
use charter_commands::*;
use charter_events::{ObjectId, Scope, Subject};
use charter_testkit::to_group;

const GRANTS: usize = 50;
const START: &str = "srv.server.start";

/// The group `large` has a grant on each of many folders. `a` edits users and groups, and lacks only the last grant.
fn world() -> World {
    World::with(|h| {
        let mut h =
            allow(h.service("robot").group("large", []), "a", &["core.group.manage", "core.user.edit"]);
        for number in 1..=GRANTS {
            let name = format!("f{number}");
            h = h.folder(&name, None).grant(&name, to_group("large").keys([START]).on("folder", &name));
            if number < GRANTS {
                h = allow_in(h, "a", &name, &[START]);
            }
        }
        h
    })
}

fn examined_grants(w: &mut World, who: &str, command: impl Into<Command>) -> usize {
    let before = EXAMINED_GRANTS.get();
    assert_eq!(w.ok(who, command).events.len(), 1);
    EXAMINED_GRANTS.get() - before
}

#[test]
fn administrator_changes_members_without_examining_grants() {
    let mut w = world();
    assert_eq!(examined_grants(&mut w, "root", join("large", "b")), 0);
    assert_eq!(examined_grants(&mut w, "root", leave("large", "b")), 0);
    w.ok("root", token("robot", None, None));
    assert_eq!(examined_grants(&mut w, "root", join("large", "robot")), 0);
}

#[test]
fn other_callers_and_limited_tokens_must_hold_every_grant() {
    let mut w = world();
    w.refused("a", join("large", "b"), Code::NotHeld);
    w.refused_as(&limited_token("root", &["core.*"]), join("large", "b"), Code::NotHeld);
    w.given(|h| allow_in(h, "a", &format!("f{GRANTS}"), &[START]));
    assert!(examined_grants(&mut w, "a", join("large", "b")) >= GRANTS);
}

#[test]
fn integration_adds_a_member_without_examining_grants_unless_its_token_is_limited() {
    let (mut w, docs) = Docs::new();
    for number in 0..GRANTS {
        let created = w.ok("docs", new_object("doc", &format!("d{number}"), docs.folder)).created.unwrap();
        let scope = Scope::Object(ObjectId::new(created));
        w.ok("docs", IssueGrant { subject: Subject::Group(docs.team), ..issue("a", &[READ], scope) });
    }
    let add = AddMember { group: docs.team, user: user("a") };
    w.refused_as(&limited_token("docs", &["core.*"]), add.clone(), Code::NotHeld);
    assert_eq!(examined_grants(&mut w, "docs", add), 0);
}
