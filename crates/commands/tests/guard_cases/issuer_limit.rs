//! A credential never gives its issuer more than they hold. A credential that another user issued ends when its account
//! gains permissions that the issuer does not hold.

use crate::{commands::*, fixture::*, undo::execute};
use charter_commands::*;
use charter_events::{Event, ProfileField, RoleScope, Scope, TokenId, UserId, UserKind};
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

fn password_by(w: &World, who: &str) -> Option<UserId> {
    w.policy.password_set_by(user(who))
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
    fn token_ends_when_its_service_exceeds_the_issuer() {
        for (what, mut w, gain) in gains() {
            // Only an administrator may issue this token, because the service already holds permissions. The log then
            // names `a` as its issuer, who holds less.
            let new_token = token("robot", None, None);
            let issued = w.decide(&caller("root"), new_token.clone()).unwrap();
            for event in &issued.events {
                w.apply_by(event, &Caller::of(user("a")).attribution(&w.policy.clone()));
            }
            let own = token("b", None, None);
            w.ok("b", own.clone());
            let decided = w.ok("root", gain);
            assert!(names(&decided).contains(&"credential.token_revoked"), "{what}: {:?}", names(&decided));
            assert!(!is_valid(&w, new_token.token) && is_valid(&w, own.token), "{what}");
        }
    }

    fn token_stays_while_the_issuer_holds_the_same() {
        for (what, mut w, gain) in gains() {
            let new_token = token("robot", None, None);
            w.ok("root", new_token.clone());
            w.ok("root", gain);
            assert!(is_valid(&w, new_token.token), "{what}");
        }
        // An issuer who gains the same by the same command holds it as well.
        let start = &["srv.server.start"];
        let mut w = world(|h| {
            let h = h.role("r", "global", ["srv.server.read"]);
            h.grant("r", to_user("robot").role("r")).grant("ra", to_user("a").role("r"))
        });
        let new_token = token("robot", None, None);
        w.ok("a", new_token.clone());
        w.ok("root", add_to_role("r", start));
        assert!(is_valid(&w, new_token.token));
        // Permissions that the service already holds are no gain.
        w.given(|h| allow(h, "robot", &["srv.server.manage"]));
        w.ok("root", until(issue("robot", &["srv.server.manage"], Scope::Global), TOMORROW));
        assert!(is_valid(&w, new_token.token));
    }

    fn object_created_by_a_service_does_not_end_its_token() {
        let mut w = world(|h| allow(h, "robot", &["srv.server.create"]));
        let new_token = token("robot", None, None);
        w.given(|h| h.grant("creates", to_user("a").keys(["srv.server.create"])));
        w.ok("a", new_token.clone());
        w.ok("robot", create("server", None));
        assert!(is_valid(&w, new_token.token));
    }

    fn password_set_by_another_user_ends_with_its_sessions() {
        let mut w = world(|h| h);
        let more = issue("b", &["srv.server.start"], Scope::Global);
        w.ok("a", reset("b"));
        assert_eq!(password_by(&w, "b"), Some(user("a")));
        let mut replaced = World::of(w.log(), w.actors()).unwrap();
        let ended = ["grant.issued", "credential.password_changed", "credential.sessions_ended"];
        assert_eq!(names(&w.ok("root", more.clone())), ended);
        assert!(!w.policy.user(user("b")).unwrap().has_password);

        replaced.ok("b", reset("b"));
        assert_eq!(password_by(&replaced, "b"), None);
        assert_eq!(names(&replaced.ok("root", more)), ["grant.issued"]);
    }

    fn token_issued_under_a_reset_password_belongs_to_the_resetter() {
        let mut w = world(|h| h);
        w.ok("a", reset("b"));
        let new_token = token("b", None, None);
        w.ok("b", new_token.clone());
        w.ok("b", reset("b"));
        w.ok("root", issue_role("b", "administrator", Scope::Global));
        assert!(!is_valid(&w, new_token.token));
    }

    fn undo_of_a_grant_does_not_restore_the_ended_token() {
        let mut w = world(|h| h);
        w.ok("a", token("robot", None, None));
        let given = execute(&mut w, "root", issue("robot", &["srv.server.start"], Scope::Global));
        assert_eq!(given.events.len(), 2);
        assert_eq!(names(&w.ok("root", given.undo())), ["grant.revoked"]);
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
        w.ok("root", issue("robot", &["srv.server.start"], Scope::Global));
        assert!(!is_valid(&w, new_token.token));
    }

    fn unconfirmed_identity_cannot_become_administrator() {
        let gain = || issue_role("b", "administrator", Scope::Global);
        let linked = || {
            let mut w = world(|h| h.event(password("b")));
            w.accepts("root", gain());
            w.ok("a", link("b", Some("chosen by a")));
            w.refused("root", gain(), Code::IdentityNotConfirmed);
            w.refused("root", from(gain(), TOMORROW), Code::IdentityNotConfirmed);
            w
        };
        // An administrator confirms the identity.
        let mut w = linked();
        w.refused("a", ConfirmIdentity { user: user("b") }, Code::NotHeld);
        w.ok("root", ConfirmIdentity { user: user("b") });
        w.accepts("root", gain());
        assert!(w.ok("root", ConfirmIdentity { user: user("b") }).events.is_empty());
        // The owner confirms it with a password that only they may know.
        let mut w = linked();
        w.refused_as(
            &by_token("b", ids::token("b")),
            ConfirmIdentity { user: user("b") },
            Code::SessionRequired,
        );
        w.ok("a", reset("b"));
        w.refused("b", ConfirmIdentity { user: user("b") }, Code::InvalidState);
        w.ok("b", reset("b"));
        w.refused("b", ConfirmIdentity { user: user("b") }, Code::InvalidState);
        w.ok("root", reset("b"));
        w.ok("b", reset("b"));
        w.ok("b", ConfirmIdentity { user: user("b") });
        w.accepts("root", gain());
        // The user who set the identity is trusted to do so.
        let mut w = linked();
        w.ok("root", issue("a", &["core.user.vouch"], Scope::Global));
        w.accepts("root", gain());
        // A gain through a group and a role counts as well.
        let mut w = linked();
        w.ok("root", new_role("strong", RoleScope::Global, &["core.user.read"]));
        let role = w.policy.role_by_slug("strong").unwrap();
        w.given(|h| h.group("g", ["b"]));
        let to_group = IssueGrant {
            subject: charter_events::Subject::Group(ids::group("g")),
            content: charter_events::Content::Role(role),
            ..gain()
        };
        w.ok("root", to_group);
        let all = ChangeRole { role, name: None, add: patterns(&["*"]), remove: Vec::new() };
        w.refused("root", all, Code::IdentityNotConfirmed);
    }

    fn visible_link_ends_when_the_account_exceeds_its_issuer() {
        let mut w = world(|h| h.grant("invites", to_user("a").keys(["core.user.create"])));
        w.ok("a", InviteUser { user: user("guest"), kind: UserKind::Person, profile: ids::profile("guest") });
        let exceeds = |w: &World, shown| link_exceeds_issuer(&w.policy, user("guest"), shown, w.now);
        w.ok("root", issue("guest", &["srv.server.read"], Scope::Global));
        assert!(!exceeds(&w, true) && !exceeds(&w, false));
        w.ok("root", issue("guest", &["srv.server.start"], Scope::Global));
        assert!(exceeds(&w, true) && !exceeds(&w, false));
        // A user who set the address of a future administrator can read the e-mail.
        w.ok("root", issue_role("guest", "administrator", Scope::Global));
        assert!(exceeds(&w, true) && exceeds(&w, false));
        w.refused("root", RenewInvitation { user: user("guest"), show_link: false }, Code::InvalidState);
        w.ok("root", RenewInvitation { user: user("guest"), show_link: true });
        assert!(!exceeds(&w, true));
        let address = EditUser { changed: vec![ProfileField::Email], ..edit("guest", ids::profile("guest")) };
        w.ok("root", address);
        w.ok("root", RenewInvitation { user: user("guest"), show_link: false });
        assert!(!exceeds(&w, false));
    }
}
