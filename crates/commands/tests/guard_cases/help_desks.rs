//! What a help desk may do with `core.user.recover`, and what a trusted user's limited token may not do.

use crate::{
    commands::*,
    escalation::{act, ask, give, rules},
    factors::{first_factor, remove_all},
    fixture::*,
    undo::execute,
};
use charter_commands::*;
use charter_events::{CeilingId, CeilingSet, Event, ProfileField, Scope, SealedProfile, Subject, UserKind};
use charter_testkit::{history::parsed, ids, to_user};

const DESK_KEYS: &[&str] = &["core.user.create", "core.user.edit", "core.user.recover"];

/// `a` is the help desk, and lacks all that `b` has as the owner of a server.
fn world() -> World {
    World::with(|h| allow(server_of_b(h), "a", DESK_KEYS).event(password("b")))
}

fn shown_link(who: &str) -> SendResetLink {
    SendResetLink { user: user(who), show_link: true }
}

fn new_address(who: &str) -> EditUser {
    EditUser { changed: vec![ProfileField::Email], ..edit(who, ids::profile(who)) }
}

fn new_username(who: &str) -> EditUser {
    edit(who, SealedProfile { username: ids::tag("renamed"), ..ids::profile(who) })
}

fn recoveries(who: &str) -> [Command; 3] {
    [reset(who).into(), shown_link(who).into(), new_address(who).into()]
}

fn register(who: &str) -> RegisterUser {
    RegisterUser {
        user: user(who),
        kind: UserKind::Person,
        profile: ids::profile(who),
        has_password: false,
        has_address: false,
    }
}

fn promotion(who: &str) -> IssueGrant {
    issue_role(who, "administrator", Scope::Global)
}

