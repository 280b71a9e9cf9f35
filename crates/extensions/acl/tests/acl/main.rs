//! Tests of the language and of what all targets share. They are one binary, so that it is linked once.
#![expect(clippy::unwrap_used, reason = "a test that can't go on should stop at once")]

mod canonical_form;
mod from_puppet;
mod proposal;
mod random;
mod reconciling;
mod refusals;

use charter_acl::{Declaration, Location, parse};

/// Parses a file, and forgets where its parts stand.
fn stated(file: &str, text: &str) -> Vec<Declaration> {
    let mut declarations = parse(file, text).map_err(|error| format!("{error}\n{text}")).unwrap();
    for declaration in &mut declarations {
        declaration.location = Location::default();
        declaration.permissions.iter_mut().for_each(|permission| permission.location = Location::default());
    }
    declarations
}

fn refusal(file: &str, text: &str) -> String {
    parse(file, text).unwrap_err().to_string()
}
