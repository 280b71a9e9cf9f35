//! The types and traits of `wit/actor.wit`.

wasmtime::component::bindgen!({
    world: "actor",
    path: "wit",
    imports: { "charter:actor/host": trappable },
    additional_derives: [serde::Serialize, serde::Deserialize],
});

pub(crate) use charter::actor::{actors, alarm, env, host, sockets, storage, types};
