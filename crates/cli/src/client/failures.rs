//! Turns the errors of requests into one line, hints and an exit code.

use crate::exit::{Cause, Exit, Failure, NameKind};
use charter_api_types::{ProblemBody, UndoBlocker};
use charter_client::{Error, Refusal, StatusCode};

pub(crate) fn failure_of(error: &Error) -> Failure {
    let message = error.to_string();
    match error {
        Error::Refused(refusal) => failure_of_refusal(refusal),
        Error::Unreachable { .. } => Failure::error(message).hint(
            "`charter serve` starts a server; `--server` or `charter account context use` select another one",
        ),
        Error::TooLarge { .. } => Failure::error(message).hint("select less, such as with `--limit`"),
        Error::InvalidName(_) => Failure::usage(message).hint("use the id"),
        Error::AmbiguousName { references, .. } => {
            Failure::usage(message).hint(format!("use one of {}", references.join(", ")))
        }
        _ => Failure::error(message),
    }
}

fn failure_of_refusal(refusal: &Refusal) -> Failure {
    let mut failure = Failure::new(exit_of(refusal), refusal.to_string());
    failure.status = Some(refusal.status.as_u16());
    failure.code = refusal.code().map(str::to_owned);
    failure.field = refusal.field().map(str::to_owned);
    let missing_member = failure.field.as_deref().filter(|_| refusal.code() == Some("not_found"));
    failure.cause = match refusal.resource().or(missing_member).or(refusal.code()) {
        Some("user") => Cause::Unknown(NameKind::User),
        Some("group") => Cause::Unknown(NameKind::Group),
        Some("role") => Cause::Unknown(NameKind::Role),
        Some("unknown_permission") => Cause::Unknown(NameKind::Permission),
        _ => Cause::Other,
    };
    // The detail already describes the first event.
    for UndoBlocker { offset, type_name, detail, .. } in undo_blockers(refusal).iter().skip(1) {
        failure = failure.hint(format!("`{type_name}` at offset {offset}: {detail}"));
    }
    failure.hints.extend(hint_for(refusal).map(str::to_owned));
    failure
}

fn exit_of(refusal: &Refusal) -> Exit {
    match refusal.status {
        // A user who opens a one-time link is not signed in, and does not have to be.
        StatusCode::UNAUTHORIZED if refusal.code() == Some("invalid_link") => Exit::Error,
        // The session or token has not ended, and a script must not take it for that.
        StatusCode::UNAUTHORIZED if refusal.needs_fresh_proof() => Exit::Denied,
        StatusCode::UNAUTHORIZED => Exit::NotAuthenticated,
        StatusCode::FORBIDDEN => Exit::Denied,
        // A script must take a question that does not apply for a no.
        _ if refusal.code() == Some("type_mismatch") && refusal.field() == Some("permission") => Exit::Denied,
        StatusCode::CONFLICT | StatusCode::PRECONDITION_FAILED | StatusCode::PRECONDITION_REQUIRED => {
            Exit::Conflict
        }
        _ => Exit::Error,
    }
}

fn hint_for(refusal: &Refusal) -> Option<&'static str> {
    match (refusal.status, refusal.code()) {
        (StatusCode::UNAUTHORIZED, Some("invalid_link" | "password_used_up")) => None,
        (StatusCode::UNAUTHORIZED, Some("sign_in_refused")) => {
            Some("`charter account forgot-password` sends you a link to replace a forgotten password")
        }
        _ if refusal.needs_fresh_proof() => Some(
            "use a session, not a token: run `charter account step-up`, then this command again within 5 minutes",
        ),
        (StatusCode::UNAUTHORIZED, Some("wrong_proof")) => {
            Some("each code works once: wait for the next one, or use a recovery code")
        }
        (StatusCode::FORBIDDEN, Some("recent_sign_in_required")) => {
            Some("run `charter account step-up` or `charter login`, then this command again")
        }
        (StatusCode::FORBIDDEN, Some("factor_required")) => {
            Some("`charter account factor add` adds a second factor")
        }
        (StatusCode::CONFLICT, Some("no_session")) | (StatusCode::FORBIDDEN, Some("session_required")) => {
            Some("sign in with `charter login`, and leave out the token")
        }
        (StatusCode::CONFLICT, Some("enrolment_expired")) => {
            Some("`charter account factor add` shows a new secret")
        }
        (StatusCode::UNAUTHORIZED, _) => Some("`charter login` signs you in"),
        (StatusCode::FORBIDDEN, Some("token_too_narrow")) => {
            Some("use another token, or sign in with `charter login`")
        }
        (StatusCode::FORBIDDEN, Some("forbidden")) => Some(
            "`charter what me` lists what you may do, and `charter request ask` asks for access to an object",
        ),
        (StatusCode::NOT_FOUND, _) if refusal.resource() == Some("object") => {
            Some("`charter object ls --search NAME` finds an object by its name")
        }
        (StatusCode::PRECONDITION_FAILED, _) => Some("another change came first: run the command again"),
        _ => None,
    }
}

/// Returns the events that block an undo.
fn undo_blockers(refusal: &Refusal) -> Vec<UndoBlocker> {
    // The refusal of a proxy is no problem of the API, and names no events.
    super::typed(&refusal.problem).map(|problem: ProblemBody| problem.events).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::route;
    use serde_json::{Value, json};

    fn refused(status: StatusCode, problem: Value) -> Failure {
        failure_of(&Error::Refused(Refusal { status, problem }))
    }

    #[test]
    fn problem_document_becomes_message_hints_and_exit_code() {
        let failure_with = |status, detail: &str| {
            let problem = json!({"detail": detail, "field": "slug", "code": "refused", "missing": ["a.b.c"]});
            let failure = refused(status, problem);
            (failure.exit, failure.message)
        };
        // A missing permission is named once.
        let denied = failure_with(StatusCode::FORBIDDEN, "you need `a.b.c`");
        assert_eq!(denied, (Exit::Denied, "you need `a.b.c` (refused)".to_owned()));
        let denied = failure_with(StatusCode::CONFLICT, "you can't.");
        assert_eq!(denied, (Exit::Conflict, "you can't; missing: a.b.c (refused)".to_owned()));
        let invalid = failure_with(StatusCode::UNPROCESSABLE_ENTITY, "it is longer than a.b.c");
        assert_eq!(invalid, (Exit::Error, "slug: it is longer than a.b.c (refused)".to_owned()));
        assert_eq!(refused(StatusCode::UNAUTHORIZED, Value::Null).exit, Exit::NotAuthenticated);
        assert_eq!(refused(StatusCode::NOT_FOUND, Value::Null).exit, Exit::Error);
    }

    #[test]
    fn name_that_would_change_a_route_is_an_error_of_usage() {
        for text in ["", ".", ".."] {
            assert_eq!(route(&["users", text]).unwrap_err().exit, Exit::Usage);
        }
    }
}
