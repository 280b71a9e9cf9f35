//! Tests which permissions of a content a user lacks over a reach, and for how long they hold it.
#![expect(clippy::too_many_lines, reason = "a test")]

use crate::support::folded;
use charter_events::{Affects, ChildTypes, Pattern, Reach, Scope};
use charter_policy::{Caller, MissingPermissions, RequiredDuration};
use charter_testkit::{History, at, history::parsed, ids, to_group, to_user};

const NOW: &str = "2026-03-01T12:00:00Z";
const LATER: &str = "2026-03-02T00:00:00Z";
const LATEST: &str = "2026-03-03T00:00:00Z";

fn world() -> History {
    History::new()
        .keys(&["a.x.read", "a.x.write", "a.y.read"], &["server"])
        .keys(&["b.x.read"], &["server"])
        .object_type("core", "folder")
        .object_type("a", "server")
        .user("ann")
        .group("team", ["ann"])
        .role("a", "both", ["a.*"])
        .role("ax", "both", ["a.x.*"])
        .role("all", "both", ["*"])
        .folder("f", None)
        .object("server", "s", Some("f"), None)
}

fn patterns(texts: &[&str]) -> Vec<Pattern> {
    texts.iter().map(|text| parsed(text)).collect()
}

fn folder() -> Scope {
    Scope::Object(ids::folder("f"))
}

fn texts(items: &[Pattern]) -> Vec<&str> {
    items.iter().map(Pattern::as_str).collect()
}

#[test]
fn content_missing_on_part_of_a_reach_is_not_held() {
    let reach = |affects, child_types| Reach { affects, child_types };
    let all = Reach::ALL;
    let everything = &["b.x.read", "a.*", "a.x.*", "a.x.read"][..];
    let below = |affects, child_types| {
        to_user("ann").role("a").on("folder", "f").affects(affects).child_types(child_types)
    };
    // what ann has; the content, scope and reach checked; what she lacks, in byte order
    let table = [
        ("nothing", world(), everything, folder(), all, vec!["a.*", "a.x.*", "a.x.read", "b.x.read"]),
        (
            "all of a",
            world().grant("g", below(Affects::All, ChildTypes::All)),
            everything,
            folder(),
            all,
            vec!["b.x.read"],
        ),
        (
            "the folder alone",
            world().grant("g", below(Affects::SelfOnly, ChildTypes::All)),
            &["a.*"],
            folder(),
            all,
            vec!["a.*"],
        ),
        (
            "the folder alone, with a reach of the folder alone",
            world().grant("g", below(Affects::SelfOnly, ChildTypes::All)),
            &["a.*"],
            folder(),
            reach(Affects::SelfOnly, ChildTypes::All),
            vec![],
        ),
        (
            "objects below",
            world().grant("g", below(Affects::ChildrenOnly, ChildTypes::Objects)),
            &["a.x.*"],
            folder(),
            reach(Affects::ChildrenOnly, ChildTypes::All),
            vec!["a.x.*"],
        ),
        (
            "objects below, with a reach of objects below",
            world().grant("g", below(Affects::ChildrenOnly, ChildTypes::Objects)),
            &["a.x.*"],
            folder(),
            reach(Affects::ChildrenOnly, ChildTypes::Objects),
            vec![],
        ),
        (
            "direct children only, required two levels down",
            world().grant("g", below(Affects::DirectChildrenOnly, ChildTypes::All)),
            &["a.x.read"],
            folder(),
            reach(Affects::ChildrenOnly, ChildTypes::All),
            vec!["a.x.read"],
        ),
        (
            "a narrower wildcard does not cover",
            world().grant("g", to_user("ann").role("ax")),
            &["a.*", "a.x.*"],
            Scope::Global,
            all,
            vec!["a.*"],
        ),
        (
            "literal keys never cover",
            world().grant("g", to_group("team").keys(["a.x.read", "a.x.write"]).on("server", "s")),
            &["a.x.*", "a.x.read"],
            Scope::Object(ids::object("server", "s")),
            all,
            vec!["a.x.*"],
        ),
        (
            "a nearer deny on a matched key breaks the wildcard",
            world()
                .grant("g", to_user("ann").role("a").on("folder", "f"))
                .grant("no", to_user("ann").keys(["a.y.read"]).deny().on("server", "s")),
            &["a.*", "a.x.*"],
            Scope::Object(ids::object("server", "s")),
            all,
            vec!["a.*"],
        ),
        (
            "a global wildcard overrides denies and inheritance",
            world()
                .grant("g", to_user("ann").role("a"))
                .grant("no", to_user("ann").keys(["a.y.read"]).deny().on("folder", "f"))
                .inherits("folder", "f", false),
            &["a.*"],
            folder(),
            all,
            vec![],
        ),
        (
            "a suspended user holds nothing",
            world().grant("g", to_user("ann").role("all")).suspended("ann"),
            &["a.*"],
            Scope::Global,
            all,
            vec!["a.*"],
        ),
        (
            "an object that does not exist",
            world().grant("g", to_user("ann").role("ax")),
            &["a.x.*"],
            Scope::Object(ids::object("server", "x")),
            all,
            vec!["a.x.*"],
        ),
    ];
    for (case, history, content, scope, reach, expected) in table {
        let policy = folded(&history);
        let missing = policy.missing(ids::user("ann"), &patterns(content), scope, reach, at(NOW));
        assert_eq!(texts(&missing), expected, "{case}");
    }
}

