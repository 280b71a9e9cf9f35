//! A client of the follower and of the stream as clients were written for an earlier build: it uses every public item
//! of both crates, and of the types they show, with each type written out. It has to go on compiling.
//!
//! When it does not, a change breaks programs outside this workspace: keep the old item beside the new one. Nothing
//! here is changed but to add what is new. `tests/compat` says what else is kept.
#![expect(deprecated, reason = "the names of an earlier build")]
#![expect(dead_code, reason = "compiled, and never called")]
#![expect(
    clippy::new_ret_no_self,
    clippy::wrong_self_convention,
    clippy::borrowed_box,
    reason = "each item is used as it is called and typed"
)]

mod answers;
mod bus;
mod follower;
mod questions;
mod since_7371cec;
mod since_c6ca00b;

fn is_value<T: Clone + std::fmt::Debug + Send + Sync + 'static>() {}

fn is_error<T: std::error::Error + Send + Sync + 'static>() {}

#[test]
fn a_client_of_an_earlier_build_compiles_for_compat() {}
