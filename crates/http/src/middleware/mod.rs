//! What happens to every request before its handler, and to every response after it.

mod authenticate;
mod authorize;
mod request;
mod trace;

pub(crate) use authorize::authorize;
pub(crate) use request::{Revalidated, method_not_allowed, no_route, wrap_request};
