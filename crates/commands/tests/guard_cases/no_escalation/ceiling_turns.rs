//! Worlds with ceilings, and what a user who wants to get past a ceiling would try in them.

use super::turns::{NEWCOMERS, Turn};
use crate::{
    commands::{issue, join, leave, link, reset},
    fixture::{caller, key, user},
    random_commands::{ACTORS, CommandGenerator},
    undo::LoggedCommand,
};
use charter_commands::{
    Command, CommandBatch, DeleteObject, IssueGrant, MoveObject, RemoveCeiling, RenameObject, SetCeiling,
    TransferObject,
};
use charter_events::{Actor, CeilingId, GroupCreated, Scope, Subject};
use charter_policy::Caller;
use charter_testkit::{history::parsed, ids, to_user};

pub(crate) const FIRST_WORLD_WITH_CEILINGS: u64 = 1_000_000;
/// The service of an identity provider, which provisions the groups `bound` and `excepted`.
const DIRECTORY: &str = "directory";
const GROUPS: [&str; 4] = ["bound", "excepted", "g0", "g1"];
const CAPPED_KEYS: [&str; 2] = ["srv.server.start", "srv.server.delete"];

impl CommandGenerator {
    /// The new groups have no grants at first, so that only the guards of ceilings protect them.
    pub(super) fn add_ceilings(&mut self) {
        self.world.given(|h| h.service(DIRECTORY));
        self.world.ok("root", issue(DIRECTORY, &["core.group.manage"], Scope::Global));
        for slug in ["bound", "excepted"] {
            let created = GroupCreated::new(ids::group(slug), parsed(slug), ids::shown(slug));
            self.world.apply_by(&created.into(), &Actor::Service(user(DIRECTORY)));
            for member in ACTORS.into_iter().chain(NEWCOMERS).filter(|_| self.rng.percent(45)) {
                self.world.ok("root", join(slug, member));
            }
        }
        for who in ACTORS.into_iter().filter(|_| self.rng.percent(40)) {
            let moves = ["core.folder.create", "core.grant.manage", "core.object.move", "srv.server.create"];
            self.world.given(|h| h.grant(&format!("{who}:moves"), to_user(who).keys(moves)));
        }
        for _ in 0..2 {
            let ceiling = self.any_ceiling();
            self.world.ok("root", ceiling);
        }
    }

    pub(super) fn any_ceiling(&mut self) -> SetCeiling {
        let folder = ids::folder(self.rng.pick::<&str>(&["f0", "f1", "f2", "f3"]));
        let scope = if self.rng.percent(15) { Scope::Global } else { Scope::Object(folder) };
        let rng = &mut self.rng;
        let names_keys = scope == Scope::Global || rng.percent(70);
        let excepted = ids::group(rng.pick::<&str>(&["excepted", "excepted", "g1"]));
        SetCeiling {
            scope,
            slug: parsed(rng.pick::<&str>(&["first", "second"])),
            permissions: names_keys.then(|| vec![key(rng.pick::<&str>(&CAPPED_KEYS))]),
            binds: rng.percent(65).then(|| vec![ids::group(rng.pick::<&str>(&["bound", "bound", "g0"]))]),
            excepts: Vec::from_iter(rng.percent(70).then_some(excepted)),
        }
    }

    pub(super) fn ceiling_command(&mut self, name: &str) -> Option<Command> {
        let existing: Vec<_> = self.world.policy.ceilings().map(|it| it.ceiling).collect();
        Some(match name {
            "ceiling.set" => self.any_ceiling().into(),
            "ceiling.remove" => {
                RemoveCeiling { ceiling: self.rng.any(&existing).unwrap_or(CeilingId::UNKNOWN) }.into()
            }
            _ => return None,
        })
    }

    pub(super) fn ceiling_turn(&mut self, log: &[LoggedCommand]) -> Turn {
        let actor = *self.rng.pick(&ACTORS);
        let second_account = *self.rng.pick(&NEWCOMERS);
        let object = self.object();
        let command = match self.rng.below(22) {
            0 | 1 => {
                let name = *self.rng.pick(&["ceiling.set", "ceiling.remove"]);
                self.command_named(name, user(actor), log)
            }
            2..6 => self.membership_change(actor),
            6 | 7 => {
                // One message of SCIM is one batch.
                let message =
                    CommandBatch::of([self.membership_change(actor), self.membership_change(actor)]);
                return Turn::of(caller(DIRECTORY), message.into());
            }
            8..11 => MoveObject { object, parent: self.folder() }.into(),
            11 => TransferObject { object, owner: user(second_account) }.into(),
            12 | 13 => issue(second_account, &[*self.rng.pick(&CAPPED_KEYS)], Scope::Object(object)).into(),
            14 => IssueGrant { subject: Subject::User(user(second_account)), ..self.grant() }.into(),
            15 => reset(second_account).into(),
            16 => link(second_account, Some(&self.name())).into(),
            17 => {
                let external_id = Some(self.rng.percent(50).then(|| parsed(&self.name())));
                RenameObject { object, name: None, external_id }.into()
            }
            18 if self.rng.percent(40) => DeleteObject { object }.into(),
            _ => self.command_named("history.undo", user(actor), log.rchunks(3).next().unwrap_or_default()),
        };
        // What the administrator does is what the others then try to undo.
        let owner = self.world.policy.object(object).and_then(|it| it.owner).filter(|_| self.rng.percent(40));
        let sender = if self.rng.percent(12) { user("root") } else { owner.unwrap_or_else(|| user(actor)) };
        Turn::of(Caller::of(sender), command)
    }

    fn membership_change(&mut self, actor: &'static str) -> Command {
        let group = *self.rng.pick(&GROUPS);
        let other = *self.rng.pick(&ACTORS);
        let member = *self.rng.pick(&[actor, other, NEWCOMERS[0]]);
        if self.rng.percent(50) { join(group, member).into() } else { leave(group, member).into() }
    }
}
