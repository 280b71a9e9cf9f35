//! Temporary access never creates permanent access, and no guard can be avoided through another command.

use crate::{catalog::document, commands::*, fixture::*, temporary_admin::with_temporary_administrator};
use charter_commands::{CancelDeletion, Code, CreateObject, IssueToken};
use charter_events::{Event, Scope, UserKind};
use charter_policy::UserStatus;
use charter_testkit::{at, history::parsed, ids, to_user};

cases! {
    fn temporary_admin_with_limited_token_needs_expiry() {
        let mut w = with_temporary_administrator(|h| h);
        let lasting = token("t", None, Some(&["core.user.*"]));
        w.refused("t", lasting.clone(), Code::OutlivesHolder);
        w.ok("t", IssueToken { expires_at: Some(at(SOON)), ..lasting });
    }

    fn token_checks_expiry_despite_a_deny() {
        let mut w = World::with(|h| {
            let h = h.role("both", "both", ["srv.server.read", "srv.server.start"]);
            let h = h.grant("timed", to_user("a").role("both").until(TOMORROW));
            h.grant("no", to_user("a").keys(["srv.server.start"]).deny())
        });
        w.refused("a", token("a", None, None), Code::OutlivesHolder);
        w.accepts("a", token("a", Some(at(SOON)), None));
    }

    fn expired_tokens_do_not_count_towards_the_limit() {
        let mut w = World::new();
        w.limits.user_tokens = 1;
        w.ok("a", token("a", Some(at(SOON)), None));
        let another = IssueToken { token: ids::token("another"), ..token("a", None, None) };
        w.refused("a", another.clone(), Code::LimitExceeded);
        w.at(SOON);
        w.ok("a", another);
    }

    fn token_ends_within_the_longest_life() {
        for (wanted, end) in [
            (None, SOON),
            (Some(SOON), SOON),
            (Some("2026-03-01T13:05:00Z"), SOON),
            (Some("2026-03-01T12:30:00Z"), "2026-03-01T12:30:00Z"),
        ] {
            let mut w = World::new();
            w.limits.token_seconds = Some(3_600);
            w.refused("root", token("root", Some(at("2026-03-01T13:05:01Z")), None), Code::InvalidTime);
            w.ok("a", token("a", wanted.map(at), None));
            assert_eq!(w.policy.tokens_of(user("a")).next().unwrap().expires_at, Some(at(end)));
        }
    }

    fn longest_life_does_not_let_a_token_outlast_its_grants() {
        let mut w = World::with(|h| h.grant("timed", to_user("a").keys(["srv.server.read"]).until(SOON)));
        w.limits.token_seconds = Some(3_601);
        w.refused("a", token("a", None, None), Code::OutlivesHolder);
        w.limits.token_seconds = Some(3_600);
        w.accepts("a", token("a", None, None));
    }

    fn first_token_of_an_integration_has_the_longest_life() {
        let mut w = World::new();
        w.limits.token_seconds = Some(3_600);
        let create = crate::integration_fixture::new_integration("docs", "docs");
        w.ok("root", create.clone());
        assert_eq!(w.policy.token(create.token).unwrap().expires_at, Some(at(SOON)));
    }

    fn early_deletion_requires_a_permanent_administrator() {
        let mut w = World::with(|h| allow(h, "a", &["core.user.delete"]));
        w.accepts("root", schedule("c", SOON));
        w.refused("a", schedule("c", SOON), Code::NotHeld);
        w.accepts("a", schedule("c", TOMORROW));
        let mut w = with_temporary_administrator(|h| h);
        w.refused("t", schedule("c", "2026-03-01T12:00:01Z"), Code::OutlivesHolder);
        w.accepts("t", schedule("c", TOMORROW));
    }

    fn cancelled_deletion_restores_the_previous_status() {
        let mut w = World::with(|h| allow(h, "a", &["core.user.delete"]).suspended("b").invited("guest"));
        for (who, before) in
            [("b", UserStatus::Suspended), ("guest", UserStatus::Invited), ("c", UserStatus::Active)]
        {
            w.ok("a", schedule(who, TOMORROW));
            w.ok("a", CancelDeletion { user: user(who) });
            assert_eq!(w.policy.user(user(who)).unwrap().status, before, "{who}");
        }
    }

    fn external_id_requires_a_permanent_create_permission() {
        let mut w = World::with(|h| h.grant("timed", to_user("a").keys(["srv.server.create"]).until(TOMORROW)));
        let named = CreateObject { external_id: Some(parsed("prod-1")), ..create("server", None) };
        w.accepts("root", named.clone());
        w.refused("a", named, Code::OutlivesHolder);
        w.accepts("a", create("server", None));
    }

    fn catalog_change_requires_a_permanent_administrator() {
        let mut w = with_temporary_administrator(|h| h);
        let mut more = document();
        more.permissions[0].description = ids::shown("Make one");
        w.accepts("root", more.clone());
        w.refused("t", more, Code::OutlivesHolder);
    }

    fn restricted_token_cannot_edit_its_own_user() {
        let mut w = World::with(|h| allow(h, "a", &["core.user.edit"]));
        w.accepts("a", edit("a", ids::profile("renamed")));
        let limited = limited_token("a", &["core.user.edit"]);
        w.refused_as(&limited, edit("a", ids::profile("renamed")), Code::TokenTooNarrow);
    }

    fn turning_a_user_into_a_service_requires_the_same_as_a_reset() {
        let mut w = World::with(|h| {
            let h = allow(allow(h, "a", &["core.user.edit"]), "b", &["srv.server.start"]);
            h.event(password("b")).event(password("c"))
        });
        w.refused("a", turn_into("b", UserKind::Service), Code::NotHeld);
        let events = w.ok("a", turn_into("c", UserKind::Service)).events;
        assert_eq!(
            events.iter().map(Event::type_name).collect::<Vec<_>>(),
            ["user.profile_changed", "credential.password_changed", "credential.sessions_ended"]
        );
    }

    fn timed_grants_on_other_objects_do_not_slow_a_guard() {
        // Grants on other objects do not affect this one, so the guard must not check the times at which they start and
        // expire.
        let mut w = World::with(|h| {
            let h = allow(h, "a", &["core.grant.manage", "srv.server.read"]);
            let mut h = h.object("server", "o", None, Some("b"));
            for number in 0..200 {
                let name = format!("o{number}");
                h = h.object("server", &name, None, Some("b"));
                for offset in number * 60..(number + 1) * 60 {
                    let grant = to_user("a").keys(["srv.server.start"]).on("server", &name);
                    let hour = 12 + offset / 3_600;
                    let minute = offset / 60 % 60;
                    let second = offset % 60;
                    let end = format!("2026-03-03T{hour}:{minute:02}:{second:02}Z");
                    h = h.grant(&format!("g{offset}"), grant.until(&end));
                }
            }
            h
        });
        w.accepts("a", issue("c", &["srv.server.read"], on_server("o")));
        w.accepts("a", issue("c", &["srv.server.read"], Scope::Global));
    }
}
