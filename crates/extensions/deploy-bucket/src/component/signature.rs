//! Compares a component's function with one of the world. The world's types bound the depth of the comparison.

use super::world::{Function, STRING, Type};
use wasmparser::{
    component_types::{ComponentDefinedType as Defined, ComponentEntityType, ComponentValType},
    types::Types,
};

/// The names of parameters don't count.
pub(super) fn is_function(types: &Types, found: &ComponentEntityType, expected: &Function) -> bool {
    let ComponentEntityType::Func(id) = found else { return false };
    let Some(function) = types.as_ref().get(*id) else { return false };
    let mut parameters = function.params.iter().zip(expected.parameters);
    function.params.len() == expected.parameters.len()
        && parameters.all(|((_, found), expected)| is_type(types, found, expected))
        && is_optional_type(types, function.result.as_ref(), expected.result.as_ref())
}

fn is_optional_type(types: &Types, found: Option<&ComponentValType>, expected: Option<&Type>) -> bool {
    match (found, expected) {
        (Some(found), Some(expected)) => is_type(types, found, expected),
        (found, expected) => found.is_none() && expected.is_none(),
    }
}

fn is_type(types: &Types, found: &ComponentValType, expected: &Type) -> bool {
    match found {
        ComponentValType::Primitive(found) => is_defined_type(types, &Defined::Primitive(*found), expected),
        ComponentValType::Type(id) => {
            types.as_ref().get(*id).is_some_and(|found| is_defined_type(types, found, expected))
        }
    }
}

fn is_defined_type(types: &Types, found: &Defined, expected: &Type) -> bool {
    match (found, expected) {
        (Defined::Primitive(found), Type::Primitive(expected)) => found == expected,
        (Defined::List { element: found, .. }, Type::List(expected))
        | (Defined::Option { ty: found, .. }, Type::Option(expected)) => is_type(types, found, expected),
        (Defined::Result { ok, err, .. }, Type::Result(expected)) => {
            is_optional_type(types, ok.as_ref(), *expected)
                && is_optional_type(types, err.as_ref(), Some(&STRING))
        }
        (Defined::Tuple(tuple), Type::Tuple(expected)) => {
            tuple.types.len() == expected.len()
                && tuple.types.iter().zip(*expected).all(|(found, expected)| is_type(types, found, expected))
        }
        (Defined::Record(record), Type::Record(expected)) => {
            let mut fields = record.fields.iter().zip(*expected);
            record.fields.len() == expected.len()
                && fields.all(|((name, found), (expected_name, expected))| {
                    name.as_str() == *expected_name && is_type(types, found, expected)
                })
        }
        (Defined::Variant(variant), Type::Variant(expected)) => {
            let mut cases = variant.cases.iter().zip(*expected);
            variant.cases.len() == expected.len()
                && cases.all(|((name, found), (expected_name, expected))| {
                    name.as_str() == *expected_name
                        && is_optional_type(types, found.ty.as_ref(), expected.as_ref())
                })
        }
        _ => false,
    }
}
