//! Escalations in a real Kubernetes API server with its controllers. Each test has a cluster of its own, and tries a
//! namespace and the whole cluster together. With `--no-capture` they print how long access outlived its end.

mod direct;
mod everyday;
mod fixture;
mod incidents;
mod long_outages;
mod outages;
mod security_model;
mod site;
mod standalone;
mod takeover;
mod webhook;
