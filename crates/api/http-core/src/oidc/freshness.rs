//! Whether a sign-in at the identity provider is recent enough to prove the user's identity.

use super::unix_seconds;
use charter_commands::FRESH_PROOF_SECONDS;
use charter_events::Timestamp;
use charter_oidc::Subject;

/// A new proof has to stay fresh for this long, and may come from a clock that is this far ahead.
const PROOF_MARGIN_SECONDS: i64 = 60;

/// Returns why the provider's answer is no fresh proof, or `None` if the proof is fresh.
pub fn why_not_fresh(subject: &Subject, now: Timestamp) -> Option<String> {
    let cause = match subject.signed_in_at.map(|time| unix_seconds(now).saturating_sub(time)) {
        None => "its ID token has no `auth_time`. An operator has to turn that claim on at the provider"
            .to_owned(),
        Some(age) if age < -PROOF_MARGIN_SECONDS => {
            "its `auth_time` is in the future. An operator has to compare the clocks".to_owned()
        }
        Some(age) if age > i64::from(FRESH_PROOF_SECONDS) - PROOF_MARGIN_SECONDS => {
            format!("its `auth_time` is {} minutes old. Sign out at the provider, and try again", age / 60)
        }
        Some(_) => return None,
    };
    Some(cause)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_or_future_sign_in_is_no_proof() {
        let now = Timestamp::from_micros(1_000 * 1_000_000).unwrap();
        for (signed_in_at, is_proof) in [(1_000, true), (760, true), (759, false), (1_061, false)] {
            let subject =
                Subject { issuer: String::new(), subject: String::new(), signed_in_at: Some(signed_in_at) };
            assert_eq!(why_not_fresh(&subject, now).is_none(), is_proof, "{signed_in_at}");
        }
    }
}
