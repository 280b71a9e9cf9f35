//! Random histories are backed up at random points, lost and restored. The result is compared with the lost log.

use super::history_secrets::{random_credential, secrets_of, with_revoked_tokens};
use super::site::{SIGNING_KEY, Site, Survivors, signed};
use crate::left_out::Decisions;
use charter_events::{Event, StoredEvent};
use charter_replay_tools::roll_forward::{Goal, Kept, RecoveryError};
use charter_store::{AsOf, chain};
use charter_testkit::{
    Rng,
    model::World,
    random::{History, Step},
};
use std::collections::BTreeSet;

const STEPS: usize = 90;

/// Where an installation stands after a command.
struct Version {
    /// How many steps of the history are done.
    steps: usize,
    events: usize,
    digest: [u8; 32],
}

pub(super) struct Run {
    pub(super) site: Site,
    pub(super) rng: Rng,
    steps: Vec<Step>,
    versions: Vec<Version>,
    pub(super) has_segments: bool,
    /// Whether users get keys, passwords and tokens.
    has_secrets: bool,
    /// How many events the place has.
    backed_up: usize,
}

impl Run {
    async fn new(seed: u64) -> Self {
        Self::start(seed, false).await
    }

    pub(super) async fn start(seed: u64, has_secrets: bool) -> Self {
        let history = History::long(seed, STEPS);
        let mut rng = Rng::new(seed);
        let has_segments = rng.percent(70);
        let mut site = Site::new(history.steps[0].at).await;
        if seed.is_multiple_of(2) {
            site.use_wrapping_key("a");
        }
        let mut run = Self {
            site,
            rng,
            steps: history.steps,
            versions: Vec::new(),
            has_segments,
            has_secrets,
            backed_up: 0,
        };
        run.step().await;
        run.back_up(!has_segments).await;
        run
    }

    fn done(&self) -> usize {
        self.versions.last().map_or(0, |version| version.steps)
    }

    fn note_version(&mut self, steps: usize) {
        let policy = &self.site.policy;
        self.versions.push(Version {
            steps,
            events: policy.version().get() as usize,
            digest: policy.digest(),
        });
    }

    async fn step(&mut self) {
        let done = self.done();
        self.site.wait_until(self.steps[done].at);
        let events = &with_revoked_tokens(&self.steps[done].events, &self.site.policy);
        let secrets = if self.has_secrets { secrets_of(events, &self.site.policy) } else { Vec::new() };
        self.site.command(events, secrets).await;
        self.note_version(done + 1);
        if self.has_secrets
            && let Some(event) = random_credential(&self.site.policy, &mut self.rng)
        {
            let events = [event];
            self.site.command(&events, secrets_of(&events, &self.site.policy)).await;
            self.note_version(done + 1);
        }
    }

    pub(super) async fn back_up(&mut self, is_whole: bool) {
        if is_whole {
            self.site.whole_backup().await;
        } else {
            self.site.segment().await;
        }
        self.backed_up = self.versions.last().unwrap().events;
    }

    pub(super) async fn work(&mut self, steps: usize) {
        for _ in 0..steps {
            self.step().await;
            if self.rng.percent(4) {
                self.back_up(true).await;
            } else if self.has_segments && self.rng.percent(20) {
                self.back_up(false).await;
            }
        }
    }

    pub(super) async fn work_without_backups(&mut self, steps: usize) {
        for _ in 0..steps {
            self.step().await;
        }
    }

    /// Returns what survives, and how many events that proves.
    async fn lose(&mut self, goal: &mut Goal) -> (Survivors, usize) {
        let stream = self.site.log().await;
        let head = self.site.head().await;
        let all = stream.len();
        match self.rng.below(5) {
            0 => (Survivors { old_store: Some(self.site.store.clone()), ..Survivors::default() }, all),
            1 => (Survivors { stream, head_file: Some(head), ..Survivors::default() }, all),
            2 => {
                goal.trusted_hashes.push(head.hash);
                (
                    Survivors {
                        stream,
                        signed_heads: vec![signed(head, SIGNING_KEY)],
                        ..Survivors::default()
                    },
                    all,
                )
            }
            3 => (Survivors { stream, ..Survivors::default() }, self.backed_up),
            _ => (Survivors::default(), self.backed_up),
        }
    }

    pub(super) async fn lose_and_restore(&mut self, seed: u64) {
        let lost = self.site.log().await;
        let mut goal = Goal::default();
        let (survivors, proven) = self.lose(&mut goal).await;
        // Without segments, nothing before the first backup can be restored, and its time is a second after its event.
        let first = self.versions[0].events + 1;
        let mut wanted = proven;
        if proven > first && self.rng.percent(50) {
            let event = &lost[self.rng.between(first, proven) - 1];
            let by_time = self.rng.percent(50);
            goal.until =
                Some(if by_time { AsOf::Time(event.recorded_at) } else { AsOf::Offset(event.offset) });
            let is_wanted = |it: &&StoredEvent| {
                if by_time { it.recorded_at <= event.recorded_at } else { it.offset <= event.offset }
            };
            wanted = lost.iter().take(proven).take_while(is_wanted).count();
        }
        self.versions.retain(|version| version.events <= wanted);
        let Version { steps, events, digest } = *self.versions.last().unwrap();

        let mut recovered =
            self.site.recover(&survivors, &goal).await.unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        self.site
            .take_over(&mut recovered, if self.has_secrets { Kept::Credentials } else { Kept::Nothing })
            .await;

        let restored = self.site.log().await;
        assert_eq!(restored.len(), events + 1, "seed {seed}: {goal:?}");
        assert!(restored[..events] == lost[..events], "seed {seed}");
        assert_eq!(recovered.recovery.policy.digest(), digest, "seed {seed}");
        assert_eq!(
            recovered.recovery.is_complete,
            survivors.old_store.is_some() && events == lost.len(),
            "seed {seed}"
        );
        self.note_version(steps);
        // A server backs up soon after its start.
        self.back_up(!self.has_segments).await;
    }
}

