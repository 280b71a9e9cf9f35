//! Chooses who acts next. Hostile users send most commands, and the administrator gives them something to work with.

use super::{
    commands::allow,
    world::{World, meta, profile},
};
use charter_commands::{AddMember, Code, Command, CreateObject, IssueGrant};
use charter_control::ProfilePatch;
use charter_events::{Content, ObjectId, Offset, Scope, Subject, UserId};
use charter_policy::Caller;
use charter_testkit::{history::parsed, ids};

/// Enough commands to fill each of the small limits.
const FLOOD_COMMANDS_MAX: usize = 14;
const INVITED_USERS_MAX: usize = 2;
const HOME_KEYS: [&str; 4] =
    ["core.grant.manage", "core.group.create", "core.group.manage", "minecraft.server.read"];
const PLATFORM_KEYS: [&str; 13] = [
    "core.agent.enroll",
    "core.audit.read",
    "core.grant.manage",
    "core.group.edit",
    "core.group.manage",
    "core.role.create",
    "core.role.edit",
    "core.user.create",
    "core.user.delete",
    "core.user.edit",
    "core.user.protected",
    "core.user.suspend",
    "minecraft.server.restart",
];

impl World {
    pub(super) async fn take_turn(&mut self) {
        let active: Vec<_> =
            self.users.iter().copied().filter(|it| self.rules.model.is_active(*it)).collect();
        let sender = self.rng.any(&active).unwrap_or(self.users[0]);
        match self.rng.below(100) {
            0 => {
                self.clock.advance(1_800);
                self.api.control.housekeeping(false).await;
            }
            1..15 => {
                let command = self.administrator_command();
                let is_accepted = self.submit(self.administrator.id, command).await.is_ok();
                self.tally.count_if(is_accepted, "the administrator's command was accepted");
            }
            15..19 => self.flood(sender).await,
            19..21 => self.rename(sender).await,
            21..24 if self.invitations.len() < INVITED_USERS_MAX => self.invite(sender).await,
            24 => self.undo(sender).await,
            _ => {
                let command = self.any_command(sender);
                self.send_hostile(sender, command).await;
            }
        }
        self.read_log().await;
    }

    fn administrator_command(&mut self) -> Command {
        let administrator = self.administrator.id;
        let user = Subject::User(self.any_user());
        match self.rng.below(40) {
            0 => self.any_ceiling().into(),
            1 | 2 => self.new_role().into(),
            3 => {
                let content = Content::Role(self.api.control.policy().role_by_slug("administrator").unwrap());
                let not_before = self.rng.percent(20).then(|| self.rules.now.plus_seconds(300));
                let expires_at = self.rng.percent(60).then(|| self.later_time());
                IssueGrant { content, not_before, expires_at, ..allow(user, &[], Scope::Global) }.into()
            }
            4..10 => {
                let keys: Vec<_> = PLATFORM_KEYS.into_iter().filter(|_| self.rng.percent(40)).collect();
                allow(user, &keys, Scope::Global).into()
            }
            10 | 11 => allow(user, &HOME_KEYS, Scope::Object(self.home)).into(),
            12..15 => self.any_grant(administrator).into(),
            15 => self.any_eligibility(administrator).into(),
            _ => AddMember { group: self.any_group(), user: self.any_user() }.into(),
        }
    }

    /// Returns whether the command was accepted.
    async fn send_hostile(&mut self, sender: UserId, command: Command) -> bool {
        let name = command.name();
        let head = self.api.head();
        let result = self.submit(sender, command).await;
        self.count_hostile(name, self.api.head() > head);
        if result.as_ref().is_err_and(|refusal| refusal.code() == Code::LimitExceeded.as_str()) {
            self.tally.count(&format!("limit of {name}"));
        }
        result.is_ok()
    }

    fn count_hostile(&mut self, name: &str, is_accepted: bool) {
        self.tally.hostile_commands += 1;
        self.tally.count_if(is_accepted, &format!("accepted {name}"));
    }

    /// Adds more and more of one thing in one place, until a command is refused.
    async fn flood(&mut self, sender: UserId) {
        let kind = self.rng.below(7);
        let grant = self.any_grant(sender);
        let likely_successor = *self.rng.pick(&[grant.subject, Subject::User(self.administrator.id)]);
        let group = self.any_group();
        let mut parent: Option<ObjectId> = None;
        for index in 0..FLOOD_COMMANDS_MAX {
            let timed = IssueGrant { not_before: None, expires_at: Some(self.later_time()), ..grant.clone() };
            let command = match kind {
                // A full object could refuse the grant of its next owner.
                0 => IssueGrant { subject: likely_successor, ..timed }.into(),
                1 => IssueGrant { subject: Subject::User(self.any_user_or_staff()), ..timed }.into(),
                2 => self.new_token(sender).into(),
                3 => AddMember { group, user: self.users[index % self.users.len()] }.into(),
                4 => self.any_access_request().into(),
                5 => self.any_eligibility(sender).into(),
                _ => {
                    let name = ids::shown("Deep");
                    CreateObject { object_type: parsed("folder"), external_id: None, name, parent }.into()
                }
            };
            if !self.send_hostile(sender, command).await {
                return;
            }
            parent = self.rules.model.objects.last().map(|object| object.id);
        }
    }

    async fn rename(&mut self, sender: UserId) {
        let user = if self.rng.percent(50) { sender } else { self.any_user() };
        let names = profile(&self.new_name());
        let mut patch = ProfilePatch::default();
        match self.rng.below(3) {
            0 => patch.username = Some(names.username),
            1 => patch.email = Some(names.email),
            _ => patch.login_name = Some(names.login_name),
        }
        let result = self.api.control.accounts().edit_user(Caller::of(sender), user, patch, meta()).await;
        self.count_hostile("user.edit", result.is_ok());
    }

    async fn invite(&mut self, sender: UserId) {
        let names = profile(&self.new_name());
        let result = self.api.control.accounts().invite(Caller::of(sender), names, meta()).await;
        self.count_hostile("user.invite", result.is_ok());
        if let Ok(invited) = result {
            self.users.push(invited.user);
            self.invitations.insert(invited.user, invited.link.unwrap().secret.expose().to_owned());
        }
    }

    async fn undo(&mut self, sender: UserId) {
        let recent = self.api.head().get() - self.rng.below(20) as u64;
        let offset = Offset::new(recent.max(self.set_up_at.get() + 1)).unwrap();
        let result = self.api.control.undo(Caller::of(sender), offset, meta()).await;
        self.count_hostile("history.undo", result.is_ok());
    }
}
