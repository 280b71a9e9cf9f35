//! The guide's subscriber beside two publishers on a cluster, while nodes, publishers and messages are lost.

use super::{
    feed_command,
    random_changes::{READ, RandomChanges, objects},
    site::{STREAM, SUBJECT, stream_config},
    subscriber::Subscriber,
};
use anyhow::ensure;
use async_nats::jetstream::{self, stream::Config};
use charter_test_services::Nats;
use charter_testkit::{Rng, short_or_full};
use charter_tests::{AccessIndex, Background, Caller, DatabaseKind, Fleet, Installation, eventually};
use std::time::{Duration, Instant};

const HEALING_MAX: Duration = Duration::from_secs(120);

#[derive(Debug, Clone, Copy)]
enum Fault {
    KillPublisher,
    KillNode,
    Purge,
    LimitMessages,
    KillAllPublishers,
    Recreate,
    LimitAge,
}

const FAULTS: [Fault; 7] = [
    Fault::KillPublisher,
    Fault::KillNode,
    Fault::Purge,
    Fault::LimitMessages,
    Fault::KillAllPublishers,
    Fault::Recreate,
    Fault::LimitAge,
];

struct World {
    nodes: Vec<Nats>,
    streams: jetstream::Context,
    fleet: Fleet,
    admin: Caller,
    publishers: Vec<Background>,
    subscriber: Subscriber,
    changes: RandomChanges,
    /// Follows the feed over HTTP, and is compared with "who can".
    truth: AccessIndex,
}

fn replicated() -> Config {
    Config { num_replicas: 3, ..stream_config() }
}

impl World {
    async fn start() -> anyhow::Result<Self> {
        let nodes = Nats::start_cluster(None)?;
        let urls: Vec<String> = nodes.iter().map(Nats::url).collect();
        let mut streams = jetstream::new(async_nats::connect(&urls).await?);
        streams.set_timeout(Duration::from_secs(2));
        let installation = Installation::new(DatabaseKind::Sqlite)?
            .with_env("CHARTER_CALLER_RATE", "100000")
            .with_env("CHARTER_CREDENTIAL_RATE", "100000");
        let fleet = Fleet::start(installation, 1).await?;
        let admin = fleet.admin(0)?;
        let changes = RandomChanges::set_up(&admin).await?;
        let is_created = async || streams.create_stream(replicated()).await.is_ok();
        eventually("the cluster creates the stream", 90, is_created).await?;
        let subscriber = Subscriber::start(SUBJECT, &urls)?;
        let truth = AccessIndex::new(READ);
        let mut world =
            Self { nodes, streams, fleet, admin, publishers: Vec::new(), subscriber, changes, truth };
        world.start_missing_processes()?;
        Ok(world)
    }

    fn start_missing_processes(&mut self) -> anyhow::Result<()> {
        self.nodes.iter().filter(|node| node.pid().is_none()).try_for_each(Nats::restart)?;
        let urls = self.nodes.iter().map(Nats::url).collect::<Vec<_>>().join(",");
        while self.publishers.len() < 2 {
            let mut command = feed_command(&self.fleet, 0, READ)?;
            command.args(["--follow", "--publish", SUBJECT, "--nats-url", &urls]);
            self.publishers.push(Background(command.spawn()?));
        }
        Ok(())
    }

    async fn observe(&mut self) -> anyhow::Result<()> {
        for Background(publisher) in &mut self.publishers {
            ensure!(publisher.try_wait()?.is_none(), "a publisher has ended by itself");
        }
        self.truth.catch_up(&self.admin).await?;
        self.subscriber.require_truthful(&self.truth)
    }

    async fn make_changes(&mut self, count: usize) -> anyhow::Result<()> {
        for _ in 0..count {
            self.changes.make_one(&self.admin).await?;
            self.observe().await?;
        }
        Ok(())
    }

    async fn observe_until(&mut self, what: &str, is_reached: impl Fn(&Self) -> bool) -> anyhow::Result<()> {
        let deadline = Instant::now() + HEALING_MAX;
        loop {
            self.observe().await?;
            if is_reached(self) {
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "not reached: {what}. {:?}", self.subscriber.alarms);
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    async fn wait_until_subscriber_equals_who_can(&mut self) -> anyhow::Result<()> {
        let earlier = self.subscriber.confirmations;
        let is_equal = |world: &Self| {
            world.subscriber.confirmations > earlier
                && world.subscriber.current.as_ref() == Some(&world.truth.rows)
        };
        self.observe_until("the subscriber is current", is_equal).await?;
        self.truth.compare(&self.admin, &objects()).await.map(drop)
    }

    async fn cause(&mut self, fault: Fault, rng: &mut Rng) -> anyhow::Result<()> {
        let streams = &self.streams;
        let set = async |config: Config| {
            eventually("the stream is limited", 60, async || streams.update_stream(&config).await.is_ok())
                .await
        };
        match fault {
            Fault::KillPublisher => drop(self.publishers.swap_remove(rng.below(2))),
            Fault::KillAllPublishers => self.publishers.clear(),
            Fault::KillNode => rng.pick(&self.nodes).kill()?,
            Fault::LimitMessages => set(Config { max_messages: 12, ..replicated() }).await?,
            Fault::LimitAge => {
                let max_age = Duration::from_secs(4);
                set(Config { max_age, duplicate_window: max_age, ..replicated() }).await?;
            }
            Fault::Purge => {
                let stream = streams.get_stream_no_info(STREAM).await?;
                eventually("the stream is purged", 60, async || stream.purge().await.is_ok()).await?;
            }
            Fault::Recreate => {
                let is_deleted = async || {
                    drop(streams.delete_stream(STREAM).await);
                    streams.stream_by_subject(SUBJECT).await.is_err()
                };
                eventually("the stream is deleted", 60, is_deleted).await?;
                let is_created = async || streams.create_stream(replicated()).await.is_ok();
                eventually("the stream is created", 60, is_created).await?;
            }
        }
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "kills the nodes of a cluster under random changes: make test SUITE=feeds"]
async fn subscriber_equals_who_can_or_says_that_it_is_not_current() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    let mut rng = Rng::new(3);
    let rounds = FAULTS.len() * short_or_full(1, 4);
    let changes_per_half = short_or_full(700_usize, 5_000).div_ceil(2 * rounds);
    world.wait_until_subscriber_equals_who_can().await?;
    for fault in FAULTS.into_iter().cycle().take(rounds) {
        println!("{fault:?}");
        world.make_changes(changes_per_half).await?;
        world.cause(fault, &mut rng).await?;
        world.make_changes(changes_per_half).await?;
        match fault {
            Fault::KillAllPublishers => {
                world
                    .observe_until("the silence is noticed", |world| world.subscriber.current.is_none())
                    .await?;
            }
            Fault::KillNode => world.wait_until_subscriber_equals_who_can().await?,
            _ => {}
        }
        world.start_missing_processes()?;
        world.wait_until_subscriber_equals_who_can().await?;
    }
    println!(
        "{} confirmations, and these alarms: {:?}",
        world.subscriber.confirmations, world.subscriber.alarms
    );
    Ok(())
}
