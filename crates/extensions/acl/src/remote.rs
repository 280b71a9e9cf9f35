//! The port as messages, for a target that is behind an agent.

use crate::{
    language::{Notation, parse, write},
    model::{Declaration, Location, Set},
    plan::Plan,
    target::{Error, Pulled},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

/// The name of the module, and of its runtime.
pub const MODULE: &str = "acl";
/// The type of the objects that stand for the targets of nodes.
pub const OBJECT_TYPE: &str = "acl-target";
/// What the comments begin with that carry the warnings of a pull.
const WARNING_COMMENT: &str = "# warning: ";

/// A method of [`Target`](crate::Target). A plan stays on its node, and is named by the text in its `steps`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "verb", rename_all = "snake_case", deny_unknown_fields)]
pub enum Request {
    Plan {
        set: String,
        declarations: Vec<Written>,
    },
    Apply {
        plan: String,
        /// The [`digest_of_shown`] of the caller's file.
        shown: String,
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
    /// The result is the text of [`write_pulled`].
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
    Done(Value),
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

/// Writes the result of a [`Request::Pull`], as a file in YAML.
pub fn write_pulled(pulled: &Pulled) -> String {
    let comments = pulled.warnings.iter().map(|warning| format!("{WARNING_COMMENT}{warning}\n"));
    comments.chain([write(Notation::Yaml, &pulled.declarations)]).collect()
}

/// Reads what [`write_pulled`] wrote.
pub fn read_pulled(text: &str) -> Result<Pulled, Error> {
    let warnings = text.lines().map_while(|line| line.strip_prefix(WARNING_COMMENT));
    Ok(Pulled { declarations: parse("reply.yaml", text)?, warnings: warnings.map(str::to_owned).collect() })
}

/// Replaces the control characters in a reply, apart from line breaks: a node must not command the user's terminal.
pub fn defuse(value: &mut Value) {
    match value {
        Value::String(text) => *text = text.replace(|c: char| c.is_control() && c != '\n', "\u{fffd}"),
        Value::Array(items) => items.iter_mut().for_each(defuse),
        Value::Object(members) => members.values_mut().for_each(defuse),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Returns a digest of all that a plan shows. It is the same for the plan that a node keeps and for the file of its
/// user, which has another address, no steps and no control characters.
pub fn digest_of_shown(plan: &Plan) -> Result<String, Error> {
    let failed = |error: serde_json::Error| Error::Failed(format!("can't write the plan as JSON: {error}"));
    let shown = Plan { target: String::new(), steps: Value::Null, ..plan.clone() };
    let mut value = serde_json::to_value(shown).map_err(failed)?;
    defuse(&mut value);
    // Unlike a `Value`, a struct has the same order of members in every program.
    let shown: Plan = serde_json::from_value(value).map_err(failed)?;
    Ok(hex::encode(Sha256::digest(serde_json::to_vec(&shown).map_err(failed)?)))
}
