//! The commands that people send rarely, and that need a module, a node or an application in a certain state. Each
//! world ends with all of them. They go to the control plane directly, because many of their routes need real programs.

use super::world::World;
use crate::support::PASSWORD;
use charter_commands::{
    AbandonUninstall, AcceptAccounts, AddFactor, AgentReport, ApplyCatalog, ApplyChanges,
    ApplyGuardedChanges, CancelJob, Command, ConfirmIdentity, ConfirmRows, CorrectClock, EditUser,
    EndSession, EnrollAgent, FactorChoice, InstallModule, IssueBootstrapToken, KeepToken, LinkCluster,
    PlannedSwitch, QueueJob, RecordModuleAction, RecoverAdministrator, RemoveFactors, RemoveIntegration,
    RemoveNamespace, RemoveObjectType, RemovePermissions, RenewToken, RepairDifferences, ReportAgent,
    RequestRotation, RequestUninstall, RevokeAgent, ScheduleDeletion, SkipEvent, StartDeploy, StartSync,
    StateRevision, UpgradeModule,
    goals::{CustomerGoal, Goal, ObjectName, UserRemoval, Withholding},
};
use charter_control::{CredentialCheck, Request, RequestMeta};
use charter_events::{
    AgentCertificate, AgentConnection, AgentRuntime, FactorKind, Hash, IntegrationRow, JobOrder, ModuleActed,
    ModuleHost, ModuleRelease, ObjectId, ObjectTypeDefinition, PermissionDefinition, Scope, UserId, Via,
};
use charter_policy::Caller;
use charter_store::{CredentialKind, CredentialRow, SignInMethod, SignInOrigin};
use charter_testkit::{history::parsed, ids};
use serde_json::{Value, json};
use std::sync::Arc;
use uuid::Uuid;

const HOST: ModuleHost = ModuleHost { server: Uuid::nil(), address: None };

/// Returns a catalog with one type, its three permissions, and the permission `use`.
fn catalog_of(namespace: &str, object_type: &str) -> ApplyCatalog {
    let key = |action: &str| parsed(&format!("{namespace}.{object_type}.{action}"));
    let permission = |action| PermissionDefinition {
        key: key(action),
        description: parsed(action),
        object_types: vec![parsed(object_type)],
    };
    let definition = ObjectTypeDefinition {
        name: parsed(object_type),
        read: key("read"),
        create: key("create"),
        manage: key("manage"),
        aliases: Vec::new(),
    };
    ApplyCatalog {
        namespace: parsed(namespace),
        permissions: ["create", "manage", "read", "use"].map(permission).into(),
        object_types: vec![definition],
        container_types: Vec::new(),
    }
}

fn release(version: &str) -> ModuleRelease {
    ModuleRelease {
        title: parsed("Games"),
        version: parsed(version),
        path: "/games".into(),
        digest: Hash::ZERO,
        needs_data_folder: false,
    }
}

fn folder(key: &str) -> ObjectName {
    ObjectName { object_type: parsed("folder"), key: parsed(key) }
}

fn group_item(slug: &str) -> Goal {
    Goal::Group { slug: parsed(slug), name: None, members: None }
}

impl World {
    pub(super) async fn send_rare_commands(&mut self) {
        let ada = Caller::of(self.staff[0]);
        self.about_catalogs(&ada).await;
        self.about_accounts(&ada).await;
        self.about_application(&ada).await;
        self.about_cluster(&ada).await;
        self.about_module_and_node(&ada).await;
        self.about_operations(&ada).await;
    }

    /// Sends a command, as a person with a fresh proof if the caller is one. Returns what the command created.
    async fn submit(&mut self, caller: &Caller, command: impl Into<Command>) -> Uuid {
        let command = command.into();
        let name = command.name();
        let proof = caller.user().filter(|_| caller.token().is_none()).map(|user| self.fresh_session(user));
        let meta = RequestMeta { credential: proof, ..RequestMeta::new(Via::Api) };
        let head = self.api.head();
        let receipt = self.api.control.submit(Request::new(caller.clone(), command, meta)).await;
        let receipt = receipt.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert!(receipt.last > head, "{name} changed nothing");
        self.read_log("").await;
        receipt.created.unwrap_or_default()
    }

