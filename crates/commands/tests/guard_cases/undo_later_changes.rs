//! A value that was changed and changed back after a command is a later decision. An undo of the command does not
//! override it.

use crate::{
    commands::*,
    escalation,
    fixture::*,
    undo::{START, current_reasons, execute, with_log_readers},
};
use charter_commands::*;
use charter_events::{Event, GroupMemberRemoved, RoleScope, Scope, Subject, UserKind};
use charter_testkit::{history::parsed, ids, to_user};

/// Runs the command and then the later ones, of which the last leads to the same state as the first. Undoing the first
/// command is refused; undoing the last one is possible.
fn refuses_undo_after(w: &mut World, command: impl Into<Command>, later_commands: Vec<Command>) {
    let first = execute(w, "root", command);
    let later_commands: Vec<_> =
        later_commands.into_iter().map(|command| execute(w, "root", command)).collect();
    w.refused("root", first.undo(), Code::NotUndoable);
    assert_eq!(current_reasons(w, &first.undo()), [NotUndoableReason::Superseded], "{:?}", first.events);
    later_commands.last().into_iter().for_each(|last| w.accepts("root", last.undo()));
}

cases! {
    fn undo_deletes_nothing_that_a_later_eligibility_names() {
        let mut w = escalation::world(escalation::rules());
        let new_folder =
            CreateObject { object_type: parsed("folder"), external_id: None, name: ids::shown("Night"), parent: None };
        let creations = [
            execute(&mut w, "root", CreateGroup { slug: parsed("night"), name: ids::shown("Night") }),
            execute(&mut w, "root", new_role("night", RoleScope::Both, &[escalation::START])),
            execute(&mut w, "root", new_folder),
        ];
        for creation in creations {
            w.accepts("root", creation.undo());
            let mut give = escalation::give("fixer", escalation::rules());
            for event in &creation.events {
                match event {
                    Event::GroupCreated(e) => give.subject = Subject::Group(e.group),
                    Event::RoleCreated(e) => give.role = e.role,
                    Event::ObjectCreated(e) => give.scope = Scope::Object(e.object),
                    _ => {}
                }
            }
            w.ok("root", give);
            assert_eq!(current_reasons(&w, &creation.undo()), [NotUndoableReason::InUse]);
        }
    }

    fn undo_of_repeated_suspension_is_refused() {
        let mut w = with_log_readers(|h| h);
        refuses_undo_after(
            &mut w,
            suspend("c"),
            vec![ReactivateUser { user: user("c") }.into(), suspend("c").into()],
        );
    }

    fn undo_of_repeated_reactivation_is_refused() {
        let mut w = with_log_readers(|h| h);
        w.ok("root", suspend("c"));
        let back = ReactivateUser { user: user("c") };
        refuses_undo_after(&mut w, back.clone(), vec![suspend("c").into(), back.into()]);
    }

    fn undo_of_repeated_deletion_change_is_refused() {
        let off = CancelDeletion { user: user("c") };
        let mut w = with_log_readers(|h| h);
        refuses_undo_after(
            &mut w,
            schedule("c", TOMORROW),
            vec![off.clone().into(), schedule("c", TOMORROW).into()],
        );
        refuses_undo_after(&mut w, off.clone(), vec![schedule("c", TOMORROW).into(), off.into()]);
    }

    fn undo_of_repeated_membership_change_is_refused() {
        let mut w = with_log_readers(|h| h.group("g", []));
        refuses_undo_after(&mut w, join("g", "d"), vec![leave("g", "d").into(), join("g", "d").into()]);
        refuses_undo_after(&mut w, leave("g", "d"), vec![join("g", "d").into(), leave("g", "d").into()]);
    }

    fn undo_of_regranted_and_revoked_access_is_refused() {
        let mut w = with_log_readers(|h| h.grant("start", to_user("c").keys([START])));
        let revoked = execute(&mut w, "root", revoke("start"));
        // The later grant expires after an hour, but it concerns the same access.
        let given = execute(&mut w, "root", until(issue("c", &[START], Scope::Global), SOON));
        assert_eq!(current_reasons(&w, &revoked.undo()), [NotUndoableReason::Superseded]);
        w.ok("root", given.undo());
        assert_eq!(current_reasons(&w, &revoked.undo()), [NotUndoableReason::Superseded]);
        w.refused("root", revoked.undo(), Code::NotUndoable);
        assert!(!w.can("c", START, Scope::Global));
    }

    fn undo_ignores_later_grants_of_other_access() {
        let mut w = with_log_readers(|h| {
            h.grant("start", to_user("c").keys([START])).object("server", "o", None, None)
        });
        let revoked = execute(&mut w, "root", revoke("start"));
        for other in [
            deny("c", &[START], on_server("o")),
            issue("c", &["srv.server.read"], Scope::Global),
            issue("d", &[START], Scope::Global),
        ] {
            let given = execute(&mut w, "root", other);
            w.ok("root", given.undo());
        }
        w.ok("root", revoked.undo());
        assert!(w.can("c", START, Scope::Global));
    }

    fn undo_keeps_role_permissions_that_were_added_again() {
        let mut w = with_log_readers(|h| h.role("r", "global", [START]));
        let both = ["srv.server.read", "srv.server.delete"];
        let added = execute(&mut w, "root", add_to_role("r", &both));
        w.ok("root", take_from_role("r", &both[..1]));
        w.ok("root", add_to_role("r", &both[..1]));
        w.ok("root", added.undo());
        let held = w.policy.role(ids::role("r")).map(|role| role.permissions.to_vec());
        assert_eq!(held, Some(patterns(&["srv.server.read", START])));
        refuses_undo_after(
            &mut w,
            take_from_role("r", &[START]),
            vec![add_to_role("r", &[START]).into(), take_from_role("r", &[START]).into()],
        );
    }

    fn undo_of_repeated_role_or_group_deletion_is_refused() {
        let mut w = with_log_readers(|h| h.role("r", "global", [START]).group("g", []));
        let deleted = execute(&mut w, "root", DeleteRole { role: ids::role("r") });
        let created = execute(&mut w, "root", new_role("r", RoleScope::Both, &[START]));
        w.ok("root", created.undo());
        assert_eq!(current_reasons(&w, &deleted.undo()), [NotUndoableReason::Superseded]);
        let deleted = execute(&mut w, "root", DeleteGroup { group: ids::group("g") });
        let created = execute(&mut w, "root", CreateGroup { slug: parsed("g"), name: ids::shown("Again") });
        w.ok("root", created.undo());
        assert_eq!(current_reasons(&w, &deleted.undo()), [NotUndoableReason::Superseded]);
    }

    fn undo_of_repeated_rename_is_refused() {
        let mut w = with_log_readers(|h| h.group("g", []).role("r", "global", [START]));
        let group = |name: &str| RenameGroup { group: ids::group("g"), name: ids::shown(name) };
        refuses_undo_after(&mut w, group("one"), vec![group("two").into(), group("one").into()]);
        let role = |name: &str| {
            let add = Vec::new();
            let remove = Vec::new();
            ChangeRole { role: ids::role("r"), name: Some(ids::shown(name)), add, remove }
        };
        refuses_undo_after(&mut w, role("one"), vec![role("two").into(), role("one").into()]);
        let profile = |name: &str| edit("c", ids::profile(name));
        refuses_undo_after(&mut w, profile("one"), vec![profile("two").into(), profile("one").into()]);
        let kind = |kind| turn_into("d", kind);
        refuses_undo_after(
            &mut w,
            kind(UserKind::Service),
            vec![kind(UserKind::Person).into(), kind(UserKind::Service).into()],
        );
    }

    fn undo_of_repeated_object_change_is_refused() {
        let mut w = with_log_readers(|h| {
            let h = h.administrator("b").event(password("b"));
            h.object("server", "o", None, Some("b")).folder("f", None).folder("g", None)
        });
        let o = server("o");
        refuses_undo_after(&mut w, rename(o, "one"), vec![rename(o, "two").into(), rename(o, "one").into()]);
        refuses_undo_after(
            &mut w,
            move_to(o, Some("f")),
            vec![move_to(o, Some("g")).into(), move_to(o, Some("f")).into()],
        );
        refuses_undo_after(
            &mut w,
            inherits(o, false),
            vec![inherits(o, true).into(), inherits(o, false).into()],
        );
        refuses_undo_after(
            &mut w,
            transfer("o", "c"),
            vec![transfer("o", "d").into(), transfer("o", "c").into()],
        );
    }

    fn undo_treats_object_name_and_external_id_separately() {
        let mut w = with_log_readers(|h| h.object("server", "o", None, Some("c")));
        let named = |name: Option<&str>, id: Option<&str>| RenameObject {
            object: server("o"),
            name: name.map(ids::shown),
            external_id: id.map(|id| Some(parsed(id))),
        };
        let renamed = execute(&mut w, "root", named(Some("one"), None));
        w.ok("root", named(None, Some("prod-1")));
        w.ok("root", renamed.undo());
        let numbered = execute(&mut w, "root", named(None, Some("prod-2")));
        w.ok("root", named(None, Some("prod-3")));
        w.ok("root", named(None, Some("prod-2")));
        assert_eq!(current_reasons(&w, &numbered.undo()), [NotUndoableReason::Superseded]);
    }

    fn undo_that_missed_later_events_is_refused() {
        let mut w = with_log_readers(|h| h.group("g", ["d"]));
        let removed = execute(&mut w, "root", leave("g", "d"));
        let mut undo = removed.undo();
        w.ok("root", join("g", "d"));
        w.ok("root", leave("g", "d"));
        let policy = w.policy.clone();
        let now = w.now;
        let decided = |undo: &Undo| {
            let caller = caller("root");
            let limits = Limits::default();
            let mut ids = uuid::Uuid::nil;
            let mut ctx = Context::new(&caller, now, &mut ids, &limits);
            decide(&policy, &undo.clone().into(), &mut ctx).map_err(|refusal| refusal.code)
        };
        assert_eq!(decided(&undo), Err(Code::Stale));
        let next = undo.last_observed().plus(1).and_then(|next| next.plus(1));
        let left: Event = GroupMemberRemoved { group: ids::group("g"), user: user("d") }.into();
        next.into_iter().for_each(|offset| undo.observe(offset, &left));
        assert_eq!(decided(&undo), Err(Code::Stale), "it missed an event");
        // The test world passes the missing events to the undo, like the writer does.
        w.refused("root", undo, Code::NotUndoable);
    }
}
