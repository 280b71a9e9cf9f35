//! The installation itself.

use crate::names::DisplayName;
use crate::registry::payload;

payload! {
    /// The first event of every log. The seeded roles and core's catalog follow it in the same command.
    InstallationCreated {
        /// The display name of the installation.
        name: DisplayName,
    }
}
