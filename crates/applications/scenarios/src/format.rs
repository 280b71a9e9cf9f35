//! The formats of scenario files.

/// The format of a scenario file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// One scenario in each document.
    Yaml,
    /// One scenario in the file.
    Json,
    /// One scenario in each line. Blank lines are skipped.
    JsonLines,
}

impl Format {
    /// Returns the format for a file name that ends in `.yaml`, `.yml`, `.json`, `.jsonl` or `.ndjson`.
    pub fn of_name(name: &str) -> Option<Self> {
        match name.rsplit_once('.')?.1.to_ascii_lowercase().as_str() {
            "yaml" | "yml" => Some(Self::Yaml),
            "json" => Some(Self::Json),
            "jsonl" | "ndjson" => Some(Self::JsonLines),
            _ => None,
        }
    }
}
