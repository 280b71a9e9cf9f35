//! A fresh proof is demanded by the effect of a command, whichever command has it.

use crate::{
    commands::*,
    escalation::{act, ask, ask_for, give, rules, unattended, world},
    factors::{first_factor, remove_all},
    fixture::*,
    undo::execute,
};
use charter_commands::{
    Code, Command, CommandBatch, EscalationAction, GiveEligibility, IssueBootstrapToken, ProofDemand,
    ReactivateUser, WithdrawEligibility,
};
use charter_events::{EscalationId, EscalationRules, Hash, Scope, Subject};
use charter_testkit::{history::parsed, to_group, to_user};

/// Requires that the command is accepted with a fresh proof, and only with one.
fn needs_proof(w: &mut World, who: &str, command: impl Into<Command>) {
    let command = command.into();
    w.has_fresh_proof = false;
    w.refused(who, command.clone(), Code::InsufficientUserAuthentication);
    w.has_fresh_proof = true;
    w.accepts(who, command);
}

fn needs_no_proof(w: &mut World, who: &str, command: impl Into<Command>) {
    w.has_fresh_proof = false;
    w.accepts(who, command);
    w.has_fresh_proof = true;
}

fn with_proof(rules: EscalationRules) -> EscalationRules {
    EscalationRules { requires_proof: true, ..rules }
}

cases! {
    fn every_way_to_an_administrator_needs_a_proof_once_any_step_does() {
        let mut w = World::with(|h| {
            let h = h.group("admins", ["d"]).grant("admins", to_group("admins").role("administrator"));
            let h = h.group("ops", ["c"]).role("wide", "global", ["srv.server.start"]);
            let h = h.grant("wide", to_user("b").role("wide"));
            let h = h.service("robot").administrator("robot").user("old").administrator("old").suspended("old");
            h.grant("former", to_user("x").role("administrator"))
        });
        let revoked = execute(&mut w, "root", revoke("former"));
        let ways: [Command; 11] = [
            issue_role("a", "administrator", Scope::Global).into(),
            until(issue_role("a", "administrator", Scope::Global), SOON).into(),
            join("admins", "a").into(),
            add_to_role("wide", &["core.*"]).into(),
            CommandBatch::of([join("admins", "a").into()]).into(),
            revoked.undo().into(),
            give("administrator", EscalationRules { approvals: 0, approvers: None, ..rules() }).into(),
            reset("d").into(),
            link("d", Some("mine")).into(),
            token("robot", None, None).into(),
            ReactivateUser { user: user("old") }.into(),
        ];
        for way in &ways {
            needs_no_proof(&mut w, "root", way.clone());
        }
        for demand in ProofDemand::ALL {
            w.limits.proof_demands = [demand].into();
            for way in &ways {
                needs_proof(&mut w, "root", way.clone());
            }
            needs_no_proof(&mut w, "root", issue("a", &["srv.server.start"], Scope::Global));
            needs_proof(&mut w, "root", reset("a"));
            needs_no_proof(&mut w, "root", leave("admins", "d"));
        }
    }

    fn demanded_step_is_not_passed_to_another_account() {
        let mut w = World::with(|h| allow(h, "b", &["core.agent.enroll"]));
        let enroll = IssueBootstrapToken { name: parsed("n1"), token_hash: Hash::new([1; 32]), expires_at: None };
        w.limits.proof_demands = [ProofDemand::Node].into();
        needs_proof(&mut w, "root", enroll.clone());
        w.limits.proof_demands = [ProofDemand::Backup].into();
        needs_no_proof(&mut w, "root", enroll);
        needs_proof(&mut w, "root", reset("b"));
        for privileged in charter_policy::PRIVILEGED_KEYS {
            needs_proof(&mut w, "root", issue("a", &[privileged], Scope::Global));
        }
    }

    fn demand_binds_break_glass_and_users_who_leave_its_group() {
        let mut w = world(with_proof(rules()));
        let own = |rules| GiveEligibility { subject: Subject::User(user("a")), ..give("fixer", rules) };
        w.ok("root", own(unattended()));
        w.ok("root", own(EscalationRules { break_glass: true, ..unattended() }));
        needs_proof(&mut w, "a", ask_for("fixer", true, 60));
        w.ok("a", leave("ops", "a"));
        needs_proof(&mut w, "a", ask(60));
    }

    fn caller_who_is_refused_anyway_is_not_asked_for_a_proof() {
        let mut w = World::new();
        w.limits.proof_demands = ProofDemand::ALL.into();
        w.has_fresh_proof = false;
        w.refused("a", issue_role("b", "administrator", Scope::Global), Code::Forbidden);
    }

    fn own_factors_always_need_a_proof() {
        let mut w = World::new();
        needs_proof(&mut w, "a", first_factor(1));
        w.ok("a", first_factor(1));
        needs_proof(&mut w, "a", remove_all("a"));
        needs_no_proof(&mut w, "root", remove_all("a"));
        w.limits.proof_demands = [ProofDemand::Weakening].into();
        needs_proof(&mut w, "root", remove_all("a"));
        needs_proof(&mut w, "root", issue("b", &["core.user.vouch"], Scope::Global));
        needs_no_proof(&mut w, "system", remove_all("a"));
    }

    fn eligibility_demands_a_proof_of_requester_and_approver() {
        let mut w = world(with_proof(EscalationRules { activation_seconds: 600, ..rules() }));
        needs_proof(&mut w, "a", ask(60));
        let id = w.ok("a", ask(60)).created.map(EscalationId::new).unwrap();
        needs_no_proof(&mut w, "b", act(id, EscalationAction::Deny));
        needs_proof(&mut w, "b", act(id, EscalationAction::Approve));
        w.ok("b", act(id, EscalationAction::Approve));
        needs_proof(&mut w, "a", act(id, EscalationAction::Activate));
        w.ok("a", act(id, EscalationAction::Activate));
        needs_no_proof(&mut w, "a", act(id, EscalationAction::Revoke));
    }

    fn demand_of_an_eligibility_is_not_avoided_or_quietly_removed() {
        let mut w = world(with_proof(rules()));
        // A privileged role would need the proof anyway.
        w.ok("root", take_from_role("fixer", &["core.grant.manage"]));
        let eligibility = w.policy.eligibilities().next().unwrap().id;
        let own = GiveEligibility {
            subject: Subject::User(user("a")),
            ..give("fixer", EscalationRules { approvals: 2, ..rules() })
        };
        w.limits.proof_demands = [ProofDemand::Weakening].into();
        needs_proof(&mut w, "root", give("fixer", rules()));
        needs_proof(&mut w, "root", WithdrawEligibility { eligibility });
        needs_proof(&mut w, "root", own.clone());
        needs_no_proof(&mut w, "root", give("fixer", with_proof(EscalationRules { max_seconds: 5, ..rules() })));
        w.ok("root", own);
        needs_proof(&mut w, "a", ask(60));
    }
}
