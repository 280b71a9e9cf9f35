//! Notices warnings of the database during a statement. `SQLx` only logs them, so this listens to its log.

use std::sync::atomic::{AtomicBool, Ordering};
use tracing::{
    Dispatch, Event, Level, Metadata, Subscriber,
    instrument::WithSubscriber,
    level_filters::LevelFilter,
    span::{Attributes, Id, Record},
};

/// Where `SQLx` logs what the database sends beside a result.
const NOTICE_TARGET: &str = "sqlx::postgres::notice";

/// Watches the statements of one connection.
#[derive(Clone)]
pub(crate) struct ServerWarnings(Dispatch);

impl ServerWarnings {
    pub(crate) fn new() -> Self {
        Self(Dispatch::new(WarningFlag::default()))
    }

    /// Runs a statement. Returns `None` if it succeeded with a warning.
    pub(crate) async fn without_warning<T>(
        &self,
        statement: impl Future<Output = Result<T, sqlx::Error>>,
    ) -> Result<Option<T>, sqlx::Error> {
        let result = statement.with_subscriber(self.0.clone()).await;
        let flag = self.0.downcast_ref::<WarningFlag>();
        let has_warned = flag.is_none_or(|flag| flag.0.swap(false, Ordering::Relaxed));
        result.map(|value| (!has_warned).then_some(value))
    }
}

/// Is set by a warning.
#[derive(Default)]
struct WarningFlag(AtomicBool);

impl Subscriber for WarningFlag {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.target() == NOTICE_TARGET && *metadata.level() == Level::WARN
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::WARN)
    }

    fn event(&self, event: &Event<'_>) {
        if self.enabled(event.metadata()) {
            self.0.store(true, Ordering::Relaxed);
        }
    }

    // No span is enabled.
    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
