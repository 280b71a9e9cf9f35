//! Escalations in a real Kubernetes API server with its controllers. Each test has a cluster of its own, and tries a
//! namespace and the whole cluster together. With `--no-capture` they print how long access outlived its end.

mod outages;
mod security_model;
mod site;
mod takeover;
mod webhook;
