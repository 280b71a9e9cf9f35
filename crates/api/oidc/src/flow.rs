//! Binds a redirect to the provider to its callback (RFC 6749, 10.12; RFC 7636; OpenID Connect Core, 3.1.2.1), by three
//! random values that only the same browser can return with.

use crate::secret::Secret;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

/// The number of random bytes of each value.
const RANDOM_BYTES: usize = 32;

/// The secrets of one sign-in at the provider.
#[derive(Debug, Clone)]
pub struct Flow {
    /// Returned in the callback.
    pub state: Secret,
    /// Returned in the ID token.
    pub nonce: Secret,
    /// Sent to the provider when the code is exchanged. The redirect contains only its hash.
    pub verifier: Secret,
}

impl Flow {
    /// Creates new values; `None` if the system gives no random bytes.
    pub fn new() -> Option<Self> {
        Some(Self { state: random()?, nonce: random()?, verifier: random()? })
    }

    /// Compares a state with the flow's own, in constant time.
    pub fn is_state(&self, state: &str) -> bool {
        state.as_bytes().ct_eq(self.state.expose().as_bytes()).into()
    }

    /// Returns the code challenge for the verifier (RFC 7636, 4.2, `S256`).
    pub(crate) fn challenge(&self) -> String {
        challenge_of(&self.verifier)
    }
}

pub(crate) fn challenge_of(verifier: &Secret) -> String {
    URL_SAFE_NO_PAD.encode(Sha256::digest(verifier.expose()))
}

pub(crate) fn random() -> Option<Secret> {
    let mut bytes = [0; RANDOM_BYTES];
    getrandom::fill(&mut bytes).ok()?;
    Some(Secret::new(URL_SAFE_NO_PAD.encode(bytes)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn challenge_matches_the_example_of_rfc_7636() {
        let verifier = Secret::new("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk");
        let flow = Flow { verifier, ..Flow::new().unwrap() };
        assert_eq!(flow.challenge(), "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
    }

    #[test]
    fn only_the_own_state_is_accepted() {
        let flow = Flow::new().unwrap();
        let state = flow.state.expose().to_owned();
        assert!(flow.is_state(&state));
        for other in [
            "",
            &state[1..],
            &format!("{state}A"),
            &state.to_lowercase(),
            Flow::new().unwrap().state.expose(),
        ] {
            assert!(!flow.is_state(other), "{other}");
        }
    }

    #[test]
    fn flow_values_are_unique_and_hidden_in_debug_output() {
        let one = Flow::new().unwrap();
        let other = Flow::new().unwrap();
        let values = [&one.state, &one.nonce, &one.verifier, &other.state, &other.nonce, &other.verifier];
        for (at, value) in values.iter().enumerate() {
            assert_eq!(value.expose().len(), 43);
            assert!(values[at + 1..].iter().all(|later| later.expose() != value.expose()));
            assert!(!format!("{one:?}{other:?}").contains(value.expose()));
        }
    }
}
