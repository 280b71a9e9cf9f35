//! One route: which requests it is for, and what they need.

use super::path::PathPattern;
use charter_events::{ExternalId, ObjectType, PermissionKey};
use serde::Deserialize;

/// What a request needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Access<Name = String> {
    /// Nothing.
    Public,
    /// The user must be signed in.
    SignedIn,
    /// The user must have a permission.
    Permission {
        /// The permission.
        key: PermissionKey,
        /// The type and the external id of the object. Without one, the permission is checked platform-wide.
        object: Option<(ObjectType, Name)>,
    },
}

/// A piece of an external id: a text, or the number of a segment of the path.
#[derive(Debug, Clone)]
pub(super) enum Piece {
    Text(String),
    Segment(usize),
}

/// A route as the file has it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct WrittenRoute {
    pub(super) request: String,
    host: Option<String>,
    allow: Option<Allow>,
    permission: Option<PermissionKey>,
    object: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Allow {
    Anyone,
    SignedIn,
}

#[derive(Debug)]
pub(super) struct Route {
    /// The methods and the path, as they were written.
    pub(super) request: String,
    /// `None` stands for all.
    methods: Option<Vec<String>>,
    /// In lower case. `None` stands for all.
    host: Option<String>,
    pub(super) path: PathPattern,
    pub(super) access: Access<Vec<Piece>>,
}

impl Route {
    pub(super) fn new(written: WrittenRoute) -> Result<Self, String> {
        let (methods, path) = written.request.trim().rsplit_once(' ').ok_or(
            "write methods and a path, such as `GET,POST /servers/{name}`; `*` stands for all methods",
        )?;
        let path = PathPattern::parse(path)?;
        let access = match (written.allow, written.permission, written.object) {
            (Some(Allow::Anyone), None, None) => Access::Public,
            (Some(Allow::SignedIn), None, None) => Access::SignedIn,
            (None, Some(key), object) => {
                Access::Permission { key, object: object.map(|text| parse_object(&text, &path)).transpose()? }
            }
            _ => return Err("set either `allow`, or `permission` and perhaps `object`".to_owned()),
        };
        let host = written.host.map(|host| host.to_ascii_lowercase());
        if host.as_deref().is_some_and(|host| !is_host(host)) {
            return Err("`host` is a name without a port or a wildcard, such as `app.example.org`".to_owned());
        }
        Ok(Self { methods: parse_methods(methods.trim())?, request: written.request, host, path, access })
    }

    pub(super) const fn has_host(&self) -> bool {
        self.host.is_some()
    }

    pub(super) fn is_for(&self, method: &str, host: Option<&str>) -> bool {
        self.has_method(method) && self.host.as_deref().is_none_or(|own| Some(own) == host)
    }

    fn has_method(&self, method: &str) -> bool {
        self.methods.as_ref().is_none_or(|methods| methods.iter().any(|own| own == method))
    }

    /// Whether this route takes every request that `other` is for.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let has_methods = match &other.methods {
            Some(methods) => methods.iter().all(|method| self.has_method(method)),
            None => self.methods.is_none(),
        };
        has_methods && (self.host.is_none() || self.host == other.host) && self.path.covers(&other.path)
    }

    /// Returns what a request with this path needs.
    pub(super) fn access_for(&self, path: &[String]) -> Access {
        let name = |pieces: &[Piece]| {
            let texts = pieces.iter().map(|piece| match piece {
                Piece::Text(text) => text.as_str(),
                Piece::Segment(position) => path.get(*position).map_or("", String::as_str),
            });
            texts.collect()
        };
        match &self.access {
            Access::Public => Access::Public,
            Access::SignedIn => Access::SignedIn,
            Access::Permission { key, object } => Access::Permission {
                key: key.clone(),
                object: object.as_ref().map(|(object_type, pieces)| (object_type.clone(), name(pieces))),
            },
        }
    }
}

pub(super) fn is_method(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'-')
}

pub(super) fn is_host(text: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    text.split('.').all(is_label)
}

fn parse_methods(text: &str) -> Result<Option<Vec<String>>, String> {
    if text == "*" {
        return Ok(None);
    }
    let mut methods: Vec<String> = text.split(',').map(|method| method.trim().to_owned()).collect();
    if let Some(wrong) = methods.iter().find(|method| !is_method(method)) {
        return Err(format!("`{wrong}` is no method: write it in capitals, such as `GET`"));
    }
    // Applications answer HEAD with the handler of GET.
    if methods.iter().any(|method| method == "GET") {
        methods.push("HEAD".to_owned());
    }
    Ok(Some(methods))
}

fn parse_object(text: &str, path: &PathPattern) -> Result<(ObjectType, Vec<Piece>), String> {
    let form = || format!("`{text}` is no object: write `TYPE:ID`, such as `server:{{name}}`");
    let (object_type, mut rest) = text.split_once(':').ok_or_else(form)?;
    rest.parse::<ExternalId>().map_err(|_| form())?;
    let mut pieces = Vec::new();
    while let Some((before, after)) = rest.split_once('{') {
        let name;
        (name, rest) = after.split_once('}').ok_or_else(form)?;
        let position = path.position(name).ok_or_else(|| format!("the path has no `{{{name}}}`"))?;
        if before.is_empty() && !pieces.is_empty() {
            return Err("put a text between two variables, or two paths would name one object".to_owned());
        }
        pieces.extend([Piece::Text(before.to_owned()), Piece::Segment(position)]);
    }
    pieces.push(Piece::Text(rest.to_owned()));
    Ok((object_type.parse().map_err(|_| form())?, pieces))
}