    /// Sends a command, and expects a sentence for it.
    async fn expect<C: Into<Command>>(&mut self, caller: &Caller, command: C, sentence: &str) -> Uuid {
        let created = self.submit(caller, command).await;
        self.sent.insert(self.api.head().get(), sentence.to_owned());
        self.tally.rare.extend(std::any::type_name::<C>().rsplit("::").next());
        created
    }

    fn fresh_session(&self, user: UserId) -> CredentialCheck {
        let proved_at = Some(self.now());
        CredentialCheck(Arc::new(CredentialRow {
            kind: CredentialKind::Session,
            id: Uuid::nil(),
            user,
            created_at: self.now(),
            expires_at: None,
            created_at_version: self.api.head(),
            last_used: None,
            origin: Some(SignInOrigin {
                method: SignInMethod::Password,
                address: None,
                user_agent: None,
                proved_at,
            }),
            recipient_tag: None,
        }))
    }

    /// Prepares a command with a request of the first administrator. `username` is that of a new account.
    async fn prepare(&mut self, path: &str, body: Value, username: &str) -> Value {
        let session = self.new_session_of(self.staff[0]).await;
        self.prepare_as(&session, path, body, username).await
    }

    async fn prepare_as(&mut self, secret: &str, path: &str, body: Value, username: &str) -> Value {
        let reply = self.api.call("POST", path).by(secret).header("if-match", "*").json(&body).send().await;
        assert!(reply.status < 300, "{path}: {}", reply.text);
        self.read_log(username).await;
        reply.body
    }

    async fn prepare_object(&mut self, object_type: &str, key: &str) -> ObjectId {
        let body = json!({"type": object_type, "external_id": key, "name": key});
        super::world::id_in(&self.prepare("/objects", body, "").await["id"])
    }

    async fn about_catalogs(&mut self, ada: &Caller) {
        let namespace = || parsed("wiki");
        self.submit(ada, catalog_of("wiki", "page")).await;
        let removal = RemovePermissions { namespace: namespace(), keys: vec![parsed("wiki.page.use")] };
        self.expect(ada, removal, "ada removed permissions: *wiki.page.use*").await;
        let removal = RemoveObjectType { namespace: namespace(), object_type: parsed("page") };
        self.expect(ada, removal, "ada removed object types: *page*").await;
        self.submit(ada, catalog_of("wiki", "page")).await;
        self.expect(
            ada,
            RemoveNamespace { namespace: namespace() },
            "ada removed permissions: *wiki.page.read*",
        )
        .await;
    }

    async fn about_accounts(&mut self, ada: &Caller) {
        let max = self.new_administrator("olga").await;
        self.prepare_as(&max, "/users", json!({"username": "nils"}), "nils").await;
        self.prepare_as(&max, "/users", json!({"username": "robot", "kind": "service"}), "robot").await;
        self.prepare_as(&max, "/users/robot/tokens", json!({"name": "nightly"}), "").await;
        self.prepare_as(&max, "/users", json!({"username": "ines"}), "ines").await;
        let [olga, nils, robot, ines] = ["olga", "nils", "robot", "ines"].map(|name| self.api.id_of(name));
        self.link_identity(olga, ines).await;
        self.prepare("/users/olga/suspend", json!({}), "").await;

        let token = self.api.control.policy().tokens_of(robot).next().unwrap().id;
        self.expect(ada, KeepToken { token }, "ada kept a token of robot that an inactive user had issued")
            .await;
        let with_token = Caller::User { id: robot, ceiling: None, token: Some(token) };
        self.expect(&with_token, RenewToken, "robot renewed a token of robot").await;
        self.expect(
            ada,
            AcceptAccounts { keeper: olga, accounts: vec![nils] },
            "ada accepted the account of nils",
        )
        .await;
        self.expect(ada, ConfirmIdentity { user: ines }, "ada handed over the account of ines").await;

        let own = Caller::of(nils);
        let factor = AddFactor {
            factor: Uuid::from_u128(1).into(),
            kind: FactorKind::Passkey,
            recovery_codes: Some(Uuid::from_u128(2).into()),
        };
        self.expect(&own, factor, "nils: added a passkey (user:nils)").await;
        self.expect(
            ada,
            RemoveFactors { user: nils, which: FactorChoice::All },
            "ada: removed a passkey (user:nils)",
        )
        .await;
        let session = EndSession {
            session: Uuid::from_u128(1).into(),
            user: nils,
            expires_at: self.now().plus_seconds(60),
        };
        self.expect(&own, session, "nils ended a session of nils").await;
    }

