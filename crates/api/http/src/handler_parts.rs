//! What the handlers of other crates share with the handlers of this crate.

pub use crate::{
    preview_router::PreviewRouter,
    routes::{
        grants::content_of,
        references::{named_in_terms, named_member, naming_home},
    },
};
