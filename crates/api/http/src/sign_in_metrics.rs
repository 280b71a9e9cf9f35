//! Counts sign-ins by their method and outcome. The statuses of requests don't show them: a browser is redirected
//! after a failure at the provider, as after a success.

use axum::http::StatusCode;
use charter_control::SignInMethod;
use charter_http_core::problem::Problem;

const METHODS: [SignInMethod; 3] =
    [SignInMethod::Password, SignInMethod::IdentityProvider, SignInMethod::DeviceCode];
const ACCEPTED: &str = "accepted";
const REFUSED: &str = "refused";
const LIMITED: &str = "limited";
const UNAVAILABLE: &str = "unavailable";

/// Starts each series at zero, so that an alert sees its first increase.
pub(crate) fn register() {
    for method in METHODS {
        for outcome in [ACCEPTED, REFUSED, LIMITED, UNAVAILABLE] {
            counter(method, outcome).increment(0);
        }
    }
}

/// Counts the result of a sign-in, and returns it.
pub(crate) fn counted<T>(method: SignInMethod, result: Result<T, Problem>) -> Result<T, Problem> {
    let outcome = match result.as_ref().map_err(Problem::status) {
        Ok(_) => ACCEPTED,
        Err(StatusCode::TOO_MANY_REQUESTS) => LIMITED,
        Err(status) if status.is_server_error() => UNAVAILABLE,
        Err(_) => REFUSED,
    };
    counter(method, outcome).increment(1);
    result
}

fn counter(method: SignInMethod, outcome: &'static str) -> metrics::Counter {
    metrics::counter!("charter_sign_ins_total", "method" => method.as_str(), "outcome" => outcome)
}
