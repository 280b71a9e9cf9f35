//! Logs a publisher's errors, each new one once, and reports a fork to the alarm. Must not know how they are handled.

use crate::Fork;

/// The fork and the error that were last reported.
pub(super) struct StatusLog<'a> {
    alarm: &'a (dyn Fn(Option<Fork>) + Send + Sync),
    forked: Option<Fork>,
    last_error: Option<String>,
}

impl<'a> StatusLog<'a> {
    pub(super) fn new(alarm: &'a (dyn Fn(Option<Fork>) + Send + Sync)) -> Self {
        metrics::gauge!("charter_stream_forked").set(0.0);
        metrics::gauge!("charter_stream_missing_events").set(f64::NAN);
        metrics::counter!("charter_published_events_total").increment(0);
        let log = Self { alarm, forked: None, last_error: None };
        log.clear_gauges();
        log
    }

    /// Logs why the log can't be published at present.
    pub(super) fn warn(&mut self, what: &dyn std::fmt::Display, code: &str) {
        let text = what.to_string();
        if self.last_error.as_ref() != Some(&text) {
            tracing::warn!(code, "events can't be published: {text}");
            self.last_error = Some(text);
        }
    }

    /// Logs that the stream holds another history, and raises the alarm.
    pub(super) fn report_fork(&mut self, fork: Fork) {
        if self.forked.as_ref() != Some(&fork) {
            tracing::error!(offset = fork.offset.get(), code = "stream_forked", "{fork}");
            metrics::gauge!("charter_stream_forked").set(1.0);
            (self.alarm)(Some(fork.clone()));
            self.forked = Some(fork);
        }
    }

    /// Another server is publishing; clears this server's error.
    pub(super) fn other_server_publishes(&mut self) {
        if self.last_error.take().is_some() {
            tracing::info!("another server publishes events");
        }
    }

    /// Clears the error: the log is being published again.
    pub(super) fn recovered(&mut self) {
        if self.last_error.take().is_some() {
            tracing::info!("events are published again");
        }
    }

    /// Clears the alarm and the metrics, because this server no longer publishes.
    pub(super) fn stop(&mut self) {
        if let Some(fork) = self.forked.take() {
            tracing::warn!(
                stream = fork.stream,
                "this server stopped publishing, and the stream still has another history"
            );
            self.clear_alarm();
        }
        self.clear_gauges();
    }

    fn clear_gauges(&self) {
        metrics::gauge!("charter_publisher_leads").set(0.0);
        super::lag::record_unknown();
    }

    /// Clears the alarm if the stream holds the log's history again.
    pub(super) fn fork_resolved(&mut self) {
        if let Some(fork) = self.forked.take() {
            tracing::info!(stream = fork.stream, "the stream matches the log again");
            self.clear_alarm();
        }
    }

    fn clear_alarm(&self) {
        metrics::gauge!("charter_stream_forked").set(0.0);
        (self.alarm)(None);
    }
}
