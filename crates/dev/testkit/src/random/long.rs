//! A long random history. After the initial commands, resources are created and deleted for weeks, and the number of
//! resources stays about the same.

use super::{
    History,
    initial_history::{HistoryBuilder, Size},
};
use crate::clock::plus_micros;

/// The time between commands. Because many grants last for hours, some start or expire in every hour.
pub(super) const BETWEEN_COMMANDS_MICROS: [i64; 4] = [0, 1, 61_000_000, 900_000_000];
/// The maximum numbers of resources, so that the naive model stays fast enough.
const USERS_MAX: usize = 40;
const GROUPS_MAX: usize = 8;
const ROLES_MAX: usize = 12;
const OBJECTS_MAX: usize = 50;
const GRANTS_MAX: usize = 400;

pub(super) fn history(seed: u64, commands: usize) -> History {
    let mut builder = HistoryBuilder::with_initial_state(seed, Size::Long);
    while builder.steps.len() < commands {
        builder.add_command();
        let pause = *builder.rng.pick(&BETWEEN_COMMANDS_MICROS);
        builder.now = plus_micros(builder.now, pause);
    }
    let mut steps = builder.steps;
    steps.truncate(commands);
    let now = steps.last().map_or(builder.now, |step| step.at);
    History { seed, steps, now }
}

impl HistoryBuilder {
    /// Adds a random command. Adds nothing if the selected command is not possible.
    pub(super) fn add_command(&mut self) {
        let number = self.steps.len();
        let world = &self.world;
        let groups = world.groups.len();
        let roles = world.roles.len();
        let objects = world.objects.len();
        let grants = world.grants.len();
        match self.rng.below(24) {
            0..=8 if grants < GRANTS_MAX => self.grant(),
            9 if self.existing_users().len() < USERS_MAX => self.user(&format!("u{number}")),
            10 if groups < GROUPS_MAX => self.group(&format!("g{number}")),
            11 if roles < ROLES_MAX => self.role(&format!("r{number}")),
            12 | 13 if objects < OBJECTS_MAX => self.object(&format!("o{number}")),
            _ => self.edit(),
        }
    }
}
