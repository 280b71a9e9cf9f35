//! Chooses who acts next beside an integration. Most commands are bent towards what belongs to it, because uniform ones
//! would seldom name that.
#![expect(clippy::unwrap_used, reason = "a mistake in the search's own data should stop it at once")]

use crate::{
    commands::{issue, new_role, until},
    fixture::{SOON, on_folder, user},
    integration_fixture::{catalog, new_integration, register},
    no_escalation::escalation_commands::FIXER,
    random_commands::{CommandGenerator, MODULE},
    undo::LoggedCommand,
};
use charter_commands::{
    goals::{AccessGoal, Goal, GrantGoal, Membership, ObjectGoal, SubjectName},
    *,
};
use charter_events::{Content, Effect, GroupId, ObjectId, RoleScope, Scope, Subject, UserId};
use charter_policy::Caller;
use charter_testkit::{history::parsed, ids};

/// The integration takes over the namespace of the servers, and a folder in the middle of the tree.
pub(super) fn service() -> UserId {
    user(MODULE)
}

impl CommandGenerator {
    pub(super) fn with_integration(seed: u64) -> Self {
        let mut generator = Self::new(seed);
        if generator.rng.percent(50) {
            generator.share_with_all_people();
        }
        let given = if generator.rng.percent(30) { GroupId::ALL_PEOPLE } else { ids::group("g0") };
        let inner_type = generator.container_type();
        let world = &mut generator.world;
        world.given(|h| h.role(FIXER, "both", ["srv.server.start"]));
        let create = CreateIntegration {
            catalog: catalog(MODULE, "server", &["delete", "start"]),
            acts_for: vec![given],
            ..new_integration(MODULE, &ids::folder("f1").to_string())
        };
        world.ok("root", create);
        for name in ["u0", "u1"] {
            world.ok(MODULE, register(name));
        }
        world.ok(MODULE, CreateGroup { slug: parsed("team"), name: ids::shown("Team") });
        let items = ["srv.*", "core.grant.manage", "core.object.move", "core.folder.create"];
        let sharer = world.ok(MODULE, new_role("sharer", RoleScope::Object, &items)).created.unwrap();
        // An editor for a time, who must not be able to stay.
        let for_u1 = until(issue("u1", &[], on_folder("f1")), SOON);
        world.ok(MODULE, IssueGrant { content: Content::Role(sharer.into()), ..for_u1 });
        world.given(|h| {
            h.object("folder", "inner", Some("f1"), Some("u0")).retyped("inner", inner_type).object(
                "server",
                "own",
                Some("inner"),
                Some("u1"),
            )
        });
        generator
    }

    pub(super) fn turn_beside_integration(
        &mut self,
        log: &[LoggedCommand],
        has_homes: bool,
    ) -> (Caller, Command) {
        if self.rng.percent(2) {
            self.world.wait(*self.rng.pick(&[1_800, 3_600, 129_600]));
        }
        let caller = match self.rng.below(100) {
            0..27 => Caller::of(service()),
            27..78 => Caller::of(service()).acting_for(self.user_beside_integration()).unwrap(),
            78..90 => Caller::of(self.person()),
            _ => Caller::of(user("root")),
        };
        if has_homes && self.rng.percent(50) {
            let member = self.user_beside_integration();
            return (caller, self.command_in_home(member));
        }
        // The administrator stays the only permanent one, and keeps the integration.
        let is_any = caller.user() != Some(user("root")) && self.rng.percent(35);
        let command = match self.rng.below(100) {
            _ if is_any => self.any_command(caller.user().unwrap(), log),
            0..30 => self.goals().into(),
            30 => StateRevision { revision: self.rng.below(5) as u32 }.into(),
            31..34 => self.catalog_file(),
            _ => self.next().1,
        };
        let command = if self.rng.percent(75) { self.bend(command) } else { command };
        (caller, self.world.prepare(command))
    }

