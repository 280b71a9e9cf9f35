//! Adds ceilings to a random history. They are set, changed and removed between its steps.

use super::{History, Step};
use crate::{Rng, model::World};
use charter_events::{CeilingId, CeilingRemoved, CeilingSet, Event, GroupId, Scope};

impl History {
    /// Returns this history with ceilings. The result can be shrunk, but not reordered.
    #[must_use]
    pub fn with_ceilings(&self) -> Self {
        let mut rng = Rng::part(self.seed, 63, 0);
        let mut world = World::default();
        let mut steps = Vec::new();
        for (number, step) in (0..).zip(&self.steps) {
            let in_the_way = world
                .ceilings
                .iter()
                .filter(|ceiling| step.events.iter().any(|it| deletes_part_of(it, ceiling)));
            let events: Vec<Event> = in_the_way.map(removal).chain(step.events.clone()).collect();
            events.iter().for_each(|event| world.apply(event));
            steps.push(Step { events, ..step.clone() });
            if rng.percent(20)
                && let Some(event) = change(&mut rng, &world, number)
            {
                world.apply(&event);
                steps.push(Step { events: vec![event], at: step.at, reads: Vec::new(), writes: Vec::new() });
            }
        }
        Self { steps, ..*self }
    }
}

fn deletes_part_of(event: &Event, ceiling: &CeilingSet) -> bool {
    match event {
        Event::ObjectDeleted(e) => ceiling.scope == Scope::Object(e.object),
        Event::GroupDeleted(e) => {
            ceiling.binds.iter().flatten().chain(&ceiling.excepts).any(|it| *it == e.group)
        }
        _ => false,
    }
}

fn removal(ceiling: &CeilingSet) -> Event {
    CeilingRemoved { ceiling: ceiling.ceiling }.into()
}

fn change(rng: &mut Rng, world: &World, number: u128) -> Option<Event> {
    let folders = world.containers();
    let folder = rng.any(&folders.map(|folder| folder.id).collect::<Vec<_>>())?;
    // The more ceilings there are, the less likely is a further ceiling.
    let existing = world.ceilings.get(rng.below(6));
    if rng.percent(40)
        && let Some(existing) = existing
    {
        return Some(removal(existing));
    }
    let new_scope = if rng.percent(15) { Scope::Global } else { Scope::Object(folder) };
    let scope = existing.map_or(new_scope, |ceiling| ceiling.scope);
    let mut some_groups = |percent| -> Vec<GroupId> {
        world.groups.iter().filter(|_| rng.percent(percent)).map(|group| group.id).collect()
    };
    let binds = some_groups(50);
    let excepts = some_groups(30);
    let keys: Vec<_> = world.keys.iter().filter(|_| rng.percent(40)).cloned().collect();
    let set = CeilingSet {
        ceiling: existing.map_or(CeilingId::from_u128(number), |ceiling| ceiling.ceiling),
        slug: format!("ceiling-{number}").parse().expect("it is a slug"),
        scope,
        permissions: (scope == Scope::Global || rng.percent(70)).then_some(keys),
        binds: (!binds.is_empty() && rng.percent(75)).then_some(binds),
        excepts,
        integration: None,
    };
    Some(set.into())
}
