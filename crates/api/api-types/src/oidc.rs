//! Sign-in at an identity provider.

use crate::common::Secret;
use charter_events::DisplayName;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The ways to sign in to this installation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignInMethods {
    /// Whether users can sign in with a password.
    pub password: bool,
    /// The identity provider that users can sign in with, if one is configured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub oidc: Option<SignInProvider>,
    /// Whether this is a temporary demo, in which a visitor can sign in as any of its people.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub demo: bool,
}

/// An identity provider that users can sign in with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignInProvider {
    /// The display name of the provider.
    #[schema(example = "Example")]
    pub name: String,
}

/// The acceptance of an invitation by signing in with the identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OidcInvitationRequest {
    /// The secret of the link: the part after the `#`.
    pub secret: Secret,
    /// The display name. Without it, the name from the invitation is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub display_name: Option<DisplayName>,
    /// The path of this installation that the browser is sent to after the sign-in. The default is `/`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 512)]
    pub return_to: Option<String>,
}

/// The address at which the browser continues the sign-in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OidcRedirect {
    /// The URL of the identity provider to send the browser to.
    pub location: String,
}

/// A sign-in that continues when the user enters a code at the identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeviceAuthorization {
    /// The secret with which the client requests the session.
    pub device_handle: Secret,
    /// The code that the user enters.
    #[schema(example = "WDJB-MJHT")]
    pub user_code: String,
    /// The address at which the user enters the code.
    pub verification_uri: String,
    /// The same address with the code in it, so that the user does not have to enter it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub verification_uri_complete: Option<String>,
    /// The time until the code expires, in seconds.
    pub expires_in: u64,
    /// The time to wait before the first request for the session, and between requests, in seconds.
    pub interval: u64,
}

/// A request for the session of a sign-in by code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceTokenRequest {
    /// The `device_handle` of the sign-in. It is required.
    pub device_handle: Secret,
    /// Whether the secret of the session is set as a cookie, for a page of this installation, and not returned.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub cookie: bool,
}

/// The form that an identity provider posts when a user has signed out there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProviderSignOut {
    /// The logout token of OpenID Connect Back-Channel Logout 1.0. It needs `sub` and `exp`.
    pub logout_token: Secret,
}
