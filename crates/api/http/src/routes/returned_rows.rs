//! The routes for users and customers whose ids have returned to an application's tables.

use super::{comparisons::object_reference, sync::own_service};
use charter_api_types as dto;
use charter_commands::ConfirmRows;
use charter_control::{Request, RequestMeta};
use charter_events::{IntegrationRow, ObjectId, UserId};
use charter_http_core::{
    body::Body,
    describe,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::UserNames,
};
use charter_policy::Absence;
use std::sync::{Arc, OnceLock};
use uuid::Uuid;

/// Lists the caller's users and customers that have returned, and some of whose access is withheld.
///
/// Only an integration can call this, as itself and with an unlimited token.
#[describe(operation_id = "list_returned_rows", tag = "integrations",
    responses((status = 200, description = "One page of users and customers", body = dto::List<dto::ReturnedRow>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::ReturnedRow>> {
    let page = request.page_from_query()?;
    let service = own_service(&request)?;
    let mut rows: Vec<(String, IntegrationRow, &Absence)> = (request.policy.unconfirmed_rows(service))
        .map(|(row, absence)| (id_of(row).to_string(), row, absence))
        .filter(|(key, ..)| *key > page.start.key)
        .collect();
    rows.sort_unstable_by(|one, other| one.0.cmp(&other.0));
    let has_more = rows.len() > page.limit;
    rows.truncate(page.limit);
    let next = rows.last().filter(|_| has_more).map(|(key, ..)| page.next_cursor_by_key(key));
    let names = UserNames::of(&request, rows.iter().map(|(_, row, _)| UserId::new(id_of(*row)))).await;
    let to_item = |(key, row, absence): (String, IntegrationRow, &Absence)| {
        let name = match row {
            IntegrationRow::User(user) => {
                names.profile(user).and_then(|it| it.external_id.as_ref()).map(|id| format!("user:{id}"))
            }
            IntegrationRow::Customer(home) => object_reference(&request, home),
        };
        let withheld = absence.withheld().len() as u64;
        dto::ReturnedRow { id: id_of(row), name: name.unwrap_or(key), vanished_at: absence.since, withheld }
    };
    let items = rows.into_iter().map(to_item).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next }))
}

/// Confirms that returned ids mean the same users and customers as before, and gives their withheld access back.
///
/// Only an integration can call this, as itself and with an unlimited token.
#[describe(operation_id = "confirm_returned_rows", tag = "integrations",
    request_body(content = dto::RowsConfirmation, example = json!({"ids": ["0195a3c0-7e10-7000-8000-000000000a11"]})),
    responses((status = 200, description = "What is left to do", body = dto::RowsConfirmed)))]
pub(crate) async fn confirm(
    request: AuthenticatedRequest,
    body: Body<dto::RowsConfirmation>,
) -> ApiResult<dto::RowsConfirmed> {
    let service = own_service(&request)?;
    let row = |id: &Uuid| match request.policy.user(UserId::new(*id)) {
        Some(user) => IntegrationRow::User(user.id),
        None => IntegrationRow::Customer(ObjectId::new(*id)),
    };
    let rows: Vec<IntegrationRow> = body.value.ids.iter().map(row).collect();
    let results = Arc::new(OnceLock::new());
    let meta =
        RequestMeta { item_results: Some(Arc::clone(&results)), ..request.begin_command(body.hash).await? };
    let command = ConfirmRows { rows: rows.clone() }.into();
    let receipt = request.app.control.submit(Request::new(request.caller.clone(), command, meta)).await?;
    let after = request.after_version(receipt.last).await?;
    let confirmed = dto::RowsConfirmed {
        dropped: results.get().into_iter().flatten().map(|it| it.left_behind.grants as u64).sum(),
        unfinished: rows.iter().any(|row| {
            after.policy.absence(*row).is_some_and(|it| it.has_returned && it.integration == service)
        }),
    };
    Ok(ApiResponse::ok(receipt.last, confirmed))
}

const fn id_of(row: IntegrationRow) -> Uuid {
    match row {
        IntegrationRow::User(user) => user.as_uuid(),
        IntegrationRow::Customer(home) => home.as_uuid(),
    }
}
