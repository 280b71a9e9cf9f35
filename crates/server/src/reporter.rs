//! What a starting server has to say to its operator, beside its logs.

use crate::error::Result;
use charter_control::StartProgress;

/// Receives the output of a start.
pub trait Reporter: Send + Sync {
    /// Shows the banner, or that the server waits because events are lost. Scripts read the address from it.
    ///
    /// # Errors
    /// An error ends the server.
    fn announce(&self, text: &str) -> Result<()>;

    /// Shows something that does not prevent the start.
    fn warn(&self, text: &str);

    /// Shows how much of the log has been read. In the last report, `done` has reached `total`.
    fn progress(&self, progress: StartProgress);
}
