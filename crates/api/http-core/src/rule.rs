//! What a route requires of its callers. The rules themselves are in access tables.

use crate::parameter::Parameter;
use charter_events::CorePermission;

/// What a route requires of the caller before its handler runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Gate {
    /// Nothing is required.
    Public,
    /// The caller must be signed in. The use case decides what they see.
    SignedIn,
    /// The caller must hold this permission key at some scope.
    Key(CorePermission),
    /// The caller must hold this key of the object type in the path, at some scope.
    TypeKey(TypeKey),
}

/// The permission keys that every object type defines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TypeKey {
    /// Allows reading objects of the type.
    Read,
    /// Allows creating them.
    Create,
    /// Allows renaming and deleting them.
    Manage,
}

/// Something that the middleware does differently for a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    /// An integration may call it, as itself or for a user. A route with neither this mark nor the next is closed to
    /// integrations, because its handler may show users what is their own, also outside the integration's folder.
    ForUsers,
    /// An integration may call it, but only as itself.
    ForIntegrations,
    /// A user needs it before they have the second factor that the operator requires.
    BeforeFactor,
    /// It is a health check. It has no rate limit and waits for no place, because a busy server is healthy.
    Probe,
    /// Monitoring requests it all the time, so it is logged at level `info` only when it fails.
    Monitored,
    /// It needs a sign-in, and is still served when the policy is too old for decisions.
    ServedWhenStale,
    /// Every follower requests it regularly, also one that reads its events from NATS.
    Followed,
    /// It is public, and contacts the identity provider with every request. The provider limits the polls about one
    /// device, but a client can have many devices.
    AtProvider,
    /// The decision log names the caller in the rows of its checks, so the request needs no row of its own.
    RecordsCaller,
    /// It is an evaluation of AuthZEN, which responds with a denial when the server can't decide.
    DeniesOnError,
    /// Its handler has no effect until it sends a command, so it can be stopped and started again if it turns out to be
    /// costly. A `GET` and a decision need no mark.
    Restartable,
    /// Its body may list all members of a large group, and so has a higher limit than other bodies.
    LargeBody,
    /// The first variable segment of its path names a resource of this kind, and a 404 repeats that name. Objects need
    /// no mark, because their look-up names them.
    Names(&'static str),
}

/// The access rule of one route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RouteRule {
    /// The HTTP method.
    pub method: &'static str,
    /// The path, with its variable segments in braces.
    pub path: &'static str,
    /// What the route requires of the caller.
    pub gate: Gate,
    /// The query parameters that the route accepts. Others are refused, unless the list has
    /// [`OTHERS`](crate::parameter::OTHERS).
    pub query: &'static [Parameter],
    /// Whether the request must name the version that it changes, with `If-Match`.
    pub if_match: bool,
    /// Whether it is a command, which accepts `Idempotency-Key` and `X-Reason`.
    pub writes: bool,
    /// Whether it returns a decision, which applications ask for all the time.
    pub is_decision: bool,
    /// Whether it may take minutes longer than other requests.
    pub is_slow: bool,
    /// Whether its body may be large. Its handler reads it, once it has checked the permission.
    pub is_upload: bool,
    /// What else is particular about the route.
    pub marks: &'static [Mark],
}

impl RouteRule {
    /// Whether the route lists a query parameter of this name.
    pub fn accepts(&self, name: &str) -> bool {
        self.query.iter().any(|parameter| parameter.name == name)
    }

    /// Whether the route has a mark.
    pub fn has(&self, mark: Mark) -> bool {
        self.marks.contains(&mark)
    }

    /// Whether the handler can be stopped and started again.
    pub fn is_restartable(&self) -> bool {
        self.is_decision || self.method == "GET" || self.has(Mark::Restartable)
    }

    /// Returns the kind of resource that the path names.
    pub fn named_resource(&self) -> Option<&'static str> {
        self.marks.iter().find_map(|mark| match mark {
            Mark::Names(kind) => Some(*kind),
            _ => None,
        })
    }
}
