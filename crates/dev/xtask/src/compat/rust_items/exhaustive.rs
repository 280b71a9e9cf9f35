//! Describes the uses of a type that an addition would break: a `match` without `_`, and a literal.

use super::modules::is_public;
use charter_testkit::Surface;
use syn::{Attribute, Fields, Item};

/// Returns an entry for each such use. Its demands are the variants or fields that a program has to list.
pub(super) fn uses_of(path: &str, item: &Item) -> Surface {
    let mut surface = Surface::default();
    match item {
        Item::Struct(described) => {
            let has_only_public_fields = described.fields.iter().all(|field| is_public(&field.vis));
            if has_only_public_fields && is_exhaustive(&described.attrs) {
                add_literal(&mut surface, path, &described.fields);
            }
        }
        Item::Enum(described) => {
            for variant in &described.variants {
                if is_exhaustive(&described.attrs) {
                    surface.demand(&format!("match of {path}"), &variant.ident.to_string());
                }
                if is_exhaustive(&variant.attrs) {
                    add_literal(&mut surface, &format!("{path}::{}", variant.ident), &variant.fields);
                }
            }
        }
        _ => {}
    }
    surface
}

fn is_exhaustive(attributes: &[Attribute]) -> bool {
    !attributes.iter().any(|attribute| attribute.path().is_ident("non_exhaustive"))
}

fn add_literal(surface: &mut Surface, path: &str, fields: &Fields) {
    let entry = format!("literal of {path}");
    surface.offer(&entry);
    for (position, field) in fields.iter().enumerate() {
        let name = field.ident.as_ref().map_or_else(|| position.to_string(), ToString::to_string);
        surface.demand(&entry, &name);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns what breaks if the `…` in a type's source becomes an addition.
    fn breaks(source: &str, addition: &str) -> Vec<String> {
        let uses_with = |text: &str| uses_of("T", &syn::parse_str(&source.replace('…', text)).unwrap());
        uses_with("").broken_by(&uses_with(addition), "why")
    }

    #[test]
    fn addition_to_an_exhaustive_type_is_reported() {
        for (source, addition, expected) in [
            ("enum T { A, … }", "B", "`match of T` newly demands `B`: why"),
            ("enum T { A… }", "(u8)", "`literal of T::A` newly demands `0`: why"),
            ("#[non_exhaustive] enum T { A { … } }", "b: u8", "`literal of T::A` newly demands `b`: why"),
            ("struct T { pub a: u8, … }", "pub b: u8", "`literal of T` newly demands `b`: why"),
            ("struct T { pub a: u8, … }", "b: u8", "`literal of T` is gone: why"),
        ] {
            assert_eq!(breaks(source, addition), [expected]);
        }
    }

    #[test]
    fn addition_that_no_program_has_to_list_is_allowed() {
        for (source, addition) in [
            ("#[non_exhaustive] enum T { A, … }", "B(u8)"),
            ("enum T { #[non_exhaustive] A { … } }", "b: u8"),
            ("#[non_exhaustive] struct T { pub a: u8, … }", "pub b: u8"),
            ("struct T { a: u8, … }", "pub b: u8"),
        ] {
            assert_eq!(breaks(source, addition), Vec::<String>::new());
        }
    }
}
