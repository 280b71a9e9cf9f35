//! Offboarding takes everything from a user, or nothing.

use crate::{commands::*, escalation, fixture::*, undo::execute};
use charter_commands::{
    offboarding::{AccountEnd, Belongings},
    *,
};
use charter_events::Scope;

const START: &str = "srv.server.start";

fn offboard(who: &str, successor: Option<&str>) -> OffboardUser {
    OffboardUser {
        user: user(who),
        successor: successor.map(user),
        account: AccountEnd::Suspend,
        keeps_issued_tokens: false,
    }
}

/// `b` owns the server `o`, and has a grant and a token.
fn world() -> World {
    let mut w = World::with(server_of_b);
    w.ok("root", issue("b", &[START], Scope::Global));
    w.ok("b", token("b", None, None));
    w
}

cases! {
    fn offboarded_user_has_nothing_even_if_they_return() {
        let mut w = world();
        w.refused("root", offboard("b", None), Code::OwnsObjects);
        w.refused("root", offboard("b", Some("b")), Code::InvalidState);
        w.refused("root", offboard("root", Some("a")), Code::InvalidState);

        w.ok("root", offboard("b", Some("a")));

        assert!(!w.policy.user(user("b")).unwrap().is_active());
        assert_eq!(Belongings::of(&w.policy, user("b"), w.now), Belongings::default());
        assert!(w.can("a", START, on_server("o")));
        assert!(w.ok("root", offboard("b", None)).events.is_empty());
        w.ok("root", ReactivateUser { user: user("b") });
        assert!(!w.can("b", START, on_server("o")));
    }

    fn offboarded_administrator_has_no_password_left_and_is_still_named_as_a_keeper() {
        let mut w = World::with(|h| h.administrator("a").administrator("b").event(password("b")));
        w.ok("b", reset("a"));
        w.ok("b", reset("c"));
        w.ok("c", reset("c"));
        w.ok("b", SendResetLink { user: user("d"), show_link: true });

        w.ok("root", offboard("b", None));

        let has_password = |name| w.policy.user(user(name)).unwrap().has_password;
        assert_eq!(["a", "b", "c"].map(has_password), [false, false, true]);
        assert_eq!(Belongings::of(&w.policy, user("b"), w.now).kept_accounts, [user("a"), user("c")]);
        w.refused("d", UseResetLink { user: user("d"), was_shown: true }, Code::InvalidState);
    }

    fn undo_of_an_offboarding_restores_the_grants_that_rested_on_no_escalation() {
        let mut w = escalation::world(escalation::unattended());
        w.ok("root", issue("a", &["srv.server.read"], Scope::Global));
        w.request(escalation::ask(3_600));
        w.ok("a", until(issue("d", &[START], Scope::Global), SOON));
        let offboarded = execute(&mut w, "root", offboard("a", None));

        w.ok("root", offboarded.undo());

        assert!(w.can("a", "srv.server.read", Scope::Global));
        assert!(!w.can("a", START, Scope::Global));
        assert!(!w.can("d", START, Scope::Global));
    }

    fn leaver_blocks_no_offboarding_by_setting_the_last_password() {
        let mut w = World::with(|h| h.administrator("b"));
        w.ok("b", reset("root"));
        w.ok("root", offboard("b", None));
        assert!(w.policy.has_untrusted_password(user("root"), w.now));
    }

    fn help_desk_takes_over_no_object_by_an_offboarding() {
        let mut w = world();
        w.given(|h| allow(h, "d", &["core.user.suspend", "core.user.read", "core.user.edit"]));
        w.accepts("d", offboard("c", None));
        w.refused("d", offboard("b", Some("d")), Code::Forbidden);
        w.refused("c", offboard("a", None), Code::Forbidden);
    }
}