    /// Returns a session of the new administrator.
    async fn new_administrator(&mut self, name: &str) -> String {
        self.prepare("/users", json!({"username": name}), name).await;
        let promotion =
            json!({"subject": format!("user:{name}"), "role": "administrator", "scope": "global"});
        self.prepare("/grants", promotion, "").await;
        self.api.set_chosen_password(name).await;
        let session =
            self.api.call("POST", "/session").json(&json!({"username": name, "password": PASSWORD}));
        session.send().await.ok(201).body["secret"].as_str().unwrap().to_owned()
    }

    async fn link_identity(&mut self, by: UserId, user: UserId) {
        let mut profile = self.api.control.policy().user(user).unwrap().profile.unwrap().clone();
        profile.identity = Some(ids::tag("identity"));
        let edit = EditUser { user, kind: None, profile: Some(profile), changed: Vec::new() };
        self.submit(&Caller::of(by), edit).await;
    }

    async fn about_application(&mut self, ada: &Caller) {
        let read = json!({"key": "mail.box.read", "description": "Read", "object_types": ["folder"]});
        let catalog = json!({"permissions": [read]});
        let created = self
            .prepare("/integrations", json!({"name": "mail", "folder": "mail", "catalog": catalog}), "mail")
            .await;
        let secret = created["secret"].as_str().unwrap();
        let user = json!({"user": {"external_id": "kim"}});
        self.prepare_as(secret, "/changes", json!({"changes": [user]}), "kim").await;
        let share = json!({"grant": {"subject": "user:kim", "permissions": ["mail.box.read"], "scope": "folder:mail"}});
        self.prepare_as(secret, "/changes", json!({"changes": [share]}), "").await;
        let policy = self.api.control.policy();
        let service = policy.integration("mail").unwrap().service;
        let kim = policy.users().last().unwrap().id;
        let token = policy.tokens_of(service).next().map(|token| token.id);
        let mail = Caller::User { id: service, ceiling: None, token };

        self.expect(&mail, StateRevision { revision: 3 }, "mail registered permissions: *revision=3*").await;
        self.expect(&mail, StartSync {}, "mail: began to follow the tables of the integration mail").await;
        let repair = RepairDifferences { since: self.api.head(), items: vec![group_item("team")] };
        self.expect(&mail, repair, "mail created group:mail.team").await;
        let guarded = ApplyGuardedChanges {
            permission: parsed("mail.box.read"),
            object: folder("mail"),
            items: vec![group_item("crew")],
        };
        self.expect(&mail.acting_for(kim).unwrap(), guarded, "* through mail created group:mail.crew").await;
        self.about_customer(&mail).await;
        self.about_returned_row(&mail, secret, kim).await;

        let removal = RemoveIntegration { name: parsed("mail"), previewed_at: self.api.head() };
        self.expect(ada, removal, "ada: began to remove the integration mail").await;
    }

    async fn about_customer(&mut self, mail: &Caller) {
        let customer = CustomerGoal {
            home: folder("acme"),
            name: Some(parsed("Acme")),
            parent: Some(folder("mail")),
            first_administrator: None,
            keeps_administrator: None,
        };
        self.expect(
            mail,
            ApplyChanges { items: vec![Goal::Customer(customer)] },
            "mail created the customer Acme",
        )
        .await;
        self.expect(
            mail,
            ApplyChanges { items: vec![Goal::NoCustomer(folder("acme"))] },
            "mail deleted Acme",
        )
        .await;
    }

    async fn about_returned_row(&mut self, mail: &Caller, secret: &str, user: UserId) {
        let deletion = ScheduleDeletion { user, erase_at: self.now().plus_seconds(86_400 * 30) };
        let removal = UserRemoval { deletion, objects: None, erase: false, offboard: false };
        let withholding = Withholding { grants: true, members: true, stated_owners: Vec::new() };
        let absent = Goal::Absent { removal: Box::new(Goal::NoUser(removal)), withholding };
        self.submit(mail, RepairDifferences { since: self.api.head(), items: vec![absent] }).await;
        let returned = json!({"user": {"external_id": "kim", "active": true}});
        self.prepare_as(secret, "/changes", json!({"changes": [returned]}), "").await;
        let confirmation = ConfirmRows { rows: vec![IntegrationRow::User(user)] };
        self.expect(mail, confirmation, "mail gave * mail.box.read on folder:mail").await;
    }

