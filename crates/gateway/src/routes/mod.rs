//! The routes of the applications behind a gateway: from method, host and path to permission and object. It is pure.

mod path;
mod route;
#[cfg(test)]
mod tests;

pub use route::Access;

use charter_policy::Policy;
use path::Fit;
use route::{Route, WrittenRoute, is_host, is_method};
use serde::Deserialize;

/// The largest file of routes, in bytes.
pub const ROUTES_BYTES_MAX: usize = 1024 * 1024;
/// The most routes.
const ROUTES_MAX: usize = 2_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    provider_audience: Option<String>,
    routes: Vec<WrittenRoute>,
}

/// The routes, in order. The first one that fits a request counts.
#[derive(Debug)]
pub struct Routes {
    provider_audience: Option<String>,
    routes: Vec<Route>,
}

/// Why a file of routes can't be used.
#[derive(Debug, thiserror::Error)]
pub enum InvalidRoutes {
    /// It is not YAML of the expected form.
    #[error("{0}")]
    Form(String),
    /// It is too large.
    #[error("it has more than 1 MiB or 2,000 routes")]
    TooLarge,
    /// One route is wrong.
    #[error("route {number} (`{request}`): {cause}")]
    Route {
        /// Its number, from 1.
        number: usize,
        /// Its methods and path.
        request: String,
        /// What is wrong.
        cause: String,
    },
}

/// The route of a request.
#[derive(Debug, PartialEq, Eq)]
pub struct Match<'a> {
    /// Its number, from 1.
    pub number: usize,
    /// Its methods and path, as they were written.
    pub request: &'a str,
    /// What the request needs.
    pub access: Access,
}

/// Why a request is refused for every user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// No route fits.
    #[error("no route is for this request")]
    NoRoute,
    /// Applications would read the path in different ways.
    #[error("the path {0}")]
    Path(&'static str),
    /// The method is not one.
    #[error("the method is not written in capitals")]
    Method,
    /// The routes depend on the host.
    #[error("the request has no valid host, and some routes name one")]
    Host,
}

impl Routes {
    /// Parses a file of routes.
    ///
    /// # Errors
    /// [`InvalidRoutes`], also for a route that no request can reach.
    pub fn parse(text: &str) -> Result<Self, InvalidRoutes> {
        if text.len() > ROUTES_BYTES_MAX {
            return Err(InvalidRoutes::TooLarge);
        }
        let file: File =
            serde_norway::from_str(text).map_err(|error| InvalidRoutes::Form(error.to_string()))?;
        if file.routes.len() > ROUTES_MAX {
            return Err(InvalidRoutes::TooLarge);
        }
        let mut routes: Vec<Route> = Vec::new();
        for written in file.routes {
            let (number, request) = (routes.len() + 1, written.request.clone());
            let route = Route::new(written).and_then(|route| {
                match routes.iter().position(|earlier| earlier.covers(&route)) {
                    Some(index) => {
                        Err(format!("route {} takes all of its requests: put it first", index + 1))
                    }
                    None => Ok(route),
                }
            });
            routes.push(route.map_err(|cause| InvalidRoutes::Route { number, request, cause })?);
        }
        Ok(Self { provider_audience: file.provider_audience, routes })
    }

    /// The audience that a token of the identity provider must have. Without one, such tokens are refused.
    pub fn provider_audience(&self) -> Option<&str> {
        self.provider_audience.as_deref()
    }

    /// Finds the route of a request. `target` is its path as it was sent, perhaps with a query.
    ///
    /// # Errors
    /// [`Refusal`].
    pub fn find(&self, method: &str, host: Option<&str>, target: &str) -> Result<Match<'_>, Refusal> {
        if !is_method(method) {
            return Err(Refusal::Method);
        }
        let host = host.and_then(host_name);
        if host.is_none() && self.routes.iter().any(Route::has_host) {
            return Err(Refusal::Host);
        }
        let path = path::segments(target).map_err(Refusal::Path)?;
        for (route, number) in self.routes.iter().zip(1..) {
            match route.is_for(method, host.as_deref()).then(|| route.path.fit(&path)) {
                None | Some(Fit::No) => {}
                // Some applications ignore the case, so a later route must not decide.
                Some(Fit::InAnotherCase) => return Err(Refusal::Path("differs from a route only in case")),
                Some(Fit::Exactly) => {
                    return Ok(Match { number, request: &route.request, access: route.access_for(&path) });
                }
            }
        }
        Err(Refusal::NoRoute)
    }

    /// Returns the routes that name what the catalog lacks. They refuse every request.
    pub fn faults(&self, policy: &Policy) -> Vec<InvalidRoutes> {
        let faults = self.routes.iter().zip(1..).filter_map(|(route, number)| {
            let Access::Permission { key, object } = &route.access else { return None };
            let cause = match (policy.permission(key.as_str()), object) {
                (None, _) => format!("the catalog has no permission `{key}`"),
                (_, Some((kind, _))) if policy.object_type(kind.as_str()).is_none() => {
                    format!("the catalog has no object type `{kind}`")
                }
                (Some(permission), Some((kind, _))) if !permission.applies_to_type(kind) => {
                    format!("`{key}` is not a permission for the type `{kind}`")
                }
                _ => return None,
            };
            Some(InvalidRoutes::Route { number, request: route.request.clone(), cause })
        });
        faults.collect()
    }
}

/// Returns a host as gateways compare it: in lower case, without its port and without a last dot.
fn host_name(text: &str) -> Option<String> {
    let without_port =
        text.rsplit_once(':').filter(|(_, port)| port.bytes().all(|byte| byte.is_ascii_digit()));
    let name = without_port.map_or(text, |(name, _)| name);
    let name = name.strip_suffix('.').unwrap_or(name);
    is_host(name).then(|| name.to_ascii_lowercase())
}
