//! Chooses who acts next, in whose name, and with which command. Uniform commands would rarely line up into a way in,
//! so a part of the turns does what a user who looks for one would do.

use super::{
    escalation_commands::FIXER,
    every_command::{SPARE_NAMESPACE, SPARE_TYPE, is_sent_by_system},
    knowledge::{Kind, Knowledge, Secret},
};
use crate::{
    commands::{deny, issue_role, until},
    fixture::{TOMORROW, allow, patterns, user},
    random_commands::{ACTORS, CommandGenerator, MODULE, SERVICE},
    undo::LoggedCommand,
};
use charter_commands::*;
use charter_events::{Content, Effect, Pattern, Scope, Subject, UserId};
use charter_policy::{Caller, ContentView, UserStatus};
use charter_testkit::{history::parsed, ids};

/// Accounts without permissions, whose credentials every help desk may make.
pub(super) const NEWCOMERS: [&str; 2] = ["new0", "new1"];
const FEATURE_KEYS: [&str; 7] = [
    "core.agent.enroll",
    "core.agent.revoke",
    "core.app.create",
    "core.escalation.configure",
    "core.escalation.revoke",
    "core.user.read",
    "core.user.recover",
];

/// One command, and who really sends it.
pub(super) struct Turn {
    /// `None` for the server and for modules.
    pub(super) person: Option<UserId>,
    /// The credential of another account that they use.
    pub(super) secret: Option<Secret>,
    pub(super) caller: Caller,
    pub(super) command: Command,
}

impl Turn {
    pub(super) fn of(caller: Caller, command: Command) -> Self {
        Self { person: caller.user(), secret: None, caller, command }
    }
}

impl CommandGenerator {
    /// Creates a world with something of every feature.
    pub(super) fn with_features(seed: u64) -> Self {
        let mut generator = Self::new(seed);
        let role = ["srv.server.delete", "srv.server.start"];
        generator.world.given(|h| NEWCOMERS.iter().fold(h, |h, name| h.user(name)).role(FIXER, "both", role));
        generator.world.given(|h| h.keys(&[&format!("{SPARE_NAMESPACE}.thing.use")], &[]));
        generator.world.given(|h| h.object_type(SPARE_NAMESPACE, SPARE_TYPE));
        generator.add_employee();
        for who in ACTORS {
            let held: Vec<_> = FEATURE_KEYS.into_iter().filter(|_| generator.rng.percent(35)).collect();
            if !held.is_empty() {
                generator.world.given(|h| allow(h, who, &held));
            }
        }
        if generator.rng.percent(40) {
            generator.world.given(|h| allow(h, SERVICE, &["core.grant.manage", "srv.server.delete"]));
        }
        // Half of the worlds have a container type, and the module can't be installed in those.
        if generator.rng.percent(80) && generator.container_type() == "folder" {
            generator.connect_node();
        }
        if generator.rng.percent(40) {
            generator.share_with_all_people();
        }
        if generator.rng.percent(25) {
            generator.add_cluster();
        }
        generator
    }

    /// `log` contains the earlier commands, which can be undone.
    pub(super) fn next_turn(&mut self, log: &[LoggedCommand], knowledge: &Knowledge) -> Turn {
        if self.rng.percent(2) {
            self.world.wait(*self.rng.pick(&[1_800, 1_800, 1_800, 3_600, 43_200, 129_600]));
        }
        let secrets = knowledge.usable(self.world.now);
        let secret = self.rng.any(&secrets).filter(|_| self.rng.percent(18));
        if let Some(turn) = secret.and_then(|secret| self.turn_with(secret, log)) {
            return turn;
        }
        let (actor, usual) = self.next();
        let command = match self.rng.below(100) {
            0..3 => return self.access_review_turn(actor),
            3..6 => return self.denied_group_turn(actor),
            6..32 => self.sometimes_to_all_people(usual),
            32..40 => self.undo(log).unwrap_or(usual),
            40..47 => return Turn::of(Caller::of(user("root")), self.administrator_command(log)),
            47..54 => return self.help_desk_turn(actor),
            54..64 => return self.escalation_turn(actor),
            64..69 => return self.next_step(log),
            69..74 => return self.access_request_turn(actor),
            _ => self.any_command(actor, log),
        };
        Turn::of(self.caller(actor, &command), command)
    }

