//! Sends the events of escalations to a webhook, signed as Standard Webhooks prescribes. Must not know routes.

mod addresses;
mod delivery;
mod endpoint;

pub use delivery::deliver;
pub use endpoint::Endpoint;
