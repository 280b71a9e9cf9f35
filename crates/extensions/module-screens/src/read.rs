//! Reads a description from JSON.

use crate::{
    fault::{InvalidScreens, Place, Result, printable},
    objects::{Screens, VERSION},
};
use serde::{Deserialize, de::DeserializeOwned};

/// The size of the largest description, as JSON.
pub const BYTES_MAX: usize = 64 * 1024;

#[derive(Deserialize)]
struct Versioned {
    version: u32,
}

impl Screens {
    /// Reads a description, and refuses unknown members. [`Screens::check`] says whether it is valid.
    pub fn from_json(json: &str) -> Result<Self> {
        let size = json.len();
        Place::default()
            .require(size <= BYTES_MAX, format_args!("has {size} bytes, and may have {BYTES_MAX}"))?;
        // First the version, because a later one would otherwise be refused for one of its new members.
        require_known_version(read::<Versioned>(json)?.version)?;
        read(json)
    }
}

pub(crate) fn require_known_version(version: u32) -> Result {
    let reason = format!("is {version}, and this server reads version {VERSION}");
    Place::default().at("version").require(version == VERSION, reason)
}

fn read<T: DeserializeOwned>(json: &str) -> Result<T> {
    let mut reader = serde_json::Deserializer::from_str(json);
    let value = serde_path_to_error::deserialize(&mut reader).map_err(|error| InvalidScreens {
        place: printable(&error.path().to_string()),
        reason: printable(&error.inner().to_string()),
    })?;
    reader.end().map_err(|error| Place::default().fault(error))?;
    Ok(value)
}