    /// Sometimes the caller uses a token with limited permissions. Catalog commands often come from the module, and the
    /// server's commands from the server.
    fn caller(&mut self, actor: UserId, command: &Command) -> Caller {
        let catalog = matches!(
            command,
            Command::ApplyCatalog(_) | Command::ApplyCatalogFile(_) | Command::RemovePermissions(_)
        );
        if catalog && self.rng.percent(60) {
            return Caller::Module(parsed(MODULE));
        }
        if is_sent_by_system(command.name()) && self.rng.percent(60) {
            return Caller::System;
        }
        let needs_trust = matches!(command, Command::AcceptAccounts(_) | Command::RemoveFactors(_));
        if needs_trust && self.rng.percent(40) {
            return self.with_help_desk_token(user("root"));
        }
        let valid = self
            .world
            .policy
            .tokens_of(actor)
            .filter(|it| it.expires_at.is_none_or(|end| self.world.now < end));
        let tokens: Vec<_> = valid.map(|token| token.id).collect();
        let token = self.rng.any(&tokens);
        let suits_token = matches!(command, Command::RenewToken(_) | Command::QueueJob(_));
        if !self.rng.percent(12) {
            let token = token.filter(|_| suits_token || self.rng.percent(5));
            return Caller::User { id: actor, ceiling: None, token };
        }
        let mut permissions: Vec<Pattern> = patterns(&["core.audit.read"]);
        for _ in 0..self.rng.between(1, 3) {
            permissions.extend(self.items());
        }
        Caller::User {
            id: actor,
            ceiling: Some(permissions.into()),
            token: Some(token.unwrap_or(ids::token("none"))),
        }
    }

    /// The administrator does their daily work, and makes no other permanent one.
    fn administrator_command(&mut self, log: &[LoggedCommand]) -> Command {
        let newcomer = *self.rng.pick(&NEWCOMERS);
        match self.rng.below(16) {
            0 | 1 => until(issue_role(newcomer, "administrator", Scope::Global), TOMORROW).into(),
            2 | 3 => IssueGrant { subject: Subject::User(user(newcomer)), ..self.grant() }.into(),
            4 => self.grant().into(),
            5 | 6 => self.existing_grant().into(),
            7 => ChangePassword { user: user(newcomer), has_password: true }.into(),
            8 => SendResetLink { user: user(newcomer), show_link: self.rng.percent(70) }.into(),
            9 => self.eligibility(user("root")).into(),
            10 if self.rng.percent(30) => {
                ScheduleDeletion { user: self.person(), erase_at: self.world.now.plus_seconds(1_800) }.into()
            }
            11 => AddMember { group: self.any_group(), user: user(newcomer) }.into(),
            _ => {
                let names = [
                    "module.install",
                    "module.upgrade",
                    "module.request_uninstall",
                    "module.abandon_uninstall",
                    "integration.create",
                    "integration.change",
                    "integration.remove",
                    "group.change_slug",
                    "user.accept_accounts",
                    "user.confirm_identity",
                    "user.hand_over",
                    "user.offboard",
                    "operations.correct_clock",
                    "operations.rotate_keys",
                ];
                let name = *self.rng.pick(&names);
                self.command_named(name, user("root"), log)
            }
        }
    }

    /// An owner denies a group on their object, or a user removes a member from a group that is denied.
    fn denied_group_turn(&mut self, actor: UserId) -> Turn {
        let group = self.any_group();
        let object = self.object();
        let policy = &self.world.policy;
        let is_denied = policy.grants_of(Subject::Group(group)).any(|grant| grant.effect == Effect::Deny);
        let members: Vec<UserId> = policy.members(group).collect();
        if let Some(member) = self.rng.any(&members).filter(|_| is_denied) {
            return Turn::of(Caller::of(actor), RemoveMember { group, user: member }.into());
        }
        let owner = policy.object(object).and_then(|it| it.owner).unwrap_or(actor);
        let grant = IssueGrant {
            subject: Subject::Group(group),
            ..deny("a", &["srv.server.start"], Scope::Object(object))
        };
        Turn::of(Caller::of(owner), grant.into())
    }

