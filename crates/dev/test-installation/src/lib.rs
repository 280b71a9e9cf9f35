//! An installation inside a test's own process: the real control plane and API, on a store in memory.
//!
//! Must not depend on the server or on a feature, so that the tests of the SDKs compile neither. Tests of real server
//! processes use `tests/src` instead.

#![expect(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a failure here fails the test"
)]

mod call;
mod installation;
mod listening;
mod reply;
mod users;
mod waiting;

pub use call::Call;
pub use installation::{Installation, Options};
pub use listening::Listening;
pub use reply::{Reply, read};
pub use users::PASSWORD;
pub use waiting::eventually;
