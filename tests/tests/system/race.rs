//! Two servers on one PostgreSQL database, whose steps are interleaved in every order. One of the last two
//! administrators always remains.

#![expect(clippy::unwrap_used, reason = "a test")]

use charter_commands::{
    ChangePassword, Command, CreateGroup, RecoverAdministrator, RevokeGrant, SuspendUser,
};
use charter_control::{
    Clock, Config, Freshness, Request, RequestMeta, SystemClock,
    interleaving::{Racer, interleave, orders},
};
use charter_events::{Subject, UserId, Via};
use charter_policy::{Caller, Policy};
use charter_store::{LogStore, Store};
use charter_store_postgres::{Access, PostgresStore, SecretUrl, migrate};
use charter_test_services::Database;
use charter_testkit::{
    ids::{profile, shown, user},
    short_or_full,
};
use std::{sync::Arc, time::Duration};

/// A database that two servers share.
struct SharedDatabase {
    database: Database,
    folder: tempfile::TempDir,
}

impl SharedDatabase {
    async fn new() -> Self {
        let database = Database::fresh("race").unwrap();
        let owner: SecretUrl = database.owner_url.parse().unwrap();
        migrate(&owner, Some(&database.server_role)).await.unwrap();
        Self { database, folder: tempfile::tempdir().unwrap() }
    }

    async fn store(&self) -> Arc<PostgresStore> {
        let url = self.database.server_url.parse().unwrap();
        PostgresStore::open(&url, self.folder.path(), Access::Server).await.unwrap()
    }

    async fn racer(&self) -> Racer {
        let config = Config::default().with(|config| {
            config.engine.follow_every = Some(Duration::from_millis(10));
            config.engine.lease_renew_every = Duration::from_millis(100);
            config.engine.verify_every = None;
        });
        let store: Arc<dyn Store> = self.store().await;
        Racer::start(store, config).await.unwrap()
    }

    async fn remove(self, racers: [Racer; 2]) {
        for racer in racers {
            racer.control().clone().shutdown().await;
        }
        self.database.remove().unwrap();
    }
}

fn request(caller: Caller, command: impl Into<Command>) -> Request {
    Request::new(caller, command.into(), RequestMeta::new(Via::Api))
}

/// A command by which an administrator ends their own administration.
#[derive(Debug, Clone, Copy)]
enum Resignation {
    GiveUpGrant,
    Suspend,
    RemovePassword,
}

impl Resignation {
    fn command(self, policy: &Policy, id: UserId) -> Command {
        match self {
            Self::GiveUpGrant => RevokeGrant { grant: administrator_grant(policy, id) }.into(),
            Self::Suspend => SuspendUser { user: id }.into(),
            Self::RemovePassword => ChangePassword { user: id, has_password: false }.into(),
        }
    }
}

fn administrator_grant(policy: &Policy, id: UserId) -> charter_events::GrantId {
    policy.grants_of(Subject::User(id)).next().unwrap().id
}

/// Makes sure that there are two permanent administrators, and that both servers know them.
async fn ensure_two_administrators(racers: &[Racer; 2]) {
    let [one, other] = racers;
    let now = SystemClock.now();
    for name in ["one", "two"] {
        let id = user(name);
        let policy = one.control().policy();
        if policy.permanent_administrators(now).contains(&id) {
            continue;
        }
        let profile = policy.user(id).is_none().then(|| profile(name));
        let command = RecoverAdministrator { user: id, profile, has_password: true };
        one.control().submit(request(Caller::System, command)).await.unwrap();
    }
    let policy = other.control().wait_for_version(one.control().head().offset).await.unwrap();
    assert_eq!(policy.permanent_administrators(now).len(), 2);
}

