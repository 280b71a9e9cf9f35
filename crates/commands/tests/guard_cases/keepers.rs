//! The help desk `a` takes the place of a new user, and tries to be there still when the account becomes privileged.

use crate::{
    commands::*,
    escalation::{act, ask, give, rules, unattended},
    factors::first_factor,
    fixture::*,
    undo::execute,
};
use charter_commands::*;
use charter_events::{Actor, ClusterLinked, ProfileField, Scope, Subject, TokenId, UserKind};
use charter_policy::Policy;
use charter_testkit::{ids, to_group, to_user};

const NEW: &str = "carol";

/// The ways in which `a` gets into the account of the new user.
#[derive(Debug, Clone, Copy)]
enum Way {
    ShownLink,
    Invitation,
    SetPassword,
    OwnAddress,
    OwnIdentity,
}

const WAYS: [Way; 5] = [Way::OwnIdentity, Way::ShownLink, Way::Invitation, Way::SetPassword, Way::OwnAddress];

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
        Way::OwnIdentity => w.ok("a", link(NEW, Some("of a"))),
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

fn promotion() -> IssueGrant {
    issue_role(NEW, "administrator", Scope::Global)
}

fn new_address(who: &str) -> EditUser {
    EditUser { changed: vec![ProfileField::Email], ..edit(who, ids::profile(who)) }
}

