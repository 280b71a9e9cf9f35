//! The route that undoes a command.

use charter_api_types as dto;
use charter_control::UndoneCommand;
use charter_http_core::{
    body::Body,
    describe,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

/// Undoes a command.
///
/// The server appends a new command that reverses it. The caller needs the permissions for every part of that command;
/// otherwise nothing is changed. What was changed again later stays as it is. If the command can't be undone, the error
/// lists the events that prevent it. Roles and groups that are restored get new ids.
#[describe(operation_id = "undo", tag = "history",
    request_body = dto::UndoRequest,
    responses((status = 200, description = "The undone command, and the command that reversed it",
               body = dto::UndoResponse)))]
pub(crate) async fn undo(
    request: AuthenticatedRequest,
    body: Body<dto::UndoRequest>,
) -> ApiResult<dto::UndoResponse> {
    let meta = request.begin_command(body.hash).await?;
    let undone = request.app.control.undo(request.caller.clone(), body.value.offset, meta).await?;
    Ok(ApiResponse::ok(undone.receipt.last, to_response(undone)))
}

fn to_response(undone: UndoneCommand) -> dto::UndoResponse {
    dto::UndoResponse {
        undone_first: undone.first,
        undone_last: undone.last,
        command_id: undone.receipt.command_id,
        first: undone.receipt.first,
        last: undone.receipt.last,
    }
}
