//! What an undo restores, what it leaves unchanged, and the reasons it gives when it is not possible.

use crate::{
    commands::*,
    fixture::*,
    random_commands::{ACTORS, CommandGenerator, keys},
    undo::{LoggedCommand, START, current_reasons, execute, record, with_log_readers},
};
use charter_commands::*;
use charter_events::{
    BackupRestored, EndedBy, Event, GrantEnded, GrantExpired, GrantRevoked, Hash, Namespace,
    ObjectTransferred, Offset, RoleScope, Scope, UserKind,
};
use charter_policy::{Caller, Policy};
use charter_testkit::{at, history::parsed, ids, to_user};

cases! {
    fn transfer_undo_restores_denies() {
        let mut w = with_log_readers(|h| {
            let h = h.object("server", "o", None, Some("b")).administrator("b").event(password("b"));
            allow(h, "c", &[START]).grant("no", to_user("c").keys([START]).on("server", "o").deny())
        });
        assert!(!w.can("c", START, on_server("o")));
        let given = execute(&mut w, "b", transfer("o", "c"));
        assert!(w.can("c", START, on_server("o")));
        let undone = execute(&mut w, "b", given.undo());
        assert!(!w.can("c", START, on_server("o")) && w.can("b", START, on_server("o")));
        w.ok("b", undone.undo());
        assert!(w.can("c", START, on_server("o")));
    }

    fn undo_of_a_superseded_change_is_refused() {
        let mut w =
            with_log_readers(|h| h.object("server", "o", None, Some("c")).folder("f", None).folder("g", None));
        let renamed = execute(&mut w, "root", rename(server("o"), "first"));
        let moved = execute(&mut w, "root", move_to(server("o"), Some("f")));
        w.ok("root", rename(server("o"), "second"));
        w.ok("root", move_to(server("o"), Some("g")));
        assert_eq!(current_reasons(&w, &renamed.undo()), [NotUndoableReason::Superseded]);
        assert_eq!(current_reasons(&w, &moved.undo()), [NotUndoableReason::Superseded]);
        let why = w.refused("root", moved.undo(), Code::NotUndoable);
        assert!(why.detail.contains("`object.moved`"), "{}", why.detail);
    }

    fn undo_of_a_change_superseded_after_preview_is_refused() {
        let mut w = with_log_readers(|h| h.object("server", "o", None, Some("c")));
        let renamed = execute(&mut w, "root", rename(server("o"), "first"));
        let undo = renamed.undo();
        w.accepts("root", undo.clone());
        w.ok("root", rename(server("o"), "second"));
        w.refused("root", undo, Code::NotUndoable);
    }

    fn undo_is_not_applied_twice() {
        let mut w = with_log_readers(|h| h.group("g", ["d"]));
        let removed = execute(&mut w, "root", leave("g", "d"));
        let undone = execute(&mut w, "root", removed.undo());
        assert_eq!(current_reasons(&w, &removed.undo()), [NotUndoableReason::Already]);
        let again = execute(&mut w, "root", undone.undo());
        // The last undo removed the member, so the first one no longer applies.
        assert_eq!(current_reasons(&w, &removed.undo()), [NotUndoableReason::Superseded]);
        w.accepts("root", again.undo());
    }

    fn undo_of_creation_in_use_is_refused() {
        let mut w = with_log_readers(|h| h);
        let created = execute(&mut w, "root", new_role("r", RoleScope::Both, &[START]));
        w.accepts("root", created.undo());
        let role = w.policy.role_by_slug("r").unwrap();
        let given =
            IssueGrant { content: charter_events::Content::Role(role), ..issue("c", &[], Scope::Global) };
        let given = execute(&mut w, "root", given);
        assert_eq!(current_reasons(&w, &created.undo()), [NotUndoableReason::InUse]);
        w.ok("root", given.undo());
        w.ok("root", created.undo());
        assert!(w.policy.role(role).is_none());

        let folder = execute(&mut w, "root", create("folder", None));
        let id = w.policy.objects().last().unwrap().id;
        let inside = execute(&mut w, "root", CreateObject { parent: Some(id), ..create("server", None) });
        assert_eq!(current_reasons(&w, &folder.undo()), [NotUndoableReason::InUse]);
        w.ok("root", inside.undo());
        w.ok("root", folder.undo());
        assert!(w.policy.object(id).is_none());
    }

    fn undo_of_role_content_works_per_permission() {
        let mut w = with_log_readers(|h| h.role("r", "global", [START]));
        let added = ["srv.server.read", "srv.server.delete"];
        let changed = execute(&mut w, "root", add_to_role("r", &added));
        w.ok("root", take_from_role("r", &added[..1]));
        w.ok("root", add_to_role("r", &["srv.server.manage"]));
        w.ok("root", changed.undo());
        let held = w.policy.role(ids::role("r")).unwrap().permissions.to_vec();
        assert_eq!(held, patterns(&["srv.server.manage", START]));
    }

    fn undo_of_expired_grant_is_refused() {
        let mut w = with_log_readers(|h| h.grant("soon", to_user("c").keys([START]).until(SOON)));
        let revoked = execute(&mut w, "root", revoke("soon"));
        w.accepts("root", revoked.undo());
        w.at(SOON);
        assert_eq!(current_reasons(&w, &revoked.undo()), [NotUndoableReason::Passed]);
        let mut w = with_log_readers(|h| h);
        let off = schedule("c", TOMORROW);
        w.ok("root", off);
        let cancelled = execute(&mut w, "root", CancelDeletion { user: user("c") });
        w.accepts("root", cancelled.undo());
        w.at(TOMORROW);
        assert_eq!(current_reasons(&w, &cancelled.undo()), [NotUndoableReason::Passed]);
    }

    fn undo_revokes_an_issued_token_permanently() {
        let mut w = with_log_readers(|h| h);
        let issued = execute(&mut w, "c", token("c", None, None));
        let revoked = execute(&mut w, "root", issued.undo());
        assert!(w.policy.tokens_of(user("c")).next().is_none());
        assert_eq!(revoked.permanent_reasons(), [NotUndoableReason::Secret]);
        assert_eq!(current_reasons(&w, &issued.undo()), [NotUndoableReason::Already]);
    }

    fn undo_restores_profile_but_keeps_later_password() {
        let mut w = with_log_readers(|h| h);
        let renamed = execute(&mut w, "root", edit("c", ids::profile("cc")));
        let into = execute(&mut w, "root", turn_into("c", UserKind::Service));
        assert_eq!(current_reasons(&w, &renamed.undo()), [NotUndoableReason::Superseded]);
        w.ok("root", into.undo());
        w.ok("root", renamed.undo());
        assert_eq!(w.policy.user(user("c")).unwrap().profile, Some(&ids::profile("c")));
        w.ok("root", turn_into("c", UserKind::Service));
        let back = execute(&mut w, "root", turn_into("c", UserKind::Person));
        w.ok("root", reset("c"));
        assert_eq!(current_reasons(&w, &back.undo()), [NotUndoableReason::Superseded]);
    }

    fn permanent_changes_report_why_undo_is_refused() {
        let mut w = with_log_readers(|h| {
            let h = h.object("server", "o", None, Some("c")).object("server", "p", None, None);
            h.grant("soon", to_user("c").keys([START]).until(SOON)).grant("x", to_user("x").keys([START]))
        });
        let deleted = execute(&mut w, "root", DeleteObject { object: server("o") });
        assert_eq!(deleted.permanent_reasons(), [NotUndoableReason::Deleted, NotUndoableReason::Deleted]);
        assert_eq!(execute(&mut w, "root", reset("c")).permanent_reasons(), [NotUndoableReason::Secret]);
        assert_eq!(
            execute(&mut w, "root", EndSessions { user: user("c") }).permanent_reasons(),
            [NotUndoableReason::Session]
        );
        let invited = InviteUser { user: user("e"), kind: UserKind::Person, profile: ids::profile("e") };
        assert_eq!(execute(&mut w, "root", invited).permanent_reasons(), [NotUndoableReason::Account]);
        assert_eq!(
            execute(&mut w, "root", transfer("p", "c")).permanent_reasons(),
            [NotUndoableReason::NoOwner]
        );
        w.at(SOON);
        let expired = record(&mut w, vec![GrantExpired { grant: ids::grant("soon") }.into()]);
        assert_eq!(expired.permanent_reasons(), [NotUndoableReason::Passed]);
        let keys = vec![key("srv.server.start")];
        let removed = execute(&mut w, "root", RemovePermissions { namespace: parsed("srv"), keys });
        assert!(removed.permanent_reasons().iter().all(|why| *why == NotUndoableReason::Catalog));
        w.ok("root", schedule("x", TOMORROW));
        w.at(TOMORROW);
        let erased = execute(&mut w, "system", EraseUser { user: user("x") });
        assert!(
            erased
                .permanent_reasons()
                .iter()
                .all(|why| [NotUndoableReason::Erased, NotUndoableReason::Secret].contains(why))
        );
        let restored = BackupRestored { head: Offset::ZERO, hash: Hash::ZERO, digest: Hash::ZERO, complete: false };
        assert_eq!(record(&mut w, vec![restored.into()]).permanent_reasons(), [NotUndoableReason::Record]);
        let beginning = LoggedCommand {
            before: Policy::new(),
            first: Offset::ZERO.plus(1).unwrap(),
            events: vec![charter_events::InstallationCreated { name: ids::shown("Test") }.into()],
        };
        assert_eq!(beginning.permanent_reasons(), [NotUndoableReason::Beginning]);
    }

    fn undo_gives_nothing_back_to_erased_users() {
        let mut w = with_log_readers(|h| h.object("server", "o", None, Some("x")).group("g", ["x"]));
        let given = execute(&mut w, "root", transfer("o", "c"));
        let removed = execute(&mut w, "root", leave("g", "x"));
        let renamed = execute(&mut w, "root", edit("x", ids::profile("xx")));
        w.ok("root", schedule("x", TOMORROW));
        w.at(TOMORROW);
        w.ok("system", EraseUser { user: user("x") });
        assert_eq!(current_reasons(&w, &given.undo()), [NotUndoableReason::Erased]);
        assert_eq!(current_reasons(&w, &removed.undo()), [NotUndoableReason::Gone]);
        assert_eq!(current_reasons(&w, &renamed.undo()), [NotUndoableReason::Erased]);
    }

    fn undo_lists_the_first_twenty_reasons() {
        let mut w = with_log_readers(|h| {
            (0..30).fold(h, |h, n| {
                h.grant(&format!("n{n}"), to_user("x").keys([START]).from(&format!("2026-03-03T12:00:{n:02}Z")))
            })
        });
        let by = EndedBy::Namespace(Namespace::core());
        let ended = (0..30).map(|n| GrantEnded { grant: ids::grant(&format!("n{n}")), by: by.clone() }.into());
        let ended = record(&mut w, ended.collect());
        let not = ended.try_undo().unwrap_err();
        assert_eq!((not.reasons.len(), not.more), (20, 10));
        assert_eq!(not.reasons[0].offset, ended.first);
        assert!(not.to_string().ends_with("and 29 more"), "{not}");
    }

    fn dependent_event_cannot_be_undone_alone() {
        let mut w = with_log_readers(|h| h.object("server", "o", None, Some("c")));
        let by = EndedBy::Transfer(server("o"));
        let ended = GrantEnded { grant: ids::grant("owner:server:o"), by };
        assert_eq!(record(&mut w, vec![ended.into()]).permanent_reasons(), [NotUndoableReason::Gone]);
    }

    fn event_about_unknown_target_cannot_be_undone() {
        let w = with_log_readers(|h| h);
        let before = w.policy.clone();
        let first = w.policy.version();
        let logged = |event: Event| LoggedCommand { before: before.clone(), first, events: vec![event] };
        assert_eq!(
            logged(GrantRevoked { grant: ids::grant("none") }.into()).permanent_reasons(),
            [NotUndoableReason::Gone]
        );
        let moved = ObjectTransferred { object: server("none"), owner: user("c") };
        assert_eq!(logged(moved.into()).permanent_reasons(), [NotUndoableReason::Gone]);
    }
}

