//! The commands of apps.

use crate::fixture::*;
use charter_commands::*;
use charter_events::{AppSwitch, Event, Offset, Scope, names::APP};
use charter_policy::Policy;
use charter_testkit::{history::parsed, ids, to_user};

const CHAT: &str = "acme/chat";

fn start(app: &str, sequence: u64) -> StartDeploy {
    let switch = PlannedSwitch { version: format!("v{sequence}"), previous: None, sequence, rollback: false };
    StartDeploy { app: parsed(app), switch: Some(switch) }
}

fn record(sequence: u64, started: Option<Offset>) -> RecordSwitch {
    let switch = AppSwitch {
        version: format!("v{sequence}"),
        previous: None,
        sequence,
        started,
        requested_by: Some(ids::user("x")),
        classes: Vec::new(),
        differences: Vec::new(),
        omitted_differences: 0,
    };
    RecordSwitch { app: parsed(CHAT), switch }
}

fn claim() -> CreateObject {
    CreateObject {
        object_type: parsed(APP),
        external_id: Some(parsed(CHAT)),
        name: parsed("Chat"),
        parent: None,
    }
}

cases! {
    fn first_deploy_creates_an_app_that_only_its_owner_deploys() {
        let mut w = World::with(|h| allow(allow(h, "a", &["core.app.create"]), "b", &["core.app.create"]));
        w.given(|h| h.grant("temporary", to_user("d").keys(["core.app.create"]).until(TOMORROW)));
        let missing = w.refused("c", start(CHAT, 1), Code::Forbidden);
        w.refused("d", start(CHAT, 1), Code::OutlivesHolder);
        w.refused_as(&limited_token("a", &["core.app.create"]), start(CHAT, 1), Code::TokenTooNarrow);
        w.ok("a", start(CHAT, 1));
        assert!(w.can("a", "core.app.deploy", Scope::Object(w.policy.app_object(CHAT).unwrap())));
        assert_eq!(w.refused("c", start(CHAT, 1), Code::Forbidden), missing);
        w.refused("b", start(CHAT, 1), Code::Forbidden);
        w.ok("b", start(&format!("{0}/{0}", "x".repeat(64)), 1));
    }

    fn name_of_a_deployed_app_is_taken_only_by_those_who_deploy_all() {
        let mut w = World::with(|h| allow(allow(h, "a", &["core.app.create"]), "b", &["core.app.create"]));
        w.ok("a", start(CHAT, 1));
        w.ok("b", start("acme/other", 1));
        let [object, other] = [CHAT, "acme/other"].map(|name| w.policy.app_object(name).unwrap());
        let repoint = RenameObject { object: other, name: None, external_id: Some(Some(parsed(CHAT))) };
        w.refused("root", repoint.clone(), Code::NameTaken);
        let unknown = Some(parsed("acme/written-by-another-tool"));
        w.refused("b", CreateObject { external_id: unknown.clone(), ..claim() }, Code::NotHeld);
        w.refused("b", RenameObject { external_id: Some(unknown), ..repoint.clone() }, Code::NotHeld);
        w.ok("a", DeleteObject { object });
        w.refused("b", start(CHAT, 1), Code::NotHeld);
        w.refused("b", claim(), Code::NotHeld);
        w.refused("b", repoint, Code::NotHeld);
        w.accepts("root", start(CHAT, 1));
    }

    fn object_types_of_an_installation_keep_their_meaning() {
        let keys = |namespace: &str| ["create", "manage", "read"].map(|it| format!("{namespace}.app.{it}"));
        let mut w = World::with(|h| {
            h.keys(&keys("app").each_ref().map(String::as_str), &["app"]).object_type("app", "app")
        });
        w.accepts("root", start(CHAT, 1));
        w.given(|h| h.object_type("app", APP));
        w.refused("root", start(CHAT, 1), Code::AlreadyRegistered);
    }

    fn switch_is_recorded_once_and_names_only_the_user_who_began_it() {
        let mut w = World::with(|h| allow(h, "a", &["core.app.deploy"]));
        w.ok("root", start(CHAT, 1));
        w.ok("a", start(CHAT, 1));
        let started = Some(w.policy.version());
        w.accepts("a", record(1, started));
        w.refused("root", record(1, started), Code::SystemOnly);
        w.refused("a", record(2, started), Code::SystemOnly);
        w.ok("root", RevokeGrant { grant: ids::grant("a:global") });
        w.refused("a", record(1, started), Code::Forbidden);
        for (sequence, user) in [(1, Some(ids::user("a"))), (2, None)] {
            let events = w.ok("system", record(sequence, started)).events;
            assert!(matches!(events.as_slice(), [Event::AppDeployed(e)] if e.switch.requested_by == user));
            assert_eq!(w.ok("system", record(sequence, started)).events, []);
        }
        w.refused("root", start(CHAT, 2), Code::Conflict);
        w.ok("root", start(CHAT, 3));
        let restored = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();
        assert_eq!((restored.app(CHAT), restored.digest()), (w.policy.app(CHAT), w.policy.digest()));
    }
}