async fn restore_twice(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let mut run = Run::new(seed).await;
        for _ in 0..2 {
            let steps = run.rng.between(1, STEPS / 2 - 1);
            run.work(steps).await;
            run.lose_and_restore(seed).await;
        }
    }
}

#[tokio::test]
async fn two_restores_in_a_row_give_the_lost_log() {
    restore_twice(0..25).await;
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn two_restores_in_a_row_give_the_lost_log_in_500_histories() {
    restore_twice(25..525).await;
}

/// Changes the stream as a forger or a faulty broker could.
fn tamper_with_stream(stream: &mut Vec<StoredEvent>, log_id: charter_events::LogId, rng: &mut Rng) {
    let at = rng.between(stream.len() / 2, stream.len() - 1);
    let other = rng.below(stream.len());
    match rng.below(5) {
        0 => drop(stream.remove(at)),
        1 => stream.swap(at, other),
        2 => stream[at].command.reason = Some("damaged".to_owned()),
        3 => stream.truncate(at),
        _ => {
            // The forger replaces an event by another event, and computes all later hashes again.
            stream[at].payload = stream[other].payload.clone();
            stream[at].type_name = stream[other].type_name.clone();
            stream[at].command.reason = Some("forged".to_owned());
            for index in at..stream.len() {
                stream[index].prev_hash = stream[index - 1].hash;
                stream[index].hash = chain::hash(log_id, &stream[index]);
            }
        }
    }
}

fn tamper_with_segments(site: &Site, rng: &mut Rng) {
    let segments = site.files(".segment");
    // Without a whole backup, a restore begins with the first segment.
    let Some(later) = segments.get(1..).filter(|later| !later.is_empty()) else { return };
    let file = rng.pick(later);
    let mut bytes = std::fs::read(file).unwrap();
    let at = rng.between(10, bytes.len() - 1);
    match rng.below(4) {
        0 => return std::fs::remove_file(file).unwrap(),
        1 => bytes[at] ^= 0x10,
        2 => bytes.truncate(at),
        _ => bytes = std::fs::read(&segments[0]).unwrap(),
    }
    std::fs::write(file, bytes).unwrap();
}

fn decoded(log: &[StoredEvent]) -> Vec<Event> {
    log.iter().map(|event| event.decode().unwrap()).collect()
}

/// Returns what happened, so that the caller can check that each outcome occurs.
async fn restore_from_tampered_sources(seed: u64) -> Result<&'static str, RecoveryError> {
    let mut run = Run::new(seed).await;
    run.work(STEPS - 1).await;
    let lost = run.site.log().await;
    let head = run.site.head().await;
    let mut stream = lost.clone();
    for _ in 0..run.rng.between(1, 3) {
        tamper_with_stream(&mut stream, head.log_id, &mut run.rng);
    }
    tamper_with_segments(&run.site, &mut run.rng);
    let last = stream.last().unwrap();
    let forged_head = charter_events::Head { offset: last.offset, hash: last.hash, ..head };
    let signed_heads = vec![signed(forged_head, [1; 32]), "no head".to_owned()];
    let survivors = Survivors { stream, signed_heads, head_file: Some(head), old_store: None };

    let mut recovered = run.site.recover(&survivors, &Goal::default()).await?;
    run.site.take_over(&mut recovered, Kept::Nothing).await;

    let mut restored = run.site.log().await;
    restored.pop();
    assert!(lost.starts_with(&restored) && restored.last().unwrap().ends_command(), "seed {seed}");
    let recovery = &recovered.recovery;
    let now = run.site.now();
    let judgement = recovery.judge(&run.site.policy, now).unwrap().unproven;
    let mut events = decoded(&restored);
    events.extend(judgement.commands().flatten().cloned());
    let world = World::of(&events);
    let returned =
        Decisions::of(&world, &world, now).without(&Decisions::of(&World::of(&decoded(&lost)), &world, now));
    let is_reported =
        judgement.needs_operator() || recovery.remainder.missing_count > 0 || recovery.has_newer_rival();
    assert!(returned.is_empty() || is_reported, "seed {seed}: {returned:?}");
    Ok(match (restored.len() == lost.len(), returned.is_empty()) {
        (true, _) => "all restored",
        (false, true) => "no access returned",
        (false, false) => "access returned",
    })
}

async fn tamper(seeds: std::ops::Range<u64>) -> BTreeSet<&'static str> {
    let mut outcomes = BTreeSet::new();
    for seed in seeds {
        outcomes.insert(
            restore_from_tampered_sources(seed).await.unwrap_or_else(|error| panic!("seed {seed}: {error}")),
        );
    }
    outcomes
}

#[tokio::test]
async fn nothing_unproven_is_appended_and_returning_access_is_reported() {
    tamper(0..15).await;
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn nothing_unproven_is_appended_in_500_histories() {
    assert_eq!(tamper(15..515).await.len(), 3);
}
