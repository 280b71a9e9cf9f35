//! A route is a handler together with its access rule, so a route without a rule does not exist. The router and the API
//! document are both built from the tables that [`routes!`](crate::routes) declares.

use crate::rule::RouteRule;
use axum::{extract::Request, response::Response};
use futures_util::future::BoxFuture;
use utoipa::{
    __dev::{SchemaReferences, Tags},
    openapi::{RefOr, Schema, path::Operation},
};

// The macro needs these wherever it is used.
#[doc(hidden)]
pub use {
    axum::{handler::Handler, routing::MethodFilter},
    pastey::paste,
};

/// Runs the handler of a route.
pub type HandlerFn = fn(Request) -> BoxFuture<'static, Response>;

/// A row of an access table.
#[derive(Debug)]
pub struct Route {
    pub rule: RouteRule,
    pub method: MethodFilter,
    pub handler: HandlerFn,
    pub declaration: fn() -> Declaration,
}

/// What a handler declares for the API document.
pub struct Declaration {
    pub operation: Operation,
    pub schemas: Vec<(String, RefOr<Schema>)>,
}

impl Declaration {
    /// Reads the type that [`describe`](crate::describe) generates for a handler.
    pub fn of<'a, Generated: utoipa::Path + Tags<'a> + SchemaReferences>() -> Self {
        let mut operation = Generated::operation();
        for tag in Generated::tags() {
            operation.tags.get_or_insert_default().push(tag.to_owned());
        }
        let mut schemas = Vec::new();
        Generated::schemas(&mut schemas);
        Self { operation, schemas }
    }
}

/// Declares an access table, as a `&[Route]`. A row has a kind, the method, the path, the gate, the query parameters
/// and the handler. Each [`Mark`](crate::rule::Mark) of the route follows after a `+`.
///
/// | kind | the request |
/// |---|---|
/// | `read` | is no command |
/// | `check` | returns a decision: it may be free of rate limits, and is logged at level `info` only if it fails |
/// | `write` | is a command |
/// | `change` | is a command that needs `If-Match` |
/// | `slow` | is a command that may take minutes |
/// | `upload` | is a slow command whose handler reads the body, once it has checked the permission |
///
/// A gate is coarse and fails closed: it checks whether the caller holds the key anywhere at all. It is never the only
/// check: a use case checks what it needs at its own scope.
#[macro_export]
macro_rules! routes {
    ($(
        $kind:ident $method:ident $path:literal, $gate:expr, [$($query:path),*],
        $area:ident :: $handler:ident $(+ $mark:ident $(($detail:literal))?)*;
    )+) => {
        &[$($crate::route::Route {
            rule: $crate::routes!(@$kind $crate::rule::RouteRule {
                method: stringify!($method),
                path: $path,
                gate: $gate,
                query: &[$($query),*],
                if_match: false,
                writes: false,
                is_decision: false,
                is_slow: false,
                is_upload: false,
                marks: &[$($crate::rule::Mark::$mark $(($detail))?),*],
            }),
            method: $crate::route::MethodFilter::$method,
            handler: |request| $crate::route::Handler::call($area::$handler, request, ()),
            // `describe` puts the declaration of a handler into a type of this name.
            declaration: $crate::route::paste!($crate::route::Declaration::of::<$area::[<__path_ $handler>]>),
        }),+]
    };
    (@read $rule:expr) => { $rule };
    (@check $rule:expr) => { $crate::rule::RouteRule { is_decision: true, ..$rule } };
    (@write $rule:expr) => { $crate::rule::RouteRule { writes: true, ..$rule } };
    (@change $rule:expr) => { $crate::rule::RouteRule { writes: true, if_match: true, ..$rule } };
    (@slow $rule:expr) => { $crate::rule::RouteRule { writes: true, is_slow: true, ..$rule } };
    (@upload $rule:expr) => { $crate::rule::RouteRule { writes: true, is_slow: true, is_upload: true, ..$rule } };
}
