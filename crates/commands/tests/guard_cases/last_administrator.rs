//! Combines every way to remove one administrator with every way to remove the other: one always remains.

use crate::{commands::*, fixture::*};
use charter_commands::{ChangePassword, Class, Code, Command, DeleteGroup, DeleteRole, ReactivateUser};
use charter_events::UserKind;
use charter_testkit::{History, ids, to_group, to_user};

/// Creates two administrators with separate roles. `first` has a direct grant, `second` one through a group.
fn with_two_administrators(h: History) -> History {
    let h = h.revoked("administrator:root").user("first").user("second");
    let h = h.event(password("first")).event(password("second"));
    let h = h.role("all1", "global", ["*"]).role("all2", "both", ["*"]).group("admins", ["second"]);
    h.grant("first", to_user("first").role("all1")).grant("second", to_group("admins").role("all2"))
}

/// Returns the commands that remove `first`, and those that remove `second`.
fn removals() -> (Vec<Command>, Vec<Command>) {
    let of_account = |who: &str| -> Vec<Command> {
        vec![
            suspend(who).into(),
            schedule(who, TOMORROW).into(),
            turn_into(who, UserKind::Service).into(),
            ChangePassword { user: user(who), has_password: false }.into(),
        ]
    };
    let mut first = of_account("first");
    let mut second = of_account("second");
    first.push(revoke("first").into());
    first.push(take_from_role("all1", &["*"]).into());
    first.push(DeleteRole { role: ids::role("all1") }.into());
    second.push(revoke("second").into());
    second.push(take_from_role("all2", &["*"]).into());
    second.push(DeleteRole { role: ids::role("all2") }.into());
    second.push(leave("admins", "second").into());
    second.push(DeleteGroup { group: ids::group("admins") }.into());
    (first, second)
}

cases! {
    fn second_administrator_stays_after_the_first_is_lost() {
        let (first, second) = removals();
        for lost in &first {
            for last in &second {
                let mut w = World::with(with_two_administrators);
                w.accepts("first", last.clone());
                w.ok("second", lost.clone());
                w.refused("second", last.clone(), Code::LastAdministrator);
                w.refused("system", last.clone(), Code::LastAdministrator);
            }
        }
    }

    fn first_administrator_stays_after_the_second_is_lost() {
        let (first, second) = removals();
        for lost in &second {
            for last in &first {
                let mut w = World::with(with_two_administrators);
                w.ok("first", lost.clone());
                w.refused("first", last.clone(), Code::LastAdministrator);
                w.refused("system", last.clone(), Code::LastAdministrator);
            }
        }
    }

    fn command_that_removes_both_administrators_is_refused() {
        let mut w = World::with(|h| {
            let h = with_two_administrators(h).revoked("first");
            h.joined("admins", "first")
        });
        w.accepts("first", leave("admins", "first"));
        w.refused("first", DeleteGroup { group: ids::group("admins") }, Code::LastAdministrator);
        w.refused("first", revoke("second"), Code::LastAdministrator);
    }

    fn wildcard_on_an_object_does_not_count_as_administrator() {
        let mut w = World::with(|h| {
            let h = with_two_administrators(h).object("server", "o", None, Some("second"));
            h.grant("o", to_user("a").role("all2").on("server", "o"))
        });
        w.ok("first", suspend("second"));
        w.refused("first", suspend("first"), Code::LastAdministrator);
        w.accepts("first", revoke("o"));
    }

    fn last_administrator_needs_a_permanent_successor() {
        let begun = |h: History, w: &str| h.grant(w, to_user(w).role("administrator"));
        let worlds: [(&str, &dyn Fn(History) -> History); 6] = [
            ("begins tomorrow", &|h| {
                h.user("o").event(password("o")).grant("o", to_user("o").role("administrator").from(TOMORROW))
            }),
            ("ends tomorrow", &|h| {
                h.user("o").event(password("o")).grant("o", to_user("o").role("administrator").until(TOMORROW))
            }),
            ("is an invited user's", &|h| begun(h.invited("o"), "o")),
            ("is a service's", &|h| begun(h.service("o"), "o")),
            ("is a suspended user's", &|h| begun(h.user("o").event(password("o")), "o").suspended("o")),
            ("belongs to a user who cannot sign in", &|h| begun(h.user("o"), "o")),
        ];
        for (why, other) in worlds {
            let mut w = World::with(other);
            let refusal = w.refused("root", suspend("root"), Code::LastAdministrator);
            assert_eq!(refusal.code.class(), Class::Conflict, "{why}");
        }
        let mut w = World::with(|h| begun(h.user("o").event(password("o")), "o"));
        w.accepts("root", suspend("root"));
    }

    fn removing_the_last_administrator_is_refused() {
        let mut w = World::with(|h| {
            let h = h.revoked("administrator:root").role("all", "global", ["*"]).group("admins", ["root"]);
            h.grant("admins", to_group("admins").role("all"))
        });
        let group = ids::group("admins");
        let role = ids::role("all");
        w.refused("root", suspend("root"), Code::LastAdministrator);
        w.refused("root", schedule("root", TOMORROW), Code::LastAdministrator);
        w.refused("root", revoke("admins"), Code::LastAdministrator);
        w.refused("root", leave("admins", "root"), Code::LastAdministrator);
        w.refused("root", charter_commands::DeleteGroup { group }, Code::LastAdministrator);
        w.refused("root", charter_commands::DeleteRole { role }, Code::LastAdministrator);
        w.refused("root", take_from_role("all", &["*"]), Code::LastAdministrator);
        w.refused("root", turn_into("root", UserKind::Service), Code::LastAdministrator);
        let without = charter_commands::ChangePassword { user: user("root"), has_password: false };
        w.refused("root", without.clone(), Code::LastAdministrator);
        w.refused("system", without, Code::LastAdministrator);
        w.given(|h| h.user("root2").event(password("root2")).administrator("root2"));
        w.accepts("root", suspend("root"));
        w.accepts("root", leave("admins", "root"));
        w.ok("root", suspend("root2"));
        w.refused("root", suspend("root"), Code::LastAdministrator);
        w.ok("root", ReactivateUser { user: user("root2") });
        w.ok("root", suspend("root"));
        w.refused("root2", suspend("root2"), Code::LastAdministrator);
    }

    fn administrators_cannot_remove_each_other_completely() {
        let mut w = World::with(|h| h.user("root2").event(password("root2")).administrator("root2"));
        w.accepts("root2", revoke("administrator:root"));
        w.ok("root", revoke("administrator:root2"));
        w.refused("root2", revoke("administrator:root"), Code::NotFound);
        w.refused("root", revoke("administrator:root"), Code::LastAdministrator);
    }

    fn last_administrator_keeps_a_way_to_sign_in() {
        let mut w = World::new();
        let remove = ChangePassword { user: user("root"), has_password: false };
        w.refused("root", remove.clone(), Code::LastAdministrator);
        w.refused("root", turn_into("root", UserKind::Service), Code::LastAdministrator);
        w.accepts("a", reset("a"));
        w.given(|h| h.user("root2").event(password("root2")).administrator("root2"));
        w.accepts("root", remove);
    }
}
