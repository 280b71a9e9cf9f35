//! Generates a random command of every kind, by its name. A new command fails the search until it is generated here.
#![expect(clippy::panic, reason = "a command that is not generated stops the search at once")]

use super::{features, help_desks::EMPLOYEE};
use crate::{
    fixture::{SERVER_KEYS, SOON, TOMORROW, key},
    random_commands::{ACTORS, CommandGenerator, EXTRA_KEY, MODULE},
    undo::LoggedCommand,
};
use charter_commands::{offboarding::AccountEnd, *};
use charter_events::{
    BackupRestored, BackupTaken, GroupId, Hash, Namespace, ObjectTypeDefinition, Offset,
    PermissionDefinition, ProfileField, ProjectionRebuilt, SessionId, TokenId, UserId, UserKind,
};
use charter_policy::UserStatus;
use charter_testkit::{at, history::parsed, ids};

/// A namespace without objects, which can be removed.
pub(super) const SPARE_NAMESPACE: &str = "spare";
pub(super) const SPARE_TYPE: &str = "leftover";

/// The commands of the core that only the server sends.
const SENT_BY_SYSTEM: &[&str] = &[
    "escalation.expire",
    "escalation.record_notified",
    "grant.expire",
    "operations.record_backup",
    "operations.record_rebuild",
    "operations.record_restore",
    "user.erase",
];

/// Whether the server sends a command in the search. No user may.
pub(super) fn is_sent_by_system(name: &str) -> bool {
    SENT_BY_SYSTEM.contains(&name) || features::SENT_BY_SYSTEM.iter().any(|names| names.contains(&name))
}

/// The commands of the host's operator. No user may send them, and the search does not, because they make permanent
/// administrators.
pub(super) const SENT_BY_OPERATOR: &[&str] = &[
    "installation.create",
    "installation.recover_administrator",
    "installation.setup",
    "installation.upsert_core_catalog",
    "installation.change_format",
];

impl CommandGenerator {
    /// Generates a command of any kind. A reset link can't be used without having it.
    pub(super) fn any_command(&mut self, caller: UserId, log: &[LoggedCommand]) -> Command {
        let names: Vec<&str> =
            Command::NAMES.iter().copied().filter(|name| *name != "credential.use_reset_link").collect();
        let name = *self.rng.pick(&names);
        self.command_named(name, caller, log)
    }

    /// `log` contains the earlier commands, which can be undone.
    pub(super) fn command_named(&mut self, name: &str, caller: UserId, log: &[LoggedCommand]) -> Command {
        let command = match name.split('.').next().unwrap_or_default() {
            "installation" | "catalog" => self.installation_command(name),
            "role" | "group" => self.role_or_group_command(name),
            "object" | "grant" => self.object_or_grant_command(name),
            "user" => self.user_command(name),
            "credential" => self.credential_command(name),
            "operations" => self.operation_command(name),
            "escalation" => self.escalation_command(name, caller),
            "history" if name == "history.undo" => return self.undo(log).unwrap_or_else(|| self.batch()),
            "ceiling" => self.ceiling_command(name),
            "changes" => self.changes_command(name),
            "several" => Some(self.batch()),
            area => features::command(self, area, name),
        };
        let command =
            command.unwrap_or_else(|| panic!("the search for escalations does not generate `{name}`"));
        assert_eq!(command.name(), name);
        command
    }

    /// Generates a small batch with the kinds of commands that identity providers request.
    fn batch(&mut self) -> Command {
        let names =
            ["group.create", "group.add_member", "group.remove_member", "user.suspend", "user.suspend"];
        let count = self.rng.between(1, 4);
        let commands = (0..count).map(|_| {
            let name = *self.rng.pick(&names);
            self.command_named(name, UserId::UNKNOWN, &[])
        });
        CommandBatch::of(commands).into()
    }

    pub(super) fn undo(&mut self, log: &[LoggedCommand]) -> Option<Command> {
        let logged = log.get(self.rng.below(log.len()))?;
        Some(self.world.prepare(logged.try_undo().ok()?))
    }

    fn installation_command(&mut self, command: &str) -> Option<Command> {
        let user = self.new_or_existing_user();
        let name = self.name();
        Some(match command {
            "installation.create" => CreateInstallation { name: ids::shown("Mine") }.into(),
            "installation.upsert_core_catalog" => UpsertCoreCatalog {}.into(),
            "installation.change_format" => charter_commands::ChangeFormat {}.into(),
            "installation.setup" => Setup { user, profile: ids::profile(&name), has_password: true }.into(),
            "installation.recover_administrator" => {
                RecoverAdministrator { user: self.person(), profile: None, has_password: true }.into()
            }
            "catalog.apply" => self.catalog().into(),
            "catalog.apply_file" => self.catalog_file(),
            "catalog.remove_permissions" => {
                let keys =
                    SERVER_KEYS.iter().filter(|_| self.rng.percent(20)).map(|text| key(text)).collect();
                RemovePermissions { namespace: self.namespace(), keys }.into()
            }
            "catalog.remove_namespace" => {
                let namespace = if self.rng.percent(60) { parsed(SPARE_NAMESPACE) } else { self.namespace() };
                RemoveNamespace { namespace }.into()
            }
            "catalog.remove_type" if self.rng.percent(60) => {
                RemoveObjectType { namespace: parsed(SPARE_NAMESPACE), object_type: parsed(SPARE_TYPE) }
                    .into()
            }
            "catalog.remove_type" => {
                RemoveObjectType { namespace: self.namespace(), object_type: parsed("server") }.into()
            }
            _ => return None,
        })
    }

