//! Generates random commands of every kind. The frequent kinds are in `random_commands`; this module adds all others. A
//! new command does not compile until `command_number` includes it, and the test checks that every number occurs.

use crate::{
    fixture::{SERVER_KEYS, SOON, TOMORROW, key, patterns},
    random_commands::{ACTORS, CommandGenerator, EXTRA_KEY, MODULE},
    undo::LoggedCommand,
};
use charter_commands::*;
use charter_events::{
    BackupRestored, BackupTaken, GroupId, Hash, Namespace, ObjectTypeDefinition, Offset, Pattern,
    PermissionDefinition, ProfileField, ProjectionRebuilt, SessionId, TokenId, UserId, UserKind,
};
use charter_policy::{Caller, UserStatus};
use charter_testkit::{at, history::parsed, ids};

/// The number of command kinds.
pub(crate) const COMMAND_KINDS: usize = 50;

/// Returns the number of a command. A new command takes the next one, and [`CommandGenerator::command_of_kind`] must
/// generate it.
pub(crate) const fn command_number(command: &Command) -> usize {
    match command {
        Command::CreateInstallation(_) => 0,
        Command::UpsertCoreCatalog(_) => 1,
        Command::Setup(_) => 2,
        Command::RecoverAdministrator(_) => 3,
        Command::ApplyCatalog(_) => 4,
        Command::RemovePermissions(_) => 5,
        Command::CreateRole(_) => 6,
        Command::ChangeRole(_) => 7,
        Command::DeleteRole(_) => 8,
        Command::CreateGroup(_) => 9,
        Command::RenameGroup(_) => 10,
        Command::DeleteGroup(_) => 11,
        Command::AddMember(_) => 12,
        Command::RemoveMember(_) => 13,
        Command::CreateObject(_) => 14,
        Command::RenameObject(_) => 15,
        Command::MoveObject(_) => 16,
        Command::TransferObject(_) => 17,
        Command::SetInheritance(_) => 18,
        Command::DeleteObject(_) => 19,
        Command::IssueGrant(_) => 20,
        Command::RevokeGrant(_) => 21,
        Command::ExpireGrants(_) => 22,
        Command::RegisterUser(_) => 23,
        Command::InviteUser(_) => 24,
        Command::AcceptInvitation(_) => 25,
        Command::EditUser(_) => 26,
        Command::SuspendUser(_) => 27,
        Command::ReactivateUser(_) => 28,
        Command::ScheduleDeletion(_) => 29,
        Command::CancelDeletion(_) => 30,
        Command::EraseUser(_) => 31,
        Command::ChangePassword(_) => 32,
        Command::IssueToken(_) => 33,
        Command::RevokeToken(_) => 34,
        Command::EndSession(_) => 35,
        Command::EndSessions(_) => 36,
        Command::RecordRebuild(_) => 37,
        Command::RecordBackup(_) => 38,
        Command::RecordRestore(_) => 39,
        Command::SkipEvent(_) => 40,
        Command::Undo(_) => 41,
        Command::SetGroupExternalId(_) => 42,
        Command::RenewInvitation(_) => 43,
        Command::WithdrawInvitation(_) => 44,
        Command::CommandBatch(_) => 45,
        Command::SendResetLink(_) => 46,
        Command::RenewToken(_) => 47,
        Command::ConfirmIdentity(_) => 48,
        Command::ChangeGroupSlug(_) => 49,
        // Those of modules, agents, apps and escalations need their own state, and have their own cases.
        _ => COMMAND_KINDS,
    }
}

impl CommandGenerator {
    /// Returns the next caller and their command. `log` contains the earlier commands, which can be undone.
    pub(crate) fn next_command(&mut self, log: &[LoggedCommand]) -> (Caller, Command) {
        let (actor, usual) = self.next();
        let command = match self.rng.below(100) {
            0..50 => usual,
            50..62 => self.undo(log).unwrap_or(usual),
            _ => {
                let kind = self.rng.below(COMMAND_KINDS);
                self.command_of_kind(kind, log).unwrap_or(usual)
            }
        };
        (self.caller(actor, &command), command)
    }

