//! What a request to an application behind a gateway needs, and how a browser signs in there.

use crate::Secret;
use charter_events::PermissionKey;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The route of a request, or why it has none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GatewayRoute {
    /// The number of the route in the file, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<usize>,
    /// Its methods and path, as they were written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<String>,
    /// `anyone` or `signed-in`, if it needs no permission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allow: Option<String>,
    /// The permission that it needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub permission: Option<PermissionKey>,
    /// The object, as `<type>:<external id>`. Without it, the permission is checked platform-wide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// Why the request is refused for every user. All other members are absent then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
}

/// A browser's request to sign in to an application behind a gateway.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewaySignIn {
    /// The parameter `request` of the address that the gateway sent the browser to.
    pub request: String,
}

/// The address at which a browser gets the cookie of an application.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GatewayRedirect {
    /// A URL on the application's host. It works once, for a minute, in the browser that the gateway sent.
    pub location: Secret,
}
