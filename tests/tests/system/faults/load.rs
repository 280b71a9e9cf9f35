//! The load: callers who give and revoke access, a watcher for each server, and a consumer of the changes of access.
//! The policy keeps its size.

use super::{
    api::{Api, Command, Decision, PERMISSION, true_time},
    invariant::Invariant,
};
use anyhow::{Context, ensure};
use charter_events::Timestamp;
use charter_testkit::Rng;
use charter_tests::AccessIndex;
use futures_util::future::try_join_all;
use reqwest::Method;
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use tokio::{
    sync::{Mutex, OwnedRwLockWriteGuard, RwLock, watch},
    task::JoinSet,
    time::{sleep, timeout},
};

/// Each caller changes the access of one of these users, so it knows what the user may do.
pub(super) const USERS: [&str; 3] = ["alice", "bob", "carol"];
/// For how long the servers decide without their database.
pub(super) const STALE_DECISIONS: Duration = Duration::from_secs(4);
/// How far the time of a decision may be from the true time. Servers measure the database's clock over the network.
pub(super) const TIME_ERROR_SECONDS_MAX: u32 = 2;
const WATCH_EVERY: Duration = Duration::from_millis(300);
/// For how long callers hurry after the load is resumed. So a fault often meets a command, and a long wait is cheap.
const HURRY: Duration = Duration::from_millis(500);
/// The longest rest of a caller between two changes of access.
const HURRIED_REST_MAX: Duration = Duration::from_millis(50);
const REST_MAX: Duration = Duration::from_secs(1);
/// So many commands are sent twice, although the first response has arrived.
const REPEATED_PERCENT: usize = 15;

/// The tasks of the load. They end only with a violation.
pub(super) type Tasks = JoinSet<anyhow::Result<()>>;

pub(super) struct Load {
    state: Arc<LoadState>,
    paused: Option<OwnedRwLockWriteGuard<()>>,
}

struct LoadState {
    api: Arc<Api>,
    /// A task reads this while it is at work.
    gate: Arc<RwLock<()>>,
    resumed_at: watch::Sender<Instant>,
    may_time_be_ahead: AtomicBool,
    index: Mutex<AccessIndex>,
}

impl Load {
    /// Creates a load that is paused.
    pub(super) fn new(api: Arc<Api>) -> Self {
        let gate = Arc::new(RwLock::new(()));
        let paused = Arc::clone(&gate).try_write_owned().ok();
        let resumed_at = watch::Sender::new(Instant::now());
        let may_time_be_ahead = AtomicBool::new(false);
        let index = Mutex::new(AccessIndex::new(PERMISSION));
        Self { state: Arc::new(LoadState { api, gate, resumed_at, may_time_be_ahead, index }), paused }
    }

    pub(super) fn spawn(&self, seed: u64) -> Tasks {
        let mut tasks = Tasks::new();
        for (number, user) in (0..).zip(USERS) {
            let state = Arc::clone(&self.state);
            let mut rng = Rng::part(seed, 1, number);
            tasks.spawn(async move {
                loop {
                    state.give_and_revoke(user, &mut rng).await?;
                    state.rest(&mut rng).await;
                }
            });
        }
        for server in 0..self.state.api.admins.len() {
            let state = Arc::clone(&self.state);
            tasks.spawn(async move {
                loop {
                    state.watch(server).await?;
                    sleep(WATCH_EVERY).await;
                }
            });
        }
        let state = Arc::clone(&self.state);
        tasks.spawn(async move {
            loop {
                for server in 0..state.api.admins.len() {
                    state.follow_access(server).await?;
                    sleep(WATCH_EVERY).await;
                }
            }
        });
        tasks
    }

    /// Compares the consumer's index with "who can". The consumer keeps its cursor through every fault.
    pub(super) async fn check_index(&self) -> anyhow::Result<()> {
        let mut index = self.state.index.lock().await;
        index.compare(&self.state.api.admins[0], &["global".to_owned()]).await.map(drop)
    }

    /// Returns once every command is acknowledged, and no user has access.
    pub(super) async fn pause(&mut self) {
        if self.paused.is_none() {
            self.paused = Some(Arc::clone(&self.state.gate).write_owned().await);
        }
    }

