//! Whether a sign-in at the identity provider is recent enough for what the user began it for.

use super::unix_seconds;
use charter_commands::FRESH_PROOF_SECONDS;
use charter_events::{SessionId, Timestamp};
use charter_oidc::{SignInAge, Subject};
use serde::{Deserialize, Serialize};

/// A new proof has to stay fresh for this long, and may come from a clock that is this far ahead.
const PROOF_MARGIN_SECONDS: i64 = 60;

/// Why a user signs in at the provider. The default is a plain sign-in. Servers of other releases read the members too.
#[derive(Debug, Default, Clone, Copy, Serialize, Deserialize)]
#[serde(default)]
pub struct FlowPurpose {
    /// Whether the provider has to ask the user who they are, also if it knows their browser.
    pub is_for_proof: bool,
    /// Whether the provider may leave the time out. The session is then recent, but has no proof for a step-up.
    pub accepts_no_time: bool,
    /// The session that the new session replaces.
    pub replaces: Option<SessionId>,
}

impl FlowPurpose {
    /// Returns what the provider is asked for.
    pub const fn age(self) -> SignInAge {
        if self.is_for_proof { SignInAge::Fresh } else { SignInAge::Any }
    }

    /// Returns why the provider's answer does not serve this purpose, or `None` if it does.
    pub fn why_not_served_by(self, subject: &Subject, now: Timestamp) -> Option<String> {
        if !self.is_for_proof {
            return None;
        }
        let cause = match subject.signed_in_at.map(|time| unix_seconds(now).saturating_sub(time)) {
            None if self.accepts_no_time => return None,
            None => "its ID token has no `auth_time`. An operator has to turn that claim on at the provider"
                .to_owned(),
            Some(age) if age < -PROOF_MARGIN_SECONDS => {
                "its `auth_time` is in the future. An operator has to compare the clocks".to_owned()
            }
            Some(age) if age > i64::from(FRESH_PROOF_SECONDS) - PROOF_MARGIN_SECONDS => {
                format!(
                    "its `auth_time` is {} minutes old. Sign out at the provider, and try again",
                    age / 60
                )
            }
            Some(_) => return None,
        };
        Some(cause)
    }
}

/// Returns when the provider says that the user signed in. A time that can't be true counts as long ago, so that it
/// neither passes for a missing time nor becomes fresh later.
pub fn stated_time(subject: &Subject, now: Timestamp) -> Option<Timestamp> {
    let seconds = subject.signed_in_at?;
    let is_possible = (0..=unix_seconds(now) + PROOF_MARGIN_SECONDS).contains(&seconds);
    Timestamp::from_micros(if is_possible { seconds * 1_000_000 } else { 0 })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: i64) -> Timestamp {
        Timestamp::from_micros(seconds * 1_000_000).unwrap()
    }

    fn subject(signed_in_at: Option<i64>) -> Subject {
        Subject { issuer: String::new(), subject: String::new(), signed_in_at }
    }

    #[test]
    fn old_or_future_sign_in_is_no_proof_and_a_missing_time_is_only_recent() {
        let fresh = FlowPurpose { is_for_proof: true, ..FlowPurpose::default() };
        let recent = FlowPurpose { accepts_no_time: true, ..fresh };
        for (signed_in_at, is_fresh, is_recent) in [
            (Some(1_000), true, true),
            (Some(760), true, true),
            (Some(759), false, false),
            (Some(1_061), false, false),
            (None, false, true),
        ] {
            let serves =
                |purpose: FlowPurpose| purpose.why_not_served_by(&subject(signed_in_at), at(1_000)).is_none();
            assert_eq!([serves(fresh), serves(recent)], [is_fresh, is_recent], "{signed_in_at:?}");
            assert!(serves(FlowPurpose::default()));
        }
    }

    #[test]
    fn impossible_time_counts_as_long_ago() {
        for (stated, counted) in [(400, 400), (1_060, 1_060), (1_061, 0), (i64::MAX, 0), (i64::MIN, 0)] {
            assert_eq!(stated_time(&subject(Some(stated)), at(1_000)), Some(at(counted)), "{stated}");
        }
        assert_eq!(stated_time(&subject(None), at(1_000)), None);
    }
}
