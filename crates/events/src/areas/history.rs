//! Records of what a command is for. Each is the first event of its command, and changes no permission.

use crate::{names::ExternalId, position::Offset, registry::payload};

payload! {
    /// The other events of this command reverse an earlier command.
    ///
    /// An undo has this event only if the operator has allowed that. The reason of every undo begins with `undoes` and
    /// the first offset of the reversed command, such as `undoes 12`.
    HistoryUndone {
        /// The first event of the earlier command.
        first: Offset,
        /// Its last event.
        last: Offset,
    }
}

payload! {
    /// The other events of this command apply a set of access control lists. The set manages the grants that they
    /// issue.
    HistorySetApplied {
        /// The name of the set.
        set: ExternalId,
    }
}
