//! Passes lines to stderr through a queue. If the reader of stderr stalls, lines are dropped and counted.

use std::{
    io::{self, BufWriter, Stderr, Write},
    sync::{Arc, OnceLock, mpsc},
    time::{Duration, Instant},
};
use tracing_appender::non_blocking::{ErrorCounter, NonBlocking, NonBlockingBuilder, WorkerGuard};

const WAITING_LINES_MAX: usize = 16_384;
/// Waking the thread costs a request more than its line does. So after this many lines in a period, the thread rests
/// between its writes until the period ends.
const PROMPT_LINES_MAX: usize = 200;
const PERIOD: Duration = Duration::from_secs(1);
const REST: Duration = Duration::from_millis(10);
/// How long the end of a program waits for the reader of its output, for each of its two steps.
const END_WAIT_MAX: Duration = Duration::from_secs(2);

/// The writer of logs. It never waits.
#[derive(Debug, Clone)]
pub struct LogQueue {
    lines: NonBlocking,
    dropped: ErrorCounter,
}

/// Dropping it writes the lines that still wait, for a limited time.
#[derive(Debug)]
#[must_use = "nothing is logged once it is dropped"]
pub struct LogGuard(Option<WorkerGuard>);

impl LogQueue {
    /// Starts the thread that writes to stderr.
    pub fn start() -> (Self, LogGuard) {
        let counter = Arc::new(OnceLock::new());
        let output = Output {
            stderr: BufWriter::new(io::stderr()),
            dropped: Arc::clone(&counter),
            reported: 0,
            period_start: Instant::now(),
            lines_in_period: 0,
        };
        let queue = NonBlockingBuilder::default().lossy(true).buffered_lines_limit(WAITING_LINES_MAX);
        let (lines, guard) = queue.thread_name("logs").finish(output);
        let dropped = counter.get_or_init(|| lines.error_counter()).clone();
        (Self { lines, dropped }, LogGuard(Some(guard)))
    }
}

impl Write for LogQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let written = self.lines.write(line);
        let dropped = self.dropped.dropped_lines();
        if dropped > 0 {
            metrics::counter!("charter_log_lines_dropped_total").absolute(dropped as u64);
        }
        written
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for LogGuard {
    fn drop(&mut self) {
        // With a full queue, the library prints to stdout, which may have the same stalled reader.
        let guard = self.0.take();
        run_for_limited_time(move || drop(guard));
    }
}

/// The thread's end of the queue. It is flushed whenever the queue is empty, so lines that come together are written
/// together.
struct Output {
    stderr: BufWriter<Stderr>,
    dropped: Arc<OnceLock<ErrorCounter>>,
    /// How many dropped lines the log has mentioned.
    reported: usize,
    period_start: Instant,
    lines_in_period: usize,
}

impl Output {
    fn rest_if_busy(&mut self) {
        if self.period_start.elapsed() >= PERIOD {
            self.period_start = Instant::now();
            self.lines_in_period = 0;
        } else if self.lines_in_period > PROMPT_LINES_MAX {
            std::thread::sleep(REST);
        }
    }
}

impl Write for Output {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.lines_in_period = self.lines_in_period.saturating_add(1);
        self.stderr.write(line)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.stderr.flush()?;
        let dropped = self.dropped.get().map_or(0, ErrorCounter::dropped_lines);
        if dropped > self.reported {
            let lines = dropped - self.reported;
            tracing::error!(lines, "lines of this log were dropped, because its reader was too slow");
            self.reported = dropped;
        }
        self.rest_if_busy();
        Ok(())
    }
}

/// Prints why a program ends on stderr, unless its reader has stalled. The exit code still says that it has failed.
pub fn print_last_lines(text: String) {
    run_for_limited_time(move || drop(writeln!(io::stderr(), "{text}")));
}

/// Runs work on a thread that the end of the program leaves behind if it takes too long.
fn run_for_limited_time(work: impl FnOnce() + Send + 'static) {
    let (running, ended) = mpsc::channel::<()>();
    std::thread::spawn(move || {
        work();
        drop(running);
    });
    // Nothing is sent: the wait ends when the sender is dropped, or in time.
    let _ = ended.recv_timeout(END_WAIT_MAX);
}
