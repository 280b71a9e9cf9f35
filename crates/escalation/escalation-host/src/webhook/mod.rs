//! Sends the events of escalations and access requests to a webhook, signed as Standard Webhooks prescribes.

mod addresses;
mod body;
mod delivery;
mod endpoint;
mod failure;
mod lane;
mod queue;

pub use delivery::start_delivery;
pub use endpoint::Endpoint;
