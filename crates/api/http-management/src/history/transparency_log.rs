//! The log's Merkle tree over HTTP: signed checkpoints, tiles and proofs in the C2SP formats. A client for `tlog-tiles`
//! uses `/api/v1/log` as its base URL.

use axum::{
    http::header,
    response::{IntoResponse, Response},
};
use charter_control::TreeError;
use charter_events::{CorePermission, Offset, Scope};
use charter_http_core::{
    codes, describe, parameter::Parameter, problem::Problem, request_context::AuthenticatedRequest,
    response::POLICY_VERSION,
};
use charter_transparency::TileId;

const TEXT: &str = "text/plain; charset=utf-8";

pub(crate) const OFFSET: Parameter = Parameter::number("offset", 1, None, "The offset of the event");

fn respond(request: &AuthenticatedRequest, kind: &'static str, body: impl IntoResponse) -> Response {
    let headers =
        [(header::CONTENT_TYPE, kind.to_owned()), (POLICY_VERSION, request.policy.version().to_string())];
    (headers, body).into_response()
}

/// Returns the newest checkpoint of the log.
///
/// A checkpoint is the signed size and root hash of the log, as a signed note (C2SP `tlog-checkpoint`). While the log
/// grows, there is a new one about every second. A copy that is kept elsewhere shows later whether the log was cut off
/// or rewritten. `GET /api/v1/log` returns the key that verifies it.
#[describe(operation_id = "log_checkpoint", tag = "history",
    responses((status = 200, description = "The checkpoint as a signed note",
               body = String, content_type = "text/plain")))]
pub(crate) async fn checkpoint(request: AuthenticatedRequest) -> Result<Response, Problem> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let signed = request.app.control.transparency_log().checkpoint()?;
    Ok(respond(&request, TEXT, signed.note.to_string()))
}

/// Returns a tile of the log's Merkle tree, or of its entries.
///
/// Tiles have the format of C2SP `tlog-tiles`. The path is `<level>/<index>` or `entries/<index>`. The index is written
/// in groups of three digits, each but the last with a leading `x`. An incomplete tile has `.p/<width>` at the end. A
/// tile of the tree has 32 bytes for each hash. An entry is the canonical record of an event, after its length in two
/// bytes. A complete tile never changes.
#[describe(operation_id = "log_tile", tag = "history",
    params(("tile" = String, Path,
            description = "The path, such as `0/x001/067` or `entries/000.p/12`, with plain slashes")),
    responses((status = 200, description = "Hashes or entries", content_type = "application/octet-stream")))]
pub(crate) async fn tile(request: AuthenticatedRequest) -> Result<Response, Problem> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let tile: TileId = request.path_param("tile").parse().map_err(|_| Problem::not_found())?;
    let bytes = request.app.control.transparency_log().tile(tile).await?;
    Ok(respond(&request, "application/octet-stream", bytes))
}

/// Returns a proof that the log contains an event.
///
/// The proof can be verified with the key of the log alone. It has the record of the event, the path to the root, and
/// the newest checkpoint (C2SP `tlog-proof`, with the record as extra data). An offset after the end of the log is
/// refused with 422 `beyond_head`.
#[describe(operation_id = "log_proof", tag = "history",
    responses((status = 200, description = "The proof", body = String, content_type = "text/plain")))]
pub(crate) async fn proof(request: AuthenticatedRequest) -> Result<Response, Problem> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let offset =
        request.params.number::<u64>(OFFSET)?.and_then(Offset::new).filter(|offset| *offset > Offset::ZERO);
    let offset =
        offset.ok_or_else(|| Problem::invalid_parameter(OFFSET.name, "must be the offset of an event"))?;
    let proof = request
        .app
        .control
        .transparency_log()
        .prove(offset)
        .await
        .map_err(|error| proof_problem(&request, offset, error))?;
    Ok(respond(&request, TEXT, proof.to_string()))
}

/// Returns the problem for an event without a proof. If the event exists, the next checkpoint will contain it.
fn proof_problem(request: &AuthenticatedRequest, offset: Offset, error: TreeError) -> Problem {
    let head = request.app.control.head().offset;
    match error {
        TreeError::Beyond { .. } if offset <= head => Problem::overloaded(
            codes::CHECKPOINT_NOT_MADE,
            "no checkpoint has this event yet: try again soon",
        ),
        TreeError::Beyond { .. } => {
            let detail = format!("the log has no event {offset}: the last one is {head}");
            Problem::new(codes::BEYOND_HEAD, detail).with_field("offset")
        }
        error => error.into(),
    }
}
