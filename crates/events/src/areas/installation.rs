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

payload! {
    /// From this event on, each fact has an event or a member of its own. Earlier events are in the format of old logs.
    FormatChanged {}
}