/// Returns every decision for all actors, keys and objects, now and later.
fn decisions(places: &Policy, policy: &Policy) -> Vec<bool> {
    let scopes: Vec<_> =
        places.objects().map(|object| Scope::Object(object.id)).chain([Scope::Global]).collect();
    let mut all = Vec::new();
    for time in [NOW, SOON, TOMORROW].map(at) {
        for who in ACTORS.map(ids::user) {
            for scope in &scopes {
                all.extend(keys(policy).iter().map(|key| policy.check(who, key, *scope, time).allowed()));
            }
        }
    }
    all
}

#[test]
fn immediate_undo_restores_every_decision() {
    let mut accepted = 0;
    let mut undone = 0;
    for seed in 0..120 {
        let mut generator = CommandGenerator::new(seed);
        for number in 0..40 {
            let (actor, command) = generator.next();
            let before = generator.world.policy.clone();
            let Ok(decided) = generator.world.decide(&Caller::of(actor), command.clone()) else { continue };
            if decided.events.is_empty() {
                continue;
            }
            accepted += 1;
            let logged = record(&mut generator.world, decided.events);
            let Ok(undo) = logged.try_undo() else { continue };
            let description = format!("world {seed}, command {number}: {command:?}");
            let after = generator.world.policy.clone();
            match generator.world.decide(&caller("root"), undo) {
                // The grant has expired already.
                Err(why) if why.code == Code::NotUndoable => {}
                // An account with an untrusted keeper gets no privilege back.
                Err(why) if why.code == Code::IdentityNotConfirmed => continue,
                Err(why) => panic!("{description} is not undone by the administrator: {why:?}"),
                Ok(back) => {
                    undone += 1;
                    drop(record(&mut generator.world, back.events));
                }
            }
            assert_eq!(
                decisions(&before, &generator.world.policy),
                decisions(&before, &before),
                "{description}"
            );
            // The next command continues from the state before the undo.
            generator.world.policy = after;
        }
    }
    println!("{accepted} accepted, {undone} undone");
    assert!(
        undone * 2 >= accepted && undone > 500,
        "{undone} of {accepted} undone: too few to be conclusive"
    );
}

