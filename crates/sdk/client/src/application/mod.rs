//! The client of an application that keeps its users, objects and sharing in Charter as an integration. It has the
//! surface of the SDKs for other languages.
//!
//! ```no_run
//! use charter_client::application::{Access, Charter, CreateOptions};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let token = std::env::var("CHARTER_TOKEN")?;
//! let charter = Charter::builder("https://charter.example.org", token).build()?;
//!
//! let alice = charter.acting_for("alice")?;
//! alice.create("doc:42", "folder:docs", CreateOptions::default()).await?;
//! alice.share("doc:42", "user:bob", &Access::permissions(["docs.doc.read"]), None).await?;
//!
//! // An outage is an error, and never an answer.
//! assert!(charter.can("bob", "docs.doc.read", "doc:42").await?);
//! # Ok(())
//! # }
//! ```
//!
//! A user is an external id, a username or an id. An object is `type:id`, and a subject `user:…` or `group:…`. A
//! permission is a text, or the type that `charter application catalog types rust` prints.

mod access_requests;
mod arguments;
mod catalog;
mod changes;
mod charter;
mod comparisons;
mod customers;
mod error;
mod explanations;
mod feed;
mod grants;
mod lists;
mod other_routes;
mod pages;
mod questions;
mod roles;
mod sql;
mod sql_columns;
mod sql_lists;
mod sql_syntax;
mod sql_text;
mod transport;
mod users;

pub use access_requests::{AccessRequests, RequestView};
pub use changes::{Access, CreateOptions};
pub use charter::{Charter, CharterBuilder};
pub use charter_api_types::{Customer, NotRepaired};
pub use charter_events::Timestamp;
pub use comparisons::{CompareOptions, Comparison, Difference, Statement};
pub use customers::NewCustomer;
pub use error::{Error, ErrorKind};
pub use feed::{Feed, FeedOptions, FeedPage};
pub use grants::Grants;
pub use lists::List;
pub use questions::{Check, Filter};
pub use roles::RoleOptions;
pub use sql::{Condition, PositionalCondition, Table, TableWithParents};
pub use sql_columns::{Column, Dialect};
