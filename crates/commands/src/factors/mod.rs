//! Second factors. Each command has its own file, and `rules::factor_protection` has the rule for all other commands.

mod add;
mod remove;

pub use add::{AddFactor, FACTORS_PER_USER_MAX};
pub use remove::{FactorChoice, RemoveFactors};
