//! Reads the parameters of a search for objects by words, or with folders first, and runs it.

use super::object_search::{FoundObjects, ObjectSearch};
use super::{
    filters,
    search::{OWNER, PARENT, SEARCH_CHARS_MAX, SORT, TEXT},
};
use charter_events::{ObjectType, Scope, unicode::search_key};
use charter_http_core::{
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest, RequiredPermission},
};

const FOLDERS_FIRST: &str = "folders_first";
const WORDS_MAX: usize = 20;

pub(crate) const WORDS: Parameter = Parameter::text(
    "words",
    "Only objects with each of these words in their name, their external id or the name of a folder above them, \
     and at least one in their own. The best fit comes first. It also works with `as_of`",
);

/// Returns whether the request asks for this kind of search.
pub(crate) fn is_requested(request: &AuthenticatedRequest) -> bool {
    request.params.text(WORDS).is_some() || request.params.text(SORT) == Some(FOLDERS_FIRST)
}

/// Returns one page of the objects that the request selects.
///
/// # Errors
/// 400 for too many or no words, and with `q` or another order. 404 for a folder that the caller may not know.
pub(crate) fn find(
    request: &AuthenticatedRequest,
    object_type: Option<ObjectType>,
    page: &PageRequest,
) -> Result<FoundObjects, Problem> {
    let params = &request.params;
    if params.text(TEXT).is_some() {
        return Err(Problem::invalid_parameter(
            TEXT.name,
            "can't be combined with `words` or `sort=folders_first`",
        ));
    }
    if params.text(SORT).is_some_and(|order| order != FOLDERS_FIRST) {
        return Err(Problem::invalid_parameter(SORT.name, "can't be combined with `words`"));
    }
    let mut search = ObjectSearch { words: words(request)?, object_type, ..ObjectSearch::default() };
    search.parent = match params.text(PARENT) {
        None => None,
        Some("none") => Some(Scope::Global),
        Some(folder) => {
            Some(Scope::Object(request.object_ref(folder, "parent", &RequiredPermission::None)?))
        }
    };
    if let Some(owner) = params.text(OWNER) {
        let Some(owner) = filters::user(request, "owner", owner)? else { return Ok(FoundObjects::default()) };
        search.owner = Some(owner);
    }
    Ok(search.page(request, page))
}

fn words(request: &AuthenticatedRequest) -> Result<Vec<String>, Problem> {
    let Some(text) = request.params.text(WORDS) else { return Ok(Vec::new()) };
    // A path is written with slashes, and can be pasted as it is shown.
    let parts = text.split_whitespace().filter(|word| *word != "/");
    let words: Vec<String> = parts.map(search_key).filter(|word| !word.is_empty()).collect();
    if words.is_empty() || words.len() > WORDS_MAX || text.chars().count() > SEARCH_CHARS_MAX {
        let detail = format!("must have 1 to {WORDS_MAX} words, with at most {SEARCH_CHARS_MAX} characters");
        return Err(Problem::invalid_parameter(WORDS.name, detail));
    }
    Ok(words)
}
