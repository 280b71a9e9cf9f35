//! What other crates share with the handlers of this crate.

pub use crate::{
    preview_router::PreviewRouter,
    routes::{
        changes::{Lookup, goals::goal_of},
        grants::content_of,
        references::{named_in_terms, named_member, naming_home},
    },
};
