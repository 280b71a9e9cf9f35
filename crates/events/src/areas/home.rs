//! Homes: folders that have groups and roles of their own.

use crate::{ObjectId, registry::payload};

payload! {
    /// A folder became a home, for good. The slugs of its groups and roles begin with `<id of the folder>.home.`.
    HomeDeclared {
        /// The folder.
        folder: ObjectId,
    }
}
