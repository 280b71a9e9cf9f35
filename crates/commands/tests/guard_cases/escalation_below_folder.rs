//! An eligibility on a folder, used for one namespace below it.

use crate::{
    commands::{add_to_role, deny, from, inherits, join, move_to},
    escalation::{START, act, ask, extend, give, rules, unattended},
    escalation_clusters::{PAYMENTS, ask_on, clusters, namespace},
    fixture::*,
};
use charter_commands::{EscalationAction::*, *};
use charter_events::{EscalationRules, Scope};
use charter_testkit::{ids, to_group};

const DELETE: &str = "srv.server.delete";

cases! {
    fn eligibility_on_a_folder_gives_one_namespace_and_no_other_object() {
        let mut w = clusters(unattended());
        w.given(|h| h.object("namespace", "test/shop", Some("test"), None));
        let missing = w.refused("a", ask_on(namespace("missing")), Code::NotEligible);
        for object in [namespace("test/shop"), ids::object("cluster", "prod"), ids::folder("teams")] {
            assert_eq!(w.refused("a", ask_on(object), Code::NotEligible), missing);
        }
        let id = w.request(ask_on(namespace(PAYMENTS)));
        w.request(extend(id, 60));
        assert!(w.can("a", START, Scope::Object(namespace(PAYMENTS))));
        assert!(!w.can("a", START, Scope::Object(namespace("prod/shop"))));
        w.accepts("a", ask_on(namespace("prod/shop")));
    }

    fn escalation_ends_where_a_grant_on_the_folder_would_be_stopped() {
        let payments = namespace(PAYMENTS);
        let commands: [Command; 9] = [
            inherits(payments, false).into(),
            inherits(ids::folder("teams"), false).into(),
            move_to(payments, Some("test")).into(),
            move_to(ids::folder("teams"), None).into(),
            deny("a", &[START], on_folder("prod")).into(),
            from(deny("a", &[START], on_folder("teams")), "2026-03-01T12:05:00Z").into(),
            join("barred", "a").into(),
            add_to_role("fixer", &[DELETE]).into(),
            DeleteObject { object: payments }.into(),
        ];
        for command in commands {
            let mut w = clusters(rules());
            w.given(|h| {
                h.group("barred", [])
                    .grant("barred", to_group("barred").keys([START]).on("namespace", PAYMENTS).deny())
                    .grant("other key", to_group("ops").keys([DELETE]).on("folder", "teams").deny())
                    .grant("outranked", to_group("ops").keys([START]).on("folder", "prod").deny())
            });
            let id = w.request(ask_on(payments));
            let while_pending = w.decide(&caller("root"), command.clone()).unwrap().events;
            assert!(while_pending.iter().any(|event| event.type_name() == "escalation.cancelled"), "{command:?}");
            w.ok("b", act(id, Approve));
            w.ok("root", command.clone());
            assert_eq!(w.state(id), "revoked", "{command:?}");
            assert!(!w.can("a", START, Scope::Object(payments)));
            w.refused("a", ask_on(payments), Code::NotEligible);
        }
    }

    fn nearest_eligibility_sets_the_rules() {
        for scope in [on_folder("teams"), Scope::Object(namespace(PAYMENTS))] {
            let mut w = clusters(unattended());
            w.ok("root", GiveEligibility { scope, ..give("fixer", rules()) });
            let id = w.request(ask_on(namespace(PAYMENTS)));
            assert_eq!(w.state(id), "pending");
        }
    }

    fn folder_and_its_namespaces_share_one_cooldown() {
        let requests = [ask(600), ask_on(namespace(PAYMENTS)), ask_on(namespace("prod/shop"))];
        let mut w = clusters(EscalationRules { cooldown_seconds: 100, ..unattended() });
        for request in &requests {
            w.request(request.clone());
            for seconds in [0, 699] {
                w.wait(seconds);
                for next in &requests {
                    w.refused("a", next.clone(), Code::InvalidState);
                }
            }
            w.wait(1);
        }
    }
}
