//! The program `charter-runtime-actors`, which an agent starts.

use tracing::{Event, Subscriber};
use tracing_subscriber::{
    fmt::{FmtContext, FormatEvent, FormatFields, format::Writer},
    registry::LookupSpan,
};

/// The agent reads the level from the start of a line, and adds the time.
struct ForAgent;

impl<S: Subscriber + for<'a> LookupSpan<'a>, N: for<'a> FormatFields<'a> + 'static> FormatEvent<S, N>
    for ForAgent
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut line: Writer<'_>,
        event: &Event<'_>,
    ) -> std::fmt::Result {
        write!(line, "[{}] ", event.metadata().level())?;
        context.format_fields(line.by_ref(), event)?;
        writeln!(line)
    }
}

fn main() -> std::process::ExitCode {
    let (queue, _logs) = charter_daemon::LogQueue::start();
    tracing_subscriber::fmt()
        .with_writer(move || queue.clone())
        .with_ansi(false)
        .event_format(ForAgent)
        .init();
    charter_module_sdk::serve_runtime::<charter_actors::ActorsRuntime>()
}
