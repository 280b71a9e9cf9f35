//! Secret text. It is wiped when it is dropped, and `Debug` does not show it.

use zeroize::Zeroizing;

/// A secret in plain text: the client secret, a code, or a value that binds a callback to its redirect.
#[derive(Clone)]
pub struct Secret(Zeroizing<String>);

impl Secret {
    pub fn new(text: impl Into<String>) -> Self {
        Self(Zeroizing::new(text.into()))
    }

    /// Returns the secret's text. The caller must neither log nor display it.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(…)")
    }
}
