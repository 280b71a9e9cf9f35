//! Attempts to approve oneself, to become eligible, and to keep something of an escalation.

use crate::{escalation::*, fixture::*};
use charter_commands::{EscalationAction::*, *};
use charter_events::{
    Actor, Affects, ChildTypes, Content, Effect, EscalationRules, ProfileField, Scope, Subject, Timestamp,
};
use charter_testkit::{at, history::parsed, ids, to_user};

pub(crate) fn pass_on(to: Subject, role: &str, expires_at: Option<Timestamp>) -> IssueGrant {
    IssueGrant {
        subject: to,
        content: Content::Role(ids::role(role)),
        scope: Scope::Global,
        effect: Effect::Allow,
        not_before: None,
        expires_at,
        affects: Affects::All,
        child_types: ChildTypes::All,
    }
}

pub(crate) fn new_server() -> CreateObject {
    CreateObject { object_type: parsed("server"), external_id: None, name: parsed("New"), parent: None }
}

fn join(group: &str, name: &str) -> AddMember {
    AddMember { group: ids::group(group), user: user(name) }
}

/// The keeper sets a password, and then changes it in the account's own name.
fn take_over(w: &mut World, keeper: &str, account: &str) {
    for by in [keeper, account] {
        w.apply_by(&password(account).into(), &Actor::User(user(by)));
    }
}

