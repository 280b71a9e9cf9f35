//! What programs that run for long share: logs that never make them wait, and the signals of a service manager.
//!
//! Owns the way of a line to stderr. Must not know what a program does, or how it formats its lines.

mod log_queue;
#[cfg(unix)]
mod signals;

pub use log_queue::{LogGuard, LogQueue, print_last_lines};
#[cfg(unix)]
pub use signals::stop_signal;