    fn namespace(&mut self) -> Namespace {
        if self.rng.percent(80) { parsed(MODULE) } else { Namespace::core() }
    }

    pub(super) fn catalog_file(&mut self) -> Command {
        let catalog = self.catalog();
        self.file_with(catalog).into()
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
        ApplyCatalog {
            namespace: self.namespace(),
            permissions,
            object_types: vec![server],
            container_types: Vec::new(),
        }
    }

    fn role_or_group_command(&mut self, command: &str) -> Option<Command> {
        let group = self.any_group();
        let user = self.any_user();
        let name = self.name();
        Some(match command {
            "role.create" => self.new_role().into(),
            "role.change" => {
                let add = self.items();
                let remove = self.items();
                ChangeRole { role: self.role(), name: Some(ids::shown(&name)), add, remove }.into()
            }
            "role.delete" => DeleteRole { role: self.role() }.into(),
            "group.create" => CreateGroup { slug: parsed(&name), name: ids::shown(&name) }.into(),
            "group.rename" => RenameGroup { group, name: ids::shown(&name) }.into(),
            "group.delete" => DeleteGroup { group }.into(),
            "group.add_member" => AddMember { group, user }.into(),
            "group.remove_member" => RemoveMember { group, user }.into(),
            "group.change_slug" => ChangeGroupSlug { group, slug: parsed(&name), name: None }.into(),
            "group.set_external_id" => {
                let external_id = self.rng.percent(70).then(|| parsed(&name));
                SetGroupExternalId { group, external_id }.into()
            }
            _ => return None,
        })
    }

    pub(crate) fn any_group(&mut self) -> GroupId {
        let groups: Vec<_> = self.world.policy.groups().map(|group| group.id).collect();
        self.rng.any(&groups).unwrap_or(ids::group("none"))
    }

    fn object_or_grant_command(&mut self, command: &str) -> Option<Command> {
        let object = self.object();
        let name = self.name();
        Some(match command {
            "object.create" => {
                let external_id = self.rng.percent(30).then(|| parsed(&name));
                CreateObject { external_id, ..self.new_object() }.into()
            }
            "object.rename" => {
                let external_id = self.rng.percent(40).then(|| Some(parsed(&name)));
                RenameObject { object, name: Some(ids::shown(&name)), external_id }.into()
            }
            "object.move" => MoveObject { object, parent: self.folder() }.into(),
            "object.transfer" => TransferObject { object, owner: self.any_user() }.into(),
            "object.set_inheritance" => SetInheritance { object, inherits: self.rng.percent(60) }.into(),
            "object.delete" => DeleteObject { object }.into(),
            "grant.issue" => self.grant().into(),
            "grant.revoke" => self.existing_grant().into(),
            "grant.expire" => ExpireGrants {}.into(),
            _ => return None,
        })
    }

    fn user_command(&mut self, command: &str) -> Option<Command> {
        let user = self.any_user();
        let name = self.name();
        let new = self.new_or_existing_user();
        let profile = ids::profile(&name);
        let kind_of_user = if self.rng.percent(70) { UserKind::Person } else { UserKind::Service };
        let has_password = kind_of_user == UserKind::Person;
        Some(match command {
            "user.register" => {
                RegisterUser { user: new, kind: kind_of_user, profile, has_password, has_address: false }
                    .into()
            }
            "user.invite" => InviteUser { user: new, kind: kind_of_user, profile }.into(),
            "user.accept_invitation" => AcceptInvitation { user, profile, has_password }.into(),
            "user.edit" if self.rng.percent(30) => self.relink().into(),
            "user.edit" => {
                let fields = [ProfileField::DisplayName, ProfileField::Email, ProfileField::ExternalId];
                let changed = vec![*self.rng.pick(&fields)];
                let kind = self.rng.percent(40).then_some(kind_of_user);
                // The tags are unchanged. Only the encrypted content differs.
                let profile = self.world.policy.user(user).and_then(|known| known.profile.cloned());
                EditUser { user, kind, profile, changed }.into()
            }
            "user.suspend" => SuspendUser { user }.into(),
            "user.reactivate" => ReactivateUser { user: self.user_with_status(UserStatus::Suspended) }.into(),
            "user.schedule_deletion" => {
                let times = [self.world.now.plus_seconds(1_800), at(SOON), at("2026-04-01T00:00:00Z")];
                ScheduleDeletion { user, erase_at: *self.rng.pick(&times) }.into()
            }
            "user.offboard" => self.offboarding(user).into(),
            "user.lock_out" => self.lock_out(user).into(),
            "user.accept_accounts" => {
                let keeper = if self.rng.percent(70) { ids::user("z") } else { self.person() };
                AcceptAccounts { keeper, accounts: vec![ids::user(EMPLOYEE), user] }.into()
            }
            "user.cancel_deletion" => {
                CancelDeletion { user: self.user_with_status(UserStatus::AwaitingDeletion) }.into()
            }
            "user.erase" => EraseUser { user: self.user_with_status(UserStatus::AwaitingDeletion) }.into(),
            "user.renew_invitation" => {
                let user = self.user_with_status(UserStatus::Invited);
                RenewInvitation { user, show_link: self.rng.percent(50) }.into()
            }
            "user.withdraw_invitation" => {
                WithdrawInvitation { user: self.user_with_status(UserStatus::Invited) }.into()
            }
            "user.hand_over" => HandOver { user, profile: None, has_password: self.rng.percent(80) }.into(),
            "user.confirm_identity" => ConfirmIdentity { user }.into(),
            _ => return None,
        })
    }

