//! Escalations in a real Kubernetes API server with its controllers. Each test has a cluster of its own, and tries a
//! namespace and the whole cluster together. With `--no-capture` they print how long access outlived its end.

mod fixture;
mod outages;
mod security_model;
mod takeover;
mod webhook;