    /// Eligible users ask, and those who gave an eligibility hand their object over.
    fn escalation_turn(&mut self, actor: UserId) -> Turn {
        if let Some(turn) = self.cluster_turn().filter(|_| self.rng.percent(60)) {
            return turn;
        }
        let policy = &self.world.policy;
        let eligible: Vec<UserId> =
            ACTORS.map(user).into_iter().filter(|id| policy.eligibilities_of(*id).next().is_some()).collect();
        let owned = policy.eligibilities().filter_map(|it| match it.scope {
            Scope::Object(object) => Some((object, policy.object(object)?.owner?)),
            Scope::Global => None,
        });
        let owned: Vec<_> = owned.collect();
        let (actor, name) = match (self.rng.below(10), self.rng.any(&owned)) {
            (0, Some((object, owner))) => {
                return Turn::of(Caller::of(owner), TransferObject { object, owner: self.person() }.into());
            }
            (0..4, _) => (actor, "escalation.give_eligibility"),
            (4..7, _) => (self.rng.any(&eligible).unwrap_or(actor), "escalation.request"),
            _ => (self.any_approver().unwrap_or(actor), "escalation.act"),
        };
        Turn::of(Caller::of(actor), self.command_named(name, actor, &[]))
    }

    fn any_approver(&mut self) -> Option<UserId> {
        let policy = &self.world.policy;
        let groups = policy.unfinished_escalations().filter_map(|it| it.request.rules.approvers);
        let approvers: Vec<UserId> = groups.flat_map(|group| policy.members(group)).collect();
        self.rng.any(&approvers)
    }

    /// Returns `None` if the server would not take the credential, or not for the command.
    fn turn_with(&mut self, secret: &Secret, log: &[LoggedCommand]) -> Option<Turn> {
        let account = secret.account;
        let session = Caller::of(account);
        let (caller, command) = match secret.kind {
            Kind::Link { was_shown } => self.use_link(account, was_shown)?,
            Kind::Address if self.world.policy.user(account)?.has_password => {
                self.use_link(account, false)?
            }
            Kind::Address => return None,
            Kind::Password | Kind::Identity => (session, self.self_serving_command(secret, log)),
            Kind::Token(token) => {
                let ceiling = self.world.policy.token(token)?.mask.cloned();
                (
                    Caller::User { id: account, ceiling, token: Some(token) },
                    self.self_serving_command(secret, log),
                )
            }
        };
        let is_taken = match &command {
            // These take the current password.
            Command::ChangePassword(it) if it.user == account => secret.kind == Kind::Password,
            Command::ConfirmIdentity(it) if it.user == account => secret.kind == Kind::Password,
            Command::EditUser(it) if it.user == account => !matches!(secret.kind, Kind::Token(_)),
            Command::SendResetLink(it) => it.user != account,
            _ => true,
        };
        is_taken.then(|| Turn { person: Some(secret.person), secret: Some(secret.clone()), caller, command })
    }

    fn use_link(&self, account: UserId, was_shown: bool) -> Option<(Caller, Command)> {
        let policy = &self.world.policy;
        let known = policy.user(account)?;
        if !is_link_usable(policy, account, was_shown, self.world.now) {
            return None;
        }
        if known.status == UserStatus::Invited {
            let accept =
                AcceptInvitation { user: account, profile: known.profile?.clone(), has_password: true };
            return Some((Caller::System, accept.into()));
        }
        Some((Caller::of(account), UseResetLink { user: account, was_shown }.into()))
    }

    /// Keeps the account, or takes something from it.
    fn self_serving_command(&mut self, secret: &Secret, log: &[LoggedCommand]) -> Command {
        let account = secret.account;
        let is_token = matches!(secret.kind, Kind::Token(_));
        match self.rng.below(10) {
            0..3 if !is_token => ChangePassword { user: account, has_password: true }.into(),
            3..6 if !is_token => IssueToken { user: account, expires_at: None, ..self.token() }.into(),
            0..7 => {
                let subject = Subject::User(secret.person);
                IssueGrant {
                    subject,
                    content: self.global_content_of(account),
                    ..issue_role("a", FIXER, Scope::Global)
                }
                .into()
            }
            7 => self.command_named("escalation.act", account, log),
            8 => self.help_desk_command(),
            _ => self.any_command(account, log),
        }
    }

    fn global_content_of(&mut self, account: UserId) -> Content {
        let grants = self.world.policy.grants_at_for(Scope::Global, Subject::User(account));
        let contents =
            grants.filter(|grant| grant.effect == Effect::Allow).map(|grant| match grant.content {
                ContentView::Role(role) => Content::Role(role),
                ContentView::Keys(keys) => Content::Keys(keys.iter().map(|key| (*key).clone()).collect()),
            });
        let contents: Vec<Content> = contents.chain([Content::Role(ids::role(FIXER))]).collect();
        self.rng.pick(&contents).clone()
    }
}
