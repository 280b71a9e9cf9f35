//! An installation with its staff and its hostile users, and the naive model of its log.

use super::{commands::allow, rules::Rules, tally::Tally};
use crate::support::{Api, Reply};
use charter_commands::*;
use charter_control::{Clock, CommandError, Config, NewUser, Receipt, Request, RequestMeta};
use charter_events::{GroupId, ObjectId, Offset, Profile, Scope, Subject, Timestamp, UserId, UserKind, Via};
use charter_policy::{Caller, UserStatus};
use charter_testkit::{Rng, history::parsed, ids};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

/// The directory holds nothing of what its users hold, so that the guards refuse many of its changes.
const DIRECTORY: [&str; 9] = [
    "core.group.create",
    "core.group.edit",
    "core.group.manage",
    "core.group.read",
    "core.user.create",
    "core.user.delete",
    "core.user.edit",
    "core.user.read",
    "core.user.suspend",
];
const HELP_DESK: [&str; 5] =
    ["core.group.manage", "core.group.read", "core.user.edit", "core.user.read", "core.user.suspend"];
const MANAGER: [&str; 4] =
    ["core.group.manage", "core.group.read", "core.user.read", "minecraft.server.read"];
const EVERYDAY_KEYS: [&str; 5] =
    ["core.folder.create", "core.group.read", "core.role.read", "core.user.read", "minecraft.server.create"];

#[derive(Default)]
pub(super) struct ManualClock(AtomicU32);

impl ManualClock {
    pub(super) fn advance(&self, seconds: u32) {
        self.0.fetch_add(seconds, Ordering::SeqCst);
    }
}

impl Clock for ManualClock {
    fn now(&self) -> Timestamp {
        Timestamp::default().plus_seconds(1_780_000_000 + self.0.load(Ordering::SeqCst))
    }
}

/// An account that takes access away. Hostile users may deny, share with and transfer to the staff, but they leave the
/// staff's accounts and first grants alone: a user who may suspend the help desk can stop it by right.
#[derive(Clone)]
pub(super) struct Staff {
    pub(super) id: UserId,
    pub(super) token: String,
    pub(super) keys: &'static [&'static str],
}

impl Staff {
    async fn new(api: &Api, name: &str, kind: UserKind, keys: &'static [&'static str]) -> Self {
        let administrator = api.id_of("ada");
        let id = register(api, administrator, name, kind).await;
        api.grant(&format!("user:{name}"), keys, "global").await;
        let issuer = if kind == UserKind::Service { administrator } else { id };
        Self { id, token: api.issue_token(issuer, id, None).await.secret.expose().to_owned(), keys }
    }
}

pub(super) struct World {
    pub(super) api: Api,
    pub(super) rules: Rules,
    pub(super) tally: Tally,
    pub(super) rng: Rng,
    pub(super) clock: Arc<ManualClock>,
    pub(super) administrator: Staff,
    pub(super) directory: Staff,
    pub(super) help_desk: Staff,
    pub(super) manager: Staff,
    /// All accounts other than those of the staff. Each of these users is hostile, and may have to leave.
    pub(super) users: Vec<UserId>,
    /// The secret of each invited user's link.
    pub(super) invitations: BTreeMap<UserId, String>,
    pub(super) home: ObjectId,
    /// The last event of the setup. No hostile user undoes the setup.
    pub(super) set_up_at: Offset,
    seed: u64,
    read_up_to: Offset,
    name_count: u32,
}

pub(super) const fn meta() -> RequestMeta {
    RequestMeta::new(Via::Cli)
}

pub(super) fn profile(name: &str) -> Profile {
    Profile {
        username: parsed(name),
        display_name: None,
        email: Some(format!("{name}@example.org")),
        login_name: Some(format!("{name}@example.org")),
        external_id: None,
        identity: None,
    }
}

/// Adds the container type `rack`, which has the keys of a server.
async fn register_racks(api: &Api) {
    let mut catalog = crate::support::catalog();
    let mut rack = catalog["object_types"][0].clone();
    rack["name"] = json!("rack");
    rack["container"] = json!(true);
    catalog["object_types"].as_array_mut().unwrap().push(rack);
    api.admin("PUT", "/catalog/minecraft", catalog).await.ok(200);
}

