//! An undo can't avoid a guard. Each case uses the same undo by a permitted caller as its control. The module
//! `undo_restores` tests what an undo restores.
#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a mistake in a case's own data should stop it at once"
)]

use crate::{commands::*, fixture::*};
use charter_commands::*;
use charter_events::{Actor, Event, Offset, Scope, Subject, UserSuspended};
use charter_policy::Policy;
use charter_testkit::{History, history::parsed, ids, to_group, to_user};

/// A command as it appears in the log.
pub(crate) struct LoggedCommand {
    pub(crate) before: Policy,
    pub(crate) first: Offset,
    pub(crate) events: Vec<Event>,
}

impl LoggedCommand {
    pub(crate) fn undo(&self) -> Undo {
        self.try_undo().unwrap_or_else(|not| panic!("{:?} can't be undone: {not}", self.events))
    }

    pub(crate) fn try_undo(&self) -> Result<Undo, NotUndoable> {
        Undo::of(&self.before, self.first, &Actor::User(user("root")), &self.events)
    }

    /// Returns the reasons why the command can't be undone in any state.
    pub(crate) fn permanent_reasons(&self) -> Vec<NotUndoableReason> {
        self.try_undo().expect_err("it can be undone").reasons.iter().map(|reason| reason.reason).collect()
    }
}

/// Runs a command that must be accepted.
pub(crate) fn execute(w: &mut World, who: &str, command: impl Into<Command>) -> LoggedCommand {
    let before = w.policy.clone();
    let first = w.policy.version().plus(1).unwrap();
    let events = w.ok(who, command).events;
    assert!(!events.is_empty(), "the command has no events");
    LoggedCommand { before, first, events }
}

/// Records events as one command, without checking any guard.
pub(crate) fn record(w: &mut World, events: Vec<Event>) -> LoggedCommand {
    record_as(w, &Actor::System, events)
}

/// Records events as one command of the given actor, without checking any guard.
pub(crate) fn record_as(w: &mut World, actor: &Actor, events: Vec<Event>) -> LoggedCommand {
    let before = w.policy.clone();
    let first = w.policy.version().plus(1).unwrap();
    events.iter().for_each(|event| w.apply_by(event, actor));
    LoggedCommand { before, first, events }
}

/// Creates a world in which `a`, `b` and `t` may read the log.
pub(crate) fn with_log_readers(more: impl FnOnce(History) -> History) -> World {
    World::with(|h| {
        let audit = ["core.audit.read"];
        let h = h.user("t").event(password("t"));
        let h = h.grant("audit:a", to_user("a").keys(audit)).grant("audit:b", to_user("b").keys(audit));
        more(h.grant("audit:t", to_user("t").keys(audit)))
    })
}

/// Returns the reasons why the undo is not possible in the current state.
pub(crate) fn current_reasons(w: &World, undo: &Undo) -> Vec<NotUndoableReason> {
    let Command::Undo(undo) = w.prepare(undo.clone()) else { panic!("the prepared command is no undo") };
    let not = undo.commands(&w.policy, w.now).expect_err("it can be undone");
    not.reasons.iter().map(|reason| reason.reason).collect()
}

pub(crate) const START: &str = "srv.server.start";

