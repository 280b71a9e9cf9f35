//! Sign-in at an identity provider: what is stored while the user is there. Owns the encrypted values that a browser or
//! another client holds in the meantime. The protocol is in `charter_oidc`, and the use case decides who may sign in.
//!
//! A server stores nothing that another one would need, so a client may return to any of them.

mod encrypted_flow;
mod flow_store;
mod freshness;
mod return_to;

pub use encrypted_flow::{BrowserFlow, DeviceFlow, InvitationFlow};
pub use flow_store::{FlowStore, PollPermission};
pub use freshness::{FlowPurpose, stated_time};
pub use return_to::ReturnTo;

use crate::problem::Problem;
use charter_control::Keys;
use charter_events::{Identity, Timestamp};
use charter_oidc::{RelyingParty, Subject};
use encrypted_flow::{Encryptable, FlowCipher};
use std::sync::Arc;

/// The path that browsers return to, below the installation's public address.
pub const CALLBACK_PATH: &str = "/api/v1/session/oidc/callback";

/// The identity provider that users may sign in at.
#[derive(Clone)]
pub struct IdentityProvider {
    /// The name that users see.
    pub name: String,
    /// The client of the provider.
    pub relying_party: Arc<RelyingParty>,
}

/// The state of sign-in at the identity provider.
pub struct OidcState {
    /// The provider's name, as users see it.
    pub name: String,
    /// The client of the provider.
    pub relying_party: Arc<RelyingParty>,
    /// Encrypts what clients carry during a flow.
    pub cipher: FlowCiphers,
    /// The flows of browsers that have returned to this server.
    pub returned_flows: FlowStore,
    /// When this server may poll the provider about device flows.
    pub device_polls: FlowStore,
}

impl OidcState {
    pub(crate) fn new(provider: &IdentityProvider, keys: &Arc<Keys>) -> Self {
        let IdentityProvider { name, relying_party } = provider.clone();
        let cipher = FlowCiphers { keys: Arc::clone(keys), relying_party: Arc::clone(&relying_party) };
        Self {
            name,
            relying_party,
            cipher,
            returned_flows: FlowStore::default(),
            device_polls: FlowStore::default(),
        }
    }
}

/// Encrypts flows with the installation's current key, and also decrypts with those that overlap.
pub struct FlowCiphers {
    keys: Arc<Keys>,
    relying_party: Arc<RelyingParty>,
}

impl FlowCiphers {
    /// Returns `None` if there is no randomness, or if the result is too long for a cookie.
    pub fn encrypt<T: Encryptable>(&self, value: &T) -> Option<String> {
        self.cipher_of(&self.keys.client_key()).encrypt(value)
    }

    /// Returns `None` for anything but a value that a server encrypted and that has not expired.
    pub fn decrypt<T: Encryptable>(&self, text: &str, now: Timestamp) -> Option<T> {
        self.keys
            .accepted_client_keys()
            .iter()
            .find_map(|key| self.cipher_of(key.expose()).decrypt(text, now))
    }

    fn cipher_of(&self, key: &[u8; 32]) -> FlowCipher {
        FlowCipher::new(key, self.relying_party.issuer().as_str(), self.relying_party.client_id())
    }
}

/// Converts a timestamp to seconds since 1970, which the protocol uses.
pub const fn unix_seconds(now: Timestamp) -> i64 {
    now.as_micros().div_euclid(1_000_000)
}

/// Converts whom the provider recognised to an identity, which accounts are linked to.
///
/// # Errors
/// 403, if no account can be linked to it.
pub fn to_identity(subject: &Subject) -> Result<Identity, Problem> {
    let read =
        || Some(Identity { issuer: subject.issuer.parse().ok()?, subject: subject.subject.parse().ok()? });
    read().ok_or_else(Problem::identity_unknown)
}
