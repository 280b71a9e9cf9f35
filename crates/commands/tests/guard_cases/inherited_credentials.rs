//! What is made with a credential inherits its makers. The help desk `a` takes the place of a new user, and tries to
//! keep something of the account.

use crate::{
    commands::*,
    escalation::{act, ask, give, rules},
    fixture::*,
};
use charter_commands::*;
use charter_events::{Event, ProfileField, RoleScope, Scope, Subject, TokenId, UserKind};
use charter_policy::Policy;
use charter_testkit::ids;

const NEW: &str = "carol";

/// The ways in which `a` comes to know the password of the new user.
#[derive(Debug, Clone, Copy)]
enum Way {
    ShownLink,
    Invitation,
    SetPassword,
    OwnAddress,
}

const WAYS: [Way; 4] = [Way::ShownLink, Way::Invitation, Way::SetPassword, Way::OwnAddress];

fn help_desk() -> World {
    World::with(|h| allow(h, "a", &["core.user.create", "core.user.edit"]))
}

fn use_link(w: &mut World, maker: &str, was_shown: bool) -> CommandEvents {
    w.ok(maker, SendResetLink { user: user(NEW), show_link: was_shown });
    w.ok(NEW, UseResetLink { user: user(NEW), was_shown })
}

fn taken_over(way: Way) -> World {
    let mut w = help_desk();
    let profile = ids::profile(NEW);
    if matches!(way, Way::Invitation) {
        w.ok("a", InviteUser { user: user(NEW), kind: UserKind::Person, profile: profile.clone() });
    } else {
        w.given(|h| h.user(NEW));
    }
    match way {
        Way::ShownLink => use_link(&mut w, "a", true),
        Way::Invitation => w.ok("system", AcceptInvitation { user: user(NEW), profile, has_password: true }),
        Way::SetPassword => {
            w.ok("a", reset(NEW));
            w.ok(NEW, reset(NEW))
        }
        Way::OwnAddress => {
            w.ok("a", EditUser { changed: vec![ProfileField::Email], ..edit(NEW, profile) });
            use_link(&mut w, "root", false)
        }
    };
    w
}

fn plant_token(w: &mut World) -> TokenId {
    let planted = token(NEW, None, None);
    w.ok(NEW, planted.clone());
    // The record has to survive a restart.
    w.policy = Policy::from_snapshot(&w.policy.to_snapshot().unwrap_or_default()).unwrap_or_default();
    assert!(w.policy.token(planted.token).is_some());
    planted.token
}

fn promote(w: &mut World) -> usize {
    w.ok("root", issue_role(NEW, "administrator", Scope::Global)).ended_credentials
}

fn has_password(w: &World) -> bool {
    w.policy.user(user(NEW)).is_some_and(|user| user.has_password)
}

