//! Escalation, as far as it runs in the server: its routes, its metrics, and the webhook. Who may escalate is decided
//! by the guards of `charter_commands`.

mod routes;
mod webhook;

pub use routes::FEATURE;
pub use webhook::{Endpoint, start_delivery};
