//! The founder `root` leaves, and their successor `ben` accepts the accounts that the founder created.

use crate::{
    commands::*,
    escalation::{act, ask, give, rules},
    factors::first_factor,
    fixture::*,
};
use charter_commands::{acceptance::ACCEPTED_ACCOUNTS_MAX, offboarding::AccountEnd, *};
use charter_events::{Event, ProfileField, Scope, Subject, UserKind};
use charter_policy::Policy;
use charter_testkit::{ids, to_group};

const COLLEAGUES: [&str; 3] = ["ben", "hana", "ivo"];

fn invitation(who: &str) -> InviteUser {
    InviteUser { user: user(who), kind: UserKind::Person, profile: ids::profile(who) }
}

fn register(who: &str, has_password: bool) -> RegisterUser {
    RegisterUser {
        user: user(who),
        kind: UserKind::Person,
        profile: ids::profile(who),
        has_password,
        has_address: false,
    }
}

fn invite_and_join(w: &mut World, by: &str, who: &str) {
    w.ok(by, invitation(who));
    w.ok("system", AcceptInvitation { user: user(who), profile: ids::profile(who), has_password: true });
}

fn use_link(w: &mut World, who: &str, was_shown: bool) {
    w.ok("root", SendResetLink { user: user(who), show_link: was_shown });
    w.ok(who, UseResetLink { user: user(who), was_shown });
}

/// The founder adds each colleague in another way.
fn founded() -> World {
    let mut w = World::new();
    invite_and_join(&mut w, "root", "ben");
    w.ok("root", register("hana", true));
    w.ok("hana", reset("hana"));
    w.ok("root", register("ivo", false));
    use_link(&mut w, "ivo", true);
    w.ok("root", issue_role("ben", "administrator", Scope::Global));
    w
}

fn offboard(who: &str) -> OffboardUser {
    OffboardUser {
        user: user(who),
        successor: None,
        account: AccountEnd::Suspend,
        keeps_issued_tokens: false,
    }
}

fn accept(keeper: &str, accounts: &[&str]) -> AcceptAccounts {
    AcceptAccounts { keeper: user(keeper), accounts: accounts.iter().copied().map(user).collect() }
}