    fn bend(&mut self, command: Command) -> Command {
        let user = self.user_beside_integration();
        let object = self.object_inside();
        match command {
            Command::IssueGrant(it) => self.bend_grant(it, user, object).into(),
            Command::ApplyChanges(it) => {
                let items = it.items.into_iter().map(|goal| self.bend_goal(goal, user, object));
                ApplyChanges { items: items.collect() }.into()
            }
            Command::RevokeGrant(it) => {
                let grants: Vec<_> =
                    self.world.policy.grants_at(Scope::Object(object)).map(|it| it.id).collect();
                self.rng.any(&grants).map_or(it, |grant| RevokeGrant { grant }).into()
            }
            Command::CreateObject(it) => CreateObject { parent: Some(object), ..it }.into(),
            Command::MoveObject(it) if self.rng.percent(50) => MoveObject { object, ..it }.into(),
            Command::MoveObject(it) => MoveObject { parent: Some(object), ..it }.into(),
            Command::SetInheritance(it) => SetInheritance { object, ..it }.into(),
            Command::TransferObject(it) if self.rng.percent(20) => {
                TransferObject { owner: user, ..it }.into()
            }
            Command::TransferObject(_) => TransferObject { object, owner: user }.into(),
            Command::AddMember(_) => AddMember { group: self.any_group(), user }.into(),
            Command::RemoveMember(_) => RemoveMember { group: self.any_group(), user }.into(),
            Command::ChangePassword(it) => ChangePassword { user, ..it }.into(),
            Command::SuspendUser(_) => SuspendUser { user }.into(),
            Command::IssueToken(it) => IssueToken { user: service(), ..it }.into(),
            Command::CreateRole(it) => CreateRole { scope: RoleScope::Object, ..it }.into(),
            Command::RegisterUser(it) => RegisterUser { has_password: false, ..it }.into(),
            other => other,
        }
    }

    fn bend_grant(&mut self, grant: IssueGrant, user: UserId, object: ObjectId) -> IssueGrant {
        let group = self.rng.percent(35).then(|| self.group_beside_integration());
        let roles: Vec<_> = self.world.policy.roles_of_integration(service()).collect();
        let role = self.rng.any(&roles).filter(|_| grant.effect == Effect::Allow && self.rng.percent(40));
        IssueGrant {
            subject: group.map_or(Subject::User(user), Subject::Group),
            scope: if self.rng.percent(85) { Scope::Object(object) } else { grant.scope },
            content: role.map_or(grant.content, Content::Role),
            ..grant
        }
    }

    pub(super) fn bend_goal(&mut self, goal: Goal, user: UserId, object: ObjectId) -> Goal {
        let inside = self.name_of(object);
        let membership = Membership { group: self.group_beside_integration().to_string(), user };
        match goal {
            // Only the goal of a new object states all three.
            Goal::Object(it) if it.parent.is_some() && it.inherits.is_some() => {
                let owner = it.owner.map(|_| user);
                Goal::Object(ObjectGoal { parent: Some(Some(inside)), owner, ..it })
            }
            Goal::Object(it) => {
                let folder = self.object_inside();
                let parent = it
                    .parent
                    .map(|other| if self.rng.percent(60) { Some(self.name_of(folder)) } else { other });
                Goal::Object(ObjectGoal { object: inside, parent, owner: it.owner.map(|_| user), ..it })
            }
            Goal::Grant(it) => {
                let subject = if self.rng.percent(35) {
                    SubjectName::Group(membership.group)
                } else {
                    SubjectName::User(user)
                };
                Goal::Grant(GrantGoal { subject, scope: Some(inside), ..it })
            }
            Goal::Access(it) => {
                let roles: Vec<_> = self.world.policy.roles_of_integration(service()).collect();
                let role = self.rng.any(&roles).filter(|_| self.rng.percent(60)).map(Into::into);
                Goal::Access(AccessGoal { subject: SubjectName::User(user), object: inside, role, ..it })
            }
            Goal::Group { members: Some(_), .. } => self.members_goal(&membership),
            Goal::NoUser(_) => Goal::NoUser(self.removal_of(user)),
            Goal::Member(_) => Goal::Member(membership),
            Goal::NoMember(_) => Goal::NoMember(membership),
            other => other,
        }
    }

    /// Returns one of its groups, or a built-in one.
    fn group_beside_integration(&mut self) -> GroupId {
        let built_in = [GroupId::all_users_of(service()), GroupId::ALL_PEOPLE];
        let groups: Vec<GroupId> =
            self.world.policy.groups_of_integration(service()).chain(built_in).collect();
        *self.rng.pick(&groups)
    }

    pub(super) fn user_beside_integration(&mut self) -> UserId {
        let own: Vec<UserId> = self.world.policy.users_of_integration(service()).collect();
        self.rng.any(&own).filter(|_| self.rng.percent(60)).unwrap_or_else(|| self.person())
    }

    pub(super) fn object_inside(&mut self) -> ObjectId {
        let folder = ids::folder("f1");
        let objects: Vec<ObjectId> = self.world.policy.subtree(folder).chain([folder]).collect();
        *self.rng.pick(&objects)
    }
}