#[test]
fn permission_that_ends_too_early_is_missing() {
    let ann = || to_user("ann").role("a").on("folder", "f");
    let no = || to_user("ann").keys(["a.x.read"]).deny().on("folder", "f");
    let forever = RequiredDuration::Until(None);
    let until = |time| RequiredDuration::Until(Some(at(time)));
    let held = None;
    let missing_now = Some(false);
    let held_too_short = Some(true);
    let table = [
        ("without end", world().grant("g", ann()), forever, held),
        (
            "for a while, required without end",
            world().grant("g", ann().until(LATER)),
            forever,
            held_too_short,
        ),
        ("for a while, required now", world().grant("g", ann().until(LATER)), RequiredDuration::Now, held),
        ("for a while, required as long", world().grant("g", ann().until(LATER)), until(LATER), held),
        (
            "for a while, required longer",
            world().grant("g", ann().until(LATER)),
            until(LATEST),
            held_too_short,
        ),
        ("not yet", world().grant("g", ann().from(LATER)), forever, missing_now),
        ("a later deny", world().grant("g", ann()).grant("no", no().from(LATER)), forever, held_too_short),
        (
            "a deny after the required end",
            world().grant("g", ann()).grant("no", no().from(LATER)),
            until(LATER),
            held,
        ),
        (
            "another grant follows",
            world().grant("g", ann().until(LATER)).grant("h", to_group("team").role("a").on("folder", "f")),
            forever,
            held,
        ),
        (
            "a gap between two grants",
            world().grant("g", ann().until(LATER)).grant("h", ann().from(LATEST)),
            forever,
            held_too_short,
        ),
        ("everything without end", world().grant("g", to_group("team").role("all")), forever, held),
        (
            "everything for a while",
            world().grant("g", to_user("ann").role("all").until(LATER)),
            forever,
            held_too_short,
        ),
    ];
    for (case, history, span, expected) in table {
        let caller = Caller::of(ids::user("ann"));
        let held =
            folded(&history).require_held(&caller, &patterns(&["a.*"]), folder(), Reach::ALL, span, at(NOW));
        assert_eq!(
            held.as_ref().err().map(|lacking: &MissingPermissions| lacking.held_now),
            expected,
            "{case}: {held:?}"
        );
    }
}

