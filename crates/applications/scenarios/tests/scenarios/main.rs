//! Policy test files: their answers, and the errors in invalid files.

mod ceilings;
mod containers;
mod decisions;
mod refusals;
mod vectors;
