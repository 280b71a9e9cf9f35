//! Access control lists, in both notations and in catalogs: formatting and writing keep what a file states.

use crate::seeds::{self, Seeds};
use charter_acl::{Declaration, Error, Location, Notation, format, is_catalog, parse, write};

const FILES: [&str; 2] = ["a.pp", "a.yaml"];

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(input) else { return false };
    FILES.map(|file| check(file, text)).contains(&true)
}

fn check(file: &str, text: &str) -> bool {
    let declarations = match parse(file, text) {
        Ok(declarations) => without_locations(declarations),
        Err(error) => {
            check_error(text, &error);
            return false;
        }
    };
    let formatted = format(file, text).expect("a valid file can be formatted");
    let reread = parse(file, &formatted).expect("a formatted file is valid");
    assert_eq!(without_locations(reread), declarations, "formatting changed the meaning");
    assert_eq!(format(file, &formatted).expect("it was parsed"), formatted, "formatting twice differs");
    for other in FILES {
        let written = write(Notation::of_file(other), &declarations);
        let reread = parse(other, &written).expect("a written file is valid");
        assert_eq!(without_locations(reread), declarations, "writing changed the meaning");
    }
    true
}

/// An error names a line of the file, and has nothing that a terminal would act on.
fn check_error(text: &str, error: &Error) {
    assert!(!error.to_string().contains(char::is_control), "{error:?}");
    if is_catalog(text) {
        // Its errors name lines of its manifests.
        return;
    }
    let line_after_the_last = text.split(['\n', '\r']).count() + 1;
    let is_in_file = |location: &Location| (1..=line_after_the_last).contains(&location.line);
    assert!(matches!(error, Error::Invalid { location, .. } if is_in_file(location)), "{error:?}");
}

fn without_locations(mut declarations: Vec<Declaration>) -> Vec<Declaration> {
    for declaration in &mut declarations {
        declaration.location = Location::default();
        for permission in &mut declaration.permissions {
            permission.location = Location::default();
        }
    }
    declarations
}

pub(crate) fn seeds() -> Seeds {
    let mut texts = seeds::texts("crates/extensions/acl/tests/acl/proposal", ".pp")?;
    texts.extend(seeds::texts("tests/fixtures/sqlite-4/acl", ".pp")?);
    let valid = texts.iter().filter_map(|text| parse("a.pp", text).ok());
    let in_yaml: Vec<_> = valid.map(|declarations| write(Notation::Yaml, &declarations)).collect();
    texts.extend(in_yaml);
    texts.extend(seeds::code_blocks("docs/reference/acl-language.md", "yaml")?);
    texts.extend(seeds::literals("crates/extensions/acl/tests/acl/canonical_form.rs")?);
    texts.extend(seeds::literals("crates/extensions/acl/tests/acl/refusals.rs")?);
    texts.extend(seeds::literals("crates/extensions/acl/tests/acl/from_puppet.rs")?);
    texts.push(seeds::text("crates/extensions/acl/tests/acl/catalog.json")?);
    Ok(seeds::as_bytes(texts))
}
