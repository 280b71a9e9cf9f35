//! Reads the parameters of a search for objects by words, or with folders first, and runs it.

use super::{FoundObjects, ObjectSearch, filters, search::SEARCH_CHARS_MAX};
use charter_events::{ObjectType, Scope, unicode::search_key};
use charter_http_core::{
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest, RequiredPermission},
};

const FOLDERS_FIRST: &str = "folders_first";
const WORDS_MAX: usize = 20;

/// Returns whether the request asks for this kind of search.
pub(crate) fn is_requested(request: &AuthenticatedRequest) -> bool {
    request.params.text("words").is_some() || request.params.text("sort") == Some(FOLDERS_FIRST)
}

/// Returns one page of the objects that the request selects.
///
/// # Errors
/// 400 for too many or no words, and with `q` or another order. 404 for a folder that the caller may not know.
pub(crate) async fn find(
    request: &AuthenticatedRequest,
    object_type: Option<ObjectType>,
    page: PageRequest,
) -> Result<FoundObjects, Problem> {
    let params = &request.params;
    if params.text("q").is_some() {
        return Err(Problem::invalid_parameter(
            "q",
            "can't be combined with `words` or `sort=folders_first`",
        ));
    }
    if params.text("sort").is_some_and(|order| order != FOLDERS_FIRST) {
        return Err(Problem::invalid_parameter("sort", "can't be combined with `words`"));
    }
    let mut search = ObjectSearch { words: words(request)?, object_type, ..ObjectSearch::default() };
    search.parent = match params.text("parent") {
        None => None,
        Some("none") => Some(Scope::Global),
        Some(folder) => {
            Some(Scope::Object(request.object_ref(folder, "parent", &RequiredPermission::None)?))
        }
    };
    if let Some(owner) = params.text("owner") {
        let Some(owner) = filters::user(request, "owner", owner)? else { return Ok(FoundObjects::default()) };
        search.owner = Some(owner);
    }
    let request = request.clone();
    tokio::task::spawn_blocking(move || search.page(&request, &page)).await.map_err(|error| {
        tracing::error!(%error, "the search for objects failed");
        Problem::internal()
    })
}

fn words(request: &AuthenticatedRequest) -> Result<Vec<String>, Problem> {
    let Some(text) = request.params.text("words") else { return Ok(Vec::new()) };
    // A path is written with slashes, and can be pasted as it is shown.
    let parts = text.split_whitespace().filter(|word| *word != "/");
    let words: Vec<String> = parts.map(search_key).filter(|word| !word.is_empty()).collect();
    if words.is_empty() || words.len() > WORDS_MAX || text.chars().count() > SEARCH_CHARS_MAX {
        let detail = format!("must have 1 to {WORDS_MAX} words, with at most {SEARCH_CHARS_MAX} characters");
        return Err(Problem::invalid_parameter("words", detail));
    }
    Ok(words)
}
