//! Policy test files: their answers, and the errors in invalid files.

mod ceilings;
mod decisions;
mod refusals;
mod vectors;