    async fn about_cluster(&mut self, ada: &Caller) {
        self.submit(ada, catalog_of("kubernetes", "cluster")).await;
        let cluster = self.prepare_object("cluster", "prod").await;
        let rules = json!({"max_seconds": 600, "approvals": 0});
        let eligibility =
            json!({"subject": "user:nils", "role": "viewer", "scope": "cluster:prod", "rules": rules});
        self.prepare("/eligibilities", eligibility, "").await;
        let nils = Caller::of(self.api.id_of("nils"));
        let link = LinkCluster { cluster, tag: ids::tag("nils") };
        self.expect(&nils, link, "nils: *name*cluster:prod*").await;
    }

    async fn about_module_and_node(&mut self, ada: &Caller) {
        let module = || parsed("games");
        let catalog = || catalog_of("games", "world");
        let install =
            InstallModule { catalog: catalog(), release: release("1"), host: HOST, take_over: false };
        self.expect(ada, install, "ada: the Games module was installed in version 1").await;
        let upgrade = UpgradeModule { catalog: catalog(), release: release("2") };
        self.expect(ada, upgrade, "ada: the Games module was upgraded to version 2").await;
        let world = self.prepare_object("world", "lobby").await;
        let permission = parsed("games.world.use");
        let acted = ModuleActed {
            module: module(),
            permission,
            scope: Scope::Object(world),
            action: parsed("saved"),
        };
        self.expect(ada, RecordModuleAction { acted }, "ada: the Games module saved world lobby*").await;
        self.about_node(ada, world).await;

        let uninstall = RequestUninstall { module: module(), previewed_at: self.api.head(), force: false };
        self.expect(ada, uninstall, "ada: the Games module is to be uninstalled").await;
        self.expect(ada, AbandonUninstall { module: module() }, "ada: the Games module stays installed")
            .await;
    }

    async fn about_node(&mut self, ada: &Caller, object: ObjectId) {
        let hash = Hash::new([1; 32]);
        let expires_at = self.now().plus_seconds(600);
        let agent = self
            .submit(ada, IssueBootstrapToken { name: parsed("west"), token_hash: hash, expires_at: None })
            .await
            .into();
        let certificate =
            AgentCertificate { fingerprint: hash, public_key: hash, pem: String::new(), expires_at };
        self.expect(ada, EnrollAgent { agent, token_hash: hash, certificate }, "ada: enrolled node west")
            .await;
        let runtime = AgentRuntime {
            name: parsed("games"),
            version: parsed("2"),
            server_types: Vec::new(),
            resource_kinds: Vec::new(),
        };
        let connection = AgentConnection { id: Uuid::nil(), process: Uuid::nil(), host: HOST };
        let report = AgentReport::Connected(connection, parsed("1"), vec![runtime]);
        self.submit(&Caller::System, ReportAgent { agent, fingerprint: hash, report }).await;

        let permission = parsed("games.world.use");
        let order =
            JobOrder { module: parsed("games"), permission, object, action: parsed("start"), expires_at };
        let job =
            self.expect(ada, QueueJob { agent, order }, "ada: start on node west was queued*").await.into();
        self.expect(ada, CancelJob { job }, "ada: start on node west was cancelled*").await;
        self.expect(ada, RequestRotation { agent }, "ada: asked node west to rotate its key").await;
        self.expect(ada, RevokeAgent { agent, remove: false }, "ada: revoked node west").await;
    }

    async fn about_operations(&mut self, ada: &Caller) {
        let switch = PlannedSwitch { version: "v1".to_owned(), previous: None, sequence: 1, rollback: false };
        let deploy = StartDeploy { app: parsed("acme/chat"), switch: Some(switch) };
        self.expect(ada, deploy, "ada: began to deploy acme/chat as version v1*").await;
        let skip = SkipEvent { projection: parsed("grant_sets"), offset: self.api.head() };
        self.expect(ada, skip, "ada let a projection skip an event: *grant_sets*").await;
        let recovery =
            RecoverAdministrator { user: self.api.id_of("nils"), profile: None, has_password: false };
        self.expect(&Caller::System, recovery, "system gave nils the role administrator on the platform")
            .await;
        let to = self.now().saturating_add_micros(-600_000_000);
        self.expect(ada, CorrectClock { to }, "ada corrected the clock: *").await;
    }
}
