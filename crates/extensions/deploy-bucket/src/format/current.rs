//! The pointer `current`: `VERSION SEQUENCE`, and the marker `2` once rules or configuration have been deployed.

use super::names::VersionId;
use crate::error::{Error, Result, invalid};
use std::{fmt, str::FromStr};

/// Which version of an app the nodes run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Current {
    pub version: VersionId,
    /// The number of the switch. Every deploy and every rollback raises it.
    pub sequence: u64,
    /// Whether a version with rules or configuration has ever been current. Readers of format 1 refuse the marker, so
    /// they can't write a version that drops the rules.
    pub has_marker: bool,
}

impl fmt::Display for Current {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}{}", self.version, self.sequence, if self.has_marker { " 2" } else { "" })
    }
}

impl FromStr for Current {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let (version, sequence, has_marker) = match text.split_ascii_whitespace().collect::<Vec<_>>()[..] {
            [version, sequence] => (version, sequence, false),
            [version, sequence, "2"] => (version, sequence, true),
            [_, _, _] => return invalid("its format marker is unknown: a newer program wrote it"),
            _ => return invalid("it is not `VERSION SEQUENCE` or `VERSION SEQUENCE 2`"),
        };
        match sequence.parse::<u64>() {
            Ok(number) if number.to_string() == sequence => {
                Ok(Self { version: version.parse()?, sequence: number, has_marker })
            }
            _ => invalid("its sequence is not a number"),
        }
    }
}
