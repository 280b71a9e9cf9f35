//! The node that runs the actors of an app.
//!
//! It follows the app's deploys in a bucket, and shares the actors with the other nodes of that bucket. Must not know
//! Charter's log or policy: for a rule that names a permission, it is a client of the API.

mod actor;
mod alarm_markers;
mod bindings;
mod cluster;
mod deletion;
mod event;
mod faults;
mod guest;
mod image;
mod ingress;
mod metrics_listener;
mod node;
mod node_metrics;
mod node_state;
mod open_sockets;
mod options;
mod peer_listener;
mod permissions;
mod router;
mod runtime;
mod subprotocol;
mod sync;
#[cfg(test)]
mod tests;
mod version;
mod version_watcher;

pub use deletion::Deletion;
pub use node::Node;
pub use options::Options;
pub use runtime::ActorsRuntime;
