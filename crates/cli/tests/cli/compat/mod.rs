//! What the programs take and print stays compatible with earlier builds, which `tests/compat` describes.

mod background;
mod delegation;
mod deploys;
mod features;
mod other_programs;
mod output;
mod oversight;

use crate::support::earlier_build;
use charter_testkit::Surface;
use std::{fs, path::Path};

/// Compares the programs with the list of each earlier build. The programs of an earlier build are compared with its
/// own list alone. If `COMPAT_WRITE` names a folder, writes the description there instead.
fn assert_compatible(file: &str, now: &Surface, why: &str) {
    if let Some(folder) = std::env::var_os("COMPAT_WRITE") {
        return fs::write(Path::new(&folder).join(file), now.to_string()).unwrap();
    }
    let builds = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/compat")).unwrap();
    let mut builds: Vec<_> =
        builds.map(Result::unwrap).filter(|build| build.path().join(file).exists()).collect();
    if let Some(commit) = earlier_build() {
        builds.retain(|build| build.file_name() == *commit);
    }
    assert!(!builds.is_empty(), "`tests/compat` has no `{file}` to compare with");
    let mut breaks = Vec::new();
    for build in builds {
        let earlier = Surface::parse(&fs::read_to_string(build.path().join(file)).unwrap());
        let why = format!("{why} (tests/compat/{}/{file})", build.file_name().display());
        breaks.extend(earlier.broken_by(now, &why));
    }
    assert!(breaks.is_empty(), "{}", breaks.join("\n"));
}
