//! What the handlers of other crates share with the handlers of the core.

pub use crate::routes::grants::content_of;
