//! The port as messages, for a target that is behind an agent.

use crate::{
    language::{Notation, parse, write},
    model::{Declaration, Location, Set},
    target::Error,
};
use serde::{Deserialize, Serialize};

/// The name of the module, and of its runtime.
pub const MODULE: &str = "acl";
/// The type of the objects that stand for the targets of nodes.
pub const OBJECT_TYPE: &str = "acl-target";

/// A method of [`Target`](crate::Target). A plan stays on its node, and is named by the text in its `steps`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "verb", rename_all = "snake_case", deny_unknown_fields)]
#[expect(missing_docs, reason = "the variants and their members are the port's methods and parameters")]
pub enum Request {
    Plan {
        set: String,
        declarations: Vec<Written>,
    },
    Apply {
        plan: String,
        allow_lockout: bool,
        reason: Option<String>,
    },
    Undo {
        id: String,
        reason: Option<String>,
    },
    History {
        set: String,
    },
    Causes {
        plan: String,
    },
    /// The result is a file in YAML.
    Pull {
        path: String,
    },
    /// Waits for the result of a request that was still running.
    Wait {
        operation: String,
    },
}

/// What a node answers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reply {
    /// The request is still running, as the operation with this id.
    Running(String),
    /// The method returned this.
    Done(serde_json::Value),
    /// The method failed.
    Failed(Error),
}

/// A declaration as text. The node parses it again, so it gets nothing that the language refuses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Written {
    text: String,
    location: Location,
    /// The line and the column of each permission.
    positions: Vec<(usize, usize)>,
}

impl Written {
    /// Writes a declaration, and keeps where its parts stand in the user's file.
    pub fn of(declaration: &Declaration) -> Self {
        let locations = declaration.permissions.iter().map(|permission| &permission.location);
        Self {
            text: write(Notation::Yaml, std::slice::from_ref(declaration)),
            location: declaration.location.clone(),
            positions: locations.map(|location| (location.line, location.column)).collect(),
        }
    }
}

/// Reads the set of a [`Request::Plan`].
pub fn to_set(name: &str, written: Vec<Written>) -> Result<Set, Error> {
    let mut declarations = Vec::new();
    for Written { text, location, positions } in written {
        for mut declaration in parse("request.yaml", &text)? {
            for (permission, &(line, column)) in declaration.permissions.iter_mut().zip(&positions) {
                permission.location = Location { file: location.file.clone(), line, column };
            }
            declarations.push(Declaration { location: location.clone(), ..declaration });
        }
    }
    Set::new(name, declarations)
}
