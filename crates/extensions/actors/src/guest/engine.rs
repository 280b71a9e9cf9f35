//! Compiles components, and keeps the clock that interrupts them.

use super::imports::Context;
use crate::bindings::{Actor, ActorPre};
use anyhow::{Result, anyhow};
use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};
use wasmtime::{
    Cache, Config,
    component::{Component, HasSelf, Linker},
};

/// How precisely running code is stopped at its deadline.
pub(super) const TICK: Duration = Duration::from_millis(50);

pub(crate) struct Engine {
    linker: Linker<Context>,
    cache: Option<Cache>,
    compiled_count: AtomicUsize,
}

/// A component that is known to fit the interface.
#[derive(Clone)]
pub(crate) struct Code(pub(super) ActorPre<Context>);

impl Engine {
    pub(crate) fn new(cache: Option<Cache>) -> Result<Self> {
        let engine = wasmtime::Engine::new(Config::new().epoch_interruption(true).cache(cache.clone()))
            .map_err(anyhow::Error::msg)?;
        let weak = engine.weak();
        std::thread::Builder::new().name("epochs".into()).spawn(move || {
            while weak.upgrade().map(|engine| engine.increment_epoch()).is_some() {
                std::thread::sleep(TICK);
            }
        })?;
        let mut linker = Linker::new(&engine);
        Actor::add_to_linker::<_, HasSelf<_>>(&mut linker, |context| context).map_err(anyhow::Error::msg)?;
        Ok(Self { linker, cache, compiled_count: 0.into() })
    }

    pub(crate) fn cached_count(&self) -> usize {
        self.cache.as_ref().map_or(0, Cache::cache_hits)
    }

    pub(crate) fn compiled_count(&self) -> usize {
        self.compiled_count.load(Ordering::Relaxed)
    }

    pub(crate) fn compile(&self, bytes: &[u8]) -> Result<Code> {
        let cached_before = self.cached_count();
        let component = Component::new(self.linker.engine(), bytes)
            .map_err(|error| anyhow!("it does not compile: {error:#}"))?;
        if self.cached_count() == cached_before {
            self.compiled_count.fetch_add(1, Ordering::Relaxed);
        }
        let code = self.linker.instantiate_pre(&component).and_then(ActorPre::new);
        code.map(Code).map_err(|error| {
            anyhow!("it does not fit the world `charter:actor/actor`, which has no WASI: {error:#}")
        })
    }
}
