//! What the programs take and print stays compatible with earlier builds, which `tests/compat` describes.

mod background;
mod delegation;
mod deploys;
pub(crate) mod features;
mod other_programs;
mod output;
mod oversight;

use charter_testkit::{Promises, Surface};
use std::path::Path;

/// Compares the programs with what is promised. The programs of an earlier release are compared with the lists of that
/// release, which `tests/compat/run.sh` puts beside them.
fn assert_compatible(file: &str, now: &Surface, why: &str) {
    let promises = match std::env::var_os("CHARTER_EARLIER") {
        Some(folder) => Promises::read_from(&Path::new(&folder).join("offered"), file),
        None => Promises::read(file),
    };
    promises.unwrap().assert_kept(now, why);
}
