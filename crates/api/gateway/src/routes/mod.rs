//! The routes of the applications behind a gateway: from method, host and path to permission and object. It is pure.

mod application;
mod method;
mod path;
mod route;
mod separators;
#[cfg(test)]
mod tests;

pub(crate) use application::{Application, CALLBACK_PATH};
pub use route::Access;
pub(crate) use route::Challenge;

use charter_http_core::public_url::PublicUrl;
use charter_input::with_invisible_character;
use charter_policy::Policy;
use method::is_method;
use path::{Fit, PathPattern};
use route::{Route, WrittenRoute, is_host, not_blank};
use separators::AmbiguousPath;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The largest file of routes, in bytes.
pub const ROUTES_BYTES_MAX: usize = 1024 * 1024;
/// The most routes.
const ROUTES_MAX: usize = 2_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    applications: Option<Vec<String>>,
    ask_for_access: Option<bool>,
    extra_methods: Option<Vec<String>>,
    provider_audience: Option<String>,
    routes: Vec<WrittenRoute>,
}

/// The routes, in order. The first one that fits a request counts.
#[derive(Debug)]
pub struct Routes {
    /// By host.
    applications: BTreeMap<String, Application>,
    provider_audience: Option<String>,
    /// Whether a refused browser is sent to the page on which its user asks for access.
    pub(crate) asks_for_access: bool,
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
    /// One application is wrong.
    #[error("application {number} (`{address}`): {cause}")]
    Application {
        /// Its number, from 1.
        number: usize,
        /// Its address, as it was written.
        address: String,
        /// What is wrong.
        cause: &'static str,
    },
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
    pub(crate) challenge: Challenge,
    preflight: bool,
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
    /// The application could use another method than the one that was decided about.
    #[error("the query has `_method`, which overrides the method")]
    MethodInQuery,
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
        let file: File = charter_yaml::read(text, charter_yaml::no_member)
            .map_err(|error| InvalidRoutes::Form(error.to_string()))?;
        if file.routes.len() > ROUTES_MAX {
            return Err(InvalidRoutes::TooLarge);
        }
        let provider_audience =
            not_blank("provider_audience", file.provider_audience).map_err(InvalidRoutes::Form)?;
        let applications = parse_applications(file.applications.unwrap_or_default())?;
        let extra_methods = file.extra_methods.unwrap_or_default();
        method::check_extra(&extra_methods).map_err(InvalidRoutes::Form)?;
        let mut routes: Vec<Route> = Vec::new();
        for written in file.routes {
            let number = routes.len() + 1;
            let request = written.request.clone();
            let route = Route::new(written, &extra_methods).and_then(|route| reachable(route, &routes));
            routes.push(route.map_err(|cause| InvalidRoutes::Route {
                number,
                request,
                cause: with_invisible_character(cause, text, None),
            })?);
        }
        let asks_for_access = file.ask_for_access.unwrap_or_default();
        Ok(Self { applications, provider_audience, asks_for_access, routes })
    }

    /// Checks the applications against the address at which their users sign in.
    ///
    /// # Errors
    /// What is wrong, if an application could act in Charter or would expose its cookie.
    pub fn check_public_url(&self, public_url: Option<&PublicUrl>) -> Result<(), String> {
        for Application { origin, host, is_secure } in self.applications.values() {
            let charter =
                public_url.ok_or("`applications` needs `--public-url`, where their users sign in")?;
            let own_host = charter.origin().split_once("://").and_then(|(_, authority)| host_name(authority));
            if own_host.as_ref() == Some(host) {
                return Err(format!(
                    "the application `{origin}` is on Charter's own host, whose cookies it would get on any port: \
                     give it another host"
                ));
            }
            if charter.is_secure() && !is_secure {
                return Err(format!(
                    "the application `{origin}` needs `https`, because Charter uses `https`"
                ));
            }
        }
        Ok(())
    }

    /// Returns the application on a host, which may have a port.
    pub(crate) fn application(&self, host: &str) -> Option<&Application> {
        self.applications.get(&host_name(host)?)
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
        self.find_for_any(&[method], host, target)
    }

    fn find_for_any(&self, methods: &[&str], host: Option<&str>, target: &str) -> Result<Match<'_>, Refusal> {
        if !methods.iter().all(|method| is_method(method)) {
            return Err(Refusal::Method);
        }
        let host = host.and_then(host_name);
        if host.is_none() && self.routes.iter().any(Route::has_host) {
            return Err(Refusal::Host);
        }
        let path = path::segments(target).map_err(Refusal::Path)?;
        if path::overrides_method(target) {
            return Err(Refusal::MethodInQuery);
        }
        let applies = |route: &Route| methods.iter().any(|method| route.is_for(method, host.as_deref()));
        let mut with_suffix: Vec<&Route> = Vec::new();
        for (route, number) in self.routes.iter().zip(1..) {
            match applies(route).then(|| route.path.fit(&path)) {
                None | Some(Fit::No) => {}
                Some(Fit::WithSuffix) => with_suffix.push(route),
                // Some applications ignore the case, so a later route must not decide.
                Some(Fit::InAnotherCase) => return Err(Refusal::Path("differs from a route only in case")),
                Some(Fit::Exactly) => {
                    let access = route.access_for(&path);
                    if with_suffix.iter().any(|earlier| is_passed(earlier, route, &path, &access)) {
                        return Err(Refusal::Path("differs from a route only by a suffix, such as `.json`"));
                    }
                    let earlier = self.routes.iter().take(number - 1);
                    check_separators(route, earlier.filter(|it| applies(it)), &path)?;
                    let Route { challenge, preflight, .. } = *route;
                    return Ok(Match { number, request: &route.request, access, challenge, preflight });
                }
            }
        }
        Err(Refusal::NoRoute)
    }

    /// Finds the route of a browser's preflight: an `OPTIONS` that announces a request with another method.
    pub(crate) fn find_preflight(
        &self,
        announced: &str,
        host: Option<&str>,
        target: &str,
    ) -> Result<Match<'_>, Refusal> {
        // Any client can send the headers of a preflight, so they must not take it past a route for `OPTIONS`.
        match self.find_for_any(&["OPTIONS", announced], host, target) {
            Ok(found) if found.preflight && !self.could_be_guarded(&found, host, target) => {
                Ok(Match { access: Access::Public, ..found })
            }
            _ => self.find("OPTIONS", host, target),
        }
    }

    /// Whether a preflight could be read as a request of an earlier route for `OPTIONS`. That this route needs the same
    /// as the found one is no help here, because a preflight needs nothing.
    fn could_be_guarded(&self, found: &Match<'_>, host: Option<&str>, target: &str) -> bool {
        let Ok(path) = path::segments(target) else { return true };
        let ambiguous = AmbiguousPath::of(&path);
        let host = host.and_then(host_name);
        let earlier = self.routes.iter().take(found.number - 1);
        earlier
            .filter(|route| route.is_for("OPTIONS", host.as_deref()))
            .filter(|route| route.access != Access::Public && !route.preflight)
            .any(|route| {
                route.path.fit(&path) != Fit::No
                    || ambiguous.as_ref().is_some_and(|path| route.path.could_fit(path))
            })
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

fn parse_applications(addresses: Vec<String>) -> Result<BTreeMap<String, Application>, InvalidRoutes> {
    let mut applications = BTreeMap::new();
    for (address, number) in addresses.into_iter().zip(1..) {
        let cause = match Application::parse(&address) {
            None => "write a scheme, a host and perhaps a port, such as `https://app.example.org`",
            Some(application) if applications.contains_key(&application.host) => {
                "an earlier application has this host, and browsers send its cookie to every port"
            }
            Some(application) => {
                applications.insert(application.host.clone(), application);
                continue;
            }
        };
        return Err(InvalidRoutes::Application { number, address, cause });
    }
    Ok(applications)
}

/// Refuses a route that no request would get to.
fn reachable(route: Route, earlier: &[Route]) -> Result<Route, String> {
    if PathPattern::parse(CALLBACK_PATH)?.covers(&route.path) {
        return Err(format!("`{CALLBACK_PATH}` is where browsers return from the sign-in"));
    }
    let Some(numbers) = route.hidden_by(earlier) else { return Ok(route) };
    let numbers: Vec<String> = numbers.iter().map(usize::to_string).collect();
    Err(match numbers.as_slice() {
        [number] => format!("route {number} takes all of its requests: put it first"),
        _ => format!("the routes {} take all of its requests: put it first", numbers.join(", ")),
    })
}

/// Whether a suffix would take a request past what an earlier route needs. `found` is the route that its path fits.
fn is_passed(earlier: &Route, found: &Route, path: &[String], access: &Access) -> bool {
    let needed = earlier.access_for(path);
    needed != Access::Public && needed != *access && !found.path.names_suffixes(&earlier.path, path)
}

/// Refuses encoded slashes and semicolons, unless the route permits them and no reading passes an earlier route. Later
/// routes don't matter: every reading keeps the segments before `**`.
fn check_separators<'a>(
    found: &Route,
    earlier: impl Iterator<Item = &'a Route>,
    path: &[String],
) -> Result<(), Refusal> {
    let Some(path) = AmbiguousPath::of(path) else { return Ok(()) };
    if !found.permits(&path) {
        return Err(Refusal::Path("has an encoded slash or a semicolon where its route permits none"));
    }
    let mut stricter = earlier.filter(|route| route.access != Access::Public && route.access != found.access);
    if stricter.any(|route| route.path.could_fit(&path)) {
        return Err(Refusal::Path(
            "could be read as that of another route, by an encoded slash or a semicolon",
        ));
    }
    Ok(())
}

/// Returns a host as gateways compare it: in lower case, without its port and without a last dot.
pub(crate) fn host_name(text: &str) -> Option<String> {
    let without_port =
        text.rsplit_once(':').filter(|(_, port)| port.bytes().all(|byte| byte.is_ascii_digit()));
    let name = without_port.map_or(text, |(name, _)| name);
    let name = name.strip_suffix('.').unwrap_or(name);
    is_host(name).then(|| name.to_ascii_lowercase())
}
