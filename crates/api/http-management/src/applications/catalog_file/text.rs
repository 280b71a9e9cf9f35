//! Reads the text of a catalog file, for the server and for the command line.

use charter_api_types::CatalogDocument;

/// Reads a catalog file in YAML or JSON.
///
/// # Errors
/// A text for the file's author, with the line of the mistake.
pub fn read_catalog_file(text: &str) -> Result<CatalogDocument, charter_yaml::Error> {
    charter_yaml::read(text, may_lack_value)
}

/// A role or an object type that the file leaves out stays as it is, so those two lists empty nothing.
fn may_lack_value(path: &[&str]) -> bool {
    matches!(
        path,
        ["namespace" | "revision" | "roles" | "object_types"]
            | ["permissions", "description"]
            | ["roles", "name"]
    )
}
