//! Offboarding takes everything from a user, or nothing.

use crate::{agents, ceilings, commands::*, escalation, fixture::*, undo::execute};
use charter_commands::{
    offboarding::{AccountEnd, Belongings},
    *,
};
use charter_events::Scope;

const START: &str = "srv.server.start";

pub(crate) fn offboard(who: &str, successor: Option<&str>) -> OffboardUser {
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

    fn only_an_offboarded_user_has_left_and_only_until_they_return() {
        let mut w = world();
        w.ok("root", suspend("b"));
        assert!(!w.policy.has_left(user("b")));

        w.ok("root", offboard("b", Some("a")));

        let reloaded = charter_policy::Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();
        assert!(reloaded.has_left(user("b")));
        w.ok("root", ReactivateUser { user: user("b") });
        w.ok("root", suspend("b"));
        assert!(!w.policy.has_left(user("b")));
    }

    fn bootstrap_token_of_a_leaver_is_listed_and_ends_for_good() {
        let mut w = World::with(|h| h.administrator("b"));
        let node = w.ok("b", agents::issue("eu-1")).created.unwrap().into();
        assert_eq!(Belongings::of(&w.policy, user("b"), w.now).bootstrap_tokens, [node]);

        let offboarded = execute(&mut w, "root", offboard("b", None));

        w.ok("root", offboarded.undo());
        w.refused("b", agents::enroll(node), Code::InvalidState);
    }

    fn membership_that_a_ceiling_binds_outlasts_an_offboarding() {
        let mut w = World::with(|h| h.group("bound", ["b"]).group("free", ["b"]));
        w.ok("root", ceilings::never("bound", &[START], Scope::Global));

        w.ok("root", LockOut::Leaver { offboarding: offboard("b", None), ends_credentials: false });
        w.ok("root", offboard("b", None));

        assert_eq!(w.policy.joined_groups_of(user("b")).collect::<Vec<_>>(), [join("bound", "b").group]);
    }

    fn directory_lifts_only_its_own_suspension_and_deletion_unlike_another_service() {
        let keys = ["core.user.suspend", "core.user.delete", "core.group.create", "core.group.edit"];
        let mut w = World::with(|h| allow(h.service("scim"), "scim", &keys));
        w.given(|h| allow(h.service("portal"), "portal", &keys));
        for (service, slug) in [("scim", "sales"), ("portal", "newsletter")] {
            w.ok(service, CreateGroup { slug: slug.parse().unwrap(), name: slug.parse().unwrap() });
        }
        let group = w.policy.group_by_slug("sales").unwrap();
        w.ok("scim", SetGroupExternalId { group, external_id: Some("g-1".parse().unwrap()) });
        let reactivate = || ReactivateUser { user: user("b") };
        let restore = || CancelDeletion { user: user("b") };
        let delete = || schedule("b", "2030-01-01T00:00:00Z");
        w.ok("scim", suspend("b"));
        w.accepts("scim", reactivate());

        w.ok("root", suspend("b"));

        w.ok("scim", suspend("b"));
        w.ok("scim", delete());
        w.ok("scim", restore());
        w.refused("scim", reactivate(), Code::Forbidden);
        w.ok("portal", reactivate());
        w.ok("scim", delete());
        w.ok("root", suspend("b"));
        w.refused("scim", restore(), Code::Forbidden);
    }

    fn refused_deletion_counts_as_a_suspension() {
        let mut w = World::with(|h| allow(h, "d", &["core.user.suspend", "core.user.read"]));
        let offboarding = OffboardUser { account: AccountEnd::Delete(SOON.parse().unwrap()), ..offboard("b", None) };
        w.refused("d", offboarding.clone(), Code::Forbidden);

        w.ok("d", LockOut::Leaver { offboarding, ends_credentials: false });

        assert!(!w.policy.user(user("b")).unwrap().is_active());
    }

    fn help_desk_takes_over_no_object_by_an_offboarding() {
        let mut w = world();
        w.given(|h| allow(h, "d", &["core.user.suspend", "core.user.read", "core.user.edit"]));
        w.accepts("d", offboard("c", None));
        w.refused("d", offboard("b", Some("d")), Code::Forbidden);
        w.refused("c", offboard("a", None), Code::Forbidden);
    }
}