    /// Sometimes the caller uses a token with limited permissions. Catalog commands often come from the module.
    fn caller(&mut self, actor: UserId, command: &Command) -> Caller {
        let catalog = matches!(command, Command::ApplyCatalog(_) | Command::RemovePermissions(_));
        if catalog && self.rng.percent(60) {
            return Caller::Module(parsed(MODULE));
        }
        let tokens: Vec<_> = self.world.policy.tokens_of(actor).map(|token| token.id).collect();
        let token = self.rng.any(&tokens);
        let renews = matches!(command, Command::RenewToken(_));
        if !self.rng.percent(12) {
            let token = token.filter(|_| renews || self.rng.percent(5));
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

    /// Generates a command of this kind. Returns `None` if it is an undo and nothing can be undone.
    fn command_of_kind(&mut self, kind: usize, log: &[LoggedCommand]) -> Option<Command> {
        let command = match kind {
            0..=5 => self.installation_command(kind),
            6..=13 => self.role_or_group_command(kind),
            14..=22 => self.object_or_grant_command(kind),
            23..=31 => self.user_command(kind),
            32..=36 => self.credential_command(kind),
            37..=40 => self.operation_command(kind),
            41 => self.undo(log)?,
            42 | 49 => self.role_or_group_command(kind),
            43 | 44 => self.user_command(kind),
            46 => SendResetLink { user: self.any_user(), show_link: self.rng.percent(50) }.into(),
            47 => RenewToken.into(),
            48 => ConfirmIdentity { user: self.any_user() }.into(),
            _ => self.batch(),
        };
        assert_eq!(command_number(&command), kind, "{command:?} is not number {kind}");
        Some(command)
    }

    /// Generates a small batch with the kinds of commands that identity providers request.
    fn batch(&mut self) -> Command {
        let count = self.rng.between(1, 4);
        let commands = (0..count).map(|_| match self.rng.between(9, 13) {
            kind @ (9 | 12 | 13) => self.role_or_group_command(kind),
            _ => self.user_command(27),
        });
        CommandBatch::of(commands).into()
    }

    fn undo(&mut self, log: &[LoggedCommand]) -> Option<Command> {
        let logged = log.get(self.rng.below(log.len()))?;
        Some(self.world.prepare(logged.try_undo().ok()?))
    }

    fn installation_command(&mut self, kind: usize) -> Command {
        let user = self.new_or_existing_user();
        let name = self.name();
        match kind {
            0 => CreateInstallation { name: ids::shown("Mine") }.into(),
            1 => UpsertCoreCatalog {}.into(),
            2 => Setup { user, profile: ids::profile(&name), has_password: true }.into(),
            3 => RecoverAdministrator { user: self.person(), profile: None, has_password: true }.into(),
            4 => self.catalog().into(),
            _ => {
                let keys =
                    SERVER_KEYS.iter().filter(|_| self.rng.percent(20)).map(|text| key(text)).collect();
                RemovePermissions { namespace: self.namespace(), keys }.into()
            }
        }
    }

    fn namespace(&mut self) -> Namespace {
        if self.rng.percent(80) { parsed(MODULE) } else { Namespace::core() }
    }

    /// Returns the document of the module, sometimes without a key and sometimes with a new one.
    fn catalog(&mut self) -> ApplyCatalog {
        let keep = |text: &&&str| ["read", "create", "manage"].iter().any(|action| text.ends_with(action));
        let mut keys: Vec<_> =
            SERVER_KEYS.iter().filter(|text| keep(text) || self.rng.percent(85)).copied().collect();
        if self.rng.percent(40) {
            keys.push(EXTRA_KEY);
        }
        let permission = |text: &&str| PermissionDefinition {
            key: key(text),
            description: ids::shown(text),
            object_types: vec![parsed("server")],
        };
        let action = |action: &str| key(&format!("{MODULE}.server.{action}"));
        let server = ObjectTypeDefinition {
            name: parsed("server"),
            read: action("read"),
            create: action("create"),
            manage: action("manage"),
            aliases: Vec::new(),
        };
        let permissions = keys.iter().map(permission).collect();
        ApplyCatalog { namespace: self.namespace(), permissions, object_types: vec![server] }
    }

    fn role_or_group_command(&mut self, kind: usize) -> Command {
        let (group, user, name) = (self.any_group(), self.any_user(), self.name());
        match kind {
            6 => self.new_role().into(),
            7 => {
                let (add, remove) = (self.items(), self.items());
                ChangeRole { role: self.role(), name: Some(ids::shown(&name)), add, remove }.into()
            }
            8 => DeleteRole { role: self.role() }.into(),
            9 => CreateGroup { slug: parsed(&name), name: ids::shown(&name) }.into(),
            10 => RenameGroup { group, name: ids::shown(&name) }.into(),
            11 => DeleteGroup { group }.into(),
            12 => AddMember { group, user }.into(),
            13 => RemoveMember { group, user }.into(),
            49 => ChangeGroupSlug { group, slug: parsed(&name), name: None }.into(),
            _ => {
                let external_id = self.rng.percent(70).then(|| parsed(&name));
                SetGroupExternalId { group, external_id }.into()
            }
        }
    }

    fn any_group(&mut self) -> GroupId {
        let groups: Vec<_> = self.world.policy.groups().map(|group| group.id).collect();
        self.rng.any(&groups).unwrap_or(ids::group("none"))
    }

    fn object_or_grant_command(&mut self, kind: usize) -> Command {
        let (object, name) = (self.object(), self.name());
        match kind {
            14 => {
                let external_id = self.rng.percent(30).then(|| parsed(&name));
                CreateObject { external_id, ..self.new_object() }.into()
            }
            15 => {
                let external_id = self.rng.percent(40).then(|| Some(parsed(&name)));
                RenameObject { object, name: Some(ids::shown(&name)), external_id }.into()
            }
            16 => MoveObject { object, parent: self.folder() }.into(),
            17 => TransferObject { object, owner: self.any_user() }.into(),
            18 => SetInheritance { object, inherits: self.rng.percent(60) }.into(),
            19 => DeleteObject { object }.into(),
            20 => self.grant().into(),
            21 => self.existing_grant().into(),
            _ => ExpireGrants {}.into(),
        }
    }

    fn user_command(&mut self, kind: usize) -> Command {
        let (user, name) = (self.any_user(), self.name());
        let (new, profile) = (self.new_or_existing_user(), ids::profile(&name));
        let kind_of_user = if self.rng.percent(70) { UserKind::Person } else { UserKind::Service };
        let has_password = kind_of_user == UserKind::Person;
        match kind {
            23 => RegisterUser { user: new, kind: kind_of_user, profile, has_password }.into(),
            24 => InviteUser { user: new, kind: kind_of_user, profile }.into(),
            25 => AcceptInvitation { user, profile, has_password }.into(),
            26 if self.rng.percent(30) => self.relink().into(),
            26 => {
                let fields = [ProfileField::DisplayName, ProfileField::Email, ProfileField::ExternalId];
                let changed = vec![*self.rng.pick(&fields)];
                let kind = self.rng.percent(40).then_some(kind_of_user);
                // The tags are unchanged. Only the encrypted content differs.
                let profile = self.world.policy.user(user).and_then(|known| known.profile.cloned());
                EditUser { user, kind, profile, changed }.into()
            }
            27 => SuspendUser { user }.into(),
            28 => ReactivateUser { user: self.user_with_status(UserStatus::Suspended) }.into(),
            29 => {
                let time = *self.rng.pick(&[SOON, TOMORROW, "2026-04-01T00:00:00Z"]);
                ScheduleDeletion { user, erase_at: at(time) }.into()
            }
            30 => CancelDeletion { user: self.user_with_status(UserStatus::AwaitingDeletion) }.into(),
            31 => EraseUser { user }.into(),
            43 => {
                let user = self.user_with_status(UserStatus::Invited);
                RenewInvitation { user, show_link: self.rng.percent(50) }.into()
            }
            _ => WithdrawInvitation { user: self.user_with_status(UserStatus::Invited) }.into(),
        }
    }

    fn credential_command(&mut self, kind: usize) -> Command {
        let user = self.any_user();
        let session = SessionId::from(ids::token(&self.name()).as_uuid());
        match kind {
            32 => ChangePassword { user, has_password: self.rng.percent(70) }.into(),
            33 => {
                let permissions = self.rng.percent(50).then(|| self.items());
                IssueToken { user, permissions, ..self.token() }.into()
            }
            34 => RevokeToken { token: self.any_token() }.into(),
            35 => EndSession { session, user, expires_at: at(TOMORROW) }.into(),
            _ => EndSessions { user }.into(),
        }
    }

    fn any_token(&mut self) -> TokenId {
        let policy = &self.world.policy;
        let tokens: Vec<_> =
            policy.users().flat_map(|user| policy.tokens_of(user.id)).map(|token| token.id).collect();
        self.rng.any(&tokens).unwrap_or(ids::token("none"))
    }

    fn operation_command(&mut self, kind: usize) -> Command {
        let (projection, head, hash, digest) =
            (parsed("audit"), self.world.policy.version(), Hash::default(), Hash::default());
        let asked_by = Some(self.person());
        match kind {
            37 => {
                let rebuilt = ProjectionRebuilt {
                    projection,
                    version: 1,
                    generation: 2,
                    up_to: head,
                    digest,
                    asked_by,
                    differed: false,
                };
                RecordRebuild { rebuilt }.into()
            }
            38 => RecordBackup { taken: BackupTaken { head, hash, digest, asked_by } }.into(),
            39 => RecordRestore { restored: BackupRestored { head, hash, digest } }.into(),
            _ => {
                let number = self.rng.between(1, usize::try_from(head.get()).unwrap_or(1));
                let offset = Offset::new(number as u64).unwrap_or(head);
                SkipEvent { projection, offset }.into()
            }
        }
    }

    /// Returns an initial user, a user created later, or the administrator.
    fn any_user(&mut self) -> UserId {
        if self.rng.percent(60) {
            return self.person();
        }
        let users: Vec<_> = self.world.policy.users().map(|user| user.id).collect();
        self.rng.any(&users).unwrap_or(ids::user("a"))
    }

    fn user_with_status(&mut self, status: UserStatus) -> UserId {
        let users = self.world.policy.users().filter(|user| user.status == status);
        let users: Vec<_> = users.map(|user| user.id).collect();
        self.rng.any(&users).unwrap_or_else(|| self.any_user())
    }

    /// Creates a new user while there are few, so that the world stays small.
    fn new_or_existing_user(&mut self) -> UserId {
        if self.world.policy.user_count() < ACTORS.len() + 5 {
            ids::user(&self.name())
        } else {
            self.person()
        }
    }

    fn name(&mut self) -> String {
        self.created_count += 1;
        format!("n{}", self.created_count)
    }
}
