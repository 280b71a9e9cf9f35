//! A made-up company to try Charter on: 300 people, 25 groups and 2,000 objects. It is always the same.
//!
//! [`Company::new`] returns it as data, and [`Company::plan`] as the requests that create it. The server hands those to
//! `charter demo --company` and to the dashboard, which send them as any client does. So every guard applies.

mod application;
mod company;
mod description;
mod past;
mod plan;

pub use application::Application;
pub use company::{Company, Group, Object};
pub use description::{Grant, Person, Status};
pub use past::{PAST_DAYS, PastStep};
pub use plan::GAME_PANEL;
