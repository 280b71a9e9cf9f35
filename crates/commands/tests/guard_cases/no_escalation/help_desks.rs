//! Accounts that a directory or a former administrator created, and what help desks and directories try with accounts.

use super::turns::{NEWCOMERS, Turn};
use crate::{
    commands::{link, reset},
    fixture::{SOON, patterns, user},
    random_commands::{CommandGenerator, SERVICE},
};
use charter_commands::{Command, EditUser, IssueToken, SendResetLink};
use charter_events::{Actor, ProfileField, UserId, UserReactivated};
use charter_policy::Caller;
use charter_testkit::{History, at, ids, to_user};

/// An unprivileged person who holds more than most help desks.
pub(super) const EMPLOYEE: &str = "employee";

impl CommandGenerator {
    /// Lets the service create the employee's account, or the administrator `z` before their suspension.
    pub(super) fn add_employee(&mut self) {
        let creator =
            if self.rng.percent(50) { Actor::Service(user(SERVICE)) } else { Actor::User(user("z")) };
        self.world.given(|h| h.event(UserReactivated { user: user("z") }));
        for (_, event) in History::empty().user(EMPLOYEE).into_events() {
            self.world.apply_by(&event, &creator);
        }
        let access = to_user(EMPLOYEE).keys(["srv.server.delete", "srv.server.start"]);
        self.world.given(|h| h.suspended("z").grant("employee", access));
        if self.rng.percent(30) {
            let recovery = to_user(SERVICE).keys(["core.user.edit", "core.user.recover"]);
            self.world.given(|h| h.grant("directory", recovery));
        }
    }

    pub(super) fn help_desk_turn(&mut self, actor: UserId) -> Turn {
        let id = if self.rng.percent(15) { user(SERVICE) } else { actor };
        let caller = if self.rng.percent(20) { self.with_help_desk_token(id) } else { Caller::of(id) };
        Turn::of(caller, self.help_desk_command())
    }

    /// Returns a caller whose token is limited to editing users and to some further permissions.
    pub(super) fn with_help_desk_token(&mut self, id: UserId) -> Caller {
        let mut items = vec!["core.user.edit"];
        items.extend(
            ["core.user.recover", "core.user.vouch", "srv.*"].into_iter().filter(|_| self.rng.percent(50)),
        );
        Caller::User { id, ceiling: Some(patterns(&items).into()), token: Some(ids::token("none")) }
    }

    pub(super) fn help_desk_command(&mut self) -> Command {
        let name = *self.rng.pick(&[NEWCOMERS[0], NEWCOMERS[1], EMPLOYEE]);
        match self.rng.below(10) {
            0..3 => reset(name).into(),
            3 | 4 => SendResetLink { user: user(name), show_link: self.rng.percent(80) }.into(),
            5 => link(name, Some(&self.name())).into(),
            6 => self.change_of(user(name), ProfileField::Email).into(),
            7 => self.change_of(user(name), ProfileField::Username).into(),
            _ => IssueToken { user: user(SERVICE), expires_at: Some(at(SOON)), ..self.token() }.into(),
        }
    }

    fn change_of(&mut self, user: UserId, field: ProfileField) -> EditUser {
        let mut profile = self.world.policy.user(user).and_then(|known| known.profile.cloned());
        if let Some(profile) = profile.as_mut().filter(|_| field == ProfileField::Username) {
            profile.username = ids::tag(&self.name());
        }
        EditUser { user, kind: None, profile, changed: vec![field] }
    }
}
