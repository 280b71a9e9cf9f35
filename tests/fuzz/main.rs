//! Connects libFuzzer to the target of `crates/dev/fuzz` that `CHARTER_FUZZ_TARGET` names.
//! `run.sh` builds and starts it.
#![no_main]

use charter_fuzz::{TARGETS, Target};
use std::{env, fs, path::PathBuf, process, sync::LazyLock};

static TARGET: LazyLock<&Target> = LazyLock::new(|| {
    let name = env::var("CHARTER_FUZZ_TARGET").unwrap_or_default();
    TARGETS.iter().find(|target| target.name == name).unwrap_or_else(|| {
        let names: Vec<_> = TARGETS.iter().map(|target| target.name).collect();
        eprintln!("TARGET must be one of: {}", names.join(" "));
        process::exit(2)
    })
});

/// libFuzzer reads the folder after this.
fn write_seeds() {
    let seeds = (TARGET.seeds)().expect("collect the seeds");
    let Some(corpus) = env::var_os("CHARTER_FUZZ_CORPUS").map(PathBuf::from) else { return };
    fs::create_dir_all(&corpus).expect("create the corpus");
    for (number, seed) in seeds.iter().enumerate() {
        fs::write(corpus.join(format!("seed-{number}")), seed).expect("write a seed");
    }
}

libfuzzer_sys::fuzz_target!(init: write_seeds(), |input: &[u8]| {
    (TARGET.run)(input);
});
