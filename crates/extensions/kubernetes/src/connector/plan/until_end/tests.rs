//! The plan against a naive cluster that refuses Jobs at times.

use super::*;
use crate::objects::Record;
use proptest::{prelude::*, test_runner::RngSeed};
use uuid::Uuid;

#[derive(Debug, Clone, Copy)]
enum Happening {
    EscalateForSeconds(i64),
    Revoke,
    RefuseJobs(bool),
    /// Charter does not answer for this many seconds.
    Outage(i64),
}

#[derive(Default)]
struct World {
    now: i64,
    escalation: Option<Record>,
    timer: Option<Timer>,
    binding: Option<Binding>,
    refuses_jobs: bool,
    was_refused: bool,
}

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

impl World {
    fn end(&self) -> i64 {
        self.escalation.as_ref().map_or(0, |record| record.expires_at.as_second())
    }

    fn pass_second(&mut self) {
        self.now += 1;
        let now = at(self.now);
        let steps = until_end(Jobs::Accepted, Verdict::Unknown, self.timer.as_ref(), self.binding.as_ref());
        assert_eq!(steps, []);
        if let Some(timer) = &mut self.timer
            && seconds(timer.counts_from.unwrap(), now) >= timer.deadline
        {
            timer.state = TimerState::Ended;
            self.binding.take_if(|binding| !binding.owners.is_empty());
        }
        // While Jobs are accepted, they alone have to end it.
        self.binding.take_if(|binding| self.refuses_jobs && now >= binding.record.expires_at);
    }

    fn round(&mut self, is_retry_due: bool) {
        let live = self.escalation.clone().filter(|_| self.now < self.end());
        let desired =
            live.map(|record| DesiredBinding { record, now: at(self.now), ..DesiredBinding::default() });
        let verdict = desired.as_ref().map_or(Verdict::NotDesired, Verdict::Desired);
        let jobs = match self.was_refused {
            false => Jobs::Accepted,
            true if is_retry_due => Jobs::WorthRetrying,
            true => Jobs::Refused,
        };
        for step in until_end(jobs, verdict, self.timer.as_ref(), self.binding.as_ref()) {
            if step.writes_job() {
                self.was_refused = self.refuses_jobs;
                if self.refuses_jobs {
                    return;
                }
            }
            self.apply(step);
        }
    }

    fn apply(&mut self, step: Step) {
        let owners = |owner| Vec::from_iter((owner == Owner::Job).then(String::new));
        match step {
            Step::CreateTimer { record, deadline } => {
                let timer = Timer { record, deadline, counts_from: Some(at(self.now)), ..Timer::default() };
                assert!(self.timer.replace(timer).is_none());
            }
            Step::RenewTimer { record, deadline, .. } => {
                self.timer = Some(Timer { record, deadline, ..self.timer.take().unwrap() });
            }
            Step::DeleteTimer => {
                self.timer = None;
                self.binding.take_if(|binding| !binding.owners.is_empty());
            }
            Step::CreateBinding(owner) => {
                let record = self.escalation.clone().unwrap();
                let user = Some(String::new());
                self.binding = Some(Binding { record, owners: owners(owner), user, ..Binding::default() });
            }
            Step::SetOwner(owner) => self.binding.as_mut().unwrap().owners = owners(owner),
            Step::UpdateBinding => self.binding.as_mut().unwrap().record = self.escalation.clone().unwrap(),
            Step::DeleteBinding | Step::EndBinding(_) => self.binding = None,
            Step::Report(..) => {}
            Step::AdoptBinding => panic!("an escalation has nothing to adopt"),
        }
    }
}

fn happening() -> impl Strategy<Value = Happening> {
    prop_oneof![
        3 => (1..60_i64).prop_map(Happening::EscalateForSeconds),
        1 => Just(Happening::Revoke),
        2 => any::<bool>().prop_map(Happening::RefuseJobs),
        4 => (1..40_i64).prop_map(Happening::Outage),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, rng_seed: RngSeed::Fixed(17), ..ProptestConfig::default() })]

    #[test]
    fn access_lasts_until_its_end_and_no_longer(happenings in prop::collection::vec(happening(), 0..40)) {
        let mut world = World::default();
        for (id, happening) in (0..).zip(happenings) {
            let left = world.end() - world.now;
            match happening {
                Happening::EscalateForSeconds(length) => {
                    let escalation = Some(Uuid::from_u128(id));
                    let expires_at = at(world.now + length);
                    world.escalation = Some(Record { escalation, expires_at, ..Record::default() });
                }
                Happening::Revoke => world.escalation = None,
                // In its last seconds a binding gets no Job, and stays the connector's to end.
                Happening::RefuseJobs(_) if (1..EARLY_SECONDS_MAX).contains(&left) => {}
                Happening::RefuseJobs(refuses) => world.refuses_jobs = refuses,
                Happening::Outage(length) => (0..length).for_each(|_| world.pass_second()),
            }
            let is_live = world.end() - world.now >= EARLY_SECONDS_MAX;
            if matches!(happening, Happening::Outage(_)) {
                prop_assert!(world.binding.is_some() || !is_live);
                prop_assert!(world.binding.is_none() || world.now <= world.end());
            }
            for is_retry_due in [false, true, false, false] {
                let had_access = world.binding.is_some();
                world.round(is_retry_due);
                prop_assert!(world.binding.is_some() || !had_access || !is_live);
                prop_assert!(world.binding.is_none() || world.now < world.end());
            }
            prop_assert!(world.binding.is_some() || !is_live);
        }
    }
}
