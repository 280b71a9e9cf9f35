//! Setup, and the ways to sign in and to prove an identity again.

pub(crate) mod attempt;
pub(crate) mod oidc;
pub(crate) mod proof_input;
pub(crate) mod proofs;
pub(crate) mod provider_sign_out;
pub(crate) mod session;
pub(crate) mod setup;
pub(crate) mod terminal;
pub(crate) mod visitors;