async fn check_one_remains(racers: &mut [Racer; 2], order: u32, resignations: [Resignation; 2]) {
    ensure_two_administrators(racers).await;
    let policy = racers[0].control().policy();
    for (racer, (name, resignation)) in racers.iter_mut().zip(["one", "two"].into_iter().zip(resignations)) {
        let id = user(name);
        racer.submit(request(Caller::of(id), resignation.command(&policy, id))).await;
    }
    interleave(racers, order).await;
    let [one, other] = &*racers;
    let accepted = [one.was_accepted(), other.was_accepted()];
    assert!(accepted[0] != accepted[1], "{resignations:?} in order {order:012b}: {accepted:?}");
    let version = one.control().head().offset.max(other.control().head().offset);
    for racer in [one, other] {
        let policy = racer.control().wait_for_version(version).await.unwrap();
        let remaining = policy.permanent_administrators(SystemClock.now()).len();
        assert_eq!(remaining, 1, "{resignations:?} in order {order:012b}");
    }
}

async fn race(orders: impl Iterator<Item = u32>, resignations: &[[Resignation; 2]]) {
    let shared = SharedDatabase::new().await;
    let mut racers = [shared.racer().await, shared.racer().await];
    let mut races = 0;
    for order in orders {
        for resignations in resignations {
            check_one_remains(&mut racers, order, *resignations).await;
            races += 1;
        }
    }
    assert!(races > 0);
    let [one, other] = &racers;
    assert_eq!(one.control().policy().digest(), other.control().policy().digest());
    assert_eq!(one.control().verify_log().await.unwrap().offset, one.control().head().offset);
    shared.remove(racers).await;
}

/// The short run takes every fifth order.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn one_administrator_remains_in_every_order_of_steps() {
    assert_eq!(orders().count(), 924);
    race(orders().step_by(short_or_full(5, 1)), &[[Resignation::GiveUpGrant, Resignation::Suspend]]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn one_administrator_remains_after_any_two_resignations() {
    let resignations = [Resignation::GiveUpGrant, Resignation::Suspend, Resignation::RemovePassword];
    let pairs: Vec<[Resignation; 2]> =
        resignations.iter().flat_map(|a| resignations.iter().map(|b| [*a, *b])).collect();
    race(orders().step_by(short_or_full(183, 61)), &pairs).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn servers_can_write_snapshots_into_the_same_folder() {
    let shared = SharedDatabase::new().await;
    for round in 0..5 {
        let racers = [shared.racer().await, shared.racer().await];
        ensure_two_administrators(&racers).await;
        let slug = format!("g{round}").parse().unwrap();
        let command = request(Caller::of(user("one")), CreateGroup { slug, name: shown("Group") });
        let last = racers[1].control().submit(command).await.unwrap().last;
        let digest = racers[0].control().wait_for_version(last).await.unwrap().digest();
        assert_eq!(digest, racers[1].control().policy().digest());
        let [one, other] = racers.map(|racer| racer.control().clone().shutdown());
        tokio::join!(one, other);
        let next = shared.racer().await;
        assert_eq!(next.control().policy().digest(), digest, "round {round}");
        next.control().clone().shutdown().await;
    }
    shared.database.remove().unwrap();
}

/// Longer than the store waits for the lock.
const LOCKED: Duration = Duration::from_secs(7);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn head_locked_by_another_server_delays_only_commands() {
    let shared = SharedDatabase::new().await;
    let racers = [shared.racer().await, shared.racer().await];
    ensure_two_administrators(&racers).await;
    let holder = shared.store().await;
    let append = holder.append().await.unwrap();
    let control = racers[0].control().clone();
    let slug = "waits".parse().unwrap();
    let command = request(Caller::of(user("one")), CreateGroup { slug, name: shown("Waits") });
    let waiting = tokio::spawn({
        let control = control.clone();
        async move { control.submit(command).await }
    });
    tokio::time::sleep(LOCKED).await;
    assert!(!waiting.is_finished(), "the command does not wait for the lock");
    assert!(control.readiness().is_ready());
    assert_eq!(control.freshness(), Freshness::Fresh);
    append.rollback().await.unwrap();
    waiting.await.unwrap().unwrap();
    holder.close().await;
    shared.remove(racers).await;
}