cases! {
    fn only_a_handover_takes_an_account_from_its_keeper() {
        for way in WAYS {
            let mut w = taken_over(way);
            let planted = plant_token(&mut w);
            w.ok(NEW, first_factor(1));
            use_link(&mut w, "root", true);
            w.ok(NEW, reset(NEW));
            w.refused("root", promotion(), Code::IdentityNotConfirmed);
            assert_eq!(w.ok("root", issue(NEW, &["srv.server.start"], Scope::Global)).events.len(), 1, "{way:?}");

            assert_eq!(w.ok("root", hand_over(NEW)).ended_credentials, 2, "{way:?}");
            assert!(w.policy.token(planted).is_none() && !w.policy.has_factor(user(NEW)), "{way:?}");
            assert_eq!(w.policy.keepers(user(NEW), w.now), [user("root")].into(), "{way:?}");
            assert_eq!(w.ok("root", promotion()).events.len(), 1, "{way:?}");
        }
    }

    fn every_way_to_a_privilege_needs_a_confirmed_account() {
        let mut w = taken_over(Way::OwnAddress);
        w.given(|h| {
            let h = h.role("most", "both", ["core.*"]).role("plain", "both", ["srv.server.read"]).folder("f", None);
            let h = h.group("desk", []).grant("desk", to_group("desk").keys(["core.group.manage"]));
            h.group("ops", []).group("leads", [NEW]).grant("plain", to_group("leads").role("plain"))
        });
        let alone = charter_events::EscalationRules { approvers: None, ..unattended() };
        let ways: [Command; 8] = [
            issue_role(NEW, "most", Scope::Global).into(),
            from(promotion(), TOMORROW).into(),
            issue(NEW, &["core.user.recover"], Scope::Global).into(),
            join("desk", NEW).into(),
            CommandBatch::of([join("desk", NEW).into(), leave("desk", NEW).into()]).into(),
            add_to_role("plain", &["core.role.edit"]).into(),
            GiveEligibility { subject: Subject::User(user(NEW)), ..give("most", alone) }.into(),
            give("most", rules()).into(),
        ];
        for way in &ways {
            let refusal = w.refused("root", way.clone(), Code::IdentityNotConfirmed);
            assert!(refusal.detail.contains(&format!("charter user hand-over {}", user(NEW))), "{refusal:?}");
        }
        w.accepts("root", issue_role(NEW, "most", on_folder("f")));
        w.accepts("root", issue_role(NEW, "operator", Scope::Global));
        w.ok("root", issue("a", &["core.user.vouch"], Scope::Global));
        ways.into_iter().for_each(|way| w.accepts("root", way));
    }

    fn unconfirmed_account_keeps_its_privileges_but_prolongs_none() {
        let mut w = taken_over(Way::SetPassword);
        w.given(|h| h.grant("earlier", to_user(NEW).role("administrator").until(TOMORROW)));
        w.accepts("root", until(promotion(), SOON));
        w.refused("root", promotion(), Code::IdentityNotConfirmed);
        w.accepts("root", revoke("earlier"));
    }

    fn help_desk_opens_no_colleague_and_undoes_no_demotion() {
        let mut w = World::with(|h| {
            let h = h.group("desk", ["a", "b"]).event(password("b"));
            h.grant("desk", to_group("desk").keys(["core.audit.read", "core.group.manage", "core.user.edit"]))
        });
        let openings: [Command; 4] =
            [reset("b").into(), link("b", Some("of a")).into(), new_address("b").into(), hand_over("b").into()];
        for opening in openings {
            w.accepts("root", opening.clone());
            w.refused("a", opening, Code::NotTrusted);
        }
        w.refused("root", SendResetLink { user: user("b"), show_link: false }, Code::InvalidState);
        let demotion = execute(&mut w, "a", leave("desk", "b"));
        w.ok("a", reset("b"));
        w.refused("a", demotion.undo(), Code::IdentityNotConfirmed);
    }

    fn link_from_before_a_promotion_does_not_work() {
        let mut w = help_desk();
        w.ok("a", SendResetLink { user: user("b"), show_link: true });
        w.ok("root", issue("b", &["core.role.edit"], Scope::Global));
        w.refused("b", UseResetLink { user: user("b"), was_shown: true }, Code::InvalidState);

        let accept = AcceptInvitation { user: user(NEW), profile: ids::profile(NEW), has_password: true };
        w.ok("root", InviteUser { user: user(NEW), kind: UserKind::Person, profile: ids::profile(NEW) });
        w.ok("a", RenewInvitation { user: user(NEW), show_link: true });
        w.ok("root", promotion());
        w.refused("system", accept.clone(), Code::InvalidState);
        w.ok("root", RenewInvitation { user: user(NEW), show_link: true });
        w.accepts("system", accept);
    }

    fn help_desk_that_saw_nothing_is_no_keeper() {
        let mut w = help_desk();
        w.given(|h| h.user(NEW).event(password(NEW)));
        use_link(&mut w, "a", false);
        w.ok("a", EndSessions { user: user(NEW) });
        w.ok(NEW, reset(NEW));
        w.accepts("root", promotion());
        w.refused("a", UseResetLink { user: user(NEW), was_shown: true }, Code::Forbidden);
    }

    fn handover_is_of_another_account_and_leaves_one_way_in() {
        let mut w = World::with(|h| h.service("robot").folder("cluster", None));
        let cluster = ids::folder("cluster");
        w.given(|h| h.event(ClusterLinked { user: user("b"), cluster, tag: ids::tag("of a") }));
        w.refused("root", hand_over("root"), Code::InvalidState);
        w.refused("root", HandOver { has_password: false, ..hand_over("b") }, Code::InvalidCredential);
        w.accepts("root", HandOver { has_password: false, ..hand_over("robot") });
        w.ok("root", hand_over("b"));
        assert_eq!(w.policy.cluster_link(cluster, user("b")), None);
    }

    fn confirming_an_identity_is_a_handover() {
        let mut w = taken_over(Way::OwnIdentity);
        let planted = plant_token(&mut w);
        let confirm = ConfirmIdentity { user: user(NEW) };
        w.refused("a", confirm.clone(), Code::NotHeld);
        w.refused(NEW, confirm.clone(), Code::Forbidden);
        w.ok("root", confirm.clone());
        assert!(w.policy.token(planted).is_none());
        assert!(w.ok("root", confirm).events.is_empty());
        w.accepts("root", promotion());
    }

    fn no_undo_returns_the_identity_of_a_former_keeper() {
        let mut w = taken_over(Way::OwnIdentity);
        let profile = Some(known_as(NEW, Some("of carol")));
        let handover = HandOver { user: user(NEW), profile, has_password: false };
        let events = w.decide(&caller("root"), handover.clone()).unwrap().events;
        assert!(Undo::of(&w.policy, w.policy.version().plus(1).unwrap(), &Actor::User(user("root")), &events).is_err());

        let corrected = execute(&mut w, "root", link(NEW, Some("of carol")));
        w.accepts("root", corrected.undo());
        w.ok("root", handover);
        w.refused("root", corrected.undo(), Code::NotUndoable);
    }

    fn edit_of_address_and_identity_keeps_the_keepers_and_can_be_undone() {
        let mut w = taken_over(Way::OwnIdentity);
        let both = EditUser { changed: vec![ProfileField::Email], ..link(NEW, Some("of carol")) };
        let edited = execute(&mut w, "root", both);
        assert_eq!(w.policy.keepers(user(NEW), w.now), [user("a"), user("root")].into());
        assert_eq!(edited.undo().commands(&w.policy, w.now).unwrap().len(), 1);

        let undone = w.ok("root", edited.undo());
        let types: Vec<_> = undone.events.iter().map(|event| event.type_name()).collect();
        assert_eq!(types, ["history.undone", "user.profile_changed", "credential.sessions_ended"]);
        assert_eq!(w.policy.user(user(NEW)).unwrap().profile, Some(&known_as(NEW, Some("of a"))));
        w.refused("root", promotion(), Code::IdentityNotConfirmed);
    }

    fn handover_that_ends_a_token_and_an_escalation_cannot_be_undone() {
        let mut w = taken_over(Way::OwnIdentity);
        plant_token(&mut w);
        w.given(|h| h.role("fixer", "both", ["srv.server.start"]).group("leads", []));
        w.ok("root", GiveEligibility { subject: Subject::User(user(NEW)), ..give("fixer", unattended()) });
        w.ok(NEW, ask(600));
        let handover = execute(&mut w, "root", hand_over(NEW));
        assert_eq!(handover.permanent_reasons(), [NotUndoableReason::Handover]);
    }

    fn administrator_steps_down_only_after_their_successor_has_an_own_password() {
        let mut w = World::with(|h| h.administrator("b"));
        w.ok("root", reset("b"));
        w.refused("root", revoke("administrator:root"), Code::LastAdministrator);
        w.accepts("b", revoke("administrator:root"));
        w.ok("b", reset("b"));
        w.accepts("root", revoke("administrator:root"));
    }

    fn eligibility_from_a_second_account_is_no_way_back() {
        let mut w = taken_over(Way::Invitation);
        w.given(|h| h.role("fixer", "both", ["srv.server.start"]).group("leads", []));
        w.given(|h| h.object("server", "o", None, Some(NEW)));
        let subject = Subject::User(user("a"));
        let gift = GiveEligibility { subject, scope: on_server("o"), ..give("fixer", unattended()) };
        let mut before_upgrade = World::of(w.log(), w.actors()).unwrap();
        w.ok(NEW, gift.clone());
        w.refused("a", ask(60), Code::NotEligible);
        w.ok("root", gift.clone());
        w.accepts("a", ask(60));

        let keys = vec![key("core.user.protected")];
        let namespace = charter_events::Namespace::core();
        before_upgrade.given(|h| h.event(charter_events::PermissionsRemoved { namespace, keys }));
        before_upgrade.ok(NEW, gift);
        before_upgrade.accepts("a", ask(60));
    }

    fn planted_token_approves_no_request_of_its_maker() {
        for way in WAYS {
            let mut w = taken_over(way);
            let planted = plant_token(&mut w);
            w.given(|h| h.group("leads", [NEW, "b"]).role("fixer", "both", ["srv.server.start"]));
            w.ok("root", GiveEligibility { subject: Subject::User(user("a")), ..give("fixer", rules()) });
            let approve = act(w.request(ask(60)), EscalationAction::Approve);
            w.refused_as(&by_token(NEW, planted), approve.clone(), Code::SeparationOfDuties);
            w.ok("root", hand_over(NEW));
            assert!(w.policy.token(planted).is_none(), "{way:?}");
            w.accepts(NEW, approve);
        }
    }
}