#[test]
fn token_permissions_limit_even_an_administrator() {
    let policy = folded(&world().grant("g", to_user("ann").role("all")));
    let caller_with_token = |limit: &[&str]| Caller::User {
        id: ids::user("ann"),
        ceiling: Some(patterns(limit).into()),
        token: None,
    };
    for (limit, content, expected) in [
        (&["*"][..], &["a.*", "b.x.read"][..], &[][..]),
        (&["a.*"], &["a.*", "a.x.*", "a.x.read", "b.x.read"], &["b.x.read"]),
        (&["a.x.*"], &["a.*", "a.x.read"], &["a.*"]),
        (&["a.x.read"], &["a.x.*", "a.x.read"], &["a.x.*"]),
        (&[], &["a.x.read"], &["a.x.read"]),
    ] {
        let held = policy.require_held(
            &caller_with_token(limit),
            &patterns(content),
            Scope::Global,
            Reach::ALL,
            RequiredDuration::Until(None),
            at(NOW),
        );
        let missing = held.err().map_or_else(Vec::new, |lacking| lacking.items);
        assert_eq!(texts(&missing), expected, "{limit:?}");
    }
    let system = policy.require_held(
        &Caller::System,
        &patterns(&["*"]),
        Scope::Global,
        Reach::ALL,
        RequiredDuration::Until(None),
        at(NOW),
    );
    assert_eq!(system, Ok(()));
}

#[test]
fn missing_permissions_over_twenty_are_cut_and_flagged() {
    let names: Vec<String> = (0..21).rev().map(|number| format!("c.x.k{number:02}")).collect();
    let keys: Vec<&str> = names.iter().map(String::as_str).collect();
    let policy = folded(&world().keys(&keys, &["server"]));
    for (count, shown_items, more) in [(20, 20, false), (21, 20, true)] {
        let content = patterns(keys.get(21 - count..).unwrap());
        let caller = Caller::of(ids::user("ann"));
        let held =
            policy.require_held(&caller, &content, Scope::Global, Reach::ALL, RequiredDuration::Now, at(NOW));
        let lacking = held.unwrap_err();
        assert_eq!((lacking.items.len(), lacking.more), (shown_items, more));
        assert!(lacking.items.is_sorted() && lacking.items.first().unwrap().as_str() == "c.x.k00");
    }
}

#[test]
fn permanent_administrators_can_sign_in_and_have_no_end() {
    use charter_events::CredentialPasswordChanged;
    let with_password = |history: History, name: &str| {
        history.event(CredentialPasswordChanged { user: ids::user(name), has_password: true })
    };
    let mut history = world().service("bot");
    for name in ["temp", "late", "gone", "member", "wild"] {
        history = with_password(history.user(name), name);
    }
    let history = with_password(history, "ann")
        .user("nopass")
        .administrator("ann")
        .administrator("bot")
        .administrator("nopass")
        .administrator("gone")
        .suspended("gone")
        .grant("temp", to_user("temp").role("administrator").until(LATER))
        .grant("late", to_user("late").role("administrator").from(LATER))
        .grant("wild", to_user("wild").role("a"))
        .group("admins", ["member"])
        .grant("admins", to_group("admins").role("administrator"));
    let policy = folded(&history);
    let named = |names: &[&str]| names.iter().map(|name| ids::user(name)).collect::<Vec<_>>();
    assert_eq!(policy.permanent_administrators(at(NOW)), named(&["ann", "member"]));
    assert_eq!(policy.administrators(at(NOW)), named(&["ann", "bot", "temp", "member", "nopass"]));
    for (name, is, will_be) in [
        ("ann", true, true),
        ("temp", true, true),
        ("late", false, true),
        ("gone", false, true),
        ("wild", false, false),
    ] {
        assert_eq!(policy.is_administrator(ids::user(name), at(NOW)), is, "{name}");
        assert_eq!(policy.is_or_will_be_administrator(ids::user(name), at(NOW)), will_be, "{name}");
    }
    assert!(!policy.is_or_will_be_administrator(ids::user("temp"), at(LATER)));
}
