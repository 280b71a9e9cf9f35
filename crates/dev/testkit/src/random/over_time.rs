//! A random history of some hours, with ceilings, commands that do several things, and corrections of the clock.

use super::{
    History,
    initial_history::{HOUR_MICROS, HistoryBuilder, Size},
    long::BETWEEN_COMMANDS_MICROS,
};
use crate::{clock::plus_micros, ids};
use charter_events::{ClockCorrected, Event, GrantRevoked, GroupBuiltInCreated, GroupId};

const ROUNDS: usize = 60;

impl History {
    /// Generates a history for questions about periods. It can't be reordered or shrunk.
    pub fn over_time(seed: u64) -> Self {
        let mut builder = HistoryBuilder::with_initial_state(seed, Size::Long);
        let all_people = GroupBuiltInCreated::new(GroupId::ALL_PEOPLE, ids::shown("All people"));
        builder.step(vec![all_people.into()], Vec::new(), Vec::new());
        for _ in 0..ROUNDS {
            match builder.rng.below(40) {
                0 => builder.correct_clock(),
                1 => builder.share_with_all_people(),
                2 => builder.change_kind(),
                _ => builder.add_command(),
            }
            builder.now = plus_micros(builder.now, *builder.rng.pick(&BETWEEN_COMMANDS_MICROS));
        }
        let mut history = Self { seed, steps: builder.steps, now: builder.now }.with_ceilings();
        history.steps.dedup_by(|later, earlier| {
            let corrects =
                earlier.events.iter().chain(&later.events).any(|it| matches!(it, Event::ClockCorrected(_)));
            let joins = !corrects && builder.rng.percent(25);
            if joins {
                earlier.events.append(&mut later.events);
                earlier.at = later.at;
            }
            joins
        });
        history
    }
}

impl HistoryBuilder {
    fn correct_clock(&mut self) {
        let from = plus_micros(self.now, *self.rng.pick(&[0, 2 * HOUR_MICROS]));
        self.now = plus_micros(self.now, -*self.rng.pick(&[61_000_000, HOUR_MICROS / 4, HOUR_MICROS]));
        let expired =
            self.world.grants.iter().filter(|grant| grant.expires_at.is_some_and(|end| end <= from));
        let mut events: Vec<Event> = expired.map(|grant| GrantRevoked { grant: grant.id }.into()).collect();
        events.push(ClockCorrected { from, to: self.now }.into());
        self.step(events, Vec::new(), Vec::new());
    }
}
