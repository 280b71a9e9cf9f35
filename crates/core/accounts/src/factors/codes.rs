//! One-time codes (RFC 6238), with the parameters that every authenticator app has: SHA-1, six digits, 30 seconds.

use crate::secret::{SecretText, random_bytes};
use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use totp_rs::{Algorithm, Builder, Secret, Totp};

const DIGITS: u8 = 6;
const STEP_SECONDS: u64 = 30;
/// The codes of this many steps before and after the current one count too, for clocks that differ.
const DRIFT_STEPS: u16 = 1;

/// The secret that Charter shares with an authenticator app.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct CodeSecret([u8; 20]);

impl CodeSecret {
    pub(super) fn new() -> Option<Self> {
        random_bytes().map(Self)
    }

    /// Returns the secret as users type it into an app.
    pub(super) fn base32(&self) -> SecretText {
        SecretText::new(Secret::new_stack(self.0).to_base32())
    }

    /// Returns what the QR code for an app holds. Its label has no place for a colon.
    pub(super) fn uri(&self, issuer: &str, account: &str) -> Option<SecretText> {
        let builder = self.builder().with_issuer(Some(issuer.replace(':', " "))).with_account_name(account);
        builder.build().and_then(|generator| generator.to_url()).ok().map(SecretText::new)
    }

    /// Returns the time step whose code this is, if it is near `now`.
    pub(super) fn step_of(&self, code: &Code, now: Timestamp) -> Option<u64> {
        let seconds = u64::try_from(now.as_micros() / 1_000_000).ok()?;
        let generator: Totp = self.builder().build_noncompliant();
        generator.check(&code.0, seconds)
    }

    fn builder(&self) -> Builder {
        Builder::new()
            .with_algorithm(Algorithm::SHA1)
            .with_digits(DIGITS)
            .with_step_duration(STEP_SECONDS)
            .with_skew(DRIFT_STEPS)
            .with_secret(Secret::new_stack(self.0))
    }
}

/// Six digits.
pub(super) struct Code(String);

impl Code {
    /// Reads a code as users type or paste it: apps show it with a space in the middle.
    pub(super) fn parse(typed: &SecretText) -> Option<Self> {
        let digits: String =
            typed.expose().chars().filter(|char| !char.is_whitespace() && *char != '-').collect();
        let is_code = digits.len() == usize::from(DIGITS) && digits.bytes().all(|byte| byte.is_ascii_digit());
        is_code.then_some(Self(digits))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: CodeSecret = CodeSecret(*b"12345678901234567890");

    fn step(code: &str, seconds: i64) -> Option<u64> {
        SECRET.step_of(
            &Code::parse(&SecretText::new(code))?,
            Timestamp::from_micros(seconds * 1_000_000).unwrap(),
        )
    }

    /// The vectors of appendix B have eight digits. Six are their last six.
    #[test]
    fn codes_agree_with_the_vectors_of_rfc_6238() {
        for (seconds, code) in [
            (59, "94287082"),
            (1_111_111_109, "07081804"),
            (1_111_111_111, "14050471"),
            (1_234_567_890, "89005924"),
            (2_000_000_000, "69279037"),
            (20_000_000_000, "65353130"),
        ] {
            assert_eq!(step(&code[2..], seconds), Some(seconds as u64 / 30), "{seconds}");
        }
    }

    #[test]
    fn code_counts_one_step_early_and_late() {
        let start = 1_234_567_890;
        for (offset, counts) in [(-31, false), (-30, true), (59, true), (60, false)] {
            assert_eq!(step("005924", start + offset).is_some(), counts, "{offset}");
        }
    }

    #[test]
    fn code_is_read_as_typed_and_nothing_else_is() {
        for typed in ["005 924", " 005924\r\n", "005\u{a0}924", "005-924"] {
            assert!(step(typed, 1_234_567_890).is_some(), "{typed:?}");
        }
        for other in ["5924", "+05924", "0005924", "", "００５９２４"] {
            assert!(step(other, 1_234_567_890).is_none(), "{other:?}");
        }
    }

    #[test]
    fn uri_keeps_a_name_as_text() {
        let uri = SECRET.uri("A&B: x?", "ada").unwrap();
        assert!(uri.expose().starts_with("otpauth://totp/A%26B%20%20x%3F:ada?"), "{}", uri.expose());
        assert!(uri.expose().contains("secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"));
    }
}
