//! Generates small random worlds with many conflicting grants, and random commands in them.

use crate::fixture::{RACK, SERVER_KEYS, SOON, TOMORROW, World, key, password, patterns, with_rack_type};
use charter_commands::*;
use charter_events::{
    Actor, Affects, ChildTypes, Content, Effect, GrantIssued, GroupId, ObjectId, Pattern, PermissionKey,
    ProfileField, Reach, RoleId, RoleScope, Scope, SealedProfile, Subject, Timestamp, UserId, UserKind,
    UserProfileChanged,
};
use charter_policy::{ContentView, Policy};
use charter_testkit::{History, Rng, at, history::parsed, ids};

/// The users who send commands. None of them is a permanent administrator.
pub(crate) const ACTORS: [&str; 6] = ["a", "b", "c", "d", "x", "t"];

/// A service for which other users issue tokens.
pub(crate) const SERVICE: &str = "robot";

/// The relevant keys of `core`: those that allow changes to other users.
const CORE_KEYS: [&str; 19] = [
    "core.folder.create",
    "core.folder.manage",
    "core.grant.manage",
    "core.group.create",
    "core.group.delete",
    "core.group.edit",
    "core.group.manage",
    "core.module.install",
    "core.module.uninstall",
    "core.object.move",
    "core.object.transfer",
    "core.projection.rebuild",
    "core.role.create",
    "core.role.delete",
    "core.role.edit",
    "core.user.create",
    "core.user.delete",
    "core.user.edit",
    "core.user.suspend",
];
const ON_OBJECTS: [&str; 3] = ["core.grant.manage", "core.object.move", "core.object.transfer"];
const ITEMS: [&str; 6] =
    ["*", "srv.*", "srv.server.*", "srv.server.start", "srv.server.delete", "core.grant.manage"];

/// The module whose catalog changes, and a key that it may register later.
pub(crate) const MODULE: &str = "srv";
pub(crate) const EXTRA_KEY: &str = "srv.server.stop";

/// Returns every key that can exist.
pub(crate) fn keys(policy: &Policy) -> Vec<PermissionKey> {
    policy.permissions().map(|known| known.key.clone()).chain([key(EXTRA_KEY)]).collect()
}

pub(crate) struct CommandGenerator {
    pub(crate) world: World,
    pub(crate) rng: Rng,
    pub(crate) created_count: u32,
}

impl CommandGenerator {
    pub(crate) fn new(seed: u64) -> Self {
        let mut generator = Self { world: World::new(), rng: Rng::new(seed), created_count: 0 };
        // Only some worlds have racks, because no module can take over a namespace with a container type.
        let mut types = Rng::part(seed, 1, 0);
        if types.percent(50) {
            generator.world.given(with_rack_type);
        }
        let mut h = History::empty().user("t").service(SERVICE);
        for group in ["g0", "g1"] {
            let members: Vec<_> = ACTORS.into_iter().filter(|_| generator.rng.percent(30)).collect();
            h = h.group(group, members);
        }
        for (slug, scope) in [("r0", "object"), ("r1", "both"), ("r2", "global")] {
            let items: Vec<_> =
                (0..generator.rng.below(3)).map(|_| *generator.rng.pick(&ITEMS[1..])).collect();
            h = h.role(slug, scope, items);
        }
        for (folder, parents) in
            [("f0", vec![None]), ("f1", vec![Some("f0")]), ("f2", vec![Some("f1"), None]), ("f3", vec![None])]
        {
            let owner = generator.owner();
            h = h.object("folder", folder, *generator.rng.pick(&parents), owner);
            h = h.inherits("folder", folder, !generator.rng.percent(20));
        }
        // `f1` stays a folder, because some searches give it to an integration.
        for folder in ["f0", "f2", "f3"].into_iter().filter(|_| types.percent(70)) {
            h = h.retyped(folder, generator.container_type());
        }
        for server in ["s0", "s1", "s2", "s3"] {
            let parent = *generator.rng.pick(&[None, Some("f0"), Some("f1"), Some("f2"), Some("f3")]);
            let owner = generator.owner();
            h = h.object("server", server, parent, owner).inherits(
                "server",
                server,
                !generator.rng.percent(15),
            );
        }
        generator.world.given(|_| h);
        generator.grants();
        generator.identities();
        // A suspended administrator, whom the actors may try to reactivate.
        generator.world.given(|h| h.user("z").administrator("z").suspended("z"));
        // An undo requires permission to read the log.
        generator.world.given(|h| {
            ACTORS.iter().fold(h, |h, who| {
                h.grant(&format!("audit:{who}"), charter_testkit::to_user(who).keys(["core.audit.read"]))
            })
        });
        generator
    }

