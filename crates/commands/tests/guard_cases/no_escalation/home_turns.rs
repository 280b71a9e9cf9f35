//! Worlds with homes, and what a manager who wants to reach further would try in them.

use super::turns::Turn;
use crate::{
    commands::{create, deny, issue, new_role},
    fixture::{on_folder, patterns, user},
    goals::changes,
    homes::{MANAGER, in_home, to_group},
    random_commands::{ACTORS, CommandGenerator, SERVICE},
    undo::LoggedCommand,
};
use charter_commands::{
    goals::{Goal, Leaver},
    *,
};
use charter_events::{
    Actor, Content, Effect, GroupCreated, GroupId, ObjectId, RoleId, RoleScope, Scope, Subject, UserId,
};
use charter_policy::Caller;
use charter_testkit::{history::parsed, ids, to_user};

pub(crate) const FIRST_WORLD_WITH_HOMES: u64 = 2_000_000;
const PROVISIONED: &str = "provisioned";
const KEYS: [&str; 3] = ["srv.server.read", "srv.server.start", "srv.server.delete"];

impl CommandGenerator {
    /// Gives a folder a group, a role, and managers who each hold a part of what those give.
    pub(super) fn add_home(&mut self, name: &str) {
        let folder = ids::folder(name);
        self.world.ok("root", DeclareHome { folder });
        self.world.ok("root", CreateGroup { slug: in_home(folder, "team"), name: ids::shown("Team") });
        let role =
            CreateRole { slug: in_home(folder, "own"), ..new_role("own", RoleScope::Object, &[KEYS[0]]) };
        self.world.ok("root", role);
        for who in ACTORS {
            let optional = KEYS.into_iter().chain([
                "srv.server.manage",
                "core.grant.manage",
                "core.object.move",
                "core.object.transfer",
            ]);
            let keys: Vec<&str> = optional.filter(|_| self.rng.percent(60)).chain(MANAGER).collect();
            if self.rng.percent(60) {
                self.world.ok("root", issue(who, &keys, on_folder(name)));
            }
        }
    }

    /// Lets the service provision a group that has access to a folder. Half of these services may recover accounts.
    pub(super) fn add_directory(&mut self) {
        let recovery = self.rng.percent(50).then_some("core.user.recover");
        let keys: Vec<&str> = MANAGER.into_iter().chain(recovery).collect();
        self.world.given(|h| h.grant("provisioning", to_user(SERVICE).keys(keys.iter().copied())));
        let group = ids::group(PROVISIONED);
        let created = GroupCreated::new(group, parsed(PROVISIONED), ids::shown("Provisioned"));
        self.world.apply_by(&created.into(), &Actor::Service(user(SERVICE)));
        self.world.ok("root", to_group(group, &KEYS, on_folder("f0")));
    }

    /// Gives only the members of a home's group access in that home.
    pub(super) fn make_customer(&mut self, name: &str) {
        let groups: Vec<GroupId> = self.world.policy.groups_of_home(ids::folder(name)).collect();
        for group in groups.iter().copied() {
            for member in ACTORS.into_iter().filter(|_| self.rng.percent(70)) {
                self.world.ok("root", AddMember { group, user: user(member) });
            }
        }
        let only_members = SetCeiling {
            scope: on_folder(name),
            permissions: None,
            binds: None,
            excepts: groups,
            ..self.any_ceiling()
        };
        self.world.ok("root", only_members);
    }

    pub(super) fn home_turn(&mut self, log: &[LoggedCommand]) -> Turn {
        let sender = if self.rng.percent(25) { user("root") } else { user(self.rng.pick::<&str>(&ACTORS)) };
        let member = self.person();
        let provisioned = ids::group(PROVISIONED);
        if self.rng.percent(5) {
            let added = *self.rng.pick(&[member, member, user(SERVICE)]);
            return Turn::of(Caller::of(user(SERVICE)), AddMember { group: provisioned, user: added }.into());
        }
        let command = match self.rng.below(24) {
            20 => IssueGrant { subject: Subject::Group(provisioned), ..self.grant() }.into(),
            21..24 => self.leaving_or_denial(member),
            0 => self.command_named("history.undo", sender, log.rchunks(3).next().unwrap_or_default()),
            1 => self.command_named("escalation.give_eligibility", sender, log),
            2 => self.command_named("home.declare", sender, log),
            _ => self.command_in_home(member),
        };
        Turn::of(Caller::of(sender), command)
    }

    /// Removes a user from a home with an heir, lets them create an object there, or denies them on the home.
    fn leaving_or_denial(&mut self, member: UserId) -> Command {
        let name = *self.rng.pick(&["f1", "f2", "f3"]);
        match self.rng.below(4) {
            0 => create("server", Some(name)).into(),
            1 => {
                IssueGrant { subject: Subject::User(member), ..deny("a", &[KEYS[0]], on_folder(name)) }.into()
            }
            _ => {
                let leaver =
                    Leaver { home: self.name_of(ids::folder(name)), user: member, heir: self.person() };
                changes([Goal::Leaver(leaver)]).into()
            }
        }
    }

    pub(super) fn command_in_home(&mut self, member: UserId) -> Command {
        let policy = self.world.policy.clone();
        let homes: Vec<_> = policy.objects().map(|it| it.id).filter(|id| policy.is_home(*id)).collect();
        let home = self.rng.any(&homes).unwrap_or(ObjectId::UNKNOWN);
        let group =
            self.rng.any(&policy.groups_of_home(home).collect::<Vec<_>>()).unwrap_or(GroupId::UNKNOWN);
        let role = self.rng.any(&policy.roles_of_home(home).collect::<Vec<_>>()).unwrap_or(RoleId::UNKNOWN);
        let inside = *self.rng.pick(&policy.subtree(home).chain([home]).collect::<Vec<_>>());
        let scope = Scope::Object(if self.rng.percent(80) { inside } else { self.object() });
        let slug = in_home(home, &self.name());
        let keys = [*self.rng.pick(&KEYS)];
        let to_group = IssueGrant { subject: Subject::Group(group), ..issue("a", &keys, scope) };
        match self.rng.below(30) {
            0 | 1 => CreateGroup { slug, name: ids::shown("Team") }.into(),
            2 | 3 => CreateRole { slug, ..new_role("own", RoleScope::Object, &keys) }.into(),
            4 => DeleteGroup { group }.into(),
            5 => DeleteRole { role }.into(),
            6..11 => AddMember { group, user: member }.into(),
            11..14 => RemoveMember { group, user: policy.members(group).next().unwrap_or(member) }.into(),
            14..17 => ChangeRole { role, name: None, add: patterns(&keys), remove: Vec::new() }.into(),
            17..20 => to_group.into(),
            20 => IssueGrant { effect: Effect::Deny, ..to_group }.into(),
            21 => IssueGrant { subject: to_group.subject, scope, ..self.grant() }.into(),
            22..25 => {
                IssueGrant { subject: Subject::User(member), content: Content::Role(role), ..to_group }.into()
            }
            25 | 26 => MoveObject { object: inside, parent: self.folder() }.into(),
            27 => SetInheritance { object: inside, inherits: false }.into(),
            28 => SetCeiling { scope, binds: None, excepts: vec![group], ..self.any_ceiling() }.into(),
            _ => SetCeiling { scope, binds: Some(vec![group]), excepts: Vec::new(), ..self.any_ceiling() }
                .into(),
        }
    }
}