async fn register(api: &Api, creator: UserId, name: &str, kind: UserKind) -> UserId {
    let mut profile = profile(name);
    if kind == UserKind::Service {
        profile.email = None;
        profile.login_name = None;
    } else {
        // Outside SCIM, only the external ids that a service has given show that it is a directory.
        profile.external_id = Some(format!("id-of-{name}").parse().unwrap());
    }
    let new = NewUser { kind, profile, password: None };
    let receipt = api.control.accounts().register_user(Caller::of(creator), new, meta()).await.unwrap();
    UserId::new(receipt.created.unwrap())
}

impl World {
    pub(super) async fn new(seed: u64, limits: Limits, tally: Tally) -> Self {
        let clock = Arc::new(ManualClock::default());
        let config = Config::default().with(|config| {
            config.engine.clock = clock.clone();
            config.engine.limits = limits;
            config.engine.verify_every = None;
            // The search reads no table, and runs the housekeeping itself so that a seed always gives the same world.
            config.projector.projections.clear();
            config.housekeeping_every = Duration::from_secs(3_600);
        });
        let api = Api::populated_with(config).await;
        register_racks(&api).await;
        let ada = api.id_of("ada");
        let home = api.control.policy().objects().find(|object| object.is_container()).unwrap().id;
        let mut world = Self {
            administrator: Staff { id: ada, token: api.token(ada, None).await, keys: &[] },
            directory: Staff::new(&api, "directory", UserKind::Service, &DIRECTORY).await,
            help_desk: Staff::new(&api, "helen", UserKind::Person, &HELP_DESK).await,
            manager: Staff::new(&api, "lea", UserKind::Person, &MANAGER).await,
            rules: Rules::default(),
            rng: Rng::new(seed),
            users: Vec::new(),
            invitations: BTreeMap::new(),
            set_up_at: api.head(),
            read_up_to: Offset::ZERO,
            name_count: 0,
            api,
            tally,
            clock,
            home,
            seed,
        };
        world.populate().await;
        world.set_up_at = world.api.head();
        world
    }

    /// The administrator creates half of the people, because an account of the directory can't become privileged.
    async fn populate(&mut self) {
        let administrator = self.administrator.id;
        for creator in [administrator, self.directory.id].repeat(4) {
            let name = self.new_name();
            self.users.push(register(&self.api, creator, &name, UserKind::Person).await);
        }
        self.users.push(register(&self.api, administrator, "robot", UserKind::Service).await);
        self.submit(administrator, DeclareHome { folder: self.home }).await.unwrap();
        for _ in 0..2 {
            let provisioned = self.new_group(false);
            self.submit(self.directory.id, provisioned).await.unwrap();
            for is_in_home in [true, false] {
                let group = self.new_group(is_in_home);
                self.submit(administrator, group).await.unwrap();
            }
        }
        self.bring_users_back().await;
        if self.seed % 2 == 1 {
            self.add_application().await;
        }
    }

    /// Adds an application that acts for the staff's groups, and archives its folder with a ceiling that binds them.
    async fn add_application(&mut self) {
        let groups = self.rules.model.groups.iter().map(|group| group.id);
        let groups: Vec<GroupId> =
            groups.filter(|group| self.rules.scope_of(*group) == Scope::Global).take(3).collect();
        let catalog = json!({"permissions": [{"key": "wiki.page.edit", "object_types": ["folder"]}]});
        let new = json!({"name": "wiki", "folder": "wiki", "catalog": catalog, "acts_for": groups});
        let created = self.api.admin("POST", "/integrations", new).await.ok(201).body;
        let archive = json!({"scope": "folder:wiki", "slug": "archived", "permissions": ["wiki.page.edit"], "binds": groups});
        let changes = json!({"changes": [{"ceiling": archive}]});
        self.api.by(created["secret"].as_str().unwrap(), "POST", "/changes", changes).await.ok(200);
        self.read_log().await;
    }

    pub(super) async fn end(self) -> Tally {
        self.api.control.stop_tasks().await;
        self.tally
    }

    /// Restores the users who were stopped, so that the world does not die out. Only a full limit can refuse the grant.
    pub(super) async fn bring_users_back(&mut self) {
        let administrator = self.administrator.id;
        for user in self.users.clone() {
            if self.status(user) == UserStatus::AwaitingDeletion {
                self.restore(CancelDeletion { user }.into()).await;
            }
            if self.status(user) == UserStatus::Suspended {
                self.restore(ReactivateUser { user }.into()).await;
            }
            if self.status(user) == UserStatus::Erased {
                self.users.retain(|other| *other != user);
                self.invitations.remove(&user);
            } else if self.rules.grants_of(Subject::User(user)).all(|grant| grant.scope != Scope::Global) {
                let grant = allow(Subject::User(user), &EVERYDAY_KEYS, Scope::Global);
                if let Err(refusal) = self.submit(administrator, grant).await {
                    assert_eq!(refusal.code(), Code::LimitExceeded.as_str());
                }
            }
        }
    }

