//! Hooks before each step of the writer, for tests that force an order of steps or a failure, and bugs that tests seed.
//! Not compiled into the product.

use async_trait::async_trait;

/// A step of the writer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Point {
    /// Before the head is locked.
    Lock,
    /// The head is locked, and all events of other servers are read. Nothing is decided yet.
    Decide,
    /// The batch is decided; nothing is written yet.
    Append,
    /// Everything is written; nothing is durable yet.
    Commit,
    /// Everything is durable. Nothing is published yet.
    Publish,
    /// Everything is published. No caller has an answer yet.
    Reply,
}

/// What a hook makes of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Continue,
    /// The step fails as if the store had refused it, before it had any effect.
    Fail,
    /// At [`Point::Commit`]: the commit takes effect, but reports an error.
    FailAfter,
}

/// Called by the writer before each step.
#[async_trait]
pub trait Hooks: Send + Sync {
    /// Runs before a step, which waits for it.
    async fn before(&self, point: Point) -> Outcome;
}

/// Runs the hook of a step, if there is one.
pub(crate) async fn run_hook(hooks: Option<&dyn Hooks>, point: Point) -> Outcome {
    match hooks {
        Some(hooks) => hooks.before(point).await,
        None => Outcome::Continue,
    }
}

/// A bug that a test seeds, to see that it is detected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// Commands are answered before they are durable.
    AnswerEarly,
    /// The new policy is published before it is durable.
    PublishEarly,
    /// Idempotency keys are dropped, so a repeated request is carried out again.
    ForgetKeys,
    /// A read does not wait for the version that it requires.
    IgnoreVersion,
    /// Questions are evaluated at the time of the host's clock, also after it has jumped.
    TrustHostClock,
}

impl Bug {
    /// The variable with which a test seeds a bug in a server process. Its value is the name of a variant.
    pub const VARIABLE: &str = "CHARTER_TEST_SEEDED_BUG";

    const ALL: [Self; 5] =
        [Self::AnswerEarly, Self::PublishEarly, Self::ForgetKeys, Self::IgnoreVersion, Self::TrustHostClock];

    /// Returns the bug that [`Self::VARIABLE`] names, in a build with the profile `test`.
    pub(crate) fn from_environment() -> Option<Self> {
        // Ignore the variable in other profiles. `cargo build --release --all-targets` turns on this module too,
        // through a development dependency, and its program may be taken for a release.
        if !cfg!(debug_assertions) {
            return None;
        }
        let name = std::env::var(Self::VARIABLE).ok()?;
        Self::ALL.into_iter().find(|bug| format!("{bug:?}") == name)
    }
}