#[test]
fn large_command_is_undone_as_a_whole() {
    let names: Vec<String> = (0..20_000).map(|n| format!("u{n}")).collect();
    let mut w = with_log_readers(|h| {
        let h = names.iter().fold(h, |h, name| h.user(name)).group("all", names.iter().map(String::as_str));
        (0..500).fold(h, |h, n| {
            let name = format!("o{n}");
            let grant = charter_testkit::to_group("all").keys([START]).on("server", &name);
            h.object("server", &name, None, None).grant(&name, grant)
        })
    });
    let deleted = execute(&mut w, "root", DeleteGroup { group: ids::group("all") });
    assert_eq!(deleted.events.len(), 20_501);
    let undone = w.ok("root", deleted.undo());
    assert_eq!(undone.events.len(), 1 + 20_501 + 500, "the undo is stated, and each grant is linked");
    assert!(w.can("u19999", START, on_server("o499")));
}

#[test]
fn undo_of_too_many_events_is_refused() {
    let mut w = with_log_readers(|h| h);
    let one = record(&mut w, vec![charter_events::CredentialSessionsEnded { user: user("c") }.into()]);
    let events = vec![
        charter_events::GroupMemberAdded { group: ids::group("g"), user: user("c") }.into();
        UNDO_EVENTS_MAX + 1
    ];
    let large = LoggedCommand { events, ..one };
    w.refused("root", large.undo(), Code::LimitExceeded);
}
