//! Parses patches (RFC 7644, 3.5.2) into a list of operations, each on one attribute. The resource types apply them
//! (`UserUpdate`, `GroupUpdate`), and all operations together result in one change.

mod dialects;

use crate::{
    error::{ErrorType, bad_request},
    filter::{Filter, Parser, ResourceType},
    json_object::{self, JsonObject},
    user_update::{self, PatchOp, is_extension},
};
use charter_http_core::problem::Problem;
use serde_json::{Map, Value, json};

/// The schema of a patch message.
const SCHEMA: &str = "urn:ietf:params:scim:api:messages:2.0:PatchOp";
/// The most operations in a patch of a user.
const USER_OPERATIONS_MAX: usize = 1_000;
/// The most operations in a patch of a group. Some providers send a separate operation for each member.
const GROUP_OPERATIONS_MAX: usize = 40_000;
/// The most operations of a patch that each read all members of the group.
const SEARCHES_MAX: usize = 1_000;

/// One operation of a patch.
#[derive(Debug)]
pub(crate) struct Operation {
    /// The name of the attribute, in lower case.
    pub(crate) name: String,
    /// Selects values of a multi-valued attribute.
    pub(crate) filter: Option<Filter>,
    /// The name of the sub-attribute, in lower case.
    pub(crate) part: Option<String>,
    pub(crate) op: PatchOp,
}

impl Operation {
    fn searches_members(&self) -> bool {
        self.name == "members" && self.filter.as_ref().is_some_and(|filter| filter.single_member().is_none())
    }
}

/// Parses the operations of a message. Operations on schema extensions are ignored, because no extension is stored.
///
/// # Errors
/// `invalidSyntax`, `invalidPath`, `invalidValue`, `noTarget`.
pub(crate) fn operations(
    kind: ResourceType,
    id: uuid::Uuid,
    mut message: JsonObject,
) -> Result<Vec<Operation>, Problem> {
    json_object::require_schema(&mut message, SCHEMA)?;
    let operations_max = match kind {
        ResourceType::User => USER_OPERATIONS_MAX,
        ResourceType::Group => GROUP_OPERATIONS_MAX,
    };
    let sent = match message.take("operations") {
        Some(Value::Array(sent)) if !sent.is_empty() && sent.len() <= operations_max => sent,
        _ => {
            let detail = format!("`Operations` must be a list of 1 to {operations_max} operations");
            return Err(bad_request(ErrorType::Syntax, detail));
        }
    };
    if let Some((name, _)) = message.into_rest().first() {
        return Err(bad_request(
            ErrorType::Syntax,
            format!("unknown member `{}`", json_object::printable(name)),
        ));
    }
    let mut operations = Vec::with_capacity(sent.len());
    for one in sent {
        let Value::Object(one) = one else {
            return Err(bad_request(ErrorType::Syntax, "an operation must be an object"));
        };
        read_operation(kind, JsonObject::new(one)?, &mut operations)?;
    }
    if operations.iter().filter(|one| one.searches_members()).count() > SEARCHES_MAX {
        let detail =
            format!("at most {SEARCHES_MAX} operations can select members otherwise than by one `value`");
        return Err(bad_request(ErrorType::Syntax, detail));
    }
    // Okta repeats the id of the resource with every change.
    let repeats_id = |one: &Operation| {
        one.name == "id"
            && matches!(&one.op, PatchOp::Add(value) | PatchOp::Replace(value) if *value == id.to_string())
    };
    operations.retain(|one| !repeats_id(one));
    Ok(operations)
}

/// Returns the operations of a message that can be read, however many they are and whatever its schema is, and skips
/// the others.
pub(crate) fn readable_operations(kind: ResourceType, mut message: JsonObject) -> Vec<Operation> {
    let read = |one: Value| {
        let mut operations = Vec::new();
        read_operation(kind, json_object::object("Operations", one).ok()?, &mut operations).ok()?;
        Some(operations)
    };
    let sent = match message.take("operations") {
        Some(operations) => json_object::into_list(operations),
        // SCIM 1.1 sends the changed attributes themselves.
        None => vec![json!({"op": "add", "value": Map::from_iter(message.into_rest())})],
    };
    sent.into_iter().flat_map(|one| split_by_attribute(kind, one)).filter_map(read).flatten().collect()
}

/// Makes an operation of each attribute that an operation sets, so that an invalid attribute hides no other attribute.
fn split_by_attribute(kind: ResourceType, operation: Value) -> Vec<Value> {
    let Ok(mut members) = json_object::object("Operations", operation.clone()) else { return Vec::new() };
    let is_schema = |path: &str| path.eq_ignore_ascii_case(kind.schema_lowercase());
    let path = json_object::blank_as_null(members.take("path").unwrap_or_default());
    let is_whole_resource = path.is_null() || path.as_str().is_some_and(is_schema);
    let sets = |op: &str| op.eq_ignore_ascii_case("add") || op.eq_ignore_ascii_case("replace");
    match (members.take("op"), members.take("value")) {
        (Some(Value::String(op)), Some(Value::Object(attributes))) if is_whole_resource && sets(&op) => {
            attributes
                .into_iter()
                .map(|(path, value)| json!({"op": op, "path": path, "value": value}))
                .collect()
        }
        _ => vec![operation],
    }
}