cases! {
    fn undo_requires_audit_permission_and_its_commands_permissions() {
        let mut w = with_log_readers(|h| {
            allow(h, "c", &["core.grant.manage", START]).object("server", "o", None, None)
        });
        let revoked = execute(&mut w, "root", revoke("c:global"));
        w.given(|h| allow(h, "d", &["core.grant.manage", START]));
        w.accepts("root", revoked.undo());
        // `d` could issue this grant but may not read the log. For `a` it is the opposite.
        let why = w.refused("d", revoked.undo(), Code::Forbidden);
        assert_eq!(why.missing, ["core.audit.read"]);
        let why = w.refused("a", revoked.undo(), Code::Forbidden);
        assert_eq!(why.missing, ["core.grant.manage"]);
    }

    fn undo_cannot_restore_a_revoked_grant_to_oneself() {
        let mut w = with_log_readers(|h| {
            let h = h.object("server", "o", None, Some("c"));
            allow_on(allow_on(h, "a", "o", &[START]), "b", "o", &["core.grant.manage"])
        });
        let revoked = execute(&mut w, "root", revoke("a:o"));
        w.accepts("c", issue("a", &[START], on_server("o")));
        w.accepts("root", revoked.undo());
        w.refused("a", revoked.undo(), Code::NotFound);
        let why = w.refused("b", revoked.undo(), Code::NotHeld);
        assert_eq!(why.missing, [START]);
    }

    fn undo_of_a_revocation_checks_the_current_role_content() {
        let mut w = with_log_readers(|h| {
            let h = h.role("r", "global", [START]).grant("c:r", to_user("c").role("r"));
            allow(h, "a", &["core.grant.manage", START])
        });
        let revoked = execute(&mut w, "a", revoke("c:r"));
        w.accepts("a", revoked.undo());
        w.ok("root", add_to_role("r", &["srv.server.delete"]));
        let why = w.refused("a", revoked.undo(), Code::NotHeld);
        assert_eq!(why.missing, ["srv.server.delete"]);
    }

    fn undo_cannot_lift_a_deny_on_oneself() {
        let mut w = with_log_readers(|h| allow(h, "a", &["core.grant.manage", START]));
        let denied = execute(&mut w, "root", deny("a", &[START], Scope::Global));
        w.accepts("root", denied.undo());
        w.refused("a", denied.undo(), Code::NotHeld);
    }

    fn undo_cannot_leave_a_group_with_a_deny() {
        let mut w = with_log_readers(|h| {
            let h = h.group("g", ["d"]).grant("no", to_group("g").keys([START]).deny());
            allow(h, "a", &[START])
        });
        let joined = execute(&mut w, "root", join("g", "a"));
        w.accepts("root", joined.undo());
        w.refused("a", joined.undo(), Code::Forbidden);
    }

    fn undo_cannot_delete_a_recreated_group_in_use() {
        let mut w = with_log_readers(|h| allow(h, "a", &["core.group.delete"]));
        let created = execute(&mut w, "root", CreateGroup { slug: parsed("g"), name: ids::shown("g") });
        let group = w.policy.group_by_slug("g").unwrap();
        let deleted = execute(&mut w, "root", DeleteGroup { group });
        assert_eq!(current_reasons(&w, &created.undo()), [NotUndoableReason::Already]);
        let recreated = execute(&mut w, "root", deleted.undo());
        let group = w.policy.group_by_slug("g").unwrap();
        w.accepts("a", recreated.undo());
        let no = IssueGrant { subject: Subject::Group(group), ..deny("a", &[START], Scope::Global) };
        w.ok("root", no);
        // The recreated group is in use. Undoing its creation would end grants that other users issued.
        assert_eq!(current_reasons(&w, &recreated.undo()), [NotUndoableReason::InUse]);
        w.refused("root", recreated.undo(), Code::NotUndoable);
    }

    fn temporary_admin_cannot_restore_permanent_access() {
        let mut w = with_log_readers(|h| {
            let h = h.role("r", "global", [START, "srv.server.read"]).grant("c:r", to_user("c").role("r"));
            let h = h.group("g", ["d"]).grant("g", to_group("g").keys([START]));
            h.grant("hour", to_user("t").role("administrator").until(SOON))
        });
        let reduced = execute(&mut w, "root", take_from_role("r", &[START]));
        let removed = execute(&mut w, "root", leave("g", "d"));
        let revoked = execute(&mut w, "root", revoke("c:r"));
        for logged in [&reduced, &removed, &revoked] {
            w.accepts("root", logged.undo());
            w.refused("t", logged.undo(), Code::OutlivesHolder);
        }
    }

    fn undo_cannot_take_back_a_transferred_object() {
        let mut w = with_log_readers(|h| {
            let h = h.object("server", "o", None, Some("a"));
            allow(h, "a", &["core.object.transfer"])
        });
        let given = execute(&mut w, "a", transfer("o", "c"));
        w.accepts("root", given.undo());
        let why = w.refused("a", given.undo(), Code::NotHeld);
        assert_eq!(why.missing, ["*"]);
        // The new owner may return the object in this way, if they may read the log.
        w.given(|h| h.grant("audit:c", to_user("c").keys(["core.audit.read"])));
        w.ok("c", given.undo());
        assert_eq!(w.policy.object(server("o")).unwrap().owner, Some(user("a")));
    }

    fn undo_cannot_move_an_object_under_own_grants() {
        let mut w = with_log_readers(|h| {
            let h = h.folder("mine", None).folder("f", None).object("server", "o", Some("mine"), Some("b"));
            let h = allow_in(h, "a", "mine", &["srv.server.create", "srv.server.delete"]);
            allow_on(h, "a", "o", &["core.grant.manage", "core.object.move"])
        });
        let moved = execute(&mut w, "root", move_to(server("o"), Some("f")));
        w.accepts("root", moved.undo());
        let why = w.refused("a", moved.undo(), Code::NotHeld);
        assert_eq!(why.missing, ["srv.server.create", "srv.server.delete"]);
    }

    fn undo_cannot_turn_inheritance_on_for_own_grants() {
        let mut w = with_log_readers(|h| {
            let h = h.folder("f", None).object("server", "o", Some("f"), Some("b"));
            allow_in(allow_on(h, "a", "o", &["core.grant.manage"]), "a", "f", &["srv.server.delete"])
        });
        let isolated = execute(&mut w, "b", inherits(server("o"), false));
        w.accepts("root", isolated.undo());
        w.refused("a", isolated.undo(), Code::NotHeld);
    }

    fn undo_cannot_restore_a_trusted_external_id() {
        let mut w = with_log_readers(|h| {
            let h = h.object("server", "o", None, Some("c")).object("server", "p", None, Some("a"));
            allow(h, "a", &["srv.server.manage"])
        });
        let named = RenameObject { object: server("p"), name: None, external_id: Some(Some(parsed("prod-1"))) };
        let taken = RenameObject { object: server("p"), name: None, external_id: Some(None) };
        w.ok("root", named);
        let lost = execute(&mut w, "root", taken);
        w.accepts("root", lost.undo());
        w.refused("a", lost.undo(), Code::NotHeld);
        w.ok(
            "root",
            RenameObject { object: server("o"), name: None, external_id: Some(Some(parsed("prod-1"))) },
        );
        w.refused("root", lost.undo(), Code::NameTaken);
    }

    fn undo_cannot_restore_an_administrator() {
        let mut w = with_log_readers(|h| {
            let h = h.user("boss").event(password("boss")).administrator("boss");
            allow(h, "a", &["core.user.suspend", "core.user.delete"])
        });
        let suspended = execute(&mut w, "root", suspend("boss"));
        w.accepts("root", suspended.undo());
        w.refused("a", suspended.undo(), Code::NotHeld);
        let scheduled = execute(&mut w, "root", schedule("boss", "2026-04-01T00:00:00Z"));
        w.refused("a", scheduled.undo(), Code::NotHeld);
        w.ok("root", scheduled.undo());
        // The account returns to its previous status: suspended.
        w.accepts("root", suspended.undo());
    }

    fn undo_cannot_restore_names_of_users_with_more_permissions() {
        let mut w = with_log_readers(|h| allow(allow(h, "c", &[START]), "a", &["core.user.edit"]));
        let renamed = execute(&mut w, "root", edit("c", ids::profile("cc")));
        w.accepts("root", renamed.undo());
        let why = w.refused("a", renamed.undo(), Code::NotHeld);
        assert_eq!(why.missing, [START]);
        // A name that another user has by now can't be restored.
        w.ok("root", edit("d", ids::profile("c")));
        w.refused("root", renamed.undo(), Code::NameTaken);
    }

    fn undo_cannot_remove_the_last_administrator() {
        let mut w = with_log_readers(|h| h);
        let created = execute(&mut w, "root", issue_role("b", "administrator", Scope::Global));
        w.given(|h| h.event(password("b")));
        w.accepts("b", created.undo());
        w.ok("b", suspend("root"));
        w.refused("b", created.undo(), Code::LastAdministrator);
    }

    fn undo_with_restricted_token_is_limited() {
        let mut w = with_log_readers(|h| h.group("g", ["d"]));
        let removed = execute(&mut w, "root", leave("g", "d"));
        let permissions = ["core.audit.read", "core.group.manage"];
        assert!(w.decide(&limited_token("root", &permissions), removed.undo()).is_ok());
        w.refused_as(&limited_token("root", &permissions[1..]), removed.undo(), Code::TokenTooNarrow);
        w.refused_as(&limited_token("root", &permissions[..1]), removed.undo(), Code::TokenTooNarrow);
    }

    fn suspended_account_cannot_undo() {
        let mut w = with_log_readers(|h| h.event(UserSuspended { user: user("a") }).group("g", ["d"]));
        let removed = execute(&mut w, "root", leave("g", "d"));
        w.accepts("root", removed.undo());
        w.refused("a", removed.undo(), Code::InactiveCaller);
    }

    fn undo_of_role_deletion_checks_every_restored_grant() {
        let mut w = with_log_readers(|h| {
            let h = h.role("r", "both", [START]).object("server", "o", None, Some("d"));
            let h =
                h.grant("r:c", to_user("c").role("r")).grant("r:o", to_user("b").role("r").on("server", "o"));
            allow(h, "a", &["core.grant.manage", "core.role.create", START])
        });
        // Because of a deny on `o`, `a` does not hold the permissions that the undo would grant there.
        w.given(|h| h.grant("no", to_user("a").keys([START]).on("server", "o").deny()));
        let deleted = execute(&mut w, "root", DeleteRole { role: ids::role("r") });
        assert_eq!(deleted.events.len(), 3);
        w.refused("a", deleted.undo(), Code::NotHeld);
        assert!(w.policy.role_by_slug("r").is_none(), "all or nothing");
        w.ok("root", deleted.undo());
        assert!(w.can("c", START, Scope::Global) && w.can("b", START, on_server("o")));
        assert_ne!(w.policy.role_by_slug("r"), Some(ids::role("r")), "the recreated role has a new id");
    }

    fn undo_restores_group_with_members_and_grants() {
        let mut w = with_log_readers(|h| {
            let h = h.group("g", ["c", "d"]).grant("yes", to_group("g").keys([START]));
            let h = h.grant("no", to_group("g").keys(["srv.server.delete"]).deny());
            allow(h, "a", &["core.grant.manage", "core.group.create", "core.group.manage"])
        });
        let deleted = execute(&mut w, "root", DeleteGroup { group: ids::group("g") });
        w.refused("a", deleted.undo(), Code::NotHeld);
        // An erased member is not added again.
        w.ok("root", schedule("d", TOMORROW));
        w.at("2026-03-03T00:00:00Z");
        w.ok("system", EraseUser { user: user("d") });
        let undone = execute(&mut w, "root", deleted.undo());
        let group = w.policy.group_by_slug("g").unwrap();
        assert_eq!(w.policy.members(group).collect::<Vec<_>>(), [user("c")]);
        assert!(w.can("c", START, Scope::Global));
        assert_eq!(undone.events.len(), 7);
        // Deleting the group again undoes the undo.
        let again = execute(&mut w, "root", undone.undo());
        assert!(w.policy.group_by_slug("g").is_none() && !w.can("c", START, Scope::Global));
        w.accepts("root", again.undo());
    }

    fn undo_restores_group_external_id() {
        let mut w = with_log_readers(|h| h.group("g", ["c"]));
        let external_id = Some(parsed("directory-7"));
        w.ok("root", SetGroupExternalId { group: ids::group("g"), external_id: external_id.clone() });
        let deleted = execute(&mut w, "root", DeleteGroup { group: ids::group("g") });
        let undone = execute(&mut w, "root", deleted.undo());
        let group = w.policy.group(w.policy.group_by_slug("g").unwrap()).unwrap();
        assert_eq!(group.external_id.cloned(), external_id);
        assert_eq!((group.member_count, undone.events.len()), (1, 4));
        let again = execute(&mut w, "root", undone.undo());
        assert!(w.policy.group_by_slug("g").is_none());
        w.accepts("root", again.undo());
    }

    fn undo_with_slug_in_use_is_refused() {
        let mut w = with_log_readers(|h| h.group("g", ["c"]));
        let deleted = execute(&mut w, "root", DeleteGroup { group: ids::group("g") });
        w.ok("root", CreateGroup { slug: parsed("g"), name: ids::shown("Another") });
        assert_eq!(current_reasons(&w, &deleted.undo()), [NotUndoableReason::SlugTaken]);
        w.refused("root", deleted.undo(), Code::NotUndoable);
    }
}
