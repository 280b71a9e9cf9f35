//! The server: its options, its start and its stop. Assembles the store, the control plane, the features, HTTP and the
//! stream.
//!
//! [`run`] is the server as a process, with logs, traces and signals. [`Server`] is the same assembly inside another
//! program, such as a test. The public modules are shared with the commands that work on a server's host.
//!
//! Must not know the command line's verbs, and prints nothing but logs: the rest goes to a [`Reporter`].

mod accounts;
mod assembly;
pub mod backup;
mod banner;
mod copy;
mod decision_log;
mod demo;
mod demo_clock;
mod error;
mod features;
pub mod input;
mod listening;
pub mod loss;
mod lost_events;
pub mod nats;
mod options;
mod process;
mod reporter;
pub mod schema;
mod server;
pub mod settings;
mod shutdown;
mod signals;
mod signed_heads;
pub mod store;
mod stream;
mod telemetry;
pub mod wrapping;

pub use banner::Banner;
pub use charter_control::StartProgress;
pub use charter_http::{Manual, ManualFile};
pub use copy::TAKE_OVER_ADVICE;
pub use demo::DemoServer;
pub use error::{ErrorKind, Result, ServerError, error_chain};
pub use features::{FEATURES, OuterLayer};
pub use options::Options;
pub use process::run;
pub use reporter::Reporter;
pub use server::Server;
pub use signals::shutdown_signal;
pub use telemetry::metrics::{described_metrics, metric_help};
