//! Second factors: only their user adds them, and a help desk gets past none.

use crate::{commands::*, fixture::*};
use charter_commands::{AddFactor, Code, EraseUser, FactorChoice, RecoverAdministrator, RemoveFactors};
use charter_events::{CredentialSessionsEnded, Event, FactorId, FactorKind, UserDeletionScheduled, UserKind};
use charter_testkit::{at, ids};

pub(crate) fn first_factor(number: u128) -> AddFactor {
    AddFactor {
        recovery_codes: Some(FactorId::from_u128(number + 1_000)),
        ..further(number, FactorKind::Code)
    }
}

fn further(number: u128, kind: FactorKind) -> AddFactor {
    AddFactor { factor: FactorId::from_u128(number), kind, recovery_codes: None }
}

pub(crate) fn remove_all(who: &str) -> RemoveFactors {
    RemoveFactors { user: user(who), which: FactorChoice::All }
}

fn kinds(w: &World, who: &str) -> Vec<FactorKind> {
    w.policy.factors_of(user(who)).iter().map(|factor| factor.kind).collect()
}

cases! {
    fn first_factor_brings_recovery_codes_and_ends_the_sessions() {
        let mut w = World::new();
        w.refused("a", further(1, FactorKind::Code), Code::Stale);
        w.refused("a", further(1, FactorKind::RecoveryCodes), Code::InvalidState);
        w.refused_as(&limited_token("a", &["*"]), first_factor(1), Code::SessionRequired);
        let events = w.ok("a", first_factor(1)).events;
        assert_eq!(events.last(), Some(&Event::from(CredentialSessionsEnded { user: user("a") })));
        w.refused("a", first_factor(2), Code::Stale);
        w.refused("a", further(1, FactorKind::Passkey), Code::InvalidState);
        assert_eq!(w.ok("a", further(2, FactorKind::Passkey)).events.len(), 1);
        w.ok("a", further(3, FactorKind::RecoveryCodes));
        assert_eq!(kinds(&w, "a"), [FactorKind::Code, FactorKind::Passkey, FactorKind::RecoveryCodes]);
    }

    fn recovery_codes_go_with_the_last_factor() {
        let mut w = World::new();
        w.ok("a", first_factor(1));
        w.ok("a", further(2, FactorKind::Passkey));
        let one = |number| RemoveFactors { user: user("a"), which: FactorChoice::One(FactorId::from_u128(number)) };
        w.refused("a", one(9), Code::NotFound);
        w.ok("a", one(2));
        assert_eq!(kinds(&w, "a"), [FactorKind::Code, FactorKind::RecoveryCodes]);
        w.ok("a", one(1));
        assert!(!w.policy.has_factor(user("a")));
    }

    fn passkeys_outlast_the_shared_secrets() {
        let mut w = World::new();
        w.ok("a", first_factor(1));
        w.ok("a", further(2, FactorKind::Passkey));
        w.ok("system", RemoveFactors { user: user("a"), which: FactorChoice::SharedSecrets });
        assert_eq!(kinds(&w, "a"), [FactorKind::Passkey]);
    }

    fn number_of_factors_is_limited() {
        let mut w = World::new();
        w.ok("a", first_factor(1));
        for number in 2..20 {
            w.ok("a", further(number, FactorKind::Passkey));
        }
        w.refused("a", further(20, FactorKind::Passkey), Code::LimitExceeded);
        w.accepts("a", further(20, FactorKind::RecoveryCodes));
    }

    fn helpdesk_gets_past_no_factor() {
        let mut w = World::with(|h| {
            let h = allow(h, "a", &["core.user.edit"]);
            allow(h, "b", &["core.user.edit", "core.user.vouch"])
        });
        w.accepts("a", link("c", Some("mine")));
        w.ok("c", first_factor(1));
        w.refused("d", remove_all("c"), Code::Forbidden);
        w.refused("a", remove_all("c"), Code::ProtectedByFactor);
        w.refused("a", link("c", Some("mine")), Code::ProtectedByFactor);
        w.ok("a", reset("c"));
        assert!(w.policy.has_factor(user("c")));
        w.ok("root", turn_into("c", UserKind::Service));
        w.refused("a", token("c", None, None), Code::ProtectedByFactor);
        for trusted in ["b", "root"] {
            w.accepts(trusted, remove_all("c"));
        }
        w.ok("root", first_factor(2));
        w.refused("b", remove_all("root"), Code::NotHeld);
    }

    fn joining_a_privileged_group_removes_no_factor() {
        let mut w = World::with(|h| {
            let h = h.role("desk", "global", ["core.group.*", "core.user.edit"]).group("desk", ["a"]);
            allow(h, "b", &["core.user.edit"]).grant("desk", charter_testkit::to_group("desk").role("desk"))
        });
        w.ok("b", reset("c"));
        w.ok("c", reset("c"));
        w.ok("c", first_factor(1));
        w.ok("d", first_factor(2));
        w.refused("a", join("desk", "c"), Code::IdentityNotConfirmed);
        assert_eq!(w.ok("a", join("desk", "d")).events.len(), 1);
    }

    fn recovery_and_erasure_remove_the_factors() {
        let mut w = World::new();
        w.ok("root", first_factor(1));
        w.ok("system", RecoverAdministrator { user: user("root"), profile: None, has_password: true });
        assert!(!w.policy.has_factor(user("root")));
        w.ok("a", first_factor(2));
        w.given(|h| h.event(UserDeletionScheduled { user: ids::user("a"), erase_at: at(NOW) }));
        w.ok("system", EraseUser { user: user("a") });
        assert!(!w.policy.has_factor(user("a")));
    }
}