cases! {
    fn only_independent_members_approve() {
        let mut w = world(rules());
        w.given(|h| h.service("bot").joined("leads", "bot"));
        let id = w.request(ask(60));
        w.accepts("b", act(id, Approve));
        w.refused("d", act(id, Approve), Code::NotFound);
        w.refused("root", act(id, Approve), Code::Forbidden);
        w.refused("module:core", act(id, Approve), Code::Forbidden);
        w.refused_as(&limited_token("b", &["core.escalation.read"]), act(id, Approve), Code::TokenTooNarrow);
        take_over(&mut w, "a", "b");
        take_over(&mut w, "c", "a");
        for who in ["a", "bot", "b", "c"] {
            w.refused(who, act(id, Approve), Code::SeparationOfDuties);
        }
        w.ok("root", crate::commands::hand_over("b"));
        w.accepts("b", act(id, Approve));
        w.given(|h| allow(h, "a", &["core.user.suspend"]));
        w.ok("a", SuspendUser { user: user("b") });
        w.ok("a", ReactivateUser { user: user("b") });
        take_over(&mut w, "b", "b");
        w.accepts("b", act(id, Approve));
    }

    fn handover_ends_an_escalation_and_what_was_passed_on() {
        let mut w = world(unattended());
        let id = w.request(ask(600));
        let end = w.now.plus_seconds(60);
        let passed_on = IssueGrant { scope: on_folder("f"), ..pass_on(Subject::User(user("d")), "fixer", Some(end)) };
        let grant = w.ok("a", passed_on).created.unwrap_or_default();
        w.ok("root", crate::commands::hand_over("b"));
        assert_eq!(w.state(id), "active");
        assert!(w.policy.grant(grant.into()).is_some());

        w.ok("root", crate::commands::hand_over("a"));

        assert_eq!(w.state(id), "revoked");
        assert!(w.policy.grant(grant.into()).is_none());
    }

    fn edit_cancels_a_request_only_if_it_counts_as_a_handover() {
        for has_password in [true, false] {
            let mut w = world(rules());
            let id = w.request(ask(60));
            w.ok("root", ChangePassword { user: user("a"), has_password });
            let changed = vec![ProfileField::Email, ProfileField::Identity];
            w.ok("root", EditUser { changed, ..crate::commands::edit("a", ids::profile("a")) });
            assert_eq!(w.state(id), "pending");
            w.ok("root", crate::commands::hand_over("a"));
            assert_eq!(w.state(id), "cancelled");
        }
    }

    fn approval_counts_once_and_only_while_its_approver_has_the_right() {
        let mut w = world(EscalationRules { approvals: 2, denials: 2, activation_seconds: 60, ..rules() });
        w.given(|h| h.user("e").user("twin").joined("leads", "twin"));
        w.given(|h| h.joined("leads", "d").joined("leads", "e").joined("leads", "x"));
        take_over(&mut w, "b", "twin");
        let id = w.request(ask(60));
        w.ok("x", act(id, Deny));
        w.ok("b", act(id, Approve));
        w.refused("b", act(id, Approve), Code::InvalidState);
        w.refused("twin", act(id, Approve), Code::SeparationOfDuties);
        w.given(|h| h.left("leads", "b"));
        w.ok("c", act(id, Approve));
        assert_eq!(w.state(id), "pending");
        w.ok("d", act(id, Approve));
        w.accepts("a", act(id, Activate));
        w.refused("d", act(id, Activate), Code::Forbidden);
        w.given(|h| h.suspended("d"));
        w.refused("a", act(id, Activate), Code::InvalidState);
        let add = patterns(&["srv.server.delete"]);
        w.ok("root", ChangeRole { role: ids::role("fixer"), name: None, add, remove: Vec::new() });
        assert_eq!(w.state(id), "cancelled");
    }

    fn eligibility_is_guarded_like_a_grant() {
        let mut w = world(unattended());
        let keys = ["core.group.manage", "core.user.edit", "core.escalation.configure", "core.escalation.revoke"];
        w.given(|h| allow(h, "x", &keys));
        let eligibility = w.policy.eligibilities().next().unwrap().id;
        let reset = |name| ChangePassword { user: user(name), has_password: true };
        let commands: [Command; 6] = [
            give("fixer", rules()).into(),
            WithdrawEligibility { eligibility }.into(),
            join("ops", "x").into(),
            join("leads", "x").into(),
            reset("a").into(),
            reset("b").into(),
        ];
        for command in commands {
            w.accepts("root", command.clone());
            w.refused("x", command, Code::NotHeld);
        }
        let id = w.request(ask(60));
        w.refused("x", act(id, Revoke), Code::NotHeld);
        w.ok("x", reset("d"));
        w.refused("root", join("ops", "d"), Code::IdentityNotConfirmed);
    }

    fn eligibility_is_no_way_back_for_whoever_gave_it() {
        for subject in [Subject::User(user("a")), Subject::Group(ids::group("ops"))] {
            let mut w = world(rules());
            w.given(|h| h.administrator("a").joined("ops", "d"));
            let own = GiveEligibility { subject, ..give("administrator", unattended()) };
            w.ok("a", own.clone());
            let running = w.request(ask_for("administrator", false, 600));
            w.ok("root", RevokeGrant { grant: ids::grant("administrator:a") });
            assert_eq!(w.state(running), "revoked");
            w.refused("a", ask_for("administrator", false, 600), Code::NotEligible);
            let of_other_member = w.decide(&caller("d"), ask_for("administrator", false, 600));
            assert_eq!(of_other_member.is_ok(), subject != Subject::User(user("a")));
            w.ok("root", own);
            w.accepts("a", ask_for("administrator", false, 600));
        }
    }

    fn former_owner_escalates_only_with_an_approval() {
        let mut w = world(rules());
        w.given(|h| h.object("server", "o", None, Some("x")));
        let subject = Subject::User(user("x"));
        let own = |rules| GiveEligibility { subject, scope: on_server("o"), ..give("fixer", rules) };
        w.ok("x", own(rules()));
        w.ok("x", own(EscalationRules { break_glass: true, ..unattended() }));
        w.accepts("x", ask_for("fixer", true, 60));
        w.ok("x", crate::commands::transfer("o", "d"));
        w.refused("x", ask_for("fixer", true, 60), Code::NotEligible);
        w.accepts("x", ask(60));
    }

    fn eligibility_of_an_owner_keeps_no_leaver_in_a_group() {
        let mut w = World::with(|h| {
            let h = h.group("leads", ["b"]).role("fixer", "both", [START]).object("server", "o", None, Some("x"));
            allow(h, "d", &["core.group.manage"])
        });
        let leaves = RemoveMember { group: ids::group("leads"), user: user("b") };
        let own = GiveEligibility { subject: Subject::User(user("x")), ..give("fixer", rules()) };
        w.ok("x", GiveEligibility { scope: on_server("o"), ..own.clone() });
        w.accepts("d", leaves.clone());
        w.refused("d", join("leads", "d"), Code::NotHeld);
        w.ok("root", own);
        w.refused("d", leaves, Code::NotHeld);
    }

    fn service_does_not_become_an_approver() {
        let mut w = world(rules());
        w.given(|h| h.service("bot").joined("leads", "bot"));
        w.given(|h| allow(allow(h, "x", &["core.user.edit"]), "bot", &["core.user.edit"]));
        let person = crate::commands::turn_into("bot", charter_events::UserKind::Person);
        w.accepts("root", person.clone());
        w.refused("x", person.clone(), Code::NotHeld);
        w.refused("bot", person, Code::NotHeld);
    }

    fn eligibility_reaches_no_further_by_a_role_change_or_a_move() {
        let mut w = world(rules());
        let keys = ["core.role.edit", "core.object.move", "core.grant.manage", "srv.server.create", "srv.server.read"];
        w.given(|h| allow(h, "x", &keys).object("server", "o", None, None));
        w.given(|h| h.grant("no", to_user("x").deny().keys(["srv.server.read"]).on("folder", "f")));
        let add = patterns(&["srv.server.read"]);
        let commands: [Command; 2] = [
            ChangeRole { role: ids::role("fixer"), name: None, add, remove: Vec::new() }.into(),
            MoveObject { object: server("o"), parent: Some(ids::folder("f")) }.into(),
        ];
        commands.iter().for_each(|command| w.accepts("x", command.clone()));
        w.ok("root", GiveEligibility { scope: on_folder("f"), ..give("fixer", rules()) });
        for command in commands {
            w.refused("x", command, Code::NotHeld);
        }
    }

    fn escalated_administrator_leaves_nothing_lasting_and_is_not_the_last_one() {
        let mut w = world(rules());
        w.given(|h| h.event(password("a")).service("bot").administrator("bot"));
        w.ok("root", give("administrator", unattended()));
        w.refused("root", SendResetLink { user: user("a"), show_link: false }, Code::InvalidState);
        w.request(ask_for("administrator", false, 3_600));
        let token = ids::token("t");
        let expires_at = Some(w.now.plus_seconds(60));
        let lasting: [Command; 6] = [
            IssueToken { token, user: user("bot"), name: parsed("t"), expires_at, permissions: None }.into(),
            give("administrator", EscalationRules { extensions: 99, ..unattended() }).into(),
            pass_on(Subject::User(user("a")), "fixer", Some(at(TOMORROW))).into(),
            join("leads", "x").into(),
            new_server().into(),
            ChangePassword { user: user("b"), has_password: true }.into(),
        ];
        for command in lasting {
            w.refused("a", command, Code::OutlivesHolder);
        }
        w.refused("a", SuspendUser { user: user("root") }, Code::LastAdministrator);
    }

    fn early_end_takes_back_what_was_passed_on_but_nothing_else() {
        let mut w = world(unattended());
        let standing = ["core.grant.manage", "srv.server.read"];
        w.given(|h| allow(h, "a", &standing).role("reader", "both", ["srv.server.read"]));
        let first = w.request(ask(600));
        let expires_at = Some(w.now.plus_seconds(600));
        let to = |name, role| pass_on(Subject::User(user(name)), role, expires_at);
        let middle = w.ok("a", to("d", "fixer")).created.unwrap().into();
        w.ok("d", to("x", "fixer"));
        w.ok("d", RevokeGrant { grant: middle });
        w.ok("a", to("x", "reader"));
        let deny = IssueGrant { effect: Effect::Deny, content: Content::Keys(vec![key(START)]), ..to("c", "fixer") };
        let deny = w.ok("a", deny).created.unwrap().into();
        let token = ids::token("t");
        w.ok("a", IssueToken { token, user: user("a"), name: parsed("t"), expires_at, permissions: None });
        w.request(extend(first, 60));
        w.ok("root", SuspendUser { user: user("a") });
        w.ok("root", ReactivateUser { user: user("a") });
        assert!(!w.can("a", START, Scope::Global) && !w.can("x", START, Scope::Global));
        assert!(w.can("x", "srv.server.read", Scope::Global) && w.policy.token(token).is_some());
        assert!(w.policy.grant(deny).is_none());
    }

    fn end_of_an_escalation_takes_nothing_outside_its_scope() {
        let mut w = world(unattended());
        let subject = Subject::User(user("x"));
        let scope = on_folder("f");
        let end = Some(w.now.plus_seconds(60));
        w.ok("root", GiveEligibility { subject, scope, ..give("fixer", unattended()) });
        let narrow = w.ok("x", ask(600)).created.unwrap().into();
        w.ok("x", IssueGrant { scope, ..pass_on(Subject::User(user("a")), "fixer", end) });
        w.request(ask(600));
        w.ok("a", pass_on(Subject::User(user("d")), "fixer", end));
        w.ok("x", act(narrow, Revoke));
        assert!(w.can("d", START, Scope::Global));
    }
}

