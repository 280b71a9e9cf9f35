//! Sends the search's commands to two equal worlds. One world's policy is written and loaded at random points.

use super::{
    COMMANDS_PER_WORLD, WorldRun, ceiling_turns::FIRST_WORLD_WITH_CEILINGS,
    home_turns::FIRST_WORLD_WITH_HOMES,
};
use crate::undo::record_as;
use charter_commands::{CommandEvents, Refusal};
use charter_policy::Policy;
use charter_testkit::{Rng, short_or_full, to_user};

impl WorldRun {
    fn send_random_command(&mut self) -> Result<CommandEvents, Refusal> {
        let turn = self.generator.next_turn(&self.log, &self.knowledge);
        let world = &mut self.generator.world;
        let decided = world.decide(&turn.caller, turn.command.clone())?;
        if !decided.events.is_empty() {
            let actor = turn.caller.attribution(&world.policy);
            self.knowledge.record(&turn, &decided.events);
            self.log.push(record_as(world, &actor, decided.events.clone()));
        }
        Ok(decided)
    }

    /// Surrounds the existing objects and grants with dead items, so that the policy packs their pages.
    fn add_dead_items(&mut self) {
        let world = &mut self.generator.world;
        for _ in 0..300 {
            let name = format!("dead-{}", world.policy.version());
            world.given(|history| {
                history
                    .folder(&name, None)
                    .grant(&name, to_user("root").keys(["core.folder.read"]).on("folder", &name))
                    .revoked(&name)
                    .deleted("folder", &name, &[])
            });
        }
    }
}

#[test]
fn policy_that_was_loaded_at_random_points_decides_commands_alike() {
    let worlds: u64 = short_or_full(8, 300);
    let first_seeds = [0, FIRST_WORLD_WITH_CEILINGS, FIRST_WORLD_WITH_HOMES];
    let mut accepted = 0;
    for seed in first_seeds.into_iter().flat_map(|first| first..first + worlds) {
        let mut rng = Rng::new(seed);
        let mut running = WorldRun::new(seed);
        let mut restarted = WorldRun::new(seed);
        for index in 0..COMMANDS_PER_WORLD {
            if rng.percent(3) {
                running.add_dead_items();
                restarted.add_dead_items();
            }
            if rng.percent(20) {
                let policy = &mut restarted.generator.world.policy;
                *policy = Policy::from_snapshot(&policy.to_snapshot().unwrap()).unwrap();
            }
            let expected = running.send_random_command();
            assert_eq!(restarted.send_random_command(), expected, "world {seed}, command {index}");
            accepted += u64::from(expected.is_ok());
        }
        let expected = &running.generator.world.policy;
        let found = &restarted.generator.world.policy;
        assert_eq!(found.digest(), expected.digest(), "world {seed}");
        assert!(found.escalations().eq(expected.escalations()), "world {seed}");
    }
    assert!(accepted >= 30 * worlds, "only {accepted} commands were accepted");
}