    async fn restore(&mut self, command: Command) {
        if let Err(refusal) = self.submit(self.administrator.id, command).await {
            self.add_fault("the administrator can't restore a user".to_owned(), &refusal.to_string());
        }
    }

    /// Lets a user create more objects than an offboarding takes, and deny their group on each of those objects.
    pub(super) async fn add_hoarder(&mut self) -> UserId {
        let hoarder = self.users[1];
        let creation = CreateObject {
            object_type: parsed("server"),
            external_id: None,
            name: ids::shown("Mine"),
            parent: None,
        };
        let creations: Vec<Command> = vec![creation.into(); offboarding::OFFBOARDING_SUBCOMMANDS_MAX + 1];
        self.submit_in_batches(hoarder, &creations).await;
        let group = Subject::Group(self.provisioned_group());
        let deny = |object| {
            let grant = allow(group, &["minecraft.server.restart"], Scope::Object(object));
            IssueGrant { effect: charter_events::Effect::Deny, ..grant }.into()
        };
        let denies: Vec<Command> = self.rules.objects_of(hoarder).into_iter().map(deny).collect();
        self.submit_in_batches(hoarder, &denies).await;
        hoarder
    }

    async fn submit_in_batches(&mut self, caller: UserId, commands: &[Command]) {
        for batch in commands.chunks(BATCH_COMMANDS_MAX) {
            self.submit(caller, CommandBatch::of(batch.iter().cloned())).await.unwrap();
        }
    }

    fn provisioned_group(&self) -> GroupId {
        self.rules.model.groups[0].id
    }

    pub(super) async fn join_provisioned_group(&mut self, user: UserId) {
        self.submit(self.administrator.id, AddMember { group: self.provisioned_group(), user })
            .await
            .unwrap();
    }

    pub(super) async fn submit(
        &mut self,
        caller: UserId,
        command: impl Into<Command>,
    ) -> Result<Receipt, CommandError> {
        let result = self.api.control.submit(Request::new(Caller::of(caller), command.into(), meta())).await;
        self.read_log().await;
        result
    }

    pub(super) async fn call(&mut self, caller: &Staff, method: &str, path: &str, body: Value) -> Reply {
        let reply = self.api.by(&caller.token, method, path, body).await;
        assert!(
            reply.status < 500 && reply.status != 401,
            "world {}: {method} {path}: {}",
            self.seed,
            reply.text
        );
        self.read_log().await;
        reply
    }

    pub(super) async fn scim(&mut self, method: &str, path: &str, body: Value) -> Reply {
        self.call(&self.directory.clone(), method, &format!("/scim/v2/{path}"), body).await
    }

    pub(super) async fn scim_patch(&mut self, path: &str, operations: Value) -> Reply {
        let body =
            json!({"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": operations});
        self.scim("PATCH", path, body).await
    }

    /// Brings the naive model to the head of the log.
    pub(super) async fn read_log(&mut self) {
        self.rules.now = self.clock.now();
        while self.read_up_to < self.api.head() {
            for stored in self.api.control.events(self.read_up_to, 1_000).await.unwrap() {
                self.rules.apply(&stored.command.actor, &stored.decode().unwrap());
                self.read_up_to = stored.offset;
            }
        }
    }

    pub(super) fn status(&self, user: UserId) -> UserStatus {
        self.api.control.policy().user(user).unwrap().status
    }

    /// Whether SCIM shows the user.
    pub(super) fn is_in_directory(&self, user: UserId) -> bool {
        self.rules.is_person(user)
            && !matches!(self.status(user), UserStatus::AwaitingDeletion | UserStatus::Erased)
    }

    pub(super) fn new_name(&mut self) -> String {
        self.name_count += 1;
        format!("n{}", self.name_count)
    }

    pub(super) fn add_fault(&mut self, kind: String, response: &str) {
        self.tally.add_fault(kind, format!("world {}, offset {}: {response}", self.seed, self.read_up_to));
    }
}