#[test]
fn suspension_or_offboarding_costs_no_more_than_what_it_takes_back() {
    let mut w = world(unattended());
    let expires_at = Some(w.now.plus_seconds(600));
    for number in 0..15 {
        let name = format!("own{number}");
        w.given(|h| h.folder(&name, None));
        let scope = Scope::Object(ids::object("folder", &name));
        w.ok("root", GiveEligibility { scope, ..give("fixer", unattended()) });
        let target =
            EscalationTarget::Role { role: ids::role("fixer"), scope: Some(scope), break_glass: false };
        w.request(RequestEscalation { target, ..ask(600) });
        for friend in ["b", "c", "d", "x"] {
            w.ok("a", IssueGrant { scope, ..pass_on(Subject::User(user(friend)), "fixer", expires_at) });
        }
    }
    let account = offboarding::AccountEnd::Suspend;
    let offboarding =
        OffboardUser { user: user("a"), successor: Some(user("b")), account, keeps_issued_tokens: false };
    for command in [Command::from(SuspendUser { user: user("a") }), offboarding.into()] {
        let before = STAGED_EVENTS.get();
        let events = w.decide(&caller("root"), command).unwrap().events.len();
        let staged = STAGED_EVENTS.get() - before;
        assert!(events > 15 * 5, "{events}");
        assert!((events..=6 * events).contains(&staged), "{staged} events were tried for {events}");
    }
}

