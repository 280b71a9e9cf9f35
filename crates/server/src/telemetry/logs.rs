//! Writes logs to stderr, and records the spans that traces consist of. Neither contains anything of the other.

use crate::error::{Result, ServerError};
use charter_control::TRACES;
use charter_daemon::{LogGuard, LogQueue};
use opentelemetry_sdk::trace::SdkTracer;
use std::{
    io::{self, IsTerminal},
    panic,
};
use tracing_subscriber::{
    EnvFilter, Layer, Registry, filter::filter_fn, layer::SubscriberExt, util::SubscriberInitExt,
};

/// How logs are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum LogFormat {
    /// Text, for reading
    Text,
    /// One JSON object a line
    Json,
}

/// The bus reports its connections better than the NATS client does. Directives can override this.
const NATS_DIRECTIVE: &str = "async_nats=warn";
/// The target that reports dropped lines. They are always logged.
const QUEUE_TARGET: &str = "charter_daemon";
/// The target of panics. They are always logged.
const PANIC_TARGET: &str = "charter::panic";

/// Targets that stand for several crates: operators name a part of the server, not the crates it consists of.
const PARTS: [(&str, &[&str]); 2] = [
    ("charter_control", &["charter_engine", "charter_accounts", "charter_projector"]),
    ("charter_http", &["charter_scim", "charter_authzen", "charter_oversight_host"]),
];

/// Repeats each directive about a part of the server for the crates of that part.
fn for_crates_of_parts(directives: &str) -> String {
    let mut added = String::new();
    for directive in directives.split(',') {
        let (target, level) = directive.split_once('=').unwrap_or((directive, "trace"));
        let crates = PARTS.iter().filter(|(part, _)| *part == target.trim()).flat_map(|(_, crates)| *crates);
        added.extend(crates.map(|name| format!("{name}={level},")));
    }
    added
}

/// Builds the filter for logs.
pub(crate) fn filter(directives: &str) -> Result<EnvFilter> {
    let parts = for_crates_of_parts(directives);
    let fixed = format!("{TRACES}=off,{PANIC_TARGET}=error,{QUEUE_TARGET}=error");
    EnvFilter::try_new(format!("{NATS_DIRECTIVE},{parts}{directives},{fixed}"))
        .map_err(|error| ServerError::usage(format!("`{directives}` does not say what to log: {error}")))
}

/// Starts logging, and records spans if there is a tracer. Dropping the guard writes the lines that still wait.
pub(crate) fn start_logs(format: LogFormat, directives: &str, tracer: Option<SdkTracer>) -> Result<LogGuard> {
    let filter = filter(directives)?;
    let (queue, guard) = LogQueue::start();
    let lines = tracing_subscriber::fmt::layer().with_writer(move || queue.clone());
    let lines: Box<dyn Layer<Registry> + Send + Sync> = match format {
        LogFormat::Text => lines.with_ansi(colour_on_stderr()).boxed(),
        LogFormat::Json => lines.json().flatten_event(true).boxed(),
    };
    let mut layers = vec![lines.with_filter(filter).boxed()];
    if let Some(tracer) = tracer {
        let spans = tracing_opentelemetry::layer()
            .with_tracer(tracer)
            .with_context_activation(false)
            .with_location(false)
            .with_threads(false)
            .with_tracked_inactivity(false)
            .with_level(false)
            .with_target(false);
        layers.push(spans.with_filter(filter_fn(|metadata| metadata.target() == TRACES)).boxed());
    }
    tracing_subscriber::registry().with(layers).init();
    log_panics();
    Ok(guard)
}

fn colour_on_stderr() -> bool {
    io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}

/// Logs only the location of a panic. Its message may repeat data, such as a password or a name.
fn log_panics() {
    panic::set_hook(Box::new(|panic| {
        let place = panic.location().map(ToString::to_string).unwrap_or_default();
        let thread = std::thread::current();
        tracing::error!(target: PANIC_TARGET, place, thread = thread.name(), "a panic: this is a bug in Charter");
    }));
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_testkit::CapturedOutput;

    #[test]
    fn panic_is_logged_with_location_without_message() {
        let captured = CapturedOutput::default();
        let secret = "a secret, \u{e9}".to_owned();
        let writer = captured.clone();
        let logs = tracing_subscriber::fmt().with_ansi(false).with_writer(move || writer.clone());
        // Panics are logged even if the filter only selects another target.
        let logs = logs.with_env_filter(filter("charter_http=debug").unwrap()).finish();
        let hook = panic::take_hook();
        log_panics();
        tracing::subscriber::with_default(logs, || {
            // The standard library repeats the text in the message of this panic.
            let read = panic::catch_unwind(|| secret.parse::<u8>().map_err(|_| &secret).unwrap());
            assert!(read.is_err());
        });
        panic::set_hook(hook);
        let logged = captured.text();
        assert!(logged.contains("logs.rs:") && logged.contains("panic"), "{logged}");
        assert!(!logged.contains("secret"), "{logged}");
    }

    #[test]
    fn directive_about_a_part_applies_to_its_crates() {
        let text = filter("warn,charter_control=debug,charter_accounts=error").unwrap().to_string();
        assert!(text.contains("charter_engine=debug") && text.contains("charter_accounts=error"), "{text}");
        assert!(!text.contains("charter_accounts=debug") && !text.contains("charter_scim"), "{text}");
    }
}
