//! One route: which requests it is for, and what they need.

use super::{
    method::parse_methods,
    path::PathPattern,
    separators::{AmbiguousPath, Separator},
};
use charter_events::{ExternalId, ObjectType, PermissionKey};
use serde::Deserialize;
use std::collections::BTreeSet;

/// What a request needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Access<Name = String> {
    /// No credential is needed.
    Public,
    /// The user must be signed in.
    SignedIn,
    /// The user must have a permission.
    Permission {
        key: PermissionKey,
        /// The type and the external id of the object. Without one, the permission is checked platform-wide.
        object: Option<(ObjectType, Name)>,
    },
}

/// How a client without a credential is asked for one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Challenge {
    #[default]
    Bearer,
    /// git and clients of WebDAV send no password until they are asked so.
    Basic,
}

/// A piece of an external id: a text, or the number of a segment of the path.
#[derive(Debug, Clone, PartialEq, Eq)]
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
    permission: Option<String>,
    object: Option<String>,
    challenge: Option<Challenge>,
    preflight: Option<bool>,
    rest_may_have: Option<Vec<Separator>>,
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
    pub(super) challenge: Challenge,
    /// Whether a browser's preflight for its requests needs no credential.
    pub(super) preflight: bool,
    rest_may_have: Vec<Separator>,
}

impl Route {
    pub(super) fn new(written: WrittenRoute, extra_methods: &[String]) -> Result<Self, String> {
        let (methods, path) = written.request.trim().rsplit_once(' ').ok_or(
            "write methods and a path, such as `GET,POST /servers/{name}`; `*` stands for all methods",
        )?;
        let path = PathPattern::parse(path)?;
        let allow = written.allow;
        let permission = not_blank("permission", written.permission)?;
        let access = match (allow, permission, not_blank("object", written.object)?) {
            (Some(Allow::Anyone), None, None) => Access::Public,
            (Some(Allow::SignedIn), None, None) => Access::SignedIn,
            (None, Some(key), object) => {
                let key = key
                    .parse::<PermissionKey>()
                    .map_err(|error| format!("`{key}` is not a permission: {error}"))?;
                Access::Permission { key, object: object.map(|text| parse_object(&text, &path)).transpose()? }
            }
            _ => return Err("set either `allow`, or `permission` and perhaps `object`".to_owned()),
        };
        let host = not_blank("host", written.host)?.map(|host| host.to_ascii_lowercase());
        if host.as_deref().is_some_and(|host| !is_host(host)) {
            return Err("`host` is a name without a port or a wildcard, such as `app.example.org`".to_owned());
        }
        let methods = parse_methods(methods.trim(), extra_methods)?;
        let challenge = written.challenge.unwrap_or_default();
        let preflight = written.preflight.unwrap_or_default();
        let rest_may_have = written.rest_may_have.unwrap_or_default();
        if !rest_may_have.is_empty() && path.start_of_rest().is_none() {
            return Err("`rest_may_have` needs a path that ends in `/**`".to_owned());
        }
        Ok(Self {
            methods,
            request: written.request,
            host,
            path,
            access,
            challenge,
            preflight,
            rest_may_have,
        })
    }

    pub(super) fn permits(&self, path: &AmbiguousPath<'_>) -> bool {
        let is_in_rest = self.path.start_of_rest().is_some_and(|start| start <= path.plain.len());
        is_in_rest && path.has_only(&self.rest_may_have)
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

    /// Returns the numbers of the earlier routes that together take all requests of this one. `None` if it gets some.
    pub(super) fn hidden_by(&self, earlier: &[Self]) -> Option<BTreeSet<usize>> {
        let covers_host_and_path =
            |route: &Self| (route.host.is_none() || route.host == self.host) && route.path.covers(&self.path);
        let wider: Vec<(&Self, usize)> =
            earlier.iter().zip(1..).filter(|(route, _)| covers_host_and_path(route)).collect();
        let number_for = |method: Option<&str>| {
            let takes =
                |route: &Self| method.map_or(route.methods.is_none(), |method| route.has_method(method));
            wider.iter().find(|(route, _)| takes(route)).map(|(_, number)| *number)
        };
        match &self.methods {
            Some(methods) => methods.iter().map(|method| number_for(Some(method))).collect(),
            None => number_for(None).map(|number| BTreeSet::from([number])),
        }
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

pub(super) fn is_host(text: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    text.split('.').all(is_label)
}

fn parse_object(text: &str, path: &PathPattern) -> Result<(ObjectType, Vec<Piece>), String> {
    let form = || format!("`{text}` is not an object: write `TYPE:ID`, such as `server:{{name}}`");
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

/// Leaving a member out gives its default, which is often the widest choice. A blank text must not do the same, because
/// that is what a template writes for a variable that is not set.
pub(super) fn not_blank(name: &str, text: Option<String>) -> Result<Option<String>, String> {
    match text {
        Some(text) if text.trim().is_empty() => {
            Err(format!("`{name}` is empty: give it a value, or leave it out"))
        }
        text => Ok(text),
    }
}
