//! A way into another person's account needs a person who is present, or a service's token.

use crate::{commands::*, fixture::*, offboarding::offboard, undo::execute};
use charter_commands::{
    Code, Command, CommandBatch, EditUser, InviteUser, IssueBootstrapToken, ProofDemand, RegisterUser,
    RenewInvitation, SendResetLink,
};
use charter_events::{Hash, ProfileField, Scope, SealedProfile, UserKind};
use charter_testkit::{history::parsed, ids};

/// Has the default step-up, the help desk `b`, and the service `robot` with the same permissions.
fn world() -> World {
    let desk = ["core.user.create", "core.user.edit", "core.user.read", "core.user.recover"];
    let mut w =
        World::with(|h| allow(allow(h.service("robot").service("builder"), "b", &desk), "robot", &desk));
    w.ok("b", invitation("guest"));
    w.limits.proof_demands = [ProofDemand::Administrator].into();
    w.has_fresh_proof = false;
    w
}

fn invitation(who: &str) -> InviteUser {
    InviteUser { user: user(who), kind: UserKind::Person, profile: ids::profile(who) }
}

fn register(kind: UserKind) -> RegisterUser {
    RegisterUser {
        user: user("new"),
        kind,
        profile: ids::profile("new"),
        has_password: false,
        has_address: false,
    }
}

fn new_address(who: &str) -> EditUser {
    EditUser { changed: vec![ProfileField::Email], ..edit(who, ids::profile(who)) }
}

fn ways_in() -> Vec<Command> {
    let person = register(UserKind::Person);
    let linked = SealedProfile { identity: Some(ids::tag("of the thief")), ..ids::profile("new") };
    vec![
        RegisterUser { has_password: true, ..person.clone() }.into(),
        RegisterUser { has_address: true, ..person.clone() }.into(),
        RegisterUser { profile: linked, ..person }.into(),
        invitation("new").into(),
        RenewInvitation { user: user("guest"), show_link: true }.into(),
        SendResetLink { user: user("a"), show_link: true }.into(),
        reset("a").into(),
        CommandBatch::of([reset("a").into()]).into(),
        new_address("a").into(),
        link("a", Some("of the thief")).into(),
        link("builder", Some("of the thief")).into(),
        turn_into("builder", UserKind::Person).into(),
    ]
}

cases! {
    fn way_in_needs_a_recent_sign_in_or_the_token_of_a_service() {
        let mut w = world();
        for way in ways_in() {
            w.has_recent_sign_in = true;
            w.accepts("b", way.clone());
            w.has_recent_sign_in = false;
            w.decide(&by_token("robot", ids::token("own")), way.clone()).unwrap();
            for person in ["b", "root"] {
                w.refused_as(&by_token(person, ids::token("stolen")), way.clone(), Code::SessionRequired);
            }
            w.refused("b", way, Code::RecentSignInRequired);
        }
    }

    fn token_of_a_person_does_what_opens_no_account() {
        let mut w = world();
        w.has_recent_sign_in = false;
        let harmless: [Command; 6] = [
            register(UserKind::Person).into(),
            RegisterUser { has_address: true, ..register(UserKind::Service) }.into(),
            new_address("builder").into(),
            RenewInvitation { user: user("guest"), show_link: false }.into(),
            SendResetLink { user: user("a"), show_link: false }.into(),
            suspend("a").into(),
        ];
        for command in harmless {
            w.decide(&by_token("root", ids::token("own")), command).unwrap();
        }
    }

    fn trusted_user_is_asked_for_a_proof_and_stays_a_trusted_keeper() {
        let mut w = world();
        w.refused("root", reset("a"), Code::InsufficientUserAuthentication);
        w.has_fresh_proof = true;
        w.ok("root", reset("a"));
        w.accepts("root", issue_role("a", "administrator", Scope::Global));
    }

    fn undo_is_no_way_round_the_recent_sign_in() {
        let mut w = world();
        w.ok("b", link("a", Some("of the thief")));
        let unlinked = execute(&mut w, "b", link("a", None));
        w.refused_as(&by_token("root", ids::token("stolen")), unlinked.undo(), Code::SessionRequired);
    }

    fn token_of_a_person_enrolls_no_node() {
        let enroll = IssueBootstrapToken { name: parsed("n1"), token_hash: Hash::new([1; 32]), expires_at: None };
        world().refused_as(&by_token("root", ids::token("stolen")), enroll, Code::SessionRequired);
    }

    fn offboarding_needs_no_proof_for_the_denies_of_the_leaver() {
        let mut w = World::with(|h| h.group("barred", ["a", "c"]));
        let barred = charter_events::Subject::Group(ids::group("barred"));
        w.ok("root", charter_commands::IssueGrant { subject: barred, ..deny("a", &["core.grant.manage"], Scope::Global) });
        w.limits.proof_demands = [ProofDemand::Administrator].into();
        w.has_fresh_proof = false;
        w.refused("root", leave("barred", "c"), Code::InsufficientUserAuthentication);
        w.ok_as(&by_token("root", ids::token("own")), offboard("a", None));
    }
}
