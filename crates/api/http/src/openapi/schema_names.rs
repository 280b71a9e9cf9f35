//! Names the schemas of generic types, whose generated names would make poor names of classes.

use utoipa::openapi::{
    Components, Ref, RefOr,
    schema::{ArrayItems, Schema},
};

/// The prefix of the names that `utoipa` gives to lists, such as `List_Grant`.
const LIST: &str = "List_";
/// The prefix of the names that it gives to the pages of AuthZEN's searches.
const AUTHZEN_PAGE: &str = "AuthzenFound_AuthzenFound";

/// Returns the name of a schema in the document, for the name that `utoipa` gives it.
pub(super) fn name_in_document(generated: &str) -> String {
    let list = generated.strip_prefix(LIST).map(|item| format!("{item}List"));
    let page = || generated.strip_prefix(AUTHZEN_PAGE).map(|item| format!("Authzen{item}Page"));
    list.or_else(page).unwrap_or_else(|| generated.to_owned())
}

pub(super) fn rename_all(components: &mut Components) {
    for (generated, mut schema) in std::mem::take(&mut components.schemas) {
        if let Some(item) = generated.strip_prefix(LIST) {
            refer_to_item(&mut schema, item);
        }
        components.schemas.insert(name_in_document(&generated), schema);
    }
}

/// Replaces the copy of the item's schema, which `utoipa` puts into the schema of a list, by a reference.
fn refer_to_item(list: &mut RefOr<Schema>, item: &str) {
    if let RefOr::T(Schema::Object(object)) = list
        && let Some(RefOr::T(Schema::Array(items))) = object.properties.get_mut("items")
    {
        items.items = ArrayItems::from(Ref::from_schema_name(name_in_document(item)));
    }
}
