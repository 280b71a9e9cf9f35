//! The gauges of what changes slowly, and needs an operator in the end: the store's size, old keys and ending tokens.

use crate::store::StoreLocation;
use charter_control::{ControlPlane, PeriodicWork};
use charter_events::{KeyPurpose, Offset, Timestamp};
use std::time::Duration;

const TOKEN_WARNING_SECONDS: u32 = 14 * 86_400;

pub(crate) struct UpkeepGauges {
    pub(crate) control: ControlPlane,
    pub(crate) location: StoreLocation,
}

impl PeriodicWork for UpkeepGauges {
    const PAUSE: Duration = Duration::from_secs(60);

    async fn round(&mut self) {
        metrics::gauge!("charter_tokens_ending").set(self.tokens_ending() as f64);
        metrics::gauge!("charter_tokens_of_inactive_issuers").set(self.tokens_of_inactive_issuers() as f64);
        let store_bytes =
            self.location.bytes(self.control.store().as_ref()).await.map_or(f64::NAN, |bytes| bytes as f64);
        metrics::gauge!("charter_store_bytes").set(store_bytes);

        let installed_at = self.installed_at().await;
        let ring = self.control.keys().last_read();
        let now = self.control.now();
        for purpose in KeyPurpose::ALL {
            let created_at = ring.of(purpose).current.created_at.or(installed_at);
            let age = created_at.map_or(f64::NAN, |time| (now.as_micros() - time.as_micros()) as f64 / 1e6);
            metrics::gauge!("charter_key_age_seconds", "key" => purpose.as_str()).set(age);
        }
    }
}

impl UpkeepGauges {
    /// A token that was expressly kept does not end, so it does not count.
    fn tokens_of_inactive_issuers(&self) -> usize {
        let policy = self.control.policy();
        policy.tokens_of_inactive_issuers(self.control.now()).filter(|(_, token)| !token.is_kept).count()
    }

    /// A token that was issued for less than the time of the warning is meant to end soon, so it does not count.
    fn tokens_ending(&self) -> usize {
        let policy = self.control.policy();
        let now = self.control.now();
        let soon = now..now.plus_seconds(TOKEN_WARNING_SECONDS);
        let tokens =
            policy.users().filter(|user| user.is_active()).flat_map(|user| policy.tokens_of(user.id));
        tokens
            .filter(|token| token.expires_at > Some(token.issued_at.plus_seconds(TOKEN_WARNING_SECONDS)))
            .filter(|token| token.expires_at.is_some_and(|end| soon.contains(&end)))
            .count()
    }

    /// The first keys are as old as the first event. An outage of the store is reported elsewhere.
    async fn installed_at(&self) -> Option<Timestamp> {
        Some(self.control.store().read(Offset::ZERO, 1).await.ok()?.first()?.recorded_at)
    }
}
