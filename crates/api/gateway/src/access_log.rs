//! The line of the access log for an answer to a gateway.

use crate::{
    request::{Answer, OriginalRequest},
    secret_shape::has_secret,
};
use charter_events::{Offset, UserId};
use charter_http_core::problem::Problem;

/// The most bytes that are logged of a text that the client chose.
const TEXT_BYTES_MAX: usize = 512;

/// What a decision had found out when it ended.
pub(crate) struct Findings {
    pub(crate) version: Offset,
    /// The number of the route.
    pub(crate) route: Option<usize>,
    /// The id, because an erasure could not remove a name from the log.
    pub(crate) user: Option<UserId>,
}

pub(crate) fn write(request: Option<&OriginalRequest>, findings: &Findings, answer: &Answer) {
    let problem = answer.result.as_ref().err();
    // The values are computed only if the line is written.
    macro_rules! log_at {
        ($level:ident, $message:literal) => {
            tracing::$level!(
                target: "charter::access",
                method = request.map(|request| loggable(&request.method)),
                host = request.and_then(|request| request.host.as_deref()).map(loggable),
                path = request.and_then(|request| request.target.split(['?', '#']).next()).map(loggable),
                status = problem.map(|problem| problem.status().as_u16()),
                code = answer.code(),
                detail = problem.and_then(Problem::detail),
                route = findings.route,
                user = findings.user.map(|user| user.to_string()),
                client = request.and_then(|request| request.client_ip).map(tracing::field::display),
                version = answer.version.get(),
                $message
            )
        };
    }
    if problem.is_some() {
        log_at!(info, "refused at a gateway");
    } else {
        log_at!(debug, "a gateway was answered");
    }
}

fn loggable(text: &str) -> String {
    if has_secret(text.as_bytes()) {
        return "(has a secret)".to_owned();
    }
    match text.split_at(text.floor_char_boundary(TEXT_BYTES_MAX)) {
        (whole, "") => whole.to_owned(),
        (beginning, _) => format!("{beginning}…"),
    }
}
