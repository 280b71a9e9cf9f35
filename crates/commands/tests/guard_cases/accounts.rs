//! Accounts: users who edit others gain nothing from it, and setup is possible only once.

use crate::{commands::*, fixture::*};
use charter_commands::{CancelDeletion, Code, EditUser, ReactivateUser, RecoverAdministrator, Setup};
use charter_events::{ProfileField, SealedProfile};
use charter_testkit::{at, ids, to_group, to_user};

cases! {
    fn helpdesk_cannot_reset_users_with_more_permissions() {
        let mut w = World::with(|h| {
            let h = allow(h, "a", &["core.user.edit"]);
            let h = h.object("server", "o", None, Some("b"));
            let h = h.user("gone").administrator("gone").suspended("gone");
            let h = h.user("next").grant("next", to_user("next").role("administrator").from(TOMORROW));
            let h = h.service("robot").grant("robot", to_user("robot").keys(["srv.server.start"]));
            h.group("ops", ["d"]).grant("ops", to_group("ops").keys(["srv.server.start"]))
        });
        w.accepts("a", reset("c"));
        for stronger in ["b", "gone", "next", "d"] {
            w.accepts("root", reset(stronger));
            w.refused("a", reset(stronger), Code::NotHeld);
        }
        w.accepts("root", token("robot", None, None));
        w.refused("a", token("robot", None, None), Code::NotHeld);
    }

    fn helpdesk_cannot_restore_or_edit_administrators() {
        let mut w = World::with(|h| {
            let h = h.user("old").administrator("old").suspended("old");
            let h = h
                .user("gone")
                .administrator("gone")
                .event(charter_events::UserDeletionScheduled { user: user("gone"), erase_at: at(TOMORROW) });
            let h = h.user("next").grant("next", to_user("next").role("administrator").from(TOMORROW));
            let h = h.user("t").grant("hour", to_user("t").role("administrator").until(SOON)).suspended("d");
            allow(h, "a", &["core.user.delete", "core.user.edit", "core.user.suspend"])
        });
        let reactivate = |who| ReactivateUser { user: user(who) };
        w.accepts("a", reactivate("d"));
        w.accepts("root", reactivate("old"));
        w.refused("a", reactivate("old"), Code::NotHeld);
        w.refused("t", reactivate("old"), Code::OutlivesHolder);
        let restore = CancelDeletion { user: user("gone") };
        w.accepts("root", restore.clone());
        w.refused("a", restore.clone(), Code::NotHeld);
        w.refused("t", restore, Code::OutlivesHolder);
        let shown =
            |who: &str| EditUser { changed: vec![ProfileField::DisplayName], ..edit(who, ids::profile(who)) };
        w.accepts("a", shown("c"));
        w.accepts("t", shown("next"));
        w.refused("a", shown("next"), Code::NotHeld);
        w.refused("a", suspend("next"), Code::NotHeld);
        w.refused("a", schedule("next", TOMORROW), Code::NotHeld);
        w.refused("a", schedule("root", TOMORROW), Code::NotHeld);
        w.refused("a", charter_commands::EndSessions { user: user("root") }, Code::NotHeld);
    }

    fn helpdesk_ends_no_listed_session_of_an_administrator() {
        let mut w = World::with(|h| allow(h, "a", &["core.user.edit"]).suspended("b"));
        let end = |listed: Option<&str>, owners: &[&str]| {
            let session_of = |owner: &&str| charter_commands::EndSession {
                session: charter_events::SessionId::new(user(owner).as_uuid()),
                user: user(owner),
                expires_at: charter_testkit::at(TOMORROW),
            };
            let sessions = owners.iter().map(session_of).collect();
            charter_commands::EndListedSessions { user: listed.map(user), sessions }
        };
        w.accepts("a", end(Some("c"), &["c"]));
        w.refused("c", end(Some("a"), &[]), Code::Forbidden);
        w.refused("a", end(Some("root"), &[]), Code::NotHeld);
        w.refused("a", end(Some("c"), &["c", "root"]), Code::NotHeld);
        w.refused("a", end(None, &["c"]), Code::NotHeld);
        assert_eq!(w.ok("root", end(None, &["a", "b", "c"])).events.len(), 2);
        assert_eq!(w.policy.links_made_by(user("c")), None);
    }

    fn helpdesk_cannot_rename_users_with_more_permissions() {
        let mut w = World::with(|h| {
            let h = h.object("server", "o", None, Some("b"));
            allow(h, "a", &["core.user.edit"]).user("weak")
        });
        let named = |who: &str| edit(who, ids::profile(&format!("{who}2")));
        let known_as = |who: &str| {
            let profile = SealedProfile { external_id: Some(ids::tag("prod")), ..ids::profile(who) };
            edit(who, profile)
        };
        let mailed =
            |who: &str| EditUser { changed: vec![ProfileField::Email], ..edit(who, ids::profile(who)) };
        let shown =
            |who: &str| EditUser { changed: vec![ProfileField::DisplayName], ..edit(who, ids::profile(who)) };
        for change in [named, known_as, mailed] {
            w.accepts("a", change("weak"));
            w.accepts("root", change("b"));
            w.refused("a", change("b"), Code::NotHeld);
        }
        w.accepts("a", shown("b"));
        assert!(w.ok("a", edit("b", ids::profile("b"))).events.is_empty(), "nothing changes");
    }

    fn setup_is_allowed_once() {
        let setup = |name: &str| Setup { user: user(name), profile: ids::profile(name), has_password: true };
        let mut w = World::empty();
        w.refused("a", setup("first"), Code::InactiveCaller);
        w.refused("system", Setup { has_password: false, ..setup("first") }, Code::InvalidCredential);
        w.ok("system", setup("first"));
        assert!(w.policy.is_administrator(user("first"), w.now));
        w.refused("system", setup("second"), Code::SetupClosed);
    }

    fn setup_stays_closed_and_recovery_restores_an_administrator() {
        let mut w = World::with(|h| h.revoked("administrator:root").suspended("root"));
        let setup = Setup { user: user("second"), profile: ids::profile("second"), has_password: true };
        w.refused("system", setup, Code::SetupClosed);
        let recover = |who: &str, new: bool| RecoverAdministrator {
            user: user(who),
            profile: new.then(|| ids::profile(who)),
            has_password: true,
        };
        w.refused("b", recover("b", false), Code::SystemOnly);
        w.accepts("system", recover("second", true));
        w.refused("system", recover("nobody", false), Code::NotFound);
        let recovered = w.ok("system", recover("root", false));
        assert!(recovered.events.iter().any(|event| event.type_name() == "credential.sessions_ended"));
        assert_eq!(w.policy.permanent_administrators(w.now), [user("root")]);
    }
}
