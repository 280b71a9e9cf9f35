//! The context file: which server is used, and with which sign-in. `charter login` writes it, and every command line
//! program reads it. Knows paths and TOML, and nothing of HTTP.

use charter_api_types::Secret;
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    io,
    path::{Path, PathBuf},
};

/// The default address of a server.
pub const DEFAULT_SERVER: &str = "http://127.0.0.1:7400";
/// The context that is used if none is named.
pub const DEFAULT_CONTEXT: &str = "default";

/// One server, and the user who is signed in there.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Context {
    /// The address of the server.
    pub server: String,
    /// The user who signed in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// The secret of the session or token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<Secret>,
    /// When the session ends, as reported by the server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<String>,
}

/// The content of the file.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Contexts {
    /// The name of the context in use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current: Option<String>,
    /// All contexts, by name.
    #[serde(default)]
    pub contexts: BTreeMap<String, Context>,
}

/// Why the file can't be used.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The path names a folder.
    #[error("`{}` is a folder, not a context file", .0.display())]
    Folder(PathBuf),
    /// The file can't be read.
    #[error("can't read `{}`", .0.display())]
    Unreadable(PathBuf, #[source] io::Error),
    /// The file has another content.
    #[error("`{}` is not a context file: {}", .0.display(), .1)]
    Invalid(PathBuf, String),
}

impl Contexts {
    /// Reads the file. A missing file contains no contexts.
    ///
    /// # Errors
    /// [`ReadError`].
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        match std::fs::read_to_string(path) {
            Ok(text) => toml::from_str(&text)
                .map_err(|error| ReadError::Invalid(path.to_owned(), error.message().to_owned())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(_) if path.is_dir() => Err(ReadError::Folder(path.to_owned())),
            Err(error) => Err(ReadError::Unreadable(path.to_owned(), error)),
        }
    }

    /// The name of the context in use.
    pub fn current_name(&self) -> &str {
        self.current.as_deref().unwrap_or(DEFAULT_CONTEXT)
    }

    /// Returns the server to use, without a trailing slash, and the secret for it. `server` overrides that of the
    /// context. A context's secret is only used for the context's own server.
    pub fn sign_in(&self, name: &str, server: Option<&str>) -> (String, Option<Secret>) {
        let context = self.contexts.get(name);
        let own = context.map_or(DEFAULT_SERVER, |context| &context.server).trim_end_matches('/');
        let server = server.map_or(own, |server| server.trim_end_matches('/'));
        (server.to_owned(), context.filter(|_| server == own).and_then(|context| context.secret.clone()))
    }
}

/// Returns the path of the context file: `CHARTER_CONFIG`, or `charter/contexts.toml` in the user's configuration
/// folder.
pub fn path() -> Option<PathBuf> {
    path_from_variable("CHARTER_CONFIG").or_else(|| {
        let base = path_from_variable("XDG_CONFIG_HOME")
            .or_else(|| path_from_variable("HOME").map(|home| home.join(".config")))?;
        Some(base.join("charter").join("contexts.toml"))
    })
}

/// Returns the path in a variable, unless it is missing or empty.
pub fn path_from_variable(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable).filter(|value| !value.is_empty()).map(PathBuf::from)
}