cases! {
    fn successor_accepts_all_accounts_with_their_own_and_ends_no_credential() {
        let mut w = founded();
        w.ok("hana", first_factor(1));
        use_link(&mut w, "hana", false);
        w.refused("ben", accept("root", &COLLEAGUES), Code::InvalidState);
        w.ok("ben", offboard("root"));
        w.policy = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();

        let events = w.ok("ben", accept("root", &COLLEAGUES)).events;

        assert_eq!(events.iter().map(Event::type_name).collect::<Vec<_>>(), ["keeper.replaced"; 3]);
        assert!(w.policy.has_factor(user("hana")));
        assert!(COLLEAGUES.iter().all(|name| w.policy.user(user(name)).unwrap().has_password));
        assert!(w.policy.keepers(user("ben"), w.now).is_empty());
        assert!(w.ok("ben", accept("root", &COLLEAGUES)).events.is_empty());
        // The address is still the founder's choice, but a later edit must not make them a keeper again.
        w.ok("ben", EditUser { changed: vec![ProfileField::DisplayName], ..edit("hana", ids::profile("hana")) });
        assert_eq!(w.policy.keepers(user("hana"), w.now), [user("ben")].into());
    }

    fn next_successor_accepts_the_same_accounts_again() {
        let mut w = founded();
        w.ok("ben", offboard("root"));
        w.ok("ben", accept("root", &COLLEAGUES));
        w.ok("ben", issue_role("hana", "administrator", Scope::Global));
        w.ok("hana", offboard("ben"));
        w.ok("hana", accept("ben", &["hana", "ivo"]));
        assert_eq!(w.policy.accounts_kept_by(user("ben"), w.now).count(), 0);
    }

    fn refusal_to_extend_a_role_names_every_account_and_the_acceptance() {
        let mut w = founded();
        w.given(|h| h.role("desk", "global", ["core.user.edit"]).group("desk", ["hana", "ivo"]));
        w.given(|h| h.grant("desk", to_group("desk").role("desk")));
        w.ok("ben", offboard("root"));
        let extension = add_to_role("desk", &["core.user.recover"]);
        let detail = w.refused("ben", extension.clone(), Code::IdentityNotConfirmed).detail;
        for part in [user("hana").to_string(), user("ivo").to_string(), format!("accept --from {}", user("root"))] {
            assert!(detail.contains(&part), "{detail}");
        }
        w.ok("ben", accept("root", &COLLEAGUES));
        w.accepts("ben", extension);
    }

    fn only_a_trusted_caller_with_the_demanded_proof_accepts_accounts() {
        let mut w = founded();
        w.ok("root", issue("hana", &["core.user.edit"], Scope::Global));
        w.ok("ben", offboard("root"));
        let acceptance = accept("root", &COLLEAGUES);
        w.refused("ivo", acceptance.clone(), Code::Forbidden);
        w.refused("hana", acceptance.clone(), Code::NotTrusted);
        w.refused_as(&limited_token("ben", &["core.user.edit"]), acceptance.clone(), Code::NotTrusted);
        w.refused("ben", accept("root", &[]), Code::Empty);
        w.refused("ben", accept("root", &["ivo"].repeat(ACCEPTED_ACCOUNTS_MAX + 1)), Code::LimitExceeded);
        w.limits.proof_demands = [ProofDemand::Backup].into();
        w.has_fresh_proof = false;
        w.refused("ben", acceptance, Code::InsufficientUserAuthentication);
    }

    fn account_that_the_founder_opened_later_needs_a_handover() {
        let new_address = EditUser { changed: vec![ProfileField::Email], ..edit("hana", ids::profile("hana")) };
        let openings: [Command; 4] =
            [reset("hana").into(), new_address.into(), link("hana", Some("of root")).into(), hand_over("hana").into()];
        for opening in openings {
            let mut w = founded();
            w.ok("root", opening);
            w.ok("hana", reset("hana"));
            use_link(&mut w, "ivo", true);
            w.ok("ben", offboard("root"));
            w.refused("ben", accept("root", &["ben", "hana"]), Code::InvalidState);
            w.refused("ben", accept("root", &["ivo"]), Code::InvalidState);
        }
    }

    fn password_link_and_token_of_the_founder_must_end_first() {
        let mut w = founded();
        w.ok("root", register("with-password", true));
        w.ok("root", invitation("with-link"));
        w.ok("root", register("with-token", true));
        w.ok("with-token", token("with-token", None, None));
        w.ok("with-token", reset("with-token"));
        w.ok("ben", suspend("root"));
        let accounts = ["with-password", "with-link", "with-token"];
        for account in accounts {
            w.refused("ben", accept("root", &[account]), Code::InvalidState);
        }
        w.ok("ben", offboard("root"));
        w.accepts("ben", accept("root", &accounts));
    }

    fn accepted_invitation_of_a_future_administrator_can_be_mailed_again() {
        let mut w = founded();
        w.ok("root", invitation("jun"));
        w.ok("root", issue_role("jun", "administrator", Scope::Global));
        w.ok("ben", offboard("root"));
        let resend = RenewInvitation { user: user("jun"), show_link: false };
        w.refused("ben", resend.clone(), Code::InvalidState);
        w.ok("ben", accept("root", &["jun"]));
        w.ok("ben", resend);
        assert!(is_link_usable(&w.policy, user("jun"), false, w.now));
    }

    fn token_of_a_directory_can_outlast_the_founder_until_it_is_replaced() {
        let mut w = founded();
        w.ok("root", RegisterUser { kind: UserKind::Service, ..register("directory", false) });
        let old = token("directory", None, None);
        w.ok("root", old.clone());
        w.ok("ben", OffboardUser { keeps_issued_tokens: true, ..offboard("root") });
        w.refused("ben", accept("root", &["directory"]), Code::InvalidState);
        w.ok("ben", IssueToken { token: ids::token("new"), ..old.clone() });
        w.ok("ben", RevokeToken { token: old.token });
        assert!(w.policy.is_confirmed(user("directory"), w.now));
    }

    /// The lead chose the address, so the invitation may have gone to the lead's own mailbox.
    fn lead_who_invited_the_requester_approves_only_after_a_handover() {
        let mut w = World::with(|h| allow(h, "b", &["core.user.create"]).group("leads", ["b", "d"]));
        w.given(|h| h.role("fixer", "both", ["srv.server.start"]));
        invite_and_join(&mut w, "b", "nina");
        w.ok("root", GiveEligibility { subject: Subject::User(user("nina")), ..give("fixer", rules()) });
        let approval = |w: &mut World| {
            let request = w.ok("nina", ask(60)).created.map(charter_events::EscalationId::new).unwrap();
            act(request, EscalationAction::Approve)
        };
        let first = approval(&mut w);
        w.refused("b", first, Code::SeparationOfDuties);
        w.refused("root", accept("b", &["nina"]), Code::InvalidState);
        w.ok("root", hand_over("nina"));
        let second = approval(&mut w);
        w.accepts("b", second);
    }
}
