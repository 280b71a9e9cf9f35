//! The parameters of a list request: filter, order, page and attributes. They come from the query string, or from the
//! body of a search.

use crate::{
    attribute_selection::AttributeSelection,
    error::{ErrorType, bad_request},
    json_object::{self, JsonObject, require_schema},
};
use charter_http_core::{
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PAGE_ROWS_MAX},
};
use serde_json::Value;

/// The schema of a search message.
const SCHEMA: &str = "urn:ietf:params:scim:api:messages:2.0:SearchRequest";
/// The page size of a request without `count`.
const PAGE_ROWS_DEFAULT: usize = 100;

pub(crate) const FILTER: Parameter =
    Parameter::text("filter", "The filter that the resources must match (RFC 7644, 3.4.2.2)");
pub(crate) const SORT_BY: Parameter =
    Parameter::text("sortBy", "The attribute to sort by. Without it, the oldest resource comes first");
pub(crate) const SORT_ORDER: Parameter = Parameter::one_of(
    "sortOrder",
    &["ascending", "descending"],
    "The sort direction. The default is `ascending`",
);
pub(crate) const START_INDEX: Parameter =
    Parameter::integer("startIndex", "The index of the first resource to return, from 1");
pub(crate) const COUNT: Parameter =
    Parameter::integer("count", "The most resources on a page, up to 500. The default is 100");
pub(crate) const ATTRIBUTES: Parameter =
    Parameter::text("attributes", "The attributes to return, separated by commas");
pub(crate) const EXCLUDED_ATTRIBUTES: Parameter =
    Parameter::text("excludedAttributes", "The attributes to leave out, separated by commas");

/// The parameters of a list request.
#[derive(Debug)]
pub(crate) struct ListRequest {
    pub(crate) filter: Option<String>,
    pub(crate) sort_by: Option<String>,
    pub(crate) descending: bool,
    /// The index of the first resource of the page, counted from 1.
    pub(crate) start: usize,
    /// The most resources the page may have.
    pub(crate) count: usize,
    pub(crate) attributes: AttributeSelection,
}

impl ListRequest {
    /// Reads the parameters from the query string.
    ///
    /// # Errors
    /// `invalidValue`.
    pub(crate) fn from_query(request: &AuthenticatedRequest) -> Result<Self, Problem> {
        let text = |parameter| request.params.text(parameter).map(str::to_owned);
        let number = |parameter: Parameter| match request.params.text(parameter).map(str::parse::<i64>) {
            None => Ok(None),
            Some(Ok(number)) => Ok(Some(number)),
            Some(Err(_)) => Err(not_a_number(parameter.name)),
        };
        Ok(Self {
            filter: text(FILTER),
            sort_by: text(SORT_BY),
            descending: descending(request.params.text(SORT_ORDER))?,
            start: start_index(number(START_INDEX)?),
            count: page_size(number(COUNT)?),
            attributes: AttributeSelection::new(
                request.params.text(ATTRIBUTES),
                request.params.text(EXCLUDED_ATTRIBUTES),
            )?,
        })
    }

    /// Reads the parameters from the body of a search.
    ///
    /// # Errors
    /// `invalidSyntax`, `invalidValue`.
    pub(crate) fn from_body(mut message: JsonObject) -> Result<Self, Problem> {
        require_schema(&mut message, SCHEMA)?;
        let mut take = |name: &str, label: &str| {
            message
                .take(&name.to_ascii_lowercase())
                .map_or(Ok(None), |value| json_object::string(label, value))
        };
        let filter = take("filter", "filter")?;
        let sort_by = take("sortBy", "sortBy")?;
        let sort_order = take("sortOrder", "sortOrder")?;
        let number = |name: &str, value: Option<Value>| match value {
            None | Some(Value::Null) => Ok(None),
            Some(value) => value.as_i64().map(Some).ok_or_else(|| not_a_number(name)),
        };
        let start = message.take("startindex");
        let count = message.take("count");
        let included = attribute_list("attributes", message.take("attributes"))?;
        let excluded = attribute_list("excludedAttributes", message.take("excludedattributes"))?;
        if let Some((name, _)) = message.into_rest().first() {
            return Err(bad_request(
                ErrorType::Syntax,
                format!("unknown parameter `{}`", json_object::printable(name)),
            ));
        }
        Ok(Self {
            filter,
            sort_by,
            descending: descending(sort_order.as_deref())?,
            start: start_index(number(START_INDEX.name, start)?),
            count: page_size(number(COUNT.name, count)?),
            attributes: AttributeSelection::new(included.as_deref(), excluded.as_deref())?,
        })
    }
}

fn not_a_number(name: &str) -> Problem {
    bad_request(ErrorType::Value, format!("`{name}` must be a whole number"))
}

/// Returns the start index. A value below 1 counts as 1 (RFC 7644, 3.4.2.4).
fn start_index(start: Option<i64>) -> usize {
    start.and_then(|start| usize::try_from(start).ok()).unwrap_or(1).max(1)
}

/// Returns the page size. A negative `count` counts as 0, and one above the maximum as the maximum.
fn page_size(count: Option<i64>) -> usize {
    match count {
        None => PAGE_ROWS_DEFAULT,
        Some(count) => usize::try_from(count.max(0)).unwrap_or(PAGE_ROWS_MAX).min(PAGE_ROWS_MAX),
    }
}

fn descending(order: Option<&str>) -> Result<bool, Problem> {
    match order.map(str::to_ascii_lowercase).as_deref() {
        None | Some("ascending") => Ok(false),
        Some("descending") => Ok(true),
        Some(_) => Err(bad_request(ErrorType::Value, "`sortOrder` must be `ascending` or `descending`")),
    }
}

/// Joins a JSON list of attributes to the comma-separated form that a query string has.
fn attribute_list(name: &str, value: Option<Value>) -> Result<Option<String>, Problem> {
    let Some(value) = value.filter(|value| !value.is_null()) else { return Ok(None) };
    let texts: Result<Vec<_>, _> =
        json_object::into_list(value).into_iter().map(|value| json_object::string(name, value)).collect();
    Ok(Some(texts?.into_iter().flatten().collect::<Vec<_>>().join(",")))
}
