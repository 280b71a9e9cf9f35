//! Compiles components, and keeps the clock that interrupts them.

use super::imports::Context;
use crate::bindings::{Actor, ActorPre};
use anyhow::{Result, anyhow};
use std::time::Duration;
use wasmtime::{
    Config,
    component::{Component, HasSelf, Linker},
};

/// How precisely running code is stopped at its deadline.
pub(super) const TICK: Duration = Duration::from_millis(50);

pub(crate) struct Engine(Linker<Context>);

/// A component that is known to fit the interface.
#[derive(Clone)]
pub(crate) struct Code(pub(super) ActorPre<Context>);

impl Engine {
    pub(crate) fn new() -> Result<Self> {
        let engine =
            wasmtime::Engine::new(Config::new().epoch_interruption(true)).map_err(anyhow::Error::msg)?;
        let weak = engine.weak();
        std::thread::Builder::new().name("epochs".into()).spawn(move || {
            while weak.upgrade().map(|engine| engine.increment_epoch()).is_some() {
                std::thread::sleep(TICK);
            }
        })?;
        let mut linker = Linker::new(&engine);
        Actor::add_to_linker::<_, HasSelf<_>>(&mut linker, |context| context).map_err(anyhow::Error::msg)?;
        Ok(Self(linker))
    }

    pub(crate) fn compile(&self, bytes: &[u8]) -> Result<Code> {
        let component = Component::new(self.0.engine(), bytes)
            .map_err(|error| anyhow!("it does not compile: {error:#}"))?;
        let code = self.0.instantiate_pre(&component).and_then(ActorPre::new);
        code.map(Code).map_err(|error| {
            anyhow!("it does not fit the world `charter:actor/actor`, which has no WASI: {error:#}")
        })
    }
}
