//! Records of what a command is for. None of them changes a permission.

use crate::{ids::GrantId, names::ExternalId, position::Offset, registry::payload};

payload! {
    /// The later events of this command reverse an earlier command.
    HistoryUndone {
        /// The first event of the earlier command.
        first: Offset,
        /// Its last event.
        last: Offset,
    }
}

payload! {
    /// The later events of this command apply a set of access control lists. The set manages the grants that they
    /// issue.
    HistorySetApplied {
        /// The name of the set.
        set: ExternalId,
    }
}

payload! {
    /// An undo has issued a grant in place of a grant that the undone command had ended.
    HistoryGrantRestored {
        /// The new grant, which an earlier event of this command has issued.
        grant: GrantId,
        /// The grant that had ended.
        restores: GrantId,
    }
}