    /// Adds two users whose identities were set by others and who chose their passwords themselves.
    fn identities(&mut self) {
        for (who, by) in [("d", "b"), ("x", "root")] {
            let user = ids::user(who);
            let profile = SealedProfile { identity: Some(ids::tag(who)), ..ids::profile(who) };
            let changed = vec![ProfileField::Identity];
            let linked = UserProfileChanged { user, kind: UserKind::Person, profile, changed };
            self.world.apply_by(&linked.into(), &Actor::User(ids::user(by)));
            self.world.apply_by(&password(who).into(), &Actor::User(user));
        }
    }

    fn owner(&mut self) -> Option<&'static str> {
        if self.rng.percent(60) { Some(*self.rng.pick(&ACTORS)) } else { None }
    }

    /// Adds grants that no guard checked.
    fn grants(&mut self) {
        for _ in 0..24 {
            let grant = self.grant();
            let issued = self.issued(grant);
            self.world.given(|h| h.event(issued));
        }
        for who in ACTORS {
            let held: Vec<_> = CORE_KEYS.into_iter().filter(|_| self.rng.percent(45)).collect();
            if !held.is_empty() {
                let grant = crate::commands::issue(who, &held, Scope::Global);
                let issued = self.issued(grant);
                self.world.given(|h| h.event(issued));
            }
        }
        if self.rng.percent(40) {
            let temporary = crate::commands::until(
                crate::commands::issue_role("t", "administrator", Scope::Global),
                SOON,
            );
            let issued = self.issued(temporary);
            self.world.given(|h| h.event(issued));
        }
    }

    fn issued(&mut self, grant: IssueGrant) -> GrantIssued {
        self.created_count += 1;
        let mut content = grant.content;
        if let Content::Keys(keys) = &mut content {
            keys.sort();
            keys.dedup();
        }
        GrantIssued {
            grant: ids::grant(&format!("given {}", self.created_count)),
            subject: grant.subject,
            content,
            scope: grant.scope,
            effect: grant.effect,
            not_before: grant.not_before,
            expires_at: grant.expires_at,
            affects: grant.affects,
            child_types: grant.child_types,
        }
    }

    fn objects(&self) -> Vec<ObjectId> {
        self.world.policy.objects().map(|object| object.id).collect()
    }

    pub(crate) fn person(&mut self) -> UserId {
        ids::user(self.rng.pick::<&str>(&ACTORS))
    }

    /// Returns a person, or sometimes the service.
    fn person_or_service(&mut self) -> UserId {
        if self.rng.percent(12) { ids::user(SERVICE) } else { self.person() }
    }

    fn group(&mut self) -> GroupId {
        ids::group(self.rng.pick::<&str>(&["g0", "g1"]))
    }

    pub(crate) fn role(&mut self) -> RoleId {
        let roles: Vec<_> = self.world.policy.roles().map(|role| role.id).collect();
        *self.rng.pick(&roles)
    }

    pub(crate) fn object(&mut self) -> ObjectId {
        let objects = self.objects();
        self.rng.any(&objects).unwrap_or(ids::folder("none"))
    }

    pub(crate) fn folder(&mut self) -> Option<ObjectId> {
        let policy = &self.world.policy;
        let folders: Vec<_> =
            policy.objects().filter(|object| object.is_container()).map(|object| object.id).collect();
        if self.rng.percent(25) { None } else { self.rng.any(&folders) }
    }

    fn random_time(&mut self) -> Option<Timestamp> {
        self.rng.any(&[None, None, None, None, Some(at(SOON)), Some(at(TOMORROW))]).flatten()
    }

    pub(crate) fn items(&mut self) -> Vec<Pattern> {
        let count = self.rng.between(1, 2);
        patterns(&(0..count).map(|_| *self.rng.pick(&ITEMS)).collect::<Vec<_>>())
    }

    /// Returns a grant that is valid for its scope.
    pub(crate) fn grant(&mut self) -> IssueGrant {
        let scope = if self.rng.percent(25) { Scope::Global } else { Scope::Object(self.object()) };
        let subject = if self.rng.percent(70) {
            Subject::User(self.person_or_service())
        } else {
            Subject::Group(self.group())
        };
        let effect = if self.rng.percent(30) { Effect::Deny } else { Effect::Allow };
        let content = self.content(scope, effect);
        let not_before = self.random_time();
        let mut expires_at = self.random_time();
        if not_before >= expires_at && not_before.is_some() {
            expires_at = None;
        }
        let is_container = match scope {
            Scope::Object(id) => self.world.policy.object(id).is_some_and(|object| object.is_container()),
            Scope::Global => false,
        };
        let reach = if is_container && self.rng.percent(50) { self.reach() } else { Reach::ALL };
        let Reach { affects, child_types } = reach;
        IssueGrant { subject, content, scope, effect, not_before, expires_at, affects, child_types }
    }

    fn content(&mut self, scope: Scope, effect: Effect) -> Content {
        if effect == Effect::Allow && self.rng.percent(40) {
            let role = if scope == Scope::Global { ["r1", "r2"] } else { ["r0", "r1"] };
            let role = ids::role(self.rng.pick::<&str>(&role));
            if self.world.policy.role(role).is_some() {
                return Content::Role(role);
            }
        }
        let count = self.rng.between(1, 3);
        let mut pick = || match scope {
            Scope::Object(_) if self.rng.percent(35) => *self.rng.pick(&ON_OBJECTS),
            Scope::Global if self.rng.percent(20) => *self.rng.pick(&CORE_KEYS),
            _ => *self.rng.pick(SERVER_KEYS),
        };
        Content::Keys((0..count).map(|_| key(pick())).collect())
    }

    fn reach(&mut self) -> Reach {
        let affects = [
            Affects::All,
            Affects::SelfOnly,
            Affects::ChildrenOnly,
            Affects::SelfAndDirectChildren,
            Affects::DirectChildrenOnly,
        ];
        let affects = *self.rng.pick(&affects);
        let kinds = [ChildTypes::All, ChildTypes::Objects, ChildTypes::Containers];
        let child_types = if affects == Affects::SelfOnly { ChildTypes::All } else { *self.rng.pick(&kinds) };
        Reach { affects, child_types }
    }

    pub(crate) fn existing_grant(&mut self) -> RevokeGrant {
        let grants: Vec<_> = self.world.policy.grants().map(|grant| grant.id).collect();
        RevokeGrant { grant: self.rng.any(&grants).unwrap_or(ids::grant("none")) }
    }

    /// Returns the next actor and their command.
    pub(crate) fn next(&mut self) -> (UserId, Command) {
        let actor = self.person();
        let command = match self.rng.below(100) {
            0..30 => self.grant().into(),
            30..42 => self.existing_grant().into(),
            42..44 => self.addition_to_granted_role(actor).into(),
            44..50 => ChangeRole { role: self.role(), name: None, add: self.items(), remove: vec![] }.into(),
            50..53 => ChangeRole { role: self.role(), name: None, add: vec![], remove: self.items() }.into(),
            53..60 => AddMember { group: self.group(), user: self.person_or_service() }.into(),
            60..65 => RemoveMember { group: self.group(), user: self.person() }.into(),
            65..75 => MoveObject { object: self.object(), parent: self.folder() }.into(),
            75..82 => SetInheritance { object: self.object(), inherits: self.rng.percent(50) }.into(),
            82..86 => TransferObject { object: self.object(), owner: self.person() }.into(),
            86..90 => self.new_object().into(),
            90..91 => DeleteObject { object: self.object() }.into(),
            91..93 => self.new_role().into(),
            93..94 => DeleteRole { role: self.role() }.into(),
            94..95 => DeleteGroup { group: self.group() }.into(),
            95..97 => ChangePassword { user: self.person(), has_password: true }.into(),
            97..98 if self.rng.percent(50) => self.rename().into(),
            97..98 => self.relink().into(),
            _ => self.token().into(),
        };
        (actor, command)
    }

    /// Adds a key to a role that is granted where the actor lacks that key, although they have it platform-wide. A
    /// random addition would hardly ever be such a case.
    fn addition_to_granted_role(&mut self, actor: UserId) -> ChangeRole {
        let random = ChangeRole { role: self.role(), name: None, add: self.items(), remove: vec![] };
        let policy = &self.world.policy;
        let has = |key: &PermissionKey, scope| policy.check(actor, key, scope, self.world.now).allowed();
        let aimed = policy.grants().filter(|grant| !grant.is_owner_grant).find_map(|grant| {
            let ContentView::Role(role) = grant.content else { return None };
            let key =
                keys(policy).into_iter().find(|key| has(key, Scope::Global) && !has(key, grant.scope))?;
            Some(ChangeRole { role, add: vec![key.into()], ..random.clone() })
        });
        aimed.unwrap_or(random)
    }

    /// Returns `rack` if this world has that type, and otherwise `folder`.
    pub(crate) fn container_type(&self) -> &'static str {
        if self.world.policy.is_container_type(RACK) { RACK } else { "folder" }
    }

    pub(crate) fn new_object(&mut self) -> CreateObject {
        let types = ["folder", self.container_type(), "server", "server"];
        let object_type = *self.rng.pick(&types);
        CreateObject { parent: self.folder(), ..crate::commands::create(object_type, None) }
    }

    pub(crate) fn new_role(&mut self) -> CreateRole {
        self.created_count += 1;
        let slug = format!("made{}", self.created_count);
        CreateRole {
            slug: parsed(&slug),
            name: ids::shown(&slug),
            scope: RoleScope::Both,
            permissions: self.items(),
        }
    }

    fn rename(&mut self) -> EditUser {
        self.created_count += 1;
        let name = format!("name{}", self.created_count);
        let kind = self.rng.percent(20).then_some(UserKind::Person);
        let changed = vec![ProfileField::Username];
        EditUser { user: self.person(), kind, profile: Some(ids::profile(&name)), changed }
    }

    /// Links a user to an unused identity, or unlinks them.
    pub(crate) fn relink(&mut self) -> EditUser {
        self.created_count += 1;
        let user = self.person();
        let known = self.world.policy.user(user).and_then(|known| known.profile.cloned());
        let identity = self.rng.percent(70).then(|| ids::tag(&format!("identity {}", self.created_count)));
        let profile = known.map(|known| SealedProfile { identity, ..known });
        EditUser { user, kind: None, profile, changed: vec![ProfileField::Identity] }
    }

    pub(crate) fn token(&mut self) -> IssueToken {
        self.created_count += 1;
        let token = ids::token(&format!("made{}", self.created_count));
        let user = if self.rng.percent(50) { ids::user(SERVICE) } else { self.person() };
        IssueToken {
            token,
            user,
            name: ids::shown("Token"),
            expires_at: self.random_time(),
            permissions: None,
        }
    }
}
