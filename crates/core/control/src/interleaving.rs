//! Two servers that take each step only when a schedule releases it, for tests that try every order of steps.

use crate::{Config, ControlPlane, Request, StartError};
use async_trait::async_trait;
use charter_engine::failpoints::{Hooks, Outcome, Point};
use charter_store::Store;
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};
use tokio::sync::{mpsc, oneshot};

/// How many steps a server takes from a command to its answer.
const STEPS: u32 = 6;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Position {
    At(Point),
    Answered(bool),
}

type Arrival = (Position, Option<oneshot::Sender<()>>);

/// Holds the writer before each step until that is released.
struct StepGate {
    arrived: mpsc::UnboundedSender<Arrival>,
    armed: AtomicBool,
}

#[async_trait]
impl Hooks for StepGate {
    async fn before(&self, point: Point) -> Outcome {
        if self.armed.load(Ordering::SeqCst) {
            let (release, released) = oneshot::channel();
            let _ = self.arrived.send((Position::At(point), Some(release)));
            let _ = released.await;
        }
        Outcome::Continue
    }
}

/// One server in a race. Only commands that are sent with [`Racer::submit`] are held.
pub struct Racer {
    control: ControlPlane,
    hooks: Arc<StepGate>,
    arrivals: mpsc::UnboundedReceiver<Arrival>,
    position: Position,
    release: Option<oneshot::Sender<()>>,
}

impl Racer {
    /// Starts a server.
    ///
    /// # Errors
    /// See [`ControlPlane::start`].
    pub async fn start(store: Arc<dyn Store>, config: Config) -> Result<Self, StartError> {
        let (arrived, arrivals) = mpsc::unbounded_channel();
        let hooks = Arc::new(StepGate { arrived, armed: false.into() });
        let config = config.with(|config| config.engine.hooks = Some(hooks.clone()));
        let control = ControlPlane::start(store, config).await?.control;
        Ok(Self { control, hooks, arrivals, position: Position::Answered(false), release: None })
    }

    /// The server.
    pub const fn control(&self) -> &ControlPlane {
        &self.control
    }

    /// Submits a command, and returns once it has reached the first step.
    pub async fn submit(&mut self, request: Request) {
        self.hooks.armed.store(true, Ordering::SeqCst);
        let control = self.control.clone();
        let hooks = Arc::clone(&self.hooks);
        tokio::spawn(async move {
            let answer = control.submit(request).await;
            hooks.armed.store(false, Ordering::SeqCst);
            let _ = hooks.arrived.send((Position::Answered(answer.is_ok()), None));
        });
        self.next_step().await;
    }

    /// Whether the last command was accepted.
    pub fn was_accepted(&self) -> bool {
        self.position == Position::Answered(true)
    }

    async fn next_step(&mut self) {
        if let Some((position, release)) = self.arrivals.recv().await {
            self.position = position;
            self.release = release;
        }
    }

    fn release(&mut self) {
        if let Some(release) = self.release.take() {
            let _ = release.send(());
        }
    }

    fn is_answered(&self) -> bool {
        matches!(self.position, Position::Answered(_))
    }

    /// Whether the server holds the lock on the head, which it does between the steps `Decide` and `Publish`.
    fn holds_head(&self) -> bool {
        matches!(self.position, Position::At(Point::Decide | Point::Append | Point::Commit))
    }
}

/// Runs the steps of both servers in the order of the bits (0: the first server, 1: the second) until both commands are
/// answered. A server that waits for the head can't take a step, so its turns go to the other one.
pub async fn interleave(racers: &mut [Racer; 2], mut order: u32) {
    let [one, other] = racers;
    let mut one_waits = false;
    let mut other_waits = false;
    while !(one.is_answered() && other.is_answered()) {
        let is_first_turn = order & 1 == 0;
        order >>= 1;
        let one_can = !one.is_answered() && !one_waits;
        let other_can = !other.is_answered() && !other_waits;
        if one_can && (is_first_turn || !other_can) {
            step(one, other, &mut one_waits, &mut other_waits).await;
        } else {
            step(other, one, &mut other_waits, &mut one_waits).await;
        }
    }
}

async fn step(mover: &mut Racer, other: &mut Racer, mover_waits: &mut bool, other_waits: &mut bool) {
    *mover_waits = mover.position == Position::At(Point::Lock) && other.holds_head();
    mover.release();
    if *mover_waits {
        return;
    }
    mover.next_step().await;
    if *other_waits && !mover.holds_head() {
        other.next_step().await;
        *other_waits = false;
    }
}

/// Returns every order in which two servers can take their steps: 924.
pub fn orders() -> impl Iterator<Item = u32> + Clone {
    (0_u32..1 << (2 * STEPS)).filter(|order| order.count_ones() == STEPS)
}
