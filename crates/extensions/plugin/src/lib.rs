//! Both ends of the protocol of HashiCorp's go-plugin: core protocol 1, gRPC, and mutual TLS with keys that last for
//! one start. Must not know what a plugin is for.

mod error;
mod guest;
mod handshake;
mod host;
mod output;
mod process;
mod proto;
mod tls;
mod transport;

pub use error::{PluginError, StartError};
pub use guest::serve_plugin;
pub use handshake::{Handshake, Protocol, parse as parse_handshake};
pub use host::{Launch, Plugin};
pub use tls::{Identity, MutualTls, SERVER_NAME, key_from_seed};
pub use transport::{Address, Listener, connect, connect_over, serve};