cases! {
    fn help_desk_recovers_an_owner_who_keeps_their_factor() {
        let mut w = world();
        w.ok("b", first_factor(1));
        for recovery in recoveries("b") {
            w.ok("a", recovery);
        }
        assert!(w.policy.has_factor(user("b")));
        assert_eq!(w.policy.keepers(user("b"), w.now), [user("a")].into());
        w.refused("root", promotion("b"), Code::IdentityNotConfirmed);
    }

    fn recovery_covers_no_factor_identity_kind_or_service() {
        let mut w = world();
        w.given(|h| allow_on(h.service("robot"), "robot", "o", &["srv.server.start"]));
        w.refused("a", link("b", Some("of a")), Code::NotHeld);
        w.refused("a", turn_into("b", UserKind::Service), Code::NotHeld);
        w.refused("a", token("robot", None, None), Code::NotHeld);
        w.refused("a", new_address("robot"), Code::NotHeld);
        w.ok("b", first_factor(1));
        w.refused("a", remove_all("b"), Code::ProtectedByFactor);
        w.ok("root", issue("a", &["core.user.vouch"], Scope::Global));
        w.refused("a", remove_all("b"), Code::NotHeld);
    }

    fn recovery_covers_no_privileged_person() {
        for privileged in ["core.user.protected", "core.user.recover"] {
            let mut w = world();
            w.ok("root", from(issue("b", &[privileged], Scope::Global), TOMORROW));
            for recovery in recoveries("b") {
                w.refused("a", recovery, Code::NotHeld);
            }
        }
    }

    fn recovery_needs_the_permission_without_end_and_in_the_token() {
        let mut w = world();
        w.given(|h| allow(h, "c", &["core.user.edit"]));
        w.given(|h| h.grant("shift", to_user("c").keys(["core.user.recover"]).until(TOMORROW)));
        for recovery in recoveries("b") {
            w.refused("c", recovery.clone(), Code::NotHeld);
            w.refused_as(&limited_token("a", &["core.user.edit"]), recovery.clone(), Code::NotHeld);
            w.ok_as(&limited_token("a", DESK_KEYS), recovery);
        }
    }

    fn help_desk_escapes_no_ceiling_of_its_group_by_a_recovery() {
        let mut w = world();
        let ceiling = CeilingSet {
            ceiling: CeilingId::new(uuid::Uuid::from_u128(1)),
            slug: parsed("never-start"),
            scope: on_folder("f"),
            permissions: Some(vec![key("srv.server.start")]),
            binds: Some(vec![ids::group("contractors")]),
            excepts: Vec::new(),
            integration: None,
        };
        w.given(|h| h.group("contractors", ["a"]).event(ceiling));
        for recovery in recoveries("b") {
            w.refused("a", recovery, Code::NotHeld);
        }
    }

    fn only_the_service_that_created_a_person_renames_them() {
        let mut w = world();
        w.given(|h| allow(h.service("directory"), "directory", DESK_KEYS));
        for (creator, name) in [("directory", "lea"), ("a", "ned")] {
            w.ok(creator, register(name));
            w.ok("root", issue(name, &["srv.server.start"], on_server("o")));
            w.refused("a", new_username(name), Code::NotHeld);
        }
        w.refused("directory", new_username("ned"), Code::NotHeld);
        w.accepts("directory", new_username("lea"));
        w.ok("root", hand_over("lea"));
        w.accepts("directory", new_username("lea"));
    }

    fn link_of_a_privileged_account_works_only_while_its_maker_is_trusted() {
        let mut w = world();
        w.given(|h| h.administrator("c"));
        w.refused_as(&limited_token("c", DESK_KEYS), shown_link("a"), Code::InvalidState);
        w.ok("c", shown_link("a"));
        let use_link = UseResetLink { user: user("a"), was_shown: true };
        w.accepts("a", use_link.clone());
        w.refused("a", UseResetLink { was_shown: false, ..use_link }, Code::InvalidState);
        w.ok("root", revoke("administrator:c"));
        w.refused("a", use_link, Code::InvalidState);
    }

    fn limited_token_vouches_only_if_it_includes_the_permission() {
        let mut w = world();
        w.ok("c", first_factor(1));
        let limited = limited_token("root", DESK_KEYS);
        w.refused_as(&limited, remove_all("c"), Code::ProtectedByFactor);
        w.refused_as(&limited, link("c", Some("of the holder")), Code::ProtectedByFactor);
        w.refused_as(&limited, hand_over("a"), Code::NotTrusted);
        w.refused_as(&limited, reset("a"), Code::NotTrusted);

        let vouching = limited_token("root", &["core.user.*"]);
        w.ok_as(&vouching, remove_all("c"));
        w.ok_as(&vouching, hand_over("a"));
        w.accepts("root", promotion("a"));
    }

    fn account_that_a_limited_token_opened_needs_a_handover() {
        let in_batch = CommandBatch::of([reset("c").into()]);
        for opening in recoveries("c").into_iter().chain([link("c", Some("mine")).into(), in_batch.into()]) {
            let mut w = world();
            let events = w.ok_as(&limited_token("root", &["core.user.edit"]), opening).events;
            assert_eq!(events.last().map(Event::type_name), Some("keeper.distrusted"));
            w.ok("root", reset("c"));
            w.refused("root", promotion("c"), Code::IdentityNotConfirmed);
            w.ok("root", hand_over("c"));
            w.accepts("root", promotion("c"));
        }
    }

    fn service_that_a_limited_token_linked_is_not_promoted() {
        let mut w = World::with(|h| h.service("robot").service("builder"));
        w.ok_as(&limited_token("root", DESK_KEYS), link("robot", Some("of the holder")));
        w.refused("root", promotion("robot"), Code::IdentityNotConfirmed);
        w.ok("root", HandOver { has_password: false, ..hand_over("robot") });
        w.accepts("root", promotion("robot"));

        w.ok("root", link("builder", Some("of the pipeline")));
        w.accepts("root", promotion("builder"));
    }

    fn limited_token_creates_people_and_mails_links_without_leaving_a_doubt() {
        let mut w = world();
        let limited = limited_token("root", DESK_KEYS);
        w.ok_as(&limited, RegisterUser { has_password: true, ..register("lea") });
        w.ok_as(&limited, SendResetLink { user: user("lea"), show_link: false });
        w.accepts("root", promotion("lea"));
    }

    fn holder_of_a_limited_token_is_not_both_requester_and_approver() {
        let mut w = World::with(|h| h.group("leads", ["root", "d"]).role("fixer", "both", ["srv.server.start"]));
        let issued = token("root", None, Some(&["core.user.edit"]));
        w.ok("root", issued.clone());
        w.ok_as(&limited_token("root", &["core.user.edit"]), reset("a"));
        w.ok("root", GiveEligibility { subject: Subject::User(user("a")), ..give("fixer", rules()) });
        let approve = act(w.request(ask(60)), EscalationAction::Approve);
        w.refused("root", approve.clone(), Code::SeparationOfDuties);
        w.ok("root", RevokeToken { token: issued.token });
        w.accepts("root", approve);
    }

    fn demotion_is_no_way_around_the_proof_for_opening_an_administrator() {
        let thief = by_token("robot", ids::token("stolen"));
        let mut w = World::with(|h| h.administrator("b").event(password("b")).service("robot").administrator("robot"));
        w.limits.proof_demands = ProofDemand::ALL.into();
        w.has_fresh_proof = false;
        let demotion = execute(&mut w, "root", revoke("administrator:b"));
        w.ok_as(&thief, reset("b"));
        w.refused_as(&thief, hand_over("b"), Code::InsufficientUserAuthentication);

        w.has_fresh_proof = true;
        w.refused("root", demotion.undo(), Code::IdentityNotConfirmed);
        w.refused("root", promotion("b"), Code::IdentityNotConfirmed);
        w.ok("root", hand_over("b"));
        w.accepts("root", promotion("b"));
    }

    fn first_link_of_a_new_colleague_needs_no_proof() {
        let mut w = World::new();
        w.limits.proof_demands = ProofDemand::ALL.into();
        w.has_fresh_proof = false;
        w.ok("root", register("lea"));
        w.ok("root", shown_link("lea"));
        w.ok("lea", UseResetLink { user: user("lea"), was_shown: true });
        assert!(w.policy.is_confirmed(user("lea"), w.now));
    }

    fn undo_of_an_opening_without_proof_leaves_the_untrusted_keeper() {
        let mut w = World::with(|h| h.service("robot").administrator("robot"));
        w.limits.proof_demands = ProofDemand::ALL.into();
        w.has_fresh_proof = false;
        let linked = execute(&mut w, "robot", link("b", Some("mine")));
        w.has_fresh_proof = true;
        w.ok("root", linked.undo());
        assert_eq!(w.policy.identity_set_by(user("b")), None);
        assert!(!w.policy.is_confirmed(user("b"), w.now));
    }

    fn group_of_kept_accounts_can_be_protected_but_takes_no_further_kept_account() {
        let mut w = world();
        w.ok("a", register("lea"));
        w.ok("a", register("ned"));
        w.given(|h| h.group("payroll", ["lea"]));
        let subject = Subject::Group(ids::group("payroll"));
        w.ok("root", IssueGrant { subject, ..issue("lea", &["core.user.protected"], Scope::Global) });
        w.refused("a", reset("lea"), Code::NotHeld);
        w.refused("root", promotion("lea"), Code::IdentityNotConfirmed);
        w.refused("root", join("payroll", "ned"), Code::IdentityNotConfirmed);
    }
}
