//! Homes: folders that have groups and roles of their own.

use crate::{ObjectId, registry::payload};

payload! {
    /// A folder became a home, for good. The slugs of its groups and roles begin with `<id of the folder>.home.`.
    HomeDeclared {
        /// The folder.
        folder: ObjectId,
    }
}

payload! {
    /// An integration said whether its customer must keep an administrator.
    HomeRuleSet {
        /// The customer's home.
        folder: ObjectId,
        /// Whether a command for a user is refused if it takes away the last permanent holder of `core.grant.manage`.
        keeps_administrator: bool,
    }
}
