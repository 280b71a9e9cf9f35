//! The plan against a naive cluster, in which time passes, Charter and the connector fail, and escalations change.

use super::*;
use proptest::{prelude::*, test_runner::RngSeed};
use uuid::Uuid;

const LEASE: i64 = 12;

#[derive(Debug, Clone, Copy)]
enum Happening {
    Round,
    RoundWithoutCharter,
    /// The connector dies after this many steps.
    PartOfRound(usize),
    Milliseconds(i64),
    EscalateForSeconds(i64),
    Revoke,
}

/// All times are in milliseconds of Charter's clock.
#[derive(Default)]
struct World {
    now: i64,
    escalation: Option<Record>,
    timer: Option<Timer>,
    timer_start: i64,
    binding: Option<Binding>,
    /// The latest time until which the last answer of Charter allows access.
    allowed_until: i64,
}

fn at(milliseconds: i64) -> Timestamp {
    Timestamp::from_millisecond(milliseconds).unwrap()
}

impl World {
    fn pass(&mut self, milliseconds: i64) {
        if let Some(timer) = self.timer.as_mut().filter(|timer| timer.state == TimerState::Waiting) {
            (timer.state, self.timer_start) = (TimerState::Running, self.now - self.now % 1_000);
        }
        self.now += milliseconds;
        if let Some(timer) =
            self.timer.as_mut().filter(|timer| self.now >= self.timer_start + timer.deadline * 1_000)
        {
            (timer.state, self.binding) = (TimerState::Ended, None);
        }
    }

    fn round(&mut self, has_charter: bool, steps_max: usize) {
        let live = self.escalation.clone().filter(|record| at(self.now) < record.expires_at);
        let desired =
            live.map(|record| DesiredBinding { record, now: at(self.now), ..DesiredBinding::default() });
        let verdict = match &desired {
            _ if !has_charter => Verdict::Unknown,
            Some(desired) => Verdict::Desired(desired),
            None => Verdict::NotDesired,
        };
        let steps = with_lease(LEASE, verdict, self.timer.as_ref(), self.binding.as_ref());
        if has_charter && (steps_max > 0 || steps.is_empty()) {
            let end = desired.as_ref().map_or(0, |desired| desired.record.expires_at.as_millisecond());
            // A deadline is at least one second.
            self.allowed_until = if end == 0 { 0 } else { (end + 1_000).min(self.now + LEASE * 1_000) };
        }
        steps.into_iter().take(steps_max).for_each(|step| self.apply(step, desired.as_ref()));
    }

    fn apply(&mut self, step: Step, desired: Option<&DesiredBinding>) {
        match step {
            Step::CreateTimer { record, deadline } => {
                assert!(self.timer.replace(Timer { record, deadline, ..Timer::default() }).is_none());
            }
            Step::RenewTimer { record, started_at, deadline } => {
                let timer = self.timer.as_mut().unwrap();
                (timer.record, timer.started_at, timer.deadline) = (record, Some(started_at), deadline);
            }
            Step::CreateBinding(Owner::Job) | Step::UpdateBinding => {
                let record = desired.unwrap().record.clone();
                let owners = vec![String::new()];
                self.binding =
                    Some(Binding { record, owners, user: Some(String::new()), ..Binding::default() });
            }
            Step::DeleteTimer => self.timer = None,
            Step::DeleteBinding => self.binding = None,
            Step::Report(..) => {}
            other => panic!("a lease needs no {other:?}"),
        }
    }

    fn escalate(&mut self, seconds: i64) {
        let expires_at = at((self.now / 1_000 + seconds) * 1_000);
        let escalation = Some(Uuid::from_u64_pair(self.now.unsigned_abs(), seconds.unsigned_abs()));
        self.escalation = Some(Record { escalation, expires_at, ..Record::default() });
    }
}

fn happening() -> impl Strategy<Value = Happening> {
    prop_oneof![
        6 => Just(Happening::Round),
        1 => Just(Happening::RoundWithoutCharter),
        1 => (0..3_usize).prop_map(Happening::PartOfRound),
        6 => (1..4_000_i64).prop_map(Happening::Milliseconds),
        1 => (1..60_i64).prop_map(Happening::EscalateForSeconds),
        1 => Just(Happening::Revoke),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, rng_seed: RngSeed::Fixed(17), ..ProptestConfig::default() })]

    #[test]
    fn access_never_outlives_what_charter_confirmed(happenings in prop::collection::vec(happening(), 0..120)) {
        let mut world = World::default();
        for happening in happenings {
            match happening {
                Happening::Round => world.round(true, usize::MAX),
                Happening::RoundWithoutCharter => world.round(false, usize::MAX),
                Happening::PartOfRound(steps) => world.round(true, steps),
                Happening::Milliseconds(milliseconds) => world.pass(milliseconds),
                Happening::EscalateForSeconds(seconds) => world.escalate(seconds),
                Happening::Revoke => world.escalation = None,
            }
            prop_assert!(world.binding.is_none() || world.now < world.allowed_until);
        }
    }

    #[test]
    fn access_lasts_without_a_gap_through_an_extension(round_every in 100..3_000_i64, first in 15..40_i64) {
        let mut world = World::default();
        world.escalate(first);
        for _ in 0..2 {
            world.round(true, usize::MAX);
            world.pass(100);
        }
        while world.now < 86_000 {
            prop_assert!(world.binding.is_some(), "at {}", world.now);
            if (8_000..8_000 + round_every).contains(&world.now) {
                world.escalate(90 - world.now / 1_000);
            }
            world.round(true, usize::MAX);
            world.pass(round_every);
        }
    }
}