    pub(super) fn resume(&mut self) {
        self.paused = None;
        self.state.resumed_at.send_replace(Instant::now());
    }

    /// A server that starts with a clock that is ahead can't tell that from downtime.
    pub(super) fn allow_time_ahead(&self, is_allowed: bool) {
        self.state.may_time_be_ahead.store(is_allowed, Ordering::SeqCst);
    }
}

/// Does some work, unless the load finds a violation first.
pub(super) async fn beside<T>(
    tasks: &mut Tasks,
    work: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<T> {
    tokio::select! {
        biased;
        Some(ended) = tasks.join_next() => Err(ended?.unwrap_err()),
        done = work => done,
    }
}

impl LoadState {
    async fn give_and_revoke(&self, user: &str, rng: &mut Rng) -> anyhow::Result<()> {
        let _at_work = self.gate.read().await;
        let api = &self.api;
        let servers = api.admins.len();
        let by_group = rng.percent(50);
        let give = match by_group {
            true => api.membership(Method::PUT, user),
            false => api.grant(&format!("user:{user}")),
        };
        let given = api.carry_out(&give, rng.below(servers)).await?;
        self.repeat_sometimes(&give, rng).await?;
        api.check_if_answered(rng.below(servers), user, true).await?;

        let revoke = match by_group {
            true => api.membership(Method::DELETE, user),
            false => {
                let grant = given.text("id").context("the grant has no id")?;
                api.command(Method::DELETE, &format!("/grants/{grant}"), None)
            }
        };
        api.carry_out(&revoke, rng.below(servers)).await?;
        try_join_all((0..servers).map(|server| api.check_if_answered(server, user, false))).await?;
        self.repeat_sometimes(&revoke, rng).await
    }

    async fn rest(&self, rng: &mut Rng) {
        let percent = rng.below(100) as u32;
        let mut resumed_at = self.resumed_at.subscribe();
        sleep(HURRIED_REST_MAX * percent / 100).await;
        // The rest ends with its time, or when the caller has to hurry.
        let _ = timeout(REST_MAX * percent / 100, resumed_at.wait_for(|at| at.elapsed() < HURRY)).await;
    }

    async fn repeat_sometimes(&self, command: &Command, rng: &mut Rng) -> anyhow::Result<()> {
        if rng.percent(REPEATED_PERCENT) {
            self.api.repeat(command, rng.below(self.api.admins.len())).await?;
        }
        Ok(())
    }

    async fn follow_access(&self, server: usize) -> anyhow::Result<()> {
        let _at_work = self.gate.read().await;
        let advanced = self.index.lock().await.advance(&self.api.admins[server], 0).await;
        advanced.map(drop).context(Invariant::CopiesEqualLog)
    }

    /// Checks without naming a version, as most clients do.
    async fn watch(&self, server: usize) -> anyhow::Result<()> {
        let _at_work = self.gate.read().await;
        let sent_at = true_time();
        let due = self.api.record().version_before(Instant::now() - STALE_DECISIONS);
        let Some(decision) = self.api.decision(server, USERS[0], 0).await? else { return Ok(()) };
        check_version(server, &decision, due).context(Invariant::ChangeHolds)?;
        self.check_time(server, &decision, sent_at).context(Invariant::TimeIsTrue)
    }

    fn check_time(&self, server: usize, decision: &Decision, sent_at: Timestamp) -> anyhow::Result<()> {
        let is_behind = decision.at.plus_seconds(TIME_ERROR_SECONDS_MAX) < sent_at;
        let is_ahead = decision.at > true_time().plus_seconds(TIME_ERROR_SECONDS_MAX);
        let is_wrong = is_behind || (is_ahead && !self.may_time_be_ahead.load(Ordering::SeqCst));
        ensure!(!is_wrong, "server {server} was asked at {sent_at}: {decision:?}");
        Ok(())
    }
}

fn check_version(server: usize, decision: &Decision, due: u64) -> anyhow::Result<()> {
    ensure!(
        decision.version >= due,
        "{due} was acknowledged more than {STALE_DECISIONS:?} ago. Server {server}: {decision:?}"
    );
    Ok(())
}
