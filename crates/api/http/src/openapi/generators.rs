//! What the generators of clients need in the document.

use charter_commands::REFUSALS;
use charter_http_core::codes::CodeTable;
use std::collections::BTreeSet;
use utoipa::openapi::{
    Components, RefOr,
    schema::{ObjectBuilder, Schema, Type},
};

/// Adds the schema `ProblemCode`. No member refers to it, because a generated client would then fail on a later code.
pub(super) fn list_problem_codes(components: &mut Components, tables: &[CodeTable]) {
    let others = tables.iter().flat_map(|table| table.codes).map(|code| code.name());
    let codes: BTreeSet<&str> = REFUSALS.iter().map(|code| code.as_str()).chain(others).collect();
    let description = "The error codes of this version, to compare the `code` of a problem with. Later versions and \
                       modules add others, so that member is a plain string.";
    let schema = ObjectBuilder::new().schema_type(Type::String).enum_values(Some(codes));
    components.schemas.insert("ProblemCode".to_owned(), schema.description(Some(description)).into());
}

/// Names the values of each enumeration after their type, as `EffectAllow`. In Go, all share one package.
pub(super) fn name_constants(components: &mut Components) {
    for (name, schema) in &mut components.schemas {
        if let RefOr::T(Schema::Object(object)) = schema
            && let Some(values) = &object.enum_values
        {
            let texts = values.iter().filter_map(serde_json::Value::as_str);
            let constants: Vec<String> = texts.map(|value| format!("{name}{}", camel_case(value))).collect();
            object.extensions.get_or_insert_default().insert("x-enum-varnames".to_owned(), constants.into());
        }
    }
}

fn camel_case(value: &str) -> String {
    let words = value.split('_').filter_map(|word| word.split_at_checked(1));
    words.map(|(first, rest)| first.to_ascii_uppercase() + rest).collect()
}
