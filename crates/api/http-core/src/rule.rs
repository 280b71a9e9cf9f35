//! What a route requires of its callers. The rules themselves are in access tables.

/// The routes of health checks.
pub const PROBE_PATHS: [&str; 2] = ["/healthz", "/readyz"];

/// The permission to read the log, and so every historical state.
pub const READ_HISTORY: &str = "core.audit.read";

/// What a route requires of the caller before its handler runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Gate {
    /// Nothing is required.
    Public,
    /// The caller must be signed in. The use case decides what they see.
    SignedIn,
    /// The caller must hold this permission key at some scope.
    Key(&'static str),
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

/// The access rule of one route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RouteRule {
    /// The HTTP method.
    pub method: &'static str,
    /// The path, with its variable segments in braces.
    pub path: &'static str,
    /// What the route requires of the caller.
    pub gate: Gate,
    /// The query parameters that the route accepts. Others are refused or, with `*`, ignored where a standard requires
    /// it.
    pub query: &'static [&'static str],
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
}
