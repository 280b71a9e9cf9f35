//! The collections that a policy is made of, and the dense indexes into them. A clone shares their content, and never
//! sees a later change. Must not know what a grant or a decision is.

pub(crate) mod index;
pub(crate) mod intern;
pub(crate) mod persistent_set;
pub(crate) mod persistent_vec;
pub(crate) mod sparse_vec;