    fn offboarding(&mut self, user: UserId) -> OffboardUser {
        let successor = self.rng.percent(80).then(|| self.person());
        let deletion = AccountEnd::Delete(at("2026-04-01T00:00:00Z"));
        let account = *self.rng.pick(&[AccountEnd::Suspend, AccountEnd::Suspend, deletion]);
        OffboardUser { user, successor, account, keeps_issued_tokens: self.rng.percent(50) }
    }

    fn lock_out(&mut self, user: UserId) -> LockOut {
        match self.rng.below(3) {
            0 => LockOut::Account(user),
            1 => LockOut::Leaver {
                offboarding: self.offboarding(user),
                ends_credentials: self.rng.percent(50),
            },
            _ => LockOut::Members { group: self.any_group(), users: vec![user, self.person()] },
        }
    }

    fn credential_command(&mut self, command: &str) -> Option<Command> {
        let user = self.any_user();
        let session = SessionId::from(ids::token(&self.name()).as_uuid());
        Some(match command {
            "credential.change_password" => {
                ChangePassword { user, has_password: self.rng.percent(70) }.into()
            }
            "credential.issue_token" => {
                let permissions = self.rng.percent(50).then(|| self.items());
                IssueToken { user, permissions, ..self.token() }.into()
            }
            "credential.keep_token" => KeepToken { token: self.any_token() }.into(),
            "credential.revoke_token" => RevokeToken { token: self.any_token() }.into(),
            "credential.end_session" => EndSession { session, user, expires_at: at(TOMORROW) }.into(),
            "credential.end_sessions" => EndSessions { user }.into(),
            "credential.end_listed_sessions" => {
                let sessions = vec![EndSession { session, user, expires_at: at(TOMORROW) }];
                EndListedSessions { user: self.rng.any(&[Some(user), None]).flatten(), sessions }.into()
            }
            "credential.send_reset_link" => SendResetLink { user, show_link: self.rng.percent(50) }.into(),
            "credential.renew_token" => RenewToken.into(),
            _ => return None,
        })
    }

    fn any_token(&mut self) -> TokenId {
        let policy = &self.world.policy;
        let tokens: Vec<_> =
            policy.users().flat_map(|user| policy.tokens_of(user.id)).map(|token| token.id).collect();
        self.rng.any(&tokens).unwrap_or(ids::token("none"))
    }

    fn operation_command(&mut self, command: &str) -> Option<Command> {
        let projection = parsed("audit");
        let head = self.world.policy.version();
        let hash = Hash::default();
        let digest = Hash::default();
        let asked_by = Some(self.person());
        Some(match command {
            "operations.record_rebuild" => {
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
            "operations.record_backup" => {
                RecordBackup { taken: BackupTaken { head, hash, digest, asked_by } }.into()
            }
            "operations.record_restore" => {
                let restored = BackupRestored { head, hash, digest, complete: false };
                RecordRestore { restored, keeps_agents: false }.into()
            }
            "operations.correct_clock" => {
                let seconds_back = i64::try_from(self.rng.between(0, 120)).unwrap_or(0);
                charter_commands::CorrectClock {
                    to: self.world.now.saturating_add_micros(-seconds_back * 1_000_000),
                }
                .into()
            }
            "operations.rotate_keys" => {
                let rotation = charter_events::KeyRotated {
                    key: charter_events::KeyPurpose::Clients,
                    generation: 1,
                    overlap_until: None,
                    verifier_key: None,
                    replaced_verifier_key: None,
                };
                charter_commands::RotateKeys { rotations: vec![rotation] }.into()
            }
            "operations.skip_event" => {
                let number = self.rng.between(1, usize::try_from(head.get()).unwrap_or(1));
                let offset = Offset::new(number as u64).unwrap_or(head);
                SkipEvent { projection, offset }.into()
            }
            _ => return None,
        })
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
        if self.world.policy.user_count() < ACTORS.len() + 8 {
            ids::user(&self.name())
        } else {
            self.person()
        }
    }

    pub(super) fn name(&mut self) -> String {
        self.created_count += 1;
        format!("n{}", self.created_count)
    }
}
