//! The fuzz targets: for each parser of outside input, what must hold for any bytes, and the inputs to begin with.
//!
//! A target is a plain function that panics if a property does not hold. Must not know libFuzzer, which the program in
//! `tests/fuzz` links. A fault that a target finds becomes a test of the parser's own crate.
#![expect(clippy::expect_used, reason = "a panic is how a target reports a fault")]

mod acl;
mod descriptor;
mod events;
mod fixture_log;
mod gateway;
mod handshake;
mod import;
mod json;
mod log_file;
mod manifest;
mod people_lists;
mod questions;
mod review_evidence;
mod scim;
mod screens;
mod seeds;
mod snapshot;
mod yaml;

use seeds::Seeds;

/// A parser with its properties.
#[derive(Debug)]
pub struct Target {
    pub name: &'static str,
    /// Checks the properties for one input, and returns whether the parser accepted it.
    pub run: fn(&[u8]) -> bool,
    /// Collects inputs from the fixtures, examples and tests of the checkout.
    pub seeds: fn() -> Seeds,
}

pub const TARGETS: &[Target] = &[
    Target { name: "acl", run: acl::run, seeds: acl::seeds },
    Target { name: "descriptor", run: descriptor::run, seeds: descriptor::seeds },
    Target { name: "events", run: events::run, seeds: events::seeds },
    Target { name: "gateway", run: gateway::run, seeds: gateway::seeds },
    Target { name: "handshake", run: handshake::run, seeds: handshake::seeds },
    Target { name: "import", run: import::run, seeds: import::seeds },
    Target { name: "people-lists", run: people_lists::run, seeds: people_lists::seeds },
    Target { name: "json", run: json::run, seeds: json::seeds },
    Target { name: "log-file", run: log_file::run, seeds: log_file::seeds },
    Target { name: "manifest", run: manifest::run, seeds: manifest::seeds },
    Target { name: "review-evidence", run: review_evidence::run, seeds: review_evidence::seeds },
    Target { name: "scim", run: scim::run, seeds: scim::seeds },
    Target { name: "screens", run: screens::run, seeds: screens::seeds },
    Target { name: "snapshot", run: snapshot::run, seeds: snapshot::seeds },
    Target { name: "yaml", run: yaml::run, seeds: yaml::seeds },
];

#[cfg(test)]
mod tests {
    use super::*;

    /// A target whose seeds are all refused would search only the first lines of its parser.
    #[test]
    fn every_target_holds_for_its_seeds_and_accepts_several() {
        for Target { name, run, seeds } in TARGETS {
            let seeds = seeds().unwrap();
            let accepted = seeds.iter().filter(|seed| run(seed)).count();
            println!("{name}: {accepted} of {} seeds are accepted", seeds.len());
            assert!(accepted >= 3, "{name}");
        }
    }
}
