//! Second factors. Each command has its own file, and `protection` has the rule for all other commands.

mod add;
mod protection;
mod remove;

pub use add::{AddFactor, FACTORS_PER_USER_MAX};
pub(crate) use protection::require_no_way_past_factors;
pub use remove::{FactorChoice, RemoveFactors};