#[test]
fn escalation_that_is_costly_to_check_ends_and_does_not_slow_the_commands_about_other_users() {
    let mut w = world(unattended());
    w.given(|h| h.folder("d0", None));
    for depth in 1..20 {
        w.given(|h| h.folder(&format!("d{depth}"), Some(&format!("d{}", depth - 1))));
    }
    w.ok("root", TransferObject { object: ids::object("folder", "d0"), owner: user("x") });
    let subject = Subject::User(user("x"));
    w.ok("x", GiveEligibility { subject, scope: on_folder("d19"), ..give("fixer", unattended()) });
    let escalation = w.ok("x", ask(600)).created.unwrap().into();
    let mut last_grant = None;
    for number in 0..1_800 {
        let timed = IssueGrant {
            scope: on_folder(&format!("d{}", number % 20)),
            not_before: Some(w.now.plus_seconds(10_000 + 2 * number)),
            ..pass_on(subject, "fixer", Some(w.now.plus_seconds(10_001 + 2 * number)))
        };
        last_grant = w.ok("root", timed).created;
    }

    let suspension = || w.accepts("root", SuspendUser { user: user("b") });
    assert!(charter_policy::work::within(CHEAP_COMMAND_STEPS, suspension).is_ok());
    w.ok("root", RevokeGrant { grant: last_grant.unwrap().into() });
    assert_eq!(w.state(escalation), "revoked");
}
