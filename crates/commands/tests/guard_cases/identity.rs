//! Identities at a provider. A caller who links a user to an identity could sign in as that user, so every command that
//! writes a profile requires the same as a reset.

use crate::{
    commands::*,
    fixture::*,
    undo::{execute, with_log_readers},
};
use charter_commands::*;
use charter_events::{Event, ProfileField, Scope, UserKind, UserProfileChanged};
use charter_policy::UserStatus;
use charter_testkit::{at, ids, to_user};

/// The event that links a user to an identity.
fn linked(who: &str, to: &str) -> UserProfileChanged {
    UserProfileChanged {
        user: user(who),
        kind: UserKind::Person,
        profile: known_as(who, Some(to)),
        changed: vec![ProfileField::Identity],
    }
}

fn names(decided: &CommandEvents) -> Vec<&'static str> {
    decided.events.iter().map(Event::type_name).collect()
}

fn without_password(who: &str) -> ChangePassword {
    ChangePassword { user: user(who), has_password: false }
}

cases! {
    fn linking_a_user_requires_the_same_as_a_reset() {
        let mut w = World::with(|h| {
            let h = h.object("server", "o", None, Some("b")).user("weak").user("hour");
            let h = h.grant("hour", to_user("hour").role("administrator").until(SOON));
            let h = h.grant("d", to_user("d").keys(["core.group.read"]).from(SOON));
            allow(h, "a", &["core.user.edit"]).event(linked("c", "c at home"))
        });
        let all = |who: &str| [link(who, Some("new")), link(who, Some("c at home")), link(who, None)];
        w.accepts("a", link("weak", Some("new")));
        w.accepts("a", link("c", None));
        w.refused("c", link("weak", Some("new")), Code::Forbidden);
        w.given(|h| h.event(linked("b", "b at home")).event(linked("d", "d at home")));
        for change in [link("b", Some("new")), link("b", None), link("d", Some("new")), link("d", None)] {
            w.accepts("root", change.clone());
            w.refused("a", change.clone(), Code::NotHeld);
            w.refused("hour", change.clone(), Code::OutlivesHolder);
            w.refused("a", CommandBatch::of([change.into()]), Code::NotHeld);
        }
        for change in all("root") {
            w.refused("a", change, Code::NotHeld);
        }
    }

    fn linking_oneself_requires_a_permanent_administrator() {
        let mut w = World::with(|h| {
            let h = h.user("hour").grant("hour", to_user("hour").role("administrator").until(SOON));
            allow(h, "a", &["core.user.edit"])
                .event(linked("a", "a at home"))
                .event(linked("hour", "h at home"))
        });
        for change in [link("a", Some("new")), link("a", None)] {
            w.refused("a", change.clone(), Code::NotHeld);
            w.refused("a", CommandBatch::of([change.clone().into()]), Code::NotHeld);
            w.accepts("root", change);
        }
        let shown = EditUser { changed: vec![ProfileField::DisplayName], ..link("a", Some("a at home")) };
        w.accepts("a", shown);
        // The encrypted content can't be compared, so the listed changes count as well.
        let unseen = EditUser { changed: vec![ProfileField::Identity], ..link("a", Some("a at home")) };
        w.refused("a", unseen, Code::NotHeld);
        for change in [link("hour", Some("new")), link("hour", None)] {
            w.refused("hour", change, Code::OutlivesHolder);
        }
        w.accepts("root", link("root", Some("new")));
        w.refused_as(&limited_token("root", &["core.*"]), link("root", Some("new")), Code::NotHeld);
        w.refused_as(&limited_token("a", &["core.user.*"]), link("a", Some("new")), Code::TokenTooNarrow);
    }

    fn identity_linked_to_another_account_is_refused() {
        let mut w = World::with(|h| h.event(linked("a", "home")));
        let register = |to: &str| RegisterUser {
            user: user("new"),
            kind: UserKind::Person,
            profile: known_as("new", Some(to)),
            has_password: false, has_address: false };
        w.accepts("root", link("b", Some("other")));
        w.accepts("root", register("other"));
        w.ok(
            "root",
            InviteUser { user: user("guest"), kind: UserKind::Person, profile: known_as("guest", None) },
        );
        let accept = |to: &str| AcceptInvitation {
            user: user("guest"),
            profile: known_as("guest", Some(to)),
            has_password: false,
        };
        w.accepts("system", accept("other"));
        for taken in [
            w.refused("root", link("b", Some("home")), Code::NameTaken),
            w.refused("root", register("home"), Code::NameTaken),
            w.refused("system", accept("home"), Code::NameTaken),
        ] {
            assert_eq!(taken.field.as_deref(), Some("identity"));
        }
        // The identity is free again after it was unlinked or its account erased.
        w.ok("root", link("a", None));
        w.ok("root", link("b", Some("home")));
        w.ok("root", schedule("b", TOMORROW));
        w.at(TOMORROW);
        w.refused("root", link("c", Some("home")), Code::NameTaken);
        w.ok("system", EraseUser { user: user("b") });
        w.accepts("root", link("c", Some("home")));
    }

    fn service_is_linked_only_by_an_edit_and_no_identity_outlasts_the_kind() {
        let mut w = World::with(|h| h.service("robot").event(linked("a", "home")));
        let robot = RegisterUser {
            user: user("new"),
            kind: UserKind::Service,
            profile: known_as("new", Some("other")),
            has_password: false, has_address: false };
        w.accepts("root", RegisterUser { kind: UserKind::Person, ..robot.clone() });
        w.refused("root", robot, Code::InvalidCredential);
        w.ok("root", link("robot", Some("other")));
        assert_eq!(w.policy.identity_set_by(user("robot")), Some(user("root")));
        w.refused("root", turn_into("robot", UserKind::Person), Code::InvalidCredential);
        w.refused("root", turn_into("a", UserKind::Service), Code::InvalidCredential);
        let unlinked = EditUser { kind: Some(UserKind::Service), ..link("a", None) };
        assert_eq!(names(&w.ok("root", unlinked)), ["user.profile_changed", "credential.sessions_ended"]);
    }

    fn identity_change_ends_all_sessions() {
        let mut w = World::new();
        for to in [Some("home"), Some("work"), None] {
            let decided = w.ok("root", link("a", to));
            assert_eq!(names(&decided), ["user.profile_changed", "credential.sessions_ended"], "{to:?}");
            let Event::UserProfileChanged(e) = &decided.events[0] else { unreachable!() };
            assert_eq!(e.changed, [ProfileField::Identity]);
        }
        assert!(w.ok("root", link("a", None)).events.is_empty());
    }

    fn invitation_links_an_identity_only_on_acceptance() {
        let mut w = World::new();
        let invite =
            |to| InviteUser { user: user("new"), kind: UserKind::Person, profile: known_as("new", to) };
        w.refused("root", invite(Some("home")), Code::InvalidCredential);
        w.ok("root", invite(None));
        let accept = |to: Option<&str>| AcceptInvitation {
            user: user("new"),
            profile: known_as("new", to),
            has_password: to.is_none(),
        };
        w.accepts("system", accept(Some("home")));
        w.accepts("system", accept(None));
        w.refused("root", accept(Some("home")), Code::SystemOnly);
        w.ok("root", link("new", Some("home")));
        w.refused("system", accept(Some("other")), Code::InvalidCredential);
        w.refused("system", accept(None), Code::InvalidCredential);
        w.ok("system", accept(Some("home")));
        assert_eq!(w.policy.user(user("new")).unwrap().status, UserStatus::Active);
    }

    fn undoing_a_link_requires_the_same_as_linking() {
        let mut w = with_log_readers(|h| {
            let h = allow(h.object("server", "o", None, Some("b")), "a", &["core.user.edit"]);
            allow(h, "b", &["core.user.edit"])
        });
        for change in [link("b", Some("home")), link("b", Some("work")), link("b", None)] {
            let logged = execute(&mut w, "root", change);
            w.accepts("root", logged.undo());
            w.refused("a", logged.undo(), Code::NotHeld);
            w.refused("b", logged.undo(), Code::NotHeld);
        }
        let logged = execute(&mut w, "root", link("b", Some("home")));
        let undone = w.ok("root", logged.undo());
        assert_eq!(names(&undone), ["history.undone", "user.profile_changed", "credential.sessions_ended"]);
        assert!(w.policy.user(user("b")).unwrap().profile.unwrap().identity.is_none());
        // Another user is linked to the identity by now.
        let logged = execute(&mut w, "root", link("b", Some("home")));
        let ended = execute(&mut w, "root", link("b", None));
        w.ok("root", link("c", Some("home")));
        w.refused("root", ended.undo(), Code::NameTaken);
        w.refused("root", logged.undo(), Code::NotUndoable);
    }

    fn last_administrator_keeps_their_only_identity() {
        let mut w = World::new();
        w.refused("root", without_password("root"), Code::LastAdministrator);
        w.ok("root", link("root", Some("home")));
        w.accepts("root", link("root", None));
        w.ok("root", without_password("root"));
        assert_eq!(w.policy.permanent_administrators(at(NOW)), [user("root")]);
        w.accepts("root", link("root", Some("work")));
        w.refused("root", link("root", None), Code::LastAdministrator);
        w.refused("root", CommandBatch::of([link("root", None).into()]), Code::LastAdministrator);
        let service = EditUser { kind: Some(UserKind::Service), ..link("root", None) };
        w.refused("root", service, Code::LastAdministrator);
        // Once another administrator can sign in, in either way, this identity can be removed.
        w.ok("root", issue_role("a", "administrator", Scope::Global));
        w.refused("root", link("root", None), Code::LastAdministrator);
        w.ok("root", link("a", Some("a at home")));
        w.accepts("root", link("root", None));
        w.ok("a", link("root", None));
        w.refused("a", link("a", None), Code::LastAdministrator);
        w.refused("a", suspend("a"), Code::LastAdministrator);
        assert_eq!(w.policy.permanent_administrators(at(NOW)), [ids::user("a")]);
    }
}
