//! Writes a page of allowed objects as JSON, straight from the policy and without a copy of any name.

use super::json_writer::{JsonWriter, ObjectNames};
use crate::views::{AllowedObjectsPage, Folders};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest, response::JsonText};

/// Most rows fit in this many bytes, and so do the members around the rows.
const ROW_BYTES: usize = 224;

/// Returns the JSON of an [`AllowedObjectsResponse`](charter_api_types::AllowedObjectsResponse).
///
/// # Errors
/// 500, if it can't be written.
pub(crate) fn allowed_objects_json(
    request: &AuthenticatedRequest,
    page: &AllowedObjectsPage<'_>,
    does_not_apply: bool,
) -> Result<JsonText, Problem> {
    let mut folders = Folders::for_rows(request, page.objects.len());
    let mut json = JsonWriter::with_capacity((page.objects.len() + 1) * ROW_BYTES);
    json.raw(r#"{"complete":"#);
    json.value(&page.complete)?;
    json.raw(r#","all":"#);
    json.value(&page.all)?;
    json.raw(r#","objects":["#);
    // All objects of a page have the same type.
    let object_type = page.objects.first().map(|view| request.type_name(view.object_type));
    let object_type = object_type.as_ref().map_or("", |name| name.as_str());
    for (index, view) in page.objects.iter().enumerate() {
        json.comma_before(index);
        json.object(ObjectNames {
            id: view.id,
            object_type,
            external_id: view.key,
            name: view.name.as_str(),
            path: folders.path_in(view.parent).iter().copied(),
            container: view.has_container_type,
        })?;
    }
    json.raw("]");
    if let Some(next) = &page.next {
        json.raw(r#","next":"#);
        json.text(next)?;
    }
    json.raw(r#","policy_version":"#);
    json.value(&request.policy.version())?;
    if does_not_apply {
        json.raw(r#","does_not_apply":true"#);
    }
    json.raw("}");
    Ok(json.finish())
}
