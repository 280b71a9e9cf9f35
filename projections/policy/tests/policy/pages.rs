//! Long lists of allowed objects, page by page.

use crate::support::folded;
use charter_events::{ObjectId, PermissionKey, Scope};
use charter_policy::{Page, Policy};
use charter_testkit::{History, at, history::parsed, ids, to_user};

const KEY: &str = "game.server.use";
const NOW: &str = "2026-03-01T12:00:00Z";

/// `ann` has the chosen servers through a folder, and `ben` by a grant on each. Every seventh is denied to `ann`.
fn world(servers: usize, is_chosen: fn(usize) -> bool) -> Policy {
    let mut history = History::new()
        .keys(&[KEY], &["server"])
        .object_type("core", "folder")
        .object_type("game", "server")
        .user("ann")
        .user("ben")
        .folder("shared", None)
        .grant("shared", to_user("ann").keys([KEY]).on("folder", "shared"));
    for number in 0..servers {
        let name = format!("s{number}");
        history = history.object("server", &name, is_chosen(number).then_some("shared"), None);
        if is_chosen(number) {
            history = history.grant(&name, to_user("ben").keys([KEY]).on("server", &name));
        }
        if number % 7 == 0 {
            history =
                history.grant(&format!("no-{name}"), to_user("ann").keys([KEY]).on("server", &name).deny());
        }
    }
    folded(&history)
}

/// Asserts that the pages hold what a check of every server allows. Returns the cost of the dearest page.
fn compare_pages_with_checks(policy: &Policy, user: &str, limit: usize) -> u64 {
    let user = ids::user(user);
    let key: PermissionKey = parsed(KEY);
    let now = at(NOW);
    let servers = policy.objects_of_type("server", None).map(|view| view.id);
    let expected: Vec<ObjectId> =
        servers.filter(|id| policy.check(user, &key, Scope::Object(*id), now).allowed()).collect();
    let mut after = None;
    let mut cost_max = 0;
    for rows in expected.chunks(limit) {
        let (page, cost) = policy.allowed_objects_counted(user, &key, "server", now, Page { after, limit });
        assert_eq!(page.objects, rows);
        assert_eq!(page.next.is_none(), rows.last() == expected.last());
        after = page.next;
        cost_max = cost_max.max(cost);
    }
    cost_max
}

#[test]
fn pages_equal_checks_however_the_objects_are_spread() {
    let spreads: [fn(usize) -> bool; 4] = [|_| true, |n| n % 5 == 0, |n| n < 1_000, |n| n / 700 % 2 == 1];
    for is_chosen in spreads {
        let policy = world(4_000, is_chosen);
        for limit in [1, 10, 100, 5_000] {
            assert!(compare_pages_with_checks(&policy, "ann", limit) > 0);
            assert!(compare_pages_with_checks(&policy, "ben", limit) > 0);
        }
    }
}

#[test]
fn cost_of_a_page_does_not_grow_with_the_list() {
    let short = world(5_000, |n| n % 2 == 0);
    let long = world(25_000, |n| n % 2 == 0);
    for user in ["ann", "ben"] {
        assert_eq!(compare_pages_with_checks(&long, user, 50), compare_pages_with_checks(&short, user, 50));
    }
}
