//! How users ask for access and how access is looked over, as far as that runs in the server: access requests, access
//! reviews, findings and recorded decisions.
//!
//! Owns their routes, views, e-mails and deadlines. Must not decide who may ask or answer: the guards of
//! `charter_commands` do that.

mod access_table;
mod deadlines;
mod findings;
mod listener;
mod recorded_decisions;
mod requests;
mod reviews;

pub use access_table::FEATURE;
pub use recorded_decisions::views::with_ids_only;

use charter_control::ControlPlane;

/// Starts the e-mails and the deadlines. Both end with the control plane.
pub async fn start(control: &ControlPlane) {
    if control.accounts().sends_mail() {
        listener::start(control);
    }
    control.add_leader_work(|control| Box::pin(deadlines::round(control))).await;
}
