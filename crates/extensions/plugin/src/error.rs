//! Why a plugin was refused, or has ended. No text repeats what the plugin printed, so all of them can be recorded.

use std::{io, process::ExitStatus};

/// Why a plugin was refused, or has ended.
#[derive(Debug, thiserror::Error)]
pub enum PluginError {
    #[error("the program can't be started: {0}")]
    Io(#[from] io::Error),
    /// The process exited without a handshake.
    #[error(
        "the program ended before its handshake ({0}): it failed to start, or expects another magic cookie"
    )]
    NoHandshake(ExitStatus),
    /// The process hangs.
    #[error("the program did not complete its handshake in time")]
    Timeout,
    /// The handshake is not acceptable.
    #[error("the program's handshake is refused: {0}")]
    Handshake(&'static str),
    /// The plugin speaks another version of the application's protocol.
    #[error("the program speaks protocol version {found}, and this server speaks {expected}")]
    Version { found: u32, expected: u32 },
    /// The address is closed, or belongs to another process.
    #[error("no process with the program's certificate answers at the address of its handshake: {0}")]
    Connect(io::Error),
    /// The process exited.
    #[error("the program ended ({0})")]
    Exited(ExitStatus),
    /// The process runs, but does not answer.
    #[error("the program does not pass its health check")]
    Unhealthy,
}

/// Why a plugin did not start.
#[derive(Debug, thiserror::Error)]
#[error("{cause}")]
pub struct StartError {
    pub cause: PluginError,
    /// What it printed last. That may hold secrets, so it is not part of the text.
    pub last_lines: Vec<String>,
}

impl From<io::Error> for StartError {
    fn from(error: io::Error) -> Self {
        Self { cause: error.into(), last_lines: Vec::new() }
    }
}
