//! Sign-in with an OpenID provider: the protocol of a relying party.
//!
//! Without dependencies on other crates of the workspace. Owns the protocol (OpenID Connect Core and
//! Discovery, RFC 7636, RFC 8628, RFC 9207) with one provider. Every response is limited in size, and trusted only if
//! it is signed or came from the provider itself. Must not know accounts, sessions, routes or the time: callers pass
//! the current time.
//!
//! The result is a [`Subject`] and nothing else. Names and e-mail addresses from the provider are never read, so no
//! account can be matched by them.

mod abilities;
mod discovery;
mod error;
mod flow;
mod http;
mod issuer;
mod keys;
mod provider;
mod provider_error;
mod relying_party;
mod requirements;
mod secret;
mod token;

pub use abilities::Abilities;
pub use error::{OidcError, ProviderFault, TokenFault, UnmetRequirement};
pub use flow::Flow;
pub use issuer::{InvalidIssuer, Issuer};
pub use provider::discover;
pub use relying_party::{
    AuthorizationResponse, Client, DeviceAuthorization, DevicePoll, RelyingParty, SignOut, Subject,
};
pub use requirements::{SignInAge, SignInRequirements};
pub use secret::Secret;
