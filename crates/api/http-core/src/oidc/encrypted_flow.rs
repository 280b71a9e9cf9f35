//! Sign-in flows, which clients hold in encrypted form while the user is at the identity provider. Clients can't read,
//! change or forge them, and every server of the installation can decrypt them. The flow of a browser is not accepted
//! as that of a device.
//!
//! Layout, before base64url: version (1) ‖ nonce (24) ‖ XChaCha20-Poly1305 of JSON, with the purpose as associated
//! data. The key is derived from the installation's key for cursors by HMAC-SHA-256 with provider and client, so flows
//! of another provider can't be decrypted.

use crate::{
    digest::digest,
    oidc::{freshness::FlowPurpose, return_to::ReturnTo},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use chacha20poly1305::{
    XChaCha20Poly1305, XNonce,
    aead::{Aead, KeyInit, Payload},
};
use charter_control::SecretText;
use charter_events::{DisplayName, Timestamp};
use charter_oidc::{Flow, Secret};
use hmac::{Hmac, Mac};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use sha2::Sha256;
use zeroize::Zeroizing;

const VERSION: u8 = 1;
const NONCE_BYTES: usize = 24;
/// The longest encrypted value; browsers store no longer cookie.
const ENCRYPTED_CHARS_MAX: usize = 3_800;

/// The sign-in flow of a browser, which holds it in a cookie.
#[derive(Serialize, Deserialize)]
pub struct BrowserFlow {
    state: String,
    nonce: String,
    verifier: String,
    /// Where the browser goes after the sign-in.
    pub return_to: ReturnTo,
    /// In microseconds since 1970.
    expires_at: i64,
    /// The invitation that the user accepts with this sign-in.
    pub invitation: Option<InvitationFlow>,
    #[serde(flatten)]
    pub purpose: FlowPurpose,
}

/// An invitation that is being accepted.
#[derive(Serialize, Deserialize)]
pub struct InvitationFlow {
    secret: String,
    /// The display name that the invited user chose.
    pub display_name: Option<DisplayName>,
}

/// The sign-in flow of a client whose user signs in on another device.
#[derive(Serialize, Deserialize)]
pub struct DeviceFlow {
    code: String,
    verifier: String,
    /// The least time between two polls of the provider, in seconds.
    pub interval: u64,
    #[serde(flatten)]
    pub purpose: FlowPurpose,
    expires_at: i64,
}

impl BrowserFlow {
    /// Describes a flow that has just begun.
    pub fn new(
        flow: &Flow,
        return_to: ReturnTo,
        expires_at: Timestamp,
        invitation: Option<InvitationFlow>,
    ) -> Self {
        Self {
            state: flow.state.expose().to_owned(),
            nonce: flow.nonce.expose().to_owned(),
            verifier: flow.verifier.expose().to_owned(),
            return_to,
            expires_at: expires_at.as_micros(),
            invitation,
            purpose: FlowPurpose::default(),
        }
    }

    /// Returns the secrets that the provider's response is checked against.
    pub fn flow(&self) -> Flow {
        Flow {
            state: Secret::new(self.state.clone()),
            nonce: Secret::new(self.nonce.clone()),
            verifier: Secret::new(self.verifier.clone()),
        }
    }

    /// Returns when the flow expires, in seconds since 1970.
    pub const fn expires_at(&self) -> i64 {
        self.expires_at
    }
}

impl InvitationFlow {
    /// Describes the invitation that the sign-in accepts.
    pub fn new(secret: &SecretText, display_name: Option<DisplayName>) -> Self {
        Self { secret: secret.expose().to_owned(), display_name }
    }

    /// Returns the secret of the invitation's link.
    pub fn secret(&self) -> SecretText {
        SecretText::new(self.secret.clone())
    }
}

impl DeviceFlow {
    /// Describes a flow for which the provider has issued a device code.
    pub fn new(code: &Secret, verifier: &Secret, interval: u64, expires_at: Timestamp) -> Self {
        Self {
            code: code.expose().to_owned(),
            verifier: verifier.expose().to_owned(),
            interval,
            purpose: FlowPurpose::default(),
            expires_at: expires_at.as_micros(),
        }
    }

    /// Returns the device code, with which the provider is polled.
    pub fn code(&self) -> Secret {
        Secret::new(self.code.clone())
    }

    /// Returns the verifier of PKCE, which goes with the device code.
    pub fn verifier(&self) -> Secret {
        Secret::new(self.verifier.clone())
    }

    /// Returns when the flow expires, in seconds since 1970.
    pub const fn expires_at(&self) -> i64 {
        self.expires_at
    }
}

/// A value that can be encrypted for one purpose.
pub trait Encryptable: Serialize + DeserializeOwned {
    /// A value that was encrypted for one purpose can't be decrypted for another.
    const PURPOSE: &'static [u8];

    /// The time until which it can be decrypted, in microseconds since 1970.
    fn until(&self) -> i64;
}

impl Encryptable for BrowserFlow {
    const PURPOSE: &'static [u8] = b"browser";

    fn until(&self) -> i64 {
        self.expires_at
    }
}

impl Encryptable for DeviceFlow {
    const PURPOSE: &'static [u8] = b"device";

    fn until(&self) -> i64 {
        self.expires_at
    }
}

/// Encrypts and decrypts sign-in flows.
pub(super) struct FlowCipher(Zeroizing<[u8; 32]>);

impl FlowCipher {
    pub(super) fn new(key: &[u8; 32], issuer: &str, client: &str) -> Self {
        let mut block = [0; 64];
        block[..32].copy_from_slice(key);
        let mut mac = Hmac::<Sha256>::new(&block.into());
        mac.update(b"charter sign-in at a provider\0");
        mac.update(&digest(&[issuer.as_bytes(), client.as_bytes()]));
        Self(Zeroizing::new(mac.finalize().into_bytes().into()))
    }

    /// Encrypts a value. Returns `None` if there is no randomness, or if the result is too long for a cookie.
    pub(super) fn encrypt<T: Encryptable>(&self, value: &T) -> Option<String> {
        let plain = Zeroizing::new(serde_json::to_vec(value).ok()?);
        let mut nonce = [0; NONCE_BYTES];
        getrandom::fill(&mut nonce).ok()?;
        let payload = Payload { msg: &plain, aad: T::PURPOSE };
        let encrypted = self.cipher().encrypt(&XNonce::from(nonce), payload).ok()?;
        let text = URL_SAFE_NO_PAD.encode([&[VERSION], nonce.as_slice(), &encrypted].concat());
        (text.len() <= ENCRYPTED_CHARS_MAX).then_some(text)
    }

    /// Decrypts a value that this or another server encrypted and that has not expired. Returns `None` for anything
    /// else.
    pub(super) fn decrypt<T: Encryptable>(&self, text: &str, now: Timestamp) -> Option<T> {
        if text.len() > ENCRYPTED_CHARS_MAX {
            return None;
        }
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (version, rest) = bytes.split_first()?;
        let (nonce, encrypted) = rest.split_first_chunk::<NONCE_BYTES>()?;
        if *version != VERSION {
            return None;
        }
        let payload = Payload { msg: encrypted, aad: T::PURPOSE };
        let plain = Zeroizing::new(self.cipher().decrypt(&XNonce::from(*nonce), payload).ok()?);
        let value: T = serde_json::from_slice(&plain).ok()?;
        (now.as_micros() < value.until()).then_some(value)
    }

    fn cipher(&self) -> XChaCha20Poly1305 {
        XChaCha20Poly1305::new((&*self.0).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_micros(second * 1_000_000).unwrap()
    }

    fn cipher_for(issuer: &str, client: &str) -> FlowCipher {
        FlowCipher::new(&[7; 32], issuer, client)
    }

    fn browser_flow() -> BrowserFlow {
        let invitation = InvitationFlow::new(&SecretText::new("chi_secret"), None);
        BrowserFlow::new(&Flow::new().unwrap(), "/users".parse().unwrap(), at(600), Some(invitation))
    }

    #[test]
    fn encrypted_flow_is_accepted_until_it_expires() {
        let value = browser_flow();
        let text = cipher_for("https://a", "b").encrypt(&value).unwrap();
        let decrypted: BrowserFlow = cipher_for("https://a", "b").decrypt(&text, at(599)).unwrap();
        assert_eq!(decrypted.flow().verifier.expose(), value.verifier);
        assert_eq!(decrypted.invitation.unwrap().secret().expose(), "chi_secret");
        assert!(cipher_for("https://a", "b").decrypt::<BrowserFlow>(&text, at(600)).is_none());
        assert!(
            !text.contains("chi_secret") && cipher_for("https://a", "b").encrypt(&value).unwrap() != text
        );
    }

    #[test]
    fn foreign_or_changed_flow_is_refused() {
        let cipher = || cipher_for("https://a", "b");
        let text = cipher().encrypt(&browser_flow()).unwrap();
        for other in [
            cipher_for("https://a", "c"),
            cipher_for("https://ab", ""),
            FlowCipher::new(&[8; 32], "https://a", "b"),
        ] {
            assert!(other.decrypt::<BrowserFlow>(&text, at(0)).is_none());
        }
        assert!(
            cipher().decrypt::<DeviceFlow>(&text, at(0)).is_none(),
            "the flow of a browser is none of a device"
        );
        let device = DeviceFlow::new(&Secret::new("dc"), &Secret::new("v"), 5, at(600));
        let device = cipher().encrypt(&device).unwrap();
        assert!(cipher().decrypt::<BrowserFlow>(&device, at(0)).is_none());
        assert!(cipher().decrypt::<DeviceFlow>(&device, at(0)).is_some());
        for at_byte in 0..URL_SAFE_NO_PAD.decode(&text).unwrap().len() {
            let mut bytes = URL_SAFE_NO_PAD.decode(&text).unwrap();
            bytes[at_byte] ^= 1;
            let changed = URL_SAFE_NO_PAD.encode(bytes);
            assert!(cipher().decrypt::<BrowserFlow>(&changed, at(0)).is_none(), "byte {at_byte}");
        }
        for wrong in
            ["", "A", "AQ", &text[1..], &text[..text.len() - 1], &format!("{text}A"), &format!("{text}=")]
        {
            assert!(cipher().decrypt::<BrowserFlow>(wrong, at(0)).is_none(), "{wrong}");
        }
    }

    #[test]
    fn longest_flow_fits_into_a_cookie() {
        let path = format!("/{}", "\"".repeat(511));
        let name: DisplayName = "\u{10ffff}".repeat(128).parse().unwrap();
        let secret = SecretText::new(format!("chi_{}", "A".repeat(43)));
        let invitation = InvitationFlow::new(&secret, Some(name));
        let browser_flow =
            BrowserFlow::new(&Flow::new().unwrap(), path.parse().unwrap(), Timestamp::MAX, Some(invitation));
        assert!(cipher_for("https://a", "b").encrypt(&browser_flow).is_some());
    }
}
