//! The abandoned commands that an operator chooses are repeated, and give no one access.

use super::{random_histories::Run, site::Survivors};
use crate::left_out::Decisions;
use charter_events::{Event, StoredEvent};
use charter_replay_tools::roll_forward::Goal;
use charter_store::AsOf;
use charter_testkit::model::World;

fn decoded(log: &[StoredEvent]) -> Vec<Event> {
    log.iter().map(|event| event.decode().unwrap()).collect()
}

/// Returns how many decisions the chosen command had ended, and the repetition has ended too.
async fn repeat_one_command(seed: u64) -> usize {
    let mut run = Run::start(seed, false).await;
    run.work(60).await;
    let until = run.site.head().await.offset;
    run.work(20).await;
    run.back_up(true).await;
    let log = decoded(&run.site.log().await);
    let goal = Goal { until: Some(AsOf::Offset(until)), ..Goal::default() };
    let recovery = run.site.recover(&Survivors::default(), &goal).await.unwrap().recovery;
    let now = run.site.now();
    let judgements = recovery.judge(&recovery.policy, now).unwrap();
    let taking: Vec<_> = judgements.abandoned_commands.iter().filter(|it| it.takes_access).collect();
    if taking.is_empty() {
        return 0;
    }
    let chosen = *run.rng.pick(&taking);

    let repetition = recovery.repeat(&[chosen], &recovery.policy, now).unwrap();

    let kept = &log[..until.get() as usize];
    let restored = World::of(kept);
    let decisions = |events: &[Event]| Decisions::of(&World::of(events), &restored, now);
    let repeated = [kept, &repetition.commands.concat()].concat();
    assert!(decisions(&repeated).without(&decisions(kept)).is_empty(), "seed {seed}");
    let start = chosen.offset.get() as usize - 1;
    let before = decisions(&log[..start]);
    let ended = before.without(&decisions(&log[..start + chosen.events.len()]));
    let back = ended.len() - ended.without(&decisions(&repeated)).len();
    assert!(back == 0 || repetition.needs_operator(), "seed {seed}: {ended:?}");
    ended.len() - back
}

#[tokio::test]
async fn repetition_ends_what_its_command_ended_or_says_that_it_cannot() {
    let mut ended = 0;
    for seed in 0..40 {
        ended += repeat_one_command(seed).await;
    }
    assert!(ended > 0);
}
