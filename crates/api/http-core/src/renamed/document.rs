//! Describes old and new names in the OpenAPI document.

use super::{MEMBERS, RenamedMember, SCHEMAS};
use utoipa::openapi::{
    Components, Deprecated, Ref, RefOr,
    extensions::Extensions,
    schema::{AllOfBuilder, ArrayItems, Object, Schema},
};

/// The prefix of the names that `utoipa` gives to lists, such as `List_Grant`.
const LIST: &str = "List_";

/// Returns the name of a schema in the document, for the name that `utoipa` gives it.
pub fn schema_name(generated: &str) -> String {
    let renamed = SCHEMAS.iter().find(|(old, _)| *old == generated);
    match (renamed, generated.strip_prefix(LIST)) {
        (Some((_, new)), _) => (*new).to_owned(),
        (None, Some(item)) => format!("{item}List"),
        (None, None) => generated.to_owned(),
    }
}

/// Gives every schema its name, and adds the old names of schemas and members.
pub fn describe_old_names(components: &mut Components) {
    for (generated, mut schema) in std::mem::take(&mut components.schemas) {
        if let Some(item) = generated.strip_prefix(LIST) {
            refer_to_item(&mut schema, item);
        }
        components.schemas.insert(schema_name(&generated), schema);
    }
    for member in &MEMBERS {
        if let Some(RefOr::T(Schema::Object(object))) = components.schemas.get_mut(member.schema) {
            describe_member(object, member);
        }
    }
    for (old, new) in SCHEMAS {
        let note = format!("The old name of `{new}`.");
        let alias = Ref::builder().ref_location_from_schema_name(new).description(Some(note));
        components.schemas.insert(old.to_owned(), alias.into());
    }
}

/// Replaces the copy of the item's schema, which `utoipa` puts into the schema of a list, by a reference.
fn refer_to_item(list: &mut RefOr<Schema>, item: &str) {
    if let RefOr::T(Schema::Object(object)) = list
        && let Some(RefOr::T(Schema::Array(items))) = object.properties.get_mut("items")
    {
        items.items = ArrayItems::from(Ref::from_schema_name(schema_name(item)));
    }
}

/// Adds the new name of a member, which is described under its old name.
fn describe_member(object: &mut Object, member: &RenamedMember) {
    let Some(property) = object.properties.get(member.old).cloned() else { return };
    object.properties.insert(member.old.to_owned(), deprecated(property.clone(), member.new));
    object.properties.insert(member.new.to_owned(), property);
    let required = object.required.iter().position(|name| name == member.old);
    match required {
        // A request needs only one of the names.
        Some(at) if member.schema.ends_with("Request") => drop(object.required.remove(at)),
        Some(at) => object.required.insert(at, member.new.to_owned()),
        None => {}
    }
}

fn deprecated(property: RefOr<Schema>, new: &str) -> RefOr<Schema> {
    let note = Some(format!("The old name of `{new}`."));
    match property {
        RefOr::T(Schema::Object(mut schema)) => {
            (schema.description, schema.deprecated) = (note, Some(Deprecated::True));
            schema.into()
        }
        RefOr::T(Schema::Array(mut schema)) => {
            (schema.description, schema.deprecated) = (note, Some(Deprecated::True));
            schema.into()
        }
        // The types of references and of composed schemas have no field for this keyword.
        mut other => {
            if let RefOr::Ref(reference) = &mut other {
                reference.description.clear();
            }
            AllOfBuilder::new()
                .item(other)
                .description(note)
                .extensions(Some(Extensions::from_iter([("deprecated", true)])))
                .into()
        }
    }
}
