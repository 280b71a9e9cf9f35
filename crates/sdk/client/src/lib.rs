//! A client of Charter's HTTP API. Requests and responses have the [`types`] that the server uses.
//!
//! An application with its own users and objects begins with [`application`]. [`Client`] reaches every route:
//!
//! ```no_run
//! use charter_client::{Client, types::{CheckRequest, Secret}};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let token = Secret::new(std::env::var("CHARTER_TOKEN")?);
//! let client = Client::builder("https://charter.example.org").build()?.with_secret(Some(token));
//! let mut request = CheckRequest::new("minecraft.server.restart".parse()?);
//! request.user = Some("alice".to_owned());
//! request.object = Some("server:s1".to_owned());
//! // An error is not a decision: deny the request.
//! if client.check(&request).await?.allowed {
//!     println!("Restarting.");
//! }
//! # Ok(())
//! # }
//! ```
//!
//! These rules hold for every request of a [`Client`]:
//!
//! - A response with `Policy-Stale` is an error, unless [`ClientBuilder::allow_stale`] is set.
//! - The system's authorities are trusted, or only those of [`ClientBuilder::authorities`].
//! - No redirect is followed and no proxy is used, so the secret reaches only the server.
//! - No request is repeated, except after a step-up ([`Client::with_session`]). [`Client::for_retries`] makes it safe
//!   for the caller to repeat a change.
//! - A body of more than [`RESPONSE_MEBIBYTES_MAX`] MiB is an error.
#![warn(missing_docs)]

pub mod application;
mod client;
pub mod contexts;
mod error;
mod idempotency;
mod object_names;
mod request;
mod response;
mod routes;
mod step_up;

pub use charter_api_types as types;
pub use client::{Client, ClientBuilder};
pub use error::{BuildError, Error, Refusal};
pub use request::{Request, route};
pub use reqwest::{Method, StatusCode, header};
pub use response::{Metadata, RESPONSE_MEBIBYTES_MAX, Response, Rows};
pub use step_up::{Prover, Proving};