cases! {
    fn planted_token_ends_when_the_user_takes_the_account_over() {
        for way in WAYS {
            let mut w = taken_over(way);
            let planted = plant_token(&mut w);
            assert_eq!(use_link(&mut w, "root", true).ended_credentials, 1, "{way:?}");
            assert!(w.policy.token(planted).is_none(), "{way:?}");
            // From now on the account is its user's alone.
            let own = plant_token(&mut w);
            w.ok(NEW, reset(NEW));
            assert_eq!(promote(&mut w), 0, "{way:?}");
            assert!(has_password(&w) && w.policy.token(own).is_some(), "{way:?}");
        }
    }

    fn inherited_password_and_token_end_when_the_user_becomes_an_administrator() {
        for way in WAYS {
            let mut w = taken_over(way);
            // Neither another change of the password, nor a link that is not used, shakes the maker off.
            w.ok("root", SendResetLink { user: user(NEW), show_link: true });
            w.ok(NEW, reset(NEW));
            let planted = plant_token(&mut w);
            let everyday = w.ok("root", issue(NEW, &["srv.server.start"], Scope::Global));
            assert_eq!(everyday.ended_credentials, 0, "{way:?}");
            assert_eq!(promote(&mut w), 2, "{way:?}");
            assert!(!has_password(&w) && w.policy.token(planted).is_none(), "{way:?}");
        }
    }

    fn token_that_an_earlier_build_left_behind_ends_too() {
        let mut w = taken_over(Way::ShownLink);
        let planted = plant_token(&mut w);
        for actor in ["root", NEW] {
            w.apply_by(&password(NEW).into(), &charter_events::Actor::User(user(actor)));
        }
        assert_eq!(promote(&mut w), 1);
        assert!(has_password(&w) && w.policy.token(planted).is_none());
    }

    fn trusted_help_desk_costs_no_credential() {
        let mut w = taken_over(Way::Invitation);
        w.ok("root", issue("a", &["core.user.vouch"], Scope::Global));
        plant_token(&mut w);
        assert_eq!(w.ok(NEW, reset(NEW)).ended_credentials, 0);
        assert_eq!(promote(&mut w), 0);
    }

    fn help_desk_that_saw_nothing_is_no_maker() {
        let mut w = help_desk();
        w.given(|h| h.user(NEW).event(password(NEW)));
        use_link(&mut w, "a", false);
        w.ok("a", EndSessions { user: user(NEW) });
        w.ok(NEW, reset(NEW));
        plant_token(&mut w);
        assert_eq!(promote(&mut w), 0);
    }

    fn link_of_an_administrator_has_the_events_of_a_password_change() {
        let mut w = World::with(|h| h.user(NEW).event(password(NEW)));
        let names: Vec<_> = use_link(&mut w, "root", true).events.iter().map(Event::type_name).collect();
        assert_eq!(names, ["credential.password_changed", "credential.sessions_ended"]);
        w.refused("a", UseResetLink { user: user(NEW), was_shown: true }, Code::Forbidden);
    }

    fn token_ends_with_the_identity_that_it_was_issued_with() {
        let mut w = help_desk();
        w.given(|h| h.user(NEW));
        w.ok("a", link(NEW, Some("of a")));
        let planted = plant_token(&mut w);
        w.ok("root", link(NEW, Some("of carol")));
        assert!(w.policy.token(planted).is_none());
    }

    fn token_ends_with_the_identity_also_if_its_maker_had_set_the_password() {
        let mut w = help_desk();
        w.given(|h| h.user(NEW));
        w.ok("a", link(NEW, Some("of a")));
        w.ok("a", reset(NEW));
        let planted = plant_token(&mut w);
        w.ok("root", link(NEW, Some("of carol")));
        assert!(w.policy.token(planted).is_none());
    }

    fn identity_of_an_invitation_or_for_all_of_core_needs_confirmation() {
        let mut w = help_desk();
        w.ok("a", InviteUser { user: user(NEW), kind: UserKind::Person, profile: ids::profile(NEW) });
        w.ok("system", AcceptInvitation { user: user(NEW), profile: known_as(NEW, Some("of a")), has_password: false });
        let role = w.ok("root", new_role("most", RoleScope::Global, &["core.*"])).created.unwrap_or_default().into();
        let all = issue_role(NEW, "administrator", Scope::Global);
        let most = IssueGrant { content: charter_events::Content::Role(role), ..all.clone() };
        w.refused("root", all, Code::IdentityNotConfirmed);
        w.refused("root", most.clone(), Code::IdentityNotConfirmed);
        w.ok("root", ConfirmIdentity { user: user(NEW) });
        w.accepts("root", most);
    }

    fn password_set_through_a_service_has_the_maker_of_its_token() {
        let mut w = help_desk();
        w.given(|h| allow(h.service("robot").user(NEW), "robot", &["core.user.edit"]));
        let of_robot = token("robot", None, None);
        w.ok("a", of_robot.clone());
        w.ok_as(&by_token("robot", of_robot.token), reset(NEW));
        for name in ["robot", NEW] {
            assert_eq!(w.ok("root", issue(name, &["srv.server.start"], Scope::Global)).ended_credentials, 1, "{name}");
        }
        assert!(!has_password(&w));
    }

    fn planted_token_approves_no_request_of_its_maker() {
        for way in WAYS {
            let mut w = taken_over(way);
            let planted = plant_token(&mut w);
            w.given(|h| h.group("leads", [NEW, "b"]).role("fixer", "both", ["srv.server.start"]));
            w.ok("root", GiveEligibility { subject: Subject::User(user("a")), ..give("fixer", rules()) });
            let approve = act(w.request(ask(60)), EscalationAction::Approve);
            w.refused_as(&by_token(NEW, planted), approve.clone(), Code::SeparationOfDuties);
            w.ok("root", reset(NEW));
            w.ok("root", EditUser { changed: vec![ProfileField::Email], ..edit(NEW, ids::profile(NEW)) });
            assert!(w.policy.token(planted).is_none(), "{way:?}");
            w.accepts(NEW, approve);
        }
    }
}
