//! The callers whom Charter has recently permitted for an actor.
//!
//! An event asks Charter during its actor's turn, so strangers could keep an actor busy. The ingress asks first for
//! all but these callers. Being known admits no request: the event still asks.

use crate::{event::Address, sync::lock};
use charter_deploy_bucket::Digest;
use std::{collections::HashSet, sync::Mutex};

const CALLERS_MAX: usize = 100_000;

#[derive(Default)]
pub(super) struct KnownCallers(Mutex<HashSet<Digest>>);

impl KnownCallers {
    pub(super) fn key(credential: &str, actor: &Address) -> Digest {
        Digest::of(format!("{credential} {actor}").as_bytes())
    }

    pub(super) fn contains(&self, key: &Digest) -> bool {
        lock(&self.0).contains(key)
    }

    pub(super) fn add(&self, key: Digest) {
        let mut keys = lock(&self.0);
        if keys.len() >= CALLERS_MAX {
            keys.clear();
        }
        keys.insert(key);
    }

    pub(super) fn forget(&self, key: &Digest) {
        lock(&self.0).remove(key);
    }
}
