//! The parameter `revision`, with which an application keeps its earlier releases from changing its catalog and roles.

use charter_commands::{Command, CommandBatch, StateRevision};
use charter_http_core::{parameter::Parameter, problem::Problem, request_context::AuthenticatedRequest};

pub(crate) const REVISION: Parameter = Parameter::number(
    "revision",
    0,
    Some(u32::MAX as i64),
    "For an integration: the revision of its application. After a request with a higher revision, this request is \
     refused with `stale`",
);

/// Returns a command that is refused if the request has a lower revision than an earlier request had.
pub(crate) fn with_revision(
    request: &AuthenticatedRequest,
    command: impl Into<Command>,
) -> Result<Command, Problem> {
    let Some(revision) = request.params.number(REVISION)? else { return Ok(command.into()) };
    // A batch would ignore the version.
    if request.if_match.is_some() {
        return Err(Problem::invalid_header("If-Match", "must be `*` in a request with a `revision`"));
    }
    Ok(CommandBatch::of([StateRevision { revision }.into(), command.into()]).into())
}
