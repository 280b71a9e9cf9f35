//! Secret texts: passwords, tokens, codes. They are wiped when dropped and never shown by `Debug`.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_store::SecretHash;
use serde::{Deserialize, Deserializer};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

/// A secret in plain text. It has no `Display` and no `Serialize`; [`SecretText::expose`] is the only access to the
/// text.
#[derive(Clone)]
pub struct SecretText(Zeroizing<String>);

impl SecretText {
    pub fn new(text: impl Into<String>) -> Self {
        Self(Zeroizing::new(text.into()))
    }

    /// The text of the secret. The caller is responsible for what happens to it.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Debug for SecretText {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SecretText(…)")
    }
}

impl From<String> for SecretText {
    fn from(text: String) -> Self {
        Self::new(text)
    }
}

impl<'de> Deserialize<'de> for SecretText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Self::new)
    }
}

pub const SESSION_PREFIX: &str = "chs_";

/// The prefix of an API token's secret.
pub const TOKEN_PREFIX: &str = "cht_";

/// A secret has 256 random bits. They can't be guessed, so a plain hash is enough.
pub(crate) const SECRET_BYTES: usize = 32;

/// Creates a bearer secret and its hash. None when the system provides no random numbers.
pub(crate) fn new_secret(prefix: &str) -> Option<(SecretText, SecretHash)> {
    let bytes = Zeroizing::new(random_bytes::<SECRET_BYTES>()?);
    let mut text = String::with_capacity(prefix.len() + SECRET_BYTES.div_ceil(3) * 4);
    text.push_str(prefix);
    URL_SAFE_NO_PAD.encode_string(*bytes, &mut text);
    let secret = SecretText::new(text);
    let hash = SecretHash::new(hash_of(secret.expose()));
    Some((secret, hash))
}

/// The hash by which a secret is looked up. It covers the prefix, so a secret of one kind never matches another kind.
pub(crate) fn hash_of(secret: &str) -> [u8; 32] {
    Sha256::digest(secret.as_bytes()).into()
}

/// The length of an encoded secret: 32 bytes in unpadded base64url.
pub(crate) const SECRET_CHARS: usize = (SECRET_BYTES * 8).div_ceil(6);

/// Random bytes of the system. None when it provides none.
pub(crate) fn random_bytes<const N: usize>() -> Option<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).ok().map(|()| bytes)
}

/// A link that is returned to the caller once, because it can't be sent by e-mail.
#[derive(Debug, Clone)]
pub struct OneTimeLink {
    /// The secret of the link.
    pub secret: SecretText,
    /// The page where the link is used, with the secret after `#`: browsers don't send that part to a server, so no
    /// server logs it. None when the public URL of the installation is not configured.
    pub url: Option<SecretText>,
}