/// Parses a message, and returns the filters in its paths.
pub fn check_patch(kind: ResourceType, message: Map<String, Value>) -> Result<Vec<Filter>, Problem> {
    let operations = operations(kind, uuid::Uuid::nil(), JsonObject::new(message)?)?;
    Ok(operations.into_iter().filter_map(|operation| operation.filter).collect())
}

fn read_operation(kind: ResourceType, mut one: JsonObject, into: &mut Vec<Operation>) -> Result<(), Problem> {
    let op = one.take("op").map(|value| json_object::string("op", value)).transpose()?.flatten();
    let path = one.take("path").map(|value| json_object::string("path", value)).transpose()?.flatten();
    let value = one.take("value");
    // Microsoft's examples give each operation a name, such as `removeMember`.
    one.take("name");
    if let Some((name, _)) = one.into_rest().first() {
        return Err(bad_request(
            ErrorType::Syntax,
            format!("unknown member `{}`", json_object::printable(name)),
        ));
    }
    let op = op.unwrap_or_default().to_ascii_lowercase();
    let to_op: fn(Value) -> PatchOp = match op.as_str() {
        "add" => PatchOp::Add,
        "replace" => PatchOp::Replace,
        "remove" => {
            let names_members = |value: &Value| value.get("members").is_some_and(Value::is_array);
            let path =
                path.or_else(|| value.as_ref().is_some_and(names_members).then(|| "members".to_owned()));
            let path = path.ok_or_else(|| bad_request(ErrorType::NoTarget, "`remove` needs a `path`"))?;
            // Some providers send the list elements to remove in `value`.
            let op = value.filter(|value| !value.is_null()).map_or(PatchOp::Remove, PatchOp::RemoveValues);
            return read_path(kind, &path, op, into);
        }
        _ => return Err(bad_request(ErrorType::Syntax, "`op` must be `add`, `remove` or `replace`")),
    };
    let value = value.ok_or_else(|| bad_request(ErrorType::Value, format!("`{op}` needs a `value`")))?;
    match path {
        Some(path) if path.trim().is_empty() && value.is_object() => {
            read_attributes(kind, value, to_op, into)
        }
        Some(path) => read_path(kind, &path, to_op(value), into),
        None => read_attributes(kind, value, to_op, into),
    }
}

/// Reads an operation without a path: each member of the value is an attribute.
fn read_attributes(
    kind: ResourceType,
    value: Value,
    to_op: fn(Value) -> PatchOp,
    into: &mut Vec<Operation>,
) -> Result<(), Problem> {
    let Value::Object(value) = value else {
        return Err(bad_request(ErrorType::Value, "without a `path` the value must be an object"));
    };
    // Some clients send back the resource as they read it, with what only the server sets.
    let is_set_by_server =
        |name: &str| ["meta", "groups"].iter().any(|known| name.eq_ignore_ascii_case(known));
    for (path, value) in value.into_iter().filter(|(name, _)| !is_set_by_server(name)) {
        read_path(kind, &path, to_op(value), into)?;
    }
    Ok(())
}

fn read_path(kind: ResourceType, path: &str, op: PatchOp, into: &mut Vec<Operation>) -> Result<(), Problem> {
    let mut parser = Parser::for_path(kind, path)?;
    let word = parser.word().to_ascii_lowercase();
    let name = match word.strip_prefix(kind.schema_lowercase()) {
        // The path is only the schema: the members of the value are its attributes.
        Some("") => {
            parser.end()?;
            return match op {
                PatchOp::Add(value) => read_attributes(kind, value, PatchOp::Add, into),
                PatchOp::Replace(value) => read_attributes(kind, value, PatchOp::Replace, into),
                PatchOp::Remove | PatchOp::RemoveValues(_) => {
                    Err(bad_request(ErrorType::NoTarget, "a schema can't be removed"))
                }
            };
        }
        Some(rest) => rest.strip_prefix(':').unwrap_or_default(),
        None if is_extension(&word) => return Ok(()),
        None => &word,
    };
    let (name, mut part) = match name.split_once('.') {
        Some((name, part)) => (name, Some(part.to_owned())),
        None => (name, None),
    };
    let list = match name {
        "emails" => Some("emails"),
        "members" => Some("members"),
        _ => None,
    };
    let mut filter = None;
    if part.is_none() && parser.take_char('[') {
        let unknown = || {
            bad_request(ErrorType::Path, format!("`{}` has no list of values", json_object::printable(name)))
        };
        match list {
            Some(list) => filter = Some(parser.bracketed(list)?),
            // The attribute is not stored, so a filter on its values has no effect either.
            None if user_update::IGNORED_ATTRIBUTES.contains(&name) => return Ok(()),
            None => return Err(unknown()),
        }
        if parser.take_char('.') {
            part = Some(parser.word().to_ascii_lowercase());
        }
    }
    parser.end()?;
    if name.is_empty() || part.as_deref() == Some("") {
        return Err(bad_request(ErrorType::Path, "the path contains no attribute"));
    }
    into.extend(dialects::standard(kind, Operation { name: name.to_owned(), filter, part, op }));
    Ok(())
}
