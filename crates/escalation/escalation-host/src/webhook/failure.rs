//! Why a request to the webhook failed, and what its response asks for.

use charter_events::Timestamp;
use reqwest::StatusCode;
use std::{error::Error, time::Duration};

pub(crate) type Cause = Box<dyn Error + Send + Sync>;

/// A request that got no 2xx.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) cause: Cause,
    /// Whether the receiver objects to this request, so that another one may succeed.
    pub(crate) is_refusal: bool,
    pub(crate) retry_after: Option<Duration>,
}

impl Failure {
    pub(crate) fn without_response(cause: impl Into<Cause>) -> Self {
        Self { cause: cause.into(), is_refusal: false, retry_after: None }
    }

    pub(crate) fn of_response(status: StatusCode, retry_after: Option<&str>, unix_seconds: i64) -> Self {
        let is_busy = matches!(status, StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS);
        Self {
            cause: format!("it answered {status}").into(),
            is_refusal: status.is_client_error() && !is_busy,
            retry_after: retry_after.and_then(|text| parse_retry_after(text.trim(), unix_seconds)),
        }
    }
}

/// Reads seconds or a date. Anything else, and a date that has passed, asks for nothing.
fn parse_retry_after(text: &str, unix_seconds: i64) -> Option<Duration> {
    let until_date = || {
        let date: Timestamp = text.parse().ok()?;
        u64::try_from((date.as_micros() / 1_000_000).saturating_sub(unix_seconds)).ok()
    };
    text.parse().ok().or_else(until_date).map(Duration::from_secs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn client_errors_are_refusals_unless_the_receiver_is_busy() {
        let is_refusal =
            |status| Failure::of_response(StatusCode::from_u16(status).unwrap(), None, 0).is_refusal;
        assert_eq!([400, 401, 403, 410, 413].map(is_refusal), [true; 5]);
        assert_eq!([302, 408, 429, 500, 503].map(is_refusal), [false; 5]);
    }

    #[test]
    fn retry_after_has_seconds_or_a_date() {
        let seconds = |text| parse_retry_after(text, 784_111_700).map(|pause| pause.as_secs());
        assert_eq!(seconds("120"), Some(120));
        assert_eq!(seconds("Sun, 06 Nov 1994 08:49:37 GMT"), Some(77));
        for text in ["", "-1", "1.5", "soon", "Sat, 05 Nov 1994 08:49:37 GMT"] {
            assert_eq!(seconds(text), None, "{text}");
        }
    }
}
