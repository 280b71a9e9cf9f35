//! What a server tells about its work: logs, metrics and traces. Each exists once in a process.

pub(crate) mod logs;
pub(crate) mod metrics;
pub(crate) mod traces;
pub(crate) mod upkeep;
