//! What the tests share: a control plane with a manual clock, some accounts, and shorthands for commands.

use crate::{
    Clock, CommandError, Config, ControlPlane, Receipt, Request, RequestMeta, Started,
    failpoints::{Hooks, Outcome, Point},
};
use async_trait::async_trait;
use charter_commands::{Command, CreateGroup, RecoverAdministrator, RegisterUser};
use charter_events::{GroupId, Hash, Timestamp, UserId, UserKind, Via};
use charter_policy::Caller;
use charter_store::{MemoryStore, Store};
use charter_testkit::{
    at,
    ids::{profile, shown, user},
};
use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};

/// A clock that changes only when a test sets it.
pub(super) struct ManualClock(AtomicI64);

impl ManualClock {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self(AtomicI64::new(at("2026-03-01T12:00:00Z").as_micros())))
    }

    pub(super) fn advance(&self, by: Duration) {
        self.0.fetch_add(i64::try_from(by.as_micros()).unwrap(), Ordering::SeqCst);
    }

    pub(super) fn set(&self, time: &str) {
        self.0.store(at(time).as_micros(), Ordering::SeqCst);
    }
}

impl Clock for ManualClock {
    fn now(&self) -> Timestamp {
        Timestamp::from_micros(self.0.load(Ordering::SeqCst)).unwrap()
    }
}

/// Hooks with outcomes that a test sets, which count how often each point was reached.
#[derive(Default)]
pub(super) struct ScriptedHooks {
    next: Mutex<HashMap<Point, Vec<Outcome>>>,
    reached: Mutex<HashMap<Point, usize>>,
}

impl ScriptedHooks {
    /// Sets the outcome for the next time the point is reached.
    pub(super) fn at_next(&self, point: Point, outcome: Outcome) {
        self.next.lock().unwrap().entry(point).or_default().push(outcome);
    }

    pub(super) fn reached(&self, point: Point) -> usize {
        self.reached.lock().unwrap().get(&point).copied().unwrap_or(0)
    }
}

#[async_trait]
impl Hooks for ScriptedHooks {
    async fn before(&self, point: Point) -> Outcome {
        *self.reached.lock().unwrap().entry(point).or_default() += 1;
        self.next.lock().unwrap().get_mut(&point).and_then(Vec::pop).unwrap_or(Outcome::Continue)
    }
}

/// A configuration without any background work.
pub(super) fn quiet_config(clock: Arc<ManualClock>) -> Config {
    let never = Duration::from_secs(1_000_000);
    Config::default().with(|config| {
        config.engine.clock = clock;
        config.engine.snapshot_check_every = never;
        config.housekeeping_every = never;
        config.engine.verify_every = None;
        config.projector.projections = Vec::new();
        config.engine.version_wait = Duration::from_millis(50);
    })
}

pub(super) struct Fixture {
    pub(super) store: MemoryStore,
    pub(super) clock: Arc<ManualClock>,
    pub(super) hooks: Arc<ScriptedHooks>,
    pub(super) control: ControlPlane,
    pub(super) setup_code: Option<crate::SecretText>,
}

impl Fixture {
    pub(super) async fn new() -> Self {
        Self::on_store(MemoryStore::default()).await
    }

    /// Starts another server on a store.
    pub(super) async fn on_store(store: MemoryStore) -> Self {
        let clock = ManualClock::new();
        let hooks = Arc::new(ScriptedHooks::default());
        let config = quiet_config(clock.clone()).with(|config| config.engine.hooks = Some(hooks.clone()));
        let Started { control, setup_code, .. } = start(&store, config).await.unwrap();
        Self { store, clock, hooks, control, setup_code }
    }

    /// Creates an administrator, like a recovery from the host.
    pub(super) async fn administrator(&self, name: &str) -> Caller {
        let id = user(name);
        let command = RecoverAdministrator { user: id, profile: Some(profile(name)), has_password: true };
        self.submit(Caller::System, command).await.unwrap();
        Caller::of(id)
    }

    pub(super) async fn register_person(&self, by: &Caller, name: &str) -> UserId {
        let id = user(name);
        let command = RegisterUser {
            user: id,
            kind: UserKind::Person,
            profile: profile(name),
            has_password: true,
            has_address: false,
        };
        self.submit(by.clone(), command).await.unwrap();
        id
    }

    pub(super) async fn submit(
        &self,
        caller: Caller,
        command: impl Into<Command>,
    ) -> Result<Receipt, CommandError> {
        self.control.submit(request(caller, command)).await
    }

    /// Waits until this many commands are queued behind the batch that is being written.
    pub(super) async fn wait_for_queued(&self, commands: usize) {
        for _ in 0..1_000_000 {
            if self.control.queued_commands() >= commands {
                return;
            }
            tokio::task::yield_now().await;
        }
        panic!("{} commands wait, not {commands}", self.control.queued_commands());
    }

    /// Submits commands so that the first is alone in its batch and the others are together in the next. Returns the
    /// codes of the results.
    pub(super) async fn submit_in_two_batches(&self, requests: Vec<Request>) -> Vec<&'static str> {
        let mut paused = self.store.hooks().pause_at(charter_store::memory::PausePoint::BeforeLock);
        let mut results = Vec::new();
        for request in requests {
            let control = self.control.clone();
            results.push(tokio::spawn(async move { control.submit(request).await }));
            match results.len() {
                1 => paused.reached().await,
                others => self.wait_for_queued(others - 1).await,
            }
        }
        paused.resume();
        let mut codes = Vec::new();
        for result in results {
            codes.push(code(result.await.unwrap()));
        }
        codes
    }

    pub(super) fn has_group(&self, slug: &str) -> bool {
        self.control.policy().group_by_slug(slug).is_some()
    }
}

pub(super) async fn start(store: &MemoryStore, config: Config) -> Result<Started, crate::StartError> {
    let store: Arc<dyn Store> = Arc::new(store.clone());
    ControlPlane::start(store, config).await
}

pub(super) fn request(caller: Caller, command: impl Into<Command>) -> Request {
    Request::new(caller, command.into(), meta())
}

pub(super) fn meta() -> RequestMeta {
    RequestMeta::new(Via::Api)
}

/// A request with an idempotency key and the hash of its content.
pub(super) fn request_with_key(
    caller: &Caller,
    key: &str,
    request: u8,
    command: impl Into<Command>,
) -> Request {
    let meta = RequestMeta { idempotency: Some((key.to_owned(), Hash::new([request; 32]))), ..meta() };
    Request::new(caller.clone(), command.into(), meta)
}

pub(super) fn group(slug: &str) -> CreateGroup {
    CreateGroup { slug: slug.parse().unwrap(), name: shown(slug) }
}

pub(super) fn group_id(control: &ControlPlane, slug: &str) -> GroupId {
    control.policy().group_by_slug(slug).unwrap()
}

/// The code of a refused command, or `accepted`.
pub(super) fn code<T>(result: Result<T, CommandError>) -> &'static str {
    match result {
        Ok(_) => "accepted",
        Err(error) => error.code(),
    }
}
