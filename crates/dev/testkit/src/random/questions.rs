//! Random questions about a random history.

use super::{
    History,
    initial_history::{HOUR_MICROS, KEYS, WILDCARDS, random_reach},
};
use crate::{
    Rng,
    clock::plus_micros,
    history::parsed,
    model::{Coverage, ListQuestion, World},
};
use charter_events::{Event, ObjectId, Pattern, PermissionKey, Scope, Timestamp, UserId};

/// A question whether a user has a permission on a scope.
#[derive(Debug, Clone)]
pub struct Question {
    /// The user, or sometimes an unknown id.
    pub user: UserId,
    /// The permission, or sometimes a key that is not registered.
    pub key: PermissionKey,
    /// The platform or an object.
    pub scope: Scope,
}

/// A question whether a user holds content over a reach and for a duration.
#[derive(Debug, Clone)]
pub struct HoldingQuestion {
    /// The user who may hold the content.
    pub user: UserId,
    /// The content, sorted.
    pub content: Vec<Pattern>,
    /// The scope, with the levels and kinds of objects below it.
    pub coverage: Coverage,
    /// `None` checks the current time only. Otherwise the value is the end of the duration, if it has one.
    pub until: Option<Option<Timestamp>>,
}

impl History {
    /// Returns all users, including erased ones.
    pub fn users(&self) -> Vec<UserId> {
        let events = self.steps.iter().flat_map(|step| &step.events);
        events
            .filter_map(|event| match event {
                Event::UserInvited(e) => Some(e.user),
                Event::UserRegistered(e) => Some(e.user),
                _ => None,
            })
            .collect()
    }

    /// Generates questions about the state that this history leads to.
    pub fn questions(&self, world: &World, count: usize) -> Vec<Question> {
        let mut rng = Rng::part(self.seed, 22, 0);
        let users = self.users();
        let objects = objects(world);
        (0..count)
            .map(|_| Question {
                user: user(&mut rng, &users),
                key: key(&mut rng, world),
                scope: scope(&mut rng, &objects),
            })
            .collect()
    }

    /// Generates questions about the objects of a type. A third of them are about one folder.
    pub fn list_questions(&self, world: &World, count: usize) -> Vec<ListQuestion> {
        let mut rng = Rng::part(self.seed, 24, 0);
        let users = self.users();
        let folders = world.containers();
        let folders: Vec<ObjectId> = folders.map(|folder| folder.id).collect();
        (0..count)
            .map(|_| ListQuestion {
                user: user(&mut rng, &users),
                key: key(&mut rng, world),
                object_type: rng.any(&["folder", "project", "server", "world"]).unwrap_or_default(),
                within: rng.any(&folders).filter(|_| rng.percent(33)),
            })
            .filter(|question| world.keys.contains(&question.key))
            .collect()
    }

    /// Generates questions about held permissions.
    pub fn holding_questions(&self, world: &World, count: usize) -> Vec<HoldingQuestion> {
        let mut rng = Rng::part(self.seed, 23, 0);
        let users = self.users();
        let objects = objects(world);
        (0..count)
            .map(|_| {
                let scope = scope(&mut rng, &objects);
                let (affects, child_types) = random_reach(&mut rng, world, scope);
                let mut content: Vec<Pattern> =
                    (0..rng.between(1, 3)).map(|_| item(&mut rng, world)).collect();
                content.sort();
                content.dedup();
                let ahead = [1, 2, HOUR_MICROS, HOUR_MICROS + 1, 3 * HOUR_MICROS, 5 * HOUR_MICROS];
                let until = match rng.below(3) {
                    0 => None,
                    1 => Some(None),
                    _ => Some(Some(plus_micros(self.now, *rng.pick(&ahead)))),
                };
                HoldingQuestion {
                    user: user(&mut rng, &users),
                    content,
                    coverage: Coverage { scope, affects, child_types },
                    until,
                }
            })
            .collect()
    }
}

fn objects(world: &World) -> Vec<ObjectId> {
    world.objects.iter().map(|object| object.id).collect()
}

fn user(rng: &mut Rng, users: &[UserId]) -> UserId {
    match rng.any(users) {
        Some(user) if !rng.percent(2) => user,
        _ => UserId::from_u128(1),
    }
}

fn key(rng: &mut Rng, world: &World) -> PermissionKey {
    if world.keys.is_empty() || rng.percent(8) {
        parsed(KEYS[rng.below(KEYS.len())])
    } else {
        rng.pick(&world.keys).clone()
    }
}

fn scope(rng: &mut Rng, objects: &[ObjectId]) -> Scope {
    match rng.any(objects) {
        Some(object) if !rng.percent(12) => Scope::Object(object),
        _ => Scope::Global,
    }
}

fn item(rng: &mut Rng, world: &World) -> Pattern {
    if rng.percent(45) { parsed(WILDCARDS[rng.below(WILDCARDS.len())]) } else { key(rng, world).into() }
}
